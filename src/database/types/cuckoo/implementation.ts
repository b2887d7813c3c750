/** The implementation of cuckoo filters, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';
import { chunkRewriter } from '../probabilistic/chunks.ts';
import { SketchReader, sketchWriter } from '../probabilistic/rdb.ts';
import { cuckooCommands } from './commands.ts';
import { decode, encode, encodeHeader } from './formats.ts';
import { CuckooStore } from './store.ts';
import { cuckooTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: cuckooCommands,
  createStore: ({ arena }) => new CuckooStore(arena),
  createReader: (builder, input) => new SketchReader(builder, input, { tag: cuckooTag, decode }),
  createWriter: (view, output) => sketchWriter((root) => encode(view, root, output)),
  createRewriter: (view, output) =>
    chunkRewriter(view, output, { command: 'CF.LOADCHUNK', header: encodeHeader }),
};

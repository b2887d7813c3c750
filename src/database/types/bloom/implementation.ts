/** The implementation of Bloom filters, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';
import { chunkRewriter } from '../probabilistic/chunks.ts';
import { SketchReader, sketchWriter } from '../probabilistic/rdb.ts';
import { bloomCommands } from './commands.ts';
import { decode, encode, encodeHeader } from './formats.ts';
import { BloomStore } from './store.ts';
import { bloomTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: bloomCommands,
  createStore: ({ arena }) => new BloomStore(arena),
  createReader: (builder, input) => new SketchReader(builder, input, { tag: bloomTag, decode }),
  createWriter: (view, output) => sketchWriter((root) => encode(view, root, output)),
  createRewriter: (view, output) =>
    chunkRewriter(view, output, { command: 'BF.LOADCHUNK', header: encodeHeader }),
};

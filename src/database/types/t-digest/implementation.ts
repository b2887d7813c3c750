/** The implementation of t-digests, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';

import { SketchReader, sketchWriter } from '../probabilistic/rdb.ts';
import { tDigestCommands } from './commands.ts';
import { decode, encode } from './formats.ts';
import { TDigestStore } from './store.ts';
import { tDigestTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: tDigestCommands,
  createStore: ({ arena }) => new TDigestStore(arena),
  createReader: (builder, input) => new SketchReader(builder, input, { tag: tDigestTag, decode }),
  createWriter: (view, output) => sketchWriter((root) => encode(view, root, output)),
};

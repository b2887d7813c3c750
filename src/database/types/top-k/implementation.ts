/** The implementation of top-k sketches, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';

import { SketchReader, sketchWriter } from '../probabilistic/rdb.ts';
import { topKCommands } from './commands.ts';
import { decode, encode } from './formats.ts';
import { TopKStore } from './store.ts';
import { topKTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: topKCommands,
  createStore: ({ arena }) => new TopKStore(arena),
  createReader: (builder, input) => new SketchReader(builder, input, { tag: topKTag, decode }),
  createWriter: (view, output) => sketchWriter((root) => encode(view, root, output)),
};

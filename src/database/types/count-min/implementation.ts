/** The implementation of count-min sketches, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';

import { SketchReader, sketchWriter } from '../probabilistic/rdb.ts';
import { countMinCommands } from './commands.ts';
import { decode, encode, versionOf } from './formats.ts';
import { CountMinStore } from './store.ts';
import { countMinTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: countMinCommands,
  createStore: ({ arena }) => new CountMinStore(arena),
  createReader: (builder, input) => new SketchReader(builder, input, { tag: countMinTag, decode }),
  createWriter: (view, output) => ({
    ...sketchWriter((root) => encode(view, root, output)),
    versionOf: (root) => versionOf(view, root),
  }),
};

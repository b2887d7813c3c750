/** The implementation of arrays, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';
import { ArrayRewriter } from './aof-rewriter.ts';
import { arrayCommands } from './commands.ts';
import { ArrayReader } from './rdb-reader.ts';
import { ArrayWriter } from './rdb-writer.ts';
import { ArrayStore } from './store.ts';

export const implementation: TypeImplementation = {
  commands: arrayCommands,
  createStore: (host) => new ArrayStore(host),
  createReader: (builder, { input }) => new ArrayReader(builder, input),
  createWriter: (view, { output }) => new ArrayWriter(view, output),
  createRewriter: (view, output) => new ArrayRewriter(view, output),
};

/** The implementation of vector sets, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';
import { vectorSetCommands } from './commands.ts';
import { VectorSetReader } from './rdb-reader.ts';
import { VectorSetWriter } from './rdb-writer.ts';
import { VectorSetStore } from './store.ts';

export const implementation: TypeImplementation = {
  commands: vectorSetCommands,
  createStore: (host) => new VectorSetStore(host),
  createReader: (builder, input) => new VectorSetReader(builder, input),
  createWriter: (view, output) => new VectorSetWriter(view, output),
};

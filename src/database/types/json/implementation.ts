/** The implementation of JSON documents, which is loaded on first use. */
import type { TypeImplementation } from '../descriptor.ts';
import { jsonCommands } from './commands.ts';
import { JsonReader } from './rdb/reader.ts';
import { JsonWriter } from './rdb/writer.ts';
import { JsonStore } from './store.ts';

export const implementation: TypeImplementation = {
  commands: jsonCommands,
  createStore: (host) => new JsonStore(host),
  createReader: (builder, input) => new JsonReader(builder, input),
  createWriter: (view, output) => new JsonWriter(view, output),
};

/** The implementation of time series, which is loaded on first use. */

import type { TypeImplementation } from '../descriptor.ts';
import { timeSeriesCommands } from './commands.ts';
import { TimeSeriesReader } from './rdb-reader.ts';
import { TimeSeriesWriter } from './rdb-writer.ts';
import { TimeSeriesStore } from './store.ts';
import { timeSeriesTag } from './tag.ts';

export const implementation: TypeImplementation = {
  commands: timeSeriesCommands,
  work: (engine) => engine.keyspace.values.store(timeSeriesTag).index?.work(engine) ?? false,
  createStore: ({ arena }) => new TimeSeriesStore(arena),
  createReader: (builder, input) => new TimeSeriesReader(builder, input),
  createWriter: (view, output) => new TimeSeriesWriter(view, output),
};

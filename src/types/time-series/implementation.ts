/** The implementation of time series, which is loaded on first use. */

import { family } from '../../engine/command.ts';
import type { TypeImplementation } from '../descriptor.ts';
import { withDryRun } from '../key-access.ts';
import { multiGet, multiRange, queryIndex } from './query-commands.ts';
import { TimeSeriesReader } from './rdb-reader.ts';
import { TimeSeriesWriter } from './rdb-writer.ts';
import { get, info, range } from './read-commands.ts';
import { timeSeriesRows } from './rows.ts';
import { createRule, deleteRule } from './rule-commands.ts';
import { TimeSeriesStore } from './store.ts';
import { timeSeriesTag } from './tag.ts';
import { add, alter, create, deleteRange, increment, multiAdd } from './write-commands.ts';

export const implementation: TypeImplementation = {
  commands: family(timeSeriesRows, {
    'ts.add': add,
    'ts.alter': alter,
    'ts.create': create,
    'ts.createrule': createRule,
    'ts.decrby': (ctx) => increment(ctx, -1),
    'ts.del': deleteRange,
    'ts.deleterule': deleteRule,
    'ts.get': get,
    'ts.incrby': (ctx) => increment(ctx, 1),
    'ts.info': info,
    'ts.madd': multiAdd,
    'ts.mget': multiGet,
    'ts.mrange': (ctx) => multiRange(ctx, false),
    'ts.mrevrange': (ctx) => multiRange(ctx, true),
    'ts.queryindex': queryIndex,
    'ts.range': (ctx) => range(ctx, false),
    'ts.revrange': (ctx) => range(ctx, true),
  }).map(withDryRun),
  work: (engine) => engine.keyspace.values.store(timeSeriesTag).index?.work(engine) ?? false,
  createStore: ({ arena }) => new TimeSeriesStore(arena),
  createReader: (builder, input) => new TimeSeriesReader(builder, input),
  createWriter: (view, output) => new TimeSeriesWriter(view, output),
};

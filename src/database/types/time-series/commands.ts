/**
 * Pairs the time series commands with their handlers. The bundle of the worker threads leaves out
 * the files of this name, together with the rows.
 */
import { family } from '../../engine/command.ts';
import { withDryRun } from '../key-access.ts';
import { multiGet, multiRange, queryIndex } from './query-commands.ts';
import { get, info, range } from './read-commands.ts';
import { timeSeriesRows } from './rows.ts';
import { createRule, deleteRule } from './rule-commands.ts';
import { add, alter, create, deleteRange, increment, multiAdd } from './write-commands.ts';

export const timeSeriesCommands = family(timeSeriesRows, {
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
}).map(withDryRun);

/** Command table rows for the time series commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keyRange } from '../../engine/registry/key-specs.ts';

const common = { group: 'timeseries', categories: 'timeseries', since: '1.0.0' } as const;
const fast = { categories: 'timeseries fast' } as const;
const grows = { ...common, flags: 'write denyoom module' } as const;
const inserts = { ...grows, keys: [keyAt(1, 'RW insert')] } as const;
const updates = { ...grows, keys: [keyAt(1, 'RW')] } as const;
const queries = { ...common, flags: 'readonly module' } as const;
const reads = { ...queries, keys: [keyAt(1, 'RO')] } as const;
const links = { ...common, flags: 'write module', keys: [keyAt(1, 'RO'), keyAt(2, 'RW')] } as const;

export const timeSeriesRows = {
  'ts.add': { ...inserts, arity: -4, isConstant: true },
  'ts.alter': { ...updates, arity: -2 },
  'ts.create': { ...inserts, ...fast, arity: -2 },
  'ts.createrule': { ...links, arity: -5, flags: 'write module fast' },
  'ts.decrby': { ...updates, arity: -3, isConstant: true },
  'ts.del': { ...updates, arity: 4, flags: 'write module', since: '1.6.0' },
  'ts.deleterule': { ...links, ...fast, arity: 3 },
  'ts.get': { ...reads, ...fast, arity: -2, isConstant: true },
  'ts.incrby': { ...updates, arity: -3, isConstant: true },
  'ts.info': { ...reads, ...fast, arity: -2 },
  'ts.madd': { ...inserts, arity: -4, keys: [keyRange(1, 'RW insert', { lastKey: -1, step: 3 })] },
  'ts.mget': { ...queries, arity: -3 },
  'ts.mrange': { ...queries, arity: -4 },
  'ts.mrevrange': { ...queries, arity: -4, since: '1.4.0' },
  'ts.queryindex': { ...queries, arity: -2 },
  'ts.range': { ...reads, arity: -4 },
  'ts.revrange': { ...reads, arity: -4, since: '1.4.0' },
} as const satisfies CommandRows;

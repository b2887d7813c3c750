/** Command table rows for the time series commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keyRange } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'timeseries', categories: 'timeseries' });

export const timeSeriesRows = {
  'ts.add': row(-4, 'write denyoom module', { since: '1.0.0', key: 'RW insert', isConstant: true }),
  'ts.alter': row(-2, 'write denyoom module', { since: '1.0.0', key: 'RW' }),
  'ts.create': row(-2, 'write denyoom module', {
    since: '1.0.0',
    categories: 'timeseries fast',
    key: 'RW insert',
  }),
  'ts.createrule': row(-5, 'write module fast', {
    since: '1.0.0',
    keys: [keyAt(1, 'RO'), keyAt(2, 'RW')],
  }),
  'ts.decrby': row(-3, 'write denyoom module', { since: '1.0.0', key: 'RW', isConstant: true }),
  'ts.del': row(4, 'write module', { since: '1.6.0', key: 'RW' }),
  'ts.deleterule': row(3, 'write module', {
    since: '1.0.0',
    categories: 'timeseries fast',
    keys: [keyAt(1, 'RO'), keyAt(2, 'RW')],
  }),
  'ts.get': row(-2, 'readonly module', {
    since: '1.0.0',
    categories: 'timeseries fast',
    key: 'RO',
    isConstant: true,
  }),
  'ts.incrby': row(-3, 'write denyoom module', { since: '1.0.0', key: 'RW', isConstant: true }),
  'ts.info': row(-2, 'readonly module', {
    since: '1.0.0',
    categories: 'timeseries fast',
    key: 'RO',
  }),
  'ts.madd': row(-4, 'write denyoom module', {
    since: '1.0.0',
    keys: [keyRange(1, 'RW insert', { lastKey: -1, step: 3 })],
  }),
  'ts.mget': row(-3, 'readonly module', { since: '1.0.0' }),
  'ts.mrange': row(-4, 'readonly module', { since: '1.0.0' }),
  'ts.mrevrange': row(-4, 'readonly module', { since: '1.4.0' }),
  'ts.queryindex': row(-2, 'readonly module', { since: '1.0.0' }),
  'ts.range': row(-4, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'ts.revrange': row(-4, 'readonly module', { since: '1.4.0', key: 'RO' }),
} satisfies CommandRows;

/** Command table rows for the HyperLogLog commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysFrom, noted } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'hyperloglog', categories: 'hyperloglog' });

export const hyperloglogRows = {
  pfadd: row(-2, 'write denyoom fast', { since: '2.8.9', key: 'RW insert' }),
  pfcount: row(-2, 'readonly may_replicate', {
    since: '2.8.9',
    keys: [noted(keysFrom(1, 'RW access'), 'keeps the count that it has computed in the value')],
  }),
  pfdebug: row(3, 'write denyoom admin', {
    since: '2.8.9',
    keys: [keyAt(2, 'RW access')],
    docFlags: 'syscmd',
  }),
  pfmerge: row(-2, 'write denyoom', {
    since: '2.8.9',
    keys: [keyAt(1, 'RW access insert'), keysFrom(2, 'RO access')],
  }),
  pfselftest: row(1, 'admin', { since: '2.8.9', docFlags: 'syscmd' }),
} satisfies CommandRows;

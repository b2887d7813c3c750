/** Command table rows for the bitmap commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysFrom, noted } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'bitmap', categories: 'bitmap' });

export const bitmapRows = {
  bitconvert: row(2, 'write denyoom', { since: '8.12.0', key: 'RW update', docFlags: 'syscmd' }),
  bitcount: row(-2, 'readonly', { since: '2.6.0', key: 'RO access' }),
  bitfield: row(-2, 'write denyoom', {
    since: '3.2.0',
    keys: [
      noted(keyAt(1, 'RW access update variable_flags'), 'read-only unless SET or INCRBY is given'),
    ],
    keyFinder: 'bitfield',
  }),
  bitfield_ro: row(-2, 'readonly fast', { since: '6.0.0', key: 'RO access' }),
  bitop: row(-4, 'write denyoom', {
    since: '2.6.0',
    keys: [keyAt(2, 'OW update'), keysFrom(3, 'RO access')],
  }),
  bitpos: row(-3, 'readonly', { since: '2.8.7', key: 'RO access' }),
  bitrangeintarray: row(-4, 'readonly', { since: '8.12.0', key: 'RO access' }),
  bitroarop: row(-4, 'write denyoom', {
    since: '8.12.0',
    keys: [keyAt(2, 'OW update'), keysFrom(3, 'RO access')],
    docFlags: 'syscmd',
  }),
  getbit: row(3, 'readonly fast', { since: '2.2.0', key: 'RO access' }),
  setbit: row(4, 'write denyoom', { since: '2.2.0', key: 'RW access update' }),
} satisfies CommandRows;

/** Command table rows for DUMP and RESTORE. */
import type { CommandRows } from '../engine/command.ts';
import { rowBuilder } from '../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'generic', categories: 'keyspace dangerous' });

export const dumpRows = {
  dump: row(2, 'readonly', {
    since: '2.6.0',
    categories: 'keyspace',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  restore: row(-4, 'write denyoom', { since: '2.6.0', key: 'OW update' }),
  'restore-asking': row(-4, 'write denyoom asking', {
    since: '3.0.0',
    group: 'server',
    key: 'OW update',
    docFlags: 'syscmd',
  }),
} satisfies CommandRows;

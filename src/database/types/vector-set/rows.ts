/** Command table rows for the vector set commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'vector_set' });

export const vectorSetRows = {
  vadd: row(-5, 'write denyoom', { since: '8.0.0', key: 'RW access update' }),
  vcard: row(2, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vdim: row(2, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vemb: row(-3, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vgetattr: row(3, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vinfo: row(2, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vismember: row(3, 'readonly', { since: '8.0.0', key: 'RO access' }),
  vlinks: row(-3, 'readonly fast', { since: '8.0.0', key: 'RO access' }),
  vrandmember: row(-2, 'readonly', {
    since: '8.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  vrange: row(-4, 'readonly', { since: '8.4.0', key: 'RO access' }),
  vrem: row(3, 'write', { since: '8.0.0', key: 'RW access update' }),
  vsetattr: row(4, 'write fast', { since: '8.0.0', key: 'RW access update' }),
  vsim: row(-4, 'readonly', { since: '8.0.0', key: 'RO access' }),
} satisfies CommandRows;

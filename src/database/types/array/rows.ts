/** Command table rows for the array commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'array', categories: 'array' });

export const arrayRows = {
  arcount: row(2, 'readonly fast', { since: '8.8.0', key: 'RO access' }),
  ardel: row(-3, 'write fast', { since: '8.8.0', key: 'RW delete' }),
  ardelrange: row(-4, 'write', { since: '8.8.0', key: 'RW delete' }),
  arget: row(3, 'readonly fast', { since: '8.8.0', key: 'RO access' }),
  argetrange: row(4, 'readonly', { since: '8.8.0', key: 'RO access' }),
  argrep: row(-6, 'readonly', { since: '8.8.0', key: 'RO access' }),
  arinfo: row(-2, 'readonly', { since: '8.8.0', key: 'RO access' }),
  arinsert: row(-3, 'write denyoom fast', { since: '8.8.0', key: 'RW update' }),
  arlastitems: row(-3, 'readonly', { since: '8.8.0', key: 'RO access' }),
  arlen: row(2, 'readonly fast', { since: '8.8.0', key: 'RO access' }),
  armget: row(-3, 'readonly fast', { since: '8.8.0', key: 'RO access' }),
  armset: row(-4, 'write denyoom fast', { since: '8.8.0', key: 'RW update' }),
  arnext: row(2, 'readonly fast', { since: '8.8.0', key: 'RO access' }),
  arop: row(-5, 'readonly', { since: '8.8.0', key: 'RO access' }),
  arring: row(-4, 'write denyoom', { since: '8.8.0', key: 'RW update' }),
  arscan: row(-4, 'readonly', { since: '8.8.0', key: 'RO access' }),
  arseek: row(3, 'write fast', { since: '8.8.0', key: 'RW update' }),
  arset: row(-4, 'write denyoom fast', { since: '8.8.0', key: 'RW update' }),
} satisfies CommandRows;

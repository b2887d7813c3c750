/** Command table rows for the transaction commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keysFrom } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'transactions', categories: 'transaction' });

export const transactionRows = {
  discard: row(1, 'noscript loading stale fast allow_busy', { since: '2.0.0' }),
  exec: row(1, 'noscript loading stale skip_slowlog', {
    since: '1.2.0',
    extraKeywords: ['ifeq', 'ifne', 'nx', 'xx'],
  }),
  multi: row(1, 'noscript loading stale fast allow_busy', { since: '1.2.0' }),
  unwatch: row(1, 'noscript loading stale fast allow_busy', { since: '2.2.0' }),
  watch: row(-2, 'noscript loading stale fast allow_busy', {
    since: '2.2.0',
    keys: [keysFrom(1, 'RO')],
  }),
} satisfies CommandRows;

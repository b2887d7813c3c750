/** Command table rows for the top-k commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'topk', categories: 'topk' });

/** As in Redis, most key specs have only the flag RW or RO, and none such as ACCESS or UPDATE. */
export const topKRows = {
  'topk.add': row(-3, 'write denyoom', { since: '2.0.0', key: 'RW' }),
  'topk.count': row(-3, 'readonly', { since: '2.0.0', key: 'RO' }),
  'topk.incrby': row(-4, 'write denyoom', { since: '2.0.0', key: 'RW' }),
  'topk.info': row(2, 'readonly', { since: '2.0.0', categories: 'topk fast', key: 'RO' }),
  'topk.list': row(-2, 'readonly', { since: '2.0.0', key: 'RO' }),
  'topk.query': row(-3, 'readonly', { since: '2.0.0', key: 'RO' }),
  'topk.reserve': row(-3, 'write denyoom', { since: '2.0.0', categories: 'topk fast', key: 'RW' }),
} satisfies CommandRows;

/** Command table rows for the Bloom filter commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'bloom', categories: 'bloom' });

/** As in Redis, most key specs have only the flag RW or RO, and none such as ACCESS or UPDATE. */
export const bloomRows = {
  'bf.add': row(3, 'write denyoom', { since: '1.0.0', key: 'RW', isConstant: true }),
  'bf.card': row(2, 'readonly fast', { since: '2.4.4', key: 'RO' }),
  'bf.debug': row(2, 'readonly', { since: '1.0.0', key: 'RO', tips: ['dont_cache'] }),
  'bf.exists': row(3, 'readonly', { since: '1.0.0', key: 'RO', isConstant: true }),
  'bf.info': row(-2, 'readonly fast', { since: '1.0.0', key: 'RO', tips: ['dont_cache'] }),
  'bf.insert': row(-4, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'bf.loadchunk': row(4, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'bf.madd': row(-3, 'write denyoom', { since: '1.0.0', key: 'RW' }),
  'bf.mexists': row(-3, 'readonly', { since: '1.0.0', key: 'RO' }),
  'bf.reserve': row(-4, 'write denyoom', { since: '1.0.0', categories: 'bloom fast', key: 'RW' }),
  'bf.scandump': row(3, 'readonly', { since: '1.0.0', key: 'RW', tips: ['dont_cache'] }),
} satisfies CommandRows;

/**
 * Command table rows for the count-min sketch commands: arity, flags, key specs and ACL categories.
 */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'cms', categories: 'cms' });

/** As in Redis, most key specs have only the flag RW or RO, and none such as ACCESS or UPDATE. */
export const countMinRows = {
  'cms.incrby': row(-4, 'write denyoom', { since: '2.0.0', key: 'RW' }),
  'cms.info': row(2, 'readonly', {
    since: '2.0.0',
    categories: 'cms fast',
    key: 'RO',
    tips: ['dont_cache'],
  }),
  'cms.initbydim': row(-4, 'write denyoom', { since: '2.0.0', categories: 'cms fast', key: 'RW' }),
  'cms.initbyprob': row(-4, 'write denyoom', { since: '2.0.0', categories: 'cms fast', key: 'RW' }),
  // Unlike Redis, we declare the source keys, so that ACL checks and cluster routing see them.
  'cms.merge': row(-4, 'write denyoom', {
    since: '2.0.0',
    keys: [keyAt(1, 'RW'), countedKeys(2, 'RO')],
  }),
  'cms.query': row(-3, 'readonly', { since: '2.0.0', key: 'RO' }),
} satisfies CommandRows;

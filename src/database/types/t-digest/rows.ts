/** Command table rows for the t-digest commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'tdigest', categories: 'tdigest fast' });

/** As in Redis, most key specs have only the flag RW or RO, and none such as ACCESS or UPDATE. */
export const tDigestRows = {
  'tdigest.add': row(-3, 'write denyoom', { since: '2.4.0', categories: 'tdigest', key: 'RW' }),
  'tdigest.byrank': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.byrevrank': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.cdf': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.create': row(-2, 'write denyoom', { since: '2.4.0', key: 'RW' }),
  'tdigest.info': row(2, 'readonly', { since: '2.4.0', key: 'RO', tips: ['dont_cache'] }),
  'tdigest.max': row(2, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.merge': row(-4, 'write denyoom', {
    since: '2.4.0',
    categories: 'tdigest',
    keys: [keyAt(1, 'RW'), countedKeys(2, 'RO')],
  }),
  'tdigest.min': row(2, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.quantile': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.rank': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.reset': row(2, 'write denyoom', { since: '2.4.0', key: 'RW' }),
  'tdigest.revrank': row(-3, 'readonly', { since: '2.4.0', key: 'RO' }),
  'tdigest.trimmed_mean': row(4, 'readonly', { since: '2.4.0', categories: 'tdigest', key: 'RO' }),
} satisfies CommandRows;

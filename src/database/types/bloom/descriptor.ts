/** Scalable Bloom filters, as in Redis 8: set membership with false positives. */
import { probabilisticType } from '../probabilistic/declarations.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { bloomRows } from './rows.ts';
import { bloomTag } from './tag.ts';

export const bloomType = probabilisticType({
  tag: bloomTag,
  name: 'MBbloom--',
  rdbVersion: 4,
  category: 'bloom',
  singular: 'Bloom filter',
  plural: 'Bloom filters',
  size: { command: 'BF.CARD', unit: 'items' },
  rows: bloomRows,
  docs: () => deferredDocs.bloomDocs,
  implementation: () => deferred.implementation,
});

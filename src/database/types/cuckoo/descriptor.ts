/** Cuckoo filters, as in Redis 8: set membership with false positives and deletion. */
import { probabilisticType } from '../probabilistic/declarations.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { cuckooRows } from './rows.ts';
import { cuckooTag } from './tag.ts';

export const cuckooType = probabilisticType({
  tag: cuckooTag,
  name: 'MBbloomCF',
  rdbVersion: 4,
  category: 'cuckoo',
  singular: 'cuckoo filter',
  plural: 'cuckoo filters',
  rows: cuckooRows,
  docs: () => deferredDocs.cuckooDocs,
  implementation: () => deferred.implementation,
});

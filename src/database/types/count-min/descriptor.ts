/** Count-min sketches, as in Redis 8: approximate frequencies of items. */
import { probabilisticType } from '../probabilistic/declarations.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { countMinRows } from './rows.ts';
import { countMinTag } from './tag.ts';

export const countMinType = probabilisticType({
  tag: countMinTag,
  name: 'CMSk-TYPE',
  rdbVersion: 0,
  rdbVersionMax: 1,
  category: 'cms',
  singular: 'count-min sketch',
  plural: 'count-min sketches',
  rows: countMinRows,
  docs: () => deferredDocs.countMinDocs,
  implementation: () => deferred.implementation,
});

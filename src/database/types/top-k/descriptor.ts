/** Top-k sketches, as in Redis 8: the most frequent items of a stream. */
import { probabilisticType } from '../probabilistic/declarations.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { topKRows } from './rows.ts';
import { topKTag } from './tag.ts';

export const topKType = probabilisticType({
  tag: topKTag,
  name: 'TopK-TYPE',
  rdbVersion: 0,
  category: 'topk',
  singular: 'top-k sketch',
  plural: 'top-k sketches',
  rows: topKRows,
  docs: () => deferredDocs.topKDocs,
  implementation: () => deferred.implementation,
});

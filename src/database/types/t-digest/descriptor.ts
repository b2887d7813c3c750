/** T-digests, as in Redis 8: approximate quantiles of a stream of numbers. */
import { probabilisticType } from '../probabilistic/declarations.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { tDigestRows } from './rows.ts';
import { tDigestTag } from './tag.ts';

export const tDigestType = probabilisticType({
  tag: tDigestTag,
  name: 'TDIS-TYPE',
  rdbVersion: 0,
  category: 'tdigest',
  singular: 't-digest',
  plural: 't-digests',
  rows: tDigestRows,
  docs: () => deferredDocs.tDigestDocs,
  implementation: () => deferred.implementation,
});

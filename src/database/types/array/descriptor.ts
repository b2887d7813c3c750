/** Arrays, as in Redis 8.8: sparse sequences of strings with 64-bit indexes. */
import { rdbVersions, valueTypes } from '../../persistence/rdb/types.ts';
import type { TypeDescriptor } from '../descriptor.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { arrayRows } from './rows.ts';
import { arrayTag } from './tag.ts';

export const arrayType: TypeDescriptor = {
  tag: arrayTag,
  name: 'array',
  redisTypeNumber: 7,
  encodingName: () => 'sliced-array',
  rdb: { type: valueTypes.array, since: rdbVersions.redis88 },
  support: { singular: 'array', plural: 'arrays', capability: 'array', since: 'Redis 8.8' },
  size: { command: 'ARCOUNT', unit: 'elements' },
  aclCategory: { name: 'array', after: 'string' },
  rows: arrayRows,
  docs: () => deferredDocs.arrayDocs,
  implementation: () => deferred.implementation,
};

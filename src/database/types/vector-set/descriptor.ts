/** Vector sets, as in Redis 8: named vectors with an HNSW index for similarity search. */
import { moduleTypeNumber, type TypeDescriptor } from '../descriptor.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { vectorSetRows } from './rows.ts';
import { vectorSetTag } from './tag.ts';

export const vectorSetType: TypeDescriptor = {
  tag: vectorSetTag,
  name: 'vectorset',
  redisTypeNumber: moduleTypeNumber,
  encodingName: () => 'raw',
  rdb: { module: { name: 'vectorset', version: 0 }, versionMax: 0 },
  support: {
    singular: 'vector set',
    plural: 'vector sets',
    capability: 'vectorset',
    since: 'Redis 8.0',
  },
  size: { command: 'VCARD', unit: 'elements' },
  module: { name: 'vectorset', version: 1 },
  rows: vectorSetRows,
  docs: () => deferredDocs.vectorSetDocs,
  implementation: () => deferred.implementation,
};

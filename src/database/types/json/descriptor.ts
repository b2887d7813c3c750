/** JSON documents, as in Redis 8. */
import { moduleTypeNumber, type TypeDescriptor } from '../descriptor.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { jsonRows } from './rows.ts';
import { jsonTag } from './tag.ts';

/** The module ID of a document that is saved as one string of JSON text. */
export const jsonTextEncoding = { name: 'ReJSON-RL', version: 3 } as const;

export const jsonType: TypeDescriptor = {
  tag: jsonTag,
  name: 'ReJSON-RL',
  redisTypeNumber: moduleTypeNumber,
  encodingName: () => 'raw',
  rdb: { module: jsonTextEncoding, versionMax: 4 },
  support: {
    singular: 'JSON document',
    plural: 'JSON documents',
    capability: 'json',
    since: 'Redis 8.0',
  },
  aclCategory: { name: 'json' },
  module: { name: 'ReJSON', version: 80_800, file: /^(?:lib)?rejson\b/ },
  rows: jsonRows,
  docs: () => deferredDocs.jsonDocs,
  implementation: () => deferred.implementation,
};

/** Time series, as in Redis 8: timestamped samples with labels, retention and compaction rules. */
import { moduleTypeNumber, type TypeDescriptor } from '../descriptor.ts';
import * as deferredDocs from './docs.ts';
import * as deferred from './implementation.ts';
import { timeSeriesRows } from './rows.ts';
import { timeSeriesTag } from './tag.ts';

export const timeSeriesType: TypeDescriptor = {
  tag: timeSeriesTag,
  name: 'TSDB-TYPE',
  redisTypeNumber: moduleTypeNumber,
  encodingName: () => 'raw',
  rdb: { module: { name: 'TSDB-TYPE', version: 9 }, versionMax: 9 },
  support: {
    singular: 'time series',
    plural: 'time series',
    capability: 'timeseries',
    since: 'Redis 8.8',
  },
  aclCategory: { name: 'timeseries' },
  module: {
    name: 'timeseries',
    version: 80800,
    file: /^(?:lib)?redistimeseries\b/,
    arguments: {
      chunk_size_bytes: 'ts-chunk-size-bytes',
      chunk_type: 'ts-encoding',
      compaction_policy: 'ts-compaction-policy',
      duplicate_policy: 'ts-duplicate-policy',
      encoding: 'ts-encoding',
      ignore_max_time_diff: 'ts-ignore-max-time-diff',
      ignore_max_val_diff: 'ts-ignore-max-val-diff',
      num_threads: 'ts-num-threads',
      retention_policy: 'ts-retention-policy',
    },
  },
  rows: timeSeriesRows,
  docs: () => deferredDocs.timeSeriesDocs,
  implementation: () => deferred.implementation,
};

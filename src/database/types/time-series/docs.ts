/** COMMAND DOCS entries for the time series commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  double,
  flag,
  integer,
  key,
  literals,
  multiple,
  oneOf,
  option,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { timeSeriesRows } from './rows.ts';

const reducers = literals('avg sum min max range count std.p std.s var.p var.s countnan countall');
const policies = literals('BLOCK FIRST LAST MIN MAX SUM');
const groupBy = option(
  'GROUPBY',
  block('groupby', string('label'), after('REDUCE', oneOf('reducer', ...reducers))),
);
const aggregation = option(
  'AGGREGATION',
  block(
    'aggregation',
    string('aggregators'),
    integer('bucketDuration'),
    option('BUCKETTIMESTAMP', string('bt')),
    flag('EMPTY'),
  ),
);
const duplicatePolicy = option('DUPLICATE_POLICY', oneOf('policy', ...policies));
const ignore = option(
  'IGNORE',
  block('ignore', integer('ignoreMaxTimediff'), double('ignoreMaxValDiff')),
);
const valueFilter = option('FILTER_BY_VALUE', block('values', double('min'), double('max')));
const selection = [
  string('fromTimestamp'),
  string('toTimestamp'),
  flag('LATEST'),
  option('FILTER_BY_TS', multiple(integer('timestamp'))),
  valueFilter,
];
const encoding = option('ENCODING', oneOf('enc', ...literals('COMPRESSED UNCOMPRESSED')));
const labels = option('LABELS', multiple(block('labels', string('label'), string('value'))));
const settings = [
  option('RETENTION', integer('retentionPeriod')),
  option('CHUNK_SIZE', integer('size')),
  duplicatePolicy,
  ignore,
  labels,
];
const shownLabels = optional(
  oneOf('labels', 'WITHLABELS', after('SELECTED_LABELS', multiple(string('label')))),
);
const multiRangeArguments = [
  ...selection,
  shownLabels,
  option('COUNT', integer('count')),
  option('ALIGN', string('align')),
  aggregation,
  after('FILTER', multiple(string('filterExpr'))),
  groupBy,
];
const rangeArguments = [
  key(),
  ...selection,
  option('COUNT', integer('count')),
  option('ALIGN', string('align')),
  aggregation,
];
const perRule = 'O(M), M = compaction rules';
const perCandidate = 'O(N), N = series that match the most selective filter';

export const timeSeriesDocs: DocsOf<typeof timeSeriesRows> = {
  'ts.add': {
    summary: 'Add a sample to a time series, creating the series if necessary',
    complexity: perRule,
    arguments: [
      key(),
      string('timestamp'),
      double('value'),
      option('ON_DUPLICATE', oneOf('policy_ovr', ...policies)),
      encoding,
      ...settings,
    ],
  },
  'ts.alter': {
    summary: 'Change the settings or labels of a time series',
    complexity: 'O(N), N = labels',
    arguments: [key(), ...settings],
  },
  'ts.create': {
    summary: 'Create an empty time series',
    complexity: 'O(1)',
    arguments: [key(), encoding, ...settings],
  },
  'ts.createrule': {
    summary:
      'Create a compaction rule, which aggregates new samples of a time series into another series',
    complexity: perRule,
    arguments: [
      key('sourceKey'),
      key('destKey', 1),
      after('AGGREGATION', oneOf('aggregator', ...reducers, ...literals('first last twa'))),
      integer('bucketDuration'),
      optional(integer('alignTimestamp')),
    ],
  },
  'ts.decrby': {
    summary: 'Subtract from the latest value of a time series and store the result as a sample',
    complexity: perRule,
    arguments: [
      key(),
      double('value'),
      option('TIMESTAMP', string('timestamp')),
      encoding,
      ...settings,
    ],
  },
  'ts.del': {
    summary: 'Delete the samples between two timestamps',
    complexity: 'O(N), N = samples in the chunks that overlap the range',
    arguments: [key(), string('fromTimestamp'), string('toTimestamp')],
  },
  'ts.deleterule': {
    summary: 'Delete a compaction rule',
    complexity: perRule,
    arguments: [key('sourceKey'), key('destKey', 1)],
  },
  'ts.get': {
    summary: 'Return the latest sample of a time series',
    complexity: 'O(1)',
    arguments: [key(), flag('LATEST')],
  },
  'ts.incrby': {
    summary: 'Add to the latest value of a time series and store the result as a sample',
    complexity: perRule,
    arguments: [
      key(),
      double('value'),
      option('TIMESTAMP', string('timestamp')),
      encoding,
      ...settings,
    ],
  },
  'ts.info': {
    summary: 'Return the settings, labels, rules and size of a time series',
    complexity: 'O(1)',
    arguments: [key(), flag('DEBUG')],
  },
  'ts.madd': {
    summary: 'Add samples to existing time series',
    complexity: 'O(N*M), N = samples, M = compaction rules',
    arguments: [multiple(block('ktv', key(), string('timestamp'), double('value')))],
  },
  'ts.mget': {
    summary: 'Return the latest sample of each time series whose labels match a filter',
    complexity: perCandidate,
    arguments: [flag('LATEST'), shownLabels, after('FILTER', multiple(string('filterExpr')))],
  },
  'ts.mrange': {
    summary: 'Query a range of each time series whose labels match a filter',
    complexity:
      'O(N), N = samples in the chunks that overlap the range, summed over all matching series',
    arguments: multiRangeArguments,
  },
  'ts.mrevrange': {
    summary: 'Query a range of each time series whose labels match a filter, newest sample first',
    complexity:
      'O(N), N = samples in the chunks that overlap the range, summed over all matching series',
    arguments: multiRangeArguments,
  },
  'ts.queryindex': {
    summary: 'Return the keys of the time series whose labels match a filter',
    complexity: perCandidate,
    arguments: [multiple(string('filterExpr'))],
  },
  'ts.range': {
    summary: 'Query a range of a time series',
    complexity: 'O(N), N = samples in the chunks that overlap the range',
    arguments: rangeArguments,
  },
  'ts.revrange': {
    summary: 'Query a range of a time series, newest sample first',
    complexity: 'O(N), N = samples in the chunks that overlap the range',
    arguments: rangeArguments,
  },
};

/** COMMAND DOCS entries for the time series commands. */
import { asciiLower } from '../../base/ascii.ts';
import type { ArgumentDoc, ArgumentType, DocsOf } from '../../engine/command-doc.ts';
import type { timeSeriesRows } from './rows.ts';

function optional(token: string, name: string, type: ArgumentType): ArgumentDoc {
  return { name, type, token, optional: true };
}

function flag(token: string): ArgumentDoc {
  return optional(token, asciiLower(token), 'pure-token');
}

function choice(token: string, name: string, words: string): ArgumentDoc {
  const pure = (word: string): ArgumentDoc => ({ name: word, type: 'pure-token', token: word });
  return { name, type: 'oneof', token, arguments: words.split(' ').map(pure) };
}

function block(token: string, name: string, ...parts: ArgumentDoc[]): ArgumentDoc {
  return { ...optional(token, name, 'block'), arguments: parts };
}

const key: ArgumentDoc = { name: 'key', type: 'key', keySpec: 0 };
const timestamp: ArgumentDoc = { name: 'timestamp', type: 'string' };
const value: ArgumentDoc = { name: 'value', type: 'double' };
const label: ArgumentDoc = { name: 'label', type: 'string' };
const bucket: ArgumentDoc = { name: 'bucketDuration', type: 'integer' };
const filter: ArgumentDoc = { name: 'filterExpr', type: 'string', multiple: true };
const bounds: ArgumentDoc[] = [
  { name: 'fromTimestamp', type: 'string' },
  { name: 'toTimestamp', type: 'string' },
];
const ruleKeys: ArgumentDoc[] = [
  { name: 'sourceKey', type: 'key', keySpec: 0 },
  { name: 'destKey', type: 'key', keySpec: 1 },
];
const policies = 'BLOCK FIRST LAST MIN MAX SUM';
const reducers = 'avg sum min max range count std.p std.s var.p var.s countnan countall';
const settings: ArgumentDoc[] = [
  optional('RETENTION', 'retentionPeriod', 'integer'),
  optional('CHUNK_SIZE', 'size', 'integer'),
  { ...choice('DUPLICATE_POLICY', 'policy', policies), optional: true },
  block(
    'IGNORE',
    'ignore',
    { name: 'ignoreMaxTimediff', type: 'integer' },
    { name: 'ignoreMaxValDiff', type: 'double' },
  ),
  { ...block('LABELS', 'labels', label, { name: 'value', type: 'string' }), multiple: true },
];
const creation: ArgumentDoc[] = [
  { ...choice('ENCODING', 'enc', 'COMPRESSED UNCOMPRESSED'), optional: true },
  ...settings,
];
const counter = [key, value, optional('TIMESTAMP', 'timestamp', 'string'), ...creation];
const selection: ArgumentDoc[] = [
  ...bounds,
  flag('LATEST'),
  { ...optional('FILTER_BY_TS', 'timestamp', 'integer'), multiple: true },
  block('FILTER_BY_VALUE', 'values', { ...value, name: 'min' }, { ...value, name: 'max' }),
];
const aggregation: ArgumentDoc[] = [
  optional('COUNT', 'count', 'integer'),
  optional('ALIGN', 'align', 'string'),
  block(
    'AGGREGATION',
    'aggregation',
    { name: 'aggregators', type: 'string' },
    bucket,
    optional('BUCKETTIMESTAMP', 'bt', 'string'),
    flag('EMPTY'),
  ),
];
const shownLabels: ArgumentDoc = {
  name: 'labels',
  type: 'oneof',
  optional: true,
  arguments: [
    { name: 'withlabels', type: 'pure-token', token: 'WITHLABELS' },
    { ...label, token: 'SELECTED_LABELS', multiple: true },
  ],
};
const range = {
  complexity: 'O(N), N = samples in the chunks that overlap the range',
  arguments: [key, ...selection, ...aggregation],
};
const multiRange = {
  complexity:
    'O(N), N = samples in the chunks that overlap the range, summed over all matching series',
  arguments: [
    ...selection,
    shownLabels,
    ...aggregation,
    { ...filter, token: 'FILTER' },
    block('GROUPBY', 'groupby', label, choice('REDUCE', 'reducer', reducers)),
  ],
};
const perRule = 'O(M), M = compaction rules';
const perCandidate = 'O(N), N = series that match the most selective filter';

export const timeSeriesDocs: DocsOf<typeof timeSeriesRows> = {
  'ts.add': {
    summary: 'Add a sample to a time series, creating the series if necessary',
    complexity: perRule,
    arguments: [
      key,
      timestamp,
      value,
      { ...choice('ON_DUPLICATE', 'policy_ovr', policies), optional: true },
      ...creation,
    ],
  },
  'ts.alter': {
    summary: 'Change the settings or labels of a time series',
    complexity: 'O(N), N = labels',
    arguments: [key, ...settings],
  },
  'ts.create': {
    summary: 'Create an empty time series',
    complexity: 'O(1)',
    arguments: [key, ...creation],
  },
  'ts.createrule': {
    summary:
      'Create a compaction rule, which aggregates new samples of a time series into another series',
    complexity: perRule,
    arguments: [
      ...ruleKeys,
      choice('AGGREGATION', 'aggregator', `${reducers} first last twa`),
      bucket,
      { name: 'alignTimestamp', type: 'integer', optional: true },
    ],
  },
  'ts.decrby': {
    summary: 'Subtract from the latest value of a time series and store the result as a sample',
    complexity: perRule,
    arguments: counter,
  },
  'ts.del': {
    summary: 'Delete the samples between two timestamps',
    complexity: range.complexity,
    arguments: [key, ...bounds],
  },
  'ts.deleterule': {
    summary: 'Delete a compaction rule',
    complexity: perRule,
    arguments: ruleKeys,
  },
  'ts.get': {
    summary: 'Return the latest sample of a time series',
    complexity: 'O(1)',
    arguments: [key, flag('LATEST')],
  },
  'ts.incrby': {
    summary: 'Add to the latest value of a time series and store the result as a sample',
    complexity: perRule,
    arguments: counter,
  },
  'ts.info': {
    summary: 'Return the settings, labels, rules and size of a time series',
    complexity: 'O(1)',
    arguments: [key, flag('DEBUG')],
  },
  'ts.madd': {
    summary: 'Add samples to existing time series',
    complexity: 'O(N*M), N = samples, M = compaction rules',
    arguments: [{ name: 'ktv', type: 'block', multiple: true, arguments: [key, timestamp, value] }],
  },
  'ts.mget': {
    summary: 'Return the latest sample of each time series whose labels match a filter',
    complexity: perCandidate,
    arguments: [flag('LATEST'), shownLabels, { ...filter, token: 'FILTER' }],
  },
  'ts.mrange': {
    ...multiRange,
    summary: 'Query a range of each time series whose labels match a filter',
  },
  'ts.mrevrange': {
    ...multiRange,
    summary: 'Query a range of each time series whose labels match a filter, newest sample first',
  },
  'ts.queryindex': {
    summary: 'Return the keys of the time series whose labels match a filter',
    complexity: perCandidate,
    arguments: [filter],
  },
  'ts.range': { ...range, summary: 'Query a range of a time series' },
  'ts.revrange': { ...range, summary: 'Query a range of a time series, newest sample first' },
};

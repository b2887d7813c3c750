/** COMMAND DOCS entries for the t-digest commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  double,
  flag,
  integer,
  key,
  multiple,
  option,
} from '../../engine/registry/argument-docs.ts';
import type { tDigestRows } from './rows.ts';

export const tDigestDocs: DocsOf<typeof tDigestRows> = {
  'tdigest.add': {
    summary: 'Add observations to a t-digest',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(double('value'))],
  },
  'tdigest.byrank': {
    summary: 'Estimate the values at the given ranks, where rank 0 is the smallest observation',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(integer('rank'))],
  },
  'tdigest.byrevrank': {
    summary: 'Estimate the values at the given ranks, where rank 0 is the largest observation',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(integer('reverse_rank'))],
  },
  'tdigest.cdf': {
    summary: 'Estimate the fraction of observations below each value',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(double('value'))],
  },
  'tdigest.create': {
    summary: 'Create an empty t-digest',
    complexity: 'O(1)',
    arguments: [key(), option('COMPRESSION', integer('compression'))],
  },
  'tdigest.info': {
    summary: 'Return the compression, size and other properties of a t-digest',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'tdigest.max': {
    summary: 'Return the largest observation of a t-digest',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'tdigest.merge': {
    summary: 'Merge t-digests into one',
    complexity: 'O(N * C), N = sources, C = compression',
    arguments: [
      key('destination'),
      integer('numkeys'),
      multiple(key('source', 1)),
      option('COMPRESSION', integer('compression')),
      flag('OVERRIDE'),
    ],
  },
  'tdigest.min': {
    summary: 'Return the smallest observation of a t-digest',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'tdigest.quantile': {
    summary: 'Estimate the values at the given quantiles',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(double('quantile'))],
  },
  'tdigest.rank': {
    summary: 'Estimate the number of observations below each value',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(double('value'))],
  },
  'tdigest.reset': {
    summary: 'Remove all observations from a t-digest',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'tdigest.revrank': {
    summary: 'Estimate the number of observations above each value',
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key(), multiple(double('value'))],
  },
  'tdigest.trimmed_mean': {
    summary: 'Estimate the mean of the observations between two quantiles',
    complexity: 'O(C), C = compression',
    arguments: [key(), double('low_cut_quantile'), double('high_cut_quantile')],
  },
};

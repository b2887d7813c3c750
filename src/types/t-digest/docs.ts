/** COMMAND DOCS entries for the t-digest commands. */
import type { ArgumentType, CommandDoc, DocsOf } from '../../engine/command-doc.ts';
import { key, option } from '../probabilistic/declarations.ts';
import type { tDigestRows } from './rows.ts';

function query(summary: string, name: string, type: ArgumentType = 'double'): CommandDoc {
  return {
    summary,
    complexity: 'O(C + N log(C)), C = compression, N = arguments',
    arguments: [key, { name, type, multiple: true }],
  };
}

export const tDigestDocs: DocsOf<typeof tDigestRows> = {
  'tdigest.add': query('Add observations to a t-digest', 'value'),
  'tdigest.byrank': query(
    'Estimate the values at the given ranks, where rank 0 is the smallest observation',
    'rank',
    'integer',
  ),
  'tdigest.byrevrank': query(
    'Estimate the values at the given ranks, where rank 0 is the largest observation',
    'reverse_rank',
    'integer',
  ),
  'tdigest.cdf': query('Estimate the fraction of observations below each value', 'value'),
  'tdigest.create': {
    summary: 'Create an empty t-digest',
    complexity: 'O(1)',
    arguments: [key, option('COMPRESSION')],
  },
  'tdigest.info': {
    summary: 'Return the compression, size and other properties of a t-digest',
    complexity: 'O(1)',
    arguments: [key],
  },
  'tdigest.max': {
    summary: 'Return the largest observation of a t-digest',
    complexity: 'O(1)',
    arguments: [key],
  },
  'tdigest.merge': {
    summary: 'Merge t-digests into one',
    complexity: 'O(N * C), N = sources, C = compression',
    arguments: [
      { ...key, name: 'destination' },
      { name: 'numkeys', type: 'integer' },
      { name: 'source', type: 'key', keySpec: 1, multiple: true },
      option('COMPRESSION'),
      option('OVERRIDE', 'pure-token'),
    ],
  },
  'tdigest.min': {
    summary: 'Return the smallest observation of a t-digest',
    complexity: 'O(1)',
    arguments: [key],
  },
  'tdigest.quantile': query('Estimate the values at the given quantiles', 'quantile'),
  'tdigest.rank': query('Estimate the number of observations below each value', 'value'),
  'tdigest.reset': {
    summary: 'Remove all observations from a t-digest',
    complexity: 'O(1)',
    arguments: [key],
  },
  'tdigest.revrank': query('Estimate the number of observations above each value', 'value'),
  'tdigest.trimmed_mean': {
    summary: 'Estimate the mean of the observations between two quantiles',
    complexity: 'O(C), C = compression',
    arguments: [
      key,
      { name: 'low_cut_quantile', type: 'double' },
      { name: 'high_cut_quantile', type: 'double' },
    ],
  },
};

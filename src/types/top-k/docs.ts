/** COMMAND DOCS entries for the top-k commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import { increments, items, key, option } from '../probabilistic/declarations.ts';
import type { topKRows } from './rows.ts';

const perItem = 'O(K + D) per item, K = length of the top-k list, D = depth';

export const topKDocs: DocsOf<typeof topKRows> = {
  'topk.add': {
    summary: 'Add items to a top-k sketch, and return the items evicted from the top-k list',
    complexity: perItem,
    arguments: [key, items],
  },
  'topk.count': {
    summary: 'Estimate the counts of items in a top-k sketch',
    complexity: perItem,
    arguments: [key, items],
  },
  'topk.incrby': {
    summary:
      'Increase the counts of items in a top-k sketch, and return the items evicted from the top-k list',
    complexity: perItem,
    arguments: [key, increments],
  },
  'topk.info': {
    summary: 'Return the parameters of a top-k sketch',
    complexity: 'O(1)',
    arguments: [key],
  },
  'topk.list': {
    summary: 'Return the most frequent items of a top-k sketch',
    complexity: 'O(K log(K)), K = length of the top-k list',
    arguments: [key, option('WITHCOUNT', 'pure-token')],
  },
  'topk.query': {
    summary: 'Check whether items are currently among the top k',
    complexity: 'O(K) per item, K = length of the top-k list',
    arguments: [key, items],
  },
  'topk.reserve': {
    summary: 'Create an empty top-k sketch',
    complexity: 'O(N), N = topk + width * depth',
    arguments: [
      key,
      { name: 'topk', type: 'integer' },
      {
        name: 'params',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'width', type: 'integer' },
          { name: 'depth', type: 'integer' },
          { name: 'decay', type: 'double' },
        ],
      },
    ],
  },
};

/** COMMAND DOCS entries for the top-k commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  block,
  double,
  flag,
  integer,
  key,
  multiple,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { topKRows } from './rows.ts';

const perItem = 'O(K + D) per item, K = length of the top-k list, D = depth';

export const topKDocs: DocsOf<typeof topKRows> = {
  'topk.add': {
    summary: 'Add items to a top-k sketch, and return the items evicted from the top-k list',
    complexity: perItem,
    arguments: [key(), multiple(string('item'))],
  },
  'topk.count': {
    summary: 'Estimate the counts of items in a top-k sketch',
    complexity: perItem,
    arguments: [key(), multiple(string('item'))],
  },
  'topk.incrby': {
    summary:
      'Increase the counts of items in a top-k sketch, and return the items evicted from the top-k list',
    complexity: perItem,
    arguments: [key(), multiple(block('items', string('item'), integer('increment')))],
  },
  'topk.info': {
    summary: 'Return the parameters of a top-k sketch',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'topk.list': {
    summary: 'Return the most frequent items of a top-k sketch',
    complexity: 'O(K log(K)), K = length of the top-k list',
    arguments: [key(), flag('WITHCOUNT')],
  },
  'topk.query': {
    summary: 'Check whether items are currently among the top k',
    complexity: 'O(K) per item, K = length of the top-k list',
    arguments: [key(), multiple(string('item'))],
  },
  'topk.reserve': {
    summary: 'Create an empty top-k sketch',
    complexity: 'O(N), N = topk + width * depth',
    arguments: [
      key(),
      integer('topk'),
      optional(block('params', integer('width'), integer('depth'), double('decay'))),
    ],
  },
};

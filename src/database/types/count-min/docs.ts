/** COMMAND DOCS entries for the count-min sketch commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  block,
  double,
  integer,
  key,
  multiple,
  option,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { countMinRows } from './rows.ts';

const perItem = 'O(D) per item, D = depth';
const perCounter = 'O(N), N = counters';

export const countMinDocs: DocsOf<typeof countMinRows> = {
  'cms.incrby': {
    summary: 'Increase or decrease the counts of items in a count-min sketch',
    complexity: perItem,
    arguments: [key(), multiple(block('items', string('item'), integer('increment')))],
  },
  'cms.info': {
    summary: 'Return the width, depth and total count of a count-min sketch',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'cms.initbydim': {
    summary: 'Create a count-min sketch with a given width and depth',
    complexity: perCounter,
    arguments: [
      key(),
      integer('width'),
      integer('depth'),
      option('CELL_SIZE', integer('cell_size')),
    ],
  },
  'cms.initbyprob': {
    summary:
      'Create a count-min sketch from an error bound and the probability of exceeding that bound',
    complexity: perCounter,
    arguments: [
      key(),
      double('error'),
      double('probability'),
      option('CELL_SIZE', integer('cell_size')),
    ],
  },
  'cms.merge': {
    summary: 'Replace a count-min sketch with the weighted sum of the source sketches',
    complexity: 'O(N), N = counters of all sources',
    arguments: [
      key('destination'),
      integer('numkeys'),
      multiple(key('source', 1)),
      option('WEIGHTS', multiple(integer('weight'))),
    ],
  },
  'cms.query': {
    summary: 'Estimate the counts of items in a count-min sketch',
    complexity: perItem,
    arguments: [key(), multiple(string('item'))],
  },
};

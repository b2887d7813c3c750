/** COMMAND DOCS entries for the Bloom filter commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  double,
  flag,
  integer,
  key,
  multiple,
  oneOf,
  option,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { bloomRows } from './rows.ts';

const perItem = 'O(K) per item, K = hash functions of all sub-filters';

export const bloomDocs: DocsOf<typeof bloomRows> = {
  'bf.add': {
    summary: 'Add an item to a Bloom filter, creating the filter if necessary',
    complexity: perItem,
    arguments: [key(), string('item')],
  },
  'bf.card': {
    summary: 'Return the number of items added to a Bloom filter',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'bf.debug': {
    summary: 'Describe the sub-filters of a Bloom filter',
    complexity: 'O(N), N = sub-filters',
    arguments: [key()],
  },
  'bf.exists': {
    summary: 'Check whether an item is probably in a Bloom filter',
    complexity: perItem,
    arguments: [key(), string('item')],
  },
  'bf.info': {
    summary: 'Return the capacity, size and other properties of a Bloom filter',
    complexity: 'O(N), N = sub-filters',
    arguments: [
      key(),
      optional(oneOf('single_value', 'CAPACITY', 'SIZE', 'FILTERS', 'ITEMS', 'EXPANSION')),
    ],
  },
  'bf.insert': {
    summary: 'Add items to a Bloom filter, creating the filter with the given options if necessary',
    complexity: perItem,
    arguments: [
      key(),
      option('CAPACITY', integer('capacity')),
      option('ERROR', double('error')),
      option('EXPANSION', integer('expansion')),
      flag('NOCREATE'),
      flag('NONSCALING'),
      after('ITEMS', multiple(string('item'))),
    ],
  },
  'bf.loadchunk': {
    summary: 'Restore a chunk that BF.SCANDUMP returned',
    complexity: 'O(N), N = bytes',
    arguments: [key(), integer('iterator'), string('data')],
  },
  'bf.madd': {
    summary: 'Add items to a Bloom filter, creating the filter if necessary',
    complexity: perItem,
    arguments: [key(), multiple(string('item'))],
  },
  'bf.mexists': {
    summary: 'Check whether each of several items is probably in a Bloom filter',
    complexity: perItem,
    arguments: [key(), multiple(string('item'))],
  },
  'bf.reserve': {
    summary: 'Create an empty Bloom filter',
    complexity: 'O(N), N = capacity',
    arguments: [
      key(),
      double('error_rate'),
      integer('capacity'),
      option('EXPANSION', integer('expansion')),
      flag('NONSCALING'),
    ],
  },
  'bf.scandump': {
    summary: 'Serialize a Bloom filter for BF.LOADCHUNK, one chunk per call',
    complexity: 'O(N), N = bytes',
    arguments: [key(), integer('iterator')],
  },
};

/** COMMAND DOCS entries for the cuckoo filter commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  flag,
  integer,
  key,
  multiple,
  option,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { cuckooRows } from './rows.ts';

const insertArguments = [
  key(),
  option('CAPACITY', integer('capacity')),
  flag('NOCREATE'),
  after('ITEMS', multiple(string('item'))),
];
const lookup = 'O(N) per item, N = sub-filters';
const insertion = 'O(N + I) per item, N = sub-filters, I = maximum iterations';

export const cuckooDocs: DocsOf<typeof cuckooRows> = {
  'cf.add': {
    summary: 'Add an item to a cuckoo filter, creating the filter if necessary',
    complexity: insertion,
    arguments: [key(), string('item')],
  },
  'cf.addnx': {
    summary: 'Add an item to a cuckoo filter, unless the item is probably in the filter already',
    complexity: insertion,
    arguments: [key(), string('item')],
  },
  'cf.compact': {
    summary: 'Move items to older sub-filters, and free the sub-filters that become empty',
    complexity: 'O(N), N = capacity',
    arguments: [key()],
  },
  'cf.count': {
    summary: 'Estimate how many times an item is in a cuckoo filter',
    complexity: lookup,
    arguments: [key(), string('item')],
  },
  'cf.debug': {
    summary: 'Describe a cuckoo filter in one line',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'cf.del': {
    summary: 'Delete one occurrence of an item from a cuckoo filter',
    complexity: lookup,
    arguments: [key(), string('item')],
  },
  'cf.exists': {
    summary: 'Check whether an item is probably in a cuckoo filter',
    complexity: lookup,
    arguments: [key(), string('item')],
  },
  'cf.info': {
    summary: 'Return the size and other properties of a cuckoo filter',
    complexity: 'O(N), N = sub-filters',
    arguments: [key()],
  },
  'cf.insert': {
    summary:
      'Add items to a cuckoo filter, creating the filter with the given capacity if necessary',
    complexity: insertion,
    arguments: insertArguments,
  },
  'cf.insertnx': {
    summary: 'Add items to a cuckoo filter, skipping items that are probably in the filter already',
    complexity: insertion,
    arguments: insertArguments,
  },
  'cf.loadchunk': {
    summary: 'Restore a chunk that CF.SCANDUMP returned',
    complexity: 'O(N), N = bytes',
    arguments: [key(), integer('iterator'), string('data')],
  },
  'cf.mexists': {
    summary: 'Check whether each of several items is probably in a cuckoo filter',
    complexity: lookup,
    arguments: [key(), multiple(string('item'))],
  },
  'cf.reserve': {
    summary: 'Create an empty cuckoo filter',
    complexity: 'O(N), N = capacity',
    arguments: [
      key(),
      integer('capacity'),
      option('BUCKETSIZE', integer('bucketsize')),
      option('MAXITERATIONS', integer('maxiterations')),
      option('EXPANSION', integer('expansion')),
    ],
  },
  'cf.scandump': {
    summary: 'Serialize a cuckoo filter for CF.LOADCHUNK, one chunk per call',
    complexity: 'O(N), N = bytes',
    arguments: [key(), integer('iterator')],
  },
};

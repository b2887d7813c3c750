/** COMMAND DOCS entries for the Bloom filter commands. */
import { asciiLower } from '../../base/ascii.ts';
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  items,
  key,
  keyAndItem,
  loadChunkArguments,
  option,
  scanDumpArguments,
} from '../probabilistic/declarations.ts';
import type { bloomRows } from './rows.ts';

const perItem = 'O(K) per item, K = hash functions of all sub-filters';
const nonScaling = option('NONSCALING', 'pure-token');

export const bloomDocs: DocsOf<typeof bloomRows> = {
  'bf.add': {
    summary: 'Add an item to a Bloom filter, creating the filter if necessary',
    complexity: perItem,
    arguments: keyAndItem,
  },
  'bf.card': {
    summary: 'Return the number of items added to a Bloom filter',
    complexity: 'O(1)',
    arguments: [key],
  },
  'bf.debug': {
    summary: 'Describe the sub-filters of a Bloom filter',
    complexity: 'O(N), N = sub-filters',
    arguments: [key],
  },
  'bf.exists': {
    summary: 'Check whether an item is probably in a Bloom filter',
    complexity: perItem,
    arguments: keyAndItem,
  },
  'bf.info': {
    summary: 'Return the capacity, size and other properties of a Bloom filter',
    complexity: 'O(N), N = sub-filters',
    arguments: [
      key,
      {
        name: 'single_value',
        type: 'oneof',
        optional: true,
        arguments: ['CAPACITY', 'SIZE', 'FILTERS', 'ITEMS', 'EXPANSION'].map((token) => ({
          name: asciiLower(token),
          type: 'pure-token',
          token,
        })),
      },
    ],
  },
  'bf.insert': {
    summary: 'Add items to a Bloom filter, creating the filter with the given options if necessary',
    complexity: perItem,
    arguments: [
      key,
      option('CAPACITY'),
      option('ERROR', 'double'),
      option('EXPANSION'),
      option('NOCREATE', 'pure-token'),
      nonScaling,
      { ...items, token: 'ITEMS' },
    ],
  },
  'bf.loadchunk': {
    summary: 'Restore a chunk that BF.SCANDUMP returned',
    complexity: 'O(N), N = bytes',
    arguments: loadChunkArguments,
  },
  'bf.madd': {
    summary: 'Add items to a Bloom filter, creating the filter if necessary',
    complexity: perItem,
    arguments: [key, items],
  },
  'bf.mexists': {
    summary: 'Check whether each of several items is probably in a Bloom filter',
    complexity: perItem,
    arguments: [key, items],
  },
  'bf.reserve': {
    summary: 'Create an empty Bloom filter',
    complexity: 'O(N), N = capacity',
    arguments: [
      key,
      { name: 'error_rate', type: 'double' },
      { name: 'capacity', type: 'integer' },
      option('EXPANSION'),
      nonScaling,
    ],
  },
  'bf.scandump': {
    summary: 'Serialize a Bloom filter for BF.LOADCHUNK, one chunk per call',
    complexity: 'O(N), N = bytes',
    arguments: scanDumpArguments,
  },
};

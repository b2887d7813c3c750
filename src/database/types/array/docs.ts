/** COMMAND DOCS entries for the array commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  flag,
  integer,
  key,
  multiple,
  oneOf,
  option,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { arrayRows } from './rows.ts';

export const arrayDocs: DocsOf<typeof arrayRows> = {
  arcount: { summary: 'Count the elements of an array', complexity: 'O(1)', arguments: [key()] },
  ardel: {
    summary: 'Delete the elements at the given indexes',
    complexity: 'O(N), N = indexes',
    arguments: [key(), multiple(integer('index'))],
  },
  ardelrange: {
    summary: 'Delete all elements in the given index ranges',
    complexity:
      'O(N), N = elements and slices (blocks of 4096 indexes) visited, regardless of the size of the ranges',
    arguments: [key(), multiple(block('range', integer('start'), integer('end')))],
  },
  arget: {
    summary: 'Return the value at an index',
    complexity: 'O(1)',
    arguments: [key(), integer('index')],
  },
  argetrange: {
    summary: 'Return the values in an index range, including empty positions',
    complexity: 'O(N), N = indexes in the range',
    arguments: [key(), integer('start'), integer('end')],
  },
  argrep: {
    summary: 'Find the elements whose values match the given predicates',
    complexity: 'O(N*M), N = elements in the range, M = cost of matching one element',
    arguments: [
      key(),
      string('start'),
      string('end'),
      multiple(
        oneOf(
          'predicate',
          block('exact', 'EXACT', string('string')),
          block('match', 'MATCH', string('string')),
          block('glob', 'GLOB', string('pattern')),
          block('re', 'RE', string('pattern')),
        ),
      ),
      optional(
        multiple(
          oneOf('options', 'AND', 'OR', after('LIMIT', integer('limit')), 'WITHVALUES', 'NOCASE'),
        ),
      ),
    ],
  },
  arinfo: {
    summary: 'Return information about the memory layout of an array',
    complexity: 'O(1), or O(N) with FULL, N = slices (blocks of 4096 indexes)',
    arguments: [key(), flag('FULL')],
  },
  arinsert: {
    summary: 'Insert values after the last inserted element',
    complexity: 'O(N), N = values',
    arguments: [key(), multiple(string('value'))],
  },
  arlastitems: {
    summary: 'Return the most recently inserted values',
    complexity: 'O(N), N = values requested',
    arguments: [key(), integer('count'), flag('REV')],
  },
  arlen: {
    summary: 'Return the length of an array: its highest index plus one',
    complexity: 'O(1)',
    arguments: [key()],
  },
  armget: {
    summary: 'Return the values at multiple indexes',
    complexity: 'O(N), N = indexes',
    arguments: [key(), multiple(integer('index'))],
  },
  armset: {
    summary: 'Set the values at multiple indexes',
    complexity: 'O(N), N = pairs',
    arguments: [key(), multiple(block('data', integer('index'), string('value')))],
  },
  arnext: {
    summary: 'Return the index at which ARINSERT will insert the next value',
    complexity: 'O(1)',
    arguments: [key()],
  },
  arop: {
    summary: 'Aggregate the elements in an index range',
    complexity: 'O(N), N = elements in the range',
    arguments: [
      key(),
      integer('start'),
      integer('end'),
      oneOf(
        'operation',
        'SUM',
        'MIN',
        'MAX',
        'AND',
        'OR',
        'XOR',
        block('match', 'MATCH', string('value')),
        'USED',
      ),
    ],
  },
  arring: {
    summary: 'Insert values into a ring buffer of a given size, overwriting the oldest',
    complexity: 'O(M), or O(N+M) if the size changes, N = size, M = values',
    arguments: [key(), integer('size'), multiple(string('value'))],
  },
  arscan: {
    summary: 'List the elements of a range with their indexes',
    complexity: 'O(N), N = elements in the range',
    arguments: [key(), integer('start'), integer('end'), option('LIMIT', integer('limit'))],
  },
  arseek: {
    summary: 'Set the index at which ARINSERT will insert the next value',
    complexity: 'O(1)',
    arguments: [key(), integer('index')],
  },
  arset: {
    summary: 'Set consecutive values starting at an index',
    complexity: 'O(N), N = values',
    arguments: [key(), integer('index'), multiple(string('value'))],
  },
};

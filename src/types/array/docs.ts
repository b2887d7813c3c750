/** COMMAND DOCS entries for the array commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { arrayRows } from './rows.ts';

export const arrayDocs: DocsOf<typeof arrayRows> = {
  arcount: {
    summary: 'Count the elements of an array',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  ardel: {
    summary: 'Delete the elements at the given indexes',
    complexity: 'O(N), N = indexes',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'index', type: 'integer', multiple: true },
    ],
  },
  ardelrange: {
    summary: 'Delete all elements in the given index ranges',
    complexity:
      'O(N), N = elements and slices (blocks of 4096 indexes) visited, regardless of the size of the ranges',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'range',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'start', type: 'integer' },
          { name: 'end', type: 'integer' },
        ],
      },
    ],
  },
  arget: {
    summary: 'Return the value at an index',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'index', type: 'integer' },
    ],
  },
  argetrange: {
    summary: 'Return the values in an index range, including empty positions',
    complexity: 'O(N), N = indexes in the range',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'integer' },
      { name: 'end', type: 'integer' },
    ],
  },
  argrep: {
    summary: 'Find the elements whose values match the given predicates',
    complexity: 'O(N*M), N = elements in the range, M = cost of matching one element',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'string' },
      { name: 'end', type: 'string' },
      {
        name: 'predicate',
        type: 'oneof',
        multiple: true,
        arguments: [
          {
            name: 'exact',
            type: 'block',
            arguments: [
              { name: 'exact', type: 'pure-token', token: 'EXACT' },
              { name: 'string', type: 'string' },
            ],
          },
          {
            name: 'match',
            type: 'block',
            arguments: [
              { name: 'match', type: 'pure-token', token: 'MATCH' },
              { name: 'string', type: 'string' },
            ],
          },
          {
            name: 'glob',
            type: 'block',
            arguments: [
              { name: 'glob', type: 'pure-token', token: 'GLOB' },
              { name: 'pattern', type: 'string' },
            ],
          },
          {
            name: 're',
            type: 'block',
            arguments: [
              { name: 're', type: 'pure-token', token: 'RE' },
              { name: 'pattern', type: 'string' },
            ],
          },
        ],
      },
      {
        name: 'options',
        type: 'oneof',
        optional: true,
        multiple: true,
        arguments: [
          { name: 'and', type: 'pure-token', token: 'AND' },
          { name: 'or', type: 'pure-token', token: 'OR' },
          { name: 'limit', type: 'integer', token: 'LIMIT' },
          { name: 'withvalues', type: 'pure-token', token: 'WITHVALUES' },
          { name: 'nocase', type: 'pure-token', token: 'NOCASE' },
        ],
      },
    ],
  },
  arinfo: {
    summary: 'Return information about the memory layout of an array',
    complexity: 'O(1), or O(N) with FULL, N = slices (blocks of 4096 indexes)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'full', type: 'pure-token', token: 'FULL', optional: true },
    ],
  },
  arinsert: {
    summary: 'Insert values after the last inserted element',
    complexity: 'O(N), N = values',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string', multiple: true },
    ],
  },
  arlastitems: {
    summary: 'Return the most recently inserted values',
    complexity: 'O(N), N = values requested',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'count', type: 'integer' },
      { name: 'rev', type: 'pure-token', token: 'REV', optional: true },
    ],
  },
  arlen: {
    summary: 'Return the length of an array: its highest index plus one',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  armget: {
    summary: 'Return the values at multiple indexes',
    complexity: 'O(N), N = indexes',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'index', type: 'integer', multiple: true },
    ],
  },
  armset: {
    summary: 'Set the values at multiple indexes',
    complexity: 'O(N), N = pairs',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'index', type: 'integer' },
          { name: 'value', type: 'string' },
        ],
      },
    ],
  },
  arnext: {
    summary: 'Return the index at which ARINSERT will insert the next value',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  arop: {
    summary: 'Aggregate the elements in an index range',
    complexity: 'O(N), N = elements in the range',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'integer' },
      { name: 'end', type: 'integer' },
      {
        name: 'operation',
        type: 'oneof',
        arguments: [
          { name: 'sum', type: 'pure-token', token: 'SUM' },
          { name: 'min', type: 'pure-token', token: 'MIN' },
          { name: 'max', type: 'pure-token', token: 'MAX' },
          { name: 'and', type: 'pure-token', token: 'AND' },
          { name: 'or', type: 'pure-token', token: 'OR' },
          { name: 'xor', type: 'pure-token', token: 'XOR' },
          {
            name: 'match',
            type: 'block',
            arguments: [
              { name: 'match', type: 'pure-token', token: 'MATCH' },
              { name: 'value', type: 'string' },
            ],
          },
          { name: 'used', type: 'pure-token', token: 'USED' },
        ],
      },
    ],
  },
  arring: {
    summary: 'Insert values into a ring buffer of a given size, overwriting the oldest',
    complexity: 'O(M), or O(N+M) if the size changes, N = size, M = values',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'size', type: 'integer' },
      { name: 'value', type: 'string', multiple: true },
    ],
  },
  arscan: {
    summary: 'List the elements of a range with their indexes',
    complexity: 'O(N), N = elements in the range',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'integer' },
      { name: 'end', type: 'integer' },
      { name: 'limit', type: 'integer', token: 'LIMIT', optional: true },
    ],
  },
  arseek: {
    summary: 'Set the index at which ARINSERT will insert the next value',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'index', type: 'integer' },
    ],
  },
  arset: {
    summary: 'Set consecutive values starting at an index',
    complexity: 'O(N), N = values',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'index', type: 'integer' },
      { name: 'value', type: 'string', multiple: true },
    ],
  },
};

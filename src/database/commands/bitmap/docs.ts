/** COMMAND DOCS entries for the bitmap commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  flag,
  integer,
  key,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  repeated,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { bitmapRows } from './rows.ts';

const range = optional(
  block(
    'range',
    integer('start'),
    optional(
      block(
        'end-unit-block',
        integer('end'),
        since('7.0.0', optional(oneOf('unit', 'BYTE', 'BIT'))),
      ),
    ),
  ),
);
const getField = after('GET', block('get-block', string('encoding'), integer('offset')));

export const bitmapDocs: DocsOf<typeof bitmapRows> = {
  bitconvert: {
    summary:
      'Create an empty string if the key is missing. Redis 8.12 sends it to replicas before it uses a Roaring bitmap',
    complexity: 'O(1)',
    arguments: [key()],
  },
  bitrangeintarray: {
    summary: 'Return the offsets of the set bits, or of the clear bits, in a range of a string',
    complexity: 'O(N+M), N = bytes examined, M = offsets returned',
    arguments: [
      key(),
      integer('start'),
      integer('end'),
      optional(oneOf('unit', 'BYTE', 'BIT')),
      option('LIMIT', integer('count')),
      flag('ZEROS'),
    ],
  },
  bitroarop: {
    summary: 'The same as BITOP. Redis 8.12 sends it to replicas if the result is a Roaring bitmap',
    complexity: 'O(N), N = size of the longest string',
    arguments: [string('operation'), key('destkey'), multiple(key('key', 1))],
  },
  bitcount: {
    summary: 'Count the set bits in a string or in a range of it',
    complexity: 'O(N), N = bytes examined',
    history: [
      ['7.0.0', 'unit BYTE or BIT'],
      ['8.0.0', 'end is optional'],
    ],
    arguments: [key(), range],
  },
  bitfield: {
    summary: 'Read, set and increment integer bit fields in a string',
    complexity: 'O(1) per operation',
    arguments: [
      key(),
      optional(
        multiple(
          oneOf(
            'operation',
            getField,
            block(
              'write',
              option('OVERFLOW', oneOf('overflow-block', 'WRAP', 'SAT', 'FAIL')),
              oneOf(
                'write-operation',
                after(
                  'SET',
                  block('set-block', string('encoding'), integer('offset'), integer('value')),
                ),
                after(
                  'INCRBY',
                  block(
                    'incrby-block',
                    string('encoding'),
                    integer('offset'),
                    integer('increment'),
                  ),
                ),
              ),
            ),
          ),
        ),
      ),
    ],
  },
  bitfield_ro: {
    summary: 'Read integer bit fields from a string',
    complexity: 'O(1) per operation',
    arguments: [key(), optional(repeated(getField))],
  },
  bitop: {
    summary: 'Perform a bitwise operation on strings and store the result',
    complexity: 'O(N), N = length of the longest string',
    history: [['8.2.0', 'operations DIFF, DIFF1, ANDOR and ONE']],
    arguments: [
      oneOf(
        'operation',
        'AND',
        'OR',
        'XOR',
        'NOT',
        since('8.2.0', keyword('DIFF')),
        since('8.2.0', keyword('DIFF1')),
        since('8.2.0', keyword('ANDOR')),
        since('8.2.0', keyword('ONE')),
      ),
      key('destkey'),
      multiple(key('key', 1)),
    ],
  },
  bitpos: {
    summary: 'Return the position of the first 1 bit or the first 0 bit in a string',
    complexity: 'O(N), N = bytes examined',
    history: [['7.0.0', 'unit BYTE or BIT']],
    arguments: [key(), integer('bit'), range],
  },
  getbit: {
    summary: 'Return the bit at an offset',
    complexity: 'O(1)',
    arguments: [key(), integer('offset')],
  },
  setbit: {
    summary: 'Set the bit at an offset and return its previous value',
    complexity: 'O(1)',
    arguments: [key(), integer('offset'), integer('value')],
  },
};

/** COMMAND DOCS entries for the JSON commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  block,
  double,
  integer,
  key,
  literals,
  multiple,
  oneOf,
  option,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { jsonRows } from './rows.ts';

const inputFormat = option(
  'FORMAT',
  block('format', oneOf('format-token', ...literals('STRING JSON'))),
);
const perMatch = 'O(M), M = values that the path visits';
const perByte = 'O(M+N), M = values that the path visits, N = size of the values read or written';

export const jsonDocs: DocsOf<typeof jsonRows> = {
  'json.arrappend': {
    summary: 'Append values to JSON arrays',
    complexity: perByte,
    arguments: [key(), string('path'), multiple(string('json'))],
  },
  'json.arrindex': {
    summary:
      'Return the index of the first occurrence of a value in each JSON array that matches a path',
    complexity: perByte,
    arguments: [
      key(),
      string('path'),
      string('json-value'),
      optional(block('range', integer('start'), optional(integer('stop')))),
    ],
  },
  'json.arrinsert': {
    summary: 'Insert values into JSON arrays before an index',
    complexity: perByte,
    arguments: [key(), string('path'), integer('index'), multiple(string('json'))],
  },
  'json.arrlen': {
    summary: 'Return the length of JSON arrays',
    complexity: perMatch,
    arguments: [key(), optional(string('path'))],
  },
  'json.arrpop': {
    summary: 'Remove and return one element from each JSON array that matches a path',
    complexity: perByte,
    arguments: [
      key(),
      option(
        'FORMAT',
        block('format', oneOf('format-token', ...literals('STRINGS EXPAND1 EXPAND'))),
      ),
      optional(block('path_index', string('path'), optional(integer('index')))),
    ],
  },
  'json.arrtrim': {
    summary: 'Trim JSON arrays to a range of elements',
    complexity: perByte,
    arguments: [key(), string('path'), integer('start'), integer('stop')],
  },
  'json.clear': {
    summary: 'Remove the contents of JSON arrays and objects, and set JSON numbers to 0',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.debug': { summary: 'Report the memory usage of JSON values', complexity: perByte },
  'json.del': {
    summary: 'Delete JSON values',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.forget': {
    summary: 'Delete JSON values; an alias of JSON.DEL',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.get': {
    summary: 'Return JSON values as text',
    complexity: perByte,
    arguments: [
      key(),
      option('INDENT', block('indent', string('indent'))),
      option('NEWLINE', block('newline', string('newline'))),
      option('SPACE', block('space', string('space'))),
      option(
        'FORMAT',
        block('format', oneOf('format-token', ...literals('STRING EXPAND1 EXPAND'))),
      ),
      optional(multiple(string('path'))),
    ],
  },
  'json.merge': {
    summary: 'Apply a JSON merge patch to values',
    complexity: perByte,
    arguments: [key(), string('path'), string('json'), inputFormat],
  },
  'json.mget': {
    summary: 'Return the values at the same path in several JSON documents',
    complexity: perByte,
    arguments: [multiple(key()), string('path')],
  },
  'json.mset': {
    summary: 'Set values in several JSON documents atomically',
    complexity: perByte,
    arguments: [multiple(block('triplet', key(), string('path'), string('json')))],
  },
  'json.numincrby': {
    summary: 'Increment JSON numbers',
    complexity: perMatch,
    arguments: [key(), string('path'), double('number')],
  },
  'json.nummultby': {
    summary: 'Multiply JSON numbers',
    complexity: perMatch,
    arguments: [key(), string('path'), double('number')],
  },
  'json.numpowby': {
    summary: 'Raise JSON numbers to a power',
    complexity: perMatch,
    arguments: [key(), string('path'), double('number')],
  },
  'json.objkeys': {
    summary: 'Return the member names of JSON objects',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.objlen': {
    summary: 'Return the number of members of JSON objects',
    complexity: perMatch,
    arguments: [key(), optional(string('path'))],
  },
  'json.resp': {
    summary: 'Return JSON values as nested RESP replies',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.set': {
    summary: 'Create a JSON document, or set values in an existing document',
    complexity: perByte,
    arguments: [
      key(),
      string('path'),
      string('json'),
      optional(oneOf('condition', 'NX', 'XX')),
      option('FPHA', block('fpha', oneOf('fpha-type', ...literals('BF16 FP16 FP32 FP64')))),
      inputFormat,
    ],
  },
  'json.strappend': {
    summary: 'Append to JSON strings',
    complexity: perByte,
    arguments: [key(), optional(string('path')), string('json-string')],
  },
  'json.strlen': {
    summary: 'Return the length of JSON strings in bytes',
    complexity: perByte,
    arguments: [key(), optional(string('path'))],
  },
  'json.toggle': {
    summary: 'Invert JSON booleans',
    complexity: perMatch,
    arguments: [key(), string('path')],
  },
  'json.type': {
    summary: 'Return the type of JSON values',
    complexity: perMatch,
    arguments: [key(), optional(string('path'))],
  },
};

/** COMMAND DOCS entries for the JSON commands. */
import { asciiUpper } from '../../base/ascii.ts';
import type { ArgumentDoc, CommandDoc, DocsOf } from '../../engine/command-doc.ts';
import type { jsonRows } from './rows.ts';

const key: ArgumentDoc = { name: 'key', type: 'key', keySpec: 0 };
const path: ArgumentDoc = { name: 'path', type: 'string' };
const anyPath: ArgumentDoc = { ...path, optional: true };
const json: ArgumentDoc = { name: 'json', type: 'string' };
const number: ArgumentDoc = { name: 'number', type: 'double' };
const index: ArgumentDoc = { name: 'index', type: 'integer' };
const start: ArgumentDoc = { name: 'start', type: 'integer' };
const stop: ArgumentDoc = { name: 'stop', type: 'integer' };
const inputFormat = choice('format', 'format-token', ['STRING', 'JSON']);

const perMatch = 'O(M), M = values that the path visits';
const perByte = 'O(M+N), M = values that the path visits, N = size of the values read or written';

function doc(summary: string, complexity: string, ...rest: ArgumentDoc[]): CommandDoc {
  return { summary, complexity, arguments: [key, ...rest] };
}

function block(name: string, ...parts: ArgumentDoc[]): ArgumentDoc {
  return { name, type: 'block', optional: true, arguments: parts };
}

function option(name: string, value: ArgumentDoc = { name, type: 'string' }): ArgumentDoc {
  return { ...block(name, value), token: asciiUpper(name) };
}

function oneOf(name: string, words: string[]): ArgumentDoc {
  const token = (word: string): ArgumentDoc => ({
    name: word,
    type: 'pure-token',
    token: asciiUpper(word),
  });
  return { name, type: 'oneof', arguments: words.map(token) };
}

function choice(name: string, valueName: string, words: string[]): ArgumentDoc {
  return option(name, oneOf(valueName, words));
}

export const jsonDocs: DocsOf<typeof jsonRows> = {
  'json.arrappend': doc('Append values to JSON arrays', perByte, path, { ...json, multiple: true }),
  'json.arrindex': doc(
    'Return the index of the first occurrence of a value in each JSON array that matches a path',
    perByte,
    path,
    { name: 'json-value', type: 'string' },
    block('range', start, { ...stop, optional: true }),
  ),
  'json.arrinsert': doc('Insert values into JSON arrays before an index', perByte, path, index, {
    ...json,
    multiple: true,
  }),
  'json.arrlen': doc('Return the length of JSON arrays', perMatch, anyPath),
  'json.arrpop': doc(
    'Remove and return one element from each JSON array that matches a path',
    perByte,
    choice('format', 'format-token', ['STRINGS', 'EXPAND1', 'EXPAND']),
    block('path_index', path, { ...index, optional: true }),
  ),
  'json.arrtrim': doc('Trim JSON arrays to a range of elements', perByte, path, start, stop),
  'json.clear': doc(
    'Remove the contents of JSON arrays and objects, and set JSON numbers to 0',
    perByte,
    anyPath,
  ),
  'json.debug': { summary: 'Report the memory usage of JSON values', complexity: perByte },
  'json.del': doc('Delete JSON values', perByte, anyPath),
  'json.forget': doc('Delete JSON values; an alias of JSON.DEL', perByte, anyPath),
  'json.get': doc(
    'Return JSON values as text',
    perByte,
    option('indent'),
    option('newline'),
    option('space'),
    choice('format', 'format-token', ['STRING', 'EXPAND1', 'EXPAND']),
    { ...anyPath, multiple: true },
  ),
  'json.merge': doc('Apply a JSON merge patch to values', perByte, path, json, inputFormat),
  'json.mget': {
    summary: 'Return the values at the same path in several JSON documents',
    complexity: perByte,
    arguments: [{ ...key, multiple: true }, path],
  },
  'json.mset': {
    summary: 'Set values in several JSON documents atomically',
    complexity: perByte,
    arguments: [{ name: 'triplet', type: 'block', multiple: true, arguments: [key, path, json] }],
  },
  'json.numincrby': doc('Increment JSON numbers', perMatch, path, number),
  'json.nummultby': doc('Multiply JSON numbers', perMatch, path, number),
  'json.numpowby': doc('Raise JSON numbers to a power', perMatch, path, number),
  'json.objkeys': doc('Return the member names of JSON objects', perByte, anyPath),
  'json.objlen': doc('Return the number of members of JSON objects', perMatch, anyPath),
  'json.resp': doc('Return JSON values as nested RESP replies', perByte, anyPath),
  'json.set': doc(
    'Create a JSON document, or set values in an existing document',
    perByte,
    path,
    json,
    { ...oneOf('condition', ['nx', 'xx']), optional: true },
    choice('fpha', 'fpha-type', ['BF16', 'FP16', 'FP32', 'FP64']),
    inputFormat,
  ),
  'json.strappend': doc('Append to JSON strings', perByte, anyPath, {
    name: 'json-string',
    type: 'string',
  }),
  'json.strlen': doc('Return the length of JSON strings in bytes', perByte, anyPath),
  'json.toggle': doc('Invert JSON booleans', perMatch, path),
  'json.type': doc('Return the type of JSON values', perMatch, anyPath),
};

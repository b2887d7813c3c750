/** COMMAND DOCS entries for the string commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { stringRows } from './rows.ts';

export const stringDocs: DocsOf<typeof stringRows> = {
  append: {
    summary: 'Append to a string, creating the key if it does not exist',
    complexity: 'O(1) amortised; the string may be copied when it grows',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string' },
    ],
  },
  decr: {
    summary: 'Decrement an integer by one; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  decrby: {
    summary: 'Decrement an integer by a given amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'decrement', type: 'integer' },
    ],
  },
  delex: {
    summary:
      'Delete a key. If a condition is given, the value of the key or the digest of that value must meet the condition',
    complexity: 'O(1), or O(N) when comparing a digest, N = length of the string',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'condition',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'ifeq-value', type: 'string', token: 'IFEQ' },
          { name: 'ifne-value', type: 'string', token: 'IFNE' },
          { name: 'ifdeq-digest', type: 'string', token: 'IFDEQ' },
          { name: 'ifdne-digest', type: 'string', token: 'IFDNE' },
        ],
      },
    ],
  },
  delifeq: {
    summary: 'Delete a key only if its value equals the given string',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string' },
    ],
  },
  digest: {
    summary: 'Return the XXH3 hash of a string',
    complexity: 'O(N), N = length of the string',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  get: {
    summary: 'Return the string value of a key',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  getdel: {
    summary: 'Return the string value of a key and delete the key',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  getex: {
    summary: 'Return the string value of a key and optionally change its expiration',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'expiration',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'seconds', type: 'integer', token: 'EX' },
          { name: 'milliseconds', type: 'integer', token: 'PX' },
          { name: 'unix-time-seconds', type: 'unix-time', token: 'EXAT' },
          { name: 'unix-time-milliseconds', type: 'unix-time', token: 'PXAT' },
          { name: 'persist', type: 'pure-token', token: 'PERSIST' },
        ],
      },
    ],
  },
  getrange: {
    summary: 'Return a substring by byte offsets',
    complexity: 'O(N), N = bytes returned',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'integer' },
      { name: 'end', type: 'integer' },
    ],
  },
  getset: {
    summary: 'Set the string value of a key and return the previous value',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string' },
    ],
  },
  incr: {
    summary: 'Increment an integer by one; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  incrby: {
    summary: 'Increment an integer by a given amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'increment', type: 'integer' },
    ],
  },
  incrbyfloat: {
    summary: 'Increment a number by a floating-point amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'increment', type: 'double' },
    ],
  },
  increx: {
    summary: 'Increment a number within bounds and set the expiration of the key',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'increment',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'float', type: 'double', token: 'BYFLOAT' },
          { name: 'integer', type: 'integer', token: 'BYINT' },
        ],
      },
      { name: 'saturate', type: 'pure-token', token: 'SATURATE', optional: true },
      { name: 'lowerbound', type: 'string', token: 'LBOUND', optional: true },
      { name: 'upperbound', type: 'string', token: 'UBOUND', optional: true },
      {
        name: 'expiration',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'seconds', type: 'integer', token: 'EX' },
          { name: 'milliseconds', type: 'integer', token: 'PX' },
          { name: 'unix-time-seconds', type: 'unix-time', token: 'EXAT' },
          { name: 'unix-time-milliseconds', type: 'unix-time', token: 'PXAT' },
          { name: 'persist', type: 'pure-token', token: 'PERSIST' },
        ],
      },
      { name: 'enx', type: 'pure-token', token: 'ENX', optional: true },
    ],
  },
  lcs: {
    summary: 'Find the longest common subsequence of two strings',
    complexity: 'O(N*M), N and M = lengths of the two strings',
    arguments: [
      { name: 'key1', type: 'key', keySpec: 0 },
      { name: 'key2', type: 'key', keySpec: 0 },
      { name: 'len', type: 'pure-token', token: 'LEN', optional: true },
      { name: 'idx', type: 'pure-token', token: 'IDX', optional: true },
      { name: 'min-match-len', type: 'integer', token: 'MINMATCHLEN', optional: true },
      { name: 'withmatchlen', type: 'pure-token', token: 'WITHMATCHLEN', optional: true },
    ],
  },
  mget: {
    summary: 'Return the string values of multiple keys, with nil for missing keys',
    complexity: 'O(N), N = keys read',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
  mset: {
    summary: 'Atomically set the string values of multiple keys',
    complexity: 'O(N), N = keys written',
    arguments: [
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'value', type: 'string' },
        ],
      },
    ],
  },
  msetex: {
    summary:
      'Atomically set multiple keys, with an optional condition and expiration that apply to all of the keys',
    complexity: 'O(N), N = keys written',
    arguments: [
      { name: 'numkeys', type: 'integer' },
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'value', type: 'string' },
        ],
      },
      {
        name: 'condition',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'nx', type: 'pure-token', token: 'NX' },
          { name: 'xx', type: 'pure-token', token: 'XX' },
        ],
      },
      {
        name: 'expiration',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'seconds', type: 'integer', token: 'EX' },
          { name: 'milliseconds', type: 'integer', token: 'PX' },
          { name: 'unix-time-seconds', type: 'unix-time', token: 'EXAT' },
          { name: 'unix-time-milliseconds', type: 'unix-time', token: 'PXAT' },
          { name: 'keepttl', type: 'pure-token', token: 'KEEPTTL' },
        ],
      },
    ],
  },
  msetnx: {
    summary: 'Atomically set multiple keys only if none of them exists',
    complexity: 'O(N), N = keys written',
    arguments: [
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'value', type: 'string' },
        ],
      },
    ],
  },
  psetex: {
    summary: 'Set the string value of a key with a time to live in milliseconds',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'milliseconds', type: 'integer' },
      { name: 'value', type: 'string' },
    ],
  },
  set: {
    summary:
      'Set the string value of a key, with an optional condition and expiration. An existing value of any type is replaced',
    complexity: 'O(1)',
    history: [
      ['2.6.12', 'options EX, PX, NX and XX'],
      ['6.0.0', 'option KEEPTTL'],
      ['6.2.0', 'options GET, EXAT and PXAT'],
      ['7.0.0', 'NX may be combined with GET'],
      ['8.4.0', 'options IFEQ, IFNE, IFDEQ and IFDNE'],
    ],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string' },
      {
        name: 'condition',
        type: 'oneof',
        since: '2.6.12',
        optional: true,
        arguments: [
          { name: 'nx', type: 'pure-token', token: 'NX' },
          { name: 'xx', type: 'pure-token', token: 'XX' },
          { name: 'ifeq-value', type: 'string', token: 'IFEQ', since: '8.4.0' },
          { name: 'ifne-value', type: 'string', token: 'IFNE', since: '8.4.0' },
          { name: 'ifdeq-digest', type: 'string', token: 'IFDEQ', since: '8.4.0' },
          { name: 'ifdne-digest', type: 'string', token: 'IFDNE', since: '8.4.0' },
        ],
      },
      { name: 'get', type: 'pure-token', token: 'GET', since: '6.2.0', optional: true },
      {
        name: 'expiration',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'seconds', type: 'integer', token: 'EX', since: '2.6.12' },
          { name: 'milliseconds', type: 'integer', token: 'PX', since: '2.6.12' },
          { name: 'unix-time-seconds', type: 'unix-time', token: 'EXAT', since: '6.2.0' },
          { name: 'unix-time-milliseconds', type: 'unix-time', token: 'PXAT', since: '6.2.0' },
          { name: 'keepttl', type: 'pure-token', token: 'KEEPTTL', since: '6.0.0' },
        ],
      },
    ],
  },
  setex: {
    summary: 'Set the string value of a key with a time to live in seconds',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'seconds', type: 'integer' },
      { name: 'value', type: 'string' },
    ],
  },
  setnx: {
    summary: 'Set the string value of a key only if the key does not exist',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'value', type: 'string' },
    ],
  },
  setrange: {
    summary: 'Overwrite part of a string at an offset, padding with zero bytes if needed',
    complexity: 'O(1) for short values, otherwise O(M), M = bytes written',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'offset', type: 'integer' },
      { name: 'value', type: 'string' },
    ],
  },
  strlen: {
    summary: 'Return the length of a string in bytes',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  substr: {
    summary: 'Return a substring by byte offsets',
    complexity: 'O(N), N = bytes returned',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'integer' },
      { name: 'end', type: 'integer' },
    ],
  },
};

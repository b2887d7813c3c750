/** COMMAND DOCS entries for the string commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  double,
  flag,
  integer,
  key,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  since,
  string,
  unixTime,
} from '../../engine/registry/argument-docs.ts';
import type { stringRows } from './rows.ts';

const expiryTimes = [
  after('EX', integer('seconds')),
  after('PX', integer('milliseconds')),
  after('EXAT', unixTime('unix-time-seconds')),
  after('PXAT', unixTime('unix-time-milliseconds')),
];
const expirationOrPersist = optional(oneOf('expiration', ...expiryTimes, 'PERSIST'));
const keysAndValues = multiple(block('data', key(), string('value')));

export const stringDocs: DocsOf<typeof stringRows> = {
  append: {
    summary: 'Append to a string, creating the key if it does not exist',
    complexity: 'O(1) amortised; the string may be copied when it grows',
    arguments: [key(), string('value')],
  },
  decr: {
    summary: 'Decrement an integer by one; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [key()],
  },
  decrby: {
    summary: 'Decrement an integer by a given amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [key(), integer('decrement')],
  },
  delex: {
    summary:
      'Delete a key. If a condition is given, the value of the key or the digest of that value must meet the condition',
    complexity: 'O(1), or O(N) when comparing a digest, N = length of the string',
    arguments: [
      key(),
      optional(
        oneOf(
          'condition',
          after('IFEQ', string('ifeq-value')),
          after('IFNE', string('ifne-value')),
          after('IFDEQ', string('ifdeq-digest')),
          after('IFDNE', string('ifdne-digest')),
        ),
      ),
    ],
  },
  delifeq: {
    summary: 'Delete a key only if its value equals the given string',
    complexity: 'O(1)',
    arguments: [key(), string('value')],
  },
  digest: {
    summary: 'Return the XXH3 hash of a string',
    complexity: 'O(N), N = length of the string',
    arguments: [key()],
  },
  get: { summary: 'Return the string value of a key', complexity: 'O(1)', arguments: [key()] },
  getdel: {
    summary: 'Return the string value of a key and delete the key',
    complexity: 'O(1)',
    arguments: [key()],
  },
  getex: {
    summary: 'Return the string value of a key and optionally change its expiration',
    complexity: 'O(1)',
    arguments: [key(), expirationOrPersist],
  },
  getrange: {
    summary: 'Return a substring by byte offsets',
    complexity: 'O(N), N = bytes returned',
    arguments: [key(), integer('start'), integer('end')],
  },
  getset: {
    summary: 'Set the string value of a key and return the previous value',
    complexity: 'O(1)',
    arguments: [key(), string('value')],
  },
  incr: {
    summary: 'Increment an integer by one; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [key()],
  },
  incrby: {
    summary: 'Increment an integer by a given amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [key(), integer('increment')],
  },
  incrbyfloat: {
    summary: 'Increment a number by a floating-point amount; a missing key counts as 0',
    complexity: 'O(1)',
    arguments: [key(), double('increment')],
  },
  increx: {
    summary: 'Increment a number within bounds and set the expiration of the key',
    complexity: 'O(1)',
    arguments: [
      key(),
      optional(
        oneOf('increment', after('BYFLOAT', double('float')), after('BYINT', integer('integer'))),
      ),
      flag('SATURATE'),
      option('LBOUND', string('lowerbound')),
      option('UBOUND', string('upperbound')),
      expirationOrPersist,
      flag('ENX'),
    ],
  },
  lcs: {
    summary: 'Find the longest common subsequence of two strings',
    complexity: 'O(N*M), N and M = lengths of the two strings',
    arguments: [
      key('key1'),
      key('key2'),
      flag('LEN'),
      flag('IDX'),
      option('MINMATCHLEN', integer('min-match-len')),
      flag('WITHMATCHLEN'),
    ],
  },
  mget: {
    summary: 'Return the string values of multiple keys, with nil for missing keys',
    complexity: 'O(N), N = keys read',
    arguments: [multiple(key())],
  },
  mset: {
    summary: 'Atomically set the string values of multiple keys',
    complexity: 'O(N), N = keys written',
    arguments: [keysAndValues],
  },
  msetex: {
    summary:
      'Atomically set multiple keys, with an optional condition and expiration that apply to all of the keys',
    complexity: 'O(N), N = keys written',
    arguments: [
      integer('numkeys'),
      keysAndValues,
      optional(oneOf('condition', 'NX', 'XX')),
      optional(oneOf('expiration', ...expiryTimes, 'KEEPTTL')),
    ],
  },
  msetnx: {
    summary: 'Atomically set multiple keys only if none of them exists',
    complexity: 'O(N), N = keys written',
    arguments: [keysAndValues],
  },
  psetex: {
    summary: 'Set the string value of a key with a time to live in milliseconds',
    complexity: 'O(1)',
    arguments: [key(), integer('milliseconds'), string('value')],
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
      key(),
      string('value'),
      since(
        '2.6.12',
        optional(
          oneOf(
            'condition',
            'NX',
            'XX',
            since('8.4.0', after('IFEQ', string('ifeq-value'))),
            since('8.4.0', after('IFNE', string('ifne-value'))),
            since('8.4.0', after('IFDEQ', string('ifdeq-digest'))),
            since('8.4.0', after('IFDNE', string('ifdne-digest'))),
          ),
        ),
      ),
      since('6.2.0', flag('GET')),
      optional(
        oneOf(
          'expiration',
          since('2.6.12', after('EX', integer('seconds'))),
          since('2.6.12', after('PX', integer('milliseconds'))),
          since('6.2.0', after('EXAT', unixTime('unix-time-seconds'))),
          since('6.2.0', after('PXAT', unixTime('unix-time-milliseconds'))),
          since('6.0.0', keyword('KEEPTTL')),
        ),
      ),
    ],
  },
  setex: {
    summary: 'Set the string value of a key with a time to live in seconds',
    complexity: 'O(1)',
    arguments: [key(), integer('seconds'), string('value')],
  },
  setnx: {
    summary: 'Set the string value of a key only if the key does not exist',
    complexity: 'O(1)',
    arguments: [key(), string('value')],
  },
  setrange: {
    summary: 'Overwrite part of a string at an offset, padding with zero bytes if needed',
    complexity: 'O(1) for short values, otherwise O(M), M = bytes written',
    arguments: [key(), integer('offset'), string('value')],
  },
  strlen: {
    summary: 'Return the length of a string in bytes',
    complexity: 'O(1)',
    arguments: [key()],
  },
  substr: {
    summary: 'Return a substring by byte offsets',
    complexity: 'O(N), N = bytes returned',
    arguments: [key(), integer('start'), integer('end')],
  },
};

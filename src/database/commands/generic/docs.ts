/** COMMAND DOCS entries for the commands that work on keys of any type. */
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
  pattern,
  repeated,
  shownAs,
  since,
  string,
  unixTime,
} from '../../engine/registry/argument-docs.ts';
import type { genericRows } from './rows.ts';

const expiryCondition = since('7.0.0', optional(oneOf('condition', 'NX', 'XX', 'GT', 'LT')));
const sortArguments = [
  key(),
  option('BY', shownAs('pattern', { ...pattern('by-pattern'), keySpec: 1 })),
  option('LIMIT', block('limit', integer('offset'), integer('count'))),
  optional(repeated(after('GET', shownAs('pattern', { ...pattern('get-pattern'), keySpec: 1 })))),
  optional(oneOf('order', 'ASC', 'DESC')),
  flag('ALPHA', 'sorting'),
];

export const genericDocs: DocsOf<typeof genericRows> = {
  bless: {
    summary: 'A container for the commands that exempt keys from eviction',
    subcommands: {
      clear: {
        summary: 'Allow a key to be evicted again',
        complexity: 'O(1)',
        arguments: [key(), keyword('NO-EVICT')],
      },
      get: {
        summary: 'Return the protection flags of a key',
        complexity: 'O(1)',
        arguments: [key()],
      },
      help: { summary: 'Describe the subcommands', complexity: 'O(1)' },
      scan: {
        summary: 'Iterate over the keys that are exempt from eviction',
        complexity: 'O(N) for a complete iteration, N = keys in the database',
        arguments: [integer('cursor'), keyword('NO-EVICT'), option('COUNT', integer('count'))],
      },
      set: {
        summary: 'Exempt a key from eviction',
        complexity: 'O(1)',
        arguments: [key(), keyword('NO-EVICT')],
      },
    },
  },
  copy: {
    summary: 'Copy a key, optionally to another database',
    complexity: 'O(N) for collections, N = nested elements; O(1) for strings',
    arguments: [
      key('source'),
      key('destination', 1),
      option('DB', integer('destination-db')),
      flag('REPLACE'),
    ],
  },
  del: {
    summary: 'Delete keys',
    complexity:
      'O(N), N = keys; plus O(M) for each key that holds a collection, M = elements of the collection',
    arguments: [multiple(key())],
  },
  exists: {
    summary: 'Count how many of the given keys exist',
    complexity: 'O(N), N = keys requested',
    history: [['3.0.3', 'accepts several keys']],
    arguments: [multiple(key())],
  },
  expire: {
    summary: 'Set the time to live of a key in seconds',
    complexity: 'O(1)',
    history: [['7.0.0', 'options NX, XX, GT and LT']],
    arguments: [key(), integer('seconds'), expiryCondition],
  },
  expireat: {
    summary: 'Set the expiration of a key as a Unix time in seconds',
    complexity: 'O(1)',
    history: [['7.0.0', 'options NX, XX, GT and LT']],
    arguments: [key(), unixTime('unix-time-seconds'), expiryCondition],
  },
  expiretime: {
    summary: 'Return the expiration of a key as a Unix time in seconds',
    complexity: 'O(1)',
    arguments: [key()],
  },
  keys: {
    summary: 'List every key whose name matches a glob pattern',
    complexity: 'O(N), N = keys in the database',
    arguments: [pattern('pattern')],
  },
  move: {
    summary: 'Move a key to another database',
    complexity: 'O(1)',
    arguments: [key(), integer('db'), since('9.2.0', flag('REPLACE'))],
  },
  object: {
    summary: 'Inspect how a key is stored',
    complexity: 'Depends on the subcommand',
    subcommands: {
      encoding: {
        summary: "Return the internal encoding of a key's value",
        complexity: 'O(1)',
        arguments: [key()],
      },
      freq: {
        summary: 'Return the LFU access frequency counter of a key',
        complexity: 'O(1)',
        arguments: [key()],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      idletime: {
        summary: 'Return the idle time of a key in seconds',
        complexity: 'O(1)',
        arguments: [key()],
      },
      refcount: {
        summary: "Return the reference count of a key's value",
        complexity: 'O(1)',
        arguments: [key()],
      },
    },
  },
  persist: { summary: 'Remove the expiration of a key', complexity: 'O(1)', arguments: [key()] },
  pexpire: {
    summary: 'Set the time to live of a key in milliseconds',
    complexity: 'O(1)',
    history: [['7.0.0', 'options NX, XX, GT and LT']],
    arguments: [key(), integer('milliseconds'), expiryCondition],
  },
  pexpireat: {
    summary: 'Set the expiration of a key as a Unix time in milliseconds',
    complexity: 'O(1)',
    history: [['7.0.0', 'options NX, XX, GT and LT']],
    arguments: [key(), unixTime('unix-time-milliseconds'), expiryCondition],
  },
  pexpiretime: {
    summary: 'Return the expiration of a key as a Unix time in milliseconds',
    complexity: 'O(1)',
    arguments: [key()],
  },
  pttl: {
    summary: 'Return the remaining time to live of a key in milliseconds',
    complexity: 'O(1)',
    history: [['2.8.0', '-2 for a missing key']],
    arguments: [key()],
  },
  randomkey: { summary: 'Return a random key from the database', complexity: 'O(1)' },
  rename: {
    summary: 'Rename a key, overwriting the destination',
    complexity: 'O(1)',
    arguments: [key(), key('newkey', 1)],
  },
  renamenx: {
    summary: 'Rename a key only if the destination does not exist',
    complexity: 'O(1)',
    history: [['3.2.0', 'renaming a key to itself is not an error']],
    arguments: [key(), key('newkey', 1)],
  },
  scan: {
    summary: 'Iterate over the keys in the database',
    complexity: 'O(1) per call, O(N) for a full iteration, N = keys',
    history: [['6.0.0', 'option TYPE']],
    arguments: [
      integer('cursor'),
      option('MATCH', pattern('pattern')),
      option('COUNT', integer('count')),
      since('6.0.0', option('TYPE', string('type'))),
    ],
  },
  sort: {
    summary: 'Sort the elements of a list, set or sorted set, and optionally store the result',
    complexity: 'O(N+M*log(M)), N = elements, M = elements returned; O(N) when not sorting',
    arguments: [...sortArguments, option('STORE', key('destination', 2))],
  },
  sort_ro: {
    summary: 'Sort the elements of a list, set or sorted set (read-only)',
    complexity: 'O(N+M*log(M)), N = elements, M = elements returned; O(N) when not sorting',
    arguments: sortArguments,
  },
  touch: {
    summary: 'Update the last access time of keys',
    complexity: 'O(N), N = keys',
    arguments: [multiple(key())],
  },
  trimslots: {
    summary:
      'Delete all keys in the given hash slots, which must be slots that this node does not serve',
    complexity: 'O(N), N = keys in those slots',
    arguments: [
      after(
        'RANGES',
        block(
          'ranges',
          integer('numranges'),
          multiple(block('slots', integer('startslot'), integer('endslot'))),
        ),
      ),
    ],
  },
  ttl: {
    summary: 'Return the remaining time to live of a key in seconds',
    complexity: 'O(1)',
    history: [['2.8.0', '-2 for a missing key']],
    arguments: [key()],
  },
  type: { summary: 'Return the data type of a key', complexity: 'O(1)', arguments: [key()] },
  unlink: {
    summary: 'Delete keys and free their memory in the background',
    complexity: 'O(1) per key; freeing the memory afterwards takes O(N), N = allocations',
    arguments: [multiple(key())],
  },
};

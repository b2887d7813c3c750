/** COMMAND DOCS entries for the hash commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  double,
  flag,
  integer,
  key,
  multiple,
  oneOf,
  option,
  optional,
  pattern,
  string,
  unixTime,
} from '../../engine/registry/argument-docs.ts';
import type { hashRows } from './rows.ts';

const fields = after('FIELDS', block('fields', integer('numfields'), multiple(string('field'))));
const expiryCondition = optional(oneOf('condition', 'NX', 'XX', 'GT', 'LT'));
const expiryTimes = [
  after('EX', integer('seconds')),
  after('PX', integer('milliseconds')),
  after('EXAT', unixTime('unix-time-seconds')),
  after('PXAT', unixTime('unix-time-milliseconds')),
];
const fieldsAndValues = multiple(block('data', string('field'), string('value')));

export const hashDocs: DocsOf<typeof hashRows> = {
  hdel: {
    summary: 'Delete fields from a hash, and delete the key if no fields remain',
    complexity: 'O(N), N = fields',
    history: [['2.4.0', 'accepts several fields']],
    arguments: [key(), multiple(string('field'))],
  },
  hexists: {
    summary: 'Check whether a field exists in a hash',
    complexity: 'O(1)',
    arguments: [key(), string('field')],
  },
  hexpire: {
    summary: 'Set the time to live of hash fields in seconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), integer('seconds'), expiryCondition, fields],
  },
  hexpireat: {
    summary: 'Set the expiration of hash fields as a Unix time in seconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), unixTime('unix-time-seconds'), expiryCondition, fields],
  },
  hexpiretime: {
    summary: 'Return the expiration of hash fields as a Unix time in seconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hget: {
    summary: 'Return the value of a hash field',
    complexity: 'O(1)',
    arguments: [key(), string('field')],
  },
  hgetall: {
    summary: 'Return all fields and values of a hash',
    complexity: 'O(N), N = size of the hash',
    arguments: [key()],
  },
  hgetdel: {
    summary: 'Return the values of hash fields and delete the fields',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hgetex: {
    summary: 'Return the values of hash fields and optionally change their expiration',
    complexity: 'O(N), N = fields',
    arguments: [key(), optional(oneOf('expiration', ...expiryTimes, 'PERSIST')), fields],
  },
  himport: {
    summary: 'A container for the commands that load many hashes with the same fields',
    subcommands: {
      discard: {
        summary: 'Remove a field set',
        complexity: 'O(1)',
        arguments: [string('fieldset')],
      },
      discardall: {
        summary: 'Remove all field sets of the connection',
        complexity: 'O(N), N = field sets',
      },
      help: { summary: 'Describe the subcommands', complexity: 'O(1)' },
      prepare: {
        summary: 'Store a set of field names for the connection',
        complexity: 'O(N), N = fields',
        arguments: [string('fieldset'), multiple(string('field'))],
      },
      set: {
        summary: 'Replace a key with a hash that has the fields of a field set',
        complexity: 'O(N), N = fields',
        arguments: [key(), string('fieldset'), multiple(string('value'))],
      },
    },
  },
  hincrby: {
    summary: 'Increment a hash field by an integer; a missing field counts as 0',
    complexity: 'O(1)',
    arguments: [key(), string('field'), integer('increment')],
  },
  hincrbyfloat: {
    summary: 'Increment a hash field by a floating-point number; a missing field counts as 0',
    complexity: 'O(1)',
    arguments: [key(), string('field'), double('increment')],
  },
  hkeys: {
    summary: 'Return all field names of a hash',
    complexity: 'O(N), N = size of the hash',
    arguments: [key()],
  },
  hlen: {
    summary: 'Return the number of fields in a hash',
    complexity: 'O(1)',
    arguments: [key()],
  },
  hmget: {
    summary: 'Return the values of multiple hash fields, with nil for missing fields',
    complexity: 'O(N), N = fields',
    arguments: [key(), multiple(string('field'))],
  },
  hmset: {
    summary: 'Set multiple hash fields',
    complexity: 'O(N), N = fields',
    arguments: [key(), fieldsAndValues],
  },
  hpersist: {
    summary: 'Remove the expiration of hash fields',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hpexpire: {
    summary: 'Set the time to live of hash fields in milliseconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), integer('milliseconds'), expiryCondition, fields],
  },
  hpexpireat: {
    summary: 'Set the expiration of hash fields as a Unix time in milliseconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), unixTime('unix-time-milliseconds'), expiryCondition, fields],
  },
  hpexpiretime: {
    summary: 'Return the expiration of hash fields as a Unix time in milliseconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hpttl: {
    summary: 'Return the remaining time to live of hash fields in milliseconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hrandfield: {
    summary: 'Return random fields from a hash',
    complexity: 'O(N), N = fields returned',
    arguments: [key(), optional(block('options', integer('count'), flag('WITHVALUES')))],
  },
  hscan: {
    summary: 'Iterate over the fields and values of a hash',
    complexity: 'O(1) per call, O(N) for a full iteration, N = size of the hash',
    arguments: [
      key(),
      integer('cursor'),
      option('MATCH', pattern('pattern')),
      option('COUNT', integer('count')),
      flag('NOVALUES'),
    ],
  },
  hset: {
    summary: 'Set hash fields, creating the key if it does not exist',
    complexity: 'O(1) per field',
    history: [['4.0.0', 'accepts several fields']],
    arguments: [key(), fieldsAndValues],
  },
  hsetex: {
    summary:
      'Set hash fields and their expiration. FXX requires that all of the fields exist, and FNX that none exists',
    complexity: 'O(N), N = fields',
    arguments: [
      key(),
      optional(oneOf('key-condition', 'NX', 'XX')),
      optional(oneOf('condition', 'FNX', 'FXX')),
      optional(oneOf('expiration', ...expiryTimes, 'KEEPTTL')),
      after('FIELDS', block('fields', integer('numfields'), fieldsAndValues)),
    ],
  },
  hsetnx: {
    summary: 'Set a hash field only if it does not exist',
    complexity: 'O(1)',
    arguments: [key(), string('field'), string('value')],
  },
  hstrlen: {
    summary: "Return the length of a hash field's value in bytes",
    complexity: 'O(1)',
    arguments: [key(), string('field')],
  },
  httl: {
    summary: 'Return the remaining time to live of hash fields in seconds',
    complexity: 'O(N), N = fields',
    arguments: [key(), fields],
  },
  hvals: {
    summary: 'Return all values of a hash',
    complexity: 'O(N), N = size of the hash',
    arguments: [key()],
  },
};

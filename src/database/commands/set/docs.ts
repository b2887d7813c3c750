/** COMMAND DOCS entries for the set commands. */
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
  pattern,
  since,
  string,
  unixTime,
} from '../../engine/registry/argument-docs.ts';
import type { setRows } from './rows.ts';

const members = after(
  'MEMBERS',
  block('members', integer('nummembers'), multiple(string('member'))),
);
const expiryCondition = optional(oneOf('condition', 'NX', 'XX', 'GT', 'LT'));

export const setDocs: DocsOf<typeof setRows> = {
  saddex: {
    summary:
      'Add members to a set and set their expiration. MXX requires that all of them exist, and MNX that none exists',
    complexity: 'O(N), N = members given',
    arguments: [
      key(),
      optional(oneOf('condition', 'MNX', 'MXX')),
      optional(
        oneOf(
          'expiration',
          after('EX', integer('seconds')),
          after('PX', integer('milliseconds')),
          after('EXAT', unixTime('unix-time-seconds')),
          after('PXAT', unixTime('unix-time-milliseconds')),
          'KEEPTTL',
        ),
      ),
      members,
    ],
  },
  sexpire: {
    summary: 'Set the time to live of set members in seconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), integer('seconds'), expiryCondition, members],
  },
  spexpire: {
    summary: 'Set the time to live of set members in milliseconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), integer('milliseconds'), expiryCondition, members],
  },
  sexpireat: {
    summary: 'Set the expiration of set members as a Unix time in seconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), unixTime('unix-time-seconds'), expiryCondition, members],
  },
  spexpireat: {
    summary: 'Set the expiration of set members as a Unix time in milliseconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), unixTime('unix-time-milliseconds'), expiryCondition, members],
  },
  sttl: {
    summary: 'Return the remaining time to live of set members in seconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), members],
  },
  spttl: {
    summary: 'Return the remaining time to live of set members in milliseconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), members],
  },
  sexpiretime: {
    summary: 'Return the expiration of set members as a Unix time in seconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), members],
  },
  spexpiretime: {
    summary: 'Return the expiration of set members as a Unix time in milliseconds',
    complexity: 'O(N), N = members given',
    arguments: [key(), members],
  },
  spersist: {
    summary: 'Remove the expiration of set members',
    complexity: 'O(N), N = members given',
    arguments: [key(), members],
  },
  sdiffcard: {
    summary: 'Count the members of the first set that are in none of the others',
    complexity: 'O(N*M) at worst, N = size of the first set, M = sets',
    arguments: [integer('numkeys'), multiple(key()), option('LIMIT', integer('limit'))],
  },
  sunioncard: {
    summary: 'Count the members in the union of sets',
    complexity: 'O(N), N = members of all sets',
    arguments: [
      integer('numkeys'),
      multiple(key()),
      flag('APPROX'),
      option('LIMIT', integer('limit')),
    ],
  },
  sadd: {
    summary: 'Add members to a set, creating the key if it does not exist',
    complexity: 'O(1) per member',
    history: [['2.4.0', 'accepts several members']],
    arguments: [key(), multiple(string('member'))],
  },
  scard: {
    summary: 'Return the number of members in a set',
    complexity: 'O(1)',
    arguments: [key()],
  },
  sdiff: {
    summary: 'Return the difference between the first set and the others',
    complexity: 'O(N), N = members of all sets',
    arguments: [multiple(key())],
  },
  sdiffstore: {
    summary: 'Store the difference between the first set and the others',
    complexity: 'O(N), N = members of all sets',
    arguments: [key('destination'), multiple(key('key', 1))],
  },
  sinter: {
    summary: 'Return the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [multiple(key())],
  },
  sintercard: {
    summary: 'Count the members in the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [integer('numkeys'), multiple(key()), option('LIMIT', integer('limit'))],
  },
  sinterstore: {
    summary: 'Store the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [key('destination'), multiple(key('key', 1))],
  },
  sismember: {
    summary: 'Check whether a value is a member of a set',
    complexity: 'O(1)',
    arguments: [key(), string('member')],
  },
  smembers: {
    summary: 'Return all members of a set',
    complexity: 'O(N), N = size of the set',
    arguments: [key()],
  },
  smismember: {
    summary: 'Check whether each given value is a member of a set',
    complexity: 'O(N), N = members requested',
    arguments: [key(), multiple(string('member'))],
  },
  smove: {
    summary: 'Move a member from one set to another',
    complexity: 'O(1)',
    arguments: [key('source'), key('destination', 1), string('member')],
  },
  spop: {
    summary: 'Remove and return random members of a set',
    complexity: 'O(1) for a single member, otherwise O(N), N = count',
    history: [['3.2.0', 'argument count']],
    arguments: [key(), since('3.2.0', optional(integer('count')))],
  },
  srandmember: {
    summary: 'Return random members of a set without removing them',
    complexity: 'O(1) for a single member, otherwise O(N), N = members returned',
    history: [['2.6.0', 'argument count']],
    arguments: [key(), since('2.6.0', optional(integer('count')))],
  },
  srem: {
    summary: 'Remove members from a set, and delete the key if no members remain',
    complexity: 'O(N), N = members',
    history: [['2.4.0', 'accepts several members']],
    arguments: [key(), multiple(string('member'))],
  },
  sscan: {
    summary: 'Iterate over the members of a set',
    complexity: 'O(1) per call, O(N) for a full iteration, N = size of the set',
    arguments: [
      key(),
      integer('cursor'),
      option('MATCH', pattern('pattern')),
      option('COUNT', integer('count')),
    ],
  },
  sunion: {
    summary: 'Return the union of sets',
    complexity: 'O(N), N = members of all sets',
    arguments: [multiple(key())],
  },
  sunionstore: {
    summary: 'Store the union of sets',
    complexity: 'O(N), N = members of all sets',
    arguments: [key('destination'), multiple(key('key', 1))],
  },
};

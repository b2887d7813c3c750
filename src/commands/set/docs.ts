/** COMMAND DOCS entries for the set commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { setRows } from './rows.ts';

export const setDocs: DocsOf<typeof setRows> = {
  sadd: {
    summary: 'Add members to a set, creating the key if it does not exist',
    complexity: 'O(1) per member',
    history: [['2.4.0', 'accepts several members']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string', multiple: true },
    ],
  },
  scard: {
    summary: 'Return the number of members in a set',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  sdiff: {
    summary: 'Return the difference between the first set and the others',
    complexity: 'O(N), N = members of all sets',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
  sdiffstore: {
    summary: 'Store the difference between the first set and the others',
    complexity: 'O(N), N = members of all sets',
    arguments: [
      { name: 'destination', type: 'key', keySpec: 0 },
      { name: 'key', type: 'key', keySpec: 1, multiple: true },
    ],
  },
  sinter: {
    summary: 'Return the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
  sintercard: {
    summary: 'Count the members in the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [
      { name: 'numkeys', type: 'integer' },
      { name: 'key', type: 'key', keySpec: 0, multiple: true },
      { name: 'limit', type: 'integer', token: 'LIMIT', optional: true },
    ],
  },
  sinterstore: {
    summary: 'Store the intersection of sets',
    complexity: 'O(N*M) at worst, N = size of the smallest set, M = sets',
    arguments: [
      { name: 'destination', type: 'key', keySpec: 0 },
      { name: 'key', type: 'key', keySpec: 1, multiple: true },
    ],
  },
  sismember: {
    summary: 'Check whether a value is a member of a set',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string' },
    ],
  },
  smembers: {
    summary: 'Return all members of a set',
    complexity: 'O(N), N = size of the set',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  smismember: {
    summary: 'Check whether each given value is a member of a set',
    complexity: 'O(N), N = members requested',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string', multiple: true },
    ],
  },
  smove: {
    summary: 'Move a member from one set to another',
    complexity: 'O(1)',
    arguments: [
      { name: 'source', type: 'key', keySpec: 0 },
      { name: 'destination', type: 'key', keySpec: 1 },
      { name: 'member', type: 'string' },
    ],
  },
  spop: {
    summary: 'Remove and return random members of a set',
    complexity: 'O(1) for a single member, otherwise O(N), N = count',
    history: [['3.2.0', 'argument count']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'count', type: 'integer', since: '3.2.0', optional: true },
    ],
  },
  srandmember: {
    summary: 'Return random members of a set without removing them',
    complexity: 'O(1) for a single member, otherwise O(N), N = members returned',
    history: [['2.6.0', 'argument count']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'count', type: 'integer', since: '2.6.0', optional: true },
    ],
  },
  srem: {
    summary: 'Remove members from a set, and delete the key if no members remain',
    complexity: 'O(N), N = members',
    history: [['2.4.0', 'accepts several members']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string', multiple: true },
    ],
  },
  sscan: {
    summary: 'Iterate over the members of a set',
    complexity: 'O(1) per call, O(N) for a full iteration, N = size of the set',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'cursor', type: 'integer' },
      { name: 'pattern', type: 'pattern', token: 'MATCH', optional: true },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    ],
  },
  sunion: {
    summary: 'Return the union of sets',
    complexity: 'O(N), N = members of all sets',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
  sunionstore: {
    summary: 'Store the union of sets',
    complexity: 'O(N), N = members of all sets',
    arguments: [
      { name: 'destination', type: 'key', keySpec: 0 },
      { name: 'key', type: 'key', keySpec: 1, multiple: true },
    ],
  },
};

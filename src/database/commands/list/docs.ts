/** COMMAND DOCS entries for the list commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  block,
  double,
  integer,
  key,
  multiple,
  oneOf,
  option,
  optional,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { listRows } from './rows.ts';

const keysAndEnds = [
  key('source'),
  key('destination', 1),
  oneOf('wherefrom', 'LEFT', 'RIGHT'),
  oneOf('whereto', 'LEFT', 'RIGHT'),
];
const howMany = optional(
  block(
    'how-many',
    oneOf('selector', 'COUNT', 'EXACTLY'),
    integer('count'),
    oneOf('ordering', 'OBO', 'BULK'),
  ),
);
const multiPop = [
  integer('numkeys'),
  multiple(key()),
  oneOf('where', 'LEFT', 'RIGHT'),
  option('COUNT', integer('count')),
];

export const listDocs: DocsOf<typeof listRows> = {
  blmovem: {
    summary: 'Move several elements from one list to another, blocking until there are enough',
    complexity: 'O(N), N = elements moved',
    arguments: [...keysAndEnds, double('timeout'), howMany],
  },
  lmovem: {
    summary:
      'Move several elements from one list to another, one by one (OBO) or keeping their order (BULK)',
    complexity: 'O(N), N = elements moved',
    arguments: [...keysAndEnds, howMany],
  },
  blmove: {
    summary:
      'Pop an element from one list and push it to another, blocking until an element is available',
    complexity: 'O(1)',
    arguments: [...keysAndEnds, double('timeout')],
  },
  blmpop: {
    summary: 'Pop elements from the first non-empty list, blocking until an element is available',
    complexity: 'O(N+M), N = keys, M = elements returned',
    arguments: [double('timeout'), ...multiPop],
  },
  blpop: {
    summary: 'Pop the head of the first non-empty list, blocking until an element is available',
    complexity: 'O(N), N = keys',
    history: [['6.0.0', 'timeout may be fractional']],
    arguments: [multiple(key()), double('timeout')],
  },
  brpop: {
    summary: 'Pop the tail of the first non-empty list, blocking until an element is available',
    complexity: 'O(N), N = keys',
    history: [['6.0.0', 'timeout may be fractional']],
    arguments: [multiple(key()), double('timeout')],
  },
  brpoplpush: {
    summary:
      'Move the tail of one list to the head of another, blocking until an element is available',
    complexity: 'O(1)',
    history: [['6.0.0', 'timeout may be fractional']],
    arguments: [key('source'), key('destination', 1), double('timeout')],
  },
  lindex: {
    summary: 'Return the element at an index of a list',
    complexity: 'O(N), N = elements traversed; O(1) at both ends',
    arguments: [key(), integer('index')],
  },
  linsert: {
    summary: 'Insert an element before or after another element',
    complexity: 'O(N), N = elements before the pivot',
    arguments: [key(), oneOf('where', 'BEFORE', 'AFTER'), string('pivot'), string('element')],
  },
  llen: { summary: 'Return the length of a list', complexity: 'O(1)', arguments: [key()] },
  lmove: {
    summary: 'Pop an element from one list and push it to another',
    complexity: 'O(1)',
    arguments: keysAndEnds,
  },
  lmpop: {
    summary: 'Pop elements from the first non-empty list',
    complexity: 'O(N+M), N = keys, M = elements returned',
    arguments: multiPop,
  },
  lpop: {
    summary: 'Pop elements from the head of a list',
    complexity: 'O(N), N = elements returned',
    history: [['6.2.0', 'argument count']],
    arguments: [key(), since('6.2.0', optional(integer('count')))],
  },
  lpos: {
    summary: 'Return the indexes of matching elements in a list',
    complexity: 'O(N), N = elements compared, at most MAXLEN',
    arguments: [
      key(),
      string('element'),
      option('RANK', integer('rank')),
      option('COUNT', integer('num-matches')),
      option('MAXLEN', integer('len')),
    ],
  },
  lpush: {
    summary: 'Push elements to the head of a list, creating the key if it does not exist',
    complexity: 'O(1) per element',
    history: [['2.4.0', 'accepts several elements']],
    arguments: [key(), multiple(string('element'))],
  },
  lpushx: {
    summary: 'Push elements to the head of a list only if the key exists',
    complexity: 'O(1) per element',
    history: [['4.0.0', 'accepts several elements']],
    arguments: [key(), multiple(string('element'))],
  },
  lrange: {
    summary: 'Return a range of elements from a list',
    complexity: 'O(S+N), S = distance to the start of the range, N = elements returned',
    arguments: [key(), integer('start'), integer('stop')],
  },
  lrem: {
    summary: 'Remove list elements that equal a value, searching from the head or the tail',
    complexity: 'O(N+M), N = length, M = elements removed',
    arguments: [key(), integer('count'), string('element')],
  },
  lset: {
    summary: 'Set the element at an index of a list',
    complexity: 'O(N), N = elements traversed; O(1) at both ends',
    arguments: [key(), integer('index'), string('element')],
  },
  ltrim: {
    summary: 'Trim a list to a range of indexes',
    complexity: 'O(N), N = elements removed',
    arguments: [key(), integer('start'), integer('stop')],
  },
  rpop: {
    summary: 'Pop elements from the tail of a list',
    complexity: 'O(N), N = elements returned',
    history: [['6.2.0', 'argument count']],
    arguments: [key(), since('6.2.0', optional(integer('count')))],
  },
  rpoplpush: {
    summary: 'Move the tail of one list to the head of another',
    complexity: 'O(1)',
    arguments: [key('source'), key('destination', 1)],
  },
  rpush: {
    summary: 'Push elements to the tail of a list, creating the key if it does not exist',
    complexity: 'O(1) per element',
    history: [['2.4.0', 'accepts several elements']],
    arguments: [key(), multiple(string('element'))],
  },
  rpushx: {
    summary: 'Push elements to the tail of a list only if the key exists',
    complexity: 'O(1) per element',
    history: [['4.0.0', 'accepts several elements']],
    arguments: [key(), multiple(string('element'))],
  },
};

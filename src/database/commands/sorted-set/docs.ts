/** COMMAND DOCS entries for the sorted set commands. */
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
  pattern,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { sortedSetRows } from './rows.ts';

const multiPop = [
  integer('numkeys'),
  multiple(key()),
  oneOf('where', 'MIN', 'MAX'),
  option('COUNT', integer('count')),
];
const aggregate = option(
  'AGGREGATE',
  oneOf('aggregate', 'SUM', 'MIN', 'MAX', since('8.8.0', keyword('COUNT'))),
);
const combination = [
  integer('numkeys'),
  multiple(key()),
  option('WEIGHTS', multiple(integer('weight'))),
  aggregate,
  flag('WITHSCORES'),
];
const storedCombination = [
  key('destination'),
  integer('numkeys'),
  multiple(key('key', 1)),
  option('WEIGHTS', multiple(integer('weight'))),
  aggregate,
];
const limit = option('LIMIT', block('limit', integer('offset'), integer('count')));
const moveComplexity = 'O(M*log(N)), M = members moved, N = size of the larger sorted set';

export const sortedSetDocs: DocsOf<typeof sortedSetRows> = {
  bzmove: {
    summary:
      'Move the lowest or highest members to another sorted set, blocking until there is one',
    complexity: moveComplexity,
    arguments: [
      key('source'),
      key('destination', 1),
      oneOf('where', 'MIN', 'MAX'),
      double('timeout'),
      option('COUNT', integer('count')),
    ],
  },
  zmove: {
    summary: 'Move the lowest or highest members, or a range of scores, to another sorted set',
    complexity: moveComplexity,
    arguments: [
      key('source'),
      key('destination', 1),
      oneOf('where', 'MIN', 'MAX', after('BYSCORE', block('range', double('min'), double('max')))),
      option('COUNT', integer('count')),
    ],
  },
  zmovemember: {
    summary: 'Move the given members to another sorted set. NX and XX test the destination',
    complexity: moveComplexity,
    arguments: [
      key('source'),
      key('destination', 1),
      optional(oneOf('condition', 'NX', 'XX')),
      after('MEMBERS', block('members', integer('num-members'), multiple(string('member')))),
    ],
  },
  bzmpop: {
    summary:
      'Pop the lowest- or highest-scoring members of the first non-empty sorted set, blocking until a member is available',
    complexity: 'O(K)+O(M*log(N)), K = keys, N = size of the sorted set, M = members returned',
    arguments: [double('timeout'), ...multiPop],
  },
  bzpopmax: {
    summary:
      'Pop the highest-scoring member of the first non-empty sorted set, blocking until a member is available',
    complexity: 'O(log(N)), N = size of the sorted set',
    history: [['6.0.0', 'timeout may be fractional']],
    arguments: [multiple(key()), double('timeout')],
  },
  bzpopmin: {
    summary:
      'Pop the lowest-scoring member of the first non-empty sorted set, blocking until a member is available',
    complexity: 'O(log(N)), N = size of the sorted set',
    history: [['6.0.0', 'timeout may be fractional']],
    arguments: [multiple(key()), double('timeout')],
  },
  zadd: {
    summary: 'Add members to a sorted set, or update their scores',
    complexity: 'O(log(N)) per member, N = size of the sorted set',
    history: [
      ['2.4.0', 'accepts several members'],
      ['3.0.2', 'options XX, NX, CH and INCR'],
      ['6.2.0', 'options GT and LT'],
    ],
    arguments: [
      key(),
      since('3.0.2', optional(oneOf('condition', 'NX', 'XX'))),
      since('6.2.0', optional(oneOf('comparison', 'GT', 'LT'))),
      since('3.0.2', flag('CH', 'change')),
      since('3.0.2', flag('INCR', 'increment')),
      multiple(block('data', double('score'), string('member'))),
    ],
  },
  zcard: {
    summary: 'Return the number of members in a sorted set',
    complexity: 'O(1)',
    arguments: [key()],
  },
  zcount: {
    summary: 'Count the members in a score range',
    complexity: 'O(log(N)), N = size of the sorted set',
    arguments: [key(), double('min'), double('max')],
  },
  zdiff: {
    summary: 'Return the difference between the first sorted set and the others',
    complexity:
      'O(L+(N-K)*log(N)) at worst, L = members of all sets, N = size of the first set, K = size of the result',
    arguments: [integer('numkeys'), multiple(key()), flag('WITHSCORES')],
  },
  zdiffstore: {
    summary: 'Store the difference between the first sorted set and the others',
    complexity:
      'O(L+(N-K)*log(N)) at worst, L = members of all sets, N = size of the first set, K = size of the result',
    arguments: [key('destination'), integer('numkeys'), multiple(key('key', 1))],
  },
  zincrby: {
    summary: 'Increment the score of a member; a missing member starts at 0',
    complexity: 'O(log(N)), N = size of the sorted set',
    arguments: [key(), integer('increment'), string('member')],
  },
  zinter: {
    summary: 'Return the intersection of sorted sets',
    complexity:
      'O(N*K)+O(M*log(M)) at worst, N = size of the smallest set, K = sorted sets, M = size of the result',
    history: [['8.8.0', 'the aggregate COUNT']],
    arguments: combination,
  },
  zintercard: {
    summary: 'Count the members in the intersection of sorted sets',
    complexity: 'O(N*K) at worst, N = size of the smallest set, K = sorted sets',
    arguments: [integer('numkeys'), multiple(key()), option('LIMIT', integer('limit'))],
  },
  zinterstore: {
    summary: 'Store the intersection of sorted sets',
    complexity:
      'O(N*K)+O(M*log(M)) at worst, N = size of the smallest set, K = sorted sets, M = size of the result',
    history: [['8.8.0', 'the aggregate COUNT']],
    arguments: storedCombination,
  },
  zlexcount: {
    summary: 'Count the members in a lexicographical range',
    complexity: 'O(log(N)), N = size of the sorted set',
    arguments: [key(), string('min'), string('max')],
  },
  zmpop: {
    summary: 'Pop the lowest- or highest-scoring members of the first non-empty sorted set',
    complexity: 'O(K)+O(M*log(N)), K = keys, N = size of the sorted set, M = members returned',
    arguments: multiPop,
  },
  zmscore: {
    summary: 'Return the scores of multiple members, with nil for missing members',
    complexity: 'O(N), N = members requested',
    arguments: [key(), multiple(string('member'))],
  },
  zpopmax: {
    summary: 'Pop the members with the highest scores',
    complexity: 'O(M*log(N)), N = size of the sorted set, M = members returned',
    arguments: [key(), optional(integer('count'))],
  },
  zpopmin: {
    summary: 'Pop the members with the lowest scores',
    complexity: 'O(M*log(N)), N = size of the sorted set, M = members returned',
    arguments: [key(), optional(integer('count'))],
  },
  zrandmember: {
    summary: 'Return random members of a sorted set',
    complexity: 'O(N), N = members returned',
    arguments: [key(), optional(block('options', integer('count'), flag('WITHSCORES')))],
  },
  zrange: {
    summary: 'Return the members in a rank, score or lexicographical range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    history: [['6.2.0', 'options REV, BYSCORE, BYLEX and LIMIT']],
    arguments: [
      key(),
      string('start'),
      string('stop'),
      since('6.2.0', optional(oneOf('sortby', 'BYSCORE', 'BYLEX'))),
      since('6.2.0', flag('REV')),
      since('6.2.0', limit),
      flag('WITHSCORES'),
    ],
  },
  zrangebylex: {
    summary: 'Return the members in a lexicographical range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    arguments: [key(), string('min'), string('max'), limit],
  },
  zrangebyscore: {
    summary: 'Return the members in a score range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    history: [['2.0.0', 'option WITHSCORES']],
    arguments: [key(), double('min'), double('max'), since('2.0.0', flag('WITHSCORES')), limit],
  },
  zrangestore: {
    summary: 'Store the members in a rank, score or lexicographical range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members stored',
    arguments: [
      key('dst'),
      key('src', 1),
      string('min'),
      string('max'),
      optional(oneOf('sortby', 'BYSCORE', 'BYLEX')),
      flag('REV'),
      limit,
    ],
  },
  zrank: {
    summary: 'Return the rank of a member, ordered by ascending score',
    complexity: 'O(log(N)), N = size of the sorted set',
    history: [['7.2.0', 'option WITHSCORE']],
    arguments: [key(), string('member'), flag('WITHSCORE')],
  },
  zrem: {
    summary: 'Remove members from a sorted set, and delete the key if no members remain',
    complexity: 'O(M*log(N)), N = size of the sorted set, M = members removed',
    history: [['2.4.0', 'accepts several members']],
    arguments: [key(), multiple(string('member'))],
  },
  zremrangebylex: {
    summary: 'Remove the members in a lexicographical range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members removed',
    arguments: [key(), string('min'), string('max')],
  },
  zremrangebyrank: {
    summary: 'Remove the members in a rank range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members removed',
    arguments: [key(), integer('start'), integer('stop')],
  },
  zremrangebyscore: {
    summary: 'Remove the members in a score range',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members removed',
    arguments: [key(), double('min'), double('max')],
  },
  zrevrange: {
    summary: 'Return the members in a rank range, highest score first',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    arguments: [key(), integer('start'), integer('stop'), flag('WITHSCORES')],
  },
  zrevrangebylex: {
    summary: 'Return the members in a lexicographical range, in reverse order',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    arguments: [key(), string('max'), string('min'), limit],
  },
  zrevrangebyscore: {
    summary: 'Return the members in a score range, highest score first',
    complexity: 'O(log(N)+M), N = size of the sorted set, M = members returned',
    history: [['2.1.6', 'exclusive bounds']],
    arguments: [key(), double('max'), double('min'), flag('WITHSCORES'), limit],
  },
  zrevrank: {
    summary: 'Return the rank of a member, ordered by descending score',
    complexity: 'O(log(N)), N = size of the sorted set',
    history: [['7.2.0', 'option WITHSCORE']],
    arguments: [key(), string('member'), flag('WITHSCORE')],
  },
  zscan: {
    summary: 'Iterate over the members and scores of a sorted set',
    complexity: 'O(1) per call, O(N) for a full iteration, N = size of the sorted set',
    history: [['8.0.0', 'option NOSCORES']],
    arguments: [
      key(),
      integer('cursor'),
      option('MATCH', pattern('pattern')),
      option('COUNT', integer('count')),
      flag('NOSCORES'),
    ],
  },
  zscore: {
    summary: 'Return the score of a member',
    complexity: 'O(1)',
    arguments: [key(), string('member')],
  },
  zunion: {
    summary: 'Return the union of sorted sets',
    complexity: 'O(N)+O(M*log(M)), N = members of all sorted sets, M = size of the result',
    history: [['8.8.0', 'the aggregate COUNT']],
    arguments: combination,
  },
  zunionstore: {
    summary: 'Store the union of sorted sets',
    complexity: 'O(N)+O(M*log(M)), N = members of all sorted sets, M = size of the result',
    history: [['8.8.0', 'the aggregate COUNT']],
    arguments: storedCombination,
  },
};

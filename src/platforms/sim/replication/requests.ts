/**
 * The requests of the clients in a replication scenario. They use few keys, so that clients
 * conflict. Every value is unique, so that it can be found in the replication stream. The following
 * keys test invariants from docs/internals/simulation.md:
 *
 *   pair:a, pair:b   written only together in a transaction, so readers see equal values (I7)
 *   until:N          holds its own expiry time (I9)
 *   own:N            written by one client, which then calls WAITAOF (I15)
 *   queue:N          each element is pushed once and popped once (I11)
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Words } from '../../../common/link/link.ts';
import { blockingMove, undeclared } from '../indirect-writes.ts';

export interface RequestSource {
  readonly random: Prng;
  /** Returns a unique value, which appears verbatim in the replication stream. */
  unique(): string;
  readonly nowMs: number;
  readonly hasIndirectWrites: boolean;
}

const keys = 5;

type Maker = (requestSource: RequestSource) => readonly Words[];

const key = (type: string, random: Prng): string => `${type}:${random.below(keys)}`;

const field = (random: Prng): string => `f${random.below(9)}`;

/** Write commands for each data type. The primary propagates many of them in a rewritten form. */
const changes: readonly ((random: Prng, value: string) => Words)[] = [
  (random, value) => ['SET', key('s', random), value],
  (random, value) => ['SET', key('s', random), value, 'PX', 1 + random.below(3000)],
  (random, value) => ['SETEX', key('s', random), 1 + random.below(4), value],
  (random, value) => ['GETSET', key('s', random), value],
  (random) => ['GETEX', key('s', random), 'PX', 1 + random.below(3000)],
  (random) => ['PEXPIRE', `${random.pick(['s', 'l', 'h', 't', 'z'])}:1`, random.below(3000)],
  (random) => ['PERSIST', key('s', random)],
  (random, value) => ['APPEND', key('s', random), value],
  (random) => ['INCR', key('n', random)],
  (random) => ['INCRBYFLOAT', key('n', random), '0.1'],
  (random, value) => ['SETRANGE', key('s', random), random.below(40), value],
  (random) => ['SETBIT', key('b', random), random.below(300), 1],
  (random, value) => ['RPUSH', key('l', random), value, value],
  (random, value) => ['LPUSH', key('l', random), value],
  (random) => ['LPOP', key('l', random)],
  (random) => ['LMOVE', key('l', random), key('l', random), 'LEFT', 'RIGHT'],
  (random, value) => ['HSET', key('h', random), field(random), value],
  (random) => ['HINCRBYFLOAT', key('h', random), 'n', '1.5'],
  (random) => ['HPEXPIRE', key('h', random), random.below(3000), 'FIELDS', 2, 'n', field(random)],
  (random) => ['HGETEX', key('h', random), 'EX', random.below(4), 'FIELDS', 1, field(random)],
  (random, value) => {
    const time = ['PX', random.below(3000), 'FIELDS', 1];
    return ['HSETEX', key('h', random), ...time, field(random), value];
  },
  (random) => ['SADD', key('t', random), random.below(20), random.below(20)],
  (random) => ['SPOP', key('t', random)],
  (random) => ['SPOP', key('t', random), 3],
  (random) => ['SMOVE', key('t', random), key('t', random), random.below(20)],
  (random) => ['SDIFFSTORE', key('t', random), key('t', random), key('t', random)],
  (random) => ['ZADD', key('z', random), random.below(9), `m${random.below(9)}`],
  (random) => ['ZINCRBY', key('z', random), '0.3', `m${random.below(9)}`],
  (random) => ['ZPOPMIN', key('z', random)],
  (random) => ['DEL', key('s', random), key('l', random)],
  (random) => ['UNLINK', key('h', random)],
  (random) => ['RENAME', key('s', random), key('s', random)],
  (random) => ['COPY', key('h', random), key('h', random), 'REPLACE'],
  (random) => ['COPY', key('s', random), key('s', random), 'DB', 1, 'REPLACE'],
  (random) => ['MOVE', key('s', random), 2],
  () => ['SWAPDB', 1, 2],
];

/** Each of these functions generates one group of related requests for a client that writes. */
const writes: readonly Maker[] = [
  ({ random, unique }) => [random.pick(changes)(random, unique())],
  ({ random, unique }) => [random.pick(changes)(random, unique())],
  ({ random, unique }) => [random.pick(changes)(random, unique())],
  ({ random, unique }) => [
    ['MULTI'],
    ...Array.from({ length: random.below(4) }, () => random.pick(changes)(random, unique())),
    ['EXEC'],
  ],
  ({ unique }) => {
    const value = unique();
    return [['MULTI'], ['SET', 'pair:a', value], ['SET', 'pair:b', value], ['EXEC']];
  },
  ({ nowMs, random }) => {
    const untilMs = nowMs + random.below(4000);
    return [['SET', key('until', random), untilMs, 'PXAT', untilMs]];
  },
  ({ random, unique }) => [
    ['SET', key('w', random), unique()],
    ['WAIT', 1 + random.below(3), random.pick([1, 50, 1500])],
  ],
  ({ random, unique }) => {
    const value = unique();
    const key = `own:${value.slice(0, value.indexOf('.'))}`;
    const timeoutMs = random.pick([1, 300, 1500]);
    return [
      ['SET', key, value],
      ['WAITAOF', random.below(2), random.below(3), timeoutMs],
    ];
  },
  ({ random, unique }) => [['RPUSH', key('queue', random), unique()]],
  ({ random }) => [['BLPOP', key('queue', random), random.pick(['0.05', '0.5', '3'])]],
  ({ random, unique }) => [
    ['SELECT', random.below(3)],
    ['SET', 'here', unique()],
  ],
];

const indirectWrites: readonly Maker[] = [
  ...writes,
  ({ random, unique }) => [undeclared(random.pick(changes)(random, unique()))],
  ({ random, unique }) => [undeclared(random.pick(changes)(random, unique()), 'declared')],
  ({ random }) => [blockingMove(key('l', random), key('l', random))],
];

const reads: readonly Maker[] = [
  () => [['MGET', 'pair:a', 'pair:b']],
  ({ random }) => [['GET', key('until', random)]],
  ({ random }) => [['GET', key('s', random)]],
  ({ random }) => [['SMEMBERS', key('t', random)]],
];

/** Returns the next group of related requests for a writer or a reader. */
export function requestSourceOf(requestSource: RequestSource, isWriter: boolean): readonly Words[] {
  const { hasIndirectWrites, random } = requestSource;
  const allWrites = hasIndirectWrites ? indirectWrites : writes;
  return random.pick(isWriter && random.chance(0.85) ? allWrites : reads)(requestSource);
}

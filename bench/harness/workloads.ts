/**
 * The throughput workloads: command, pipeline depth, target and initial data. All use 50
 * connections, 64-byte values and a million keys, members or fields (`redis-benchmark -c 50 -d 64
 * -r 1000000`), with the same commands as redis-benchmark.
 *
 * For write commands, the servers are flushed and reloaded before every run. For read commands, the
 * data is loaded once.
 */
import type { BatchSource } from './closed-loop.ts';
import type { Command, CommandStream } from './commands.ts';
import { type Mix, mixes } from './mixes.ts';

export interface Workload {
  /** The label in the report. `--rows` selects by this name and the pipeline depth: `get@16`. */
  readonly name: string;
  readonly pipeline: number;
  /** The minimum ratio of Starling's requests per second to Redis's. */
  readonly target: number;
  readonly requests: number;
  /**
   * Multiplier for the number of runs on each server. Many short runs are less affected by changes
   * in machine load than a few long ones.
   */
  readonly pairsTimes: number;
  /**
   * The number of warm-up requests. Options that shorten the runs, such as `--quick`, do not reduce
   * it, because the runs would then measure unoptimized code.
   */
  readonly warmUp: number;
  readonly command: Command;
  /**
   * The load generator: `benchmark` is redis-benchmark, and `loop` is our own closed-loop client,
   * which is never the bottleneck.
   */
  readonly client: 'benchmark' | 'loop';
  /**
   * The number of lines in each reply. If this is not set, the client sends `command` once and
   * expects every reply to be as long as that sample reply. Set this if replies vary in length, or
   * if the extra command would change the data. 'any' means that the line count varies too.
   */
  readonly replyLines?: number | 'any';
  /**
   * If set, the closed-loop client replaces the range in `command` with ranges of this length that
   * start at random ranks.
   */
  readonly rangeLength?: number;
  /**
   * If set, this mixed workload is sent. `command` then runs only once, as a check before the
   * warm-up.
   */
  readonly mix?: Mix;
  /**
   * If set, generates the requests of each connection. `command` then runs only once, as a check
   * before the warm-up.
   */
  readonly batches?: (pipeline: number, connection: number) => BatchSource;
  readonly isRead: boolean;
  /** Returns the commands that load the data needed for `requests` requests. */
  readonly load: (requests: number) => readonly CommandStream[];
}

export const connections = 50;
export const valueBytes = 64;
export const keyCount = 1_000_000;

const value = 'x'.repeat(valueBytes);
const empty = (): readonly CommandStream[] => [];

function filled(command: Command, count: number): () => readonly CommandStream[] {
  return () => [{ command, count }];
}

/** Returns a `load` function that adds one element per request, for workloads that pop elements. */
function perRequest(command: Command): (requests: number) => readonly CommandStream[] {
  return (requests) => [{ command, count: requests }];
}

type Content = Pick<
  Workload,
  'batches' | 'command' | 'isRead' | 'load' | 'mix' | 'name' | 'replyLines'
>;

export function writes(name: string, command: Command): Content {
  return { name, command, isRead: false, load: empty, replyLines: 1 };
}

function pops(name: string, command: Command, fill: Command, replyLines = 2): Content {
  return { name, command, isRead: false, load: perRequest(fill), replyLines };
}

export function reads(name: string, command: Command, fill: Command, count: number): Content {
  return { name, command, isRead: true, load: filled(fill, count) };
}

const setEach = ['SET', 'key:__each_int__', value];
const pushEach = ['RPUSH', 'mylist', value];
const memberEach = ['SADD', 'myset', 'element:__each_int__'];
const fieldEach = ['HSET', 'myhash', 'element:__each_int__', value];
const scoreEach = ['ZADD', 'myzset', '__rand_int__', 'element:__each_int__'];
const tenPairs = Array.from({ length: 10 }, () => ['key:__rand_int__', value]).flat();

const get = reads('GET', ['GET', 'key:__rand_int__'], setEach, keyCount);
const set = writes('SET', ['SET', 'key:__rand_int__', value]);
const incr = writes('INCR', ['INCR', 'counter:__rand_int__']);
const lpush = writes('LPUSH', ['LPUSH', 'mylist', value]);
const rpush = writes('RPUSH', ['RPUSH', 'mylist', value]);
const lpop = pops('LPOP', ['LPOP', 'mylist'], pushEach);
const rpop = pops('RPOP', ['RPOP', 'mylist'], pushEach);
const sadd = writes('SADD', ['SADD', 'myset', 'element:__rand_int__']);
const spop = pops('SPOP', ['SPOP', 'myset'], memberEach);
const hset = writes('HSET', ['HSET', 'myhash', 'element:__rand_int__', value]);
const zadd = writes('ZADD', ['ZADD', 'myzset', '__rand_int__', 'element:__rand_int__']);
const zpopmin = pops('ZPOPMIN', ['ZPOPMIN', 'myzset'], scoreEach, 5);
const mset = writes('MSET (10)', ['MSET', ...tenPairs]);

function lrange(count: number): Content {
  const command = ['LRANGE', 'mylist', '0', String(count - 1)];
  return reads(`LRANGE_${count}`, command, pushEach, 1000);
}

const hgetall = reads('HGETALL of 100', ['HGETALL', 'myhash'], fieldEach, 100);
const smembers = reads('SMEMBERS of 100', ['SMEMBERS', 'myset'], memberEach, 100);
const zrank = {
  ...reads('ZRANK deep', ['ZRANK', 'myzset', 'element:__rand_int__'], scoreEach, keyCount),
  replyLines: 1,
};
const zrange = {
  ...reads('ZRANGE of 10 deep', ['ZRANGE', 'myzset', '500000', '500009'], scoreEach, keyCount),
  rangeLength: 10,
};

export interface Depth {
  readonly pipeline: number;
  readonly target: number;
  readonly requests: number;
  readonly pairsTimes?: number;
}

const warmUpMax = 800_000;

export function at(depth: Depth, contents: readonly Content[]): Workload[] {
  const { pairsTimes = 1 } = depth;
  const warmUp = Math.min(depth.requests * pairsTimes, warmUpMax);
  return contents.map((content) => ({ client: 'loop', pairsTimes, ...depth, warmUp, ...content }));
}

/**
 * Without pipelining, the servers are nearly equally fast. A difference of a few percent in
 * throughput decides whether the target is met, so these workloads get more runs.
 */
const alone: Depth = { pipeline: 1, target: 0.97, requests: 24_000, pairsTimes: 3 };
const batched: Depth = { pipeline: 16, target: 1.35, requests: 1_600_000 };
const deep: Depth = { pipeline: 100, target: 1.6, requests: 2_000_000 };
const batchedWrites: Depth = { pipeline: 16, target: 1.1, requests: 400_000 };
const ranks: Depth = { pipeline: 16, target: 1.5, requests: 300_000 };

/** Workloads with replies of 100 or more elements, which need fewer requests. */
function replies(requests: number, contents: readonly Content[]): Workload[] {
  const depth = { target: 1.2, requests };
  return [...at({ ...depth, pipeline: 1 }, contents), ...at({ ...depth, pipeline: 16 }, contents)];
}

/**
 * The mixed workloads create their own data during the warm-up. They have no load step, and are
 * marked as reads so that the data is not flushed between runs.
 */
const mixedTraffic: readonly Content[] = mixes.map((mix) => ({
  name: mix.name,
  command: ['PING'],
  mix,
  isRead: true,
  load: empty,
}));
const mixedAlone: Depth = { pipeline: 1, target: 0.85, requests: 60_000 };
const mixedBatched: Depth = { pipeline: 16, target: 1.2, requests: 400_000 };

/** The minimum number of requests in a run. Shorter runs cannot be timed accurately. */
const requestsMin = 15_000;

export function shareOf(requests: number, share: number): number {
  return Math.max(requestsMin, Math.ceil(requests * share));
}

export const workloads: readonly Workload[] = [
  ...at(mixedAlone, mixedTraffic),
  ...at(mixedBatched, mixedTraffic),
  ...at(alone, [get, set, incr, lpush, rpop, sadd, hset, zadd]),
  ...at({ ...alone, requests: 15_000 }, [mset]),
  ...at(batched, [get, set, incr]),
  ...at(deep, [get, set, incr]),
  ...at(batchedWrites, [lpush, rpush, lpop, rpop, sadd, spop, hset, zadd, zpopmin]),
  ...at({ ...batchedWrites, requests: 70_000 }, [mset]),
  ...replies(40_000, [lrange(100), hgetall, smembers]),
  ...replies(20_000, [lrange(300)]),
  ...replies(20_000, [lrange(600)]),
  ...at(ranks, [zrank, zrange]),
];

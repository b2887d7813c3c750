/**
 * Application-like mixed workloads: several commands, Zipf-distributed keys, and values from a few
 * bytes to a few kilobytes. The requests are identical in every run and for both servers.
 */
import { encode, randomSequence } from './commands.ts';

export interface Mix {
  readonly name: string;
  /** Commands with their relative weights. */
  readonly shares: readonly (readonly [share: number, make: MakeCommand])[];
}

/**
 * Builds a command for the key with the number `key`. Lower numbers occur more often. `size` is the
 * value size, which is always the same for a given key.
 */
type MakeCommand = (key: number, size: number, random: () => number) => readonly string[];

const keys = 100_000;
/**
 * The number of requests that are generated and then sent in a cycle. There are enough that the
 * repetition does not affect the results.
 */
const requests = 60_000;
const randomBelow = 1_000_000;
const sizeMin = 20;
const sizeMax = 4000;
const letters = 'v'.repeat(sizeMax);

const get: MakeCommand = (key) => ['GET', `page:${key}`];
const set: MakeCommand = (key, size) => ['SET', `page:${key}`, letters.slice(0, size), 'EX', '900'];
const getSession: MakeCommand = (key) => ['GET', `session:${key}`];
const setSession: MakeCommand = (key, size) => [
  'SET',
  `session:${key}`,
  letters.slice(0, 200 + (size % 800)),
  'EX',
  '1800',
];
const touchSession: MakeCommand = (key) => ['EXPIRE', `session:${key}`, '1800'];
const user = (key: number): string => `user:${key}`;
const field = (random: () => number): string => `field:${random() % 12}`;

export const mixes: readonly Mix[] = [
  {
    name: 'Cache mix',
    shares: [
      [80, get],
      [16, set],
      [2, (key) => ['DEL', `page:${key}`]],
      [2, (key) => ['EXPIRE', `page:${key}`, '900']],
    ],
  },
  {
    name: 'Web mix',
    shares: [
      [28, get],
      [10, set],
      [14, (key) => ['HGETALL', user(key)]],
      [8, (key, size, random) => ['HSET', user(key), field(random), letters.slice(0, size % 100)]],
      [6, (key) => ['HINCRBY', user(key), 'visits', '1']],
      [6, (key, _, random) => ['ZADD', `board:${key % 100}`, `${random()}`, user(random() % 500)]],
      [8, (key) => ['ZREVRANGE', `board:${key % 100}`, '0', '9', 'WITHSCORES']],
      [5, (key, size) => ['LPUSH', `feed:${key}`, letters.slice(0, size % 200)]],
      [4, (key) => ['LTRIM', `feed:${key}`, '0', '49']],
      [6, (key) => ['LRANGE', `feed:${key}`, '0', '9']],
      [3, (key, _, random) => ['SADD', `tags:${key}`, `tag:${random() % 40}`]],
      [2, (key) => ['EXPIRE', `feed:${key}`, '3600']],
    ],
  },
  {
    name: 'Session mix',
    shares: [
      [64, getSession],
      [26, setSession],
      [10, touchSession],
    ],
  },
];

/** Returns a function that gives the next command of the mix on each call. */
export function commandsOf(mix: Mix): () => readonly string[] {
  const random = randomSequence();
  const total = mix.shares.reduce((sum, [share]) => sum + share, 0);
  const pick = zipf(keys, random);
  return () => {
    const key = pick();
    return choose(mix, random() % total)(key, sizeOf(key), random);
  };
}

/** The encoded requests of a mix, concatenated. */
export class MixedRequests {
  readonly bytes: Buffer;
  /** The offset of each request, followed by the end of the last. */
  readonly starts: Int32Array;

  constructor(mix: Mix) {
    const next = commandsOf(mix);
    const pieces: string[] = [];
    this.starts = new Int32Array(requests + 1);
    for (let i = 0; i < requests; i++) {
      const piece = encode(next());
      pieces.push(piece);
      this.starts[i + 1] = this.starts[i] + piece.length;
    }
    this.bytes = Buffer.from(pieces.join(''), 'latin1');
  }

  /**
   * Returns a function that gives the next `pipeline` requests of the cycle on each call. The first
   * batch starts at request number `from`.
   */
  batches(pipeline: number, from: number): () => Buffer {
    const last = requests - pipeline;
    let at = from % last;
    return () => {
      const batch = this.bytes.subarray(this.starts[at], this.starts[at + pipeline]);
      at = at + pipeline > last ? 0 : at + pipeline;
      return batch;
    };
  }
}

function choose({ shares }: Mix, at: number): MakeCommand {
  let left = at;
  for (const [share, make] of shares) {
    if (left < share) return make;
    left -= share;
  }
  return shares[0][1];
}

/** Returns a key's value size, from a log-uniform distribution. */
function sizeOf(key: number): number {
  const place = (Math.imul(key + 1, 2_654_435_761) >>> 0) / 2 ** 32;
  return Math.floor(sizeMin * (sizeMax / sizeMin) ** place);
}

/** Returns a generator of numbers below `count`, where the nth has weight 1/n^0.99. */
export function zipf(count: number, random: () => number): () => number {
  const sums = new Float64Array(count);
  let sum = 0;
  for (let i = 0; i < count; i++) {
    sum += 1 / (i + 1) ** 0.99;
    sums[i] = sum;
  }
  return () => {
    const wanted = (random() / randomBelow) * sum;
    let low = 0;
    let high = count - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sums[middle] <= wanted) low = middle + 1;
      else high = middle;
    }
    return low;
  };
}

/** Helpers for the commands that return random members of a collection. */
import type { Prng } from '../../common/base/prng.ts';
import type { Args } from '../engine/args.ts';
import { fail } from '../engine/reply-error.ts';

const int64Min = -(2n ** 63n);

/**
 * If more than 1/3 of the members are wanted, they are sampled in one scan. Otherwise members are
 * drawn at random until enough distinct ones are found. Redis calls this constant
 * HRANDFIELD_SUB_STRATEGY_MUL.
 */
const walkShare = 3;

/** Parses a signed 64-bit count. A count whose magnitude exceeds 2^53 is rounded. */
export function randomCount(args: Args, index: number): number {
  const count = args.safeInteger(index);
  if (!Number.isNaN(count)) return count;
  const exact = args.int64(index);
  if (exact === int64Min) {
    fail(`ERR value is out of range, value must between ${int64Min + 1n} and ${-int64Min - 1n}`);
  }
  return Number(exact);
}

/** Returns true if a scan is the faster way to choose `count` distinct members out of `size`. */
export function isWorthWalk(count: number, size: number): boolean {
  return count * walkShare > size;
}

/**
 * Chooses `wanted` out of `left` members by selection sampling, which makes every subset of that
 * size equally likely. Call `takes` once per member, in scan order.
 */
export class Sampling {
  #wanted: number;
  #left: number;
  readonly #prng: Prng;

  constructor(prng: Prng, wanted: number, left: number) {
    this.#prng = prng;
    this.#wanted = wanted;
    this.#left = left;
  }

  takes(): boolean {
    const takes = this.#prng.below(this.#left) < this.#wanted;
    this.#left--;
    if (takes) this.#wanted--;
    return takes;
  }
}

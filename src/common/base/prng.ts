/**
 * A seeded pseudo-random number generator. The same seed gives the same sequence on every machine
 * and version, so runs are reproducible. It must not be used for secrets. The algorithm is sfc32
 * (Chris Doty-Humphrey, PractRand): 32 of its 128 state bits are a counter, so no seed has a short
 * cycle.
 */
import { assert } from './assert.ts';

const twoTo32 = 0x1_0000_0000;

/** Scrambles a seed with the MurmurHash3 finalizer, so that similar seeds give unrelated states. */
function scramble(value: number): number {
  let mixed = value;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

export class Prng {
  #a: number;
  #b: number;
  #c: number;
  #counter: number;

  /** `seed` is any safe integer. All 53 bits are used. */
  constructor(seed: number) {
    assert(Number.isSafeInteger(seed), 'prng: a seed is a safe integer');
    const low = seed | 0;
    const high = Math.floor(seed / twoTo32) | 0;
    this.#a = scramble(low + 0x9e3779b9);
    this.#b = scramble(high + 0x3c6ef372);
    this.#c = scramble(low ^ high ^ 0x7f4a7c15);
    this.#counter = 1;
    for (let i = 0; i < 15; i++) this.next32();
  }

  /** Uniform in 0 … 2^32 - 1. */
  next32(): number {
    const result = (this.#a + this.#b + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + result) | 0;
    return result >>> 0;
  }

  /**
   * Returns a uniformly distributed integer from 0 to `bound - 1`, without modulo bias. `bound`
   * must be from 1 to 2^53.
   */
  below(bound: number): number {
    assert(bound >= 1 && bound <= 2 ** 53, 'prng: a bound is in the range 1 … 2^53');
    return bound <= twoTo32 ? this.#belowWord(bound) : this.#belowWide(bound);
  }

  #belowWord(bound: number): number {
    // Rejection sampling: values at or above the last multiple of `bound` are redrawn.
    for (;;) {
      const drawn = this.next32();
      // For numbers above 2^31, `%` would call a slow library function.
      const multiple = Math.floor(drawn / bound) * bound;
      // `>>> 0` converts the double to V8's small integer representation.
      if (multiple + bound <= twoTo32) return (drawn - multiple) >>> 0;
    }
  }

  #belowWide(bound: number): number {
    const limit = 2 ** 53 - (2 ** 53 % bound);
    for (;;) {
      const drawn = this.#next53();
      if (drawn < limit) return drawn % bound;
    }
  }

  #next53(): number {
    const high = this.next32() >>> 11;
    return high * twoTo32 + this.next32();
  }

  /** Uniform in [0, 1), a multiple of 2^-53. */
  float(): number {
    return this.#next53() / 2 ** 53;
  }

  /** Returns true with the given probability. */
  chance(probability: number): boolean {
    return this.float() < probability;
  }

  /** Returns one of the items, each with the same probability. */
  pick<const Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)];
  }

  bytes(count: number): Uint8Array {
    const drawn = new Uint8Array(count);
    for (let at = 0; at < count; at++) drawn[at] = this.next32() >>> 24;
    return drawn;
  }

  /** Returns an independent generator, whose use does not affect this one's sequence. */
  fork(): Prng {
    return new Prng(this.#next53());
  }
}

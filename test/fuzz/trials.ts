/**
 * Feeds a fuzz target with mutations of valid inputs. Each input is generated with its number as
 * the seed, so it can be reproduced. A failing input is written to `test/fuzz/inputs`.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Prng } from '../../src/common/base/prng.ts';
import { mutated } from './mutation.ts';
import type { Target } from './target.ts';

export const inputs = join(import.meta.dirname, 'inputs');

/** The number of consecutive inputs that are derived from the same pair of valid inputs. */
const family = 20;
/** The CPU time limit for one input. All inputs are small. */
const secondsMax = 2;

export class Trials {
  /** The number of inputs that the target accepted. */
  accepted = 0;
  /** The number of the next input. */
  number: number;
  readonly #target: Target;
  #good: readonly [Uint8Array, Uint8Array] | undefined;

  constructor(target: Target, first: number) {
    this.#target = target;
    this.number = first;
  }

  next(): void {
    const number = this.number++;
    const random = new Prng(number);
    if (this.#good === undefined || number % family === 0) this.#good = this.#make(number);
    const bytes = mutated(this.#good[0], this.#good[1], random);
    try {
      if (readInTime(this.#target, bytes)) this.accepted++;
    } catch (error) {
      writeFileSync(join(inputs, `${this.#target.name}-${number}`), bytes);
      throw error;
    }
  }

  #make(number: number): readonly [Uint8Array, Uint8Array] {
    const random = new Prng(number - (number % family));
    return [this.#target.make(random), this.#target.make(random)];
  }
}

/** Processes an input deterministically and enforces the time limit. */
export function readInTime(target: Target, bytes: Uint8Array): boolean {
  const before = process.cpuUsage();
  const isAccepted = target.read(bytes, new Prng(bytes.length));
  const { system, user } = process.cpuUsage(before);
  assert.ok((system + user) / 1e6 < secondsMax, `${target.name}: it takes too long`);
  return isAccepted;
}

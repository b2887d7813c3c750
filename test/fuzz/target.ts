/** The interface of a fuzz target. */
import type { Prng } from '../../src/common/base/prng.ts';

export interface Target {
  readonly name: string;
  /** Returns a valid input. */
  make(random: Prng): Uint8Array;
  /** Processes an input and returns true if it was accepted. Throws if an invariant is violated. */
  read(bytes: Uint8Array, random: Prng): boolean;
}

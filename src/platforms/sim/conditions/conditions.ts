/** Properties of the network, the disks and DNS that last for a whole run, unlike faults. */
import type { Prng } from '../../../common/base/prng.ts';

export interface Conditions {
  /** Between any two machines, unless one of them `isNearby`. */
  readonly roundTripMs: number;
  /** Of each direction between two machines. Their connections share it. */
  readonly megabitsPerSecond: number;
  /** An fsync takes between 3/4 of this time and all of it. */
  readonly syncMs: number;
  readonly lookupMs: number;
  /** The share of lookups that fail with a temporary error. */
  readonly lookupFailureShare: number;
}

/** One data center in good health. */
export const goodConditions: Conditions = {
  roundTripMs: 1,
  megabitsPerSecond: 1000,
  syncMs: 2,
  lookupMs: 1,
  lookupFailureShare: 0,
};

export function drawConditions(random: Prng): Conditions {
  const upTo = (most: number): number => random.pick([1, 1 + random.below(most), most]);
  return {
    roundTripMs: upTo(300),
    megabitsPerSecond: random.pick([10, 100, 1000]),
    syncMs: upTo(500),
    lookupMs: upTo(3000),
    lookupFailureShare: random.pick([0, 0.2]),
  };
}

export function bytesPerMs({ megabitsPerSecond }: Conditions): number {
  return megabitsPerSecond * 125;
}

/**
 * The exponential decay of HeavyKeeper, the algorithm behind top-k sketches. Each bucket counts one
 * item. When a different item hashes to the bucket, the bucket's count c is decremented with
 * probability decay^c.
 *
 * Each such attempt to decrement is a trial, and it is a success if the count is decremented.
 * Adding an item with an increment of n amounts to n trials. Instead of running each trial, the
 * code draws the number of trials until the next success from a geometric distribution.
 */
import { exp, expm1, log, log1p } from '../../../common/base/portable-math/logarithms.ts';

/**
 * After this many successes, the remaining trials are replaced by their expected result, which is
 * computed in one step.
 */
const drawsMax = 64;

/**
 * Returns the bucket's count after `trials` trials. If the count reaches 0, the new item takes over
 * the bucket. In that case the result is the new item's initial count, negated. `random` must
 * return a number in (0, 1).
 */
export function decayed(
  count: number,
  trials: number,
  decay: number,
  random: () => number,
): number {
  if (decay === 1) return trials < count ? count - trials : count - trials - 1;
  const logDecay = log(decay);
  let current = count;
  let left = trials;
  for (let draws = 0; draws < drawsMax; draws++) {
    const chance = exp(current * logDecay);
    const failures = Math.floor(log(random()) / log1p(-chance));
    if (failures >= left) return current;
    left -= failures;
    if (--current === 0) return -left;
    if (--left === 0) return current;
  }
  // Going from c to 0 takes (decay^-c - 1) / (1 - decay) trials on average.
  const beyond = expm1(-current * logDecay) / (1 - decay) - left;
  if (beyond <= 0) return Math.ceil(beyond) - 1;
  return Math.min(current, Math.ceil(log1p(beyond * (1 - decay)) / -logDecay));
}

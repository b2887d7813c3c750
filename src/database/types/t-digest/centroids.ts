/**
 * A merging t-digest (Dunning and Ertl, 2019), as a working copy on the JavaScript heap that lasts
 * for one command. A centroid summarizes adjacent observations by their mean and their count, which
 * is called its weight. Weights are small near both ends of the distribution, so extreme quantiles
 * are the most accurate.
 *
 * (1) The centroids are sorted by their means, which lie between `min` and `max`.
 * (2) The number of centroids does not exceed `capacityOf(compression)`, because no server could
 *     load the digest otherwise.
 */
import { log } from '../../../common/base/portable-math/logarithms.ts';

/**
 * The number of centroids for which Redis allocates room. The RDB encoding includes this number.
 */
export function capacityOf(compression: number): number {
  return 6 * compression + 10;
}

export class Centroids {
  readonly compression: number;
  means: number[] = [];
  weights: number[] = [];
  /** The sum of the weights. */
  total = 0;
  min = Number.MAX_VALUE;
  max = -Number.MAX_VALUE;
  /** The number of merge passes so far. TDIGEST.INFO reports it as `Total compressions`. */
  passes = 0;

  constructor(compression: number) {
    this.compression = compression;
  }

  /**
   * Adds finite observations in batches. A batch has as many observations as Redis would buffer.
   * Reorders `values`.
   */
  addValues(values: Float64Array): void {
    for (let from = 0; from < values.length;) {
      const room = Math.max(capacityOf(this.compression) - 1 - this.means.length, this.compression);
      const means = Array.from(values.subarray(from, from + room).sort());
      const [min, max] = [means[0], means[means.length - 1]];
      this.merge({ means, weights: means.map(() => 1), total: means.length, min, max });
      from += room;
    }
  }

  merge(other: Pick<Centroids, 'max' | 'means' | 'min' | 'total' | 'weights'>): void {
    if (other.total === 0) return;
    const total = this.total + other.total;
    this.total = total;
    this.min = Math.min(this.min, other.min);
    this.max = Math.max(this.max, other.max);
    // Stop counting at the largest value that the RDB reader accepts. A digest that was loaded from
    // a file can already have that value.
    if (this.passes < Number.MAX_SAFE_INTEGER) this.passes++;
    let scale = this.compression / (2 * Math.PI * total * log(total));
    this.#join(other, scale);
    // A low compression with very many observations can violate invariant (2), so join again with
    // larger centroids. Skip this if the total is not a safe integer, because the command then
    // fails with an overflow error.
    while (this.means.length >= capacityOf(this.compression) && Number.isSafeInteger(total)) {
      scale /= 2;
      this.#join({ means: [], weights: [] }, scale);
    }
  }

  /**
   * Walks both sorted lists and joins each centroid to its predecessor if the size limit allows. A
   * lower `scale` allows larger centroids.
   */
  #join(other: Pick<Centroids, 'means' | 'weights'>, scale: number): void {
    const { total } = this;
    const means: number[] = [];
    const weights: number[] = [];
    let before = 0;
    for (let own = 0, added = 0; own < this.means.length || added < other.means.length;) {
      const isOwn =
        added === other.means.length ||
        (own < this.means.length && this.means[own] <= other.means[added]);
      const mean = isOwn ? this.means[own] : other.means[added];
      const weight = isOwn ? this.weights[own++] : other.weights[added++];
      const last = means.length - 1;
      if (last >= 0) {
        const joined = weights[last] + weight;
        const low = before / total;
        const high = (before + joined) / total;
        if (joined * scale <= Math.min(low * (1 - low), high * (1 - high))) {
          means[last] = between(means[last], mean, weight / joined);
          weights[last] = joined;
          continue;
        }
        before += weights[last];
      }
      means.push(mean);
      weights.push(weight);
    }
    this.means = means;
    this.weights = weights;
  }
}

/** Interpolates from `low` to `high`, even if their difference overflows. */
export function between(low: number, high: number, fraction: number): number {
  const span = high - low;
  const value = Number.isFinite(span)
    ? low + span * fraction
    : low * (1 - fraction) + high * fraction;
  return Math.max(low, Math.min(value, high));
}

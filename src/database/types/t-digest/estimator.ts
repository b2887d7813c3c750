/**
 * Answers queries about a t-digest that is not empty. The estimates assume that half of a
 * centroid's observations lie on each side of its mean, spread evenly toward the neighboring
 * centroid. A centroid of weight 1 is an exact observation and is not spread. The minimum and the
 * maximum are also treated as exact observations.
 */
import { between, type Centroids } from './centroids.ts';

export class Estimator {
  readonly #digest: Centroids;
  /**
   * Element i is the total weight of the centroids before centroid i. The last element is the total
   * weight of all centroids.
   */
  readonly #before = [0];

  constructor(digest: Centroids) {
    this.#digest = digest;
    for (const [i, weight] of digest.weights.entries()) this.#before.push(this.#before[i] + weight);
  }

  /** The value that has `rank` observations below it. */
  valueAt(rank: number): number {
    const { max, means, min, total, weights } = this.#digest;
    if (rank < 1) return min;
    if (rank > total - 1) return max;
    const right = this.#count((i) => this.#middle(i) <= rank);
    const left = right - 1;
    if (right === 0) return between(min, means[0], (rank - 1) / (weights[0] / 2 - 1));
    if (right === means.length) {
      if (weights[left] <= 2) return max;
      return between(means[left], max, (rank - this.#middle(left)) / (weights[left] / 2 - 1));
    }
    const [from, to] = this.#spread(left);
    if (rank < from) return means[left];
    if (rank >= to) return means[right];
    return between(means[left], means[right], (rank - from) / (to - from));
  }

  /** The number of observations below `value`, plus half of those equal to it. */
  rankOf(value: number): number {
    const { max, means, min, total, weights } = this.#digest;
    if (value < min) return 0;
    if (value > max) return total;
    const right = this.#count((i) => means[i] < value);
    const left = right - 1;
    if (means[right] === value) {
      return (this.#before[right] + this.#before[this.#count((i) => means[i] <= value)]) / 2;
    }
    if (right === 0) {
      return value === min ? 0.5 : 1 + fractionOf(value, min, means[0]) * (weights[0] / 2 - 1);
    }
    if (right === means.length) {
      if (value === max) return total - 0.5;
      return this.#middle(left) + fractionOf(value, means[left], max) * (weights[left] / 2 - 1);
    }
    const [from, to] = this.#spread(left);
    return from + (to - from) * fractionOf(value, means[left], means[right]);
  }

  /**
   * The mean of the observations between two quantiles. The range is widened to whole observations
   * at both ends.
   */
  trimmedMean(low: number, high: number): number {
    const { means, total } = this.#digest;
    const [from, to] = [Math.floor(total * low), Math.ceil(total * high)];
    const included = (i: number): number =>
      Math.max(0, Math.min(to, this.#before[i + 1]) - Math.max(from, this.#before[i]));
    const sum = means.reduce((partial, mean, i) => partial + mean * included(i), 0);
    if (Number.isFinite(sum)) return sum / (to - from);
    return means.reduce((partial, mean, i) => partial + mean * (included(i) / (to - from)), 0);
  }

  #middle(index: number): number {
    return this.#before[index] + this.#digest.weights[index] / 2;
  }

  /**
   * The range of ranks over which the estimated value rises from the mean of centroid `left` to the
   * mean of the next centroid.
   */
  #spread(left: number): [from: number, to: number] {
    const { weights } = this.#digest;
    const border = this.#before[left + 1];
    return [
      weights[left] === 1 ? border : this.#middle(left),
      weights[left + 1] === 1 ? border : this.#middle(left + 1),
    ];
  }

  /** The number of leading centroids that satisfy `isBefore`, by binary search. */
  #count(isBefore: (index: number) => boolean): number {
    let low = 0;
    for (let high = this.#digest.means.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (isBefore(middle)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * The position of `value` between `low` and `high`, as a fraction. The result is correct even if
 * `high - low` overflows.
 */
function fractionOf(value: number, low: number, high: number): number {
  if (Number.isFinite(high - low)) return (value - low) / (high - low);
  return (value / 2 - low / 2) / (high / 2 - low / 2);
}

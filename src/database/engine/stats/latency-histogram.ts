/**
 * Per-command latency histograms. Each is an HDR histogram with two significant digits from 1 ns to
 * 1 s, as in Redis, so that the percentiles match.
 *
 *   value                  width of a bucket    first bucket
 *   [0, 256)               1                    0
 *   [256, 512)             2                    256
 *   [256 << k, 512 << k)   2 << k               256 + 128 * k
 *
 * `lowestOf` and `highestOf` return the lowest and highest values that fall into a bucket.
 */
import { emptySlots } from '../../../common/base/shapes.ts';

const valueMax = 1_000_000_000;
const nsPerUs = 1000;
const halfBits = 7;
const half = 1 << halfBits;
const full = half << 1;
const buckets = 24 * half;
const groupBits = 6;
/**
 * The first threshold of `distribution`, in nanoseconds. Each further threshold is twice the
 * previous one.
 */
const levelMin = 1024;

export class LatencyHistogram {
  readonly #counts = new Float64Array(buckets);
  /** The sums of 64 buckets each, with which INFO finds a percentile in about 50 steps. */
  readonly #groups = new Float64Array(buckets >> groupBits);
  #total = 0;

  get total(): number {
    return this.#total;
  }

  /** Records `calls` calls of `us` microseconds each. @hot bench/micro/latency-histogram.ts */
  record(us: number, calls: number): void {
    const ns = us * nsPerUs;
    const value = ns > valueMax ? valueMax : ns < 1 ? 1 : ns | 0;
    const shift = 24 - Math.clz32(value | (full - 1));
    this.#add((shift << halfBits) + (value >>> shift), calls);
  }

  #add(bucket: number, calls: number): void {
    this.#counts[bucket] += calls;
    this.#groups[bucket >> groupBits] += calls;
    this.#total += calls;
  }

  /**
   * Sets this histogram to `now` minus `before`. Counts are clamped at 0, because the statistics
   * might have been reset in between.
   */
  differ(now: LatencyHistogram, before: LatencyHistogram): void {
    for (let i = 0; i < buckets; i++) {
      this.#add(i, Math.max(0, now.#counts[i] - before.#counts[i]) - this.#counts[i]);
    }
  }

  /** Sets this histogram to the sum of the others. */
  sum(all: Iterable<LatencyHistogram | undefined>): void {
    this.#counts.fill(0);
    this.#groups.fill(0);
    this.#total = 0;
    for (const one of all) {
      if (one === undefined) continue;
      for (let i = 0; i < buckets; i++) this.#counts[i] += one.#counts[i];
      for (let i = 0; i < this.#groups.length; i++) this.#groups[i] += one.#groups[i];
      this.#total += one.#total;
    }
  }

  /** Returns the upper bound, in microseconds, of the bucket that contains the percentile. */
  percentileUs(percentile: number): number {
    const share = Math.min(percentile, 100) / 100;
    const wanted = Math.max(1, Math.floor(share * this.#total + 0.5));
    let count = 0;
    const groups = this.#groups;
    let group = 0;
    while (group < groups.length && count + groups[group] < wanted) count += groups[group++];
    for (let i = group << groupBits; i < buckets; i++) {
      count += this.#counts[i];
      if (count < wanted) continue;
      return (percentile === 0 ? lowestOf(i) : highestOf(i)) / nsPerUs;
    }
    return 0;
  }

  /**
   * Returns, for each limit, the number of calls that took at most that long. `limits` are in
   * microseconds, in ascending order.
   */
  atMost(limits: readonly number[]): number[] {
    let at = 0;
    let count = 0;
    return limits.map((us) => {
      for (; at < buckets && highestOf(at) <= us * nsPerUs; at++) count += this.#counts[at];
      return count;
    });
  }

  /** Returns pairs of microseconds and cumulative call counts, at thresholds that double. */
  distribution(): (readonly [us: number, calls: number])[] {
    const pairs: (readonly [number, number])[] = [];
    let level = levelMin;
    let count = 0;
    let reported = 0;
    for (let i = 0; i < buckets && reported < this.#total; i++) {
      count += this.#counts[i];
      if (lowestOf(i) < level && i < buckets - 1) continue;
      if (count > reported) pairs.push([Math.floor(highestOf(i) / nsPerUs), count]);
      reported = count;
      level *= 2;
    }
    return pairs;
  }
}

/** One histogram for each command that has run, indexed by command id. */
export class LatencyHistograms {
  #byId: (LatencyHistogram | undefined)[];

  constructor(commands: number) {
    this.#byId = emptySlots(commands);
  }

  record(id: number, us: number, calls: number): void {
    const histogram = this.#byId[id];
    if (histogram !== undefined) histogram.record(us, calls);
    else this.#begin(id, us, calls);
  }

  of(id: number): LatencyHistogram | undefined {
    return this.#byId[id];
  }

  all(): Iterable<LatencyHistogram | undefined> {
    return this.#byId;
  }

  reset(): void {
    this.#byId = emptySlots(this.#byId.length);
  }

  #begin(id: number, us: number, calls: number): void {
    const histogram = new LatencyHistogram();
    histogram.record(us, calls);
    this.#byId[id] = histogram;
  }
}

function shiftOf(bucket: number): number {
  return Math.max(0, (bucket >> halfBits) - 1);
}

function lowestOf(bucket: number): number {
  const shift = shiftOf(bucket);
  return (bucket - (shift << halfBits)) * (1 << shift);
}

function highestOf(bucket: number): number {
  return lowestOf(bucket) + (1 << shiftOf(bucket)) - 1;
}

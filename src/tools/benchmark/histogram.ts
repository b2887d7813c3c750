/**
 * A latency histogram of fixed size. Small values are recorded with a resolution of 8 µs. Larger
 * values are recorded to a configured number of significant digits. The buckets match those of
 * redis-benchmark, so that results are comparable.
 */
const unitBits = 3;
const latencyMaxUs = 3_000_000;

export interface Step {
  /** The percentage of samples that are at most `us`. */
  readonly percentile: number;
  readonly us: number;
  readonly count: number;
}

export class Histogram {
  total = 0;
  #sumUs = 0;
  readonly #counts: Float64Array;
  /** Log2 of the number of buckets between consecutive powers of two. */
  readonly #halfBits: number;

  /** `digits` is the number of significant digits, from 0 to 4. */
  constructor(digits: number) {
    this.#halfBits = Math.ceil(Math.log2(2 * 10 ** digits)) - 1;
    this.#counts = new Float64Array(this.#indexOf(latencyMaxUs) + 1);
  }

  record(us: number): void {
    const value = Math.min(Math.max(Math.trunc(us), 0), latencyMaxUs);
    this.#counts[this.#indexOf(value)]++;
    this.total++;
    this.#sumUs += value;
  }

  reset(): void {
    this.#counts.fill(0);
    this.total = 0;
    this.#sumUs = 0;
  }

  get meanUs(): number {
    return this.total === 0 ? 0 : this.#sumUs / this.total;
  }

  get minUs(): number {
    const first = this.#counts.findIndex((count) => count > 0);
    return first <= 0 ? 0 : this.#greatestOf(first - 1) + 1;
  }

  get maxUs(): number {
    return this.atPercentile(100);
  }

  /** Returns the smallest latency that `percentile` percent of the samples do not exceed. */
  atPercentile(percentile: number): number {
    return this.#reach(Math.max(1, Math.round((percentile / 100) * this.total))).us;
  }

  /** Returns the percentiles 0, 50, 75, 87.5 and so on, up to 100. */
  halvings(): Step[] {
    const steps: Step[] = [];
    for (let rest = 100; this.total > 0; rest /= 2) {
      const percentile = 100 - rest;
      const { us, count } = this.#reach((percentile / 100) * this.total);
      if (count !== steps.at(-1)?.count) steps.push({ percentile, us, count });
      if (count < this.total) continue;
      steps.push({ percentile: 100, us, count });
      break;
    }
    return steps;
  }

  /**
   * Returns the cumulative distribution. Latencies up to 2.1 ms are reported in steps of 0.1 ms,
   * and higher latencies in steps of 1 ms.
   */
  cumulation(): Step[] {
    const steps: Step[] = [];
    let index = 0;
    let count = 0;
    for (let limitUs = 100; count < this.total; limitUs += limitUs <= 2000 ? 100 : 1000) {
      const last = this.#indexOf(Math.min(limitUs, latencyMaxUs));
      for (; index <= last; index++) count += this.#counts[index];
      if (count === (steps.at(-1)?.count ?? -1)) continue;
      steps.push({ percentile: (100 * count) / this.total, us: this.#greatestOf(last), count });
    }
    return steps;
  }

  /** Returns the first bucket at which the cumulative count reaches `wanted`. */
  #reach(wanted: number): { readonly us: number; readonly count: number } {
    let count = 0;
    for (let index = 0; index < this.#counts.length; index++) {
      count += this.#counts[index];
      if (count > 0 && count >= wanted) return { us: this.#greatestOf(index), count };
    }
    return { us: 0, count };
  }

  #indexOf(us: number): number {
    const units = us >> unitBits;
    const half = 1 << this.#halfBits;
    if (units < 2 * half) return units;
    const shift = 31 - Math.clz32(units) - this.#halfBits;
    return half * shift + (units >> shift);
  }

  /** Returns the largest latency in a bucket. */
  #greatestOf(index: number): number {
    const half = 1 << this.#halfBits;
    const shift = Math.max(0, Math.floor(index / half) - 1);
    const units = index - half * shift;
    return ((units + 1) << (shift + unitBits)) - 1;
  }
}

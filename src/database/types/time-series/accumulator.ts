/**
 * Aggregates the samples of one bucket, for range queries, compaction rules and GROUPBY. An
 * accumulator has the same state that Redis stores for a rule in an RDB file. The meaning of the
 * fields `primary` and `secondary` depends on the aggregator:
 *
 *   aggregator               primary                 secondary
 *   min, max, range          maximum                 minimum
 *   sum, first, last         the result
 *   avg                      sum (3)                 1 if the sum overflowed
 *   std.*, var.*             sum                     sum of squares
 *   count*                   the result
 *   twa                      area under the curve    latest value
 *
 * (1) Every aggregator except `countnan` and `countall` ignores NaN samples.
 * (2) "First" and "last" refer to the order in which the samples are added, as in Redis.
 * (3) Once the sum has overflowed, `primary` holds the running mean instead.
 */
import { aggregatorNames } from '../../engine/config/compaction-policy.ts';
import { type Sample, Samples } from './samples.ts';
import { span, type Time } from './time.ts';

export type Aggregator = (typeof aggregatorNames)[number];

export function aggregatorNamed(word: string): Aggregator | undefined {
  return aggregatorNames.find((name) => name === word);
}

/** The aggregates of consecutive samples. Only `samples` includes those whose value is NaN. */
export interface Summary {
  readonly samples: number;
  readonly count: number;
  readonly sum: number;
  readonly squares: number;
  readonly min: number;
  readonly max: number;
  /** The area under the curve from `first` to `last`. */
  readonly area: number;
  readonly first: Sample;
  readonly last: Sample;
}

const single = new Samples();

export class Accumulator {
  aggregator: Aggregator;
  primary = 0;
  secondary = 0;
  /** The number of samples in the bucket, excluding those that the aggregator ignored. */
  count = 0;
  // For `twa` (time-weighted average): the area computed so far extends from `firstTime` to
  // `lastTime`. While `count` is 0, `hasPrevious` is true if a sample precedes the bucket. That
  // sample's timestamp is in `lastTime`, and its value is in `secondary`.
  firstTime: Time = 0;
  lastTime: Time = 0;
  hasPrevious = false;
  /** For `twa`: the start of the bucket, or its end if samples are added in reverse order. */
  entry: Time = 0;

  constructor(aggregator: Aggregator) {
    this.aggregator = aggregator;
    this.reset(0);
  }

  /** Starts a new bucket. The `last` and `twa` aggregators still remember the latest sample. */
  reset(entry: Time): void {
    const { aggregator } = this;
    this.hasPrevious = this.count > 0;
    this.count = 0;
    this.entry = entry;
    if (aggregator === 'last') return;
    const isExtreme = aggregator === 'min' || aggregator === 'max' || aggregator === 'range';
    this.primary = isExtreme ? -Number.MAX_VALUE : 0;
    if (aggregator !== 'twa') this.secondary = isExtreme ? Number.MAX_VALUE : 0;
  }

  /** Adds the samples [from, to). @hot bench/time-series.ts */
  add(samples: Samples, from: number, to: number): void {
    const { values } = samples;
    switch (this.aggregator) {
      case 'min':
      case 'max':
      case 'range':
        this.#addExtremes(values, from, to);
        break;
      case 'avg':
        this.#addToMean(values, from, to);
        break;
      case 'sum':
      case 'std.p':
      case 'std.s':
      case 'var.p':
      case 'var.s':
        this.#addSums(values, from, to);
        break;
      case 'first':
      case 'last':
        this.#addEnds(values, from, to);
        break;
      case 'twa':
        this.#addArea(samples, from, to);
        break;
      default:
        this.#addCounts(values, from, to);
    }
  }

  /**
   * Has the effect of adding the summarized samples, apart from the rounding of sums. Returns false
   * and adds nothing if a sum overflows, because the result then depends on each sample.
   */
  absorb(summary: Summary): boolean {
    const { aggregator } = this;
    const { count, first, last, samples } = summary;
    if (aggregator.startsWith('count')) {
      const counted =
        aggregator === 'count' ? count : aggregator === 'countall' ? samples : samples - count;
      this.count += counted;
      this.primary += counted;
      return true;
    }
    if (count === 0) return true;
    const total = this.count + count;
    if (aggregator === 'min' || aggregator === 'max' || aggregator === 'range') {
      this.#addExtremes(Float64Array.of(summary.min, summary.max), 0, 2);
    } else if (aggregator === 'first' || aggregator === 'last') {
      if (aggregator === 'last') this.primary = last.value;
      else if (this.count === 0) this.primary = first.value;
    } else if (aggregator === 'twa') {
      single.count = 0;
      single.push(first.time, first.value);
      this.#addArea(single, 0, 1);
      this.primary += summary.area;
      this.lastTime = last.time;
      this.secondary = last.value;
    } else {
      const isMean = aggregator === 'avg' && this.secondary !== 0;
      if (isMean || !Number.isFinite(this.primary + summary.sum)) return false;
      this.primary += summary.sum;
      if (aggregator !== 'avg' && aggregator !== 'sum') this.secondary += summary.squares;
    }
    this.count = total;
    return true;
  }

  /** For `twa`: sets the sample before the bucket. */
  precede(sample: Sample | undefined): void {
    this.hasPrevious = sample !== undefined && !Number.isNaN(sample.value);
    if (sample === undefined || !this.hasPrevious) return;
    this.lastTime = sample.time;
    this.secondary = sample.value;
  }

  /**
   * Returns the bucket's result. The arguments are used only by `twa`. `next` is the sample after
   * the bucket. `exit` is the end of the bucket, or its start if samples are added in reverse
   * order. If `next` is given, the area is extended to `exit`.
   */
  result(next?: Sample, exit: Time = 0): number {
    const { aggregator, count, primary, secondary } = this;
    switch (aggregator) {
      case 'min':
        return secondary;
      case 'range':
        return primary - secondary;
      case 'avg':
        return secondary === 0 && count > 0 ? primary / count : primary;
      case 'var.p':
      case 'var.s':
        return this.#variance(aggregator === 'var.s');
      case 'std.p':
      case 'std.s':
        return Math.sqrt(this.#variance(aggregator === 'std.s'));
      case 'twa':
        return this.#weightedMean(next, exit);
      default:
        return primary;
    }
  }

  #addExtremes(values: Float64Array, from: number, to: number): void {
    let { count, primary: max, secondary: min } = this;
    for (let i = from; i < to; i++) {
      const value = values[i];
      if (Number.isNaN(value)) continue;
      if (value > max || count === 0) max = value;
      if (value < min || count === 0) min = value;
      count++;
    }
    this.count = count;
    this.primary = max;
    this.secondary = min;
  }

  #addSums(values: Float64Array, from: number, to: number): void {
    let { count, primary: sum, secondary: squares } = this;
    for (let i = from; i < to; i++) {
      const value = values[i];
      if (Number.isNaN(value)) continue;
      sum += value;
      squares += value * value;
      count++;
    }
    this.count = count;
    this.primary = sum;
    if (this.aggregator !== 'sum') this.secondary = squares;
  }

  #addToMean(values: Float64Array, from: number, to: number): void {
    let { count, primary } = this;
    let isMean = this.secondary !== 0;
    for (let i = from; i < to; i++) {
      const value = values[i];
      if (Number.isNaN(value)) continue;
      count++;
      if (!isMean && Number.isFinite(primary + value)) {
        primary += value;
      } else {
        primary = (primary / count) * (isMean ? count - 1 : 1) + value / count;
        isMean = true;
      }
    }
    this.count = count;
    this.primary = primary;
    this.secondary = isMean ? 1 : 0;
  }

  #addEnds(values: Float64Array, from: number, to: number): void {
    const isLast = this.aggregator === 'last';
    for (let i = from; i < to; i++) {
      if (Number.isNaN(values[i])) continue;
      if (this.count++ === 0 || isLast) this.primary = values[i];
    }
  }

  #addCounts(values: Float64Array, from: number, to: number): void {
    const { aggregator } = this;
    let nans = 0;
    if (aggregator !== 'countall') {
      for (let i = from; i < to; i++) if (Number.isNaN(values[i])) nans++;
    }
    const counted = aggregator === 'countnan' ? nans : to - from - nans;
    this.count += counted;
    this.primary += counted;
  }

  #addArea(samples: Samples, from: number, to: number): void {
    for (let i = from; i < to; i++) {
      const value = samples.values[i];
      if (Number.isNaN(value)) continue;
      const time = samples.time(i);
      if (this.count++ === 0) {
        this.firstTime = this.hasPrevious ? this.entry : time;
        if (this.hasPrevious) {
          this.secondary = interpolate(this.#latest, { time, value }, this.entry);
        }
        this.lastTime = this.firstTime;
      }
      this.primary += area(this.secondary, value, span(this.lastTime, time));
      this.lastTime = time;
      this.secondary = value;
    }
  }

  get #latest(): Sample {
    return { time: this.lastTime, value: this.secondary };
  }

  #weightedMean(next: Sample | undefined, exit: Time): number {
    let { lastTime, primary } = this;
    if (this.count === 0) return this.secondary;
    if (next !== undefined && !Number.isNaN(next.value)) {
      primary += area(this.secondary, interpolate(this.#latest, next, exit), span(lastTime, exit));
      lastTime = exit;
    }
    const duration = Math.abs(span(this.firstTime, lastTime));
    return duration === 0 ? this.secondary : primary / duration;
  }

  #variance(isOfSample: boolean): number {
    const { count, primary: sum, secondary: squares } = this;
    if (count < 2) return 0;
    const mean = sum / count;
    // Rounding can make the difference slightly negative.
    const variance = Math.max(0, (squares - (2 * sum * sum) / count + mean * mean * count) / count);
    return isOfSample ? (variance * count) / (count - 1) : variance;
  }
}

/** The value at `time` on the line through two samples. */
export function interpolate(a: Sample, b: Sample, time: Time): number {
  return a.value + (span(a.time, time) * (b.value - a.value)) / span(a.time, b.time);
}

function area(a: number, b: number, duration: number): number {
  return duration === 0 ? 0 : ((a + b) * Math.abs(duration)) / 2;
}

/**
 * Divides the samples of a range query into buckets and aggregates them, in ascending or descending
 * order of time.
 *
 * (1) With the EMPTY option, the result includes the empty buckets between the first and the last
 *     sample of the range. For `twa` (time-weighted average), it includes every empty bucket in the
 *     range, provided that the series has a sample somewhere before the bucket and another after
 *     it.
 * (2) If the nearest sample outside a bucket is not NaN, `twa` interpolates up to the bucket's
 *     boundary. If the range ends inside the bucket, it interpolates only up to the range's
 *     boundary.
 */
import { Accumulator, interpolate } from './accumulator.ts';
import type { Neighbors } from './neighbors.ts';
import type { Aggregation, RangeQuery } from './range-arguments.ts';
import type { ResultBudget } from './result-budget.ts';
import type { Sample, Samples } from './samples.ts';
import { bucketStart, earlier, later, minus, plus, span, type Time, timeMax } from './time.ts';

export interface BucketsOptions {
  readonly query: RangeQuery;
  readonly aggregation: Aggregation;
  readonly neighbors: Neighbors;
  readonly budget: ResultBudget;
  readonly result: Samples;
}

/**
 * The nearest samples before and after an empty bucket. Samples that are NaN or that
 * FILTER_BY_VALUE rejects are skipped.
 */
interface Gap {
  readonly left: Sample | undefined;
  readonly right: Sample | undefined;
}

export class Buckets {
  readonly #query: RangeQuery;
  readonly #aggregation: Aggregation;
  readonly #neighbors: Neighbors;
  readonly #budget: ResultBudget;
  readonly #result: Samples;
  readonly #states: Accumulator[];
  readonly #isWeighted: boolean;
  #isOpen = false;
  /** The open bucket, which is the one being aggregated, covers the times [start, end). */
  #start: Time = 0;
  #end: Time = 0;
  /** For `twa`: the latest sample that was added. */
  #previous: Sample | undefined;
  #gap: Gap | undefined;

  constructor({ aggregation, budget, neighbors, query, result }: BucketsOptions) {
    this.#query = query;
    this.#aggregation = aggregation;
    this.#neighbors = neighbors;
    this.#budget = budget;
    this.#result = result;
    this.#states = aggregation.aggregators.map((aggregator) => new Accumulator(aggregator));
    for (const state of this.#states) if (state.aggregator === 'last') state.primary = Number.NaN;
    this.#isWeighted = aggregation.aggregators.includes('twa');
  }

  /** @hot bench/time-series.ts */
  add(batch: Samples): void {
    const states = this.#states;
    for (let from = 0; from < batch.count && !this.#isFull;) {
      const time = batch.time(from);
      if (!this.#isOpen || time >= this.#end || time < this.#start) this.#advance(batch.at(from));
      const to = this.#endOfRun(batch, from);
      for (let i = 0; i < states.length; i++) states[i].add(batch, from, to);
      if (this.#isWeighted) this.#previous = batch.at(to - 1);
      from = to;
    }
  }

  finish(): void {
    const { from, isReverse, to } = this.#query;
    const previous = this.#previous;
    if (this.#isOpen) this.#close(previous && this.#adjacent(previous.time, !isReverse));
    if (!this.#isWeighted || !this.#aggregation.reportsEmpty || from > to) return;
    const last = bucketStart(isReverse ? from : earlier(to, timeMax), this.#aggregation);
    this.#fill(this.#isOpen ? this.#following(this.#start) : this.#firstOfRange(), last);
  }

  /**
   * Returns the index after the last sample of the open bucket. It uses an exponential search that
   * starts at index `from`, which must be in the bucket.
   */
  #endOfRun(batch: Samples, from: number): number {
    const { isReverse } = this.#query;
    let to = from + 1;
    for (let step = 1, isGrowing = true; step > 0; step = isGrowing ? 2 * step : step >>> 1) {
      const index = to + step - 1;
      const isInside =
        index < batch.count &&
        (isReverse ? batch.time(index) >= this.#start : batch.time(index) < this.#end);
      if (isInside) to += step;
      else isGrowing = false;
    }
    return to;
  }

  get #isFull(): boolean {
    return this.#result.count >= this.#query.count;
  }

  /** Closes the open bucket and opens the one that contains `sample`. */
  #advance(sample: Sample): void {
    const aggregation = this.#aggregation;
    const { isReverse } = this.#query;
    const start = bucketStart(sample.time, aggregation);
    if (this.#isOpen) this.#close(sample);
    if (aggregation.reportsEmpty && (this.#isOpen || this.#isWeighted)) {
      const first = this.#isOpen ? this.#following(this.#start) : this.#firstOfRange();
      this.#fill(first, (isReverse ? plus : minus)(start, aggregation.duration));
    }
    if (this.#isWeighted && !this.#isOpen) this.#previous = this.#adjacent(sample.time, isReverse);
    this.#isOpen = true;
    this.#start = start;
    this.#end = plus(start, aggregation.duration);
    const entry = this.#isWeighted ? this.#boundary(start, isReverse) : 0;
    for (const state of this.#states) {
      state.reset(entry);
      if (state.aggregator === 'twa') state.precede(this.#previous);
    }
  }

  #close(next: Sample | undefined): void {
    const states = this.#states;
    let hasSamples = false;
    for (const state of states) hasSamples ||= state.count > 0;
    if (this.#isFull || !(hasSamples || this.#aggregation.reportsEmpty)) return;
    const exit = this.#isWeighted ? this.#boundary(this.#start, !this.#query.isReverse) : 0;
    let at = this.#extend(this.#start);
    for (const state of states) {
      const value = state.count > 0 ? state.result(next, exit) : this.#empty(state, this.#start);
      this.#result.values[at++] = value;
    }
  }

  /** Reports the empty buckets from `first` to `last`, in the order of the query. */
  #fill(first: Time, last: Time): void {
    const { count, isReverse } = this.#query;
    const distance = isReverse ? span(last, first) : span(first, last);
    if (distance < 0 || this.#isFull) return;
    if (this.#isWeighted) {
      const { left, right } = this.#gapAt(this.#boundary(first, false));
      if (left === undefined || right === undefined) return;
    }
    const buckets = Math.round(distance / Number(this.#aggregation.duration)) + 1;
    let left = Math.min(buckets, count - this.#result.count);
    this.#budget.spendOnEmpty(left * this.#states.length);
    for (let start = first; left > 0; left--, start = this.#following(start)) {
      let at = this.#extend(start);
      for (const state of this.#states) this.#result.values[at++] = this.#empty(state, start);
    }
  }

  #extend(start: Time): number {
    this.#budget.spend(this.#states.length);
    const time = plus(later(0, start), this.#aggregation.offset);
    return this.#result.extend(typeof time === 'number' ? time : earlier(time, timeMax));
  }

  /**
   * Returns the value to report for a bucket that is empty, or whose samples were all ignored by
   * this aggregator.
   */
  #empty({ aggregator, primary }: Accumulator, start: Time): number {
    if (aggregator === 'last') return primary;
    if (aggregator === 'sum' || aggregator.startsWith('count')) return 0;
    if (aggregator !== 'twa') return Number.NaN;
    const from = this.#boundary(start, false);
    const { left, right } = this.#gapAt(from);
    if (left === undefined || right === undefined) return Number.NaN;
    const to = this.#boundary(start, true);
    return (interpolate(left, right, from) + interpolate(left, right, to)) / 2;
  }

  #gapAt(time: Time): Gap {
    const gap = this.#gap;
    const isKnown =
      gap !== undefined &&
      (gap.left === undefined || gap.left.time < time) &&
      (gap.right === undefined || gap.right.time >= time);
    if (isKnown) return gap;
    const { values } = this.#query;
    const isUsable = (value: number): boolean =>
      values === undefined ? !Number.isNaN(value) : value >= values.min && value <= values.max;
    const neighbors = this.#neighbors;
    this.#gap = { left: neighbors.before(time, isUsable), right: neighbors.from(time, isUsable) };
    return this.#gap;
  }

  #adjacent(time: Time, isLater: boolean): Sample | undefined {
    return isLater ? this.#neighbors.from(plus(time, 1)) : this.#neighbors.before(time);
  }

  /**
   * Clips the bucket that begins at `start` to the query's range, and returns its lower or upper
   * boundary.
   */
  #boundary(start: Time, isUpper: boolean): Time {
    const { from, to } = this.#query;
    return isUpper ? earlier(plus(start, this.#aggregation.duration), to) : later(start, from);
  }

  #following(start: Time): Time {
    return (this.#query.isReverse ? minus : plus)(start, this.#aggregation.duration);
  }

  #firstOfRange(): Time {
    const { from, isReverse, to } = this.#query;
    return bucketStart(isReverse ? earlier(to, timeMax) : from, this.#aggregation);
  }
}

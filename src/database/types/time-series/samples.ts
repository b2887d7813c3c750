/**
 * A growable list of decoded samples. It is stored in typed arrays, so it uses neither the
 * JavaScript heap nor the arena (the off-heap memory that holds the keys).
 */
import { highOf, joinTime, lowOf, type Time } from './time.ts';

export interface Sample {
  readonly time: Time;
  readonly value: number;
}

/** Samples as plain data, which can be sent to another node. */
export interface PackedSamples {
  readonly times: Uint8Array;
  readonly values: Float64Array;
}

const firstCapacity = 4;
/**
 * `clear` shrinks the buffers only if they have room for more than this many samples. The limit is
 * large enough for all samples of any time series chunk with the default CHUNK_SIZE.
 */
const keptCapacityMax = 32_768;

export class Samples {
  count = 0;
  /**
   * The number of values per sample. It is 1, except in the result of a query with several
   * aggregators, which has one value per aggregator.
   */
  readonly width: number;
  /** The timestamps. Each takes two elements: its low 32 bits, then its high 32 bits. */
  halves = new Int32Array(2 * firstCapacity);
  values: Float64Array;

  constructor(width = 1) {
    this.width = width;
    this.values = new Float64Array(width * firstCapacity);
  }

  static unpack({ times, values }: PackedSamples): Samples {
    const count = times.length >>> 3;
    const samples = new Samples(count === 0 ? 1 : Math.floor(values.length / count));
    samples.count = count;
    samples.halves = new Int32Array(2 * count);
    new Uint8Array(samples.halves.buffer).set(times.subarray(0, 8 * count));
    samples.values = values;
    return samples;
  }

  pack(): PackedSamples {
    return {
      times: new Uint8Array(this.halves.buffer, 0, 8 * this.count),
      values: this.values.subarray(0, this.width * this.count),
    };
  }

  time(index: number): Time {
    return joinTime(this.halves[2 * index], this.halves[2 * index + 1]);
  }

  at(index: number): Sample {
    return { time: this.time(index), value: this.values[index] };
  }

  clear(): void {
    this.count = 0;
    if (this.halves.length > 2 * keptCapacityMax) this.#resize(firstCapacity);
  }

  /** Makes room for `more` additional samples. */
  reserve(more: number): void {
    const needed = this.count + more;
    if (2 * needed > this.halves.length) this.#resize(Math.max(needed, this.halves.length));
  }

  /** Appends a sample. Returns the index in `values` at which the caller must store its values. */
  extend(time: Time): number {
    this.reserve(1);
    const index = this.count++;
    this.halves[2 * index] = lowOf(time);
    this.halves[2 * index + 1] = highOf(time);
    return index * this.width;
  }

  // The remaining methods require a width of 1.

  push(time: Time, value: number): void {
    const index = this.extend(time);
    this.values[index] = value;
  }

  /** Appends the samples [from, to) of `other`. */
  pushAll(other: Samples, from: number, to: number): void {
    this.reserve(to - from);
    this.halves.set(other.halves.subarray(2 * from, 2 * to), 2 * this.count);
    this.values.set(other.values.subarray(from, to), this.count);
    this.count += to - from;
  }

  /** Overwrites the sample at `index` with the one at `from` in `other`. */
  put(index: number, other: Samples, from: number): void {
    this.halves[2 * index] = other.halves[2 * from];
    this.halves[2 * index + 1] = other.halves[2 * from + 1];
    this.values[index] = other.values[from];
  }

  insert(index: number, time: Time, value: number): void {
    this.reserve(1);
    this.#shift(index, index + 1);
    this.halves[2 * index] = lowOf(time);
    this.halves[2 * index + 1] = highOf(time);
    this.values[index] = value;
  }

  /** Removes the samples [from, to). */
  remove(from: number, to: number): void {
    if (from < to) this.#shift(to, from);
  }

  reverse(): void {
    const { halves } = this;
    for (let i = 0, k = 2 * this.count - 2; i < k; i += 2, k -= 2) {
      const low = halves[i];
      const high = halves[i + 1];
      halves[i] = halves[k];
      halves[i + 1] = halves[k + 1];
      halves[k] = low;
      halves[k + 1] = high;
    }
    this.values.subarray(0, this.count).reverse();
  }

  /** The number of samples before `time`. The samples must be in ascending order. */
  countBefore(time: Time): number {
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.time(middle) < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Like `countBefore`, but includes a sample at `time`. */
  countThrough(time: Time): number {
    const index = this.countBefore(time);
    return index < this.count && this.time(index) === time ? index + 1 : index;
  }

  /** Moves the samples from index `from` onward so that they start at `to`. */
  #shift(from: number, to: number): void {
    this.halves.copyWithin(2 * to, 2 * from, 2 * this.count);
    this.values.copyWithin(to, from, this.count);
    this.count += to - from;
  }

  #resize(capacity: number): void {
    const { count, halves, values, width } = this;
    this.halves = new Int32Array(2 * capacity);
    this.values = new Float64Array(width * capacity);
    if (count === 0) return;
    this.halves.set(halves.subarray(0, 2 * count));
    this.values.set(values.subarray(0, width * count));
  }
}

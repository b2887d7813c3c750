/**
 * Finds the nearest samples before and after a point in time. The time-weighted average (`twa`)
 * interpolates between these samples. A `Neighbors` object caches the last chunk that it decoded,
 * so the series must not change while the object is in use.
 */
import { type Sample, Samples } from './samples.ts';
import type { Series } from './series.ts';
import { later, type Time } from './time.ts';

type Accepts = (value: number) => boolean;

export class Neighbors {
  readonly #series: Series;
  readonly #root: number;
  readonly #oldest: Time;
  readonly #samples = new Samples();
  #decoded = -1;

  constructor(series: Series, root: number) {
    this.#series = series;
    this.#root = root;
    this.#oldest = series.oldestVisible(root);
  }

  /** Returns the last sample before `time` whose value satisfies `accepts`. */
  before(time: Time, accepts: Accepts = () => true): Sample | undefined {
    const series = this.#series;
    const last = series.chunkCount(this.#root) - 1;
    for (let index = Math.min(series.chunkIndexOf(this.#root, time), last); index >= 0; index--) {
      const samples = this.#chunk(index);
      for (let i = samples.countBefore(time) - 1; i >= 0; i--) {
        if (samples.time(i) < this.#oldest) return undefined;
        if (accepts(samples.values[i])) return samples.at(i);
      }
    }
    return undefined;
  }

  /** Returns the first sample at or after `time` whose value satisfies `accepts`. */
  from(time: Time, accepts: Accepts = () => true): Sample | undefined {
    const start = later(time, this.#oldest);
    const count = this.#series.chunkCount(this.#root);
    for (let index = this.#series.chunkIndexOf(this.#root, start); index < count; index++) {
      const samples = this.#chunk(index);
      for (let i = samples.countBefore(start); i < samples.count; i++) {
        if (accepts(samples.values[i])) return samples.at(i);
      }
    }
    return undefined;
  }

  #chunk(index: number): Samples {
    if (index !== this.#decoded) this.#series.decode(this.#root, index, this.#samples);
    this.#decoded = index;
    return this.#samples;
  }
}

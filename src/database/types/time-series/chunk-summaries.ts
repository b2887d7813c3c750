/**
 * Caches the aggregates of whole chunks, so that recomputing a large compaction bucket after a late
 * sample decodes only the chunks that have changed.
 *
 * (1) A result does not depend on whether a summary was cached, so replicas agree.
 * (2) A chunk changes in place only at its end. Any other change creates a new chunk, whose stamp
 *     is 0. A summary is therefore valid while the stamp, the count and the last value match.
 */
import { Accumulator, type Summary } from './accumulator.ts';
import { chunkAt, chunkWords } from './layout.ts';
import { Samples } from './samples.ts';
import type { Series } from './series.ts';

interface Entry extends Summary {
  readonly stamp: number;
  readonly lastValue: number;
}

/** About 16 MB of summaries. */
const entriesMax = 50_000;
/** Shared by all servers in the process, because one server can take over the memory of another. */
let lastStamp = 0;

/** The chunks of a restart image have the stamps of another process, which must not recur. */
export function stampsAfter(stamp: number): number {
  lastStamp = Math.max(lastStamp, stamp);
  return lastStamp;
}

export class ChunkSummaries {
  readonly #series: Series;
  readonly #byChunk = new Map<number, Entry>();
  readonly #samples = new Samples();

  constructor(series: Series) {
    this.#series = series;
  }

  /** Adds all samples of chunk `index` to `state`. */
  addTo(state: Accumulator, root: number, index: number): void {
    if (state.absorb(this.#summaryOf(root, index))) return;
    const samples = this.#series.decode(root, index, this.#samples);
    state.add(samples, 0, samples.count);
  }

  #summaryOf(root: number, index: number): Summary {
    const { arena } = this.#series;
    const chunk = chunkAt(arena, root, index);
    const lastValue = arena.f64(chunk, chunkWords.lastValue >> 1);
    const known = this.#byChunk.get(chunk);
    const isValid =
      known?.stamp === arena.i32(chunk, chunkWords.stamp) &&
      known.samples === arena.i32(chunk, chunkWords.count) &&
      Object.is(known.lastValue, lastValue);
    if (isValid) return known;
    lastStamp = (lastStamp % 0x7fff_ffff) + 1;
    arena.setI32(chunk, chunkWords.stamp, lastStamp);
    const summary = summarize(this.#series.decode(root, index, this.#samples));
    const entry = Object.assign(summary, { stamp: lastStamp, lastValue });
    if (this.#byChunk.size === entriesMax) this.#byChunk.clear();
    this.#byChunk.set(chunk, entry);
    return entry;
  }
}

function summarize(samples: Samples): Summary {
  const [sums, extremes, area] = (['var.p', 'range', 'twa'] as const).map((aggregator) => {
    const state = new Accumulator(aggregator);
    state.add(samples, 0, samples.count);
    return state;
  });
  let first = 0;
  while (first < samples.count - 1 && Number.isNaN(samples.values[first])) first++;
  return {
    samples: samples.count,
    count: sums.count,
    sum: sums.primary,
    squares: sums.secondary,
    max: extremes.primary,
    min: extremes.secondary,
    area: area.primary,
    first: samples.at(first),
    last: { time: area.lastTime, value: area.secondary },
  };
}

/**
 * Statistics over paired samples. A pair is one run on each server, back to back. Both runs see
 * about the same machine load, so changes in load cancel out in the ratio of their results. The
 * overall result is the median of the ratios, and the spread is their minimum and maximum.
 */

/** One sample from each server, measured back to back. */
export interface Pair<T> {
  readonly redis: T;
  readonly starling: T;
}

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** Returns the median, or NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  if (sorted.length % 2 === 1) return sorted[half];
  return (sorted[half - 1] + sorted[half]) / 2;
}

export function spreadOf(values: readonly number[]): Spread {
  return { median: median(values), min: Math.min(...values), max: Math.max(...values) };
}

/** Calls `run` for each of the two servers, `count` times, alternating which server goes first. */
export async function inPairs<T>(
  count: number,
  run: (server: keyof Pair<T>) => Promise<T>,
): Promise<Pair<T>[]> {
  const pairs: Pair<T>[] = [];
  for (let pair = 0; pair < count; pair++) {
    const isSwapped = pair % 2 === 1;
    const first = await run(isSwapped ? 'starling' : 'redis');
    const second = await run(isSwapped ? 'redis' : 'starling');
    const [redis, starling] = isSwapped ? [second, first] : [first, second];
    pairs.push({ redis, starling });
  }
  return pairs;
}

/** Returns the spread of the per-pair ratios of Starling's result to Redis's. */
export function ratios<T>(pairs: readonly Pair<T>[], figure: (sample: T) => number): Spread {
  return spreadOf(pairs.map((pair) => figure(pair.starling) / figure(pair.redis)));
}

/** Returns the median of one server's results. */
export function medianOf<T>(
  pairs: readonly Pair<T>[],
  server: keyof Pair<T>,
  figure: (sample: T) => number,
): number {
  return median(pairs.map((pair) => figure(pair[server])));
}

/** Returns the nearest-rank percentile of values in ascending order. */
export function percentile(ascending: ArrayLike<number>, percent: number): number {
  const rank = Math.ceil((ascending.length * percent) / 100);
  return ascending[Math.max(0, rank - 1)];
}

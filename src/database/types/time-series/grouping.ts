/**
 * Implements GROUPBY: merges several series into one by reducing all the samples that have the same
 * timestamp to a single sample.
 */
import { Accumulator, type Aggregator } from './accumulator.ts';
import { Samples } from './samples.ts';

export interface Reduction {
  readonly reducer: Aggregator;
  readonly isReverse: boolean;
  readonly count: number;
}

export function reduce(
  parts: readonly Samples[],
  { count, isReverse, reducer }: Reduction,
): Samples {
  const all = mergeAll(parts, isReverse);
  const state = new Accumulator(reducer);
  const result = new Samples();
  for (let from = 0, to = 0; from < all.count && result.count < count; from = to) {
    const time = all.time(from);
    while (to < all.count && all.time(to) === time) to++;
    state.reset(0);
    state.add(all, from, to);
    result.push(time, state.count > 0 || reducer.startsWith('count') ? state.result() : Number.NaN);
  }
  return result;
}

/**
 * Merges the series by timestamp. The merge is stable, so values with equal timestamps are summed
 * in the order of their series' key names.
 */
function mergeAll(parts: readonly Samples[], isReverse: boolean): Samples {
  if (parts.length === 1) return parts[0];
  const middle = parts.length >>> 1;
  const a = mergeAll(parts.slice(0, middle), isReverse);
  const b = mergeAll(parts.slice(middle), isReverse);
  const merged = new Samples();
  merged.reserve(a.count + b.count);
  let i = 0;
  let k = 0;
  while (i < a.count && k < b.count) {
    if (isReverse ? a.time(i) >= b.time(k) : a.time(i) <= b.time(k)) {
      merged.put(merged.count++, a, i++);
    } else {
      merged.put(merged.count++, b, k++);
    }
  }
  merged.pushAll(a, i, a.count);
  merged.pushAll(b, k, b.count);
  return merged;
}

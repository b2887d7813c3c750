/**
 * A stable merge sort of indexes in typed arrays. Each merge stops after the number of results that
 * the caller wants, so finding the first k of n items takes O(n log k) comparisons.
 */

export type Compare = (a: number, b: number) => number;

/** Returns the numbers from 0 to `count` - 1. */
export function indexes(count: number): Uint32Array {
  const all = new Uint32Array(count);
  for (let i = 0; i < count; i++) all[i] = i;
  return all;
}

/** Orders the indexes below `count`. Only the first `wanted` of the result are meaningful. */
export function sortedIndexes(count: number, compare: Compare, wanted = count): Uint32Array {
  const items = indexes(count);
  const left = new Uint32Array(Math.min(wanted, count >>> 1));
  const sort = (from: number, to: number): void => {
    if (to - from < 2) return;
    const middle = from + ((to - from) >>> 1);
    sort(from, middle);
    sort(middle, to);
    const leftCount = Math.min(wanted, middle - from);
    if (compare(items[from + leftCount - 1], items[middle]) <= 0) return;
    for (let i = 0; i < leftCount; i++) left[i] = items[from + i];
    const end = Math.min(to, from + wanted);
    // When the left half is used up, the rest of the right half is already in place.
    for (let at = from, a = 0, b = middle; at < end && a < leftCount; at++) {
      items[at] = b < to && compare(left[a], items[b]) > 0 ? items[b++] : left[a++];
    }
  };
  if (wanted > 0) sort(0, count);
  return items;
}

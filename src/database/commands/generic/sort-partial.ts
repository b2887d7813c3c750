/**
 * Partial sort: only the requested positions are guaranteed to match a fully sorted array. This is
 * Bentley and McIlroy's quicksort ("Engineering a sort function", 1993), skipping the partitions
 * that contain no requested position.
 *
 *   | equal | less |  not yet seen  | greater | equal |      during partitioning
 *   from    a      b                c         d      to
 *
 * (1) The sort is not stable. The order of equal elements depends on the exact sequence of swaps,
 *     which is chosen so that SORT BY … LIMIT returns the same order as Redis.
 */
import type { Compare } from '../../../storage/structures/index-sort.ts';

/** Partitions with fewer elements than this are sorted by insertion sort. */
const insertionMax = 7;
/** In partitions of at least this size, the pivot is the median of three medians. */
const ninesMin = 41;

/** Partially sorts `items` so that positions [first, end) are the same as after a full sort. */
export function sortPartly(items: Uint32Array, compare: Compare, first: number, end: number): void {
  sortPart(items, compare, { from: 0, to: items.length }, { from: first, to: end });
}

interface Range {
  readonly from: number;
  readonly to: number;
}

function sortPart(items: Uint32Array, compare: Compare, part: Range, wanted: Range): void {
  let { from, to } = part;
  while (to - from >= insertionMax) {
    swap(items, from, pivotOf(items, compare, from, to));
    const { less, greater } = divide(items, compare, from, to);
    const left = { from, to: from + less };
    const right = { from: to - greater, to };
    // Only the smaller side is sorted by recursion, so no input can make the recursion deep.
    const smaller = less < greater ? left : right;
    if (touches(wanted, smaller)) sortPart(items, compare, smaller, wanted);
    const larger = less < greater ? right : left;
    if (!touches(wanted, larger)) return;
    ({ from, to } = larger);
  }
  insertionSort(items, compare, from, to);
}

function touches(wanted: Range, { from, to }: Range): boolean {
  return wanted.from < to && wanted.to > from;
}

function insertionSort(items: Uint32Array, compare: Compare, from: number, to: number): void {
  for (let next = from + 1; next < to; next++) {
    for (let at = next; at > from && compare(items[at - 1], items[at]) > 0; at--) {
      swap(items, at, at - 1);
    }
  }
}

function pivotOf(items: Uint32Array, compare: Compare, from: number, to: number): number {
  const count = to - from;
  const middle = from + (count >> 1);
  if (count === insertionMax) return middle;
  const last = to - 1;
  if (count < ninesMin) return median(items, compare, [from, middle, last]);
  const step = count >> 3;
  return median(items, compare, [
    median(items, compare, [from, from + step, from + 2 * step]),
    median(items, compare, [middle - step, middle, middle + step]),
    median(items, compare, [last - 2 * step, last - step, last]),
  ]);
}

type Three = readonly [a: number, b: number, c: number];

function median(items: Uint32Array, compare: Compare, [a, b, c]: Three): number {
  if (compare(items[a], items[b]) < 0) {
    if (compare(items[b], items[c]) < 0) return b;
    return compare(items[a], items[c]) < 0 ? c : a;
  }
  if (compare(items[b], items[c]) > 0) return b;
  return compare(items[a], items[c]) < 0 ? a : c;
}

/** Partitions around the first element. Returns the numbers of lesser and greater elements. */
function divide(
  items: Uint32Array,
  compare: Compare,
  from: number,
  to: number,
): { readonly less: number; readonly greater: number } {
  let a = from + 1;
  let b = a;
  let c = to - 1;
  let d = c;
  for (;;) {
    for (; b <= c; b++) {
      const order = compare(items[b], items[from]);
      if (order > 0) break;
      if (order === 0) swap(items, a++, b);
    }
    for (; b <= c; c--) {
      const order = compare(items[c], items[from]);
      if (order < 0) break;
      if (order === 0) swap(items, c, d--);
    }
    if (b > c) break;
    swap(items, b++, c--);
  }
  // Move the equal elements from both ends to the middle.
  swapRanges(items, from, b - Math.min(a - from, b - a), Math.min(a - from, b - a));
  const tail = Math.min(d - c, to - 1 - d);
  swapRanges(items, b, to - tail, tail);
  return { less: b - a, greater: d - c };
}

function swap(items: Uint32Array, i: number, j: number): void {
  const kept = items[i];
  items[i] = items[j];
  items[j] = kept;
}

function swapRanges(items: Uint32Array, i: number, j: number, count: number): void {
  for (let k = 0; k < count; k++) swap(items, i + k, j + k);
}

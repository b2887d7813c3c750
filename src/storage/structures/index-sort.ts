/**
 * Stable merge sorts of indexes in typed arrays.
 *
 * `sortedIndexes` calls a function per comparison. Each merge stops after the number of results
 * that the caller wants, so finding the first k of n items takes O(n log k) comparisons.
 *
 * `sortedByKeys` gives the same result, but reads a number from each item and sorts the numbers. It
 * repeats this with further numbers for the items that tie.
 */
import { temporaryArray } from '../memory/temporary-arrays.ts';

export type Compare = (a: number, b: number) => number;

/** One order, described in two ways that must agree. */
export interface KeyedOrder {
  readonly compare: Compare;
  /**
   * Returns a number that orders the item among those whose keys are equal at all lower levels. If
   * there is no further key, it returns NaN for all of these items, and `compare` orders them.
   */
  keyOf(index: number, level: number): number;
}

/** The memory that `sortedByKeys` allocates. */
export const sortBytesPerItem = 18;

/** With fewer items, allocating the keys costs more than it saves. */
const keyedItemsMin = 32;
/** If less than one in this many items is wanted, most comparisons can be skipped instead. */
const wantedShareMin = 64;
const levelsMax = 16;
const insertionItemsMax = 8;
const bytesPerKey = 6;

/** Returns the numbers from 0 to `count` - 1. */
export function indexes(count: number): Uint32Array {
  const all = temporaryArray(Uint32Array, count);
  for (let i = 0; i < count; i++) all[i] = i;
  return all;
}

/** Orders the indexes below `count`. Only the first `wanted` of the result are meaningful. */
export function sortedIndexes(count: number, compare: Compare, wanted = count): Uint32Array {
  const items = indexes(count);
  sortItems(items, temporaryArray(Uint32Array, Math.min(wanted, count >>> 1)), compare, wanted);
  return items;
}

function sortItems(items: Uint32Array, left: Uint32Array, compare: Compare, wanted: number): void {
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
  if (wanted > 0) sort(0, items.length);
}

/** Returns the first `wanted` indexes. Most items are compared only with the last of these. */
function firstIndexes(count: number, compare: Compare, wanted: number): Uint32Array {
  const items = temporaryArray(Uint32Array, 2 * wanted);
  const left = temporaryArray(Uint32Array, wanted);
  let size = 0;
  let last = -1;
  for (let i = 0; i < count && wanted > 0; i++) {
    if (last >= 0 && compare(last, i) <= 0) continue;
    items[size++] = i;
    if (size < items.length) continue;
    sortItems(items, left, compare, wanted);
    size = wanted;
    last = items[wanted - 1];
  }
  sortItems(items.subarray(0, size), left, compare, wanted);
  return items.subarray(0, wanted);
}

/** Like `sortedIndexes`, but the result may end after the first `wanted`. */
export function sortedByKeys(count: number, order: KeyedOrder, wanted = count): Uint32Array {
  if (count < keyedItemsMin) return sortedIndexes(count, order.compare, wanted);
  if (wanted * wantedShareMin < count) return firstIndexes(count, order.compare, wanted);
  const sorter = new KeySorter(count, order, wanted);
  sorter.sort(0, count, 0);
  return sorter.items.subarray(0, count);
}

/** Returns a string's key for memcmp order: its next 6 bytes, and then how many of them exist. */
export function bytesKey(bytes: Uint8Array, start: number, end: number, level: number): number {
  const from = start + level * bytesPerKey;
  if (from > end) return Number.NaN;
  let key = 0;
  for (let at = from; at < from + bytesPerKey; at++) key = key * 256 + (at < end ? bytes[at] : 0);
  return key * 8 + Math.min(end - from, bytesPerKey);
}

class KeySorter {
  readonly items: Uint32Array;
  /** The key of the item at the same position. */
  readonly #keys: Float64Array;
  /** Both arrays have room from here on for the left half of a merge. */
  readonly #spareAt: number;
  readonly #order: KeyedOrder;
  readonly #wanted: number;

  constructor(count: number, order: KeyedOrder, wanted: number) {
    this.items = indexes(count + (count >>> 1));
    this.#keys = temporaryArray(Float64Array, this.items.length);
    this.#spareAt = count;
    this.#order = order;
    this.#wanted = wanted;
  }

  /** Sorts the positions [from, to), whose keys are equal below `level`. */
  sort(from: number, to: number, level: number): void {
    const { items } = this;
    const keys = this.#keys;
    const order = this.#order;
    if (this.#isSorted(from, to)) return;
    for (let at = from; at < to; at++) keys[at] = order.keyOf(items[at], level);
    if (level === levelsMax || Number.isNaN(keys[from])) {
      const spare = items.subarray(this.#spareAt);
      sortItems(items.subarray(from, to), spare, order.compare, this.#wanted - from);
      return;
    }
    this.#mergeSort(from, to);
    for (let first = from, end = from; first < to && first < this.#wanted; first = end) {
      do end++;
      while (end < to && keys[end] === keys[first]);
      if (end - first > 1) this.sort(first, end, level + 1);
    }
  }

  #isSorted(from: number, to: number): boolean {
    const { items } = this;
    const { compare } = this.#order;
    for (let at = from + 1; at < to; at++) if (compare(items[at - 1], items[at]) > 0) return false;
    return true;
  }

  #mergeSort(from: number, to: number): void {
    if (to - from <= insertionItemsMax) {
      this.#insertionSort(from, to);
      return;
    }
    const middle = from + ((to - from) >>> 1);
    this.#mergeSort(from, middle);
    this.#mergeSort(middle, to);
    if (this.#keys[middle - 1] > this.#keys[middle]) this.#merge(from, middle, to);
  }

  #merge(from: number, middle: number, to: number): void {
    const { items } = this;
    const keys = this.#keys;
    let left = this.#spareAt;
    let leftEnd = left;
    for (let i = from; i < middle; i++, leftEnd++) {
      keys[leftEnd] = keys[i];
      items[leftEnd] = items[i];
    }
    for (let at = from, right = middle; left < leftEnd; at++) {
      // Arithmetic selects the side, because the CPU would mispredict a branch half of the time.
      const takesRight = right < to ? +(keys[left] > keys[right]) : 0;
      const taken = left + Math.imul(right - left, takesRight);
      keys[at] = keys[taken];
      items[at] = items[taken];
      right += takesRight;
      left += 1 - takesRight;
    }
  }

  #insertionSort(from: number, to: number): void {
    const { items } = this;
    const keys = this.#keys;
    for (let next = from + 1; next < to; next++) {
      const key = keys[next];
      const item = items[next];
      let at = next;
      for (; at > from && keys[at - 1] > key; at--) {
        keys[at] = keys[at - 1];
        items[at] = items[at - 1];
      }
      keys[at] = key;
      items[at] = item;
    }
  }
}

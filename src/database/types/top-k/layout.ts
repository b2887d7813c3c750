/**
 * The memory layout of a top-k sketch. A root block holds the numeric fields and refers to two byte
 * arrays, called parts:
 *
 *   buckets   `depth` rows of `width` buckets: fingerprint | count
 *   heap      a min-heap of k entries: fingerprint | count | item reference | item length
 *
 * Each item is stored in a separate block of memory, which its heap entry owns. The item reference
 * of an unused entry is 0.
 */
import type { View } from '../../../storage/memory/view.ts';
import {
  depthMax,
  firstPart,
  pageBytes,
  pageOf,
  partHeadDoubles,
  sketchBytesMax,
} from '../probabilistic/layout.ts';

/**
 * The positions of the fields in the root block, counted in doubles. `random` is the state of the
 * sketch's own random number generator. Only the first `owned` heap entries can hold an item.
 * `owned` equals k, except while the sketch is being loaded or freed.
 */
export const topKFields = { k: 1, width: 2, depth: 3, decay: 4, random: 5, owned: 6 } as const;
export const bucketsPart = firstPart;
export const heapPart = firstPart + partHeadDoubles;
export const bucketBytes = 8;
export const entryWords = { fingerprint: 0, count: 1, item: 2, length: 3 } as const;
export const wordsPerEntry = 4;
export const entryBytes = 16;
export const fingerprintSeed = 1919;

/** k is limited because adding an item searches the whole heap. */
const kMax = 1_000_000;
export const limitsText = 'the limit of 500 MiB, 65536 rows or a k of 1000000';

export function bytesOfSketch(k: number, width: number, depth: number): number {
  return k * entryBytes + width * depth * bucketBytes;
}

export function isWithinLimits(k: number, width: number, depth: number): boolean {
  return k <= kMax && depth <= depthMax && bytesOfSketch(k, width, depth) <= sketchBytesMax;
}

export function entryWord(view: View, root: number, entry: number, word: number): number {
  const at = entry * entryBytes;
  return view.i32(
    pageOf(view, root, heapPart, Math.floor(at / pageBytes)),
    (at % pageBytes) / 4 + word,
  );
}

/**
 * Returns the bytes of an entry's item. They are valid until the sketch changes. If `view` is a
 * snapshot, they are valid only until the next read from `view`.
 */
export function itemOf(view: View, root: number, entry: number): Uint8Array | undefined {
  const itemRef = entryWord(view, root, entry, entryWords.item);
  if (itemRef === 0) return undefined;
  const length = entryWord(view, root, entry, entryWords.length);
  const start = view.base(itemRef);
  return view.bytes(itemRef).subarray(start, start + length);
}

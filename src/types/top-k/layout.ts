/**
 * The two parts of a top-k sketch:
 *
 *   buckets   `depth` rows of `width` buckets: fingerprint | count
 *   heap      a min-heap of k entries: fingerprint | count | item reference | item length
 *
 * An entry owns the block of its item. The reference is 0 in an unused entry.
 */
import type { View } from '../../memory/view.ts';
import {
  depthMax,
  firstPart,
  pageBytes,
  pageOf,
  partHeadDoubles,
  sketchBytesMax,
} from '../probabilistic/layout.ts';

/**
 * The fields of the root, as indexes of doubles. `random` is the state of the sketch's own random
 * generator. Entries from index `owned` on hold no item. `owned` is below k only while the sketch
 * is being loaded or freed.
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
 * The bytes of an entry's item. They are valid until the sketch changes or, if `view` is a
 * snapshot, until the next read from it.
 */
export function itemOf(view: View, root: number, entry: number): Uint8Array | undefined {
  const itemRef = entryWord(view, root, entry, entryWords.item);
  if (itemRef === 0) return undefined;
  const length = entryWord(view, root, entry, entryWords.length);
  const start = view.base(itemRef);
  return view.bytes(itemRef).subarray(start, start + length);
}

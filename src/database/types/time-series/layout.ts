/**
 * The layout of a time series in the arena, the off-heap memory that holds the data
 * (docs/formats/time-series.md). A series consists of the blocks (allocations) shown below. The
 * root block owns all the others. The directory is an array of slots that refer to the chunks of
 * samples.
 *
 *   root ──▶ directory ──▶ chunks, in order of time
 *        ──▶ own name, name of the source, labels
 *        ──▶ rule ──▶ rule ──▶ ...
 *
 * (1) No chunk is empty, and the time ranges of the chunks do not overlap.
 * (2) Field positions are counted in 32-bit words, except in `rootDoubles` and `ruleDoubles`, where
 *     they are counted in doubles. A timestamp or duration takes two words.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';

export const rootWords = {
  directory: 0,
  /**
   * The directory slot of the first chunk. Advancing it removes expired chunks from the directory
   * without moving the remaining entries.
   */
  firstSlot: 1,
  chunks: 2,
  slots: 3,
  chunkBytes: 4,
  isCompressed: 5,
  /** The duplicate policy, as an index into `policyNames`. */
  policy: 6,
  labels: 7,
  rules: 8,
  source: 9,
  /**
   * The name of the series' key. It is stored here because the RDB format repeats the key inside
   * the value.
   */
  name: 10,
  retention: 12,
  ignoredTime: 14,
} as const;
export const rootDoubles = { ignoredValue: 8, samples: 9 } as const;
export const rootBytes = 80;

export const chunkWords = {
  count: 0,
  /** The size in bytes at which the chunk is full. */
  size: 1,
  /** The number of bytes allocated for data. The allocation grows as the chunk fills up. */
  room: 2,
  bits: 3,
  firstTime: 4,
  lastTime: 6,
  lastValue: 8,
  firstValue: 10,
  lastDelta: 12,
  /**
   * In a compressed chunk, each value is XORed with the previous one, and only a range of the
   * result's bits is stored. That range is the window. It is encoded as
   * (number of leading zeros) + 256 * (number of trailing zeros).
   */
  window: 14,
  // The next three fields hold the state that the encoder had before it wrote the last value. They
  // allow the last value to be replaced in constant time.
  previousWindow: 15,
  previousValue: 16,
  lastValueBit: 18,
  isCompressed: 19,
  /** Identifies the chunk's cached summary (`chunk-summaries.ts`), or is 0. */
  stamp: 20,
  data: 22,
} as const;
export const chunkHeadBytes = 4 * chunkWords.data;

export const ruleWords = {
  next: 0,
  destination: 1,
  aggregator: 2,
  /**
   * 1 if a bucket is open, that is, accumulating samples. No bucket is open until the source series
   * gets a sample.
   */
  isOpen: 3,
  duration: 4,
  alignment: 6,
  /** The first timestamp after the open bucket. */
  end: 8,
  // The remaining fields, and `ruleDoubles`, hold the state of the rule's `Accumulator`.
  firstTime: 10,
  lastTime: 12,
  hasPrevious: 14,
} as const;
export const ruleDoubles = { primary: 8, secondary: 9, count: 10 } as const;
export const ruleBytes = 88;

export function chunkAt(view: View, root: number, index: number): number {
  return view.i32(view.i32(root, rootWords.directory), view.i32(root, rootWords.firstSlot) + index);
}

export function* rulesOf(view: View, root: number): Generator<number> {
  for (let rule = view.i32(root, rootWords.rules); rule !== 0;) {
    // Read the next reference before yielding, because the caller may free the rule.
    const next = view.i32(rule, ruleWords.next);
    yield rule;
    rule = next;
  }
}

/**
 * Reads the string that field `word` of the block `holder` refers to. A string has its own block,
 * which contains the length followed by the bytes.
 */
export function textAt(view: View, holder: number, word: number): string | undefined {
  const ref = view.i32(holder, word);
  if (ref === 0) return undefined;
  const length = view.i32(ref, 0);
  const start = view.base(ref) + 4;
  return latin1(view.bytes(ref), start, start + length);
}

export function setTextAt(arena: Arena, holder: number, word: number, text?: string): void {
  const old = arena.i32(holder, word);
  if (old !== 0) arena.free(old);
  let ref = 0;
  if (text !== undefined) {
    ref = arena.allocFrom(4, latin1Bytes(text), 0, text.length);
    arena.setI32(ref, 0, text.length);
  }
  arena.setI32(holder, word, ref);
}

/** Returns a copy of a block, or 0 if `ref` is 0. */
export function cloneBlock(arena: Arena, ref: number): number {
  if (ref === 0) return 0;
  const size = arena.sizeOf(ref);
  const clone = arena.alloc(size);
  arena.copyBlock(ref, 0, clone, 0, size);
  return clone;
}

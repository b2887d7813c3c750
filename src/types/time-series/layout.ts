/**
 * The blocks of a time series in the arena (docs/formats/time-series.md). The root owns them all.
 *
 *   root ──▶ directory ──▶ chunks, in order of time
 *        ──▶ own name, name of the source, labels
 *        ──▶ rule ──▶ rule ──▶ ...
 *
 * (1) No chunk is empty, and the time ranges of the chunks do not overlap.
 * (2) A timestamp or duration takes two words. The positions in `rootDoubles` and `ruleDoubles`
 *     count doubles, not words.
 */
import { latin1, latin1Bytes } from '../../base/bytes.ts';
import type { Arena } from '../../memory/arena.ts';
import type { View } from '../../memory/view.ts';

export const rootWords = {
  directory: 0,
  /** The slot of the first chunk. Retention drops chunks without moving the others. */
  firstSlot: 1,
  chunks: 2,
  slots: 3,
  chunkBytes: 4,
  isCompressed: 5,
  /** An index of `policyNames`. */
  policy: 6,
  labels: 7,
  rules: 8,
  source: 9,
  /** The key, which the RDB format repeats inside the value. */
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
  /** The bytes allocated for data, which grow up to the size. */
  room: 2,
  bits: 3,
  firstTime: 4,
  lastTime: 6,
  lastValue: 8,
  firstValue: 10,
  lastDelta: 12,
  /** The leading zeros of the current XOR window, plus its trailing zeros times 256. */
  window: 14,
  // The encoder's state before the last value. It allows replacing that value in constant time.
  previousWindow: 15,
  previousValue: 16,
  lastValueBit: 18,
  isCompressed: 19,
  data: 20,
} as const;
export const chunkHeadBytes = 4 * chunkWords.data;

export const ruleWords = {
  next: 0,
  destination: 1,
  aggregator: 2,
  /** Whether a bucket is open. No bucket is open until the source gets a sample. */
  isOpen: 3,
  duration: 4,
  alignment: 6,
  /** The first timestamp after the open bucket. */
  end: 8,
  // The rest is the state of the `Accumulator`.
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
  for (let rule = view.i32(root, rootWords.rules); rule !== 0; ) {
    // Read first, because the caller may free the rule.
    const next = view.i32(rule, ruleWords.next);
    yield rule;
    rule = next;
  }
}

/** Reads the text block that a word of `holder` refers to: its length, followed by its bytes. */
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

/** Returns a copy of a block, or 0 for 0. */
export function cloneBlock(arena: Arena, ref: number): number {
  if (ref === 0) return 0;
  const size = arena.sizeOf(ref);
  const clone = arena.alloc(size);
  arena.copyBlock(ref, 0, clone, 0, size);
  return clone;
}

/**
 * A record is a block of memory that starts with a key, so that a hash table can find it. The
 * record's owner is the structure that created it, such as the keyspace or a large hash.
 *
 *   OFFSET      SIZE        CONTENT
 *   0           4           bits 0-2: header words (W), 3-7: the owner's flags, 8-15: key length,
 *                           16-31: `tail`, a number defined by the owner
 *   4           4 * W       header words, defined by the owner
 *   4 + 4 * W   key length  the key
 *   ...                     the owner's data
 *
 * A key of 255 bytes or more has the marker `longKey` in the length bits. Its real length is stored
 * in the last header word.
 */
import { readyView } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { Element } from './element.ts';

/** Marks a record whose key length is stored in its last header word. */
export const longKey = 255;
/** The position of the lowest bit of `tail` in the record's first word. */
export const tailShift = 16;

/** Returns the number of extra header words that a key of this length needs: 0 or 1. */
export function longKeyWords(keyLength: number): number {
  return keyLength >= longKey ? 1 : 0;
}

export function keyAt(view: View, ref: number): number {
  return 4 + ((view.i32(ref, 0) & 7) << 2);
}

export function keyLength(view: View, ref: number): number {
  const head = view.i32(ref, 0);
  const length = (head >>> 8) & 255;
  return length === longKey ? view.i32(ref, head & 7) : length;
}

/**
 * Returns the record's `tail` (0 to 65,535). The owner sets it with `setTail`, or by including
 * `tail << tailShift` in the `flags` of `writeRecordKey`.
 */
export function tailOf(view: View, ref: number): number {
  return view.i32(ref, 0) >>> tailShift;
}

export function setTail(arena: Arena, ref: number, tail: number): void {
  arena.setI32(ref, 0, (arena.i32(ref, 0) & 0xffff) | (tail << tailShift));
}

/** Makes `element` refer to the record's key. */
export function readKey(view: View, ref: number, element: Element): void {
  const head = view.i32(ref, 0);
  const words = head & 7;
  const length = (head >>> 8) & 255;
  const start = view.base(ref) + 4 + (words << 2);
  const end = start + (length === longKey ? view.i32(ref, words) : length);
  element.setString(view.bytes(ref), start, end);
}

/**
 * Writes the first word, the key and, for a long key, its length. `words` is the total number of
 * header words.
 */
export function writeRecordKey(
  arena: Arena,
  ref: number,
  words: number,
  flags: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const length = end - start;
  if (length >= longKey) arena.setI32(ref, words, length);
  arena.setI32(ref, 0, (Math.min(length, longKey) << 8) | flags | words);
  arena.copyIn(ref, 4 + (words << 2), bytes, start, end);
}

/** Copies a record that ends with its key. */
export function duplicateRecord(arena: Arena, ref: number): number {
  const length = keyAt(arena, ref) + keyLength(arena, ref);
  const copy = arena.allocUnfilled(length);
  const count = (length + 3) >>> 2;
  const source = arena.words(ref);
  const target = arena.words(copy);
  const from = arena.base(ref) >>> 2;
  const to = arena.base(copy) >>> 2;
  arena.willWrite(copy, 0, count << 2);
  for (let i = 0; i < count; i++) target[to + i] = source[from + i];
  return copy;
}

/** Returns true if the record's key equals bytes[start, end). */
export function recordHasKey(
  arena: Arena,
  ref: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const head = arena.i32(ref, 0);
  let length = (head >>> 8) & 255;
  if (length === longKey) length = arena.i32(ref, head & 7);
  if (length !== end - start) return false;
  // A record's key is word-aligned.
  const words = arena.words(ref);
  let word = (arena.base(ref) >>> 2) + 1 + (head & 7);
  const view = readyView(bytes);
  let i = start;
  for (; i + 4 <= end; i += 4, word++) {
    const wanted =
      view !== undefined
        ? view.getInt32(i, true)
        : bytes[i] | (bytes[i + 1] << 8) | (bytes[i + 2] << 16) | (bytes[i + 3] << 24);
    if (words[word] !== wanted) return false;
  }
  const stored = arena.bytes(ref);
  for (let at = word << 2; i < end; i++, at++) if (stored[at] !== bytes[i]) return false;
  return true;
}

/** Compares the keys of two records as memcmp does, a word at a time. */
export function compareKeys(arena: Arena, a: number, b: number): number {
  const aWords = arena.words(a);
  const bWords = arena.words(b);
  let aWord = arena.base(a) >>> 2;
  let bWord = arena.base(b) >>> 2;
  let aLength = (aWords[aWord] >>> 8) & 255;
  let bLength = (bWords[bWord] >>> 8) & 255;
  aWord += aWords[aWord] & 7;
  bWord += bWords[bWord] & 7;
  if (aLength === longKey) aLength = aWords[aWord];
  if (bLength === longKey) bLength = bWords[bWord];
  for (let left = Math.min(aLength, bLength); left > 0; left -= 4) {
    const differences = aWords[++aWord] ^ bWords[++bWord];
    if (differences === 0) continue;
    // The lowest byte that differs comes first, and may lie beyond the end of a key.
    const shift = (31 - Math.clz32(differences & -differences)) & 24;
    if (shift >>> 3 >= left) break;
    return ((aWords[aWord] >>> shift) & 255) - ((bWords[bWord] >>> shift) & 255);
  }
  return aLength - bLength;
}

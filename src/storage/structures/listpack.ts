/**
 * A listpack stores many short elements contiguously in one block of memory. The format is
 * identical to Redis's (docs/formats/listpack.md), so saving and loading are plain copies.
 *
 *   total bytes (4) | count (2) | entry | entry | ... | 0xff
 *
 * This file reads listpacks; `listpack-editor.ts` modifies them and `listpack-check.ts` validates
 * external ones. The functions here take a View (of live memory or of a snapshot) and the block's
 * reference. A position (`...At`) is a byte offset in the block, with 0 for none. Index 0 is the
 * first element, and index -1 is the last.
 *
 * (1) A listpack starts at offset 0 of its block, unless it is a floating listpack, which has free
 *     space before it (floating-listpack.ts). Functions that need the offset take it as their last
 *     parameter, `start`. The listpack ends within the block.
 * (2) A count of 65535 in the header means that the elements must be counted by a traversal.
 * (3) A string that is the canonical decimal form of a 64-bit integer is stored as an integer, in
 *     the shortest encoding. Comparisons never rely on this rule, because a listpack from an RDB
 *     file or from RESTORE might break it.
 * (4) Positions are valid until the listpack is modified.
 */
import {
  hiOf,
  hiOfBigint,
  isSafeInt64,
  joinInt64,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
} from '../../common/base/number.ts';
import type { View } from '../memory/view.ts';
import type { Element } from './element.ts';
import {
  backLength,
  backLengthBytes,
  encodedBytes,
  entryBytes,
  integer64,
  isString,
  readInt32,
  smallInteger,
  stringHeaderBytes,
  terminator,
} from './listpack-entry.ts';

export const headerBytes = 6;
/** Bytes of a listpack without elements. */
export const emptyBytes = headerBytes + 1;
/** The value of the header's count field if the actual count does not fit in it. */
export const countUnknown = 0xffff;

export function byteLength(view: View, ref: number, start = 0): number {
  if (start === 0) return view.i32(ref, 0);
  return readInt32(view.bytes(ref), view.base(ref) + start);
}

/** Returns the number of elements. This needs a traversal if there are 65535 or more. */
export function count(view: View, ref: number, start = 0): number {
  const storedCount = headerCount(view, ref, start);
  if (storedCount !== countUnknown) return storedCount;
  const bytes = view.bytes(ref);
  let walked = 0;
  for (let at = view.base(ref) + start + headerBytes; bytes[at] !== terminator; walked++) {
    at += entryBytes(bytes, at);
  }
  return walked;
}

/** Returns the count stored in the header, which may be `countUnknown`. */
export function headerCount(view: View, ref: number, start = 0): number {
  if (start === 0) return view.i32(ref, 1) & 0xffff;
  return view.u8(ref, start + 4) | (view.u8(ref, start + 5) << 8);
}

export function firstAt(view: View, ref: number, start = 0): number {
  const first = start + headerBytes;
  return view.u8(ref, first) === terminator ? 0 : first;
}

export function lastAt(view: View, ref: number, start = 0): number {
  return previousAt(view, ref, start + byteLength(view, ref, start) - 1, start);
}

/** Returns the position of the element after the one at `at`, or 0 if there is none. */
export function nextAt(view: View, ref: number, at: number): number {
  const bytes = view.bytes(ref);
  const base = view.base(ref);
  const next = at + entryBytes(bytes, base + at);
  return bytes[base + next] === terminator ? 0 : next;
}

/**
 * Returns the position of the element before the one at `at`, or 0 if there is none. `at` can be
 * the position of the terminator.
 */
export function previousAt(view: View, ref: number, at: number, start = 0): number {
  if (at === start + headerBytes) return 0;
  const encoded = backLength(view.bytes(ref), view.base(ref) + at);
  return at - encoded - backLengthBytes(encoded);
}

/**
 * Returns the position of the element at `index`, or 0 if there is none. A negative index counts
 * from the end.
 */
export function seek(view: View, ref: number, index: number, start = 0): number {
  const storedCount = headerCount(view, ref, start);
  let forward = index >= 0;
  let steps = forward ? index : -1 - index;
  if (storedCount !== countUnknown) {
    if (steps >= storedCount) return 0;
    if (steps > storedCount >>> 1) {
      forward = !forward;
      steps = storedCount - 1 - steps;
    }
  }
  return forward ? seekForward(view, ref, steps, start) : seekBackward(view, ref, steps, start);
}

function seekForward(view: View, ref: number, steps: number, start: number): number {
  const bytes = view.bytes(ref);
  const base = view.base(ref);
  let at = base + start + headerBytes;
  for (let left = steps; left > 0 && bytes[at] !== terminator; left--) at += entryBytes(bytes, at);
  return bytes[at] === terminator ? 0 : at - base;
}

function seekBackward(view: View, ref: number, steps: number, start: number): number {
  const bytes = view.bytes(ref);
  const first = view.base(ref) + start + headerBytes;
  let at = view.base(ref) + start + byteLength(view, ref, start) - 1;
  for (let left = steps; left >= 0; left--) {
    if (at === first) return 0;
    const encoded = backLength(bytes, at);
    at -= encoded + backLengthBytes(encoded);
  }
  return at - view.base(ref);
}

/** Sets `element` to the entry at `at`. */
export function read(view: View, ref: number, at: number, element: Element): void {
  const bytes = view.bytes(ref);
  const start = view.base(ref) + at;
  const head = bytes[start];
  if (isString(head)) {
    element.setString(bytes, start + stringHeaderBytes(head), start + encodedBytes(bytes, start));
  } else if (head === integer64) {
    element.setInt64(readInt32(bytes, start + 1), readInt32(bytes, start + 5));
  } else {
    element.setInt32(smallInteger(bytes, start));
  }
}

/**
 * Sets `element` to the entry at `at`, and returns the next position or 0 at the end. This function
 * decodes the entry only once, so it is twice as fast as `read` plus `nextAt`.
 * @hot (bench/micro/listpack.ts)
 */
export function readOne(view: View, ref: number, at: number, element: Element): number {
  const bytes = view.bytes(ref);
  const base = view.base(ref);
  const start = base + at;
  const head = bytes[start];
  let next = start + 2;
  if ((head & 0xc0) === 0x80) {
    next += head & 0x3f;
    element.setString(bytes, start + 1, next - 1);
  } else if (head < 0x80) {
    element.setInt32(head);
  } else {
    read(view, ref, at, element);
    next = start + entryBytes(bytes, start);
  }
  return bytes[next] === terminator ? 0 : next - base;
}

/** The integer stored at `at`, or NaN when a string is stored there or the integer is not safe. */
export function integerAt(view: View, ref: number, at: number): number {
  const bytes = view.bytes(ref);
  const start = view.base(ref) + at;
  const head = bytes[start];
  if (isString(head)) return Number.NaN;
  if (head !== integer64) return smallInteger(bytes, start);
  const lo = readInt32(bytes, start + 1);
  const hi = readInt32(bytes, start + 5);
  return isSafeInt64(lo, hi) ? joinInt64(lo, hi) : Number.NaN;
}

// The integer being searched for, set by `parseWanted`.
let wantedLo = 0;
let wantedHi = 0;

/**
 * If bytes[start, end) is the canonical form of an int64, stores its value in `wantedLo` and
 * `wantedHi` and returns true.
 */
function parseWanted(bytes: Uint8Array, start: number, end: number): boolean {
  const value = parseSafeInteger(bytes, start, end);
  if (!Number.isNaN(value)) {
    wantedLo = loOf(value);
    wantedHi = hiOf(value);
    return true;
  }
  const large = end - start < 16 ? undefined : parseInt64(bytes, start, end);
  if (large === undefined) return false;
  wantedLo = loOfBigint(large);
  wantedHi = hiOfBigint(large);
  return true;
}

/** Returns true if the integer entry at `at` equals the integer that `parseWanted` stored. */
function isWanted(bytes: Uint8Array, at: number): boolean {
  if (bytes[at] === integer64) {
    return readInt32(bytes, at + 1) === wantedLo && readInt32(bytes, at + 5) === wantedHi;
  }
  const value = smallInteger(bytes, at);
  return value === wantedLo && value >> 31 === wantedHi;
}

/**
 * Returns the position of the first element from `at` on that equals the bytes, or 0. It skips
 * `skip` elements after each comparison. If `at` is 0, there is nothing to search. @hot
 *
 * Short strings, the most common case, have a fast path. Skipping one field-value pair of a hash
 * takes 6 ns instead of 10 (bench/micro/listpack.ts).
 */
export function find(
  view: View,
  ref: number,
  at: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  skip: number,
): number {
  if (at === 0) return 0;
  const own = view.bytes(ref);
  const base = view.base(ref);
  const length = end - start;
  let entryAt = base + at;
  let wanted = 0;
  // An empty string ends with its head.
  const last = length === 0 ? 0x80 : bytes[end - 1];
  for (let head = own[entryAt]; head !== terminator; head = own[entryAt]) {
    if ((head & 0xc0) === 0x80) {
      const short = head & 0x3f;
      const mayMatch = own[entryAt + short] === last && short === length;
      if (mayMatch && isSame(own, entryAt + 1, bytes, start, end)) return entryAt - base;
      entryAt += short + 2;
      const value = own[entryAt];
      if (skip === 1 && (value & 0xc0) === 0x80) {
        entryAt += (value & 0x3f) + 2;
        continue;
      }
    } else if (isString(head)) {
      const dataAt = entryAt + stringHeaderBytes(head);
      const isAsLong = entryAt + encodedBytes(own, entryAt) - dataAt === length;
      if (isAsLong && isSame(own, dataAt, bytes, start, end)) return entryAt - base;
      entryAt += entryBytes(own, entryAt);
    } else {
      if (wanted === 0) wanted = parseWanted(bytes, start, end) ? 1 : -1;
      if (wanted > 0 && isWanted(own, entryAt)) return entryAt - base;
      entryAt += entryBytes(own, entryAt);
    }
    for (let left = skip; left > 0 && own[entryAt] !== terminator; left--) {
      entryAt += entryBytes(own, entryAt);
    }
  }
  return 0;
}

/** Returns true if the element at `at`, which must exist, equals the bytes. */
export function isAt(
  view: View,
  ref: number,
  at: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const own = view.bytes(ref);
  const entryAt = view.base(ref) + at;
  const head = own[entryAt];
  if (!isString(head)) return parseWanted(bytes, start, end) && isWanted(own, entryAt);
  const dataAt = entryAt + stringHeaderBytes(head);
  const length = entryAt + encodedBytes(own, entryAt) - dataAt;
  return length === end - start && isSame(own, dataAt, bytes, start, end);
}

/**
 * Compares two strings of the same length. The comparison starts at the end, because names often
 * share a prefix.
 */
function isSame(
  own: Uint8Array,
  dataAt: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  for (let i = end - 1, j = dataAt + end - 1 - start; i >= start; i--, j--) {
    if (own[j] !== bytes[i]) return false;
  }
  return true;
}

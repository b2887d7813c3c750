/**
 * Basic operations on byte ranges, used by every layer. A range is `(bytes, start, end)`, with
 * `end` exclusive. Names are converted to strings only through `latin1`, which is lossless for all
 * 256 byte values. Keys and values stay bytes.
 */
import { readNatively, writeNatively } from './native-text.ts';

/** Shorter ranges are faster to copy byte by byte. */
const wordBytesMin = 8;
/** From this length on, comparing by words is faster. */
const equalWordBytesMin = 16;
/** The same for ordering ranges, which often differ early. */
const comparedWordBytesMin = 128;

// A weak cache of DataViews for word access. The views of the latest source and target are also
// kept in variables, because a cache lookup costs 6 ns and most copies are between the same two
// buffers.
const views = new WeakMap<Uint8Array, DataView>();
let latestSource: Uint8Array = new Uint8Array(0);
let latestSourceView: DataView = new DataView(latestSource.buffer);
let latestTarget = latestSource;
let latestTargetView = latestSourceView;

function viewOf(bytes: Uint8Array): DataView {
  let view = views.get(bytes);
  if (view === undefined) {
    view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    views.set(bytes, view);
  }
  return view;
}

/** Returns a cached DataView of `bytes`, for hot functions that read unaligned words. */
export function sourceView(bytes: Uint8Array): DataView {
  if (bytes !== latestSource) {
    latestSourceView = viewOf(bytes);
    latestSource = bytes;
  }
  return latestSourceView;
}

/**
 * Returns the view of `bytes` only if that needs no lookup, which is the case after `sourceView`.
 * Hashing and comparing keys use this, because most keys are in the buffer of the current request.
 */
export function readyView(bytes: Uint8Array): DataView | undefined {
  return bytes === latestSource ? latestSourceView : undefined;
}

/** Lets the latest source and target be garbage collected. */
export function forgetViews(): void {
  const none = new Uint8Array(0);
  sourceView(none);
  targetView(none);
}

function targetView(bytes: Uint8Array): DataView {
  if (bytes !== latestTarget) {
    latestTargetView = viewOf(bytes);
    latestTarget = bytes;
  }
  return latestTargetView;
}

/**
 * Copies the range. Source and target may overlap if the target starts before the source.
 * @hot bench/micro/bytes.ts
 */
export function copyBytes(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  const length = end - start;
  if (length < wordBytesMin) {
    for (let i = 0; i < length; i++) target[at + i] = source[start + i];
  } else if (length === source.length) {
    // A whole array is often a temporary one, for which a view would cost more than the copy.
    target.set(source, at);
  } else if (length < blockBytes) {
    copyWords(sourceView(source), start, end, targetView(target), at);
  } else if (length <= blockCopyBytesMax) {
    copyBlocks(sourceView(source), start, end, targetView(target), at);
  } else {
    target.set(source.subarray(start, end), at);
  }
}

/** Copies at least 4 bytes by 32-bit words. The last word may overlap the previous one. */
export function copyWords(
  source: DataView,
  start: number,
  end: number,
  target: DataView,
  at: number,
): void {
  // Read the last word first, because the copy may overwrite it.
  const last = source.getInt32(end - 4, true);
  const wordsEnd = end - 4;
  const shift = at - start;
  for (let from = start; from < wordsEnd; from += 4) {
    target.setInt32(from + shift, source.getInt32(from, true), true);
  }
  target.setInt32(wordsEnd + shift, last, true);
}

export const strideBytes = 16;

/**
 * Copies `length` bytes, rounded up to whole strides, for which both views must have room. For
 * short ranges of varying length, this avoids most mispredicted branches.
 */
export function copyStrides(
  source: DataView,
  at: number,
  length: number,
  target: DataView,
  to: number,
): void {
  for (let i = 0; i < length; i += strideBytes) {
    target.setInt32(to + i, source.getInt32(at + i, true), true);
    target.setInt32(to + i + 4, source.getInt32(at + i + 4, true), true);
    target.setInt32(to + i + 8, source.getInt32(at + i + 8, true), true);
    target.setInt32(to + i + 12, source.getInt32(at + i + 12, true), true);
  }
}

/** The unit of `copyBlocks`, and the minimum length that it can copy. */
export const blockBytes = 32;

/**
 * The longest range to copy with `copyBlocks`. Longer ranges are copied natively, for example with
 * `Uint8Array.set`. A native copy has a fixed cost of 100 ns, and its cost per byte rises if the
 * source or the target is shared memory (bench/micro/bytes.ts).
 */
export const blockCopyBytesMax = 1536;

/**
 * Copies a range of at least `blockBytes`. Copying 64 bytes takes 18 ns, compared with 27 ns by
 * 32-bit words.
 *
 * It copies 8 bytes at a time as doubles, because reading them as BigInts would allocate. The bit
 * pattern of a NaN can change when it is copied as a double, so a block that contains a NaN is
 * copied by words. Source and target may overlap if the target starts before the source.
 * @hot bench/micro/bytes.ts
 */
export function copyBlocks(
  source: DataView,
  start: number,
  end: number,
  target: DataView,
  at: number,
): void {
  const shift = at - start;
  const lastAt = end - blockBytes;
  // The last block can overlap the previous block. Read the last block first, because the copy
  // could overwrite it.
  const e = source.getFloat64(lastAt, true);
  const f = source.getFloat64(lastAt + 8, true);
  const g = source.getFloat64(lastAt + 16, true);
  const h = source.getFloat64(lastAt + 24, true);
  // The sum is NaN if any operand is.
  const isLastNumber = !Number.isNaN(e + f + g + h);
  // If the last block has a NaN, the bytes that remain after the loop are copied by `copyWords`.
  // That function needs at least 4 bytes, so the loop must leave that many.
  const blocksEnd = isLastNumber ? lastAt : lastAt - 4;
  let from = start;
  for (; from < blocksEnd; from += blockBytes) {
    const a = source.getFloat64(from, true);
    const b = source.getFloat64(from + 8, true);
    const c = source.getFloat64(from + 16, true);
    const d = source.getFloat64(from + 24, true);
    const to = from + shift;
    if (Number.isNaN(a + b + c + d)) {
      copyWords(source, from, from + blockBytes, target, to);
      continue;
    }
    target.setFloat64(to, a, true);
    target.setFloat64(to + 8, b, true);
    target.setFloat64(to + 16, c, true);
    target.setFloat64(to + 24, d, true);
  }
  if (!isLastNumber) {
    copyWords(source, from, end, target, from + shift);
    return;
  }
  const to = lastAt + shift;
  target.setFloat64(to, e, true);
  target.setFloat64(to + 8, f, true);
  target.setFloat64(to + 16, g, true);
  target.setFloat64(to + 24, h, true);
}

/** Concatenates the pieces into a new buffer. */
export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}

/** Copies the range into a new buffer. */
export function cutBytes(source: Uint8Array, start: number, end: number): Uint8Array {
  return source.slice(start, end);
}

/** @hot bench/micro/bytes.ts */
export function bytesEqual(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): boolean {
  const length = aEnd - aStart;
  if (length !== bEnd - bStart) return false;
  if (length >= equalWordBytesMin) {
    return wordsEqual(sourceView(a), aStart, aEnd, targetView(b), bStart);
  }
  for (let i = aStart, j = bStart; i < aEnd; i++, j++) if (a[i] !== b[j]) return false;
  return true;
}

/** Compares at least 4 bytes by 32-bit words. The last word may overlap the previous one. */
function wordsEqual(
  a: DataView,
  aStart: number,
  aEnd: number,
  b: DataView,
  bStart: number,
): boolean {
  const wordsEnd = aEnd - 4;
  const shift = bStart - aStart;
  for (let at = aStart; at < wordsEnd; at += 4) {
    if (a.getInt32(at, true) !== b.getInt32(at + shift, true)) return false;
  }
  return a.getInt32(wordsEnd, true) === b.getInt32(wordsEnd + shift, true);
}

/**
 * Compares two ranges like memcmp and returns a negative number, 0 or a positive number. If one
 * range is a prefix of the other, the shorter range sorts first.
 */
export function compareBytes(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const length = Math.min(aEnd - aStart, bEnd - bStart);
  for (let i = 0; i < length; i++) {
    const difference = a[aStart + i] - b[bStart + i];
    if (difference !== 0) return difference;
    if (i === equalWordBytesMin && length >= comparedWordBytesMin) {
      i += equalBytes(
        sourceView(a),
        aStart + i + 1,
        aStart + length,
        targetView(b),
        bStart + i + 1,
      );
    }
  }
  return aEnd - aStart - (bEnd - bStart);
}

/** Returns the length of the equal 32-bit words with which the ranges begin. */
function equalBytes(
  a: DataView,
  aStart: number,
  aEnd: number,
  b: DataView,
  bStart: number,
): number {
  const shift = bStart - aStart;
  let at = aStart;
  while (at <= aEnd - 4 && a.getInt32(at, true) === b.getInt32(at + shift, true)) at += 4;
  return at - aStart;
}

/**
 * Returns the position of the first `byte` in the range, or -1. The built-in `indexOf` has no end
 * parameter, so it would scan the rest of a receive buffer.
 */
export function indexOfByte(bytes: Uint8Array, byte: number, start: number, end: number): number {
  for (let at = start; at < end; at++) if (bytes[at] === byte) return at;
  return -1;
}

/**
 * A name or setting from a client is converted to a string only if it has at most this many bytes.
 * Longer names and settings serve no purpose and could fill the JavaScript heap. V8 cannot create
 * strings of 512 MiB at all.
 */
export const textBytesMax = 1024 * 1024;

/** The maximum string length in V8, rounded down. */
export const stringBytesMax: number = 2 ** 29 - 64;

/**
 * Up to these lengths, a loop converts between bytes and strings faster than Node's native
 * functions (bench/micro/bytes.ts).
 */
const loopReadMax = 32;
const loopWriteMax = 16;

/** For each short length, an array that passes the character codes in one call. */
const codeLists = Array.from({ length: loopReadMax + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

/** The range as a string of one character per byte. */
export function latin1(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > loopReadMax) return readNatively(bytes, start, end);
  if (length <= 1) return length === 1 ? String.fromCharCode(bytes[start]) : '';
  const codes = codeLists[length];
  for (let i = 0; i < length; i++) codes[i] = bytes[start + i] | 0;
  return String.fromCharCode.apply(undefined, codes);
}

/** Writes a string of characters below 256, one byte each; returns the position after it. */
export function writeLatin1(text: string, target: Uint8Array, at: number): number {
  const { length } = text;
  if (length > loopWriteMax) writeNatively(text, target, at);
  else for (let i = 0; i < length; i++) target[at + i] = text.charCodeAt(i);
  return at + length;
}

export function latin1Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  writeLatin1(text, bytes, 0);
  return bytes;
}

/** Returns the string's bytes as little-endian 32-bit words. The last is padded with zeros. */
export function latin1Words(text: string): number[] {
  const words: number[] = [];
  for (let at = 0; at < text.length; at++) {
    if (at % 4 === 0) words.push(0);
    words[at >> 2] |= text.charCodeAt(at) << (8 * (at % 4));
  }
  return words;
}

/**
 * Bit operations on byte ranges. Bit 0 is the most significant bit of the first byte, as in Redis
 * bitmaps. Bit positions are safe integers rather than int32 values, because a 512 MiB range has
 * 2^32 bits.
 */
import { kernelsFor } from './kernels/kernels.ts';

/**
 * Ranges of at least this many bytes are read as 32-bit words. For shorter ranges, creating an
 * Int32Array view is not worthwhile.
 */
const wordBytesMin = 128;
/** Counting in place needs a new view of the bytes, so the kernel's copy pays off early. */
const kernelBytesMin = 512;
/** A long search skips blocks of this size by counting their bits, which is three times as fast. */
const blockBytes = 16_384;

const onesOfByte = Uint8Array.from({ length: 256 }, (_, byte) => onesOfWord(byte));

/** Returns the population count of a word. */
function onesOfWord(word: number): number {
  let bits = word - ((word >>> 1) & 0x55555555);
  bits = (bits & 0x33333333) + ((bits >>> 2) & 0x33333333);
  bits = (bits + (bits >>> 4)) & 0x0f0f0f0f;
  return Math.imul(bits, 0x01010101) >>> 24;
}

/** Returns the aligned words within the range, which must be long enough to contain some. */
function wordsWithin(bytes: Uint8Array, start: number, end: number): Int32Array {
  const first = (bytes.byteOffset + start + 3) & ~3;
  return new Int32Array(bytes.buffer, first, (bytes.byteOffset + end - first) >>> 2);
}

/** Returns the number of set bits. @hot (bench/micro/bits.ts) */
export function countOnes(bytes: Uint8Array, start: number, end: number): number {
  if (end - start < wordBytesMin) return countOnesByByte(bytes, start, end);
  const kernels = kernelsFor(end - start, kernelBytesMin);
  if (kernels !== undefined) {
    const rest = end - ((end - start) & 63);
    return (
      kernels.run(kernels.exports.countOnes, bytes, start, rest) + countOnesByByte(bytes, rest, end)
    );
  }
  const words = wordsWithin(bytes, start, end);
  const from = words.byteOffset - bytes.byteOffset;
  const outside =
    countOnesByByte(bytes, start, from) + countOnesByByte(bytes, from + words.byteLength, end);
  return outside + countOnesOfWords(words);
}

function countOnesByByte(bytes: Uint8Array, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end; at++) count += onesOfByte[bytes[at]];
  return count;
}

/**
 * Counts the set bits of four words at a time, adding their per-byte counts before the final sum.
 * This takes 0.28 ns per byte, compared with 2.2 ns for a lookup table (bench/micro/bits.ts).
 */
function countOnesOfWords(words: Int32Array): number {
  const quadsEnd = words.length & ~3;
  let count = 0;
  let at = 0;
  for (; at < quadsEnd; at += 4) {
    let a = words[at];
    let b = words[at + 1];
    let c = words[at + 2];
    let d = words[at + 3];
    a = (a - ((a >>> 1) & 0x55555555)) | 0;
    b = (b - ((b >>> 1) & 0x55555555)) | 0;
    c = (c - ((c >>> 1) & 0x55555555)) | 0;
    d = (d - ((d >>> 1) & 0x55555555)) | 0;
    a = (a & 0x33333333) + ((a >>> 2) & 0x33333333);
    b = (b & 0x33333333) + ((b >>> 2) & 0x33333333);
    c = (c & 0x33333333) + ((c >>> 2) & 0x33333333);
    d = (d & 0x33333333) + ((d >>> 2) & 0x33333333);
    const ab = (a + b) | 0;
    const cd = (c + d) | 0;
    const sums =
      (ab & 0x0f0f0f0f) + ((ab >>> 4) & 0x0f0f0f0f) + (cd & 0x0f0f0f0f) + ((cd >>> 4) & 0x0f0f0f0f);
    count += Math.imul(sums, 0x01010101) >>> 24;
  }
  for (; at < words.length; at++) count += onesOfWord(words[at]);
  return count;
}

/**
 * Returns the offset, within the range, of the first bit that equals `bit`, or -1 if there is none.
 * @hot (bench/micro/bits.ts)
 */
export function findBit(bytes: Uint8Array, start: number, end: number, bit: 0 | 1): number {
  if (end - start > 2 * blockBytes) return findBitInBlocks(bytes, start, end, bit);
  const skipped = bit === 1 ? 0 : 0xff;
  let at = start;
  const bytesEnd = Math.min(end, start + wordBytesMin);
  while (at < bytesEnd && bytes[at] === skipped) at++;
  if (at === bytesEnd && end - at >= wordBytesMin) {
    at = skipWords(bytes, at, end, bit);
  }
  while (at < end && bytes[at] === skipped) at++;
  if (at === end) return -1;
  return (at - start) * 8 + Math.clz32(bytes[at] ^ skipped) - 24;
}

function findBitInBlocks(bytes: Uint8Array, start: number, end: number, bit: 0 | 1): number {
  const early = findBit(bytes, start, start + blockBytes, bit);
  if (early >= 0) return early;
  const skippedOnes = bit === 1 ? 0 : 8 * blockBytes;
  let at = start + blockBytes;
  while (end - at > blockBytes && countOnes(bytes, at, at + blockBytes) === skippedOnes) {
    at += blockBytes;
  }
  const found = findBit(bytes, at, Math.min(end, at + blockBytes), bit);
  return found < 0 ? -1 : (at - start) * 8 + found;
}

/** Returns a position at or before the first byte that contains `bit`. */
function skipWords(bytes: Uint8Array, start: number, end: number, bit: 0 | 1): number {
  const words = wordsWithin(bytes, start, end);
  const from = words.byteOffset - bytes.byteOffset;
  if (findBit(bytes, start, from, bit) >= 0) return start;
  const skipped = bit === 1 ? 0 : -1;
  let at = 0;
  while (at < words.length && words[at] === skipped) at++;
  return from + 4 * at;
}

/**
 * Returns bits [offset, offset + count) of the range as a number. `count` is at most 53, and bits
 * past the end read as 0.
 */
export function readBits(
  bytes: Uint8Array,
  start: number,
  end: number,
  offset: number,
  count: number,
): number {
  let at = start + Math.floor(offset / 8);
  let value = 0;
  let free = 8 - (offset & 7);
  for (let left = count; left > 0; at++, free = 8) {
    const taken = Math.min(left, free);
    const byte = at < end ? bytes[at] : 0;
    value = value * (1 << taken) + ((byte >>> (free - taken)) & ((1 << taken) - 1));
    left -= taken;
  }
  return value;
}

/** Sets each of the first `length` words of `target` to `target` AND `source`. */
export function andWords(target: Int32Array, source: Int32Array, length: number): void {
  for (let i = 0; i < length; i++) target[i] &= source[i];
}

export function orWords(target: Int32Array, source: Int32Array, length: number): void {
  for (let i = 0; i < length; i++) target[i] |= source[i];
}

export function xorWords(target: Int32Array, source: Int32Array, length: number): void {
  for (let i = 0; i < length; i++) target[i] ^= source[i];
}

export function notWords(target: Int32Array, length: number): void {
  for (let i = 0; i < length; i++) target[i] = ~target[i];
}

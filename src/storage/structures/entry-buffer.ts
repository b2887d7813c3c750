/**
 * A reusable buffer that collects encoded listpack entries, so that they can be appended to a
 * listpack in one operation. Appending several entries this way needs only one resize and one copy
 * (bench/micro/listpack.ts).
 */
import { copyBytes } from '../../common/base/bytes.ts';
import {
  hiOf,
  hiOfBigint,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
} from '../../common/base/number.ts';
import {
  backLengthBytes,
  integer16,
  integer24,
  integer32,
  integer64,
  string6Bytes,
  string12Bytes,
  string32,
} from './listpack-entry.ts';

const bytesFirst = 1024;
/** `clear` discards a buffer larger than this. */
const bytesKept = 1 << 20;
/** The maximum overhead of an entry, in addition to its string. */
const overheadBytesMax = 10;
/** For strings of at least this length, `Uint8Array.set` is faster than `copyBytes`. */
const nativeCopyBytesMin = 512;

export class EntryBuffer {
  bytes = new Uint8Array(bytesFirst);
  length = 0;
  count = 0;

  clear(): void {
    if (this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesFirst);
    this.length = 0;
    this.count = 0;
  }

  /** `value` is an int32. */
  addInt32(value: number): void {
    if (value < 0 || value > 127) {
      this.addInt64(value, value >> 31);
      return;
    }
    this.#room(2);
    this.bytes[this.length] = value;
    this.bytes[this.length + 1] = 1;
    this.length += 2;
    this.count++;
  }

  /** Adds an int64, given as two halves, in its shortest encoding. */
  addInt64(lo: number, hi: number): void {
    this.#room(overheadBytesMax);
    const { bytes } = this;
    let at = this.length;
    const start = at;
    if (lo >> 31 !== hi) {
      bytes[at++] = integer64;
      at = this.#word(lo, at, 4);
      at = this.#word(hi, at, 4);
    } else if (lo >= 0 && lo <= 127) {
      bytes[at++] = lo;
    } else if (lo >= -0x1000 && lo <= 0xfff) {
      bytes[at++] = 0xc0 | ((lo >>> 8) & 0x1f);
      bytes[at++] = lo;
    } else if (lo >= -0x8000 && lo <= 0x7fff) {
      bytes[at++] = integer16;
      at = this.#word(lo, at, 2);
    } else if (lo >= -0x80_0000 && lo <= 0x7f_ffff) {
      bytes[at++] = integer24;
      at = this.#word(lo, at, 3);
    } else {
      bytes[at++] = integer32;
      at = this.#word(lo, at, 4);
    }
    bytes[at] = at - start;
    this.length = at + 1;
    this.count++;
  }

  /**
   * Adds a string. If the string is the canonical decimal form of an int64, it is stored as an
   * integer.
   */
  addString(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    const value = parseSafeInteger(source, start, end);
    if (!Number.isNaN(value)) {
      this.addInt64(loOf(value), hiOf(value));
      return;
    }
    if (length >= 16 && length <= 20) {
      const large = parseInt64(source, start, end);
      if (large !== undefined) {
        this.addInt64(loOfBigint(large), hiOfBigint(large));
        return;
      }
    }
    this.#room(length + overheadBytesMax);
    const { bytes } = this;
    const first = this.length;
    let at = first;
    if (length < string6Bytes) {
      bytes[at++] = 0x80 | length;
    } else if (length < string12Bytes) {
      bytes[at++] = 0xe0 | (length >>> 8);
      bytes[at++] = length;
    } else {
      bytes[at++] = string32;
      at = this.#word(length, at, 4);
    }
    if (length < nativeCopyBytesMin) copyBytes(source, start, end, bytes, at);
    else bytes.set(source.subarray(start, end), at);
    this.length = this.#backLength(at + length, at + length - first);
    this.count++;
  }

  /** Adds an entry that is already encoded in source[start, end). */
  addEncoded(source: Uint8Array, start: number, end: number): void {
    this.#room(end - start);
    copyBytes(source, start, end, this.bytes, this.length);
    this.length += end - start;
    this.count++;
  }

  /**
   * Writes the back-length: the length of the entry's encoding and data, in a form that is read
   * from its last byte backwards.
   */
  #backLength(at: number, encoded: number): number {
    const { bytes } = this;
    const size = backLengthBytes(encoded);
    let left = encoded;
    for (let i = size - 1; i > 0; i--) {
      bytes[at + i] = (left & 0x7f) | 0x80;
      left >>>= 7;
    }
    bytes[at] = left;
    return at + size;
  }

  #word(value: number, at: number, size: number): number {
    for (let i = 0; i < size; i++) this.bytes[at + i] = value >>> (8 * i);
    return at + size;
  }

  #room(added: number): void {
    const needed = this.length + added;
    if (needed <= this.bytes.length) return;
    const grown = new Uint8Array(2 * needed);
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }
}

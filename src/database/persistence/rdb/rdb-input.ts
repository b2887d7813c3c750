/**
 * Decodes lengths, strings and numbers from RDB data that arrives in chunks.
 *
 *   feed(chunk) ──▶ mark ──▶ read, read, … ──▶ mark again, or rewind if bytes are missing
 *
 * `mark` saves the read position, and the data between two marks is called a unit. If a read
 * returns `missing`, the caller rewinds to the mark and retries the unit once `isFilled` is true.
 * `isFilled` becomes true only when all the bytes that the failed read needed have arrived, so a
 * unit is retried only a few times, however small the chunks are.
 *
 * Chunks are read in place. Only a unit that spans chunks is copied to a buffer. That buffer grows
 * as bytes arrive, and is never sized from a length that the data declares.
 *
 * The caller must not modify a chunk until the next call of `feed` or `release`.
 */
import { lzfDecompress } from '../../../common/base/lzf.ts';
import { integerBytesMax, writeInteger } from '../../../common/base/number.ts';
import type { CompressionGauge } from './compression-gauge.ts';
import { length32, length64, lengthForms, stringEncodings } from './types.ts';

/** Results of a read: `missing` if the bytes have not arrived yet, `broken` if they are invalid. */
export const missing = -1;
export const broken = -2;

/** Maximum length of a string. It equals the size limit of a value. */
export const stringBytesMax = 2 ** 31 - 2 ** 21;
/** The error for a string longer than `stringBytesMax`. Redis never writes such a string. */
export const tooLong = 'A string is too long';
/** Maximum expansion ratio of LZF. */
export const expansionMax = 88;
/**
 * Limits the preallocation for a collection, whatever element count the data declares. The limit is
 * 64 elements, plus one element for every 2 bytes that have arrived but are still unread.
 */
const elementsPreallocated = 64;
const elementBytesMin = 2;
/** A buffer that has grown beyond this size is not kept for reuse. */
const bytesKept = 1 << 20;
const bytesFirst = 4096;

const noBytes = new Uint8Array(0);

/**
 * A decoded string. It normally points into the input. If the string was stored as an integer or
 * compressed, it points to its own buffer.
 */
export class RdbString {
  bytes: Uint8Array = noBytes;
  start = 0;
  end = 0;
  #scratch = noBytes;

  get length(): number {
    return this.end - this.start;
  }

  /** Points the string at `length` bytes of its own buffer, for the caller to fill. */
  own(length: number): void {
    const had = this.#scratch.length;
    if (had < length || (had > bytesKept && length < had)) {
      const isLarge = 2 * length > bytesKept;
      this.#scratch = new Uint8Array(isLarge ? length : Math.max(2 * length, bytesFirst));
    }
    this.bytes = this.#scratch;
    this.start = 0;
    this.end = length;
  }

  /** Sets the string to a copy of bytes[start, end). */
  copy(bytes: Uint8Array, start: number, end: number): void {
    this.own(end - start);
    for (let i = start, to = 0; i < end; i++, to++) this.bytes[to] = bytes[i];
  }

  setInteger(value: number): void {
    this.own(integerBytesMax);
    this.end = writeInteger(value, this.bytes, 0);
  }
}

export class RdbInput {
  bytes: Uint8Array = noBytes;
  /** The unread input is bytes[at, end). */
  at = 0;
  end = 0;
  /**
   * True if the last call of `length` read an encoding type instead of a length. An encoding type
   * indicates that a string is stored as an integer or is compressed with LZF.
   */
  isEncoded = false;
  /** The low and high 32 bits of the length that `unsigned` read. */
  low = 0;
  high = 0;
  /** The error message, after a read has returned `broken`. */
  reason = '';
  /** True if `reason` describes valid data that this server cannot load. */
  isRefused = false;
  /** If set, it is shown the strings that are not compressed. */
  gauge: CompressionGauge | undefined;
  /** Offset of `bytes[0]` in the whole input. */
  #origin = 0;
  #mark = 0;
  /** Bytes required after the mark before the unit is retried. */
  #wanted = 0;
  #gathered = noBytes;

  /**
   * Offset of the next byte in the whole input. After `missing`, the offset of the incomplete item.
   */
  get position(): number {
    return this.#origin + this.at;
  }

  /** True if enough bytes have arrived to retry the unit. */
  get isFilled(): boolean {
    return this.end - this.#mark >= Math.max(this.#wanted, 1);
  }

  /** Supplies the next chunk. All complete units in the previous chunks must have been read. */
  feed(bytes: Uint8Array, start: number, end: number): void {
    const left = this.end - this.at;
    const position = this.position;
    if (left === 0) {
      this.bytes = bytes;
      this.at = start;
      this.end = end;
      if (this.#gathered.length > bytesKept) this.#gathered = noBytes;
    } else {
      this.#gather(left, bytes, start, end);
    }
    this.#origin = position - this.at;
    this.#mark = this.at;
  }

  /** Joins the unread rest of the previous chunks and the new chunk in `#gathered`. */
  #gather(left: number, bytes: Uint8Array, start: number, end: number): void {
    const needed = left + end - start;
    const old = this.bytes;
    if (this.#gathered.length < needed) {
      this.#gathered = new Uint8Array(Math.max(2 * needed, bytesFirst));
    } else if (this.#gathered === old && this.at > 0) {
      old.copyWithin(0, this.at, this.end);
      this.at = 0;
    }
    if (this.#gathered !== old) this.#gathered.set(old.subarray(this.at, this.end), 0);
    this.#gathered.set(bytes.subarray(start, end), left);
    this.bytes = this.#gathered;
    this.at = 0;
    this.end = needed;
  }

  /** Starts over with bytes[start, end) as the entire input. */
  begin(bytes: Uint8Array, start: number, end: number): void {
    this.forget();
    this.#origin = 0;
    this.feed(bytes, start, end);
  }

  /** Drops the buffered input. */
  forget(): void {
    this.bytes = noBytes;
    this.at = 0;
    this.end = 0;
  }

  /** Marks the start of a unit. */
  mark(): void {
    this.#mark = this.at;
    this.#wanted = 0;
  }

  /** Returns to the mark, so that the unit is retried when more data arrives. */
  rewind(): void {
    this.at = this.#mark;
  }

  /** Copies the unread rest of the last chunk, so that the caller can overwrite the chunk. */
  release(): void {
    const left = this.end - this.at;
    if (this.bytes === this.#gathered || left === 0) return;
    const { position } = this;
    this.#gather(left, noBytes, 0, 0);
    this.#origin = position - this.at;
    this.#mark = this.at;
  }

  /** Returns true if `length` more bytes are available. Otherwise records that they are needed. */
  has(length: number): boolean {
    if (this.at + length <= this.end) return true;
    this.#wanted = this.at + length - this.#mark;
    return false;
  }

  /** Limits an element count that the data declares to what is plausible for the bytes received. */
  plausibleCount(count: number): number {
    const likely = elementsPreallocated + Math.floor((this.end - this.at) / elementBytesMin);
    return Math.min(count, likely);
  }

  fail(reason: string): typeof broken {
    this.reason = reason;
    this.isRefused = false;
    return broken;
  }

  refuse(reason: string): typeof broken {
    this.reason = reason;
    this.isRefused = true;
    return broken;
  }

  // Numbers.

  /** Reads a byte, or returns `missing`. */
  byte(): number {
    return this.has(1) ? this.bytes[this.at++] : missing;
  }

  /** Skips `length` bytes. Returns 0 or `missing`. */
  skip(length: number): number {
    if (!this.has(length)) return missing;
    this.at += length;
    return 0;
  }

  /** Peeks at the little-endian int32 at offset `skip` from `at`. The bytes must be available. */
  int32(skip: number): number {
    const { bytes } = this;
    const at = this.at + skip;
    return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
  }

  /** Like `int32`, for a big-endian uint32. */
  #uint32(skip: number): number {
    const { bytes } = this;
    const at = this.at + skip;
    const high = (bytes[at] << 24) | (bytes[at + 1] << 16);
    return (high | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 0;
  }

  /**
   * Reads a length. A length above 2^53 is rounded. If the bytes hold an encoding type instead,
   * returns that type and sets `isEncoded`. As in Redis, callers that expect no encoding treat the
   * returned value as a length.
   */
  length(): number {
    this.isEncoded = false;
    if (!this.has(1)) return missing;
    const first = this.bytes[this.at];
    switch (first >> 6) {
      case lengthForms.bits6:
        this.at++;
        return first;
      case lengthForms.bits14:
        this.at++;
        if (!this.has(1)) return missing;
        return ((first & 0x3f) << 8) | this.bytes[this.at++];
      case lengthForms.encoded:
        this.at++;
        this.isEncoded = true;
        return first & 0x3f;
      default:
        return this.#longLength(first);
    }
  }

  #longLength(first: number): number {
    if (first === length32) {
      this.at++;
      if (!this.has(4)) return missing;
      this.at += 4;
      return this.#uint32(-4);
    }
    this.at++;
    if (first !== length64) {
      return this.fail(`Unknown length encoding ${first >> 6} in rdbLoadLen()`);
    }
    if (!this.has(8)) return missing;
    this.at += 8;
    return this.#uint32(-8) * 2 ** 32 + this.#uint32(-4);
  }

  /** Reads an exact 64-bit length into `low` and `high`. Returns 0, `missing` or `broken`. */
  unsigned(): number {
    const isLong = this.bytes[this.at] === length64;
    const length = this.length();
    if (length < 0) return length;
    this.low = isLong ? this.#uint32(-4) | 0 : length | 0;
    this.high = isLong ? this.#uint32(-8) | 0 : 0;
    return 0;
  }

  /** Reads an 8-byte double. The caller must check `has(8)` first. */
  double(): number {
    const low = this.int32(0);
    const high = this.int32(4);
    this.at += 8;
    halves[0] = low;
    halves[1] = high;
    return doubles[0];
  }

  // Strings.

  /** Reads a string into `target`. Returns 0, `missing` or `broken`. */
  string(target: RdbString): number {
    const length = this.length();
    if (length < 0) return length;
    if (this.isEncoded) return this.#encodedString(length, target);
    if (length > stringBytesMax) return this.fail(tooLong);
    if (!this.has(length)) return missing;
    target.bytes = this.bytes;
    target.start = this.at;
    target.end = this.at + length;
    this.at = target.end;
    this.gauge?.sample(this.bytes, target.start, target.end, this.position);
    return 0;
  }

  #encodedString(encoding: number, target: RdbString): number {
    if (encoding === stringEncodings.lzf) return this.#compressed(target);
    if (encoding > stringEncodings.int32) {
      return this.fail(`Unknown RDB string encoding type ${encoding}`);
    }
    const bytes = 1 << encoding;
    if (!this.has(bytes)) return missing;
    const shift = 32 - 8 * bytes;
    let value = 0;
    for (let i = 0; i < bytes; i++) value |= this.bytes[this.at + i] << (8 * i);
    this.at += bytes;
    target.setInteger((value << shift) >> shift);
    return 0;
  }

  #compressed(target: RdbString): number {
    const from = this.length();
    if (from < 0) return from;
    const to = this.length();
    if (to < 0) return to;
    if (from > stringBytesMax) return this.fail(tooLong);
    if (!this.has(from)) return missing;
    const { at } = this;
    this.at += from;
    if (to <= stringBytesMax && to <= from * expansionMax) {
      target.own(to);
      if (lzfDecompress(this.bytes, at, this.at, target.bytes, 0, to)) return 0;
    }
    return this.fail('Invalid LZF compressed string');
  }
}

const doubles = new Float64Array(1);
const halves = new Int32Array(doubles.buffer);

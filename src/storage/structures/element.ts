/**
 * A reusable reference to the bytes of one element of a container.
 *
 * For a string, the reference points into the block of memory that holds the string. Containers
 * store integers in binary, so an integer is first formatted in decimal in this object's scratch
 * buffer. Callers that need only bytes can therefore treat strings and integers alike.
 *
 * (1) `bytes[start, end)` is valid until the next allocation, free or write in the arena (the
 *     memory that holds all data), or until this object is set to another element.
 * (2) For an integer, `lo` and `hi` are always exact. `value` is NaN outside ±(2^53 - 1).
 */
import {
  hiOf,
  integerBytesMax,
  isSafeInt64,
  joinInt64,
  loOf,
  writeInt64,
  writeInteger,
} from '../../common/base/number.ts';
import { addChunkHolder } from '../memory/chunk-holders.ts';

export class Element {
  bytes: Uint8Array;
  start = 0;
  end = 0;
  /**
   * True if the container stores the element as an integer. If false, the stored string may still
   * be a decimal integer.
   */
  isInteger = false;
  /** The integer value, or NaN for a string or an unsafe integer. */
  value = Number.NaN;
  /** The low 32 bits of the integer, as signed. */
  lo = 0;
  /** The high 32 bits of the integer, as signed. */
  hi = 0;
  readonly #scratch = new Uint8Array(integerBytesMax);

  constructor() {
    this.bytes = this.#scratch;
    addChunkHolder(this);
  }

  get length(): number {
    return this.end - this.start;
  }

  setString(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.isInteger = false;
    this.value = Number.NaN;
  }

  /** `value` is a safe integer. */
  setInteger(value: number): void {
    this.value = value;
    this.lo = loOf(value);
    this.hi = hiOf(value);
    this.#spelled(writeInteger(value, this.#scratch, 0));
  }

  /** `value` must be a signed 32-bit integer. */
  setInt32(value: number): void {
    this.value = value;
    this.lo = value;
    this.hi = value >> 31;
    this.#spelled(writeInteger(value, this.#scratch, 0));
  }

  setInt64(lo: number, hi: number): void {
    this.value = isSafeInt64(lo, hi) ? joinInt64(lo, hi) : Number.NaN;
    this.lo = lo;
    this.hi = hi;
    this.#spelled(writeInt64(lo, hi, this.#scratch, 0));
  }

  #spelled(end: number): void {
    this.bytes = this.#scratch;
    this.start = 0;
    this.end = end;
    this.isInteger = true;
  }
}

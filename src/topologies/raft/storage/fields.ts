/**
 * Writes and reads the fields of messages and log entries. Numbers are little-endian doubles that
 * hold non-negative safe integers. Byte strings have a 32-bit length.
 */
import { copyBytes, latin1, writeLatin1 } from '../../../common/base/bytes.ts';

/** Thrown for input that does not have the expected form. */
export class Malformed extends Error {}

/** Returns undefined if `read` meets malformed input. */
export function unlessMalformed<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

const bytesMin = 4096;
/** A larger buffer is released by `clear`. */
const idleBytesMax = 4 * 1024 * 1024;

export class FieldWriter {
  bytes = new Uint8Array(bytesMin);
  length = 0;
  #view = new DataView(this.bytes.buffer);

  /** Empties the writer. If `isLent`, the old buffer is still in use and is not overwritten. */
  clear(isLent = false): void {
    this.length = 0;
    if (isLent || this.bytes.length > idleBytesMax) this.#use(new Uint8Array(bytesMin));
  }

  byte(value: number): void {
    this.#reserve(1);
    this.bytes[this.length++] = value;
  }

  count(value: number): void {
    this.#reserve(4);
    this.#view.setUint32(this.length, value, true);
    this.length += 4;
  }

  /** Overwrites an earlier `count`. */
  setCount(at: number, value: number): void {
    this.#view.setUint32(at, value, true);
  }

  number(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.length, value, true);
    this.length += 8;
  }

  /** Writes a Latin-1 string. */
  text(value: string): void {
    this.count(value.length);
    this.#reserve(value.length);
    this.length = writeLatin1(value, this.bytes, this.length);
  }

  byteString(bytes: Uint8Array, start = 0, end = bytes.length): void {
    this.count(end - start);
    this.raw(bytes, start, end);
  }

  raw(bytes: Uint8Array, start: number, end: number): void {
    this.#reserve(end - start);
    copyBytes(bytes, start, end, this.bytes, this.length);
    this.length += end - start;
  }

  #reserve(more: number): void {
    const { bytes, length } = this;
    if (length + more <= bytes.length) return;
    this.#use(new Uint8Array(length + more + Math.max(bytesMin, length >>> 1)));
    this.bytes.set(bytes.subarray(0, length));
  }

  #use(bytes: Uint8Array<ArrayBuffer>): void {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer);
  }
}

export class FieldReader {
  at: number;
  end: number;
  readonly bytes: Uint8Array;
  readonly #view: DataView;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isDone(): boolean {
    return this.at >= this.end;
  }

  byte(): number {
    return this.bytes[this.skip(1)];
  }

  count(): number {
    return this.#view.getUint32(this.skip(4), true);
  }

  number(): number {
    const value = this.#view.getFloat64(this.skip(8), true);
    if (!Number.isSafeInteger(value) || value < 0) throw new Malformed('a number is out of range');
    return value;
  }

  text(): string {
    const start = this.skip(this.count());
    return latin1(this.bytes, start, this.at);
  }

  /** Returns a view of the input, not a copy. */
  byteString(): Uint8Array {
    const start = this.skip(this.count());
    return this.bytes.subarray(start, this.at);
  }

  /** Returns the position of the skipped bytes. */
  skip(length: number): number {
    if (this.at + length > this.end) throw new Malformed('a field is incomplete');
    this.at += length;
    return this.at - length;
  }
}

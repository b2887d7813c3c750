/**
 * Encodes RDB lengths, integers and strings (docs/formats/rdb.md) into a buffer, updates the CRC,
 * and passes the data to a sink block by block.
 */
import { copyBytes, copyStrides, sourceView } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { lzfKernel } from '../../../common/base/kernels/lzf-compress.ts';
import { lzfCompress } from '../../../common/base/lzf.ts';
import { integerBytesMax, parseSafeInteger, writeInt64 } from '../../../common/base/number.ts';
import { mappedBytesMin } from '../../../common/base/system-memory.ts';
import type { Element } from '../../../storage/structures/element.ts';
import type { ByteSink } from './byte-sink.ts';
import { CompressionSampler } from './compression-sampler.ts';
import {
  encodedBits,
  integerTextBytesMax,
  length32,
  length64,
  lengthForms,
  stringEncodings,
  uncompressedBytesMax,
} from './types.ts';

const bufferBytes = 65_536;
/** A shorter string has a length of one byte. This is a whole number of strides. */
const shortBytes = 64;
/** Room for a header of any kind. */
const headBytes = 32;
/** Compression must save at least this many bytes to make up for the extra length headers. */
const savedBytesMin = 4;
/** A scratch buffer that has grown beyond this size is kept only while a file is written. */
const scratchBytesKept = 1 << 20;
/** A shorter output does not repay the loading of the faster compressor. */
const kernelBytesMin = 4096;

export interface OutputOptions {
  readonly compresses: boolean;
  /** Shorter strings are never compressed. The default is `uncompressedBytesMax` + 1. */
  readonly compressedBytesMin?: number;
  /**
   * Whether to use the faster compressor, and to give up on incompressible data. The bytes then
   * differ from those of Redis.
   */
  readonly favorsSpeed?: boolean;
  /** Whether to compute the checksum. Saving is faster without it. */
  readonly sums: boolean;
}

export class RdbOutput {
  /** The number of bytes written, including those that are still in the buffer. */
  get written(): number {
    return this.#flushed + this.#at;
  }

  /** Whether subsequent strings are compressed. */
  compresses: boolean;
  readonly #sink: ByteSink;
  readonly #compressedBytesMin: number;
  readonly #sampler: CompressionSampler | undefined;
  readonly #sums: boolean;
  readonly #crc = new Crc64();
  readonly #buffer = new Uint8Array(bufferBytes);
  readonly #view = new DataView(this.#buffer.buffer);
  #at = 0;
  #flushed = 0;
  #compressed = new Uint8Array(0);
  readonly #digits = new Uint8Array(integerBytesMax);

  constructor(sink: ByteSink, options: OutputOptions) {
    this.#sink = sink;
    this.compresses = options.compresses;
    this.#compressedBytesMin = options.compressedBytesMin ?? uncompressedBytesMax + 1;
    this.#sampler = options.favorsSpeed ? new CompressionSampler() : undefined;
    this.#sums = options.sums;
  }

  flush(): void {
    if (this.#at === 0) return;
    if (this.#sums) this.#crc.update(this.#buffer, 0, this.#at);
    this.#sink.write(this.#buffer, 0, this.#at);
    this.#flushed += this.#at;
    this.#at = 0;
  }

  /** Writes the checksum of all preceding bytes, or 0 if checksums are disabled. */
  checksum(): void {
    if (this.#compressed.length > scratchBytesKept) this.#compressed = new Uint8Array(0);
    this.flush();
    this.#at = this.#crc.write(this.#buffer, 0);
    this.#sink.write(this.#buffer, 0, this.#at);
    this.#flushed += this.#at;
    this.#at = 0;
  }

  // Plain bytes.

  byte(value: number): void {
    if (this.#at === bufferBytes) this.flush();
    this.#buffer[this.#at++] = value;
  }

  /** Writes each character of `text` as one byte. */
  text(text: string): void {
    for (let i = 0; i < text.length; i++) this.byte(text.charCodeAt(i));
  }

  /** Writes a little-endian 64-bit integer, given as its low and high 32 bits. */
  int64(lo: number, hi: number): void {
    this.#room(8);
    this.#view.setInt32(this.#at, lo, true);
    this.#view.setInt32(this.#at + 4, hi, true);
    this.#at += 8;
  }

  double(value: number): void {
    this.#room(8);
    this.#view.setFloat64(this.#at, value, true);
    this.#at += 8;
  }

  raw(bytes: Uint8Array, start: number, end: number): void {
    for (let from = start; from < end;) {
      if (this.#at === bufferBytes) this.flush();
      const to = Math.min(end, from + bufferBytes - this.#at);
      copyBytes(bytes, from, to, this.#buffer, this.#at);
      this.#at += to - from;
      from = to;
    }
  }

  // Lengths and strings.

  /** Writes a length or count, which must be a non-negative safe integer. */
  length(value: number): void {
    this.#room(headBytes);
    const buffer = this.#buffer;
    if (value < 64) {
      buffer[this.#at++] = value;
    } else if (value < 16_384) {
      buffer[this.#at++] = (lengthForms.bits14 << 6) | (value >>> 8);
      buffer[this.#at++] = value;
    } else if (value < 2 ** 32) {
      buffer[this.#at++] = length32;
      this.#view.setUint32(this.#at, value, false);
      this.#at += 4;
    } else {
      buffer[this.#at++] = length64;
      this.#view.setUint32(this.#at, Math.floor(value / 2 ** 32), false);
      this.#view.setUint32(this.#at + 4, value, false);
      this.#at += 8;
    }
  }

  /** Writes a 64-bit length, given as its low and high 32 bits. */
  unsigned(lo: number, hi: number): void {
    if (hi === 0) {
      this.length(lo >>> 0);
      return;
    }
    this.#room(headBytes);
    this.#buffer[this.#at++] = length64;
    this.#view.setInt32(this.#at, hi, false);
    this.#view.setInt32(this.#at + 4, lo, false);
    this.#at += 8;
  }

  /** Writes a collection element as a string. */
  element(element: Element): void {
    if (!element.isInteger) this.string(element.bytes, element.start, element.end);
    else if (!this.#integer(element.lo, element.hi)) {
      this.plainString(element.bytes, element.start, element.end);
    }
  }

  /** Writes a string, integer-encoded or compressed if possible. */
  string(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length <= integerTextBytesMax) {
      const value = parseSafeInteger(bytes, start, end);
      if (value === (value | 0)) {
        this.#integer(value, value >> 31);
        return;
      }
    } else if (length >= this.#compressedBytesMin && this.compresses) {
      if (this.#compress(bytes, start, end)) return;
    }
    this.plainString(bytes, start, end);
  }

  /** Writes a 64-bit integer, given as its low and high 32 bits, as an RDB string. */
  integerString(lo: number, hi: number): void {
    if (this.#integer(lo, hi)) return;
    this.plainString(this.#digits, 0, writeInt64(lo, hi, this.#digits, 0));
  }

  /** Writes a string without special encoding. */
  plainString(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    const at = this.#at;
    if (
      length < shortBytes &&
      at + shortBytes < bufferBytes &&
      start + shortBytes <= bytes.length
    ) {
      this.#buffer[at] = length;
      copyStrides(sourceView(bytes), start, length, this.#view, at + 1);
      this.#at = at + 1 + length;
      return;
    }
    this.length(length);
    this.raw(bytes, start, end);
  }

  /** Writes an integer-encoded string. Returns false if the value does not fit in 32 bits. */
  #integer(lo: number, hi: number): boolean {
    if (lo >> 31 !== hi) return false;
    this.#room(headBytes);
    const buffer = this.#buffer;
    if (lo >= -0x80 && lo <= 0x7f) {
      buffer[this.#at++] = encodedBits | stringEncodings.int8;
      buffer[this.#at++] = lo;
    } else if (lo >= -0x8000 && lo <= 0x7fff) {
      buffer[this.#at++] = encodedBits | stringEncodings.int16;
      this.#view.setInt16(this.#at, lo, true);
      this.#at += 2;
    } else {
      buffer[this.#at++] = encodedBits | stringEncodings.int32;
      this.#view.setInt32(this.#at, lo, true);
      this.#at += 4;
    }
    return true;
  }

  /**
   * Writes the string compressed. If compression saves too little, writes nothing and returns
   * false.
   */
  #compress(bytes: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    const sampler = this.#sampler;
    if (sampler?.skips(length)) return false;
    const most = length - savedBytesMin;
    const isLong = this.written + length >= kernelBytesMin;
    const kernel = sampler !== undefined && isLong ? lzfKernel() : undefined;
    let compressed: Uint8Array | undefined;
    let to: number;
    if (kernel === undefined) {
      compressed = this.#scratch(most);
      to = lzfCompress(bytes, start, end, compressed, 0, most);
    } else {
      compressed = kernel.compress(bytes, start, end, most, this.#scratch(most));
      to = kernel.length;
    }
    if (compressed === undefined || to <= 0) {
      sampler?.tried(length, 0);
      return false;
    }
    sampler?.tried(length, length - to);
    this.byte(encodedBits | stringEncodings.lzf);
    this.length(to);
    this.length(length);
    this.raw(compressed, 0, to);
    return true;
  }

  #scratch(bytes: number): Uint8Array {
    if (bytes > scratchBytesKept && this.#sampler === undefined) return new Uint8Array(bytes);
    if (this.#compressed.length < bytes) {
      const bytesMin = bytes > scratchBytesKept ? mappedBytesMin() : 8192;
      this.#compressed = new Uint8Array(Math.max(bytes, 2 * this.#compressed.length, bytesMin));
    }
    return this.#compressed;
  }

  #room(bytes: number): void {
    if (this.#at + bytes > bufferBytes) this.flush();
  }
}

/**
 * A 32-bit checksum of a sequence of values, with which servers compare their data. It is the same
 * in every process, and much faster than the SHA-1 of `Digest`. The members of a Raft group
 * exchange these checksums, so they must be those of the previous release.
 */
import { halfSipHash } from './half-siphash.ts';

const double = new DataView(new ArrayBuffer(8));

export class Checksum {
  /** An int32. */
  value = 1;

  /** Adds the low 32 bits of an integer. */
  word(word: number): this {
    const mixed = Math.imul(this.value ^ word, 0x9e3779b1);
    this.value = ((mixed ^ (mixed >>> 15)) + 0x7f4a7c15) | 0;
    return this;
  }

  /** Adds a double. Both zeros count as the same number, and so do all NaNs. */
  number(number: number): this {
    if (Number.isNaN(number)) return this.word(-1);
    double.setFloat64(0, number + 0);
    return this.word(double.getInt32(0)).word(double.getInt32(4));
  }

  text(text: string): this {
    for (let i = 0; i < text.length; i++) this.word(text.charCodeAt(i));
    return this.word(~text.length);
  }

  bytes(bytes: Uint8Array, start: number, end: number): this {
    this.value = halfSipHash(bytes, start, end, this.value, 0);
    return this;
  }
}

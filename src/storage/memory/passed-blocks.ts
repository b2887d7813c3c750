/**
 * The parts of a chunk that a snapshot's reader will not read again, and that can therefore change
 * without being copied. There is one bit for each unit of a reference (arena.ts).
 *
 * (1) Only the reader writes the bitmap. A writer that sees a bit late only makes a needless copy.
 * (2) The memory may hold an earlier snapshot's data, so the bitmap is valid only once the reader
 *     has cleared it and set the chunk's flag.
 */
import { fillShared } from '../../common/base/shared-copy.ts';

export const bitmapBytes = (1 << 22) / 8;

export type SharedBitmap = {
  readonly area: SharedArrayBuffer;
  readonly at: number;
  /** One byte for each chunk; see (2). */
  readonly flags: SharedArrayBuffer;
  readonly chunk: number;
};

export class PassedBlocks {
  readonly #bits: Int32Array;
  readonly #flag: Uint8Array;
  #isInUse = false;

  constructor({ area, at, chunk, flags }: SharedBitmap) {
    this.#bits = new Int32Array(area).subarray(at / 4, (at + bitmapBytes) / 4);
    this.#flag = new Uint8Array(flags).subarray(chunk);
  }

  get isInUse(): boolean {
    // The atomic load orders the reads of the bitmap, but is too slow to repeat for each write.
    if (!this.#isInUse && this.#flag[0] !== 0) this.#isInUse = Atomics.load(this.#flag, 0) !== 0;
    return this.#isInUse;
  }

  /** Adds the units from `first` to `last`, inclusive. */
  add(first: number, last: number): void {
    if (!this.#isInUse) this.#beginUse();
    const bits = this.#bits;
    let mask = -1 << (first & 31);
    for (let word = first >>> 5; word < last >>> 5; word++) {
      bits[word] |= mask;
      mask = -1;
    }
    bits[last >>> 5] |= mask & ~(-2 << (last & 31));
  }

  /** Returns true if all units from `first` to `last` have been added. */
  has(first: number, last: number): boolean {
    if (!this.isInUse) return false;
    const bits = this.#bits;
    let mask = -1 << (first & 31);
    for (let word = first >>> 5; word < last >>> 5; word++) {
      if ((~bits[word] & mask) !== 0) return false;
      mask = -1;
    }
    return (~bits[last >>> 5] & mask & ~(-2 << (last & 31))) === 0;
  }

  #beginUse(): void {
    const { buffer, byteOffset } = this.#bits;
    fillShared(new Uint8Array(buffer), 0, byteOffset, byteOffset + bitmapBytes);
    Atomics.store(this.#flag, 0, 1);
    this.#isInUse = true;
  }
}

/**
 * A temporary list of byte strings, packed into blocks outside the JavaScript heap. A `Uint8Array`
 * for each string would take about 200 bytes of heap.
 *
 * (1) A string lies within one block, and blocks never move.
 */
import { compareBytes, copyBytes } from '../../common/base/bytes.ts';
import { temporaryArray } from '../memory/temporary-arrays.ts';

/** Blocks grow up to this size. A longer string gets a block of its own. */
const blockBytesMax = 1024 * 1024;

export class ByteList {
  length = 0;
  readonly #blocks = [temporaryArray<Uint8Array>(Uint8Array, 64)];
  #usedBytes = 0;
  /** The block, start and end of each string. */
  #entries: Uint32Array;
  readonly #beforeGrowth: ((bytes: number) => void) | undefined;

  /** `beforeGrowth` is called before each allocation, and may throw to refuse it. */
  constructor(capacity = 4, beforeGrowth?: (bytes: number) => void) {
    beforeGrowth?.(12 * capacity);
    this.#entries = temporaryArray(Uint32Array, 3 * Math.max(1, capacity));
    this.#beforeGrowth = beforeGrowth;
  }

  push(bytes: Uint8Array, start: number, end: number): void {
    const size = end - start;
    let block = this.#blocks[this.#blocks.length - 1];
    if (this.#usedBytes + size > block.length) {
      const blockBytes = Math.max(size, Math.min(blockBytesMax, 8 * block.length));
      this.#beforeGrowth?.(blockBytes);
      block = temporaryArray(Uint8Array, blockBytes);
      this.#blocks.push(block);
      this.#usedBytes = 0;
    }
    const at = 3 * this.length;
    if (at === this.#entries.length) {
      this.#beforeGrowth?.(8 * at);
      const grown = temporaryArray(Uint32Array, 2 * at);
      grown.set(this.#entries);
      this.#entries = grown;
    }
    copyBytes(bytes, start, end, block, this.#usedBytes);
    this.#entries[at] = this.#blocks.length - 1;
    this.#entries[at + 1] = this.#usedBytes;
    this.#usedBytes += size;
    this.#entries[at + 2] = this.#usedBytes;
    this.length++;
  }

  /** The block that holds a string, which is at [start(index), end(index)). */
  bytes(index: number): Uint8Array {
    return this.#blocks[this.#entries[3 * index]];
  }

  start(index: number): number {
    return this.#entries[3 * index + 1];
  }

  end(index: number): number {
    return this.#entries[3 * index + 2];
  }

  view(index: number): Uint8Array {
    return this.bytes(index).subarray(this.start(index), this.end(index));
  }

  *[Symbol.iterator](): Generator<Uint8Array> {
    for (let i = 0; i < this.length; i++) yield this.view(i);
  }

  compare(a: number, b: number): number {
    return compareBytes(
      this.bytes(a),
      this.start(a),
      this.end(a),
      this.bytes(b),
      this.start(b),
      this.end(b),
    );
  }
}

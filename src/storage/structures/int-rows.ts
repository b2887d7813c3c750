/** A growing array of rows of 32-bit integers, for data that is too large for an object per row. */
import { AllocationRefused, systemMemory } from '../../common/base/system-memory.ts';

const rowsMin = 16;
const bytesMax = 2 ** 31 - 1;
const noWords = new Int32Array(0);

export class IntRows {
  length = 0;
  readonly #columns: number;
  #words: Int32Array = noWords;

  constructor(columns: number) {
    this.#columns = columns;
  }

  /** Appends a row of zeros and returns its index. Throws like `newBuffer`. */
  add(): number {
    if (this.length * this.#columns === this.#words.length) {
      const rows = Math.max(rowsMin, 2 * this.length);
      const words = new Int32Array(newBuffer(4 * rows * this.#columns));
      words.set(this.#words);
      this.#words = words;
    }
    return this.length++;
  }

  get(row: number, column: number): number {
    return this.#words[row * this.#columns + column];
  }

  set(row: number, column: number, value: number): void {
    this.#words[row * this.#columns + column] = value;
  }
}

/** Throws `AllocationRefused` if the system lacks the memory or an int32 cannot address it. */
export function newBuffer(bytes: number): ArrayBuffer {
  if (bytes > bytesMax || !systemMemory.obtains(bytes)) throw new AllocationRefused();
  return new ArrayBuffer(bytes);
}

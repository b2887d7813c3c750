/** The counters that a snapshot job shares with the server. */
import type { BulkItem } from '../../storage/keyspace/auxiliary.ts';

const [keysWord, kibibytesWord, hurryWord] = [0, 1, 2];

export class JobProgress {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;
  #bulkBytes = 0;

  constructor(memory = new SharedArrayBuffer(12)) {
    this.memory = memory;
    this.#words = new Int32Array(memory);
  }

  get keys(): number {
    return Atomics.load(this.#words, keysWord);
  }

  /** Unlike the number of keys, this also advances within a large value. */
  get readBytes(): number {
    return Atomics.load(this.#words, kibibytesWord) * 1024;
  }

  /** True once writers have had to wait for the job. */
  get isHurried(): boolean {
    return Atomics.load(this.#words, hurryWord) !== 0;
  }

  hurry(): void {
    Atomics.store(this.#words, hurryWord, 1);
  }

  publish(keys: number, readBytes: number): void {
    Atomics.store(this.#words, keysWord, keys);
    Atomics.store(this.#words, kibibytesWord, (readBytes + this.#bulkBytes) / 1024);
  }

  /** Returns the same items, and counts them as read. */
  *counting(items: Iterator<BulkItem>): Iterator<BulkItem> {
    for (let next = items.next(); next.done !== true; next = items.next()) {
      this.#bulkBytes += next.value[1].length;
      yield next.value;
    }
  }
}

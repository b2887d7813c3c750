/** A temporary list of IDs, packed outside the JavaScript heap. */
import { Id } from './id.ts';

export class IdList {
  length = 0;
  #words = new Int32Array(16);

  /** Appends a copy of the ID. */
  push({ high, highLow, low, lowLow }: Id): void {
    const at = 4 * this.length++;
    if (at === this.#words.length) {
      const grown = new Int32Array(4 * at);
      grown.set(this.#words);
      this.#words = grown;
    }
    const words = this.#words;
    words[at] = high;
    words[at + 1] = highLow;
    words[at + 2] = low;
    words[at + 3] = lowLow;
  }

  *[Symbol.iterator](): Generator<Id> {
    const words = this.#words;
    for (let at = 0; at < 4 * this.length; at += 4) {
      yield new Id().set(words[at], words[at + 1], words[at + 2], words[at + 3]);
    }
  }
}

/** A cursor over document IDs that were collected in an array. */
import { endId, type IdCursor } from './reader.ts';

export class SortedIds implements IdCursor {
  id = 0;
  readonly estimate: number;
  readonly #ids: Int32Array;
  #at = -1;

  /** Sorts `ids` in place. They may contain duplicates. */
  constructor(ids: Int32Array) {
    this.#ids = ids.sort();
    this.estimate = ids.length;
  }

  next(): number {
    return this.id === endId ? endId : this.skipTo(this.id + 1);
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const ids = this.#ids;
    let low = this.#at + 1;
    let high = low;
    for (let step = 1; high < ids.length && ids[high] < target; step *= 2) {
      low = high + 1;
      high += step;
    }
    high = Math.min(high, ids.length);
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ids[middle] < target) low = middle + 1;
      else high = middle;
    }
    this.#at = low;
    this.id = low < ids.length ? ids[low] : endId;
    return this.id;
  }
}

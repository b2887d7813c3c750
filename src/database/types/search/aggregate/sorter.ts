/**
 * The SORTBY stage of an aggregation. It buffers at most twice as many rows as LIMIT needs, or
 * `bufferedRowsMin` rows if that is more. Whenever the buffer is full, it is sorted and cut down to
 * the rows that LIMIT needs. From then on, a new row is discarded if it sorts after the last row
 * that was kept.
 *
 * Missing values come last in both ascending and descending order. Rows that compare equal stay in
 * their order of arrival. As in Redis, equal rows come in reverse order of arrival if the last sort
 * key is descending.
 */
import { compareValues, type Row, valueBytes } from '../expression/value.ts';
import { type Budget, rowBytes } from './budget.ts';
import type { ArrangeStage } from './plan.ts';
import type { Emit, Processor } from './processor.ts';

interface Entry {
  readonly row: Row;
  readonly arrival: number;
  bytes: number;
}

const bufferedRowsMin = 64;

export class Sorter implements Processor {
  readonly #stage: ArrangeStage;
  readonly #budget: Budget;
  readonly #emit: Emit;
  #entries: Entry[] = [];
  #threshold: Entry | undefined;
  #arrivals = 0;

  constructor(stage: ArrangeStage, budget: Budget, emit: Emit) {
    this.#stage = stage;
    this.#budget = budget;
    this.#emit = emit;
  }

  push(row: Row): boolean {
    const wanted = this.#stage.offset + this.#stage.limit;
    const entry = { row, arrival: this.#arrivals++, bytes: 0 };
    if (wanted === 0 || (this.#threshold && this.#compare(entry, this.#threshold) > 0)) return true;
    entry.bytes = rowBytes(row);
    this.#budget.hold(entry.bytes);
    if (this.#entries.push(entry) >= Math.max(2 * wanted, bufferedRowsMin)) this.#trim();
    return true;
  }

  finish(): void {
    this.#trim();
    const entries = this.#entries.slice(this.#stage.offset).reverse();
    this.#entries = [];
    for (let entry = entries.pop(); entry !== undefined; entry = entries.pop()) {
      this.#budget.hold(-entry.bytes);
      if (!this.#emit(entry.row)) return;
    }
  }

  #trim(): void {
    const entries = this.#entries.sort((a, b) => this.#compare(a, b));
    for (const { bytes } of entries.splice(this.#stage.offset + this.#stage.limit)) {
      this.#budget.hold(-bytes);
    }
    this.#threshold = entries.at(-1);
  }

  #compare(a: Entry, b: Entry): number {
    let sign = 1;
    for (const { isAscending, slot } of this.#stage.keys) {
      const [x, y] = [a.row[slot], b.row[slot]];
      sign = isAscending ? 1 : -1;
      this.#budget.spendBytes(valueBytes(x));
      const order =
        x === undefined || y === undefined
          ? Number(x === undefined) - Number(y === undefined)
          : sign * compareValues(x, y);
      if (order !== 0) return order;
    }
    return sign * (a.arrival - b.arrival);
  }
}

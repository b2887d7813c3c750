/**
 * A binary heap of indexed documents, ordered by expiry time. It holds only documents that have an
 * expiring key or expiring hash fields. A document is identified by its slot, which is its position
 * in the index's arrays.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import { DoubleColumn, IntColumn } from './columns.ts';

export class Deadlines {
  #count = 0;
  readonly #slots = new IntColumn();
  readonly #times = new DoubleColumn();
  /** For each slot, its position in the heap plus 1. */
  readonly #positions = new IntColumn();

  get bytes(): number {
    return 16 * this.#count;
  }

  /** Returns a slot whose deadline is before `nowMs`, or -1 if there is none. */
  due(nowMs: number): number {
    return this.#count > 0 && this.#times.get(0) < nowMs ? this.#slots.get(0) : -1;
  }

  /** A time of infinity removes the deadline. */
  set(slot: number, atMs: number): void {
    const position = this.#positions.get(slot) - 1;
    if (atMs !== Number.POSITIVE_INFINITY) {
      this.#sift(position < 0 ? this.#count++ : position, slot, atMs);
    } else if (position >= 0) {
      this.#positions.set(slot, 0);
      const last = --this.#count;
      if (position < last) this.#sift(position, this.#slots.get(last), this.#times.get(last));
    }
  }

  save() {
    return {
      count: this.#count,
      slots: this.#slots.save(),
      times: this.#times.save(),
      positions: this.#positions.save(),
    };
  }

  restore(saved: StateOf<Deadlines>): void {
    this.#count = saved.count;
    this.#slots.restore(saved.slots);
    this.#times.restore(saved.times);
    this.#positions.restore(saved.positions);
  }

  /** Inserts the slot into the heap, sifting up or down from the empty position `vacant`. */
  #sift(vacant: number, slot: number, atMs: number): void {
    const times = this.#times;
    let at = vacant;
    for (;;) {
      let other = (at - 1) >> 1;
      if (at === 0 || times.get(other) <= atMs) {
        other = 2 * at + 1;
        if (other + 1 < this.#count && times.get(other + 1) < times.get(other)) other++;
        if (other >= this.#count || times.get(other) >= atMs) break;
      }
      this.#put(at, this.#slots.get(other), times.get(other));
      at = other;
    }
    this.#put(at, slot, atMs);
  }

  #put(at: number, slot: number, atMs: number): void {
    this.#slots.set(at, slot);
    this.#times.set(at, atMs);
    this.#positions.set(slot, at + 1);
  }
}

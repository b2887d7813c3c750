/**
 * The index of a NUMERIC field. It stores each document's values under the document's slot number,
 * and also keeps all values in an ordered list.
 *
 * For a narrow range, the matching documents are read from the ordered list and then sorted by ID.
 * For a wide range, the documents are tested in ID order instead, so that an intersection tests
 * only the IDs that it needs.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { BytePool } from './byte-pool.ts';
import { DoubleColumn, IntColumn } from './columns.ts';
import type { DocumentTable } from './document-table.ts';
import { afterEqualKeys, beforeEqualKeys, OrderedItems } from './ordered-items.ts';
import type { IdCursor, Meter, NumericRange } from './reader.ts';
import { SortedIds } from './sorted-ids.ts';

/** A range is wide if it contains more values than this fraction of the document count. */
const wideShare = 1 / 32;

/** Converts between a double and its two 32-bit words. */
const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

export class NumericIndex {
  readonly #pool: BytePool;
  readonly #documents: DocumentTable;
  /** Undefined with NOINDEX. */
  readonly #order: OrderedItems | undefined;
  /** The first value of each slot, or NaN. */
  readonly #firsts = new DoubleColumn();
  /**
   * For a slot with several values, the address of a block in the pool. The block holds the number
   * of values, followed by all values except the first.
   */
  readonly #others = new IntColumn();
  /** The number of slots that have a value. */
  #count = 0;

  constructor(pool: BytePool, documents: DocumentTable, isIndexed: boolean) {
    this.#pool = pool;
    this.#documents = documents;
    this.#order = isIndexed ? new OrderedItems() : undefined;
  }

  get bytes(): number {
    return 8 * this.#count + (this.#order?.bytes ?? 0);
  }

  first(slot: number): number | undefined {
    const value = this.#firsts.get(slot);
    return Number.isNaN(value) ? undefined : value;
  }

  /** Replaces the values of a slot. */
  set(slot: number, values: readonly number[]): void {
    const old = this.#values(slot);
    if (old.length === values.length && old.every((value, i) => Object.is(value, values[i])))
      return;
    const order = this.#order;
    const tieBreak = (other: number): number => other - slot;
    for (const value of old) order?.remove(order.seek(value, tieBreak));
    for (const value of values) order?.insert(order.seek(value, tieBreak), value, slot);
    this.#count += Math.sign(values.length) - Math.sign(old.length);
    this.#firsts.set(slot, values[0] ?? Number.NaN);
    if (old.length > 1) {
      this.#pool.free(this.#others.get(slot), 8 * old.length);
      this.#others.set(slot, 0);
    }
    if (values.length > 1) this.#setOthers(slot, values);
  }

  range({ excludesMax, excludesMin, max, min }: NumericRange, meter?: Meter): IdCursor {
    const order = this.#order;
    if (order === undefined) return new SortedIds(new Int32Array(0));
    const from = order.seek(min, excludesMin ? afterEqualKeys : beforeEqualKeys);
    const to = order.seek(max, excludesMax ? beforeEqualKeys : afterEqualKeys);
    const count = from < to ? order.distance(from, to) : 0;
    const documents = this.#documents;
    if (count > documents.count * wideShare) {
      const isIn = (value: number): boolean =>
        (excludesMin ? value > min : value >= min) && (excludesMax ? value < max : value <= max);
      const firsts = this.#firsts;
      const accepts = (slot: number): boolean => {
        if (isIn(firsts.get(slot))) return true;
        const values = this.#hasOthers(slot) ? this.#values(slot) : undefined;
        meter?.spend(values?.length ?? 1);
        return values?.some(isIn) === true;
      };
      return documents.where(accepts, Math.min(count, documents.count));
    }
    const ids = new Int32Array(count);
    for (let i = 0, at = from; i < count; i++, at = order.after(at)) {
      ids[i] = documents.idOf(order.itemAt(at));
    }
    return new SortedIds(ids);
  }

  /** See `BytePool.compact`. */
  relocate(slot: number): void {
    if (!this.#hasOthers(slot)) return;
    this.#others.set(slot, this.#pool.move(this.#others.get(slot), 8 * this.#values(slot).length));
  }

  save() {
    return {
      count: this.#count,
      firsts: this.#firsts.save(),
      others: this.#others.save(),
      order: this.#order?.save() ?? [],
    };
  }

  restore(saved: StateOf<NumericIndex>): void {
    this.#count = saved.count;
    this.#firsts.restore(saved.firsts);
    this.#others.restore(saved.others);
    this.#order?.restore(saved.order);
  }

  #hasOthers(slot: number): boolean {
    return this.#others.get(slot) !== 0;
  }

  #values(slot: number): number[] {
    const first = this.first(slot);
    if (first === undefined) return [];
    const values = [first];
    if (!this.#hasOthers(slot)) return values;
    const words = this.#pool.words(this.#others.get(slot));
    const base = this.#pool.base(this.#others.get(slot)) >>> 2;
    for (let i = 1; i < words[base]; i++) {
      halves[0] = words[base + 2 * i];
      halves[1] = words[base + 2 * i + 1];
      values.push(double[0]);
    }
    return values;
  }

  #setOthers(slot: number, values: readonly number[]): void {
    const address = this.#pool.alloc(8 * values.length);
    const words = this.#pool.words(address);
    const base = this.#pool.base(address) >>> 2;
    words[base] = values.length;
    for (let i = 1; i < values.length; i++) {
      double[0] = values[i];
      words.set(halves, base + 2 * i);
    }
    this.#others.set(slot, address);
  }
}

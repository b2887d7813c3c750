/**
 * A reusable iterator over all records of a hash table, in the order of their slots. It reads
 * through a `View`, so it works on live memory and on snapshots.
 *
 * (1) No record may be added to or removed from the table during the iteration. Reading records is
 *     allowed.
 */
import { preparedMax, type View } from '../memory/view.ts';
import type { Tables } from './table.ts';
import {
  directorySize,
  entriesOfSegment,
  hashInSlot,
  recordWord,
  segmentAt,
  slotsOfSegment,
} from './table-layout.ts';

/**
 * The number of slots in a segment's first batch of prefetched records. It is small, so that little
 * is wasted if the iteration ends early. In the larger batches that follow, more loads overlap.
 */
const slotsAtFirst = 32;

/**
 * A SCAN call stops after `stepsPerCount` × COUNT calls of `Tables.scan`, even if it has found few
 * records.
 */
const stepsPerCount = 10;

export class TableWalk {
  readonly #view: View;
  #root = 0;
  #segment = 0;
  #slot = 0;
  #slots = 0;
  /** The index of the next segment (array of slots) in the table's directory. */
  #entry = 0;
  #entries = 0;
  /** Prefetched records. Those from `#next` to `#count` have not been returned yet. */
  readonly #records = new Int32Array(preparedMax);
  readonly #recordSlots = new Int32Array(preparedMax);
  #next = 0;
  #count = 0;

  constructor(view: View) {
    this.#view = view;
  }

  begin(root: number): void {
    this.#root = root;
    this.#slot = 0;
    this.#slots = 0;
    this.#entry = 0;
    this.#entries = directorySize(this.#view, root);
    this.#next = 0;
    this.#count = 0;
  }

  /** The next record, or 0 after the last. */
  next(): number {
    while (this.#next === this.#count) {
      if (this.#slot === this.#slots && !this.#nextSegment()) return 0;
      this.#gather();
    }
    return this.#records[this.#next++];
  }

  /**
   * The hash of the record that `next` returned. All tables arrange hashes alike, so looking these
   * hashes up in another table reads its segments one after the other.
   */
  get hash(): number {
    return hashInSlot(this.#view, this.#segment, this.#recordSlots[this.#next - 1]);
  }

  #nextSegment(): boolean {
    if (this.#entry === this.#entries) return false;
    const view = this.#view;
    this.#segment = segmentAt(view, this.#root, this.#entry);
    this.#entry += entriesOfSegment(view, this.#root, this.#segment);
    this.#slot = 0;
    this.#slots = slotsOfSegment(view, this.#segment);
    return true;
  }

  /** Collects and prefetches the records of the next slots, so that their cache misses overlap. */
  #gather(): void {
    const view = this.#view;
    const words = view.words(this.#segment);
    const base = view.base(this.#segment) >>> 2;
    const end = Math.min(this.#slot === 0 ? slotsAtFirst : this.#slot + preparedMax, this.#slots);
    let count = 0;
    for (let slot = this.#slot; slot < end; slot++) {
      const record = words[base + recordWord(slot)];
      this.#recordSlots[count] = slot;
      this.#records[count] = record;
      // Counts a slot that is not empty. A branch would often be mispredicted.
      count += (record | (0 - record)) >>> 31;
    }
    this.#slot = end;
    this.#next = 0;
    this.#count = count;
    view.prepare(this.#records, count, undefined);
  }
}

/** Runs one SCAN call on a table, collecting about `count` records. Returns the next cursor. */
export function scanTable(
  tables: Tables,
  root: number,
  cursor: number,
  count: number,
  found: number[],
): number {
  const scan = new TableScan(cursor, count - found.length);
  do scan.step(tables, root, found);
  while (!scan.isDone);
  return scan.cursor;
}

/** Like `scanTable`, in steps. */
export class TableScan {
  cursor: number;
  isDone = false;
  #recordsLeft: number;
  #stepsLeft: number;

  constructor(cursor: number, count: number) {
    this.cursor = cursor;
    this.#recordsLeft = count;
    this.#stepsLeft = count * stepsPerCount;
  }

  /** Appends the next few records. */
  step(tables: Tables, root: number, found: number[]): void {
    const had = found.length;
    this.cursor = tables.scan(root, this.cursor, found);
    this.#recordsLeft -= found.length - had;
    this.isDone = this.cursor === 0 || this.#stepsLeft-- <= 0 || this.#recordsLeft <= 0;
  }
}

/**
 * A reusable iterator over all keys of a database. It reads through a `View`, so it works on both
 * live memory and snapshots. It is used to read snapshots.
 *
 * A large database's keys are first collected from the hash table, and then returned in the order
 * of their addresses. In the table's order, each key would cost several cache and TLB misses.
 *
 * (1) Keys must not be added to or removed from the view during a walk.
 * (2) The caller has finished with a key when it asks for the next. The walk then passes the key's
 *     record and its value's first block (`View.pass`), which no other key refers to.
 */
import { assert } from '../../common/base/assert.ts';
import { RefSet } from '../memory/ref-set.ts';
import { preparedMax, type View } from '../memory/view.ts';
import {
  directorySize,
  entriesOfSegment,
  recordCount,
  recordWord,
  segmentAt,
  segmentBytesMax,
  slotsIn,
  slotsOfSegment,
} from '../structures/table-layout.ts';
import { valueBlock } from '../values/value.ts';

/** Fewer keys do not repay the sorting. */
const sortedKeysMin = 4096;

/** The locations of a database's hash tables, which a `KeyWalk` in this or another thread needs. */
export interface DatabaseRoots {
  readonly index: number;
  readonly keysRoot: number;
  readonly expiringRoot: number;
}

export class KeyWalk {
  /** The number of keys in the database, and of keys with an expiry. */
  keys = 0;
  expiring = 0;
  readonly #view: View;
  #root = 0;
  /** The directory entry of the next segment. */
  #entry = 0;
  /** The number of keys that have not been returned. */
  #left = 0;
  #sorted: RefSet | undefined;
  /** The records from `#next` to `#count` have not been returned yet. */
  readonly #run = new Int32Array(slotsIn(segmentBytesMax));
  #next = 0;
  #count = 0;
  /** The record that is to be passed next, or 0; see (2). */
  #current = 0;

  constructor(view: View) {
    this.#view = view;
  }

  get isDone(): boolean {
    return this.#left === 0;
  }

  /** Starts the walk. Returns false if the database is empty. */
  begin({ expiringRoot, keysRoot }: DatabaseRoots): boolean {
    this.keys = recordCount(this.#view, keysRoot);
    this.expiring = recordCount(this.#view, expiringRoot);
    this.#root = keysRoot;
    this.#entry = 0;
    this.#left = this.keys;
    this.#next = 0;
    this.#count = 0;
    if (this.keys >= sortedKeysMin) this.#sorted = new RefSet();
    return this.keys > 0;
  }

  /**
   * Returns a reference to the next key's record (the block that stores the key). Returns 0 if the
   * call has only collected keys. The walk must not be done.
   */
  next(): number {
    if (this.#current !== 0) this.#passCurrent();
    this.#view.recycle?.();
    if (this.#next === this.#count) {
      this.#next = 0;
      this.#count = this.#nextRun();
      if (this.#count === 0) return 0;
    }
    const next = this.#next++;
    if (next % preparedMax === 0) {
      const count = Math.min(preparedMax, this.#count - next);
      this.#view.prepare(this.#run.subarray(next), count, valueBlock);
    }
    this.#left--;
    if (this.#view.isChanging === true) this.#current = this.#run[next];
    return this.#run[next];
  }

  #passCurrent(): void {
    const view = this.#view;
    const record = this.#current;
    this.#current = 0;
    const value = valueBlock(view, record);
    if (value !== 0) view.pass?.(value);
    view.pass?.(record);
  }

  /** Refills `#run`, and returns the number of records in it. */
  #nextRun(): number {
    const sorted = this.keys >= sortedKeysMin ? this.#sorted : undefined;
    if (this.#entry === directorySize(this.#view, this.#root)) {
      const count = sorted?.take(this.#run) ?? 0;
      assert(count > 0, 'walk: a table has as many records as its root says');
      return count;
    }
    const count = this.#readSegment();
    if (sorted === undefined) return count;
    sorted.add(this.#run, count);
    return 0;
  }

  /** Copies the next segment's records to `#run`, and returns their number. */
  #readSegment(): number {
    const view = this.#view;
    const run = this.#run;
    const segment = segmentAt(view, this.#root, this.#entry);
    this.#entry += entriesOfSegment(view, this.#root, segment);
    const words = view.words(segment);
    const base = view.base(segment) >>> 2;
    let count = 0;
    for (let slot = 0, slots = slotsOfSegment(view, segment); slot < slots; slot++) {
      const record = words[base + recordWord(slot)];
      run[count] = record;
      // Counts a slot that is not empty. A branch would often be mispredicted.
      count += (record | (0 - record)) >>> 31;
    }
    view.pass?.(segment);
    return count;
  }
}

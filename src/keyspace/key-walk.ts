/**
 * A reusable iterator over all keys of a database. It reads through a `View`, so it works on both
 * live memory and snapshots. It is used to read snapshots.
 *
 * The walk collects a run of keys from the hash table, and returns them roughly in the order of
 * their addresses. In the table's order, each key would cost several TLB misses.
 *
 * (1) Keys must not be added to or removed from the view during a walk.
 */
import { preparedMax, type View } from '../memory/view.ts';
import {
  directorySize,
  entriesOfSegment,
  recordCount,
  recordInSlot,
  segmentAt,
  slotsOfSegment,
} from '../structures/table-layout.ts';
import { valueBlock } from '../values/value.ts';

const runKeysMax = 1 << 17;
/** Fewer keys do not repay the sorting. */
const sortedKeysMin = 4096;
const digitBits = 11;
const digitMask = (1 << digitBits) - 1;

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
  /** The records from `#next` to `#count` have not been returned yet. */
  #run = new Int32Array(0);
  #spare = new Int32Array(0);
  #next = 0;
  #count = 0;

  constructor(view: View) {
    this.#view = view;
  }

  /** Starts the walk. Returns false if the database is empty. */
  begin({ expiringRoot, keysRoot }: DatabaseRoots): boolean {
    this.keys = recordCount(this.#view, keysRoot);
    this.expiring = recordCount(this.#view, expiringRoot);
    this.#root = keysRoot;
    this.#entry = 0;
    this.#next = 0;
    this.#count = 0;
    const capacity = Math.min(this.keys + 1, runKeysMax);
    if (this.#run.length < capacity) {
      this.#run = new Int32Array(capacity);
      this.#spare = new Int32Array(capacity);
    }
    return this.keys > 0;
  }

  /**
   * Returns a reference to the next key's record (the block that stores the key), or 0 at the end.
   */
  next(): number {
    if (this.#next === this.#count && !this.#collect()) return 0;
    const next = this.#next++;
    if (next % preparedMax === 0) {
      const count = Math.min(preparedMax, this.#count - next);
      this.#view.prepare(this.#run.subarray(next), count, valueBlock);
    }
    return this.#run[next];
  }

  /** Starts the next run. Returns false if no key is left. */
  #collect(): boolean {
    const view = this.#view;
    const entries = directorySize(view, this.#root);
    this.#next = 0;
    this.#count = 0;
    while (this.#entry < entries) {
      const segment = segmentAt(view, this.#root, this.#entry);
      // This makes a snapshot copy the whole segment, instead of each slot.
      view.bytes(segment);
      if (this.#count + slotsOfSegment(view, segment) > runKeysMax) break;
      this.#count = this.#append(segment, this.#count);
      this.#entry += entriesOfSegment(view, this.#root, segment);
    }
    if (this.#count >= sortedKeysMin) {
      sortByDigit(this.#run.subarray(0, this.#count), this.#spare, 32 - 2 * digitBits);
      sortByDigit(this.#spare.subarray(0, this.#count), this.#run, 32 - digitBits);
    }
    return this.#count > 0;
  }

  /** Appends a segment's records to the run, and returns its new length. */
  #append(segment: number, length: number): number {
    const view = this.#view;
    const run = this.#run;
    let count = length;
    for (let slot = 0, slots = slotsOfSegment(view, segment); slot < slots; slot++) {
      const record = recordInSlot(view, segment, slot);
      run[count] = record;
      // Counts a slot that is not empty. A branch would often be mispredicted.
      count += (record | (0 - record)) >>> 31;
    }
    return count;
  }
}

/** One pass of a radix sort. */
function sortByDigit(source: Int32Array, target: Int32Array, shift: number): void {
  const starts = new Int32Array(digitMask + 2);
  const { length } = source;
  for (let i = 0; i < length; i++) starts[((source[i] >> shift) & digitMask) + 1]++;
  for (let digit = 1; digit <= digitMask; digit++) starts[digit] += starts[digit - 1];
  for (let i = 0; i < length; i++) target[starts[(source[i] >> shift) & digitMask]++] = source[i];
}

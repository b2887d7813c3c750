/**
 * The memory layout of streams, and a cursor over their entries in live memory or in a snapshot
 * (any `View`). The root is a stream's top-level block. The numbers below are offsets in 32-bit
 * words.
 *
 *   root   0 nodes | 1 groups | 2, 3 length (a double) | 4-7 last ID | 8-11 first ID
 *          12-15 greatest deleted ID | 16, 17 entries ever added
 *          18 IDMP state, 0 for none (stream-producers.ts)
 *          19 radix tree nodes, minus 1 (stream-radix.ts)
 *
 * The nodes are in a B+tree keyed by ID (structures/id-tree.ts). Each node is a listpack of
 * entries, byte-for-byte the same as in Redis:
 *
 *   entries | deleted entries | number of fields | field | ... | 0 | entry | entry | ...
 *   entry   flags | ID minus the node's ID, two numbers | (number of fields) | data | pieces
 *
 * The fields at the start of a node are its master fields. If an entry has the same fields (the
 * flag `sameFields`), it omits the number of fields, and its data is only the values. Otherwise its
 * data is field-value pairs. `pieces` is the number of listpack elements in the entry, excluding
 * `pieces` itself. Reverse iteration uses this number to find the start of the entry.
 *
 * (1) A deleted entry is flagged and stays in its node until the whole node is removed.
 */
import type { View } from '../../memory/view.ts';
import { Element } from '../../structures/element.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { byteLength, headerBytes, previousAt, readOne } from '../../structures/listpack.ts';
import {
  entryBytes,
  integer64,
  readInt32,
  smallInteger,
  terminator,
} from '../../structures/listpack-entry.ts';

export const streamWords = {
  nodes: 0,
  groups: 1,
  lastId: 4,
  firstId: 8,
  deletedId: 12,
  entriesAdded: 16,
  producers: 18,
  radixNodes: 19,
} as const;
/** Index of the length in the root, counted in doubles. */
export const lengthIndex = 1;
export const streamRootBytes = 80;

/** Bounds for iterating over all entries. */
export const smallestId = new Id();
export const greatestId = new Id().setMax();

export const entryFlags = { deleted: 1, sameFields: 2 } as const;

export function streamLength(view: View, root: number): number {
  return view.f64(root, lengthIndex);
}

/** Returns the low half of an integer element and stores the high half in `integerHigh`. */
export function integerOf(bytes: Uint8Array, at: number): number {
  if (bytes[at] === integer64) {
    integerHigh = readInt32(bytes, at + 5);
    return readInt32(bytes, at + 1);
  }
  const value = smallInteger(bytes, at);
  integerHigh = value >> 31;
  return value;
}

export let integerHigh = 0;

/** Adds an int64 to a uint64. Returns the low half and stores the high half in `sumHigh`. */
function add(lo: number, hi: number, addedLo: number, addedHi: number): number {
  const sum = (lo >>> 0) + (addedLo >>> 0);
  sumHigh = (hi + addedHi + (sum > 0xffff_ffff ? 1 : 0)) | 0;
  return sum | 0;
}

let sumHigh = 0;

/** Subtracts two uint64 values. The result is rounded beyond 2^53. */
function difference(hi: number, lo: number, fromHi: number, fromLo: number): number {
  return ((hi >>> 0) - (fromHi >>> 0)) * 2 ** 32 + ((lo >>> 0) - (fromLo >>> 0));
}

/** Returns an integer element, or a negative number unless it is from 0 to 2^31 - 1. */
function naturalAt(bytes: Uint8Array, at: number): number {
  const head = bytes[at];
  if (head < 0x80) return head;
  return head === integer64 ? -1 : smallInteger(bytes, at);
}

export class StreamCursor {
  /** ID of the current entry. */
  readonly id = new Id();
  /** Number of field-value pairs that `readPair` has not yet read. */
  pairs = 0;
  /** The result of `readPair`. */
  readonly field = new Element();
  readonly value = new Element();
  /** The node's listpack and the entry's position in it. */
  listpack = 0;
  entryAt = 0;
  readonly #view: View;
  readonly #nodes: IdCursor;
  readonly #nodeId = new Id();
  readonly #start = new Id();
  readonly #end = new Id();
  #isForward = true;
  #withDeleted = false;
  /** Position and number of the node's master fields. */
  #fieldsAt = 0;
  #fields = 0;
  /** Position of the next master field, or 0 if the entry has its own fields. */
  #fieldAt = 0;
  /**
   * The position of the next listpack element, and the number of elements left in the entry,
   * including `pieces`.
   */
  #at = 0;
  #left = 0;

  constructor(view: View) {
    this.#view = view;
    this.#nodes = new IdCursor(view);
  }

  /**
   * Positions the cursor before the first entry in the ID range from `start` to `end`. If
   * `isForward` is false, positions it after the last entry in that range instead. Call `next` to
   * reach the entry.
   */
  begin(root: number, start: Id, end: Id, isForward: boolean, withDeleted = false): void {
    this.#start.copy(start);
    this.#end.copy(end);
    this.#isForward = isForward;
    this.#withDeleted = withDeleted;
    this.listpack = 0;
    const nodes = this.#view.i32(root, streamWords.nodes);
    const found = this.#nodes.seekBack(nodes, isForward ? start : end);
    const isThere = found || (isForward && this.#nodes.first(nodes));
    if (!isThere) return;
    this.#enter();
    if (isForward) this.#skipUnwanted();
  }

  /**
   * Skips the node's leading entries that `next` would reject, by their stored differences alone.
   * It stops early at a difference that is negative or needs 64 bits, which may have wrapped.
   */
  #skipUnwanted(): void {
    const bytes = this.#view.bytes(this.listpack);
    const base = this.#view.base(this.listpack);
    const start = this.#start;
    const nodeId = this.#nodeId;
    const firstWanted = difference(start.high, start.highLow, nodeId.high, nodeId.highLow);
    const secondWanted = difference(start.low, start.lowLow, nodeId.low, nodeId.lowLow);
    const unwantedFlags = this.#withDeleted ? 0 : entryFlags.deleted;
    let entryAt = base + this.#at;
    // Flags below 128 are stored as one byte, followed by their back-length.
    for (let flags = bytes[entryAt]; flags < 0x80; flags = bytes[entryAt]) {
      let at = entryAt + 2 + entryBytes(bytes, entryAt + 2);
      if ((flags & unwantedFlags) === 0) {
        const first = naturalAt(bytes, entryAt + 2);
        if (first < 0 || first > firstWanted) break;
        if (first === firstWanted) {
          const second = naturalAt(bytes, at);
          if (second < 0 || second >= secondWanted) break;
        }
      }
      at += entryBytes(bytes, at);
      const hasSameFields = (flags & entryFlags.sameFields) !== 0;
      let left = hasSameFields ? this.#fields + 1 : 2 * integerOf(bytes, at) + 2;
      for (; left > 0; left--) at += entryBytes(bytes, at);
      entryAt = at;
    }
    this.#at = entryAt - base;
  }

  /** Advances to the next entry. Returns false at the end of the range. */
  next(): boolean {
    while (this.listpack !== 0) {
      const isIn = this.#isForward ? this.#readNext() : this.#readPrevious();
      if (!isIn) {
        this.#leave();
        continue;
      }
      const isPast = this.#isForward
        ? this.id.compare(this.#end) > 0
        : this.id.compare(this.#start) < 0;
      if (isPast) {
        this.listpack = 0;
        return false;
      }
      const isBefore = this.#isForward
        ? this.id.compare(this.#start) < 0
        : this.id.compare(this.#end) > 0;
      if (!isBefore && (this.#withDeleted || !this.isDeleted)) return true;
    }
    return false;
  }

  get isDeleted(): boolean {
    const view = this.#view;
    const flags = integerOf(view.bytes(this.listpack), view.base(this.listpack) + this.entryAt);
    return (flags & entryFlags.deleted) !== 0;
  }

  /** Points `field` and `value` at the next pair of the entry. */
  readPair(): void {
    const view = this.#view;
    if (this.#fieldAt !== 0) {
      this.#fieldAt = readOne(view, this.listpack, this.#fieldAt, this.field);
    } else {
      this.#at = readOne(view, this.listpack, this.#at, this.field);
      this.#left--;
    }
    this.#at = readOne(view, this.listpack, this.#at, this.value);
    this.#left--;
    this.pairs--;
  }

  /** Reads the ID of the current node, which is its key in the tree. */
  readNodeId(id: Id): void {
    id.copy(this.#nodeId);
  }

  /** Enters a node at its start, or at its end when iterating in reverse. */
  #enter(): void {
    const view = this.#view;
    this.#nodes.readId(this.#nodeId);
    const listpack = this.#nodes.word(0);
    this.listpack = listpack;
    const bytes = view.bytes(listpack);
    const base = view.base(listpack);
    let at = base + headerBytes;
    at += entryBytes(bytes, at);
    at += entryBytes(bytes, at);
    this.#fields = integerOf(bytes, at);
    at += entryBytes(bytes, at);
    this.#fieldsAt = at - base;
    this.#left = 0;
    if (!this.#isForward) {
      this.entryAt = byteLength(view, listpack) - 1;
      return;
    }
    for (let left = this.#fields; left >= 0; left--) at += entryBytes(bytes, at);
    this.#at = at - base;
  }

  #leave(): void {
    const isMore = this.#isForward ? this.#nodes.next() : this.#nodes.previous();
    if (isMore) this.#enter();
    else this.listpack = 0;
  }

  /** Reads the next entry. Returns false at the end of the node. */
  #readNext(): boolean {
    const view = this.#view;
    const bytes = view.bytes(this.listpack);
    const base = view.base(this.listpack);
    let at = base + this.#at;
    for (let left = this.#left; left > 0; left--) at += entryBytes(bytes, at);
    if (bytes[at] === terminator) return false;
    this.#read(bytes, base, at);
    return true;
  }

  /** Reads the previous entry. Returns false at the start of the node. */
  #readPrevious(): boolean {
    const view = this.#view;
    const { listpack } = this;
    let at = previousAt(view, listpack, this.entryAt);
    const bytes = view.bytes(listpack);
    const base = view.base(listpack);
    const pieces = integerOf(bytes, base + at);
    if (pieces === 0) return false;
    for (let left = pieces; left > 0; left--) at = previousAt(view, listpack, at);
    this.#read(bytes, base, base + at);
    return true;
  }

  #read(bytes: Uint8Array, base: number, start: number): void {
    const { id } = this;
    const nodeId = this.#nodeId;
    const flags = integerOf(bytes, start);
    let at = start + entryBytes(bytes, start);
    const firstLow = integerOf(bytes, at);
    id.highLow = add(nodeId.highLow, nodeId.high, firstLow, integerHigh);
    id.high = sumHigh;
    at += entryBytes(bytes, at);
    const secondLow = integerOf(bytes, at);
    id.lowLow = add(nodeId.lowLow, nodeId.low, secondLow, integerHigh);
    id.low = sumHigh;
    at += entryBytes(bytes, at);
    this.entryAt = start - base;
    if ((flags & entryFlags.sameFields) !== 0) {
      this.pairs = this.#fields;
      this.#fieldAt = this.#fieldsAt;
      this.#left = this.pairs + 1;
    } else {
      this.pairs = integerOf(bytes, at);
      this.#fieldAt = 0;
      this.#left = 2 * this.pairs + 1;
      at += entryBytes(bytes, at);
    }
    this.#at = at - base;
  }
}

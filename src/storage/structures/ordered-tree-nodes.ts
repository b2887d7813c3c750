/**
 * Low-level writes to the nodes of ordered trees, which are B+trees sorted by score and key
 * (ordered-tree.ts). A node stores its entries in parallel arrays, called columns. The methods here
 * open and close gaps in the columns without interpreting the entries. A `columns` parameter is
 * either `leafColumns` or `innerColumns`.
 */
import type { Arena } from '../memory/arena.ts';
import { addToWord } from '../memory/counters.ts';
import {
  childIn,
  countIn,
  endIn,
  entriesOf,
  firstIn,
  headDoubles,
  nodeHeadBytes,
  nodeHeadWords,
  nodeWords,
} from './ordered-tree.ts';

/**
 * The number of 32-bit columns that follow the scores. A leaf has one, for record references. An
 * inner node also has columns for its children and for the number of entries under each child.
 */
export const leafColumns = 1;
export const innerColumns = 3;

export const recordColumn = 0;
const childColumn = 1;
export const countColumn = 2;

/** Returns the offset, in 32-bit words, at which a column begins in its node. */
function columnWord(capacity: number, column: number): number {
  return nodeHeadWords + (2 + column) * capacity;
}

export class TreeNodes {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  create(capacity: number, columns: number): number {
    const arena = this.#arena;
    const node = arena.alloc(nodeHeadBytes + (8 + 4 * columns) * capacity);
    arena.setI32(node, nodeWords.places, 0);
    arena.setI32(node, nodeWords.capacity, capacity);
    arena.setI32(node, nodeWords.previous, 0);
    arena.setI32(node, nodeWords.next, 0);
    return node;
  }

  setWord(node: number, column: number, at: number, value: number): void {
    const arena = this.#arena;
    const word = columnWord(arena.i32(node, nodeWords.capacity), column) + at;
    arena.setI32(node, word, value);
  }

  addToCount(node: number, at: number, added: number): void {
    const arena = this.#arena;
    addToWord(
      arena,
      node,
      columnWord(arena.i32(node, nodeWords.capacity), countColumn) + at,
      added,
    );
  }

  /** Overwrites `count` entries of a leaf, starting at `at`, with those starting at `from`. */
  setEntries(
    leaf: number,
    at: number,
    scores: Float64Array,
    records: Int32Array,
    from: number,
    count: number,
  ): void {
    const arena = this.#arena;
    const word = columnWord(arena.i32(leaf, nodeWords.capacity), recordColumn) + at;
    for (let i = 0; i < count; i++) {
      arena.setF64(leaf, headDoubles + at + i, scores[from + i]);
      arena.setI32(leaf, word + i, records[from + i]);
    }
  }

  /** Inserts an entry at index `at` of a leaf that is not full. */
  putEntry(leaf: number, at: number, score: number, record: number): void {
    const arena = this.#arena;
    const capacity = arena.i32(leaf, nodeWords.capacity);
    let place = at;
    if (endIn(arena, leaf) === capacity) {
      place -= firstIn(arena, leaf);
      this.moveToStart(leaf);
    }
    this.#openGap(leaf, place, 1, leafColumns);
    arena.setF64(leaf, headDoubles + place, score);
    arena.setI32(leaf, columnWord(capacity, recordColumn) + place, record);
  }

  /**
   * Removes `taken` entries from a leaf. A removal at the front of the tree's first leaf only
   * advances the leaf's start index, and moves no entries.
   */
  takeEntries(leaf: number, at: number, taken: number): void {
    const arena = this.#arena;
    if (at > firstIn(arena, leaf) || arena.i32(leaf, nodeWords.previous) !== 0) {
      this.closeGap(leaf, at, taken, leafColumns);
    } else {
      addToWord(arena, leaf, nodeWords.places, taken << 16);
    }
  }

  /** Moves the entries of a leaf so that they start at index 0. */
  moveToStart(leaf: number): void {
    const arena = this.#arena;
    const first = firstIn(arena, leaf);
    if (first === 0) return;
    const entries = entriesOf(arena, leaf);
    this.#shift(leaf, first, 0, entries, leafColumns);
    arena.setI32(leaf, nodeWords.places, entries);
  }

  putChild(
    node: number,
    at: number,
    score: number,
    record: number,
    child: number,
    entries: number,
  ): void {
    this.#openGap(node, at, 1, innerColumns);
    this.#arena.setF64(node, headDoubles + at, score);
    this.setWord(node, recordColumn, at, record);
    this.setWord(node, childColumn, at, child);
    this.setWord(node, countColumn, at, entries);
  }

  /** Makes room for `added` entries at `at`. */
  #openGap(node: number, at: number, added: number, columns: number): void {
    const end = addToWord(this.#arena, node, nodeWords.places, added) & 0xffff;
    this.#shift(node, at, at + added, end - added - at, columns);
  }

  /** Removes `taken` entries starting at `at`, and shifts the following ones down. */
  closeGap(node: number, at: number, taken: number, columns: number): void {
    const end = addToWord(this.#arena, node, nodeWords.places, -taken) & 0xffff;
    this.#shift(node, at + taken, at, end - at, columns);
  }

  #shift(node: number, from: number, to: number, moved: number, columns: number): void {
    if (moved <= 0) return;
    const arena = this.#arena;
    const capacity = arena.i32(node, nodeWords.capacity);
    arena.move(node, nodeHeadBytes + 8 * to, nodeHeadBytes + 8 * from, 8 * moved);
    for (let column = 0; column < columns; column++) {
      const word = columnWord(capacity, column);
      arena.move(node, 4 * (word + to), 4 * (word + from), 4 * moved);
    }
  }

  /** Moves the entries from index `cut` on into an empty node. */
  moveTail(node: number, cut: number, target: number, columns: number): void {
    const arena = this.#arena;
    const moved = endIn(arena, node) - cut;
    this.copyEntries(node, cut, target, 0, moved, columns);
    arena.setI32(target, nodeWords.places, moved);
    addToWord(arena, node, nodeWords.places, -moved);
  }

  copyEntries(
    node: number,
    from: number,
    target: number,
    to: number,
    copied: number,
    columns: number,
  ): void {
    if (copied <= 0) return;
    const arena = this.#arena;
    const fromCapacity = arena.i32(node, nodeWords.capacity);
    const toCapacity = arena.i32(target, nodeWords.capacity);
    const scoresAt = nodeHeadBytes + 8 * to;
    arena.copyBlock(node, nodeHeadBytes + 8 * from, target, scoresAt, 8 * copied);
    for (let column = 0; column < columns; column++) {
      const fromAt = 4 * (columnWord(fromCapacity, column) + from);
      const toAt = 4 * (columnWord(toCapacity, column) + to);
      arena.copyBlock(node, fromAt, target, toAt, 4 * copied);
    }
  }

  /** Distributes entries evenly between two siblings, both of which must start at index 0. */
  even(left: number, right: number, columns: number): void {
    const arena = this.#arena;
    const leftEntries = entriesOf(arena, left);
    const rightEntries = entriesOf(arena, right);
    const kept = (leftEntries + rightEntries) >>> 1;
    if (leftEntries > kept) {
      this.#openGap(right, 0, leftEntries - kept, columns);
      this.copyEntries(left, kept, right, 0, leftEntries - kept, columns);
      arena.setI32(left, nodeWords.places, kept);
    } else {
      this.copyEntries(right, 0, left, leftEntries, kept - leftEntries, columns);
      arena.setI32(left, nodeWords.places, kept);
      this.closeGap(right, 0, kept - leftEntries, columns);
    }
  }

  // Whole trees.

  /** Returns the number of entries in the subtree of an inner node. */
  sum(node: number): number {
    const arena = this.#arena;
    let sum = 0;
    for (let at = entriesOf(arena, node) - 1; at >= 0; at--) sum += countIn(arena, node, at);
    return sum;
  }

  freeBelow(node: number, levels: number, withLeaves: boolean): void {
    const arena = this.#arena;
    if (levels > (withLeaves ? 0 : 1)) {
      for (let at = entriesOf(arena, node) - 1; at >= 0; at--) {
        this.freeBelow(childIn(arena, node, at), levels - 1, withLeaves);
      }
    }
    arena.free(node);
  }

  bytesBelow(node: number, levels: number): number {
    const arena = this.#arena;
    let bytes = arena.sizeOf(node);
    if (levels === 0) return bytes;
    for (let at = entriesOf(arena, node) - 1; at >= 0; at--) {
      bytes += this.bytesBelow(childIn(arena, node, at), levels - 1);
    }
    return bytes;
  }
}

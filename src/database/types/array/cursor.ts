/**
 * Reads arrays from the live arena or from a snapshot. `SliceFinder` looks up slices by number, and
 * `ArrayCursor` iterates over elements in index order. A slice is a range of 4096 indexes, whose
 * elements are stored in 8-byte cells (layout.ts).
 *
 *   begin(root, from, to) ──▶ next() ──▶ index, read(element) ──▶ next() …
 *
 * (1) A cursor is valid until the array changes.
 * (2) The cost depends on the elements and slices that exist, not on the gaps between them.
 */
import { type Integer, integerOf } from '../../../common/base/integer.ts';
import { bigintOf } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import type { DecimalRun } from './decimal-run.ts';
import {
  arrayWords,
  CellReader,
  isUsed,
  Slice,
  sliceSize,
  soleNumberIndex,
  usedCells,
} from './layout.ts';

/** The highest number of a slice whose indexes are all safe integers. */
const safeNumberMax = 2 ** 41 - 1;

export function sliceOf(index: Integer): number {
  return typeof index === 'number' ? Math.floor(index / sliceSize) : Number(index >> 12n);
}

export function offsetOf(index: Integer): number {
  return typeof index === 'number' ? index & (sliceSize - 1) : Number(index & 0xfffn);
}

export function indexOf(number: number, offset: number): Integer {
  if (number <= safeNumberMax) return number * sliceSize + offset;
  return (BigInt(number) << 12n) | BigInt(offset);
}

/** Returns the number of elements, not counting unused indexes. */
export function countOf(view: View, root: number): number {
  return view.f64(root, 0);
}

/** Returns the index of the last insertion, or undefined if there has been none. */
export function insertedAt(view: View, root: number): Integer | undefined {
  const lo = view.i32(root, arrayWords.inserted);
  const hi = view.i32(root, arrayWords.inserted + 1);
  if ((lo & hi) === -1) return undefined;
  return indexOfHalves(lo, hi);
}

export function indexOfHalves(lo: number, hi: number): Integer {
  return hi === 0 ? lo >>> 0 : integerOf(BigInt.asUintN(64, bigintOf(lo, hi)));
}

/** Finds the slices of an array and loads them into `slice`. */
export class SliceFinder {
  readonly slice = new Slice();
  /** The number of the slice that was found last. */
  number = 0;
  readonly #view: View;
  readonly #tree: IdCursor;
  readonly #id = new Id();

  constructor(view: View) {
    this.#view = view;
    this.#tree = new IdCursor(view);
  }

  /** Loads the slice with this number. Returns false if it does not exist. */
  find(root: number, number: number): boolean {
    return this.seek(root, number, number);
  }

  /**
   * Loads the existing slice whose number is between `from` and `to` and is closest to `from`.
   * Returns false if there is none.
   */
  seek(root: number, from: number, to: number): boolean {
    const view = this.#view;
    const tree = view.i32(root, arrayWords.tree);
    if (tree === 0) {
      const number = view.f64(root, soleNumberIndex);
      const isThere = view.i32(root, arrayWords.slice) !== 0;
      return isThere && this.#accept(number, from, to, root, arrayWords.slice);
    }
    const id = this.#id.setFirst(from);
    const cursor = this.#tree;
    if (!(from <= to ? cursor.seek(tree, id) : cursor.seekBack(tree, id))) return false;
    return this.#accept(cursor.readId(id).first, from, to, cursor.leaf, cursor.wordsAt);
  }

  #accept(number: number, from: number, to: number, holder: number, word: number): boolean {
    if (from <= to ? number < from || number > to : number > from || number < to) return false;
    this.number = number;
    this.slice.read(this.#view, holder, word);
    return true;
  }
}

export class ArrayCursor {
  readonly #view: View;
  readonly #finder: SliceFinder;
  readonly #cells: CellReader;
  #root = 0;
  #from = 0;
  #fromOffset = 0;
  #to = 0;
  #toOffset = 0;
  #step: 1 | -1 = 1;
  /** The current cell, and the last cell of the range in this slice. */
  #place = 0;
  #end = 0;
  /** A cursor that has not begun is at the end. */
  #isOver = true;

  constructor(view: View) {
    this.#view = view;
    this.#finder = new SliceFinder(view);
    this.#cells = new CellReader(view);
  }

  /** Starts iterating from `from` to `to` inclusive, in descending order if `from` is greater. */
  begin(root: number, from: Integer, to: Integer): void {
    this.#root = root;
    this.#from = sliceOf(from);
    this.#fromOffset = offsetOf(from);
    this.#to = sliceOf(to);
    this.#toOffset = offsetOf(to);
    this.#step = from <= to ? 1 : -1;
    this.#isOver = !this.#enter(this.#from);
  }

  /** Advances to the next element. Returns false at the end. */
  next(): boolean {
    const view = this.#view;
    const { slice } = this.#finder;
    while (!this.#isOver) {
      while (this.#place !== this.#end) {
        this.#place += this.#step;
        if (slice.isSparse || isUsed(view, slice.cells, this.#place)) return true;
      }
      const { number } = this.#finder;
      this.#isOver = number === this.#to || !this.#enter(number + this.#step);
    }
    return false;
  }

  get index(): Integer {
    const { number, slice } = this.#finder;
    const place = this.#place;
    return indexOf(
      number,
      slice.isSparse ? slice.offsetAt(this.#view, place) : slice.first + place,
    );
  }

  read(element: Element): void {
    this.#cells.read(this.#finder.slice.cells, this.#place, element);
  }

  /** Moves to the end, and returns the number of elements that `next` would have found. */
  countRest(): number {
    let count = 0;
    while (this.next()) {
      const { cells, isSparse } = this.#finder.slice;
      const low = Math.min(this.#place, this.#end);
      const high = Math.max(this.#place, this.#end);
      count += isSparse ? high + 1 - low : usedCells(this.#view, cells, low, high + 1);
      this.#place = this.#end;
    }
    return count;
  }

  /**
   * Reads the current element and some of the following ones into `run`, and moves past all but the
   * last cell. Returns false if the current element is not a plain decimal.
   */
  readDecimals(run: DecimalRun): boolean {
    const passed = run.read(this.#view, this.#finder.slice.cells, this.#place, this.#end);
    if (passed > 0) this.#place += this.#step * (passed - 1);
    return passed > 0;
  }

  /**
   * Finds the first slice in the range, searching from slice `number`. Positions the cursor just
   * before that slice's first cell in the range. Returns false if there is no such slice.
   */
  #enter(number: number): boolean {
    const finder = this.#finder;
    if (!finder.seek(this.#root, number, this.#to)) return false;
    const isUp = this.#step === 1;
    const begins = finder.number === this.#from ? this.#fromOffset : isUp ? 0 : sliceSize - 1;
    const ends = finder.number === this.#to ? this.#toOffset : isUp ? sliceSize - 1 : 0;
    const low = this.#placeFrom(Math.min(begins, ends));
    const high = this.#placeFrom(Math.max(begins, ends) + 1) - 1;
    const isEmpty = low > high;
    this.#place = isUp ? low - 1 : high + 1;
    this.#end = isEmpty ? this.#place : isUp ? high : low;
    return true;
  }

  /**
   * Returns the first cell at or after `offset`. If `offset` is past the slice's last element,
   * returns the cell after that element.
   */
  #placeFrom(offset: number): number {
    const { slice } = this.#finder;
    if (slice.isSparse) return slice.placeOf(this.#view, offset);
    return Math.max(0, Math.min(offset, slice.last + 1) - slice.first);
  }
}

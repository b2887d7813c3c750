/**
 * Memory layout of arrays. Indexes are divided into slices of 4096, and only slices that contain
 * elements are stored. An offset is an index within a slice, and a cell stores one element. In the
 * table below, the fields of `root` and `slice` are numbered in 32-bit words.
 *
 *   root    0-1 element count (a double) | 2-3 index of the last insertion, all ones for none
 *           4 tree of slices, 0 if there is only one slice | 5-7 that single slice
 *           8-9 that slice's number (a double)
 *   tree    (structures/id-tree.ts) slice number ──▶ slice
 *   slice   0 its cells | 1 element count (bits 0-14), sparse flag (15), last offset (16-31)
 *           2 offset of the first cell (0-15), capacity in cells (16-31)
 *   cells   8 bytes each: consecutive in a dense slice; sorted by offset in a sparse slice, whose
 *           16-bit offsets follow the cells
 *
 *   cell    byte 0 is the kind:
 *           0 empty | 1 to 8 string of 0 to 7 bytes | 9 decimal | 10 string in a block (word 1),
 *           which holds its length and its bytes
 *           decimal: bits 8-11 number of fraction digits, then all digits as a 52-bit integer
 *
 * (1) A value is stored as a decimal only if it is longer than 7 bytes and the decimal reproduces
 *     those bytes exactly.
 * (2) A slice is sparse or dense, whichever is smaller, with hysteresis. An element therefore takes
 *     8 to 25 bytes, plus any string block.
 */
import { writeInteger } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { Element } from '../../../storage/structures/element.ts';

export const arrayWords = { inserted: 2, tree: 4, slice: 5, number: 4 } as const;
export const arrayRootBytes = 40;
/** Where the root stores the slice number if the array has only one slice, counted in doubles. */
export const soleNumberIndex = 4;

export const sliceSize = 4096;
export const cellBytes = 8;
export const offsetBytes = 2;
export const textHeadBytes = 4;

export const cellKinds = { text: 1, decimal: 9, block: 10 } as const;
export const shortTextMax = 7;
const decimalBytesMax = 24;

/** The decoded three-word descriptor of a slice. One instance is reused for many slices. */
export class Slice {
  /** The block and word at which the descriptor is stored. */
  holder = 0;
  word = 0;
  cells = 0;
  count = 0;
  isSparse = false;
  /** The highest offset that has an element. */
  last = 0;
  /** The offset of cell 0 in a dense slice. */
  first = 0;
  capacity = 0;

  read(view: View, holder: number, word: number): void {
    const words = view.words(holder);
    const at = (view.base(holder) >>> 2) + word;
    const counts = words[at + 1];
    const window = words[at + 2];
    this.holder = holder;
    this.word = word;
    this.cells = words[at];
    this.count = counts & 0x7fff;
    this.isSparse = (counts & 0x8000) !== 0;
    this.last = counts >>> 16;
    this.first = window & 0xffff;
    this.capacity = window >>> 16;
  }

  /** Switches to a new block of cells. `first` applies only to a dense slice. */
  move(cells: number, capacity: number, isSparse: boolean, first: number): void {
    this.cells = cells;
    this.capacity = capacity;
    this.isSparse = isSparse;
    this.first = first;
  }

  /** Returns the offset of a cell in a sparse slice. */
  offsetAt(view: View, place: number): number {
    const at = view.base(this.cells) + cellBytes * this.capacity + offsetBytes * place;
    const bytes = view.bytes(this.cells);
    return bytes[at] | (bytes[at + 1] << 8);
  }

  /** Returns the first cell of a sparse slice whose offset is at least `offset`. */
  placeOf(view: View, offset: number): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.offsetAt(view, middle) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the cell that holds the element at `offset`, or -1 if the offset is unused. */
  find(view: View, offset: number): number {
    if (this.isSparse) {
      const place = this.placeOf(view, offset);
      return place < this.count && this.offsetAt(view, place) === offset ? place : -1;
    }
    const place = offset - this.first;
    return place >= 0 && place < this.capacity && isUsed(view, this.cells, place) ? place : -1;
  }
}

export function isUsed(view: View, cells: number, place: number): boolean {
  return (view.i32(cells, 2 * place) & 0xff) !== 0;
}

/** Counts the cells in [from, to) that have an element. */
export function usedCells(view: View, cells: number, from: number, to: number): number {
  const bytes = view.bytes(cells);
  const base = view.base(cells);
  let count = 0;
  for (let place = from; place < to; place++) if (bytes[base + cellBytes * place] !== 0) count++;
  return count;
}

/** Reads cell values. Decimals are formatted into the reader's own buffer. */
export class CellReader {
  readonly #view: View;
  readonly #digits = new Uint8Array(decimalBytesMax);

  constructor(view: View) {
    this.#view = view;
  }

  read(cells: number, place: number, element: Element): void {
    const view = this.#view;
    const head = view.i32(cells, 2 * place);
    const kind = head & 0xff;
    if (kind < cellKinds.decimal) {
      const start = view.base(cells) + cellBytes * place + 1;
      element.setString(view.bytes(cells), start, start + kind - cellKinds.text);
    } else if (kind === cellKinds.decimal) {
      const digits = view.i32(cells, 2 * place + 1) * 0x10_0000 + (head >>> 12);
      element.setString(this.#digits, 0, writeDecimal(digits, (head >>> 8) & 15, this.#digits));
    } else {
      const block = view.i32(cells, 2 * place + 1);
      const start = view.base(block) + textHeadBytes;
      element.setString(view.bytes(block), start, start + view.i32(block, 0));
    }
  }
}

const zero = 0x30;
const minus = 0x2d;
const point = 0x2e;

/** A decimal as written: digits × 10^-fraction, with `fraction` digits after the point. */
export interface Decimal {
  digits: number;
  fraction: number;
}

/** Limits of a decimal that fits in a cell. */
const digitsMax = 2 ** 51 - 1;
const fractionMax = 15;

/** Parses a decimal. Returns false unless `writeDecimal` would reproduce the same bytes. */
export function readDecimal(
  bytes: Uint8Array,
  start: number,
  end: number,
  decimal: Decimal,
): boolean {
  if (end - start > decimalBytesMax) return false;
  const isNegative = bytes[start] === minus;
  const from = isNegative ? start + 1 : start;
  let digits = 0;
  let pointAt = end;
  for (let at = from; at < end; at++) {
    const digit = bytes[at] - zero;
    if (digit >= 0 && digit <= 9) {
      digits = digits * 10 + digit;
      if (digits > digitsMax) return false;
    } else if (bytes[at] === point && pointAt === end) pointAt = at;
    else return false;
  }
  const fraction = Math.max(0, end - pointAt - 1);
  const isZeroFirst = bytes[from] === zero && pointAt > from + 1;
  const isBare = pointAt === from || pointAt === end - 1;
  if (isZeroFirst || isBare || fraction > fractionMax || (isNegative && digits === 0)) return false;
  decimal.digits = isNegative ? -digits : digits;
  decimal.fraction = fraction;
  return true;
}

/** Writes digits × 10^-fraction with `fraction` digits after the point. Returns the length. */
export function writeDecimal(digits: number, fraction: number, target: Uint8Array): number {
  if (fraction === 0) return writeInteger(digits, target, 0);
  const from = digits < 0 ? 1 : 0;
  let end = writeInteger(Math.abs(digits), target, from);
  const lacking = fraction + 1 - (end - from);
  if (lacking > 0) {
    target.copyWithin(from + lacking, from, end);
    target.fill(zero, from, from + lacking);
    end += lacking;
  }
  target.copyWithin(end - fraction + 1, end - fraction, end);
  target[end - fraction] = point;
  if (digits < 0) target[0] = minus;
  return end + 1;
}

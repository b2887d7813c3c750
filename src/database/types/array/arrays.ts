/**
 * Creates, changes and frees arrays. An array has values at indexes from 0 to 2^64 - 2, with
 * storage only for the indexes in use. The layout is in layout.ts and the readers are in cursor.ts.
 *
 * An array is identified by its root block. Its indexes are divided into slices of 4096, and an
 * offset is an index within a slice. Each value is stored in an 8-byte cell, or in a separate
 * string block if it does not fit. A dense slice has a cell for every offset in a range. A sparse
 * slice has cells only for the offsets in use.
 *
 * (1) The caller that removes the last element must delete the key.
 * (2) The root never moves.
 * (3) A dense slice is at least 40% full when it is created. A slice may be repacked after growth
 *     or deletions, and then becomes sparse if a dense layout would be less than 40% full. A sparse
 *     slice becomes dense when the dense layout needs no more memory than the sparse layout.
 */
import { addIntegers, type Integer } from '../../../common/base/integer.ts';
import { hiOf, hiOfBigint, loOf, loOfBigint } from '../../../common/base/number.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdTrees } from '../../../storage/structures/id-tree-editor.ts';
import type { Args } from '../../engine/args.ts';
import { countOf, indexOf, insertedAt, offsetOf, SliceFinder, sliceOf } from './cursor.ts';
import {
  arrayRootBytes,
  arrayWords,
  CellReader,
  cellBytes,
  cellKinds,
  isUsed,
  offsetBytes,
  readDecimal,
  type Slice,
  shortTextMax,
  sliceSize,
  soleNumberIndex,
  textHeadBytes,
} from './layout.ts';

/** The number of 32-bit words in a slice's descriptor. */
const sliceWords = 3;
/** One past the highest possible slice number. */
const slicesEnd = 2 ** 52;
/** A slice with more cells than this is repacked when less than a fifth of them are used. */
const capacityKept = 16;
const sparseCellBytes = cellBytes + offsetBytes;

export class Arrays {
  readonly #arena: Arena;
  readonly #trees: IdTrees;
  readonly #finder: SliceFinder;
  readonly #slice: Slice;
  readonly #cells: CellReader;
  readonly #id = new Id();

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#trees = new IdTrees(arena);
    this.#finder = new SliceFinder(arena);
    this.#slice = this.#finder.slice;
    this.#cells = new CellReader(arena);
  }

  // Metadata.

  /** Creates an empty array and returns its root. */
  create(): number {
    const arena = this.#arena;
    const root = arena.alloc(arrayRootBytes);
    arena.fill(root, 0, arrayRootBytes, 0);
    this.setInserted(root, undefined);
    return root;
  }

  /** Returns the highest index plus one, or 0 if the array is empty. */
  length(root: number): Integer {
    const finder = this.#finder;
    if (!finder.seek(root, slicesEnd, 0)) return 0;
    return addIntegers(indexOf(finder.number, finder.slice.last), 1);
  }

  slices(root: number): number {
    const arena = this.#arena;
    const tree = arena.i32(root, arrayWords.tree);
    if (tree !== 0) return arena.i32(tree, 0);
    return arena.i32(root, arrayWords.slice) === 0 ? 0 : 1;
  }

  /** Sets the index of the last insertion. Pass undefined if there has been no insertion. */
  setInserted(root: number, index: Integer | undefined): void {
    const arena = this.#arena;
    const value = index ?? -1;
    const isSafe = typeof value === 'number';
    arena.setI32(root, arrayWords.inserted, isSafe ? loOf(value) : loOfBigint(value));
    arena.setI32(root, arrayWords.inserted + 1, isSafe ? hiOf(value) : hiOfBigint(value));
  }

  // Elements.

  /** Positions `element` on the value at `index`. Returns false if there is none. */
  read(root: number, index: Integer, element: Element): boolean {
    if (!this.#finder.find(root, sliceOf(index))) return false;
    const place = this.#slice.find(this.#arena, offsetOf(index));
    if (place < 0) return false;
    this.#cells.read(this.#slice.cells, place, element);
    return true;
  }

  /** Stores a value at `index`. Returns true if the index was empty. */
  set(root: number, index: Integer, bytes: Uint8Array, start: number, end: number): boolean {
    this.#openSlice(root, sliceOf(index));
    const isNew = this.#put(offsetOf(index), bytes, start, end);
    if (isNew) this.#countAdded(root, 1);
    return isNew;
  }

  /**
   * Stores the arguments in [from, to) at consecutive indexes from `first` on. Returns how many of
   * these indexes were empty.
   */
  setAll(root: number, first: Integer, args: Args, from: number, to: number): number {
    let filled = 0;
    let offset = offsetOf(first);
    for (let at = from, number = sliceOf(first); at < to; number++, offset = 0) {
      const before = filled;
      this.#openSlice(root, number);
      for (; at < to && offset < sliceSize; at++, offset++) {
        if (this.#put(offset, args.bytes, args.start(at), args.end(at))) filled++;
      }
      if (filled > before) this.#countAdded(root, filled - before);
    }
    return filled;
  }

  #openSlice(root: number, number: number): void {
    if (!this.#finder.find(root, number)) this.#addSlice(root, number);
  }

  #countAdded(root: number, added: number): void {
    this.#store();
    this.#arena.setF64(root, 0, countOf(this.#arena, root) + added);
  }

  /** Returns true if the offset was unused. The caller must then call `#countAdded`. */
  #put(offset: number, bytes: Uint8Array, start: number, end: number): boolean {
    const slice = this.#slice;
    const had = slice.find(this.#arena, offset);
    if (had >= 0) {
      this.#freeTexts(had, had + 1);
      this.#write(had, bytes, start, end);
      return false;
    }
    this.#write(this.#makeRoom(offset), bytes, start, end);
    slice.last = slice.count === 0 ? offset : Math.max(slice.last, offset);
    slice.count++;
    return true;
  }

  /** Removes the elements from `low` to `high` inclusive and returns how many were removed. */
  remove(root: number, low: Integer, high: Integer): number {
    const finder = this.#finder;
    const slice = this.#slice;
    const first = sliceOf(low);
    const last = sliceOf(high);
    let removed = 0;
    for (
      let from = first;
      from <= last && finder.seek(root, from, last);
      from = finder.number + 1
    ) {
      const begin = finder.number === first ? offsetOf(low) : 0;
      const end = finder.number === last ? offsetOf(high) + 1 : sliceSize;
      const had = slice.count;
      this.#cut(begin, end);
      removed += had - slice.count;
      if (slice.count === 0) this.#removeSlice(root, finder.number);
      else if (slice.count < had) this.#store();
    }
    if (removed > 0) this.#arena.setF64(root, 0, countOf(this.#arena, root) - removed);
    return removed;
  }

  free(root: number): void {
    this.freeSlices(root, Number.POSITIVE_INFINITY);
  }

  /**
   * Frees whole slices until about `elements` elements are freed. Returns true once all slices and
   * the root are freed.
   */
  freeSlices(root: number, elements: number): boolean {
    const finder = this.#finder;
    const slice = this.#slice;
    for (let left = elements; left > 0; left -= slice.count) {
      if (!finder.seek(root, slicesEnd, 0)) {
        this.#arena.free(root);
        return true;
      }
      this.#freeTexts(0, this.#places);
      this.#removeSlice(root, finder.number);
    }
    return false;
  }

  /** Returns the root of a copy. */
  copy(root: number): number {
    const arena = this.#arena;
    const copied = this.create();
    const from = new SliceFinder(arena);
    arena.setF64(copied, 0, countOf(arena, root));
    this.setInserted(copied, insertedAt(arena, root));
    for (let next = 0; from.seek(root, next, slicesEnd); next = from.number + 1) {
      const { capacity, cells, count, first, isSparse, last } = from.slice;
      const bytes = (isSparse ? sparseCellBytes : cellBytes) * capacity;
      const own = arena.alloc(bytes);
      arena.copyBlock(cells, 0, own, 0, bytes);
      this.#addSlice(copied, from.number);
      this.#slice.move(own, capacity, isSparse, first);
      this.#slice.count = count;
      this.#slice.last = last;
      this.#store();
      this.#copyTexts();
    }
    return copied;
  }

  #copyTexts(): void {
    const arena = this.#arena;
    const { cells } = this.#slice;
    const end = this.#places;
    for (let place = this.#nextText(0, end); place < end; place = this.#nextText(place + 1, end)) {
      const text = this.#textOf(place);
      const bytes = textHeadBytes + arena.i32(text, 0);
      const own = arena.alloc(bytes);
      arena.copyBlock(text, 0, own, 0, bytes);
      arena.setI32(cells, 2 * place + 1, own);
    }
  }

  /** Returns the bytes used, estimated from `samples` slices; 0 measures all slices. */
  bytesUsed(root: number, samples: number): number {
    const arena = this.#arena;
    const finder = this.#finder;
    const slices = this.slices(root);
    const looks = samples === 0 ? slices : Math.min(samples, slices);
    const tree = arena.i32(root, arrayWords.tree);
    let bytes = 0;
    for (let next = 0, left = looks; left > 0; next = finder.number + 1, left--) {
      finder.seek(root, next, slicesEnd);
      bytes += arena.sizeOf(this.#slice.cells);
      for (let place = 0; place < this.#places; place++) {
        const text = this.#textOf(place);
        if (text !== 0) bytes += arena.sizeOf(text);
      }
    }
    const ofTree = tree === 0 ? 0 : this.#trees.bytesUsed(tree);
    return arena.sizeOf(root) + ofTree + Math.round((bytes * slices) / Math.max(1, looks));
  }

  // Slices. The methods below operate on the current slice, `#slice`.

  /** Adds a slice without cells and makes it current. No slice may have this number yet. */
  #addSlice(root: number, number: number): void {
    const arena = this.#arena;
    const slice = this.#slice;
    if (this.slices(root) === 0) {
      arena.setF64(root, soleNumberIndex, number);
      slice.read(arena, root, arrayWords.slice);
    } else {
      const tree = this.#treeOf(root);
      this.#trees.insert(tree, this.#id.setFirst(number));
      for (let i = 0; i < sliceWords; i++) this.#trees.setWord(i, 0);
      this.#finder.find(root, number);
    }
    slice.move(0, 0, false, 0);
    slice.count = 0;
  }

  /**
   * Returns the tree that indexes the slices. An array with one slice has no tree, so this method
   * creates the tree when the second slice is added.
   */
  #treeOf(root: number): number {
    const arena = this.#arena;
    const tree = arena.i32(root, arrayWords.tree);
    if (tree !== 0) return tree;
    const made = this.#trees.create(sliceWords);
    this.#trees.insert(made, this.#id.setFirst(arena.f64(root, soleNumberIndex)));
    for (let i = 0; i < sliceWords; i++) {
      this.#trees.setWord(i, arena.i32(root, arrayWords.slice + i));
    }
    arena.setI32(root, arrayWords.tree, made);
    return made;
  }

  /** Removes the current slice, whose string blocks must already be freed. */
  #removeSlice(root: number, number: number): void {
    const arena = this.#arena;
    const tree = arena.i32(root, arrayWords.tree);
    arena.free(this.#slice.cells);
    if (tree !== 0) {
      this.#trees.remove(tree, this.#id.setFirst(number));
      if (arena.i32(tree, 0) > 0) return;
      this.#trees.free(tree);
      arena.setI32(root, arrayWords.tree, 0);
    }
    arena.setI32(root, arrayWords.slice, 0);
  }

  /** Writes the current slice's descriptor back to the arena. */
  #store(): void {
    const arena = this.#arena;
    const { capacity, cells, count, first, holder, isSparse, last, word } = this.#slice;
    arena.setI32(holder, word, cells);
    arena.setI32(holder, word + 1, count | (isSparse ? 0x8000 : 0) | (last << 16));
    arena.setI32(holder, word + 2, first | (capacity << 16));
  }

  /** The number of leading cells that may hold an element. All later cells are unused. */
  get #places(): number {
    const { count, first, isSparse, last } = this.#slice;
    return isSparse ? count : last + 1 - first;
  }

  /** Makes room for an element at an unused offset and returns its cell. */
  #makeRoom(offset: number): number {
    const slice = this.#slice;
    const { count, first, isSparse, last } = slice;
    if (count === 0) {
      this.#pack(false, offset, 1);
      return 0;
    }
    const place = offset - first;
    if (!isSparse && place >= 0 && place < slice.capacity) return place;
    const low = Math.min(offset, isSparse ? slice.offsetAt(this.#arena, 0) : first);
    const span = Math.max(offset, last) + 1 - low;
    const spare = span >>> 3;
    if (isSparse ? isDense(span, count + 1) : !isSparseEnough(span, count + 1)) {
      // Leave spare room on the side where the slice is growing.
      const begin = offset < last ? Math.max(0, low - spare) : low;
      this.#pack(false, begin, span + spare);
      return offset - slice.first;
    }
    if (!isSparse || count === slice.capacity) this.#pack(true, 0, count + 1 + (count >>> 3));
    return this.#insertCell(offset);
  }

  #insertCell(offset: number): number {
    const arena = this.#arena;
    const { capacity, cells, count } = this.#slice;
    const place = this.#slice.placeOf(arena, offset);
    const at = cellBytes * capacity + offsetBytes * place;
    arena.move(cells, cellBytes * (place + 1), cellBytes * place, cellBytes * (count - place));
    arena.move(cells, at + offsetBytes, at, offsetBytes * (count - place));
    arena.setU16(cells, at, offset);
    return place;
  }

  /**
   * Moves the cells to a new block with space for `room` cells. If the new block is dense, its
   * first cell is for offset `first`.
   */
  #pack(isSparse: boolean, first: number, room: number): void {
    const arena = this.#arena;
    const slice = this.#slice;
    const { cells, count } = slice;
    const unit = isSparse ? sparseCellBytes : cellBytes;
    const most = isSparse ? sliceSize : sliceSize - first;
    const capacity = Math.min(most, Math.floor(arena.sizeFor(unit * Math.min(room, most)) / unit));
    const packed = arena.alloc(unit * capacity);
    if (!isSparse) arena.fill(packed, 0, cellBytes * capacity, 0);
    const places = count === 0 ? 0 : this.#places;
    const isShifted = places > 0 && !isSparse && !slice.isSparse && first <= slice.first;
    if (isShifted) {
      arena.copyBlock(cells, 0, packed, cellBytes * (slice.first - first), cellBytes * places);
    }
    for (let place = 0, to = 0; !isShifted && place < places; place++) {
      if (!slice.isSparse && !isUsed(arena, cells, place)) continue;
      const offset = slice.isSparse ? slice.offsetAt(arena, place) : slice.first + place;
      const at = isSparse ? to : offset - first;
      arena.setI32(packed, 2 * at, arena.i32(cells, 2 * place));
      arena.setI32(packed, 2 * at + 1, arena.i32(cells, 2 * place + 1));
      if (isSparse) arena.setU16(packed, cellBytes * capacity + offsetBytes * to, offset);
      to++;
    }
    if (cells !== 0) arena.free(cells);
    slice.move(packed, capacity, isSparse, isSparse ? 0 : first);
  }

  /** Removes the elements with offsets in [begin, end). */
  #cut(begin: number, end: number): void {
    const arena = this.#arena;
    const slice = this.#slice;
    const { capacity, cells, count, first, isSparse, last } = slice;
    if (isSparse) {
      const from = slice.placeOf(arena, begin);
      const to = slice.placeOf(arena, end);
      const at = cellBytes * capacity;
      this.#freeTexts(from, to);
      arena.move(cells, cellBytes * from, cellBytes * to, cellBytes * (count - to));
      const left = offsetBytes * (count - to);
      arena.move(cells, at + offsetBytes * from, at + offsetBytes * to, left);
      slice.count -= to - from;
    } else {
      const from = Math.max(0, begin - first);
      const to = Math.min(end - first, this.#places);
      if (from >= to) return;
      this.#freeTexts(from, to);
      for (let place = from; place < to; place++) {
        if (isUsed(arena, cells, place)) slice.count--;
        arena.setF64(cells, place, 0);
      }
    }
    if (slice.count === 0 || slice.count === count) return;
    if (last < end) slice.last = this.#lastBefore(begin);
    if (capacity > capacityKept && 5 * slice.count < capacity) this.#shrink();
  }

  /** Returns the highest offset in use. All elements must be before `end`. */
  #lastBefore(end: number): number {
    const arena = this.#arena;
    const { cells, count, first, isSparse } = this.#slice;
    if (isSparse) return this.#slice.offsetAt(arena, count - 1);
    let place = end - first - 1;
    while (!isUsed(arena, cells, place)) place--;
    return first + place;
  }

  #shrink(): void {
    const arena = this.#arena;
    const { cells, count, first, isSparse, last } = this.#slice;
    let place = 0;
    while (!isSparse && !isUsed(arena, cells, place)) place++;
    const low = isSparse ? this.#slice.offsetAt(arena, 0) : first + place;
    const span = last + 1 - low;
    if (isSparseEnough(span, count)) this.#pack(true, 0, count);
    else this.#pack(false, low, span);
  }

  // Cells.

  #write(place: number, bytes: Uint8Array, start: number, end: number): void {
    const arena = this.#arena;
    const { cells } = this.#slice;
    const length = end - start;
    let head = 0;
    let rest = 0;
    if (length <= shortTextMax) {
      for (let i = length - 1; i >= 0; i--) {
        if (i < 3) head = (head << 8) | bytes[start + i];
        else rest = (rest << 8) | bytes[start + i];
      }
      head = (head << 8) | (cellKinds.text + length);
    } else if (readDecimal(bytes, start, end, decimal)) {
      const { digits, fraction } = decimal;
      rest = Math.floor(digits / 0x10_0000);
      head = ((digits - rest * 0x10_0000) << 12) | (fraction << 8) | cellKinds.decimal;
    } else {
      rest = arena.alloc(textHeadBytes + length);
      arena.setI32(rest, 0, length);
      arena.copyIn(rest, textHeadBytes, bytes, start, end);
      head = cellKinds.block;
    }
    arena.setI32(cells, 2 * place, head);
    arena.setI32(cells, 2 * place + 1, rest);
  }

  /** Returns the cell's string block, or 0 if the value is stored inline. */
  #textOf(place: number): number {
    const arena = this.#arena;
    const { cells } = this.#slice;
    const kind = arena.i32(cells, 2 * place) & 0xff;
    return kind === cellKinds.block ? arena.i32(cells, 2 * place + 1) : 0;
  }

  /** Returns the first cell in [from, to) that has a string block, or `to`. */
  #nextText(from: number, to: number): number {
    const bytes = this.#arena.bytes(this.#slice.cells);
    const base = this.#arena.base(this.#slice.cells);
    let place = from;
    while (place < to && bytes[base + cellBytes * place] !== cellKinds.block) place++;
    return place;
  }

  #freeTexts(from: number, to: number): void {
    for (let place = this.#nextText(from, to); place < to; place = this.#nextText(place + 1, to)) {
      this.#arena.free(this.#textOf(place));
    }
  }
}

const decimal = { digits: 0, fraction: 0 };

/**
 * Returns true if a dense slice would take no more memory than a sparse one, for `count` elements
 * spread over `span` indexes.
 */
function isDense(span: number, count: number): boolean {
  return cellBytes * span <= sparseCellBytes * count;
}

/** Returns true if a dense slice would take more than twice the memory of a sparse one. */
function isSparseEnough(span: number, count: number): boolean {
  return cellBytes * span > 2 * sparseCellBytes * count;
}

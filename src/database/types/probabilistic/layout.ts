/**
 * The layout of all probabilistic types in the arena, the off-heap memory that holds the data. A
 * value consists of a few numeric fields and a list of byte arrays, called parts. Its root block
 * holds the fields and an entry for each part:
 *
 *   root   part count, doubles per part | 8 fields | part | part | …       (8 bytes each)
 *   part   data reference, page count | length in bytes | the type's fields for the part
 *
 * If a part fits in one page (64 KiB), its data is a single block. A longer part has a directory of
 * pages. This keeps blocks small, so that a value can be copied for a snapshot, or freed, one page
 * at a time.
 *
 * (1) A part is identified by the index of its first double in the root (`partAt`).
 * (2) The root owns the directories and pages. A part has all the pages that its length requires,
 *     except while it is being loaded or freed.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';

const pageShift = 16;
const pageMask = 0xffff;
export const pageBytes = 65_536;
/** The index of the first part, in doubles from the root. Doubles 1 to 8 are the type's fields. */
export const firstPart = 9;
/** The offset, in doubles, from the start of a part's entry to the type's fields for that part. */
export const partHeadDoubles = 2;

/**
 * The maximum total size of a filter's parts. The limit exists because an RDB string and a DUMP
 * payload must stay below 2 GiB.
 */
export const filterBytesMax = 2000 * 2 ** 20;
/** The maximum size of a sketch. In the AOF, a sketch must fit in one argument of RESTORE. */
export const sketchBytesMax = 500 * 2 ** 20;
/** The maximum number of rows in a count-min or top-k sketch. Every item is hashed once per row. */
export const depthMax = 65_536;

export function partCount(view: View, root: number): number {
  return view.i32(root, 0);
}

export function partAt(view: View, root: number, index: number): number {
  return firstPart + index * view.i32(root, 1);
}

export function partLength(view: View, root: number, part: number): number {
  return view.f64(root, part + 1);
}

export function pageCount(view: View, root: number, part: number): number {
  return view.i32(root, 2 * part + 1);
}

export function isPaged(view: View, root: number, part: number): boolean {
  return partLength(view, root, part) > pageBytes;
}

export function pageOf(view: View, root: number, part: number, page: number): number {
  const dataRef = view.i32(root, 2 * part);
  return isPaged(view, root, part) ? view.i32(dataRef, page) : dataRef;
}

export function partsOf(view: View, root: number): number[] {
  return Array.from({ length: partCount(view, root) }, (_, i) => partAt(view, root, i));
}

export function totalLength(view: View, root: number): number {
  return partsOf(view, root).reduce((sum, part) => sum + partLength(view, root, part), 0);
}

/**
 * Yields the bytes of each page of a part. The bytes are valid until the next page is requested.
 */
export function* pagesOf(view: View, root: number, part: number): Generator<Uint8Array> {
  const length = partLength(view, root, part);
  for (let at = 0; at < length; at += pageBytes) {
    const pageRef = pageOf(view, root, part, at >>> pageShift);
    const start = view.base(pageRef);
    yield view.bytes(pageRef).subarray(start, start + Math.min(pageBytes, length - at));
  }
}

/**
 * Provides random access to one part in the live arena (not in a snapshot). Call `open` again after
 * the part's pages have been replaced.
 */
export class PartCursor {
  readonly #arena: Arena;
  #dataRef = 0;
  #isPaged = false;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  open(root: number, part: number): this {
    this.#dataRef = this.#arena.i32(root, 2 * part);
    this.#isPaged = this.#arena.i32(root, 2 * part + 1) > 1;
    return this;
  }

  u8(at: number): number {
    return this.#arena.u8(this.#page(at), at & pageMask);
  }

  setU8(at: number, value: number): void {
    this.#arena.setU8(this.#page(at), at & pageMask, value);
  }

  i32(word: number): number {
    return this.#arena.i32(this.#page(word << 2), word & (pageMask >>> 2));
  }

  setI32(word: number, value: number): void {
    this.#arena.setI32(this.#page(word << 2), word & (pageMask >>> 2), value);
  }

  f64(index: number): number {
    return this.#arena.f64(this.#page(index << 3), index & (pageMask >>> 3));
  }

  setF64(index: number, value: number): void {
    this.#arena.setF64(this.#page(index << 3), index & (pageMask >>> 3), value);
  }

  /** Returns a copy of a range of the part. */
  read(at: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    for (let done = 0; done < length;) {
      const pageRef = this.#page(at + done);
      const offset = (at + done) & pageMask;
      const start = this.#arena.base(pageRef) + offset;
      const piece = Math.min(length - done, pageBytes - offset);
      bytes.set(this.#arena.bytes(pageRef).subarray(start, start + piece), done);
      done += piece;
    }
    return bytes;
  }

  write(at: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) {
      const offset = (at + done) & pageMask;
      const piece = Math.min(bytes.length - done, pageBytes - offset);
      this.#arena.copyIn(this.#page(at + done), offset, bytes, done, done + piece);
      done += piece;
    }
  }

  #page(at: number): number {
    return this.#isPaged ? this.#arena.i32(this.#dataRef, at >>> pageShift) : this.#dataRef;
  }
}

/**
 * Replacement memory for a chunk (a 64 MiB buffer of the arena) that has many free pages. The
 * allocated pages are copied to the same offsets, so all references stay valid, and the old memory
 * is returned to the system.
 *
 * The first write to a page causes a page fault that takes up to 5 µs, 30 times as long as copying
 * the page. The new pages are therefore touched (written to) in advance, a few at a time, while the
 * old memory is still in use. Copying 32 MiB to touched pages takes 4 ms.
 */
import { newKernelChunk } from './kernel-memory.ts';
import { chunkPages, pageBytes, tablePages } from './page-runs.ts';

/** The number of pages touched between two clock checks. Touching them takes 0.1 to 0.3 ms. */
const pagesPerCheck = 16;
/** The cost of skipping a free page, relative to copying a page. */
const freePageWork = 1 / 64;
/** The last step of an incremental copy handles at most this many pages, in 0.1 to 0.7 ms. */
const lastPagesMax = 128;

export class NewMemory {
  readonly memory: SharedArrayBuffer;
  /** 1 for each page that was written to. */
  readonly isTouched = new Uint8Array(chunkPages);
  touchedPages = 0;
  /** Pages copied by `copySome`, including repeated copies. */
  copiedPages = 0;
  readonly #bytes: Uint8Array;
  /**
   * The dirty pages, as a list and as flags. A page is dirty if it has changed in the old memory
   * during the copy, so that `copySome` must copy it again.
   */
  readonly #changed: number[] = [];
  readonly #isChanged = new Uint8Array(chunkPages);
  /** The next page to visit, and the end of the current range of allocated pages. */
  #next = 0;
  #runEnd = 0;

  constructor(isForKernels: boolean) {
    this.memory = isForKernels ? newKernelChunk() : new SharedArrayBuffer(chunkPages * pageBytes);
    this.#bytes = new Uint8Array(this.memory);
  }

  /**
   * Touches up to `count` more allocated pages, stopping early if `isOver` returns true. Returns
   * true when all pages have been visited.
   */
  prepare(table: Int32Array, count: number, isOver: () => boolean): boolean {
    for (let left = count; left > 0 && this.#next < chunkPages; this.#next++) {
      if (left % pagesPerCheck === 0 && left < count && isOver()) return false;
      const page = this.#next;
      if (page >= this.#runEnd) this.#runEnd = page + takenFrom(table, page);
      if (page >= this.#runEnd) continue;
      this.#bytes[page * pageBytes] = 0;
      this.#touched(page);
      left--;
    }
    return this.#next === chunkPages;
  }

  /** Copies the allocated pages from the old memory `had`. `table` is the chunk's page table. */
  copy(had: Uint8Array, table: Int32Array): void {
    copyTaken(had, table, this.#bytes, (page) => this.#touched(page));
  }

  /**
   * Copies the allocated pages and then the dirty pages, until `isOver` returns true. Returns true
   * if the copy is complete. The copy stays complete only until the next write to the chunk.
   */
  copySome(had: Uint8Array, table: Int32Array, isOver: () => boolean): boolean {
    for (let work = 0; this.#next < chunkPages; this.#next++) {
      if (work >= pagesPerCheck && isOver()) return false;
      work %= pagesPerCheck;
      const page = this.#next;
      if (page >= this.#runEnd) this.#runEnd = page + takenFrom(table, page);
      if (page < this.#runEnd) this.#copyPage(had, page);
      work += page < this.#runEnd ? 1 : freePageWork;
    }
    // The last pages are copied in one step, so that writes cannot postpone completion forever.
    while (this.#changed.length > 0) {
      const page = this.#changed.pop() as number;
      this.#isChanged[page] = 0;
      this.#copyPage(had, page);
      const left = this.#changed.length;
      if (left >= lastPagesMax && left % pagesPerCheck === 0 && isOver()) return false;
    }
    return true;
  }

  /** Marks the pages of this byte range as dirty. */
  changing(start: number, length: number): void {
    const last = Math.floor((start + length - 1) / pageBytes);
    for (let page = Math.floor(start / pageBytes); page <= last; page++) {
      if (this.#isChanged[page] === 1) continue;
      this.#isChanged[page] = 1;
      this.#changed.push(page);
    }
  }

  #copyPage(had: Uint8Array, page: number): void {
    this.#bytes.set(had.subarray(page * pageBytes, (page + 1) * pageBytes), page * pageBytes);
    this.copiedPages++;
    this.#touched(page);
  }

  #touched(page: number): void {
    this.touchedPages += 1 - this.isTouched[page];
    this.isTouched[page] = 1;
  }
}

/** Copies the allocated pages of a chunk to the same offsets in `to`. */
export function copyTaken(
  from: Uint8Array,
  table: Int32Array,
  to: Uint8Array,
  copied: (page: number) => void,
): void {
  const copyPages = (start: number, end: number): void => {
    if (start === end) return;
    to.set(from.subarray(start * pageBytes, end * pageBytes), start * pageBytes);
    for (let page = start; page < end; page++) copied(page);
  };
  let start = 0;
  for (let page = 0; page < chunkPages;) {
    const taken = takenFrom(table, page);
    if (taken === 0) {
      copyPages(start, page);
      start = page + 1;
    }
    page += Math.max(1, taken);
  }
  copyPages(start, chunkPages);
}

/**
 * Returns the number of pages from `page` on that are known to be allocated. In the page table, a
 * positive word marks one page of small blocks. A negative word is the negated page count of a
 * large block that starts at that page. The table itself occupies the first pages of the chunk.
 */
function takenFrom(table: Int32Array, page: number): number {
  if (page < tablePages) return tablePages - page;
  return table[page] > 0 ? 1 : 0 - table[page];
}

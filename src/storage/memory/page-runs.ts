/**
 * Manages the 4 KiB pages of one chunk (a 64 MiB buffer of the arena).
 *
 * A *run* is a range of adjacent pages that is either free or allocated. `head` is its first page.
 * Free runs are kept in lists by length, called *bins*. An allocation uses the smallest bin that
 * has a long enough run.
 *
 * (1) Free runs are never adjacent: a freed run is merged with its free neighbours.
 * (2) A free run's length is stored at its first and last page.
 * (3) The index of a free run's bin is the position of the highest set bit of its length.
 * (4) Freeing a page does not return it to the system. A page that has ever been allocated
 *     therefore counts as *touched* (resident) until the chunk is renewed
 *     (renewals.ts).
 */

import { assert } from '../../common/base/assert.ts';
import type { StateOf } from './saved-state.ts';

export const pageBytes = 4096;
const pageUnitShift = 8;
const chunkShift = 22;
const chunkPageShift = 14;
const chunkUnitMask = 0x3fffff;
export const chunkPages = 16_384;
/**
 * The usable pages of a *fine* chunk. References into such a chunk count 8-byte instead of 16-byte
 * units, so they can address only half of its pages.
 */
export const fineChunkPages: number = chunkPages / 2;
/** Pages occupied by the page table at the start of each chunk. */
export const tablePages = (chunkPages * 4) / pageBytes;
const binCount = 15;
const none = 0xffff;

/** Memory of a released chunk, available for reuse. */
export interface SpareChunk {
  readonly memory: SharedArrayBuffer;
  /** 1 for each page that was written to. */
  readonly isTouched: Uint8Array;
  readonly touchedPages: number;
}

/** The last of every `fineEach` chunks is a fine chunk. */
export const fineEach = 4;

/** Returns true if references into the chunk use 8-byte instead of 16-byte units (arena.ts). */
export function isFine(chunk: number): boolean {
  return chunk % fineEach === fineEach - 1;
}

/** Returns the arena-wide number of the page in which the block starts. */
export function pageOf(ref: number): number {
  const unit = ref & chunkUnitMask;
  const page = unit >>> (pageUnitShift + ((ref >>> 22) & (ref >>> 23) & 1));
  return ((ref >>> chunkShift) << chunkPageShift) | page;
}

function binOf(length: number): number {
  return 31 - Math.clz32(length);
}

export class PageRuns {
  freePages: number;
  /** Pages that have been allocated at least once in the chunk's current memory. */
  touchedPages = 0;
  /** The minimum of `freePages` since `beginPeriod`. */
  #leastFree: number;
  /** `takeTouched` is known to fail for more pages than this. */
  #touchedRunMax = 0;
  readonly #isTouched: Uint8Array;
  readonly #length = new Uint16Array(chunkPages);
  readonly #isFree = new Uint8Array(chunkPages);
  readonly #next = new Uint16Array(chunkPages);
  readonly #previous = new Uint16Array(chunkPages);
  readonly #bins = new Uint16Array(binCount).fill(none);

  /** The number of usable pages, including the page table. */
  readonly pages: number;

  /**
   * `pages` is the number of usable pages. If the chunk reuses memory, `had` lists the pages that
   * are already touched.
   */
  constructor(pages: number, had?: Pick<SpareChunk, 'isTouched' | 'touchedPages'>) {
    this.pages = pages;
    this.#isTouched = had?.isTouched ?? new Uint8Array(chunkPages);
    this.touchedPages = had?.touchedPages ?? 0;
    this.freePages = pages - tablePages;
    this.#leastFree = this.freePages;
    this.#link(tablePages, this.freePages);
  }

  get isEmpty(): boolean {
    return this.freePages === this.pages - tablePages;
  }

  get takenPages(): number {
    return this.pages - tablePages - this.freePages;
  }

  get untouchedPages(): number {
    return this.pages - tablePages - this.touchedPages;
  }

  /** The number of touched pages minus the peak number of pages in use since `beginPeriod`. */
  get idlePages(): number {
    const mostTaken = this.pages - tablePages - this.#leastFree;
    return Math.max(0, this.touchedPages - mostTaken);
  }

  beginPeriod(): void {
    this.#leastFree = this.freePages;
  }

  /** Records that the chunk has new memory in which only the given pages are touched. */
  renewed(isTouched: Uint8Array, touchedPages: number): void {
    this.#isTouched.set(isTouched);
    this.touchedPages = touchedPages;
  }

  /** Returns the byte ranges of the free runs that have touched pages. */
  idleRanges(): [start: number, end: number][] {
    const ranges: [number, number][] = [];
    for (let head of this.#bins) {
      for (; head !== none; head = this.#next[head]) {
        const end = head + this.#length[head];
        if (this.#isTouched.subarray(head, end).includes(1)) {
          ranges.push([head * pageBytes, end * pageBytes]);
        }
      }
    }
    return ranges;
  }

  /** Records that the result of `idleRanges` has been returned to the system. */
  discarded(ranges: readonly [number, number][]): void {
    for (const [start, end] of ranges) {
      for (let page = start / pageBytes; page < end / pageBytes; page++) {
        this.touchedPages -= this.#isTouched[page];
        this.#isTouched[page] = 0;
      }
    }
  }

  /** The length of the free run that begins at the page. */
  freeLengthAt(head: number): number {
    return head < this.pages ? this.#length[head] : chunkPages - head;
  }

  save() {
    return {
      freePages: this.freePages,
      touchedRunMax: this.#touchedRunMax,
      length: this.#length,
      isFree: this.#isFree,
      next: this.#next,
      previous: this.#previous,
      bins: this.#bins,
    };
  }

  /** Pages of this chunk that were touched remain touched. */
  restore(saved: StateOf<PageRuns>): void {
    this.freePages = saved.freePages;
    this.#leastFree = saved.freePages;
    this.#touchedRunMax = saved.touchedRunMax;
    this.#length.set(saved.length);
    this.#isFree.set(saved.isFree);
    this.#next.set(saved.next);
    this.#previous.set(saved.previous);
    this.#bins.set(saved.bins);
  }

  /** Packages the chunk's memory for reuse. */
  spare(memory: SharedArrayBuffer): SpareChunk {
    return { memory, isTouched: this.#isTouched, touchedPages: this.touchedPages };
  }

  /** Marks the page as written to. */
  touch(page: number): void {
    if (page < tablePages || this.#isTouched[page] === 1) return;
    this.#isTouched[page] = 1;
    this.touchedPages++;
  }

  /** Allocates `length` pages. Returns the first one, or -1 if no free run is long enough. */
  take(length: number): number {
    if (length > this.freePages) return -1;
    const bin = binOf(length);
    for (let head = this.#bins[bin]; head !== none; head = this.#next[head]) {
      if (this.#length[head] >= length) return this.#takeFrom(head, length);
    }
    for (let larger = bin + 1; larger < binCount; larger++) {
      if (this.#bins[larger] !== none) return this.#takeFrom(this.#bins[larger], length);
    }
    return -1;
  }

  /** Like `take`, but only from a run that starts with touched pages, judging by the two ends. */
  takeTouched(length: number): number {
    if (length > this.#touchedRunMax) return -1;
    const isTouched = this.#isTouched;
    for (let bin = binOf(length); bin < binCount; bin++) {
      for (let head = this.#bins[bin]; head !== none; head = this.#next[head]) {
        if (this.#length[head] < length || isTouched[head] === 0) continue;
        if (isTouched[head + length - 1] === 1) return this.#takeFrom(head, length);
      }
    }
    this.#touchedRunMax = length - 1;
    return -1;
  }

  /** Returns true if `take` would find a run of 2^bin pages. */
  has(bin: number): boolean {
    for (let larger = bin; larger < binCount; larger++) {
      if (this.#bins[larger] !== none) return true;
    }
    return false;
  }

  give(head: number, length: number): void {
    assert(this.#isFree[head] === 0, 'page runs: a run is released only once');
    this.freePages += length;
    let start = head;
    let end = head + length;
    if (start > tablePages && this.#isFree[start - 1] === 1) {
      start -= this.#length[start - 1];
      this.#unlink(start);
    }
    if (end < this.pages && this.#isFree[end] === 1) {
      const after = this.#length[end];
      this.#unlink(end);
      end += after;
    }
    this.#link(start, end - start);
    this.#touchedRunMax = Math.max(this.#touchedRunMax, end - start);
  }

  #takeFrom(head: number, length: number): number {
    const whole = this.#length[head];
    this.#unlink(head);
    if (whole > length) this.#link(head + length, whole - length);
    this.freePages -= length;
    if (this.freePages < this.#leastFree) this.#leastFree = this.freePages;
    for (let page = head; page < head + length; page++) {
      if (this.#isTouched[page] === 1) continue;
      this.#isTouched[page] = 1;
      this.touchedPages++;
    }
    return head;
  }

  #link(head: number, length: number): void {
    const tail = head + length - 1;
    this.#length[head] = length;
    this.#length[tail] = length;
    this.#isFree[head] = 1;
    this.#isFree[tail] = 1;
    const bin = binOf(length);
    const first = this.#bins[bin];
    this.#next[head] = first;
    this.#previous[head] = none;
    if (first !== none) this.#previous[first] = head;
    this.#bins[bin] = head;
  }

  #unlink(head: number): void {
    const length = this.#length[head];
    const next = this.#next[head];
    const previous = this.#previous[head];
    if (previous === none) this.#bins[binOf(length)] = next;
    else this.#next[previous] = next;
    if (next !== none) this.#previous[next] = previous;
    this.#isFree[head] = 0;
    this.#isFree[head + length - 1] = 0;
  }
}

/** Returns the ranges of allocated pages in a chunk with these runs, including its page table. */
export function takenRanges(chunk: number, { isFree, length }: StateOf<PageRuns>) {
  const ranges: [start: number, end: number][] = [];
  const pages = isFine(chunk) ? fineChunkPages : chunkPages;
  for (let start = 0; start < pages;) {
    const free = isFree.indexOf(1, start);
    const end = free < 0 ? pages : free;
    ranges.push([start, end]);
    start = free < 0 ? pages : free + length[free];
  }
  return ranges;
}

export function runsOf(chunk: number, had: SpareChunk | undefined): PageRuns {
  return new PageRuns(isFine(chunk) ? fineChunkPages : chunkPages, had);
}

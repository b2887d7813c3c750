/**
 * The chunks that are divided into pages, from which the allocator (allocator.ts) takes runs of
 * adjacent pages. Pages are numbered across all chunks.
 *
 * There are three kinds of paged chunks. *Regular* chunks align blocks to 16 bytes, and *fine*
 * chunks align them to 8 (arena.ts). *Kernel* chunks can be read by WebAssembly code
 * (kernel-memory.ts), and hold only the blocks allocated by `allocForKernels`.
 *
 * Empty chunks are kept until `trim`, because new memory costs a page fault per page. A chunk
 * with many free pages is *renewed*, which returns them to the system (renewals.ts).
 */

import { assert } from '../../common/base/assert.ts';
import type { Arena } from './arena.ts';
import { updateChunkHolders } from './chunk-holders.ts';
import { newKernelChunk } from './kernel-memory.ts';
import { copyTaken } from './new-memory.ts';
import {
  chunkPages,
  isFine,
  type PageRuns,
  pageBytes,
  runsOf,
  tablePages,
  takenRanges,
} from './page-runs.ts';
import { pageTableOf, Renewals } from './renewals.ts';
import type { StateOf } from './saved-state.ts';
import type { SpareChunks } from './spare-chunks.ts';

/** The kinds of paged chunks. */
export const regular = 0;
export const fine = 1;
export const kernel = 2;

const chunkBytes = 1 << 26;
const chunkPageShift = 14;
const chunkPageMask = chunkPages - 1;
/** A slab of small blocks has 2^slabBin pages. */
const slabBin = 3;
/** References have 10 bits for the chunk. */
const chunkNumbers = 1024;

/** The resident pages of one chunk: those that are allocated, and those that are free. */
export interface PageUse {
  readonly takenBytes: number;
  readonly idleBytes: number;
}

export class PagedChunks {
  readonly renewals: Renewals;
  readonly #arena: Arena;
  readonly #onAdded: (chunk: number) => void;
  readonly #spares: SpareChunks | undefined;
  readonly #runs: (PageRuns | undefined)[] = [];
  readonly #kinds = new Uint8Array(chunkNumbers);
  /** For each kind of chunk, the chunk from which pages were most recently allocated. */
  readonly #lastChunks = new Int32Array(3);
  /** For each kind of chunk, a bound on the length of resident free runs, which saves searches. */
  readonly #residentRunsMax = new Int32Array(3);
  /** True if the fine chunks ran out of room and no page has been freed in them since. */
  #isFineFull = false;
  #activePages = 0;

  constructor(arena: Arena, spares: SpareChunks | undefined, onAdded: (chunk: number) => void) {
    this.#arena = arena;
    this.#spares = spares;
    this.#onAdded = onAdded;
    this.renewals = new Renewals(arena, this.#runs, (chunk) => this.#removeChunk(chunk));
    // Chunk 0 starts with a page table, so reference 0 is never allocated.
    this.#addChunk(regular);
  }

  get activeBytes(): number {
    return this.#activePages * pageBytes;
  }

  get residentBytes(): number {
    let pages = this.renewals.touchedPages;
    for (const runs of this.#runs) if (runs !== undefined) pages += tablePages + runs.touchedPages;
    return pages * pageBytes;
  }

  get freeRegularBytes(): number {
    const free = (chunk: number) => this.#usableRuns(chunk, regular)?.freePages ?? 0;
    return this.#runs.reduce((pages, _, chunk) => pages + free(chunk), 0) * pageBytes;
  }

  isKernelChunk(chunk: number): boolean {
    return this.#kinds[chunk] === kernel;
  }

  /** Returns undefined if the chunk has no pages. */
  runsIn(chunk: number): PageRuns | undefined {
    return this.#runs[chunk];
  }

  pageUse(chunk: number): PageUse {
    const { takenPages = 0, touchedPages = 0 } = this.#runs[chunk] ?? {};
    const takenBytes = takenPages * pageBytes;
    return { takenBytes, idleBytes: touchedPages * pageBytes - takenBytes };
  }

  /** Returns true if the fine chunks have room for another slab of small blocks. */
  hasFineRoom(): boolean {
    if (this.#arena.hasFineChunks) return true;
    if (this.#isFineFull) return false;
    const hasRoom = this.#runs.some((_, chunk) => this.#usableRuns(chunk, fine)?.has(slabBin));
    this.#isFineFull = !hasRoom;
    return hasRoom;
  }

  /** Returns the first of `pages` free pages that are resident already, or 0 if there are none. */
  takeResident(pages: number, kind: number): number {
    if (pages > this.#residentRunsMax[kind]) return 0;
    for (let chunk = 0; chunk < this.#runs.length; chunk++) {
      const page = this.#usableRuns(chunk, kind)?.takeTouched(pages) ?? -1;
      if (page < 0) continue;
      this.#activePages += pages;
      return this.#taken(chunk, page, pages);
    }
    this.#residentRunsMax[kind] = pages - 1;
    return 0;
  }

  take(pages: number, kind: number): number {
    this.#activePages += pages;
    const lastChunk = this.#lastChunks[kind];
    let page = this.#usableRuns(lastChunk, kind)?.take(pages) ?? -1;
    if (page >= 0) return this.#taken(lastChunk, page, pages);
    for (let chunk = 0; chunk < this.#runs.length; chunk++) {
      page = this.#usableRuns(chunk, kind)?.take(pages) ?? -1;
      if (page < 0) continue;
      this.#lastChunks[kind] = chunk;
      return this.#taken(chunk, page, pages);
    }
    const chunk = this.#addChunk(kind);
    return (chunk << chunkPageShift) + this.#runs[chunk]!.take(pages);
  }

  #taken(chunk: number, page: number, pages: number): number {
    this.renewals.taken(chunk, page, pages);
    this.#arena.pagesTaken(chunk, page, pages);
    return (chunk << chunkPageShift) + page;
  }

  #usableRuns(chunk: number, kind: number): PageRuns | undefined {
    return this.#kinds[chunk] === kind ? this.#runs[chunk] : undefined;
  }

  #addChunk(kind: number): number {
    const spare = this.#spares?.take(kind === kernel);
    const memory = spare?.memory ?? newMemory(kind);
    const chunk =
      kind === fine
        ? this.#arena.addFineChunk(chunkBytes, memory)
        : this.#arena.addChunk(chunkBytes, memory);
    this.#onAdded(chunk);
    while (this.#runs.length < chunk) this.#runs.push(undefined);
    this.#runs[chunk] = runsOf(chunk, spare);
    this.#arena.hugePages.chunkAdded(chunk, this.#runs);
    if (spare !== undefined) pageTableOf(this.#arena, chunk).fill(0);
    this.#kinds[chunk] = kind;
    this.#lastChunks[kind] = chunk;
    return chunk;
  }

  give(page: number, pages: number): void {
    this.#activePages -= pages;
    const chunk = page >>> chunkPageShift;
    if (isFine(chunk)) this.#isFineFull = false;
    this.#residentRunsMax[this.#kinds[chunk]] = chunkPages;
    const runs = this.#runs[chunk];
    assert(runs !== undefined, 'allocator: pages belong to a chunk with runs');
    runs.give(page & chunkPageMask, pages);
    this.#arena.pagesFreed(chunk, page & chunkPageMask, pages);
  }

  /** Releases empty chunks until `kept` are left. Returns the number released. */
  trim(kept: number, mayWait = false): number {
    let left = this.emptyChunks - kept;
    let gone = 0;
    for (let chunk = this.#runs.length - 1; chunk > 0 && left > 0; chunk--) {
      if (this.#runs[chunk]?.isEmpty !== true) continue;
      if (!mayWait || !this.renewals.discardsLater(chunk)) this.#removeChunk(chunk);
      left--;
      gone++;
    }
    return gone;
  }

  #removeChunk(chunk: number): void {
    const touched = tablePages + this.#runs[chunk]!.touchedPages;
    this.#runs[chunk] = undefined;
    this.#kinds[chunk] = regular;
    updateChunkHolders(this.#arena.bytesOf(chunk));
    this.#arena.removeChunk(chunk, touched * pageBytes);
  }

  save() {
    const chunks = Array.from(this.#arena.memory, (memory, chunk) => {
      if (memory === undefined) return null;
      return { byteLength: memory.byteLength, runs: this.#runs[chunk]?.save() ?? null };
    });
    return {
      chunks,
      kinds: this.#kinds,
      lastChunks: this.#lastChunks,
      isFineFull: this.#isFineFull,
      activePages: this.#activePages,
      residentRunsMax: this.#residentRunsMax,
    };
  }

  /** Replaces all chunks with `memory`, in which only the allocated pages have been written. */
  restore(saved: StateOf<PagedChunks>, memory: Arena['memory']): void {
    this.renewals.drop();
    this.#arena.memory.forEach((had, chunk) => {
      if (had !== undefined) this.#dropChunk(chunk, had);
    });
    saved.chunks.forEach((described, chunk) => {
      if (described === null) return;
      this.#arena.putChunk(chunk, memory[chunk]!);
      if (described.runs === null) return;
      const runs = runsOf(chunk, undefined);
      runs.restore(described.runs);
      for (const [start, end] of takenRanges(chunk, described.runs)) {
        for (let page = start; page < end; page++) runs.touch(page);
      }
      while (this.#runs.length < chunk) this.#runs.push(undefined);
      this.#runs[chunk] = runs;
    });
    this.#restoreTotals(saved);
  }

  /** Copies the memory of all of the other arena's chunks, including those without pages. */
  become(other: PagedChunks): void {
    this.renewals.drop();
    const chunks = Math.max(this.#arena.memory.length, other.#arena.memory.length);
    for (let chunk = 0; chunk < chunks; chunk++) this.#copyChunk(chunk, other);
    this.#restoreTotals(other.save());
  }

  #restoreTotals(saved: StateOf<PagedChunks>): void {
    this.#kinds.set(saved.kinds);
    this.#lastChunks.set(saved.lastChunks);
    this.#isFineFull = saved.isFineFull;
    this.#activePages = saved.activePages;
    this.#residentRunsMax.set(saved.residentRunsMax);
  }

  #copyChunk(chunk: number, other: PagedChunks): void {
    const theirs = other.#arena.memory[chunk];
    const runs = other.#runs[chunk];
    const had = this.#arena.memory[chunk];
    const kind = other.#kinds[chunk];
    // Paged chunks of one kind have the same size, so the memory can be reused.
    const isKept =
      runs !== undefined && this.#runs[chunk] !== undefined && this.#kinds[chunk] === kind;
    if (had !== undefined && !isKept) this.#dropChunk(chunk, had);
    if (theirs === undefined) return;
    const from = other.#arena.bytesOf(chunk);
    if (runs === undefined) {
      this.#arena.putChunk(chunk, new SharedArrayBuffer(theirs.byteLength));
      this.#arena.bytesOf(chunk).set(from);
      return;
    }
    if (!isKept) {
      const spare = this.#spares?.take(kind === kernel);
      this.#arena.putChunk(chunk, spare?.memory ?? newMemory(kind));
      this.#runs[chunk] = runsOf(chunk, spare);
    }
    const own = this.#runs[chunk]!;
    copyTaken(from, pageTableOf(other.#arena, chunk), this.#arena.bytesOf(chunk), (page) =>
      own.touch(page),
    );
    own.restore(runs.save());
  }

  #dropChunk(chunk: number, { byteLength }: SharedArrayBuffer): void {
    if (this.#runs[chunk] === undefined) this.#arena.removeChunk(chunk, byteLength);
    else this.#removeChunk(chunk);
  }

  /** Releases all chunks. No block may be used afterwards. */
  end(): void {
    this.renewals.drop();
    this.#arena.memory.forEach((memory, chunk) => {
      if (memory === undefined) return;
      const runs = this.#runs[chunk];
      if (runs !== undefined) this.#spares?.give(runs.spare(memory));
      this.#runs[chunk] = undefined;
      this.#arena.removeChunk(chunk, 0);
    });
  }

  get emptyChunks(): number {
    let empty = 0;
    for (const runs of this.#runs) if (runs?.isEmpty === true) empty++;
    return empty;
  }
}

export function newMemory(kind: number): SharedArrayBuffer {
  return kind === kernel ? newKernelChunk() : new SharedArrayBuffer(chunkBytes);
}

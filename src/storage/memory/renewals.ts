/**
 * Returns free pages to the system. If the host can discard pages, that is all it takes to renew a
 * chunk. Otherwise its allocated pages are copied to new memory
 * (new-memory.ts), and its old memory is released. One chunk is renewed at a time.
 *
 * By default the pages are copied in one step of up to 6 ms. A chunk is skipped if it has too many
 * allocated pages to copy in that time. With `isIncremental` the pages are copied in slices, which
 * are short steps between commands. A write barrier then marks the pages that must be copied again.
 * The barrier slows every write slightly during the renewal.
 */
import { systemMemory } from '../../common/base/system-memory.ts';
import type { Host } from '../../common/platform/host.ts';
import type { Arena } from './arena.ts';
import type { WriteBarrier } from './arena-memory.ts';
import { updateChunkHolders } from './chunk-holders.ts';
import { type ByteRange, IdleDiscards } from './idle-discards.ts';
import { NewMemory } from './new-memory.ts';
import { chunkPages, type PageRuns, pageBytes, tablePages } from './page-runs.ts';

const chunkShift = 22;
/** A chunk is renewed if at least this many of its pages (4 MiB) are idle: free but resident. */
const idlePagesMin = 1024;
/**
 * This lower threshold (1 MiB) replaces `idlePagesMin` if a chunk has at least as many idle pages
 * as allocated pages.
 */
const idlePagesFew = 256;
/** Maximum pages to copy in one step: 48 MiB, which takes a few milliseconds. */
const copiedPagesMax = 12_288;
/**
 * Maximum pages to copy in one step if the new memory is not pre-faulted. To pre-fault memory is to
 * write to it in advance, so that the copy causes no page faults. Copying 16 MiB without
 * pre-faulting takes about as long as copying 48 MiB with it.
 */
const copiedAtOnceMax = 4096;
/** Maximum pages pre-faulted per slice; this takes 0.2 to 10 ms. */
const slicePages = 512;
/** An incremental renewal is abandoned after this many page copies, as writes are outpacing it. */
const copiesMax = 4 * chunkPages;

/**
 * Under memory pressure, a chunk is copied if at most this share of its resident pages is in use.
 * Random eviction thins all chunks evenly, so a lower share would be reached too late.
 */
const copiedShareMax = 0.9;
/** A copy this small needs no room. Otherwise a full container could never get a page back. */
const smallCopyBytes = 4 * 1024 * 1024;

/** A copy in slices leaves this much more room, because clients and jobs continue meanwhile. */
const slicedMarginBytes = 32 * 1024 * 1024;

/** A chunk whose new memory is being prepared. */
interface Renewal {
  readonly chunk: number;
  readonly runs: PageRuns;
  readonly by: NewMemory;
  readonly isIncremental: boolean;
}

export class Renewals {
  isIncremental = false;
  discard: Host['discardPages'];
  /** How much more may become resident. A copy needs its memory before it frees any. */
  roomBytes = (): number => Number.POSITIVE_INFINITY;
  readonly #arena: Arena;
  readonly #runs: readonly (PageRuns | undefined)[];
  readonly #removeChunk: (chunk: number) => void;
  readonly #idleDiscards: IdleDiscards;
  #current: Renewal | undefined;

  /**
   * `runs` records which pages of each chunk are allocated, by chunk number. It is the allocator's
   * own array, not a copy.
   */
  constructor(
    arena: Arena,
    runs: readonly (PageRuns | undefined)[],
    removeChunk: (chunk: number) => void,
  ) {
    this.#arena = arena;
    this.#runs = runs;
    this.#removeChunk = removeChunk;
    this.#idleDiscards = new IdleDiscards({
      runs,
      discard: (chunk, pages, ranges) => this.#discards(chunk, pages, ranges),
      ended: (chunk, isDiscarded) => {
        if (runs[chunk]?.isEmpty === true && chunk > 0) removeChunk(chunk);
        else if (!isDiscarded) this.begin(chunk);
      },
    });
  }

  get isActive(): boolean {
    return this.#current !== undefined;
  }

  /** Pages of the new memory that are resident already. */
  get touchedPages(): number {
    return this.#current?.by.touchedPages ?? 0;
  }

  /** Immediately releases the free memory of every chunk that has few allocated pages to copy. */
  renewAll(): void {
    this.drop();
    this.#runs.forEach((runs, chunk) => {
      if (runs === undefined) return;
      runs.beginPeriod();
      if (!isMuch(runs.idlePages, runs) || this.#discards(chunk, runs)) return;
      // These copies add up, because nothing is collected between them.
      if (runs.takenPages > copiedAtOnceMax || !this.#fits(runs, 0, 0)) return;
      this.#finish({ chunk, runs, by: this.#newMemory(chunk), isIncremental: false });
    });
  }

  /**
   * Immediately renews the chunk with the largest share of free pages that can be renewed. Returns
   * false if there is none.
   */
  renewSparsest(): boolean {
    this.drop();
    if (this.#arena.hasSnapshot) return false;
    const density = (runs: PageRuns): number => runs.takenPages / runs.touchedPages;
    const sparse = this.#runs
      .flatMap((runs, chunk) => (runs !== undefined && hasMuchFree(runs) ? [{ chunk, runs }] : []))
      .sort((a, b) => density(a.runs) - density(b.runs));
    for (const { chunk, runs } of sparse) {
      if (this.#discards(chunk, runs)) return true;
      if (runs.isEmpty && chunk > 0) this.#removeChunk(chunk);
      else if (density(runs) > copiedShareMax || !this.#fits(runs, 0)) continue;
      else this.#finish({ chunk, runs, by: this.#newMemory(chunk), isIncremental: false });
      return true;
    }
    return false;
  }

  /** Returns false if the chunk's free pages cannot be discarded. */
  #discards(chunk: number, runs: PageRuns, some?: readonly ByteRange[]): boolean {
    if (this.discard === undefined || this.#arena.hasSnapshot) return false;
    const memory = this.#arena.memory[chunk]!;
    const ranges = some ?? runs.idleRanges();
    if (!this.discard(memory, ranges)) {
      this.discard = undefined;
      return false;
    }
    runs.discarded(ranges);
    this.#arena.hugePages.forget(memory);
    return true;
  }

  #fits(runs: PageRuns, marginBytes = slicedMarginBytes, roomBytesMin = smallCopyBytes): boolean {
    const bytes = (runs.takenPages - this.touchedPages) * pageBytes;
    const roomBytes = Math.max(this.roomBytes() - marginBytes, roomBytesMin);
    return this.#arena.headroom.isAmple && bytes <= roomBytes;
  }

  /**
   * Starts to renew a chunk that has used little of its memory since the last call. An empty chunk
   * is released instead. If the server is busy (`isBusy`), only chunks that need little copying
   * qualify.
   */
  beginIdle(isBusy: boolean): void {
    const pagesMax = isBusy ? copiedAtOnceMax : copiedPagesMax;
    let isRenewing = this.isActive;
    this.#runs.forEach((runs, chunk) => {
      if (runs === undefined) return;
      const isIdle = isMuch(runs.idlePages, runs) && runs.takenPages <= pagesMax;
      runs.beginPeriod();
      if (isRenewing || !isIdle) return;
      if (this.discard === undefined && !runs.isEmpty && !this.#fits(runs)) return;
      isRenewing = true;
      if (!this.discardsLater(chunk)) this.begin(chunk);
    });
  }

  /** Returns true if slices will discard the chunk's free pages, and release it if it is empty. */
  discardsLater(chunk: number): boolean {
    // Discarding returns no address space.
    if (this.discard === undefined || systemMemory.isLimited) return false;
    this.#idleDiscards.add(chunk);
    return true;
  }

  /** Starts to renew the chunk, if enough of it is free and no other renewal is active. */
  begin(chunk: number): void {
    const runs = this.#runs[chunk];
    if (runs === undefined || this.isActive || !hasMuchFree(runs)) return;
    if (runs.isEmpty && chunk > 0) this.#removeChunk(chunk);
    else if (!this.#arena.hasSnapshot && !this.#discards(chunk, runs) && this.#fits(runs))
      this.#current = {
        chunk,
        runs,
        by: this.#newMemory(chunk),
        isIncremental: this.isIncremental,
      };
  }

  #newMemory(chunk: number): NewMemory {
    return new NewMemory(this.#arena.compaction.paged.isKernelChunk(chunk));
  }

  /**
   * Runs one bounded step of the renewal. Must not be called while a snapshot is active. Returns
   * true if pages wait to be discarded.
   */
  slice(isOver: () => boolean): boolean {
    const renewal = this.#current;
    if (renewal === undefined) return this.#idleDiscards.slice(isOver);
    const { chunk, runs, by } = renewal;
    if (this.#runs[chunk] !== runs || !hasMuchFree(runs) || !this.#fits(runs)) this.drop();
    else if (renewal.isIncremental) this.#copySlice(renewal, isOver);
    else if (by.prepare(pageTableOf(this.#arena, chunk), slicePages, isOver)) this.#finish(renewal);
    return false;
  }

  #copySlice(renewal: Renewal, isOver: () => boolean): void {
    const arena = this.#arena;
    const { by, chunk } = renewal;
    const table = pageTableOf(arena, chunk);
    arena.watchWrites(new ChunkWatch(arena, chunk, by));
    if (by.copySome(arena.bytesOf(chunk), table, isOver)) this.#finish(renewal);
    else if (by.copiedPages > copiesMax) this.drop();
  }

  #finish({ chunk, runs, by, isIncremental }: Renewal): void {
    const arena = this.#arena;
    this.#current = undefined;
    if (isIncremental) arena.watchWrites(null);
    else by.copy(arena.bytesOf(chunk), pageTableOf(arena, chunk));
    const old = arena.bytesOf(chunk);
    arena.renewChunk(chunk, by.memory, (tablePages + runs.touchedPages) * pageBytes);
    updateChunkHolders(old, arena.bytesOf(chunk));
    runs.renewed(by.isTouched, by.touchedPages - tablePages);
  }

  /**
   * Called when pages are allocated. The allocator counts them as resident from then on. An
   * incremental renewal therefore marks them as dirty, so that they are copied and become resident
   * in the new memory too.
   */
  taken(chunk: number, page: number, pages: number): void {
    const renewal = this.#current;
    if (renewal?.chunk !== chunk || !renewal.isIncremental) return;
    renewal.by.changing(page * pageBytes, pages * pageBytes);
  }

  /** Aborts an incremental renewal, because the snapshot takes over the write barrier. */
  snapshotBegins(): void {
    if (this.#current?.isIncremental === true) this.drop();
  }

  drop(): void {
    if (this.#current === undefined) return;
    this.#arena.watchWrites(null);
    this.#arena.droppedBytes += this.touchedPages * pageBytes;
    this.#current = undefined;
  }
}

/** A write barrier that marks each modified page of the chunk as dirty, to be copied again. */
class ChunkWatch implements WriteBarrier {
  readonly #arena: Arena;
  readonly #chunk: number;
  readonly #by: NewMemory;

  constructor(arena: Arena, chunk: number, by: NewMemory) {
    this.#arena = arena;
    this.#chunk = chunk;
    this.#by = by;
  }

  before(ref: number, at: number, length: number): void {
    if (ref >>> chunkShift === this.#chunk) this.#by.changing(this.#arena.base(ref) + at, length);
  }

  removing(): boolean {
    return false;
  }
}

export function pageTableOf(arena: Arena, chunk: number): Int32Array {
  return new Int32Array(arena.bytesOf(chunk).buffer, 0, chunkPages);
}

function hasMuchFree(runs: PageRuns): boolean {
  return isMuch(runs.touchedPages - runs.takenPages, runs);
}

/** Returns true if releasing `idlePages` is worth copying the allocated pages. */
function isMuch(idlePages: number, { takenPages }: PageRuns): boolean {
  return idlePages >= idlePagesMin || (idlePages >= idlePagesFew && takenPages <= idlePages);
}

/**
 * Copy-on-write pages. The arena stores all data in chunks of shared memory, which are divided into
 * 4 KiB pages. While a snapshot is active, each page is copied before its first modification. The
 * snapshot's reader therefore sees the data as of the start of the snapshot.
 *
 *   chunk   [ page 0 | page 1 | page 2 | ... ]      the live arena
 *   copyOf  [   -    |  n + 1 |   n    | ... ]      the copy that holds the original page
 *   areas   [ page 2 | page 1 |        | ... ]      copies n, n + 1, ..., in creation order
 *
 * (1) A page is fully copied before `copyOf` is updated, and `copyOf` is updated before the page
 *     changes. A reader in another thread therefore reads the live page, then checks `copyOf`, and
 *     uses the copy if there is one.
 * (2) A chunk that is added after the snapshot starts holds no snapshot data, so writes to it are
 *     not tracked. A released chunk stays readable through the snapshot until the snapshot ends.
 * (3) Starting a snapshot takes constant time per chunk, because `copyOf` need not be cleared. Copy
 *     numbers keep increasing across snapshots, so a number below the current snapshot's first copy
 *     number means "no copy".
 * (4) Areas, the buffers that hold the copies, become resident only as they are filled, so a
 *     snapshot costs only the pages it copies. When the snapshot ends, its areas are left to the
 *     garbage collector. The next snapshot reuses any that have not been collected, so areas never
 *     accumulate.
 * (5) Between snapshots no chunk is referenced strongly, because that would keep a chunk that the
 *     arena releases from being returned to the system.
 */
import { assert } from '../base/assert.ts';
import { copyShared } from '../base/shared-copy.ts';
import type { Arena, WriteBarrier } from './arena.ts';
import { pageBytes } from './page-runs.ts';
import { preparedMax } from './view.ts';

const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
export const pageShift = 12;
const areaPageShift = 14;
const areaPages = 1 << areaPageShift;
const areaBytes = areaPages * pageBytes;
const pageLongs = pageBytes / 8;
const pageWordShift = pageShift - 2;
/** Copies up to this size do not justify a garbage collection on a busy server; see (4). */
const spareBytesMax = 32 * 1024 * 1024;
/** Copy numbers must fit in 31 bits. */
const numberMax = 0x7fff_ffff;

/**
 * Returns 1 if the offset in the reference counts 8-byte units, and 0 if it counts 16-byte units
 * (arena.ts).
 */
function fineness(ref: number): number {
  return (ref >>> 22) & (ref >>> 23) & 1;
}

/** A chunk that existed at the start of the snapshot. */
export interface GuardedChunk {
  readonly memory: SharedArrayBuffer;
  /** Holds one int32 per page, which is the number of that page's copy. */
  readonly copyOf: SharedArrayBuffer;
  /** Allows the object to be passed to a thread as is. */
  readonly [name: string]: SharedArrayBuffer;
}

/** The buffers needed to read a snapshot. They are shared, so any thread can be the reader. */
export interface SnapshotMemory {
  /** By chunk number. */
  readonly chunks: readonly (GuardedChunk | undefined)[];
  readonly areas: readonly SharedArrayBuffer[];
  /** The number of the first copy, which is the first page of the first area. */
  readonly firstCopy: number;
  readonly [name: string]:
    | readonly (GuardedChunk | undefined)[]
    | readonly SharedArrayBuffer[]
    | number;
}

/** The copy state of a chunk during a snapshot. */
interface Watched {
  readonly memory: SharedArrayBuffer;
  readonly live: Uint8Array;
  readonly copyOf: Int32Array<SharedArrayBuffer>;
}

const nothing = new Int32Array(0);

export class PageCopies implements WriteBarrier {
  readonly #arena: Arena;
  #watched: (Watched | undefined)[] = [];
  /** The `copyOf` array of each chunk's memory, kept from one snapshot to the next; see (3). */
  #numbers = new WeakMap<SharedArrayBuffer, Int32Array<SharedArrayBuffer>>();
  /** The `copyOf` array of each chunk, by chunk number. Empty if its writes are not tracked. */
  #copyOf: Int32Array[] = [];
  #areas: Uint8Array<SharedArrayBuffer>[] = [];
  #areasBefore: WeakRef<SharedArrayBuffer>[] = [];
  #firstCopy = 1;
  #nextCopy = 1;
  #isActive = false;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  get isActive(): boolean {
    return this.#isActive;
  }

  /** Bytes copied for the current or most recent snapshot. */
  get copiedBytes(): number {
    return (this.#nextCopy - this.#firstCopy) * pageBytes;
  }

  /** The address space that `begin` takes for the copies. */
  get reservedBytes(): number {
    const pages = this.#arena.memory.reduce((sum, chunk) => sum + pagesIn(chunk), 0);
    return Math.ceil(pages / areaPages) * areaBytes;
  }

  /** Starts a snapshot of the arena's current contents. */
  begin(): SnapshotMemory {
    assert(!this.#isActive, 'pages: one snapshot at a time');
    this.#isActive = true;
    const { memory } = this.#arena;
    let pages = 0;
    for (const chunk of memory) pages += pagesIn(chunk);
    if (this.#nextCopy > numberMax - pages) this.#forgetNumbers();
    this.#firstCopy = this.#nextCopy;
    this.#takeAreas(Math.ceil(pages / areaPages));
    this.#watched = Array.from(memory, (chunk) => chunk && this.#watch(chunk));
    this.#copyOf = memory.map((_, number) => this.#watched[number]?.copyOf ?? nothing);
    this.#arena.setBarrier(this);
    return {
      chunks: memory.map((_, number) => shared(this.#watched[number])),
      areas: this.#areas.map(({ buffer }) => buffer),
      firstCopy: this.#firstCopy,
    };
  }

  end(): void {
    assert(this.#isActive, 'pages: only an active snapshot can be ended');
    this.#arena.setBarrier(null);
    if (this.copiedBytes > spareBytesMax) this.#arena.droppedBytes += this.copiedBytes;
    else this.#arena.spareBytes = Math.max(this.#arena.spareBytes, this.copiedBytes);
    this.#isActive = false;
    this.#copyOf = [];
    this.#areasBefore = this.#areas.map(({ buffer }) => new WeakRef(buffer));
    this.#areas = [];
    this.#watched = [];
  }

  before(ref: number, at: number, length: number): void {
    const copyOf = this.#copyOf[ref >>> chunkShift];
    if (copyOf === undefined || copyOf === nothing) return;
    const start = (((ref & chunkUnitMask) << 4) >>> fineness(ref)) + at;
    const last = (start + length - 1) >>> pageShift;
    for (let page = start >>> pageShift; page <= last; page++) {
      if (copyOf[page] < this.#firstCopy) this.#copy(ref >>> chunkShift, page);
    }
  }

  removing(chunk: number): boolean {
    const copyOf = this.#copyOf[chunk];
    if (copyOf === undefined || copyOf === nothing) return false;
    this.#copyOf[chunk] = nothing;
    return true;
  }

  #copy(chunk: number, page: number): void {
    const watched = this.#watched[chunk];
    assert(watched !== undefined, 'pages: only a page of a watched chunk is copied');
    const { copyOf, live } = watched;
    const from = page << pageShift;
    const number = this.#nextCopy++;
    const index = number - this.#firstCopy;
    const to = (index & (areaPages - 1)) << pageShift;
    copyShared(live, from, from + pageBytes, this.#areas[index >>> areaPageShift], to);
    Atomics.store(copyOf, page, number);
    // This load keeps the CPU from moving the caller's next write ahead of the store above.
    Atomics.load(copyOf, page);
  }

  #watch(memory: SharedArrayBuffer): Watched {
    const copyOf =
      this.#numbers.get(memory) ?? new Int32Array(new SharedArrayBuffer(pagesIn(memory) * 4));
    this.#numbers.set(memory, copyOf);
    return { memory, live: new Uint8Array(memory), copyOf };
  }

  #takeAreas(count: number): void {
    const kept = this.#areasBefore.flatMap((area) => area.deref() ?? []);
    this.#areasBefore = [];
    for (let i = 0; i < count; i++) {
      this.#areas.push(new Uint8Array(kept[i] ?? new SharedArrayBuffer(areaBytes)));
    }
  }

  #forgetNumbers(): void {
    this.#numbers = new WeakMap();
    this.#nextCopy = 1;
  }
}

/** The size of a chunk is a whole number of pages. */
function pagesIn(memory: SharedArrayBuffer | undefined): number {
  return memory === undefined ? 0 : memory.byteLength >>> pageShift;
}

function shared(watched: Watched | undefined): GuardedChunk | undefined {
  return watched && { memory: watched.memory, copyOf: watched.copyOf.buffer };
}

/**
 * The memory of a chunk, or a buffer into which blocks (arena allocations) are copied. Blocks are
 * copied as 64-bit integers, which is three times as fast as copying 32-bit words. Copying them as
 * doubles could alter NaN bit patterns.
 */
export interface Memory {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly longs: BigInt64Array;
  readonly doubles: Float64Array;
}

interface ReadChunk extends Memory {
  readonly copyOf: Int32Array;
}

/** A private word used as a memory fence: an atomic store to it orders the surrounding loads. */
const fence = new Int32Array(new SharedArrayBuffer(4));

/** Reads bytes and words of a snapshot, in the thread that writes or in another one. */
export class PageReader {
  readonly #chunks: (ReadChunk | undefined)[];
  readonly #words: Int32Array[];
  /** The positions of the first and last words of the blocks in a batch. */
  readonly #firsts = new Int32Array(preparedMax);
  readonly #lasts = new Int32Array(preparedMax);
  readonly #areas: Memory[];
  readonly #firstCopy: number;
  /** Receives prefetched values, so that the compiler cannot eliminate the loads. */
  #loaded = 0;

  constructor(memory: SnapshotMemory) {
    this.#chunks = Array.from(memory.chunks, (chunk) => chunk && readChunk(chunk));
    this.#words = this.#chunks.map((chunk) => chunk?.words ?? nothing);
    this.#areas = memory.areas.map(memoryOf);
    this.#firstCopy = memory.firstCopy;
  }

  release(): void {
    const empty = new SharedArrayBuffer(0);
    // With no object of this shape left, V8 would discard the code that reads chunks.
    this.#chunks.fill(readChunk({ memory: empty, copyOf: empty }));
    this.#words.fill(nothing);
    this.#areas.length = 0;
  }

  /** Returns the size of the chunk, or 0 if it did not exist. */
  chunkBytes(chunk: number): number {
    return this.#chunks[chunk]?.bytes.length ?? 0;
  }

  /** The word at byte `4 * word` of the block. */
  word(ref: number, word: number): number {
    const chunk = this.#chunk(ref);
    const at = (((ref & chunkUnitMask) << 2) >>> fineness(ref)) + word;
    const page = at >>> pageWordShift;
    const live = chunk.words[at];
    const copy = this.#copyOf(chunk, page);
    if (copy < 0) return live;
    const start = (copy & (areaPages - 1)) << pageWordShift;
    return this.#areas[copy >>> areaPageShift].words[start + (at & (pageBytes / 4 - 1))];
  }

  /** Copies bytes [at, at + length) of the block to target[to, to + length). */
  read(ref: number, at: number, length: number, target: Uint8Array, to: number): void {
    const chunk = this.#chunk(ref);
    const start = (((ref & chunkUnitMask) << 4) >>> fineness(ref)) + at;
    for (let from = start; from < start + length; ) {
      const page = from >>> pageShift;
      const end = Math.min((page + 1) * pageBytes, start + length);
      const target0 = to + from - start;
      target.set(chunk.bytes.subarray(from, end), target0);
      const copy = this.#copyOf(chunk, page);
      if (copy >= 0) {
        const shift = ((copy & (areaPages - 1)) - page) * pageBytes;
        const area = this.#areas[copy >>> areaPageShift].bytes;
        target.set(area.subarray(from + shift, end + shift), target0);
      }
      from = end;
    }
  }

  /** Copies the first `size` bytes of a block to `at` in `target`. Both are multiples of 8. */
  readBlock(ref: number, size: number, target: Memory, at: number): void {
    const start = ((ref & chunkUnitMask) << 1) >>> fineness(ref);
    copyLongs(this.#chunk(ref), start, start + (size >>> 3), target, at >> 3);
    this.#order();
    this.#correct(ref, size, target, at);
  }

  /**
   * Copies up to `preparedMax` blocks of at most a page each, one after another. Their cache misses
   * overlap, adjacent blocks are copied together, and all share one fence.
   */
  readBlocks(refs: Int32Array, sizes: Int32Array, count: number, target: Memory, at: number): void {
    const firsts = this.#firsts;
    const lasts = this.#lasts;
    for (let i = 0; i < count; i++) {
      const first = ((refs[i] & chunkUnitMask) << 2) >>> fineness(refs[i]);
      firsts[i] = first;
      lasts[i] = first + (sizes[i] >> 2) - 1;
    }
    this.#touch(refs, firsts, count);
    this.#touch(refs, lasts, count);
    for (let i = 0, to = at >> 3; i < count; ) {
      const chunk = refs[i] >>> chunkShift;
      const start = firsts[i++] >> 1;
      while (i < count && firsts[i] === lasts[i - 1] + 1 && refs[i] >>> chunkShift === chunk) i++;
      const end = (lasts[i - 1] + 1) >> 1;
      copyLongs(this.#chunk(refs[i - 1]), start, end, target, to);
      to += end - start;
    }
    this.#order();
    for (let i = 0, to = at; i < count; to += sizes[i++]) {
      const { copyOf } = this.#chunk(refs[i]);
      const copy = Math.max(copyOf[firsts[i] >> pageWordShift], copyOf[lasts[i] >> pageWordShift]);
      if (copy >= this.#firstCopy) this.#correct(refs[i], sizes[i], target, to);
    }
  }

  /**
   * Prefetches one word of each block. The CPU overlaps only loads that are within a few hundred
   * instructions of each other, so the loop does nothing else.
   */
  #touch(refs: Int32Array, positions: Int32Array, count: number): void {
    const chunks = this.#words;
    let loaded = 0;
    for (let i = 0; i < count; i++) loaded ^= chunks[refs[i] >>> chunkShift][positions[i]];
    this.#loaded ^= loaded;
  }

  /** Memory fence: later reads cannot be reordered before earlier ones, on any CPU. */
  #order(): void {
    Atomics.store(fence, 0, 0);
    Atomics.load(fence, 0);
  }

  /** Patches `target` with the saved copies of pages that changed since the snapshot began. */
  #correct(ref: number, size: number, target: Memory, at: number): void {
    const { copyOf } = this.#chunk(ref);
    const start = ((ref & chunkUnitMask) << 1) >>> fineness(ref);
    const end = start + (size >>> 3);
    for (let from = start; from < end; ) {
      const page = from >>> (pageShift - 3);
      const pieceEnd = Math.min((page + 1) * pageLongs, end);
      const copy = copyOf[page] - this.#firstCopy;
      if (copy >= 0) {
        const shift = ((copy & (areaPages - 1)) - page) * pageLongs;
        const area = this.#areas[copy >>> areaPageShift];
        copyLongs(area, from + shift, pieceEnd + shift, target, (at >> 3) + from - start);
      }
      from = pieceEnd;
    }
  }

  #chunk(ref: number): ReadChunk {
    const chunk = this.#chunks[ref >>> chunkShift];
    assert(chunk !== undefined, 'pages: the block existed when the snapshot began');
    return chunk;
  }

  /**
   * Returns the index of the page's copy, or a negative number if the page has no copy. Without a
   * copy, the data that the caller has just read from the live page is valid.
   */
  #copyOf(chunk: ReadChunk, page: number): number {
    this.#order();
    return chunk.copyOf[page] - this.#firstCopy;
  }
}

/** With a spread, the objects could have different shapes, which would slow every access. */
function readChunk({ copyOf, memory }: GuardedChunk): ReadChunk {
  const { bytes, doubles, longs, words } = memoryOf(memory);
  return { bytes, words, longs, doubles, copyOf: new Int32Array(copyOf) };
}

export function memoryOf(buffer: ArrayBuffer | SharedArrayBuffer): Memory {
  return {
    bytes: new Uint8Array(buffer),
    words: new Int32Array(buffer),
    longs: new BigInt64Array(buffer),
    doubles: new Float64Array(buffer),
  };
}

/** Up to this many 64-bit words are copied in a loop. For longer ranges, a call is faster. */
const loopLongsMax = 64;

function copyLongs(source: Memory, start: number, end: number, target: Memory, at: number): void {
  if (end - start > loopLongsMax) {
    copyShared(source.bytes, start << 3, end << 3, target.bytes, at << 3);
    return;
  }
  const from = source.longs;
  const to = target.longs;
  for (let i = start, j = at; i < end; i++, j++) to[j] = from[i];
}

/**
 * Copy-on-write for snapshots. The arena's 4 KiB pages are divided into lines of 128 bytes. While a
 * snapshot is active, a line is copied before its first modification, so the reader
 * (page-reader.ts) sees the data as of the start of the snapshot.
 *
 * The copies are in large buffers, called areas, which are divided into slots of one line each. A
 * modified page takes one more slot for its index, which has the slot of each copied line, or 0.
 *
 *   chunk   [ page 0 | page 1 | page 2 | ... ]      the live arena
 *   copyOf  [   -    |   n    |   -    | ... ]      `firstCopy` + the slot of the page's index
 *   areas   [ zeros | bitmaps | index n | line | line | ... ]
 *
 * (1) A line is fully copied before its index is updated, and the index is updated before the line
 *     changes. A reader in another thread therefore reads the live line, then checks the index, and
 *     uses the copy if there is one.
 * (2) Nothing is copied for a write to a chunk or a page that was unused when the snapshot began,
 *     or to a block that the reader has passed (passed-blocks.ts). A released chunk stays readable
 *     through the snapshot until the snapshot ends.
 * (3) Starting a snapshot takes constant time per chunk, because `copyOf` need not be cleared. Its
 *     numbers keep increasing across snapshots, so one below `firstCopy` means "no copy".
 * (4) Areas become resident only as they are filled. When the snapshot ends, they are left to the
 *     garbage collector. The next snapshot reuses any that have not been collected, so areas never
 *     accumulate.
 * (5) Between snapshots no chunk is referenced strongly, because that would keep a chunk that the
 *     arena releases from being returned to the system.
 */
import { assert } from '../../common/base/assert.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import type { Arena } from './arena.ts';
import type { WriteBarrier } from './arena-memory.ts';
import { bitmapBytes, PassedBlocks, type SharedBitmap } from './passed-blocks.ts';

// pages.ts and page-reader.ts repeat these constants, for the reason that arena-memory.ts gives.
const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
const pageShift = 12;
const lineShift = 7;
/** A line has 32 words, and a page has 32 lines. */
const lineWords = 32;
const areaSlotShift = 19;
const areaSlotMask = (1 << areaSlotShift) - 1;
const lineBytes = 1 << lineShift;
const areaBytes = lineBytes << areaSlotShift;
/** Copies up to this size do not justify a garbage collection on a busy server; see (4). */
const spareBytesMax = 32 * 1024 * 1024;
/** Growth is reported in steps of this many slots. */
const reportedSlots = 128;
/** Writes that need no copy also take memory, so there is a report after this many bytes. */
const reportedBytes = 64 * 1024;
const notableShare = 1 / 256;
/** The numbers in `copyOf` must fit in 31 bits. */
const numberMax = 0x7fff_ffff;

/**
 * Returns 1 if the offset in the reference counts 8-byte units, and 0 if it counts 16-byte units
 * (arena.ts).
 */
function fineness(ref: number): number {
  return (ref >>> 22) & (ref >>> 23) & 1;
}

/** A chunk that existed at the start of the snapshot. */
export type GuardedChunk = {
  readonly memory: SharedArrayBuffer;
  /** One int32 per page. */
  readonly copyOf: SharedArrayBuffer;
  readonly passed: SharedBitmap;
};

/** The buffers needed to read a snapshot. They are shared, so any thread can be the reader. */
export type SnapshotMemory = {
  /** By chunk number. */
  readonly chunks: readonly (GuardedChunk | undefined)[];
  readonly areas: readonly SharedArrayBuffer[];
  /** The number in `copyOf` that stands for slot 0, which is an index without copies. */
  readonly firstCopy: number;
  /** One byte, which is set once the copies exceed `notableShare` of the data. */
  readonly isChanging: SharedArrayBuffer;
};

/** The copy state of a chunk during a snapshot. */
interface Watched {
  readonly live: Int32Array;
  readonly copyOf: Int32Array;
  readonly passed: PassedBlocks;
}

export class PageCopies implements WriteBarrier {
  /** With no object of these shapes left, V8 would discard the barrier's code between snapshots. */
  static shapes: Watched | undefined;
  readonly #arena: Arena;
  /** By chunk number. Undefined if the chunk's writes are not tracked. */
  #watched: (Watched | undefined)[] = [];
  /** The `copyOf` array of each chunk's memory, kept from one snapshot to the next; see (3). */
  #numbers = new WeakMap<SharedArrayBuffer, SharedArrayBuffer>();
  #areas: Int32Array<SharedArrayBuffer>[] = [];
  #areasBefore: WeakRef<SharedArrayBuffer>[] = [];
  #firstCopy = 0;
  /** The first slot after the bitmaps, the first unused one, and the first unreported one. */
  #firstSlot = 0;
  #nextSlot = 0;
  #unreportedSlot = 0;
  #unreportedBytes = 0;
  /** Earlier snapshots have made the slots before this one resident. */
  #residentSlots = 0;
  readonly #isChanging = new Uint8Array(new SharedArrayBuffer(1));
  #isActive = false;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Bytes copied for the current or most recent snapshot. */
  get copiedBytes(): number {
    return (this.#nextSlot - this.#firstSlot) * lineBytes;
  }

  /** How much more the current snapshot can copy into memory that is already resident. */
  get reusableBytes(): number {
    return Math.max(0, this.#residentSlots - this.#nextSlot) * lineBytes;
  }

  /** The address space that `begin` takes. */
  get reservedBytes(): number {
    const bytesFor = (chunk: SharedArrayBuffer | undefined): number =>
      chunk === undefined ? 0 : bitmapBytes + pagesIn(chunk) * (lineWords + 1) * lineBytes;
    return this.#arena.memory.reduce((sum, chunk) => sum + bytesFor(chunk), bitmapBytes);
  }

  /** Starts a snapshot of the arena's current contents. */
  begin(): SnapshotMemory {
    assert(!this.#isActive, 'pages: one snapshot at a time');
    this.#isActive = true;
    const { reservedBytes } = this;
    this.#renumber(reservedBytes / lineBytes);
    const areas = this.#takeAreas(reservedBytes);
    const flags = new SharedArrayBuffer(this.#arena.memory.length);
    let bitmapAt = 0;
    const chunks = Array.from(this.#arena.memory, (memory, chunk): GuardedChunk | undefined => {
      if (memory === undefined) return undefined;
      const copyOf = this.#numbers.get(memory) ?? new SharedArrayBuffer(pagesIn(memory) * 4);
      this.#numbers.set(memory, copyOf);
      bitmapAt += bitmapBytes;
      const area = areas[Math.floor(bitmapAt / areaBytes)];
      return { memory, copyOf, passed: { area, at: bitmapAt % areaBytes, flags, chunk } };
    });
    this.#firstSlot = (bitmapAt + bitmapBytes) >>> lineShift;
    this.#nextSlot = this.#firstSlot;
    this.#unreportedSlot = this.#firstSlot;
    this.#watched = chunks.map((chunk) => chunk && watch(chunk));
    PageCopies.shapes ??= watch(emptyChunk());
    this.#arena.setBarrier(this);
    this.#isChanging[0] = 0;
    return { chunks, areas, firstCopy: this.#firstCopy, isChanging: this.#isChanging.buffer };
  }

  end(): void {
    assert(this.#isActive, 'pages: only an active snapshot can be ended');
    const arena = this.#arena;
    arena.setBarrier(null);
    const bitmaps = this.#watched.filter((chunk) => chunk?.passed.isInUse).length;
    const bytes = this.copiedBytes + bitmaps * bitmapBytes;
    if (bytes > spareBytesMax) arena.droppedBytes += bytes;
    else arena.spareBytes = Math.max(arena.spareBytes, bytes);
    this.#residentSlots = Math.max(this.#residentSlots, this.#nextSlot);
    this.#isActive = false;
    this.#areasBefore = this.#areas.map(({ buffer }) => new WeakRef(buffer));
    this.#areas = [];
    this.#watched = [];
  }

  before(ref: number, at: number, length: number): void {
    this.#unreportedBytes += length;
    if (this.#unreportedBytes >= reportedBytes) this.#reportGrowth();
    const watched = this.#watched[ref >>> chunkShift];
    if (watched === undefined) return;
    const unitShift = 4 - fineness(ref);
    const start = ((ref & chunkUnitMask) << unitShift) + at;
    const last = start + length - 1;
    if (watched.passed.has(start >>> unitShift, last >>> unitShift)) return;
    for (let line = start >>> lineShift; line <= last >>> lineShift; line++) {
      this.#preserve(watched, line);
    }
    if (this.#nextSlot - this.#unreportedSlot >= reportedSlots) this.#reportGrowth();
  }

  removing(chunk: number): boolean {
    if (this.#watched[chunk] === undefined) return false;
    this.#watched[chunk] = undefined;
    return true;
  }

  /** The pages may hold data of the snapshot. `firstCopy - 1` tells that to `pagesTaken`. */
  pagesFreed(chunk: number, first: number, count: number): void {
    this.#markUnmarked(chunk, first, count, this.#firstCopy - 1);
  }

  /** A page that has been free since the snapshot began gets the index without copies. */
  pagesTaken(chunk: number, first: number, count: number): void {
    this.#markUnmarked(chunk, first, count, this.#firstCopy);
  }

  #markUnmarked(chunk: number, first: number, count: number, mark: number): void {
    const copyOf = this.#watched[chunk]?.copyOf;
    if (copyOf === undefined) return;
    for (let page = first; page < first + count; page++) {
      if (copyOf[page] < this.#firstCopy - 1) copyOf[page] = mark;
    }
  }

  #preserve({ copyOf, live }: Watched, line: number): void {
    const page = line >>> (pageShift - lineShift);
    let indexSlot = copyOf[page] - this.#firstCopy;
    if (indexSlot === 0) return;
    if (indexSlot < 0) indexSlot = this.#addIndex(copyOf, page);
    const index = this.#areas[indexSlot >>> areaSlotShift];
    const entry = (indexSlot & areaSlotMask) * lineWords + (line & (lineWords - 1));
    if (index[entry] !== 0) return;
    const slot = this.#nextSlot++;
    const area = this.#areas[slot >>> areaSlotShift];
    const from = line * lineWords;
    const to = (slot & areaSlotMask) * lineWords;
    for (let i = 0; i < lineWords; i++) area[to + i] = live[from + i];
    Atomics.store(index, entry, slot);
    // This load keeps the CPU from moving the caller's next write ahead of the store above.
    Atomics.load(index, entry);
  }

  #addIndex(copyOf: Int32Array, page: number): number {
    const slot = this.#nextSlot++;
    const area = this.#areas[slot >>> areaSlotShift];
    const at = (slot & areaSlotMask) * lineWords;
    for (let i = 0; i < lineWords; i++) area[at + i] = 0;
    Atomics.store(copyOf, page, this.#firstCopy + slot);
    return slot;
  }

  #reportGrowth(): void {
    const slots = this.#nextSlot - this.#unreportedSlot;
    assert(this.#nextSlot <= numberMax - this.#firstCopy, 'pages: at most 256 GiB are copied');
    this.#unreportedSlot = this.#nextSlot;
    this.#unreportedBytes = 0;
    if (this.copiedBytes > notableShare * this.#arena.usedBytes) this.#isChanging[0] = 1;
    this.#arena.onSnapshotGrowth(slots * lineBytes);
  }

  /** Chooses `firstCopy` so that it and the number before it are in no `copyOf`; see (3). */
  #renumber(slots: number): void {
    this.#firstCopy += this.#nextSlot + 2;
    if (this.#firstCopy <= numberMax - slots) return;
    this.#numbers = new WeakMap();
    this.#firstCopy = 2;
  }

  #takeAreas(bytes: number): SharedArrayBuffer[] {
    const areas = Array.from({ length: Math.ceil(bytes / areaBytes) }, (_, i) => {
      // The C library would take a short area from its heap, clear all of it, and keep it.
      const size = systemMemory.isLimited ? Math.min(areaBytes, bytes - i * areaBytes) : areaBytes;
      const kept = this.#areasBefore[i]?.deref();
      if (kept !== undefined && kept.byteLength >= size) return kept;
      this.#residentSlots = Math.min(this.#residentSlots, i << areaSlotShift);
      return new SharedArrayBuffer(size);
    });
    this.#areas = areas.map((area) => new Int32Array(area));
    return areas;
  }
}

export function emptyChunk(): GuardedChunk {
  const empty = new SharedArrayBuffer(0);
  return { memory: empty, copyOf: empty, passed: { area: empty, at: 0, flags: empty, chunk: 0 } };
}

/** The size of a chunk is a whole number of pages. */
function pagesIn(memory: SharedArrayBuffer): number {
  return memory.byteLength >>> pageShift;
}

function watch({ copyOf, memory, passed }: GuardedChunk): Watched {
  return {
    live: new Int32Array(memory),
    copyOf: new Int32Array(copyOf),
    passed: new PassedBlocks(passed),
  };
}

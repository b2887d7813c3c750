/**
 * The arena stores all data outside the JavaScript heap, in large shared buffers called *chunks*.
 * Each allocation (a *block*) is addressed by a 32-bit reference.
 *
 *   ref (32 bits) = chunk (10 bits) | offset within the chunk, in units (22 bits)
 *   regular chunks:  16-byte units, 64 MiB per chunk, 48 GiB in total
 *   fine chunks:     8-byte units, 32 MiB used per chunk, 8 GiB in total
 *
 * Every fourth chunk (3, 7, 11, ...) is a fine chunk, so references into fine chunks have bits 22
 * and 23 set. The expression `(ref >>> 22) & (ref >>> 23) & 1` below tests for this. Fine chunks
 * hold the blocks whose size is an odd multiple of 8. If all fine chunks are full, such a block is
 * padded by 8 bytes and goes to a regular chunk.
 *
 * A chunk is divided into 4 KiB pages (page-runs.ts), which the allocator (allocator.ts) divides
 * into blocks. A block above 32 MiB has a dedicated chunk. All other chunks start with a page table
 * that records the use of each page, so that even a snapshot reader can find the size of a block.
 *
 * (1) Memory is modified only through the write methods of this class. They first call the write
 *     barrier, a hook that lets an active snapshot copy the old contents. Reads need no barrier.
 * (2) A block has exactly one owner, which frees it.
 * (3) `usedBytes` is exactly the total size of the allocated blocks.
 * (4) Reference 0 is never allocated, because chunk 0 starts with its page table.
 */
import { assert } from '../base/assert.ts';
import {
  blockBytes,
  blockCopyBytesMax,
  copyBlocks,
  copyWords,
  forgetViews,
} from '../base/bytes.ts';
import { copyShared, fillShared, moveShared } from '../base/shared-copy.ts';
import { systemMemory } from '../base/system-memory.ts';
import { Allocator } from './allocator.ts';
import { Headroom } from './headroom.ts';
import { HugePages } from './huge-pages.ts';
import { fineEach, isFine } from './page-runs.ts';
import { ReadyMemory } from './ready-memory.ts';
import type { SpareChunks } from './spare-chunks.ts';
import type { Lead, View } from './view.ts';

/**
 * Every file that decodes references repeats these two constants, because V8 treats an exported
 * constant as a variable and loads and checks it on every use.
 */
const chunkShift = 22;
const chunkUnitMask = 0x3fffff;

/** Notified before each write while a snapshot is active (pages.ts). */
export interface WriteBarrier {
  /** Bytes [at, at + length) of the block are about to change. */
  before(ref: number, at: number, length: number): void;
  /** Called before a chunk is released. Returns true if the snapshot still needs the chunk. */
  removing(chunk: number): boolean;
  /** Called when the allocator frees pages of a chunk, and when it takes free ones. */
  pagesFreed?(chunk: number, first: number, count: number): void;
  pagesTaken?(chunk: number, first: number, count: number): void;
}

export type Compaction = Pick<
  Allocator,
  | 'endEvacuations'
  | 'evacuate'
  | 'evacuatedBytes'
  | 'mustMove'
  | 'paged'
  | 'slabsIn'
  | 'wastedBytes'
>;

/** Words per CPU cache line. */
const lineWords = 16;
/**
 * Up to these lengths, `move` uses a loop for whole words. `moveShared` takes at least 75 ns, and
 * needs three copies if the distance is an odd number of words (base/shared-copy.ts).
 */
const evenMoveBytesMax = 256;
const oddMoveBytesMax = 1024;

/** Blocks above this length have chunks of their own. */
export const ownChunkBytes: number = 32 * 1024 * 1024;
const unitMask = 15;

const noBytes = new Uint8Array(0);
const noWords = new Int32Array(0);
const noDoubles = new Float64Array(0);
const noView = new DataView(noBytes.buffer);
const recentSourcesMax = 6;
/** V8 collects type feedback only after a function's first few calls. */
const warmUpCalls = 32;

export class Arena implements View {
  /** The memory of each chunk, for readers in other threads. Undefined for a released chunk. */
  readonly memory: (SharedArrayBuffer | undefined)[] = [];
  /** Each chunk's WebAssembly vector routines. Cleared when the chunk's memory is replaced. */
  readonly kernels: (object | undefined)[] = [];
  readonly #bytes: Uint8Array[] = [];
  readonly #words: Int32Array[] = [];
  readonly #doubles: Float64Array[] = [];
  readonly #views: DataView[] = [];
  readonly headroom: Headroom = new Headroom(this);
  readonly hugePages: HugePages = new HugePages(this);
  readonly #allocator: Allocator;
  readonly #ready = new ReadyMemory();
  #offered: Uint8Array | undefined;
  /** The number of regular chunks that references can address. Tests lower it. */
  chunksMax = 768;
  /** The same limit for fine chunks. */
  fineChunksMax = 256;
  #fineChunks = 0;
  /** Called when the arena becomes low on chunk numbers, or ceases to be. */
  onLowMemory: (isLowOnMemory: boolean) => void = () => {};
  /**
   * Called in the middle of some writes during a snapshot, which now holds `bytes` more (possibly
   * 0). It may end the snapshot.
   */
  onSnapshotGrowth: (bytes: number) => void = () => {};
  /** Released bytes, including request buffers, that might still await garbage collection. */
  droppedBytes = 0;
  /** Released page copies, which the next snapshot reuses unless they are collected first. */
  spareBytes = 0;
  /** Released bytes that stay in memory because the active snapshot still needs them. */
  #keptBytes = 0;
  #barrier: WriteBarrier | null = null;
  #hasSnapshot = false;
  /** Receives prefetched values, so that the compiler cannot eliminate the loads. */
  #loaded = 0;
  // Cached views of the last copy sources. A few sources often alternate, such as the read buffer,
  // the decompression buffer and a chunk of the arena itself.
  #source: Uint8Array = noBytes;
  #sourceView: DataView = noView;
  readonly #recentSources: Uint8Array[] = new Array(recentSourcesMax).fill(noBytes);
  readonly #recentViews: DataView[] = new Array(recentSourcesMax).fill(noView);
  #newestSource = 0;

  /** Reuses chunk memory from the pool `spares`. `end` returns the chunks to that pool. */
  constructor(spares?: SpareChunks) {
    this.#allocator = new Allocator(this, spares);
  }

  /** Releases the memory for reuse by other arenas. The arena must not be used afterwards. */
  end(): void {
    this.#allocator.paged.end();
    this.putChunk(0, new SharedArrayBuffer(ownChunkBytes));
  }

  // Blocks.

  /** Allocates an uninitialised block of at least `length` bytes (1 to just over 512 MiB). */
  alloc(length: number): number {
    return this.#allocator.alloc(length);
  }

  /** Like `alloc`, but puts blocks of at most 32 MiB in WebAssembly chunks (kernel-memory.ts). */
  allocForKernels(length: number): number {
    return this.#allocator.allocForKernels(length);
  }

  /** Returns a copy of the block, in the same kind of chunk. */
  duplicate(ref: number): number {
    const size = this.sizeOf(ref);
    const isForKernels = this.#allocator.paged.isKernelChunk(ref >>> chunkShift);
    const copy = isForKernels ? this.allocForKernels(size) : this.alloc(size);
    this.copyBlock(ref, 0, copy, 0, size);
    return copy;
  }

  /**
   * Announces a block of `length` bytes whose content is still being received; `arrived` bytes have
   * been received so far. If the block will get a dedicated chunk, its memory is pre-faulted.
   */
  expect(length: number, arrived: number): void {
    if (length > ownChunkBytes) this.#ready.expect(this.sizeFor(length), arrived);
  }

  /**
   * Lets the arena take ownership of `bytes`, which must span a whole SharedArrayBuffer. Until
   * `endOffer`, one `allocFrom` call for a block above 32 MiB can use that memory without copying.
   */
  offer(bytes: Uint8Array): void {
    this.#offered = bytes;
  }

  /** Ends the offer. Returns true if the arena took ownership of the offered memory. */
  endOffer(): boolean {
    const isTaken = this.#offered === undefined;
    this.#offered = undefined;
    return isTaken;
  }

  /** Allocates a block with `head` spare bytes (1 to 15) followed by source[start, end). */
  allocFrom(head: number, source: Uint8Array, start: number, end: number): number {
    const length = head + end - start;
    const isOffered = source === this.#offered && length > ownChunkBytes;
    if (isOffered && ((start - head) & unitMask) === 0) {
      this.#offered = undefined;
      return this.#allocator.adopt(source.buffer as SharedArrayBuffer, start - head, length);
    }
    const ref = this.alloc(length);
    this.copyIn(ref, head, source, start, end);
    return ref;
  }

  /** Frees the block. The reference becomes invalid. */
  free(ref: number): void {
    this.#allocator.free(ref);
  }

  /** Returns the actual size of the block, which is at least the requested size. */
  sizeOf(ref: number): number {
    return this.#allocator.sizeOf(ref);
  }

  /** Returns the size of the block that `alloc(length)` would allocate. */
  sizeFor(length: number): number {
    return this.#allocator.sizeFor(length);
  }

  /**
   * Returns a block of at least `length` bytes that starts with the first `kept` bytes of `ref`. If
   * the result is a different block, `ref` is freed.
   */
  resize(ref: number, kept: number, length: number): number {
    if (this.sizeFor(length) === this.sizeOf(ref)) return ref;
    const moved = this.alloc(length);
    this.copyBlock(ref, 0, moved, 0, kept);
    this.free(ref);
    return moved;
  }

  /** The exact total size of the allocated blocks. */
  get usedBytes(): number {
    return this.#allocator.usedBytes;
  }

  /** Bytes in all pages that the allocator has in use, including the free space in those pages. */
  get activeBytes(): number {
    return this.#allocator.activeBytes;
  }

  /**
   * The arena's share of the process's memory: pages that were ever written to, plus released
   * memory that has not been garbage collected yet.
   */
  get residentBytes(): number {
    const waiting = this.#ready.touchedBytes + this.droppedBytes + this.#keptBytes;
    return this.#allocator.residentBytes + waiting + this.spareBytes;
  }

  /**
   * Releases half of the empty chunks. Also starts to release the free pages of one chunk that has
   * used little of its memory since the last call. Call `decay` every few seconds. If `isBusy` is
   * true, work that would delay requests is postponed.
   */
  decay(isBusy = false): void {
    systemMemory.measure();
    this.#ready.decay();
    const empty = this.#allocator.paged.emptyChunks;
    if (empty > 1) this.#allocator.paged.trim(empty >>> 1, true);
    this.#allocator.paged.renewals.beginIdle(isBusy);
  }

  /** Continues the work that `decay` started, until `isOver` returns true. Call this often. */
  decaySlice(isOver: () => boolean = () => false): boolean {
    return !this.#hasSnapshot && this.#allocator.paged.renewals.slice(isOver);
  }

  /** Releases all unused memory that can be released with little copying. */
  purge(): void {
    this.#allocator.paged.trim(0);
    if (!this.#hasSnapshot) this.#allocator.paged.renewals.renewAll();
  }

  /**
   * Replaces the contents with a copy of `other`, preserving its references. This takes about as
   * long as copying the pages in use: 1 ms per 16 MiB, plus up to 5 µs per page fault. It must not
   * be called while a snapshot of this arena is active.
   */
  become(other: Arena): void {
    assert(!this.#hasSnapshot, 'arena: no snapshot is in progress');
    this.#allocator.become(other.#allocator);
    this.forgetSources();
  }

  /** True while a snapshot may read any page, even a free one. */
  get hasSnapshot(): boolean {
    return this.#hasSnapshot;
  }

  /** The part of the allocator that defragmentation uses. */
  get compaction(): Compaction {
    return this.#allocator;
  }

  // Reading.

  /** Prefetches blocks. The CPU overlaps these reads, whereas a search must wait for each read. */
  prepare(refs: Int32Array, count: number, leadsTo: Lead | undefined): void {
    this.loadAll(refs, count);
    if (leadsTo === undefined) return;
    let loaded = 0;
    for (let i = 0; i < count; i++) {
      const next = leadsTo(this, refs[i]);
      if (next !== 0) loaded ^= this.i32(next, 0);
    }
    this.#loaded ^= loaded;
  }

  /**
   * Prefetches the cache line at each reference, which need not be the start of a block. Also
   * prefetches the next line, because even a key with a short value usually extends into that line.
   * The CPU overlaps only loads that are within a few hundred instructions of each other, so the
   * loop does nothing else and handles two blocks per iteration.
   */
  loadAll(refs: Int32Array, count: number): void {
    const chunks = this.#words;
    let loaded = 0;
    let i = 0;
    for (const last = count - 1; i < last; i += 2) {
      const ref = refs[i];
      const otherRef = refs[i + 1];
      const words = chunks[ref >>> chunkShift];
      const otherWords = chunks[otherRef >>> chunkShift];
      const at = ((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1);
      const otherAt =
        ((otherRef & chunkUnitMask) << 2) >>> ((otherRef >>> 22) & (otherRef >>> 23) & 1);
      loaded ^=
        words[at] ^
        otherWords[otherAt] ^
        words[Math.min(at + lineWords, words.length - 1)] ^
        otherWords[Math.min(otherAt + lineWords, otherWords.length - 1)];
    }
    if (i < count) {
      const ref = refs[i];
      loaded ^=
        chunks[ref >>> chunkShift][
          ((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)
        ];
    }
    this.#loaded ^= loaded;
  }

  bytes(ref: number): Uint8Array {
    return this.#bytes[ref >>> chunkShift];
  }

  /** Returns a pseudo-reference near byte `at` of the block, valid only for `loadAll`. */
  placeIn(ref: number, at: number): number {
    return ref + ((at >>> 4) << ((ref >>> 22) & (ref >>> 23) & 1));
  }

  base(ref: number): number {
    return ((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1);
  }

  u8(ref: number, at: number): number {
    return this.#bytes[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at
    ];
  }

  i32(ref: number, word: number): number {
    return this.#words[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + word
    ];
  }

  f64(ref: number, index: number): number {
    return this.#doubles[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 1) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + index
    ];
  }

  /** For hot functions that read unaligned words. The block starts at byte `base(ref)`. */
  dataView(ref: number): DataView {
    return this.#views[ref >>> chunkShift];
  }

  words(ref: number): Int32Array {
    return this.#words[ref >>> chunkShift];
  }

  // Writing.

  /**
   * Must be called before bytes [at, at + length) of the block are written through `bytes`, `words`
   * or `dataView`. For hot functions that write many bytes.
   */
  willWrite(ref: number, at: number, length: number): void {
    if (this.#barrier !== null) this.#barrier.before(ref, at, length);
  }

  setU8(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 1);
    this.#bytes[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at
    ] = value;
  }

  /** Little-endian; `at` may be unaligned. */
  setU16(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 2);
    this.#views[ref >>> chunkShift].setUint16(
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at,
      value,
      true,
    );
  }

  /** Little-endian; `at` may be unaligned. */
  setU32(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 4);
    this.#views[ref >>> chunkShift].setInt32(
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at,
      value,
      true,
    );
  }

  setI32(ref: number, word: number, value: number): void {
    this.willWrite(ref, word << 2, 4);
    this.#words[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + word
    ] = value;
  }

  setF64(ref: number, index: number, value: number): void {
    this.willWrite(ref, index << 3, 8);
    this.#doubles[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 1) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + index
    ] = value;
  }

  /**
   * Copies source[start, end) into the block at byte `at`.
   *
   * Copying 64 bytes by words takes 18 ns, against 60 ns byte by byte and 80 ns through `subarray`
   * (bench/micro/bytes.ts).
   */
  copyIn(ref: number, at: number, source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length <= 0) return;
    this.willWrite(ref, at, length);
    const chunk = ref >>> chunkShift;
    let to = (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at;
    if (length > blockCopyBytesMax) {
      copyShared(source, start, end, this.#bytes[chunk], to);
      return;
    }
    if (source !== this.#source) this.#adoptSource(source);
    const from = this.#sourceView;
    const target = this.#views[chunk];
    if (length >= blockBytes) {
      copyBlocks(from, start, end, target, to);
      return;
    }
    if (length >= 4) copyWords(from, start, end, target, to);
    else for (let i = start; i < end; i++, to++) target.setUint8(to, source[i]);
  }

  /** Moves bytes within one block; the ranges may overlap. */
  move(ref: number, to: number, from: number, length: number): void {
    if (length <= 0 || to === from) return;
    this.willWrite(ref, to, length);
    const base = this.base(ref);
    const loopBytesMax = ((to - from) & 7) === 0 ? evenMoveBytesMax : oddMoveBytesMax;
    if (length <= loopBytesMax && ((to | from | length) & 3) === 0) {
      this.#moveWords(ref, (base + to) >>> 2, (base + from) >>> 2, length >>> 2);
      return;
    }
    moveShared(this.#bytes[ref >>> chunkShift], base + to, base + from, length);
  }

  #moveWords(ref: number, to: number, from: number, length: number): void {
    const words = this.#words[ref >>> chunkShift];
    if (to < from) for (let i = 0; i < length; i++) words[to + i] = words[from + i];
    else for (let i = length - 1; i >= 0; i--) words[to + i] = words[from + i];
  }

  /** Copies bytes from one block to another. */
  copyBlock(fromRef: number, fromAt: number, toRef: number, toAt: number, length: number): void {
    const start = this.base(fromRef) + fromAt;
    this.copyIn(toRef, toAt, this.bytes(fromRef), start, start + length);
  }

  fill(ref: number, at: number, length: number, value: number): void {
    if (length <= 0) return;
    this.willWrite(ref, at, length);
    const start = (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at;
    fillShared(this.#bytes[ref >>> chunkShift], value, start, start + length);
  }

  /** Installs a barrier that is notified before every write. Pass null to remove it. */
  setBarrier(barrier: WriteBarrier | null): void {
    if (barrier !== null) this.#allocator.paged.renewals.snapshotBegins();
    this.#hasSnapshot = barrier !== null;
    this.#barrier = barrier;
    this.droppedBytes += this.#keptBytes;
    this.#keptBytes = 0;
  }

  /**
   * Gives V8 type feedback for a barrier, which must be inactive. Otherwise the first snapshot
   * would deoptimize every write command while clients wait.
   */
  warmUpBarrier(barrier: WriteBarrier): void {
    const current = this.#barrier;
    this.#barrier = barrier;
    for (let i = 0; i < warmUpCalls; i++) {
      this.willWrite(0, 0, 0);
      this.pagesTaken(0, 0, 0);
      this.pagesFreed(0, 0, 0);
    }
    this.#barrier = current;
  }

  // Chunks, for the allocator.

  pagesTaken(chunk: number, first: number, count: number): void {
    this.#barrier?.pagesTaken?.(chunk, first, count);
  }

  pagesFreed(chunk: number, first: number, count: number): void {
    this.#barrier?.pagesFreed?.(chunk, first, count);
  }

  /** Sets the barrier used while a chunk is copied to new memory. Ignored during a snapshot. */
  watchWrites(barrier: WriteBarrier | null): void {
    if (!this.#hasSnapshot) this.#barrier = barrier;
  }

  /** Adds a chunk of `size` bytes, using `given` if provided, and returns its number. */
  addChunk(size: number, given?: SharedArrayBuffer): number {
    let chunk = 0;
    while (this.memory[chunk] !== undefined || isFine(chunk)) chunk++;
    assert(this.headroom.chunks < this.chunksMax, 'arena: at most 48 GiB in regular chunks');
    this.putChunk(chunk, given ?? this.#ready.take(size) ?? new SharedArrayBuffer(size));
    return chunk;
  }

  get hasFineChunks(): boolean {
    return this.#fineChunks < this.fineChunksMax && this.headroom.isAmple;
  }

  /** Like `addChunk`, but adds a fine chunk. Requires `hasFineChunks`. */
  addFineChunk(size: number, given?: SharedArrayBuffer): number {
    let chunk = fineEach - 1;
    while (this.memory[chunk] !== undefined) chunk += fineEach;
    assert(this.#fineChunks < this.fineChunksMax, 'arena: at most 8 GiB in fine chunks');
    this.putChunk(chunk, given ?? new SharedArrayBuffer(size));
    return chunk;
  }

  #putMemory(chunk: number, memory: SharedArrayBuffer): void {
    this.memory[chunk] = memory;
    this.kernels[chunk] = undefined;
    this.#bytes[chunk] = new Uint8Array(memory);
    this.#words[chunk] = new Int32Array(memory);
    this.#doubles[chunk] = new Float64Array(memory);
    this.#views[chunk] = new DataView(memory);
  }

  bytesOf(chunk: number): Uint8Array {
    return this.#bytes[chunk];
  }

  /** Assigns memory to an unused chunk number. */
  putChunk(chunk: number, memory: SharedArrayBuffer): void {
    while (this.memory.length < chunk) this.#forget(this.memory.length);
    this.#putMemory(chunk, memory);
    if (isFine(chunk)) this.#fineChunks++;
    this.headroom.count(isFine(chunk) ? 0 : 1);
  }

  /**
   * Replaces the chunk's memory with the copy `memory`. `touched` is the resident size of the old
   * memory. Must not be called while a snapshot is active.
   */
  renewChunk(chunk: number, memory: SharedArrayBuffer, touched: number): void {
    assert(!this.#hasSnapshot, 'arena: a snapshot reads the memory where it is');
    this.#putMemory(chunk, memory);
    this.forgetSources();
    this.droppedBytes += touched;
  }

  /**
   * True if little memory is left. Callers must then refuse new writes, because a write must not
   * run out of memory halfway. The remaining chunks are a reserve for writes in progress. One
   * request can need 1 GiB, including its arguments, and one more chunk for each value above 32
   * MiB.
   */
  get isLowOnMemory(): boolean {
    return this.headroom.isLow;
  }

  /** True if half of the reserve described at `isLowOnMemory` is also used up. */
  get isFull(): boolean {
    return this.headroom.isFull;
  }

  /** Releases the chunk. `touched` is its resident size. */
  removeChunk(chunk: number, touched: number): void {
    if (this.#barrier?.removing(chunk) === true) {
      this.#keptBytes += touched;
      this.onSnapshotGrowth(touched);
    } else this.droppedBytes += touched;
    if (isFine(chunk)) this.#fineChunks--;
    else this.headroom.count(-1);
    this.#forget(chunk);
    this.forgetSources();
  }

  #forget(chunk: number): void {
    this.memory[chunk] = undefined;
    this.kernels[chunk] = undefined;
    this.#bytes[chunk] = noBytes;
    this.#words[chunk] = noWords;
    this.#doubles[chunk] = noDoubles;
    this.#views[chunk] = noView;
  }

  /** Drops the cached source views, which may refer to released memory. */
  forgetSources(): void {
    forgetViews();
    this.#source = noBytes;
    this.#sourceView = noView;
    this.#recentSources.fill(noBytes);
    this.#recentViews.fill(noView);
  }

  #adoptSource(source: Uint8Array): void {
    let i = this.#recentSources.indexOf(source);
    if (i < 0) {
      i = (this.#newestSource + 1) % recentSourcesMax;
      this.#newestSource = i;
      this.#recentSources[i] = source;
      this.#recentViews[i] = new DataView(source.buffer, source.byteOffset, source.byteLength);
    }
    this.#source = source;
    this.#sourceView = this.#recentViews[i];
  }
}

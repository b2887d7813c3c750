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
 * This file allocates blocks and chunks. Its base class (arena-memory.ts) reads and writes them.
 *
 * (1) Memory is modified only through the write methods, which let a snapshot copy it first.
 * (2) A block has exactly one owner, which frees it.
 * (3) `usedBytes` is exactly the total size of the allocated blocks.
 * (4) Reference 0 is never allocated, because chunk 0 starts with its page table.
 * (5) A block keeps no bytes of deleted data, because a restart image copies whole blocks. A new
 *     block is cleared as far as its owner does not fill it, and an owner clears what it removes.
 */

import { assert } from '../../common/base/assert.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import { Allocator } from './allocator.ts';
import { ArenaMemory, type WriteBarrier } from './arena-memory.ts';
import { Headroom } from './headroom.ts';
import { HugePages } from './huge-pages.ts';
import { fineEach, isFine } from './page-runs.ts';
import { ReadyMemory } from './ready-memory.ts';
import type { StateOf } from './saved-state.ts';
import type { SpareChunks } from './spare-chunks.ts';
import type { View } from './view.ts';

/** See arena-memory.ts for why this constant is repeated. */
const chunkShift = 22;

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

export type ArenaState = StateOf<Allocator>;

/** Blocks above this length have chunks of their own. */
export const ownChunkBytes: number = 32 * 1024 * 1024;
const unitMask = 15;

export class Arena extends ArenaMemory implements View {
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
  #hasSnapshot = false;

  /** Reuses chunk memory from the pool `spares`. `end` returns the chunks to that pool. */
  constructor(spares?: SpareChunks) {
    super();
    this.#allocator = new Allocator(this, spares);
  }

  /** Releases the memory for reuse by other arenas. The arena must not be used afterwards. */
  end(): void {
    this.#allocator.paged.end();
    this.putChunk(0, new SharedArrayBuffer(ownChunkBytes));
  }

  // Blocks.

  /**
   * Allocates a block of at least `length` bytes (1 to just over 512 MiB). It is cleared for (5),
   * but the caller must treat it as uninitialised.
   */
  alloc(length: number): number {
    return this.#allocCleared(length, 0);
  }

  /** Like `alloc`, for a caller that writes all `length` bytes. */
  allocUnfilled(length: number): number {
    return this.#allocCleared(length, length & ~7);
  }

  protected allocUncleared(length: number): number {
    return this.#allocator.alloc(length);
  }

  #allocCleared(length: number, from: number): number {
    const ref = this.allocUncleared(length);
    // A dedicated chunk is new memory.
    if (length <= ownChunkBytes) this.clear(ref, from, this.#allocator.sizeOf(ref) - from);
    return ref;
  }

  /**
   * Like `alloc`, but puts blocks of at most 32 MiB in WebAssembly chunks (kernel-memory.ts), and
   * does not clear them.
   */
  allocForKernels(length: number): number {
    return this.#allocator.allocForKernels(length);
  }

  /** Returns a copy of the block, in the same kind of chunk. */
  duplicate(ref: number): number {
    const size = this.sizeOf(ref);
    const isForKernels = this.#allocator.paged.isKernelChunk(ref >>> chunkShift);
    const copy = isForKernels ? this.allocForKernels(size) : this.allocUnfilled(size);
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
    const ref = this.allocUnfilled(length);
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
    const moved = this.#moved(ref, kept, length);
    if (length <= ownChunkBytes) this.clear(moved, kept, length - kept);
    return moved;
  }

  /** Like `resize`, for a caller that writes the bytes from `kept` to `length`. */
  resizeUnfilled(ref: number, kept: number, length: number): number {
    const size = this.sizeOf(ref);
    if (this.sizeFor(length) !== size) return this.#moved(ref, kept, length);
    this.clear(ref, length, size - length);
    return ref;
  }

  #moved(ref: number, kept: number, length: number): number {
    const moved = this.allocUnfilled(length);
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

  /** Returns the allocator's state. page-image.ts finds the memory that belongs to it. */
  save(): ArenaState {
    return this.#allocator.save();
  }

  /** Replaces the contents with `memory`, the chunks that `saved` describes. */
  restore(saved: ArenaState, memory: Arena['memory']): void {
    assert(!this.#hasSnapshot, 'arena: no snapshot is in progress');
    this.#allocator.restore(saved, memory);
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

  // Snapshots.

  /** Installs a barrier that is notified before every write. Pass null to remove it. */
  setBarrier(barrier: WriteBarrier | null): void {
    if (barrier !== null) this.#allocator.paged.renewals.snapshotBegins();
    this.#hasSnapshot = barrier !== null;
    this.barrier = barrier;
    this.droppedBytes += this.#keptBytes;
    this.#keptBytes = 0;
  }

  // Chunks, for the allocator.

  /** Sets the barrier used while a chunk is copied to new memory. Ignored during a snapshot. */
  watchWrites(barrier: WriteBarrier | null): void {
    if (!this.#hasSnapshot) this.barrier = barrier;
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

  /** Assigns memory to an unused chunk number. */
  putChunk(chunk: number, memory: SharedArrayBuffer): void {
    while (this.memory.length < chunk) this.forgetMemory(this.memory.length);
    this.putMemory(chunk, memory);
    if (isFine(chunk)) this.#fineChunks++;
    this.headroom.count(isFine(chunk) ? 0 : 1);
  }

  /**
   * Replaces the chunk's memory with the copy `memory`. `touched` is the resident size of the old
   * memory. Must not be called while a snapshot is active.
   */
  renewChunk(chunk: number, memory: SharedArrayBuffer, touched: number): void {
    assert(!this.#hasSnapshot, 'arena: a snapshot reads the memory where it is');
    this.putMemory(chunk, memory);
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
    if (this.barrier?.removing(chunk) === true) {
      this.#keptBytes += touched;
      this.onSnapshotGrowth(touched);
    } else this.droppedBytes += touched;
    if (isFine(chunk)) this.#fineChunks--;
    else this.headroom.count(-1);
    this.forgetMemory(chunk);
    this.forgetSources();
  }
}

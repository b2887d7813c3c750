/**
 * The allocator for an index's variable-length data: keys, terms, postings and sortable strings.
 * Indexes do not use the arena (the memory that holds the keyspace), because snapshots and the test
 * kit's `server.fork()` would then copy the index data along with the keys.
 *
 *   address = page (14 bits) | 8-byte unit within the page (17 bits)
 *
 * Successive pages double in size from 1 KiB to 1 MiB, so that a small index stays small. Freed
 * blocks are kept in a list for each size class. A large block has its own page, which is released
 * when the block is freed.
 *
 * Other pages are released by `compact`, a *region* at a time. A region is one allocation: a single
 * page while the pool is small, and then more than 32 MiB, because the C library keeps the memory
 * of smaller ones (resp/reply-regions.ts).
 *
 * (1) Address 0 is never allocated.
 * (2) The pool does not record the length of a block, so the block's owner must remember it.
 */

import { assert } from '../../../../common/base/assert.ts';
import { latin1, writeLatin1 } from '../../../../common/base/bytes.ts';
import { systemMemory } from '../../../../common/base/system-memory.ts';
import type { StateOf } from '../../../../storage/memory/saved-state.ts';

const pageShift = 17;
const unitMask = 0x1ffff;
const pagesMax = 1 << 14;
const pageBytesMin = 1024;
const pageBytesMax = 1024 * 1024;
const sharedBlockBytesMax = 256 * 1024;
const smallPoolBytesMax = 8 * pageBytesMax;
const regionBytes = 33 * pageBytesMax;
/** A region is emptied if at least this share of it is free. */
const freeShareMin = 0.25;
const gainBytesMin = 4 * pageBytesMax;
/** Moved blocks exist twice until a compaction ends, so it stops adding regions at this share. */
const movedShareMax = 1 / 8;
const freeBlocksPerStep = 256;
const noWords = new Int32Array(0);
const noBytes = new Uint8Array(0);

/**
 * Rounds a length up to its size class. The classes are the multiples of 8 up to 64, and above that
 * there are four classes per doubling.
 */
function blockSize(length: number): number {
  const step = length <= 64 ? 8 : 1 << (29 - Math.clz32(length - 1));
  return Math.max(8, (length + step - 1) & -step);
}

interface Region {
  readonly memory: ArrayBufferLike;
  readonly pages: number[];
  /** The total size of the pages, and of the allocated blocks in them. */
  bytes: number;
  usedBytes: number;
  isLeaving: boolean;
}

export class BytePool {
  /** The total size of the pages. */
  residentBytes = 0;
  readonly #regions = new Set<Region>();
  readonly #regionOf: (Region | undefined)[] = [];
  /** The total size of the allocated blocks. */
  usedBytes = 0;
  readonly #bytes: Uint8Array[] = [];
  readonly #words: Int32Array[] = [];
  readonly #releasedPages: number[] = [];
  /** The first free block of each size. A free block starts with the address of the next one. */
  readonly #free = new Map<number, number>();
  #page = this.#addPage(pageBytesMin);
  #pageUsed = 8;

  /** The array that holds the block. */
  bytes(address: number): Uint8Array {
    return this.#bytes[address >>> pageShift];
  }

  /**
   * A 32-bit view of the array that `bytes` returns. In this view, the block starts at index
   * `base(address) >>> 2`.
   */
  words(address: number): Int32Array {
    return this.#words[address >>> pageShift];
  }

  /** The offset of the block in `bytes(address)`. */
  base(address: number): number {
    return (address & unitMask) << 3;
  }

  alloc(length: number): number {
    const size = blockSize(length);
    this.usedBytes += size;
    const address =
      size > sharedBlockBytesMax ? this.#addPage(size) << pageShift : this.#take(size);
    this.#regionOf[address >>> pageShift]!.usedBytes += size;
    return address;
  }

  #take(size: number): number {
    const free = this.#free.get(size) ?? 0;
    if (free !== 0) {
      this.#free.set(size, this.words(free)[this.base(free) >>> 2]);
      return free;
    }
    const { length: pageBytes } = this.#bytes[this.#page];
    if (this.#pageUsed + size > pageBytes) {
      this.#turnPage(Math.min(pageBytesMax, 2 * Math.max(pageBytes, size)));
    }
    const address = (this.#page << pageShift) | (this.#pageUsed >>> 3);
    this.#pageUsed += size;
    return address;
  }

  /** Does nothing for address 0. */
  free(address: number, length: number): void {
    if (address === 0) return;
    const size = blockSize(length);
    this.usedBytes -= size;
    const region = this.#regionOf[address >>> pageShift]!;
    region.usedBytes -= size;
    if (size > sharedBlockBytesMax) this.#release(region);
    else this.#listFree(address, size);
  }

  #listFree(address: number, size: number): void {
    if (this.#regionOf[address >>> pageShift]!.isLeaving) return;
    this.words(address)[this.base(address) >>> 2] = this.#free.get(size) ?? 0;
    this.#free.set(size, address);
  }

  /**
   * Changes the length of a block and returns its new address. If `address` is 0, it allocates a
   * block.
   */
  resize(address: number, length: number, newLength: number): number {
    if (address === 0) return this.alloc(newLength);
    if (blockSize(length) === blockSize(newLength)) return address;
    return this.#copy(address, length, newLength);
  }

  /** For `compact`. Returns the address that the block has from now on, or 0 for 0. */
  move(address: number, length: number): number {
    const mustMove = address !== 0 && this.#regionOf[address >>> pageShift]!.isLeaving;
    return mustMove ? this.#copy(address, length, length) : address;
  }

  /**
   * Returns the steps of a compaction, or undefined if it would gain little. `walk` must pass every
   * block to `move`. The pool can be used between the steps. Their result is the released size.
   */
  compact(walk: () => Iterable<void>): Iterator<void, number> | undefined {
    const wantedBytes = Math.max(gainBytesMin, movedShareMax * this.usedBytes);
    if (this.residentBytes - this.usedBytes < wantedBytes) return undefined;
    const freeShare = ({ bytes, usedBytes }: Region): number => 1 - usedBytes / bytes;
    const sparse = [...this.#regions].filter((region) => freeShare(region) >= freeShareMin);
    const worthBytes = Math.max(gainBytesMin, freeShareMin * wantedBytes);
    const leaving: Region[] = [];
    let [movedBytes, gainBytes] = [0, 0];
    for (const region of sparse.sort((a, b) => freeShare(b) - freeShare(a))) {
      if (gainBytes >= worthBytes && movedBytes + region.usedBytes > wantedBytes) break;
      leaving.push(region);
      movedBytes += region.usedBytes;
      gainBytes += region.bytes - region.usedBytes;
    }
    return gainBytes < worthBytes ? undefined : this.#evacuate(leaving, walk);
  }

  *#evacuate(leaving: readonly Region[], walk: () => Iterable<void>): Generator<void, number> {
    for (const region of leaving) region.isLeaving = true;
    if (this.#regionOf[this.#page]!.isLeaving) this.#turnPage(pageBytesMin);
    const lists = [...this.#free];
    this.#free.clear();
    for (const [size, first] of lists) {
      for (let address = first, count = 1; address !== 0; count++) {
        const next = this.words(address)[this.base(address) >>> 2];
        this.#listFree(address, size);
        address = next;
        if (count % freeBlocksPerStep === 0) yield;
      }
    }
    if (leaving.some(({ usedBytes }) => usedBytes > 0)) yield* walk();
    // A block that the walk has missed keeps its region until the next compaction.
    const empty = leaving.filter(({ usedBytes }) => usedBytes === 0);
    for (const region of empty) this.#release(region);
    return empty.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  #copy(address: number, length: number, newLength: number): number {
    const moved = this.alloc(newLength);
    const from = this.words(address);
    const to = this.words(moved);
    const fromAt = this.base(address) >>> 2;
    const toAt = this.base(moved) >>> 2;
    const count = (Math.min(length, newLength) + 3) >>> 2;
    for (let i = 0; i < count; i++) to[toAt + i] = from[fromAt + i];
    this.free(address, length);
    return moved;
  }

  /** Allocates a block that holds the byte string. */
  putText(text: string): number {
    const address = this.alloc(text.length);
    writeLatin1(text, this.bytes(address), this.base(address));
    return address;
  }

  text(address: number, length: number): string {
    const start = this.base(address);
    return latin1(this.bytes(address), start, start + length);
  }

  /** Also clears the free blocks, which hold the keys and terms of deleted documents. */
  save() {
    for (const [size, first] of this.#free) {
      for (
        let address = first;
        address !== 0;
        address = this.words(address)[this.base(address) >>> 2]
      ) {
        this.bytes(address).fill(0, this.base(address) + 4, this.base(address) + size);
      }
    }
    const regions = [...this.#regions].map(({ isLeaving, memory, pages, usedBytes }) => {
      const contents = pages.map((page) => this.#bytes[page]);
      return { capacity: memory.byteLength, pages, contents, usedBytes, isLeaving };
    });
    return {
      regions,
      pagesEnd: this.#bytes.length,
      releasedPages: this.#releasedPages,
      free: [...this.#free],
      page: this.#page,
      pageUsed: this.#pageUsed,
    };
  }

  /** The pool must be new. */
  restore(saved: StateOf<BytePool>): void {
    this.#release(this.#regionOf[0]!);
    for (let page = 1; page < saved.pagesEnd; page++) this.#forgetPage(page);
    for (const { capacity, contents, isLeaving, pages, usedBytes } of saved.regions) {
      const region = { ...newRegion(capacity), isLeaving, usedBytes };
      this.usedBytes += usedBytes;
      for (const [i, page] of pages.entries()) {
        this.#releasedPages.push(page);
        this.#bytes[this.#addPage(contents[i].length, region)].set(contents[i]);
      }
    }
    for (const page of saved.releasedPages) this.#releasedPages.push(page);
    for (const [size, first] of saved.free) this.#free.set(size, first);
    this.#page = saved.page;
    this.#pageUsed = saved.pageUsed;
  }

  /** Continues in a new page. */
  #turnPage(size: number): void {
    let region = this.#regionOf[this.#page]!;
    if (region.isLeaving || region.bytes + size > region.memory.byteLength) {
      const isLarge = size === pageBytesMax && this.residentBytes >= smallPoolBytesMax;
      region = newRegion(isLarge && !systemMemory.isLimited ? regionBytes : size);
    }
    this.#page = this.#addPage(size, region);
    this.#pageUsed = 0;
  }

  #addPage(size: number, region = newRegion(size)): number {
    const page = this.#releasedPages.pop() ?? this.#bytes.length;
    assert(page < pagesMax, 'search: an index has at most 16 GiB of postings');
    this.#bytes[page] = new Uint8Array(region.memory, region.bytes, size);
    this.#words[page] = new Int32Array(region.memory, region.bytes, size >>> 2);
    this.#regionOf[page] = region;
    this.#regions.add(region);
    region.pages.push(page);
    region.bytes += size;
    this.residentBytes += size;
    return page;
  }

  #release(region: Region): void {
    this.#regions.delete(region);
    this.residentBytes -= region.bytes;
    for (const page of region.pages) {
      this.#forgetPage(page);
      // See (1).
      if (page !== 0) this.#releasedPages.push(page);
    }
  }

  #forgetPage(page: number): void {
    this.#bytes[page] = noBytes;
    this.#words[page] = noWords;
    this.#regionOf[page] = undefined;
  }
}

function newRegion(size: number): Region {
  // Full-size pages use shared memory, because V8 starts a full garbage collection whenever
  // ordinary buffers have grown by a few megabytes.
  const isShared = size === pageBytesMax || size === regionBytes;
  const memory = isShared ? new SharedArrayBuffer(size) : new ArrayBuffer(size);
  return { memory, pages: [], bytes: 0, usedBytes: 0, isLeaving: false };
}

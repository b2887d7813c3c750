/**
 * Allocates blocks in the arena, the memory that holds the data set. The arena consists of large
 * buffers (chunks), which are divided into 4 KiB pages (paged-chunks.ts).
 *
 *   up to 32 KiB     a block in a slab (adjacent pages that hold blocks of one size class)
 *   up to 32 MiB     a dedicated run (a range of adjacent pages)
 *   above            a dedicated chunk without pages, returned to the system when freed
 *
 * A slab's free list is linked through the first word of each free block. Blocks that were never
 * used are not on the list (see `#slabFresh`), so a new slab touches no memory. Each size class has
 * a list of its slabs that have a free block. A slab releases its pages when its last block is
 * freed. To free the pages of partly empty slabs, defragmentation *evacuates* them: the data
 * structures that own their blocks move the blocks to other slabs (evacuation.ts).
 *
 * Free pages that are resident are used before untouched ones, even if that puts a slab of 16-byte
 * aligned blocks in a fine chunk.
 *
 * The page table at the start of each paged chunk has one word per page:
 *   0                   free or reserved
 *   positive            1 + class + 256 * (page within its slab)
 *   negative            the negated length of a run, at the run's first page
 */

import { assert } from '../../common/base/assert.ts';
import type { Arena } from './arena.ts';
import { OwnChunks } from './own-chunks.ts';
import { chunkPages, isFine, pageBytes, pageOf, tablePages } from './page-runs.ts';
import { fine, kernel, PagedChunks, regular } from './paged-chunks.ts';
import { pageTableOf } from './renewals.ts';
import type { StateOf } from './saved-state.ts';
import {
  classBytes,
  classCount,
  classFor,
  isFineClass,
  slabPagesFor,
  smallBlockBytesMax,
  usualClassFor,
} from './size-classes.ts';
import type { SpareChunks } from './spare-chunks.ts';
import { copied, grown } from './word-arrays.ts';

const chunkShift = 22;
const pageUnitShift = 8;
const chunkPageShift = chunkShift - pageUnitShift;
const chunkPageMask = chunkPages - 1;
/** Blocks above this many bytes get a chunk of their own. */
const runBytesMax = 32 * 1024 * 1024;
const none = -1;
/**
 * Initial capacity of the slab arrays. V8 treats a field that was never reassigned as constant, so
 * the first replacement of these arrays deoptimises all code that allocates blocks. A small
 * capacity makes that happen early.
 */
const slabsFirst = 8;
/**
 * When there are more than `slabsSmall` slabs or `chunksFirst` chunks, the arrays grow in one step
 * to a size that few servers exceed. Untouched memory costs nothing, whereas copying an array and
 * releasing the old one can stall all clients for several milliseconds.
 */
const slabsSmall = 4096;
const slabsLarge = 1 << 18;
const pagesLarge = 1 << 22;

const slabPagesOf = Uint8Array.from(classBytes, slabPagesFor);
const slabBlocksOf = classBytes.map((bytes, c) => Math.floor((slabPagesOf[c] * pageBytes) / bytes));
/** `#slabOf` grows chunk by chunk to cover this many. The last of them is a fine chunk. */
const chunksFirst = 4;

/** The number of lists of slabs that have a free block; see `#open`. */
export const slabLists: number = 2 * classCount + 1;
const evacuatingList = 2 * classCount;

export interface SlabUse {
  readonly slab: number;
  /** Blocks can move between the slabs of one list. */
  readonly list: number;
  /** The total size of the slab's blocks, whether used or free. */
  readonly bytes: number;
  /** The number and the total size of the used blocks. */
  readonly blocks: number;
  readonly usedBytes: number;
}

export class Allocator {
  /** The total size of the slabs that became empty under evacuation. */
  evacuatedBytes = 0;
  readonly paged: PagedChunks;
  readonly #arena: Arena;
  readonly #ownChunks: OwnChunks;
  /** The slab of each page, by global page number. */
  #slabOf = new Int32Array(0);
  #slabFirst = new Int32Array(slabsFirst);
  #slabClass = new Int32Array(slabsFirst);
  /** Each slab's first free block, as a reference, or 0 if its free list is empty. */
  #slabFree = new Int32Array(slabsFirst);
  /** For each slab, the index of the first block that has never been allocated. */
  #slabFresh = new Int32Array(slabsFirst);
  #slabUsed = new Int32Array(slabsFirst);
  /** Each slab's index in `#open`. */
  #slabList = new Int32Array(slabsFirst);
  #slabNext = new Int32Array(slabsFirst);
  #slabPrevious = new Int32Array(slabsFirst);
  #slabCount = 0;
  #spareSlab = none;
  /**
   * The first slab with a free block: for each class, then for each class in kernel chunks, and
   * last for all slabs under evacuation, which `alloc` ignores.
   */
  readonly #open = new Int32Array(slabLists).fill(none);
  #usedBytes = 0;

  constructor(arena: Arena, spares?: SpareChunks) {
    this.#arena = arena;
    this.#ownChunks = new OwnChunks(arena);
    this.paged = new PagedChunks(arena, spares, (chunk) => this.#coverChunk(chunk));
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get activeBytes(): number {
    return this.paged.activeBytes + this.#ownChunks.bytes;
  }

  /** Bytes backed by physical memory: all pages that were ever written to. */
  get residentBytes(): number {
    return this.paged.residentBytes + this.#ownChunks.bytes;
  }

  sizeFor(length: number): number {
    if (length <= smallBlockBytesMax) return classBytes[this.#classFor(length)];
    return Math.ceil(length / pageBytes) * pageBytes;
  }

  alloc(length: number): number {
    if (length > smallBlockBytesMax) return this.#allocLarge(length, regular);
    let sizeClass = classFor(length);
    let slab = this.#open[sizeClass];
    if (slab === none) {
      sizeClass = this.#classFor(length);
      slab = this.#open[sizeClass];
      if (slab === none) slab = this.#addSlab(sizeClass, isFineClass(sizeClass) ? fine : regular);
    }
    return this.#takeBlock(slab, sizeClass);
  }

  allocForKernels(length: number): number {
    if (length > smallBlockBytesMax) return this.#allocLarge(length, kernel);
    const sizeClass = usualClassFor(length);
    const slab = this.#open[sizeClass + classCount];
    return this.#takeBlock(slab === none ? this.#addSlab(sizeClass, kernel) : slab, sizeClass);
  }

  #takeBlock(slab: number, sizeClass: number): number {
    let ref = this.#slabFree[slab];
    if (ref !== 0) {
      this.#slabFree[slab] = this.#arena.i32(ref, 0);
    } else {
      const first = this.#slabFirst[slab];
      const at = this.#slabFresh[slab]++ * classBytes[sizeClass];
      ref = (first + (at >>> (4 - ((first >>> 22) & (first >>> 23) & 1)))) | 0;
    }
    if (++this.#slabUsed[slab] === slabBlocksOf[sizeClass]) this.#close(slab);
    this.#usedBytes += classBytes[sizeClass];
    return ref;
  }

  free(ref: number): void {
    const slab = this.#slabOf[pageOf(ref)];
    if (slab === none) {
      this.#freeLarge(ref);
      return;
    }
    const sizeClass = this.#slabClass[slab];
    this.#arena.setI32(ref, 0, this.#slabFree[slab]);
    this.#slabFree[slab] = ref;
    this.#usedBytes -= classBytes[sizeClass];
    const used = --this.#slabUsed[slab];
    if (used === slabBlocksOf[sizeClass] - 1) this.#reopen(slab);
    if (used === 0) this.#removeSlab(slab);
  }

  sizeOf(ref: number): number {
    const slab = this.#slabOf[pageOf(ref)];
    if (slab !== none) return classBytes[this.#slabClass[slab]];
    return this.#ownChunks.sizeOf(ref) ?? -this.#tableWord(pageOf(ref)) * pageBytes;
  }

  /** Returns the class that an allocation of this length would currently get. */
  #classFor(length: number): number {
    const sizeClass = classFor(length);
    if (!isFineClass(sizeClass) || this.#open[sizeClass] !== none) return sizeClass;
    return this.paged.hasFineRoom() ? sizeClass : usualClassFor(length);
  }

  // Large blocks.

  #allocLarge(length: number, kind: number): number {
    const pages = Math.ceil(length / pageBytes);
    const bytes = pages * pageBytes;
    this.#usedBytes += bytes;
    if (bytes > runBytesMax) return this.#covered(this.#ownChunks.add(bytes));
    const page = this.paged.takeResident(pages, kind) || this.paged.take(pages, kind);
    this.#setTableWord(page, -pages);
    return page << pageUnitShift;
  }

  #covered(ref: number): number {
    this.#coverChunk(ref >>> chunkShift);
    return ref;
  }

  /**
   * Takes over `memory` as a dedicated chunk. `memory` already holds a block of more than
   * `runBytesMax` bytes at offset `at`. The caller can still be using the bytes after the block.
   */
  adopt(memory: SharedArrayBuffer, at: number, length: number): number {
    assert(length > runBytesMax, 'allocator: smaller blocks share their chunk');
    this.#usedBytes += length;
    return this.#covered(this.#ownChunks.add(length, memory, at));
  }

  #freeLarge(ref: number): void {
    const big = this.#ownChunks.sizeOf(ref);
    if (big !== undefined) {
      this.#usedBytes -= big;
      this.#ownChunks.remove(ref, big);
      return;
    }
    const page = pageOf(ref);
    const pages = -this.#tableWord(page);
    assert(pages > 0, 'allocator: only an allocated block is freed');
    this.#setTableWord(page, 0);
    this.#usedBytes -= pages * pageBytes;
    this.paged.give(page, pages);
  }

  // Slabs.

  #addSlab(sizeClass: number, kind: number): number {
    const pages = slabPagesOf[sizeClass];
    let page = this.paged.takeResident(pages, kind);
    if (kind === regular) page ||= this.paged.takeResident(pages, fine);
    page ||= this.paged.take(pages, kind);
    const slab = this.#newSlabNumber();
    const chunk = page >>> chunkPageShift;
    const unit = (page & chunkPageMask) << (isFine(chunk) ? pageUnitShift + 1 : pageUnitShift);
    this.#slabFirst[slab] = (chunk << chunkShift) | unit;
    this.#slabClass[slab] = sizeClass;
    this.#slabFree[slab] = 0;
    this.#slabFresh[slab] = 0;
    this.#slabUsed[slab] = 0;
    this.#slabNext[slab] = none;
    this.#slabPrevious[slab] = none;
    for (let i = 0; i < pages; i++) {
      this.#slabOf[page + i] = slab;
      this.#setTableWord(page + i, 1 + sizeClass + 256 * i);
    }
    this.#slabList[slab] = this.#usualList(slab);
    this.#open[this.#slabList[slab]] = slab;
    return slab;
  }

  #removeSlab(slab: number): void {
    this.#close(slab);
    const page = pageOf(this.#slabFirst[slab]);
    const pages = slabPagesOf[this.#slabClass[slab]];
    for (let i = 0; i < pages; i++) {
      this.#slabOf[page + i] = none;
      this.#setTableWord(page + i, 0);
    }
    if (this.#slabList[slab] === evacuatingList) this.evacuatedBytes += pages * pageBytes;
    this.#slabList[slab] = none;
    this.#slabNext[slab] = this.#spareSlab;
    this.#spareSlab = slab;
    this.paged.give(page, pages);
  }

  /** Removes a slab from its size class's list of slabs that have a free block. */
  #close(slab: number): void {
    const next = this.#slabNext[slab];
    const previous = this.#slabPrevious[slab];
    if (previous === none) this.#open[this.#slabList[slab]] = next;
    else this.#slabNext[previous] = next;
    if (next !== none) this.#slabPrevious[next] = previous;
  }

  #reopen(slab: number): void {
    const list = this.#slabList[slab];
    const first = this.#open[list];
    this.#slabNext[slab] = first;
    this.#slabPrevious[slab] = none;
    if (first !== none) this.#slabPrevious[first] = slab;
    this.#open[list] = slab;
  }

  #usualList(slab: number): number {
    const isKernel = this.paged.isKernelChunk(this.#slabFirst[slab] >>> chunkShift);
    return this.#slabClass[slab] + (isKernel ? classCount : 0);
  }

  #newSlabNumber(): number {
    if (this.#spareSlab !== none) {
      const slab = this.#spareSlab;
      this.#spareSlab = this.#slabNext[slab];
      return slab;
    }
    const { length } = this.#slabFirst;
    if (this.#slabCount === length) {
      this.#growSlabArrays(length === slabsSmall ? slabsLarge : 2 * length);
    }
    return this.#slabCount++;
  }

  #growSlabArrays(length: number): void {
    this.#slabFirst = grown(this.#slabFirst, length);
    this.#slabClass = grown(this.#slabClass, length);
    this.#slabFree = grown(this.#slabFree, length);
    this.#slabFresh = grown(this.#slabFresh, length);
    this.#slabUsed = grown(this.#slabUsed, length);
    this.#slabList = grown(this.#slabList, length);
    this.#slabNext = grown(this.#slabNext, length);
    this.#slabPrevious = grown(this.#slabPrevious, length);
  }

  // Evacuation.

  /** Resident bytes that hold no block. */
  get wastedBytes(): number {
    return this.residentBytes - this.paged.renewals.touchedPages * pageBytes - this.#usedBytes;
  }

  /** Returns true if the block is in a slab that is being evacuated. */
  mustMove(ref: number): boolean {
    const slab = this.#slabOf[pageOf(ref)];
    return slab !== none && this.#slabList[slab] === evacuatingList;
  }

  /** Stops allocating from the slab, until it is empty or `endEvacuations` is called. */
  evacuate(slab: number): void {
    this.#moveToList(slab, evacuatingList);
  }

  endEvacuations(): void {
    for (let slab = 0; slab < this.#slabCount; slab++) {
      if (this.#slabList[slab] === evacuatingList) this.#moveToList(slab, this.#usualList(slab));
    }
  }

  #moveToList(slab: number, list: number): void {
    const isOpen = this.#slabUsed[slab] < slabBlocksOf[this.#slabClass[slab]];
    if (isOpen) this.#close(slab);
    this.#slabList[slab] = list;
    if (isOpen) this.#reopen(slab);
  }

  #useOf(slab: number): SlabUse {
    const sizeClass = this.#slabClass[slab];
    const blocks = this.#slabUsed[slab];
    const bytes = slabBlocksOf[sizeClass] * classBytes[sizeClass];
    const usedBytes = blocks * classBytes[sizeClass];
    return { slab, list: this.#usualList(slab), bytes, blocks, usedBytes };
  }

  slabsIn(chunk: number): SlabUse[] {
    const slabs: SlabUse[] = [];
    const runs = this.paged.runsIn(chunk);
    if (runs === undefined) return slabs;
    const table = pageTableOf(this.#arena, chunk);
    for (let at = tablePages; at < chunkPages;) {
      const slab = this.#slabOf[(chunk << chunkPageShift) + at];
      if (slab === none) at += -table[at] || runs.freeLengthAt(at);
      else {
        slabs.push(this.#useOf(slab));
        at += slabPagesOf[this.#slabClass[slab]];
      }
    }
    return slabs;
  }

  save() {
    const slabs = this.#slabCount;
    return {
      paged: this.paged.save(),
      ownChunks: this.#ownChunks.save(),
      pageCapacity: this.#slabOf.length,
      slabOf: this.#slabOf.subarray(0, this.#arena.memory.length << chunkPageShift),
      slabCapacity: this.#slabFirst.length,
      slabFirst: this.#slabFirst.subarray(0, slabs),
      slabClass: this.#slabClass.subarray(0, slabs),
      slabFree: this.#slabFree.subarray(0, slabs),
      slabFresh: this.#slabFresh.subarray(0, slabs),
      slabUsed: this.#slabUsed.subarray(0, slabs),
      slabList: this.#slabList.subarray(0, slabs),
      slabNext: this.#slabNext.subarray(0, slabs),
      slabPrevious: this.#slabPrevious.subarray(0, slabs),
      spareSlab: this.#spareSlab,
      open: this.#open,
      usedBytes: this.#usedBytes,
    };
  }

  restore(saved: StateOf<Allocator>, memory: Arena['memory']): void {
    this.paged.restore(saved.paged, memory);
    this.#restoreBlocks(saved);
  }

  /** Makes this allocator a copy of `other`, with the same blocks at the same references. */
  become(other: Allocator): void {
    this.paged.become(other.paged);
    this.#restoreBlocks(other.save());
  }

  #restoreBlocks(saved: StateOf<Allocator>): void {
    this.#ownChunks.restore(saved.ownChunks);
    this.#slabOf = copied(saved.slabOf, this.#slabOf, saved.pageCapacity);
    const slabs = saved.slabCapacity;
    this.#slabFirst = copied(saved.slabFirst, this.#slabFirst, slabs);
    this.#slabClass = copied(saved.slabClass, this.#slabClass, slabs);
    this.#slabFree = copied(saved.slabFree, this.#slabFree, slabs);
    this.#slabFresh = copied(saved.slabFresh, this.#slabFresh, slabs);
    this.#slabUsed = copied(saved.slabUsed, this.#slabUsed, slabs);
    this.#slabList = copied(saved.slabList, this.#slabList, slabs);
    this.#slabNext = copied(saved.slabNext, this.#slabNext, slabs);
    this.#slabPrevious = copied(saved.slabPrevious, this.#slabPrevious, slabs);
    this.#slabCount = saved.slabFirst.length;
    this.#spareSlab = saved.spareSlab;
    this.#open.set(saved.open);
    this.#usedBytes = saved.usedBytes;
    this.endEvacuations();
  }

  /** Extends the page-to-slab map to cover the chunk. */
  #coverChunk(chunk: number): void {
    const start = chunk << chunkPageShift;
    const needed = start + chunkPages;
    const { length } = this.#slabOf;
    if (length < needed) {
      const isSmall = length === 0 || chunk < chunksFirst;
      const pages = isSmall ? needed : Math.max(needed, 2 * length, pagesLarge);
      this.#slabOf = grown(this.#slabOf, pages);
    }
    this.#slabOf.fill(none, start, needed);
  }

  #tableWord(page: number): number {
    return this.#arena.i32((page >>> chunkPageShift) << chunkShift, page & chunkPageMask);
  }

  #setTableWord(page: number, value: number): void {
    this.#arena.setI32((page >>> chunkPageShift) << chunkShift, page & chunkPageMask, value);
  }
}

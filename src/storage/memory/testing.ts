/**
 * An arena (memory allocator) for tests. It detects memory misuse by poisoning blocks, that is, by
 * filling them with known bytes.
 *
 *   block   [ requested bytes ........ slack | red zone ]
 *
 * (1) A new block is filled with `fresh`, which exposes uninitialised reads.
 * (2) A block ends with a red zone. `free` checks that it is intact.
 * (3) A freed block is filled with `freed`, and the fill is checked when the block is reallocated.
 *     The first word is exempt, because the allocator uses it.
 * (4) A double free or any access to an unallocated block fails immediately. So does an
 *     out-of-bounds access through the arena's read and write methods.
 */
import { assert } from '../../common/base/assert.ts';
import { Arena } from './arena.ts';
import { chunkPages, pageBytes, pageOf, tablePages, takenRanges } from './page-runs.ts';
import { pageTableOf } from './renewals.ts';
import { classBytes, slabPagesFor } from './size-classes.ts';

const redZoneBytes = 16;
const fresh = 0xa5;
const freed = 0xdb;
const red = 0xfd;
const linkBytes = 4;
const chunkShift = 22;

/**
 * The block layout of a page. Two blocks with the same `size` and `phase` (offset modulo size) are
 * either identical or disjoint.
 */
interface PageUse {
  readonly size: number;
  readonly phase: number;
  readonly since: number;
}

export class PoisonedArena extends Arena {
  readonly #live = new Set<number>();
  /** The logical time at which each block was last freed, and its size at that time. */
  readonly #freed = new Map<number, { readonly size: number; readonly at: number }>();
  /** The block layout of each page, and the logical time at which that layout took effect. */
  readonly #pages = new Map<number, PageUse>();
  #time = 0;
  /** Disables range checks while the allocator accesses page tables and free lists. */
  #isAllocating = false;

  /** The number of allocated blocks. */
  get liveBlocks(): number {
    return this.#live.size;
  }

  get liveRefs(): ReadonlySet<number> {
    return this.#live;
  }

  /** The sum of `sizeOf` over all blocks, which excludes red zones. */
  override get usedBytes(): number {
    return super.usedBytes - redZoneBytes * this.#live.size;
  }

  override alloc(length: number): number {
    this.#isAllocating = true;
    return this.#poison(this.allocUncleared(length + redZoneBytes));
  }

  override allocUnfilled(length: number): number {
    return this.alloc(length);
  }

  override allocForKernels(length: number): number {
    this.#isAllocating = true;
    return this.#poison(super.allocForKernels(length + redZoneBytes));
  }

  #poison(ref: number): number {
    const size = super.sizeOf(ref);
    assert(!this.#live.has(ref), 'poison: a block is handed out once');
    this.#checkFill(ref, size);
    this.fill(ref, 0, size - redZoneBytes, fresh);
    this.fill(ref, size - redZoneBytes, redZoneBytes, red);
    this.#live.add(ref);
    this.#isAllocating = false;
    return ref;
  }

  override free(ref: number): void {
    assert(this.#live.delete(ref), 'poison: only a block that is handed out is freed, and once');
    this.#isAllocating = true;
    const size = super.sizeOf(ref);
    const bytes = super.bytes(ref);
    const end = super.base(ref) + size;
    for (let at = end - redZoneBytes; at < end; at++) {
      assert(bytes[at] === red, 'poison: nobody writes behind its block');
    }
    this.fill(ref, 0, size, freed);
    this.#freed.set(ref, { size, at: ++this.#time });
    super.free(ref);
    this.#isAllocating = false;
  }

  override renewChunk(chunk: number, memory: SharedArrayBuffer, touched: number): void {
    this.#forgetFreed(chunk);
    super.renewChunk(chunk, memory, touched);
  }

  override removeChunk(chunk: number, touched: number): void {
    this.#forgetFreed(chunk);
    super.removeChunk(chunk, touched);
  }

  /**
   * When a chunk is replaced or removed, its freed blocks lose their fill and cannot be checked.
   */
  #forgetFreed(chunk: number): void {
    for (const ref of this.#freed.keys()) {
      if (ref >>> chunkShift === chunk) this.#freed.delete(ref);
    }
  }

  override sizeOf(ref: number): number {
    this.#checkLive(ref);
    return this.#roomOf(ref);
  }

  override sizeFor(length: number): number {
    return super.sizeFor(length + redZoneBytes) - redZoneBytes;
  }

  override bytes(ref: number): Uint8Array {
    this.#checkLive(ref);
    return super.bytes(ref);
  }

  override words(ref: number): Int32Array {
    this.#checkLive(ref);
    return super.words(ref);
  }

  override dataView(ref: number): DataView {
    this.#checkLive(ref);
    return super.dataView(ref);
  }

  override willWrite(ref: number, at: number, length: number): void {
    this.#checkRange(ref, at, length);
    super.willWrite(ref, at, length);
  }

  override u8(ref: number, at: number): number {
    this.#checkRange(ref, at, 1);
    return super.u8(ref, at);
  }

  override i32(ref: number, word: number): number {
    this.#checkRange(ref, word << 2, 4);
    return super.i32(ref, word);
  }

  override f64(ref: number, index: number): number {
    this.#checkRange(ref, index << 3, 8);
    return super.f64(ref, index);
  }

  override setU8(ref: number, at: number, value: number): void {
    this.#checkRange(ref, at, 1);
    super.setU8(ref, at, value);
  }

  override setU16(ref: number, at: number, value: number): void {
    this.#checkRange(ref, at, 2);
    super.setU16(ref, at, value);
  }

  override setU32(ref: number, at: number, value: number): void {
    this.#checkRange(ref, at, 4);
    super.setU32(ref, at, value);
  }

  override setI32(ref: number, word: number, value: number): void {
    this.#checkRange(ref, word << 2, 4);
    super.setI32(ref, word, value);
  }

  override setF64(ref: number, index: number, value: number): void {
    this.#checkRange(ref, index << 3, 8);
    super.setF64(ref, index, value);
  }

  override copyIn(ref: number, at: number, source: Uint8Array, start: number, end: number): void {
    this.#checkRange(ref, at, end - start);
    super.copyIn(ref, at, source, start, end);
  }

  override move(ref: number, to: number, from: number, length: number): void {
    this.#checkRange(ref, to, length);
    this.#checkRange(ref, from, length);
    super.move(ref, to, from, length);
  }

  override fill(ref: number, at: number, length: number, value: number): void {
    this.#checkRange(ref, at, length);
    super.fill(ref, at, length, value);
  }

  #roomOf(ref: number): number {
    this.#isAllocating = true;
    const size = super.sizeOf(ref);
    this.#isAllocating = false;
    return size - redZoneBytes;
  }

  #checkRange(ref: number, at: number, length: number): void {
    if (this.#isAllocating || length <= 0) return;
    this.#checkLive(ref);
    assert(at >= 0 && at + length <= this.#roomOf(ref), 'poison: nobody reaches out of its block');
  }

  #checkLive(ref: number): void {
    assert(this.#live.has(ref), 'poison: the block is handed out');
  }

  /**
   * Checks that the block was not written to while free, unless its pages were reused meanwhile.
   */
  #checkFill(ref: number, size: number): void {
    const freedBlock = this.#freed.get(ref);
    this.#freed.delete(ref);
    const first = pageOf(ref);
    const at = super.base(ref) % pageBytes;
    const phase = (first * pageBytes + at) % size;
    let changed = 0;
    const last = first + Math.floor((at + size - 1) / pageBytes);
    for (let page = first; page <= last; page++) {
      let use = this.#pages.get(page);
      if (use?.size !== size || use.phase !== phase) {
        use = { size, phase, since: ++this.#time };
        this.#pages.set(page, use);
      }
      changed = Math.max(changed, use.since);
    }
    if (freedBlock?.size !== size || freedBlock.at < changed) return;
    const bytes = super.bytes(ref);
    const base = super.base(ref);
    for (let i = linkBytes; i < size; i++) {
      assert(bytes[base + i] === freed, 'poison: nobody writes to a block that is freed');
    }
  }
}

/** Marks every slab for evacuation, so that the next defragmentation moves all that can move. */
export function evacuateAll({ compaction, memory }: Arena): void {
  for (const chunk of memory.keys()) {
    for (const { slab } of compaction.slabsIn(chunk)) compaction.evacuate(slab);
  }
}

/** Fails unless the free lists, the page tables and the totals of an arena agree. */
export function checkArena(arena: Arena): void {
  const state = arena.save();
  let usedBytes = state.ownChunks.reduce((sum, [, size]) => sum + size, 0);
  let pages = 0;
  state.paged.chunks.forEach((described, chunk) => {
    if (!described?.runs) return;
    const table = pageTableOf(arena, chunk);
    for (const [start, end] of takenRanges(chunk, described.runs)) {
      for (let page = Math.max(start, tablePages); page < end;) {
        const slab = state.slabOf[chunk * chunkPages + page];
        const size = slab < 0 ? -table[page] * pageBytes : classBytes[state.slabClass[slab]];
        assert(size > 0, 'check: an allocated page belongs to a slab or a run');
        assert(slab < 0 || table[page] === 1 + state.slabClass[slab], 'check: the page table');
        const length = slab < 0 ? size / pageBytes : slabPagesFor(size);
        usedBytes += size * (slab < 0 ? 1 : state.slabUsed[slab]);
        pages += length;
        page += length;
      }
    }
  });
  assert(usedBytes === state.usedBytes, 'check: usedBytes is the size of all blocks');
  assert(pages === state.paged.activePages, 'check: the allocated pages are counted');
  state.slabList.forEach((list, slab) => {
    if (list < 0) return;
    let ref = state.slabFree[slab];
    for (let left = state.slabFresh[slab] - state.slabUsed[slab]; left > 0; left--) {
      assert(state.slabOf[pageOf(ref)] === slab, 'check: a free list stays in its slab');
      ref = Arena.prototype.i32.call(arena, ref, 0);
    }
    assert(ref === 0, 'check: a free list has the blocks that are not in use');
  });
}

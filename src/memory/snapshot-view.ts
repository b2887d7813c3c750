/**
 * A `View` of a snapshot. Data structures read blocks through it in the same way as they read the
 * live arena, but see the blocks as of the start of the snapshot. The view caches copies of
 * recently used blocks in buffers called slots.
 *
 *   prepare(refs) ──▶ copies a batch of blocks ┐
 *   bytes(ref)    ──▶ copies the whole block ──┴─▶ into a slot, which serves later reads
 *   i32(ref)      ──▶ reads in place if the block is not in a slot (pages.ts)
 *
 * (1) The array that `bytes` returns for a block stays valid until `slotCount - 1` other blocks
 *     have been requested since that block was last used.
 * (2) The size of a block comes from its chunk's page table (allocator.ts), which is part of the
 *     snapshot.
 * (3) The buffer for a block larger than `keptBytesMax` is released when the block leaves its slot.
 */
import { assert } from '../base/assert.ts';
import { chunkPages, pageBytes, pageOf, tablePages } from './page-runs.ts';
import { type Memory, memoryOf, PageReader, type SnapshotMemory } from './pages.ts';
import { classBytes } from './size-classes.ts';
import type { Lead, View } from './view.ts';

const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
/**
 * The number of cached blocks. It is far more than a reader needs at once, even one that traverses
 * a structure with several cursors and compares elements.
 */
export const slotCount = 16;
/**
 * Limits on the number and size of the blocks that `prepare` copies in advance. Each block passed
 * to `prepare` counts twice: once for itself and once for the block that it links to.
 */
const preparedMax = 64;
const preparedBytesMax = 1024;
const slotBytesMin = preparedBytesMax;
/** An extra slot that holds a prepared block while the `leadsTo` callback reads its link. */
const askedSlot = slotCount;
/** Slots up to this many bytes keep their memory for the next block. */
const keptBytesMax = 1 << 20;

class Slot {
  memory: Memory;
  doubles: Float64Array;

  constructor() {
    const buffer = new ArrayBuffer(slotBytesMin);
    this.memory = memoryOf(buffer);
    this.doubles = new Float64Array(buffer);
  }

  reserve(bytes: number): void {
    const capacity = this.memory.bytes.length;
    if (bytes <= capacity && capacity <= keptBytesMax) return;
    const taken = bytes > keptBytesMax ? bytes : 2 ** Math.ceil(Math.log2(bytes));
    const buffer = new ArrayBuffer(Math.max(taken, slotBytesMin));
    this.memory = memoryOf(buffer);
    this.doubles = new Float64Array(buffer);
  }
}

export class SnapshotView implements View {
  readonly #pages: PageReader;
  /** Page tables by chunk number, copied on first use. */
  readonly #tables: Int32Array[] = [];
  readonly #slots = Array.from({ length: slotCount + 1 }, () => new Slot());
  /**
   * The blocks that `prepare` has copied in advance. The entries from index `#nextPrepared` on have
   * not been requested yet. Reference 0 marks an empty entry. The entries come in pairs: a block
   * passed to `prepare`, then the block that it links to.
   */
  readonly #prepared = Array.from({ length: preparedMax }, () => new Slot());
  readonly #preparedRefs = new Int32Array(preparedMax);
  readonly #preparedSizes = new Int32Array(preparedMax);
  #nextPrepared = preparedMax;
  /** The block in each slot, and the logical time of its last use. */
  readonly #refs = new Int32Array(slotCount + 1);
  readonly #uses = new Float64Array(slotCount);
  #time = 0;
  #latest = 0;

  constructor(memory: SnapshotMemory) {
    this.#pages = new PageReader(memory);
  }

  bytes(ref: number): Uint8Array {
    const slot = this.#find(ref);
    return this.#slots[slot >= 0 ? slot : this.#load(ref)].memory.bytes;
  }

  /** A block always starts at offset 0 of its slot. */
  base(_ref: number): number {
    return 0;
  }

  u8(ref: number, at: number): number {
    return (this.i32(ref, at >>> 2) >>> ((at & 3) << 3)) & 255;
  }

  i32(ref: number, word: number): number {
    const slot = this.#find(ref);
    return slot >= 0 ? this.#slots[slot].memory.words[word] : this.#pages.word(ref, word);
  }

  f64(ref: number, index: number): number {
    const slot = this.#find(ref);
    return this.#slots[slot >= 0 ? slot : this.#load(ref)].doubles[index];
  }

  prepare(refs: Int32Array, count: number, leadsTo: Lead | undefined): void {
    const prepared = this.#preparedRefs;
    const first = preparedMax - 2 * count;
    for (let i = 0, at = first; i < count; i++, at += 2) {
      prepared[at] = refs[i];
      prepared[at + 1] = 0;
    }
    this.#copyPrepared(first);
    if (leadsTo !== undefined) {
      for (let at = first; at < preparedMax; at += 2) {
        if (prepared[at] !== 0) prepared[at + 1] = this.#next(at, leadsTo);
      }
      this.#copyPrepared(first + 1);
    }
    this.#nextPrepared = first;
  }

  /**
   * Copies the blocks of entries `first`, `first + 2` and so on. Drops blocks that are too large.
   */
  #copyPrepared(first: number): void {
    const pages = this.#pages;
    const sizes = this.#preparedSizes;
    const prepared = this.#preparedRefs;
    pages.touch(prepared, first);
    for (let at = first; at < preparedMax; at += 2) {
      if (prepared[at] === 0) continue;
      sizes[at] = this.sizeOf(prepared[at]);
      if (sizes[at] > preparedBytesMax) prepared[at] = 0;
      else pages.readLive(prepared[at], sizes[at], this.#prepared[at].memory);
    }
    pages.order();
    for (let at = first; at < preparedMax; at += 2) {
      if (prepared[at] !== 0) pages.correct(prepared[at], sizes[at], this.#prepared[at].memory);
    }
  }

  /** Returns the block that a prepared block links to. */
  #next(at: number, leadsTo: Lead): number {
    const ref = this.#preparedRefs[at];
    this.#slots[askedSlot] = this.#prepared[at];
    this.#refs[askedSlot] = ref;
    this.#latest = askedSlot;
    const next = leadsTo(this, ref);
    this.#refs[askedSlot] = 0;
    return next;
  }

  sizeOf(ref: number): number {
    const chunk = ref >>> chunkShift;
    const page = pageOf(ref) & (chunkPages - 1);
    // An ordinary chunk starts with its page table. A block that starts within those first pages
    // must therefore be a very large block that has a chunk to itself.
    if (page < tablePages) {
      return this.#pages.chunkBytes(chunk) - ((ref & chunkUnitMask) << 4);
    }
    const table = this.#tables[chunk] ?? this.#loadTable(chunk);
    const word = table[page];
    assert(word !== 0, 'snapshot: the block was allocated when the snapshot began');
    return word > 0 ? classBytes[(word - 1) & 255] : -word * pageBytes;
  }

  /**
   * Copies bytes [at, at + length) of the block to target[to, to + length). Use this for blocks
   * that are too large to be copied whole into a slot.
   */
  read(ref: number, at: number, length: number, target: Uint8Array, to: number): void {
    this.#pages.read(ref, at, length, target, to);
  }

  /** Returns the slot that holds the block, or -1. */
  #find(ref: number): number {
    if (this.#refs[this.#latest] === ref) return this.#latest;
    const refs = this.#refs;
    for (let slot = 0; slot < slotCount; slot++) {
      if (refs[slot] !== ref) continue;
      this.#uses[slot] = ++this.#time;
      this.#latest = slot;
      return slot;
    }
    return this.#nextPrepared === preparedMax ? -1 : this.#findPrepared(ref);
  }

  /** Moves a prepared block into a slot, and discards the prepared blocks before it. */
  #findPrepared(ref: number): number {
    for (let at = this.#nextPrepared; at < preparedMax; at++) {
      if (this.#preparedRefs[at] !== ref) continue;
      const slot = this.#oldest();
      const emptied = this.#slots[slot];
      this.#slots[slot] = this.#prepared[at];
      this.#prepared[at] = emptied;
      this.#nextPrepared = at + 1;
      this.#take(slot, ref);
      return slot;
    }
    return -1;
  }

  #take(slot: number, ref: number): void {
    this.#refs[slot] = ref;
    this.#uses[slot] = ++this.#time;
    this.#latest = slot;
  }

  #load(ref: number): number {
    const size = this.sizeOf(ref);
    const slot = this.#oldest();
    this.#refs[slot] = 0;
    this.#slots[slot].reserve(size);
    this.#pages.readBlock(ref, size, this.#slots[slot].memory);
    this.#take(slot, ref);
    return slot;
  }

  #oldest(): number {
    const uses = this.#uses;
    let oldest = 0;
    for (let slot = 1; slot < slotCount; slot++) if (uses[slot] < uses[oldest]) oldest = slot;
    return oldest;
  }

  #loadTable(chunk: number): Int32Array {
    const table = memoryOf(new ArrayBuffer(chunkPages * 4));
    this.#pages.readBlock(chunk << chunkShift, chunkPages * 4, table);
    this.#tables[chunk] = table.words;
    return table.words;
  }
}

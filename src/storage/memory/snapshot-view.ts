/**
 * A `View` of a snapshot. Data structures read blocks through it in the same way as they read the
 * live arena, but see the blocks as of the start of the snapshot. The view reads from copies of the
 * blocks. Small blocks are appended to one buffer, the ring, whose two halves are filled in turn.
 * Each large block has a buffer of its own, called a slot.
 *
 *   prepare(refs)         copies a batch of small blocks
 *   bytes, words, f64     copy the whole block, unless it has a copy
 *   i32, u8               read in place if the block has no copy (page-reader.ts)
 *
 * (1) The results of `bytes`, `words` and `base` stay valid while `slotCount - 1` other blocks are
 *     requested and one batch is prepared. A later call can return another copy of the same block.
 * (2) The size of a block comes from its chunk's page table (allocator.ts), which is part of the
 *     snapshot.
 * (3) The buffer for a block larger than `keptBytesMax` is released once `slotCount` other blocks
 *     have been copied since its last use. `recycle` makes it available for the next such block.
 */
import { assert } from '../../common/base/assert.ts';
import { mappedBytesMin } from '../../common/base/system-memory.ts';
import { type Memory, memoryOf, PageReader } from './page-reader.ts';
import { chunkPages, pageBytes, pageOf, tablePages } from './page-runs.ts';
import type { SnapshotMemory } from './pages.ts';
import { classBytes } from './size-classes.ts';
import { type Lead, preparedMax, type View } from './view.ts';

const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
/**
 * Far more blocks than a reader needs at once, even one that traverses a structure with several
 * cursors and compares elements.
 */
export const slotCount = 16;
const smallBytesMax = 8192;
/** Larger blocks gain little from being copied in a batch. */
const preparedBytesMax = 512;
/** Includes the blocks that those of the batch link to. */
const batchBytesMax = 2 * preparedMax * preparedBytesMax;
/** Follows from (1). */
const halfBytes = slotCount * smallBytesMax + batchBytesMax;
const indexBits = 12;
/** Slots up to this many bytes keep their memory for the next block. */
const keptBytesMax = 256 * 1024;
/** A full sync waits for its replica, and a job reports its progress, only between steps. */
const stepBytesMax = 1024 * 1024;
/** A buffer up to this size may as well stay in the C heap. */
const heapBytesMax = 1024 * 1024;
/** A larger buffer has the exact size of its block. */
const roundedBytesMax = 32 * 1024 * 1024;

interface Slot {
  readonly ref: number;
  readonly memory: Memory;
  /** The value of `#copies` when the slot was last selected. */
  used: number;
}

export class SnapshotView implements View {
  /** The size of the blocks that have been copied, as a measure of progress. */
  readBytes = 0;
  isSpent = false;
  /** The value of `readBytes` at which the step is spent. */
  #stepEndBytes = stepBytesMax;
  #hasLargeSlots = false;
  /** The largest recycled buffer. */
  #spare: Memory | undefined;
  readonly #pages: PageReader;
  readonly #passes: boolean;
  readonly #isChanging: Uint8Array;
  /** Page tables by chunk number, copied on first use. */
  readonly #tables: Int32Array[] = [];
  readonly #ring = memoryOf(new ArrayBuffer(2 * halfBytes));
  /** The free part of the current half. */
  #freeAt = 0;
  #freeEnd = halfBytes;
  /** Pairs of a reference and its position in the current half. A collision replaces a pair. */
  readonly #index = new Int32Array(2 << indexBits);
  /** The most recently used slot is the first. */
  readonly #slots: Slot[] = [];
  #copies = 0;
  /** The selected block, and the location of its copy. Most reads are of this block. */
  #ref = 0;
  #memory = this.#ring;
  #base = 0;
  readonly #batch = new Int32Array(preparedMax);
  readonly #sizes = new Int32Array(preparedMax);

  /** `pass` has an effect only with `passes`, which requires that there is no other reader. */
  constructor(memory: SnapshotMemory, { passes = false } = {}) {
    this.#passes = passes;
    this.#isChanging = new Uint8Array(memory.isChanging);
    this.#pages = new PageReader(memory);
  }

  bytes(ref: number): Uint8Array {
    if (ref !== this.#ref) this.#select(ref);
    return this.#memory.bytes;
  }

  words(ref: number): Int32Array {
    if (ref !== this.#ref) this.#select(ref);
    return this.#memory.words;
  }

  base(ref: number): number {
    if (ref !== this.#ref) this.#select(ref);
    return this.#base;
  }

  u8(ref: number, at: number): number {
    return (this.i32(ref, at >>> 2) >>> ((at & 3) << 3)) & 255;
  }

  i32(ref: number, word: number): number {
    if (ref !== this.#ref && !this.#find(ref)) return this.#pages.word(ref, word);
    return this.#memory.words[(this.#base >> 2) + word];
  }

  f64(ref: number, index: number): number {
    if (ref !== this.#ref) this.#select(ref);
    return this.#memory.doubles[(this.#base >> 3) + index];
  }

  prepare(refs: Int32Array, count: number, leadsTo: Lead | undefined): void {
    assert(count <= preparedMax, 'snapshot: a batch fits in the ring');
    this.#reserve(2 * count * preparedBytesMax);
    const copied = this.#copyBatch(refs, count);
    if (leadsTo === undefined) return;
    const batch = this.#batch;
    let links = 0;
    for (let i = 0; i < copied; i++) {
      const next = leadsTo(this, batch[i]);
      if (next !== 0) batch[links++] = next;
    }
    if (links > 0) this.#copyBatch(batch, links);
  }

  /** Copies the blocks that are small enough, lists them in `#batch`, and returns their number. */
  #copyBatch(refs: Int32Array, count: number): number {
    const batch = this.#batch;
    const sizes = this.#sizes;
    const at = this.#freeAt;
    let copied = 0;
    for (let i = 0; i < count; i++) {
      const ref = refs[i];
      const size = this.sizeOf(ref);
      if (size > preparedBytesMax) continue;
      batch[copied] = ref;
      sizes[copied++] = size;
      this.#append(ref, size);
    }
    this.#count(copied);
    this.readBytes += this.#freeAt - at;
    if (this.readBytes > this.#stepEndBytes) this.isSpent = true;
    this.#pages.readBlocks(batch, sizes, copied, this.#ring, at);
    return copied;
  }

  sizeOf(ref: number): number {
    const chunk = ref >>> chunkShift;
    if (hasOwnChunk(ref)) return this.#pages.chunkBytes(chunk) - ((ref & chunkUnitMask) << 4);
    const table = this.#tables[chunk] ?? this.#loadTable(chunk);
    const word = table[pageOf(ref) & (chunkPages - 1)];
    assert(word !== 0, 'snapshot: the block was allocated when the snapshot began');
    return word > 0 ? classBytes[(word - 1) & 255] : -word * pageBytes;
  }

  get isChanging(): boolean {
    return this.#passes && this.#isChanging[0] !== 0;
  }

  pass(ref: number): void {
    if (this.#passes && !hasOwnChunk(ref)) this.#pages.pass(ref, this.sizeOf(ref));
  }

  beginStep(): void {
    this.isSpent = false;
    this.#stepEndBytes = this.readBytes + stepBytesMax;
  }

  recycle(): void {
    if (!this.#hasLargeSlots) return;
    this.#hasLargeSlots = false;
    this.#use(0, this.#ring, 0);
    for (let i = this.#slots.length - 1; i >= 0; i--) {
      const { memory } = this.#slots[i];
      if (memory.bytes.length <= keptBytesMax) continue;
      this.#slots.splice(i, 1);
      if (memory.bytes.length > (this.#spare?.bytes.length ?? 0)) this.#spare = memory;
    }
  }

  /** Drops the snapshot's memory. Nothing can be read afterwards. */
  release(): void {
    this.#pages.release();
    this.#tables.length = 0;
    this.#slots.length = 0;
    this.#spare = undefined;
    this.#use(0, this.#ring, 0);
  }

  #select(ref: number): void {
    if (!this.#find(ref)) this.#load(ref);
  }

  /** Selects the block if it has a copy. */
  #find(ref: number): boolean {
    const pair = pairOf(ref);
    if (this.#index[pair] !== ref) return this.#findSlot(ref);
    this.#use(ref, this.#ring, this.#index[pair + 1]);
    return true;
  }

  #findSlot(ref: number): boolean {
    const slots = this.#slots;
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i];
      if (slot.ref !== ref) continue;
      for (let to = i; to > 0; to--) slots[to] = slots[to - 1];
      slots[0] = slot;
      slot.used = this.#copies;
      this.#use(ref, slot.memory, 0);
      return true;
    }
    return false;
  }

  #use(ref: number, memory: Memory, base: number): void {
    this.#ref = ref;
    // Storing an object costs a write barrier.
    if (this.#memory !== memory) this.#memory = memory;
    this.#base = base;
  }

  #load(ref: number): void {
    const size = this.sizeOf(ref);
    this.#count(1);
    this.readBytes += size;
    if (size > keptBytesMax || this.readBytes > this.#stepEndBytes) this.isSpent = true;
    if (size <= smallBytesMax) {
      this.#reserve(size);
      this.#use(ref, this.#ring, this.#append(ref, size));
    } else {
      this.#use(ref, this.#takeSlot(ref, size), 0);
    }
    this.#pages.readBlock(ref, size, this.#memory, this.#base);
  }

  /** Counts new copies; see (3). */
  #count(copies: number): void {
    const slots = this.#slots;
    for (let i = slots.length - 1; i >= 0 && slots[i].used + slotCount <= this.#copies; i--) {
      if (slots[i].memory.bytes.length > keptBytesMax) slots.splice(i, 1);
    }
    this.#copies += copies;
  }

  /** Continues in the other half of the ring if this one has too little room. */
  #reserve(bytes: number): void {
    if (this.#freeAt + bytes <= this.#freeEnd) return;
    this.#freeAt = this.#freeEnd % (2 * halfBytes);
    this.#freeEnd = this.#freeAt + halfBytes;
    this.#index.fill(0);
    this.#use(0, this.#ring, 0);
  }

  /** Assigns reserved room to the block, and returns its position. */
  #append(ref: number, size: number): number {
    const at = this.#freeAt;
    const pair = pairOf(ref);
    this.#index[pair] = ref;
    this.#index[pair + 1] = at;
    this.#freeAt = at + size;
    return at;
  }

  #takeSlot(ref: number, size: number): Memory {
    const slots = this.#slots;
    // A large block has no use for the buffer of a smaller one, which would become garbage.
    const isFull = slots.length >= (size > keptBytesMax ? 2 * slotCount : slotCount);
    let memory = isFull ? slots.pop()?.memory : undefined;
    let capacity = size > roundedBytesMax ? size : 2 ** Math.ceil(Math.log2(size));
    if (size > keptBytesMax) {
      // The buffer that is recycled would otherwise leave garbage each time that it grows.
      if (!this.#hasLargeSlots && size > heapBytesMax)
        capacity = Math.max(capacity, mappedBytesMin());
      memory = this.#spare;
      this.#spare = undefined;
      this.#hasLargeSlots = true;
    } else if (memory !== undefined && memory.bytes.length > keptBytesMax) memory = undefined;
    if (memory === undefined || memory.bytes.length < size) {
      memory = memoryOf(new ArrayBuffer(capacity));
    }
    slots.unshift({ ref, memory, used: this.#copies });
    return memory;
  }

  #loadTable(chunk: number): Int32Array {
    const table = memoryOf(new ArrayBuffer(chunkPages * 4));
    this.#pages.readBlock(chunk << chunkShift, chunkPages * 4, table, 0);
    this.#tables[chunk] = table.words;
    return table.words;
  }
}

/** Returns the position of a block's pair in the index. */
function pairOf(ref: number): number {
  return (Math.imul(ref, 0x61c88647) >>> (32 - indexBits)) << 1;
}

/** Any other chunk starts with its page table, where no block can be. */
function hasOwnChunk(ref: number): boolean {
  return (pageOf(ref) & (chunkPages - 1)) < tablePages;
}

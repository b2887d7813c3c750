/**
 * The replication backlog: the latest bytes of the replication stream, in blocks shared by all
 * replicas.
 *
 *     [ block ][ block ][ block   |  free ]
 *     ^ start              sent ^   ^ end            offsets: bytes since the history began
 *
 * A lagging or reconnecting replica needs no buffer of its own, only an offset into the backlog.
 *
 * (1) The backlog holds `end - start` bytes. Once `bytesWanted` bytes have been appended, it always
 *     holds at least that many.
 * (2) Written bytes never change while their block is in the backlog, so they are sent without
 *     being copied.
 * (3) Only whole blocks are dropped, oldest first, and a block that a replica still needs is never
 *     dropped. A few dropped blocks are reused, because a busy server fills hundreds per second.
 * (4) Blocks that pile up for a slow replica are cut from large buffers, called regions. A region's
 *     memory returns to the operating system when the region is garbage collected. The memory of
 *     small, separately allocated blocks would not return; `resp/reply-regions.ts` explains why.
 */

import { assert } from '../../common/base/assert.ts';
import { copyBytes } from '../../common/base/bytes.ts';
import { systemMemory } from '../../common/base/system-memory.ts';

const blockBytesMin = 16 * 1024;
const blockBytesMax = 256 * 1024;
/** The target number of blocks per backlog. */
const blocksWanted = 16;
/** Further spare blocks are kept while they are less than this share of `bytesWanted`. */
const spareShare = 1 / 4;
const sparesMax = 5;
/** Blocks are cut from regions once the backlog exceeds `bytesWanted` by this much. */
const excessBytesMin = 8 * 1024 * 1024;
const regionBytes = 32 * 1024 * 1024 + blockBytesMax;

export interface BacklogBlock {
  readonly bytes: Uint8Array;
  /** The stream offset of the block's first byte. */
  readonly start: number;
  /** The number of bytes written. */
  length: number;
}

export class Backlog {
  /** The minimum number of bytes to keep. */
  bytesWanted: number;
  readonly #blocks: BacklogBlock[] = [];
  /** The memory of dropped blocks, kept for reuse. */
  readonly #spares: Uint8Array[] = [];
  /** The unused rest of the latest region. */
  #region: Uint8Array | undefined;
  #start: number;
  #end: number;

  /** `offset` is the current stream offset. */
  constructor(offset: number, bytesWanted: number) {
    this.bytesWanted = bytesWanted;
    this.#start = offset;
    this.#end = offset;
  }

  /** The offset of the oldest byte. */
  get start(): number {
    return this.#start;
  }

  /** The offset after the last byte. */
  get end(): number {
    return this.#end;
  }

  /** The memory used by the blocks. */
  get heldBytes(): number {
    const spareBytes = this.#spares.reduce((sum, { length }) => sum + length, 0);
    return this.#blocks.reduce((sum, { bytes }) => sum + bytes.length, spareBytes);
  }

  append(source: Uint8Array, from: number, to: number): void {
    for (let at = from; at < to;) {
      const block = this.#open();
      const count = Math.min(to - at, block.bytes.length - block.length);
      copyBytes(source, at, at + count, block.bytes, block.length);
      block.length += count;
      this.#end += count;
      at += count;
    }
  }

  /** Returns the block that holds the byte at `offset`, which must be in the backlog. */
  blockAt(offset: number): BacklogBlock {
    assert(offset >= this.#start && offset < this.#end, 'backlog: the offset is within range');
    const blocks = this.#blocks;
    let low = 0;
    let high = blocks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (blocks[middle].start <= offset) low = middle;
      else high = middle - 1;
    }
    return blocks[low];
  }

  /** False if `trim` would drop nothing, whatever the replicas need. */
  get hasExcess(): boolean {
    const blocks = this.#blocks;
    return blocks.length > 1 && this.#end - blocks[1].start >= this.bytesWanted;
  }

  /**
   * Drops old blocks that are not needed to hold `bytesWanted` bytes. Bytes at or after offset
   * `neededFrom` are never dropped, because they are still needed. Returns the total size of the
   * dropped blocks that had been cut from regions.
   */
  trim(neededFrom: number): number {
    const blocks = this.#blocks;
    const before = blocks.length;
    const startBefore = this.#start;
    let droppedBytes = 0;
    while (blocks.length > 1) {
      const next = blocks[1].start;
      if (next > neededFrom || this.#end - next < this.bytesWanted) break;
      const { bytes } = blocks.shift() as BacklogBlock;
      // A spare block cut from a region would keep the whole region alive.
      if (bytes.buffer.byteLength === bytes.length) this.#keep(bytes);
      else droppedBytes += bytes.length;
      this.#start = next;
    }
    const startMax = Math.max(startBefore, Math.min(neededFrom, this.#end - this.bytesWanted));
    assert(this.#start <= startMax, 'backlog: no wanted or needed byte is dropped');
    // Dropping this many blocks usually means that a replica that was far behind has caught up or
    // disconnected. Free the spare blocks too.
    if (before - blocks.length > blocksWanted) this.#spares.length = 0;
    if (this.#excessBytes < excessBytesMin / 2) this.#region = undefined;
    return droppedBytes;
  }

  #keep(bytes: Uint8Array): void {
    const { length } = this.#spares;
    const fits = length < sparesMax && length * bytes.length <= spareShare * this.bytesWanted;
    if (fits) this.#spares.push(bytes);
  }

  get #excessBytes(): number {
    return this.#end - this.#start - this.bytesWanted;
  }

  #open(): BacklogBlock {
    const last = this.#blocks.at(-1);
    if (last !== undefined && last.length < last.bytes.length) return last;
    const wanted = Math.ceil(this.bytesWanted / blocksWanted);
    const size = Math.max(blockBytesMin, Math.min(blockBytesMax, wanted));
    const spare = this.#spares.pop();
    const bytes = spare?.length === size ? spare : this.#allocate(size);
    const block = { bytes, start: this.#end, length: 0 };
    this.#blocks.push(block);
    return block;
  }

  #allocate(size: number): Uint8Array {
    if (this.#excessBytes < excessBytesMin) return new Uint8Array(size);
    const region =
      this.#region !== undefined && this.#region.length >= size
        ? this.#region
        : new Uint8Array(systemMemory.newRegion(regionBytes));
    this.#region = region.subarray(size);
    return region.subarray(0, size);
  }
}

/** Returns a copy of the backlog's bytes from offset `from` to the end. */
export function bytesFrom(backlog: Backlog, from: number): Uint8Array {
  return copyFrom(backlog, from, new Uint8Array(backlog.end - from));
}

/** Fills `bytes` with the backlog's bytes from offset `from` on, and returns it. */
export function copyFrom(backlog: Backlog, from: number, bytes: Uint8Array): Uint8Array {
  for (let offset = from; offset < from + bytes.length;) {
    const block = backlog.blockAt(offset);
    const end = Math.min(block.start + block.length, from + bytes.length);
    bytes.set(block.bytes.subarray(offset - block.start, end - block.start), offset - from);
    offset = end;
  }
  return bytes;
}

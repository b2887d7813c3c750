/**
 * Memory for the output backlog of slow clients, which can reach gigabytes.
 *
 * The C library allocates small buffers from a heap that can shrink only at its end, so freeing
 * them returns almost nothing to the system. Only allocations above 32 MiB are mapped separately
 * and unmapped when they are freed. Output buffers, called *blocks* here, are therefore cut from
 * *regions*, which are allocations just above that size. A region is freed as a whole.
 *
 * (1) A block is in use, free, or abandoned. It is abandoned if the network layer keeps it to
 *     finish a write. An abandoned block is never reused.
 * (2) Blocks come from the oldest region with room, so that newer regions become empty and can be
 *     freed.
 */
import { systemMemory } from '../base/system-memory.ts';
import { replyLargeBufferBytes } from './limits.ts';

const regionBlocks = 513;

export class ReplyRegion {
  readonly memory = systemMemory.newRegion(regionBlocks * replyLargeBufferBytes);
  /** Offsets of the free blocks. */
  readonly #free: number[] = [];
  /** The blocks from this offset on were never written to, and take no memory. */
  touchedBytes = 0;
  lentCount = 0;
  wasUsed = false;

  get hasRoom(): boolean {
    return this.#free.length > 0 || this.touchedBytes < this.memory.byteLength;
  }

  /** Allocates a block and returns its offset. */
  take(): number {
    this.lentCount++;
    this.wasUsed = true;
    const offset = this.#free.pop();
    if (offset !== undefined) return offset;
    this.touchedBytes += replyLargeBufferBytes;
    return this.touchedBytes - replyLargeBufferBytes;
  }

  give(offset: number): void {
    this.lentCount--;
    this.#free.push(offset);
  }

  abandon(): void {
    this.lentCount--;
  }
}

export class ReplyRegions {
  #regions: ReplyRegion[] = [];
  #droppedBytes = 0;

  /** Returns a region that has a block available. */
  withRoom(): ReplyRegion {
    let region = this.#regions.find(({ hasRoom }) => hasRoom);
    if (region !== undefined) return region;
    // No region has a free block. If a region has no block in use either, all of its blocks are
    // abandoned, so drop that region.
    this.#dropUnless(({ lentCount }) => lentCount > 0);
    region = new ReplyRegion();
    this.#regions.push(region);
    return region;
  }

  /** Returns a block. If memory is limited, an empty region is not kept for the next backlog. */
  give(region: ReplyRegion, offset: number): void {
    region.give(offset);
    if (region.lentCount > 0 || !systemMemory.isLimited) return;
    this.#dropUnless(({ lentCount }) => lentCount > 0);
    systemMemory.hasGarbage = true;
  }

  /** Drops regions that were idle since the last call. Returns the bytes that became garbage. */
  decay(): number {
    this.#dropUnless(({ lentCount, wasUsed }) => lentCount > 0 || wasUsed);
    for (const region of this.#regions) region.wasUsed = false;
    const dropped = this.#droppedBytes;
    this.#droppedBytes = 0;
    return dropped;
  }

  #dropUnless(isNeeded: (region: ReplyRegion) => boolean): void {
    for (const region of this.#regions) {
      if (!isNeeded(region)) this.#droppedBytes += region.touchedBytes;
    }
    this.#regions = this.#regions.filter(isNeeded);
  }
}

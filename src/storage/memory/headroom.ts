/**
 * Decides whether the arena can grow. A write must not run out of memory halfway, so writes are
 * refused while a reserve remains. Two things can run out: the chunk numbers that references can
 * address, and the memory that the system gives to the process.
 */
import { systemMemory } from '../../common/base/system-memory.ts';
import type { Arena } from './arena.ts';

/** The arena is low on memory once this fraction of its chunks is in use. */
const lowFrom = 15 / 16;
const fullFrom = 31 / 32;
const mebibyte = 1024 * 1024;
/** With this much system memory left, the arena may take more chunks. */
const reserveBytes = 192 * mebibyte;
/** With less than the reserve, small writes continue in the free pages of existing chunks. */
const reserveBytesMin = 112 * mebibyte;
const freePageBytesMin = 16 * mebibyte;
const smallWriteBytesMax = 4 * mebibyte;

export class Headroom {
  /** The number of regular chunks. */
  chunks = 0;
  readonly #arena: Arena;
  #isLowOnChunks = false;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Records that regular chunks were added or removed. */
  count(more: number): void {
    systemMemory.measure();
    if (more < 0) systemMemory.hasGarbage = true;
    this.chunks += more;
    const isLow = this.chunks >= Math.floor(this.#arena.chunksMax * lowFrom);
    if (isLow === this.#isLowOnChunks) return;
    this.#isLowOnChunks = isLow;
    this.#arena.onLowMemory(isLow);
  }

  get isLow(): boolean {
    return this.#isLowOnChunks || !this.#fits(0);
  }

  get isFull(): boolean {
    return this.chunks >= Math.floor(this.#arena.chunksMax * fullFrom) || !this.has(0);
  }

  /** True if the system has memory for a chunk that the arena can do without. */
  get isAmple(): boolean {
    return systemMemory.allows(0, reserveBytes);
  }

  /** Returns true if the system has the memory for a write that allocates up to `bytes`. */
  has(bytes: number): boolean {
    if (this.#fits(bytes)) return true;
    if (bytes > smallWriteBytesMax) this.#arena.compaction.paged.trim(0);
    return systemMemory.obtains(bytes, reserveBytes) || this.#fits(bytes);
  }

  #fits(bytes: number): boolean {
    if (systemMemory.allows(bytes, reserveBytes)) return true;
    return (
      bytes <= smallWriteBytesMax &&
      systemMemory.allows(bytes, reserveBytesMin) &&
      this.#arena.compaction.paged.freeRegularBytes >= freePageBytesMin
    );
  }
}

/**
 * Tracks the blocks above 32 MiB. Each has a chunk (a buffer of the arena) of its own, whereas
 * smaller blocks share a chunk.
 */

import { assert } from '../../common/base/assert.ts';
import type { Arena } from './arena.ts';
import { pageBytes, tablePages } from './page-runs.ts';
import type { StateOf } from './saved-state.ts';

const chunkShift = 22;
/** If the caller of `add` supplies the memory, the block must start before this offset. */
const adoptedAtMax = tablePages * pageBytes;

export class OwnChunks {
  /** The total size of the blocks. */
  bytes = 0;
  readonly #arena: Arena;
  readonly #sizes = new Map<number, number>();

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Adds a block of `length` bytes. If `memory` is given, it holds the block at offset `at`. */
  add(length: number, memory?: SharedArrayBuffer, at = 0): number {
    assert(at < adoptedAtMax, 'allocator: where others have their page table');
    const chunk = this.#arena.addChunk(length, memory);
    const ref = (chunk << chunkShift) + (at >>> 4);
    this.#sizes.set(ref, length);
    this.bytes += length;
    return ref;
  }

  /** Returns the size of the block, or undefined if the block has no chunk of its own. */
  sizeOf(ref: number): number | undefined {
    return this.#sizes.get(ref);
  }

  remove(ref: number, size: number): void {
    this.#sizes.delete(ref);
    this.bytes -= size;
    this.#arena.removeChunk(ref >>> chunkShift, size);
  }

  save() {
    return [...this.#sizes];
  }

  /** The caller supplies the chunks themselves. */
  restore(sizes: StateOf<OwnChunks>): void {
    this.#sizes.clear();
    for (const [ref, size] of sizes) this.#sizes.set(ref, size);
    this.bytes = sizes.reduce((sum, [, size]) => sum + size, 0);
  }
}

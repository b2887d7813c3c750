/**
 * Moves blocks for defragmentation, on behalf of the data structures that own them. A block moves
 * if its slab is being evacuated (evacuation.ts).
 *
 * A structure is visited by a `Walk`, a generator that yields whenever its work budget is used up
 * (`isSpent`). Commands run while the walk is suspended, so:
 *
 * (1) A walk keeps only positions across a yield, never a block reference. It finds its structure
 *     again through a `Locator`, and must cope with any changes to the structure's contents.
 * (2) A walk may miss blocks if its structure changes. Those blocks are not moved.
 * (3) Only blocks of up to 32 KiB move. Larger ones have their own pages and leave no holes.
 */
import type { Arena, Compaction } from './arena.ts';

export type Walk = Generator<void, void, void>;

/**
 * Returns the current root block of a structure, or 0 if the structure is gone. Calling a locator
 * may move blocks.
 */
export type Locator = () => number;

/** Copying this many bytes costs as much as visiting one block. */
export const bytesPerWork = 256;

export class Relocator {
  readonly arena: Arena;
  /** The number of blocks that were moved, and the number that were visited but left in place. */
  hits = 0;
  misses = 0;
  /** The remaining budget before the next yield, in blocks visited. */
  workLeft = 0;
  readonly #compaction: Compaction;

  constructor(arena: Arena) {
    this.arena = arena;
    this.#compaction = arena.compaction;
  }

  get isSpent(): boolean {
    return this.workLeft <= 0;
  }

  /**
   * Returns a copy of the block if it has to move, or else the block itself. The caller updates all
   * references and then frees the original, which stays readable until then.
   */
  copy(ref: number): number {
    this.workLeft--;
    if (!this.#compaction.mustMove(ref)) {
      this.misses++;
      return ref;
    }
    const { arena } = this;
    const copied = arena.duplicate(ref);
    this.workLeft -= Math.ceil(arena.sizeOf(ref) / bytesPerWork);
    this.hits++;
    return copied;
  }

  /** Moves the block if necessary and returns its new reference. Returns 0 if `ref` is 0. */
  move(ref: number): number {
    if (ref === 0) return 0;
    const moved = this.copy(ref);
    if (moved !== ref) this.arena.free(ref);
    return moved;
  }

  /**
   * Like `move`, for the block whose reference is stored at index `word` of the block `holder`.
   * Updates the stored reference. Returns 0 if `holder` is 0.
   */
  moveAt(holder: number, word: number): number {
    if (holder === 0) return 0;
    const ref = this.arena.i32(holder, word);
    const moved = this.move(ref);
    if (moved !== ref) this.arena.setI32(holder, word, moved);
    return moved;
  }

  /**
   * Returns a locator for the block whose reference is stored at index `word` of `holder`'s block.
   */
  within(holder: Locator, word: number): Locator {
    return () => this.moveAt(holder(), word);
  }
}

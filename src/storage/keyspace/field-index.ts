/**
 * A per-database index of the hashes that have expiring fields. It is a tree of the hashes' records
 * (the blocks that store their keys), ordered by the time of the next field expiry. Sets with
 * expiring members are indexed like hashes.
 *
 * (1) A hash is indexed if and only if one of its fields has an expiry. The hash's score in the
 *     tree is its earliest field expiry. The hash also stores this score (`indexedAt`).
 * (2) The tree reads key names from the records, so a hash must be removed from the index before
 *     its record moves or is freed.
 */

import type { Arena } from '../memory/arena.ts';
import type { Relocator, Walk } from '../memory/relocator.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { TreeCursor, count as treeCount } from '../structures/ordered-tree.ts';
import { OrderedTrees } from '../structures/ordered-tree-editor.ts';
import { relocateOrderedTree } from '../structures/relocation.ts';
import { nextTime } from '../values/timed-fields.ts';
import { hasTimes, indexedAt, notIndexed, setIndexedAt } from '../values/timed-root.ts';
import { typeOf, types } from '../values/value.ts';
import type { Values } from '../values/values.ts';

interface FieldIndexHost {
  readonly arena: Arena;
  readonly values: Values;
  mayExpire(ref: number): boolean;
}

/** The number of keys that one call of `next` may skip. */
const skipsMax = 10_000;

export class FieldIndex {
  /** How many of the indexed keys are sets. */
  sets = 0;
  readonly #host: FieldIndexHost;
  readonly #trees: OrderedTrees;
  /** 0 while the index is empty. */
  #root = 0;
  readonly #cursor: TreeCursor;
  /** The rank at which `next` resumes. */
  #skipped = 0;

  constructor(host: FieldIndexHost) {
    this.#host = host;
    this.#trees = new OrderedTrees(host.arena);
    this.#cursor = new TreeCursor(host.arena);
  }

  /** The number of hashes with expiring fields. */
  get size(): number {
    return this.#root === 0 ? 0 : treeCount(this.#host.arena, this.#root);
  }

  /**
   * Returns the hash with the earliest field expiry if that is before `beforeMs`, or else 0. Hashes
   * that may not expire here are skipped, which takes several calls if there are many.
   */
  next(beforeMs: number): number {
    const cursor = this.#cursor;
    let isThere = this.#root !== 0 && cursor.seek(this.#root, this.#skipped);
    for (let skips = 0; isThere && cursor.score() < beforeMs; isThere = cursor.next()) {
      if (this.#host.mayExpire(cursor.record())) return cursor.record();
      this.#skipped++;
      if (++skips === skipsMax) return 0;
    }
    this.#skipped = 0;
    return 0;
  }

  /** Reindexes a key that was added, or whose fields or field expiries have changed. */
  update(ref: number): void {
    const { arena, values } = this.#host;
    if (!hasTimes(arena, ref)) return;
    const atMs = nextTime(arena, ref);
    const had = indexedAt(arena, ref);
    if (atMs === had) return;
    if (had !== notIndexed) this.#take(had, ref);
    if (atMs === Number.POSITIVE_INFINITY) {
      values.timesOf(typeOf(arena, ref)).makePlain(ref);
      return;
    }
    if (this.#root === 0) this.#root = this.#trees.create();
    this.#trees.insert(this.#root, atMs, ref);
    if (typeOf(arena, ref) === types.set) this.sets++;
    setIndexedAt(arena, ref, atMs);
  }

  /** Removes a key that is about to be deleted or to get a new record. */
  remove(ref: number): void {
    const { arena } = this.#host;
    if (!hasTimes(arena, ref)) return;
    const had = indexedAt(arena, ref);
    if (had === notIndexed) return;
    this.#take(had, ref);
    setIndexedAt(arena, ref, notIndexed);
  }

  /** Updates the index after a key's record was copied to `moved`. `ref` must still be readable. */
  replace(ref: number, moved: number): void {
    const { arena } = this.#host;
    const had = hasTimes(arena, ref) ? indexedAt(arena, ref) : notIndexed;
    if (had !== notIndexed) this.#trees.replace(this.#root, had, ref, moved);
  }

  /** Defragments the tree. */
  relocate(mover: Relocator): Walk {
    return relocateOrderedTree(mover, () => {
      this.#root = mover.move(this.#root);
      return this.#root;
    });
  }

  #take(had: number, ref: number): void {
    this.#trees.remove(this.#root, had, ref);
    if (typeOf(this.#host.arena, ref) === types.set) this.sets--;
    if (this.size === 0) this.clear();
  }

  save() {
    return { root: this.#root, sets: this.sets };
  }

  restore(saved: StateOf<FieldIndex>): void {
    this.#root = saved.root;
    this.sets = saved.sets;
  }

  /** Empties the index without freeing the hashes. */
  clear(): void {
    if (this.#root !== 0) this.#trees.free(this.#root);
    this.#root = 0;
    this.sets = 0;
  }
}

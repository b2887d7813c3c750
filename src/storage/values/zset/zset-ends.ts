/**
 * Pops members from either end of a large (`skiplist`-encoded) sorted set, a common operation in
 * queues and leaderboards.
 *
 *   find(ref, …) ──▶ read `records` ──▶ take(…)
 *
 * Members are processed in batches. Their records (the memory blocks that hold them) and their hash
 * table slots are prefetched together so that the cache misses overlap.
 */
import type { Arena } from '../../memory/arena.ts';
import type { Hasher } from '../../structures/hasher.ts';
import type { OrderedTrees } from '../../structures/ordered-tree-editor.ts';
import { keyAt, keyLength } from '../../structures/record.ts';
import type { Tables } from '../../structures/table.ts';
import { rootOf } from '../value.ts';
import type { ValueHost } from '../value-host.ts';
import { zsetRootWords } from './zset-cursor.ts';

const foundMax = 64;

export class ZsetEnds {
  /** The records of the members that `find` found, starting at the chosen end of the set. */
  readonly records = new Int32Array(foundMax);
  readonly #hashes = new Int32Array(foundMax);
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #trees: OrderedTrees;
  /** References to prefetch next. */
  readonly #places = new Int32Array(foundMax);

  constructor({ arena, hasher, tables }: ValueHost, trees: OrderedTrees) {
    this.#arena = arena;
    this.#tables = tables;
    this.#hasher = hasher;
    this.#trees = trees;
  }

  /**
   * Finds up to `wanted` members with the lowest or highest scores, all from one leaf of the tree.
   * Returns the number of members found, which is 0 only if the set is empty.
   */
  find(ref: number, isMax: boolean, wanted: number): number {
    const arena = this.#arena;
    const { records } = this;
    const tree = arena.i32(rootOf(arena, ref), zsetRootWords.tree);
    const found = this.#trees.peekEnd(tree, isMax, Math.min(wanted, foundMax), records);
    arena.loadAll(records, found);
    return found;
  }

  /** Removes and frees the first `taken` members that the preceding `find` put in `records`. */
  take(ref: number, isMax: boolean, taken: number): void {
    const arena = this.#arena;
    const tables = this.#tables;
    const { records } = this;
    const hashes = this.#hashes;
    const places = this.#places;
    const root = rootOf(arena, ref);
    const table = arena.i32(root, zsetRootWords.table);
    for (let i = 0; i < taken; i++) hashes[i] = this.#hashOf(records[i]);
    for (let i = 0; i < taken; i++) places[i] = tables.home(table, hashes[i]);
    arena.loadAll(places, taken);
    for (let i = 0; i < taken; i++) places[i] = tables.segmentFor(table, hashes[i]);
    arena.loadAll(places, taken);
    this.#trees.removeEnd(arena.i32(root, zsetRootWords.tree), isMax, taken);
    for (let i = 0; i < taken; i++) {
      tables.remove(table, hashes[i], records[i]);
      arena.free(records[i]);
    }
  }

  #hashOf(record: number): number {
    const arena = this.#arena;
    const start = arena.base(record) + keyAt(arena, record);
    return this.#hasher.hash(arena.bytes(record), start, start + keyLength(arena, record));
  }
}

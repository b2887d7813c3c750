/**
 * Fills the hash table and the tree of a large sorted set in bulk. The tree receives its entries
 * in order, a leaf at a time, so that no entry is searched for or moved.
 */
import type { Arena } from '../../memory/arena.ts';
import { Element } from '../../structures/element.ts';
import type { Hasher } from '../../structures/hasher.ts';
import { TreeCursor, count as treeCount } from '../../structures/ordered-tree.ts';
import type { OrderedTrees } from '../../structures/ordered-tree-editor.ts';
import { duplicateRecord, readKey } from '../../structures/record.ts';
import type { Tables } from '../../structures/table.ts';
import { TableWalk } from '../../structures/table-walk.ts';
import { bulkBytesPerEntry, type TreeMerger } from '../tree-merger.ts';
import type { ValueHost } from '../value-host.ts';
import { zsetRootWords } from './zset-cursor.ts';
import { memberScore } from './zset-member.ts';

/** The capacity of a leaf. */
const runMax = 84;
/** Fewer members are faster to insert one by one than to sort. */
const sortedMembersMin = 64;

export class ZsetIndexer {
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #trees: OrderedTrees;
  readonly #merger: TreeMerger;
  readonly #walk: TableWalk;
  readonly #entries: TreeCursor;
  readonly #member = new Element();
  readonly #runRecords = new Int32Array(runMax);
  readonly #runScores = new Float64Array(runMax);
  readonly #runHashes = new Int32Array(runMax);
  readonly #runHomes = new Int32Array(runMax);

  constructor({ arena, hasher, tables }: ValueHost, trees: OrderedTrees, merger: TreeMerger) {
    this.#arena = arena;
    this.#tables = tables;
    this.#hasher = hasher;
    this.#trees = trees;
    this.#merger = merger;
    this.#walk = new TableWalk(arena);
    this.#entries = new TreeCursor(arena);
  }

  /** Adds all members of `table` to the empty `tree`. */
  fillTree(table: number, tree: number): void {
    const arena = this.#arena;
    const walk = this.#walk;
    const count = this.#tables.count(table);
    walk.begin(table);
    if (count < sortedMembersMin || !arena.headroom.has(bulkBytesPerEntry * count)) {
      for (let record = walk.next(); record !== 0; record = walk.next()) {
        this.#trees.insert(tree, memberScore(arena, record), record);
      }
      return;
    }
    const records = new Int32Array(count);
    const scores = new Float64Array(count);
    for (let i = 0; i < count; i++) {
      records[i] = walk.next();
      scores[i] = memberScore(arena, records[i]);
    }
    this.#merger.fill(tree, { records, scores });
  }

  /**
   * Copies the members with the ranks [first, end) in `sourceTree` to the large sorted set with
   * this root. They must sort after its members, and none of them may be in it.
   */
  appendRange(root: number, sourceTree: number, first: number, end: number): void {
    const arena = this.#arena;
    const table = arena.i32(root, zsetRootWords.table);
    const tree = arena.i32(root, zsetRootWords.tree);
    const records = this.#runRecords;
    this.#tables.reserve(table, end - first);
    this.#entries.seek(sourceTree, first);
    for (let left = end - first; left > 0;) {
      const taken = this.#entries.take(left, true, records, this.#runScores);
      for (let i = 0; i < taken; i++) records[i] = duplicateRecord(arena, records[i]);
      this.#insertRun(table, taken);
      this.#trees.appendRun(tree, this.#runScores, records, taken);
      left -= taken;
    }
  }

  /** Returns a new table of all members of `tree`. */
  tableOf(tree: number): number {
    let left = treeCount(this.#arena, tree);
    const table = this.#tables.createFor(left);
    this.#entries.seek(tree, 0);
    while (left > 0) {
      const taken = this.#entries.take(left, true, this.#runRecords, this.#runScores);
      this.#insertRun(table, taken);
      left -= taken;
    }
    return table;
  }

  /** Inserts the first `count` of `#runRecords`, after prefetching their slots. */
  #insertRun(table: number, count: number): void {
    const member = this.#member;
    const records = this.#runRecords;
    const hashes = this.#runHashes;
    for (let i = 0; i < count; i++) {
      readKey(this.#arena, records[i], member);
      hashes[i] = this.#hasher.hash(member.bytes, member.start, member.end);
      this.#runHomes[i] = this.#tables.home(table, hashes[i]);
    }
    this.#arena.loadAll(this.#runHomes, count);
    for (let i = 0; i < count; i++) this.#tables.insert(table, hashes[i], records[i]);
  }
}

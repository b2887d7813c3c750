/**
 * Sorted sets: members with scores, ordered by (score, member).
 *
 *   small    encoding `listpack`: sorted pairs (zset-listpack.ts), as Redis saves them
 *   large    encoding `skiplist`: a root block {table of members, ordered tree}; both refer to the
 *            same records (zset-member.ts), which the sorted set owns
 *
 * A record is a memory block that holds a member or a database key. Methods take the key's record
 * as `ref`. They never move that record, but can change its encoding and its root (the reference to
 * the listpack or root block). Search results are stored in fields to avoid a second search: `find`
 * sets `score`, and range queries set `first` and `end`.
 *
 * (1) Members are unique, and no score is NaN.
 * (2) A small set becomes large when it exceeds `maxListpackEntries` or `maxListpackValueBytes`. As
 *     in Redis, a large set becomes small only when a command such as ZUNIONSTORE stores it as its
 *     result.
 * (3) A sorted set is empty only within the command that empties and deletes it.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Hasher } from '../../structures/hasher.ts';
import { byteLength, emptyBytes } from '../../structures/listpack.ts';
import {
  rankOf,
  rankOfKey,
  rankOfScore,
  count as treeCount,
} from '../../structures/ordered-tree.ts';
import { OrderedTrees } from '../../structures/ordered-tree-editor.ts';
import { keyAt, keyLength } from '../../structures/record.ts';
import type { Tables } from '../../structures/table.ts';
import { TableWalk } from '../../structures/table-walk.ts';
import { TreeMerger } from '../tree-merger.ts';
import { type Encoding, encodingOf, encodings, rootOf, setEncoding, setRoot } from '../value.ts';
import type { ValueHost } from '../value-host.ts';
import { ZsetCursor, zsetRootWords } from './zset-cursor.ts';
import { ZsetEnds } from './zset-ends.ts';
import { ZsetIndexer } from './zset-indexer.ts';
import { ZsetListpacks } from './zset-listpack.ts';
import { createMember, memberScore, setMemberScore } from './zset-member.ts';
import type { LexBound, LexRange, ScoreRange } from './zset-range.ts';

const rootBytes = 8;
/** A listpack larger than this is converted to the large encoding, whatever the configuration. */
const listpackBytesMax = 1 << 28;

/** Options of `put`. */
export const putFlags = {
  increment: 1,
  onlyNew: 2,
  onlyExisting: 4,
  onlyGreater: 8,
  onlyLess: 16,
} as const;

/** `kept`: the flags prevented the change. `same`: the member already had this score. */
export type PutOutcome = 'added' | 'updated' | 'same' | 'kept' | 'nan';

export class Zsets {
  /** A sorted set is converted to the large encoding if it exceeds either of these limits. */
  maxListpackEntries = 128;
  maxListpackValueBytes = 64;
  /** The member's score after `find` or `put`. */
  score = 0;
  /** Ranks [first, end) of the last range query. */
  first = 0;
  end = 0;
  /** Cursor for commands. */
  readonly cursor: ZsetCursor;
  /** Iterator for commands that read a large sorted set in any order. */
  readonly tableWalk: TableWalk;
  /** Pops members from the ends of large sorted sets. */
  readonly ends: ZsetEnds;

  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #listpacks: ZsetListpacks;
  readonly #trees: OrderedTrees;
  readonly #merger: TreeMerger;
  readonly #indexer: ZsetIndexer;
  /** Cursor for internal use, because a caller may be iterating with `cursor`. */
  readonly #inner: ZsetCursor;
  readonly #records: number[] = [];
  /** Record and hash of the member that `find` looked up in a large sorted set. */
  #record = 0;
  #hash = 0;

  constructor(host: ValueHost) {
    this.#arena = host.arena;
    this.#tables = host.tables;
    this.#hasher = host.hasher;
    this.#listpacks = new ZsetListpacks(host.arena);
    this.#trees = new OrderedTrees(host.arena);
    this.#merger = new TreeMerger(host.arena, this.#trees);
    this.#indexer = new ZsetIndexer(host, this.#trees, this.#merger);
    this.tableWalk = new TableWalk(host.arena);
    this.cursor = new ZsetCursor(host.arena);
    this.#inner = new ZsetCursor(host.arena);
    this.ends = new ZsetEnds(host, this.#trees);
  }

  // Creation and freeing.

  /** Returns the encoding for `entries` members, the first of which has `valueBytes` bytes. */
  encodingFor(entries: number, valueBytes: number): Encoding {
    const isSmall = entries <= this.maxListpackEntries && valueBytes <= this.maxListpackValueBytes;
    return isSmall ? encodings.listpack : encodings.skiplist;
  }

  /** Creates an empty sorted set and returns its root. */
  create(encoding: Encoding): number {
    if (encoding === encodings.listpack) return this.#listpacks.create(0);
    return this.#rootOfTable(this.#tables.create());
  }

  /** Like `create`, but a listpack reserves space for the given pairs. */
  createFor(
    encoding: Encoding,
    pairs: number,
    scores: Float64Array,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
  ): number {
    if (encoding !== encodings.listpack) return this.create(encoding);
    return this.#listpacks.createFor(pairs, scores, bytes, bounds, first);
  }

  /** Creates a large sorted set that uses the given empty table, and returns its root. */
  createLarge(table: number): number {
    return this.#rootOfTable(table);
  }

  /** Builds a large sorted set from a table of member records and returns its root. */
  adoptTable(table: number): number {
    const root = this.#rootOfTable(table);
    this.#indexer.fillTree(table, this.#treeOf(root));
    return root;
  }

  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  /**
   * Frees about `members` members of a deleted sorted set. Returns true when everything except the
   * key's record is freed.
   */
  freeSlice(ref: number, members: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (!this.#isLarge(ref)) {
      arena.free(root);
      return true;
    }
    const records = this.#records;
    for (let left = members; left > 0;) {
      const isMore = this.#trees.freeLeaf(this.#treeOf(root), records);
      left -= Math.max(1, records.length);
      for (const record of records) arena.free(record);
      records.length = 0;
      if (isMore) continue;
      this.#tables.free(this.#tableOf(root));
      arena.free(root);
      return true;
    }
    return false;
  }

  /** Copies the sorted set in the same encoding, and returns the root of the copy. */
  copy(ref: number): number {
    const root = rootOf(this.#arena, ref);
    if (!this.#isLarge(ref)) return this.#listpacks.copy(root);
    const copied = this.create(encodings.skiplist);
    this.#indexer.appendRange(copied, this.#treeOf(root), 0, this.length(ref));
    return copied;
  }

  /** Adds the ranks [first, end) of `source` to the empty sorted set `ref`. Moves `cursor`. */
  copyRange(ref: number, source: number, first: number, end: number): void {
    const { cursor } = this;
    const { member } = cursor;
    for (let rank = first; rank < end; rank++) {
      if (this.#isLarge(ref) && this.#isLarge(source)) {
        const tree = this.#treeOf(rootOf(this.#arena, source));
        this.#indexer.appendRange(rootOf(this.#arena, ref), tree, rank, end);
        return;
      }
      if (rank === first) cursor.seek(source, first);
      else cursor.next();
      this.put(ref, cursor.score(), 0, member.bytes, member.start, member.end);
    }
  }

  /**
   * Returns the bytes that the sorted set uses, estimated from the first `samples` members. If
   * `samples` is 0, all members are measured.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (!this.#isLarge(ref)) return arena.sizeOf(root);
    const members = this.length(ref);
    const looked = samples === 0 ? members : Math.min(samples, members);
    const cursor = this.#inner;
    let sum = 0;
    for (let rank = 0; rank < looked; rank++) {
      if (rank === 0) cursor.seek(ref, 0);
      else cursor.next();
      sum += arena.sizeOf(cursor.record());
    }
    const table = this.#tables.bytesUsed(this.#tableOf(root));
    const tree = this.#trees.bytesUsed(this.#treeOf(root));
    const records = Math.ceil((sum / Math.max(looked, 1)) * members);
    return arena.sizeOf(root) + table + tree + records;
  }

  // Queries.

  length(ref: number): number {
    const root = rootOf(this.#arena, ref);
    if (!this.#isLarge(ref)) return this.#listpacks.length(root);
    return treeCount(this.#arena, this.#treeOf(root));
  }

  /** Returns true if bytes[start, end) is a member, and sets `score`. @hot */
  find(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const root = rootOf(this.#arena, ref);
    if (!this.#isLarge(ref)) {
      if (!this.#listpacks.find(root, bytes, start, end)) return false;
      this.score = this.#listpacks.score;
      return true;
    }
    this.#hash = this.#hasher.hash(bytes, start, end);
    this.#record = this.#tables.find(this.#tableOf(root), this.#hash, bytes, start, end);
    if (this.#record === 0) return false;
    this.score = memberScore(this.#arena, this.#record);
    return true;
  }

  /** Returns the member's rank and sets `score`, or returns -1 if it is not a member. */
  rank(ref: number, bytes: Uint8Array, start: number, end: number): number {
    if (!this.find(ref, bytes, start, end)) return -1;
    const root = rootOf(this.#arena, ref);
    if (!this.#isLarge(ref)) return this.#listpacks.rank(root);
    return rankOf(this.#arena, this.#treeOf(root), this.score, this.#record);
  }

  /** Sets `first` and `end` to the ranks whose scores are within the range. */
  rangeByScore(ref: number, range: ScoreRange): void {
    this.first = 0;
    this.end = 0;
    if (range.isEmpty()) return;
    const root = rootOf(this.#arena, ref);
    if (this.#isLarge(ref)) {
      const tree = this.#treeOf(root);
      this.first = rankOfScore(this.#arena, tree, range.min, range.isMinExcluded);
      this.end = rankOfScore(this.#arena, tree, range.max, !range.isMaxExcluded);
    } else {
      this.#listpacks.rangeByScore(root, range);
      this.first = this.#listpacks.first;
      this.end = this.#listpacks.end;
    }
  }

  /**
   * Sets `first` and `end` to the ranks whose members are within the range. All scores are expected
   * to be equal. If they differ, the result for a small set depends on the scan direction, which
   * `isReverse` selects. The result for a large set with different scores is unspecified.
   */
  rangeByLex(ref: number, range: LexRange, isReverse: boolean): void {
    this.first = 0;
    this.end = 0;
    if (range.isEmpty()) return;
    const root = rootOf(this.#arena, ref);
    if (this.#isLarge(ref)) {
      const tree = this.#treeOf(root);
      this.first = this.#rankOfBound(tree, range.min, range.min.isExcluded);
      this.end = Math.max(this.first, this.#rankOfBound(tree, range.max, !range.max.isExcluded));
    } else {
      this.#listpacks.rangeByLex(root, range, isReverse);
      this.first = this.#listpacks.first;
      this.end = this.#listpacks.end;
    }
  }

  /**
   * Returns true if all scores are equal. Otherwise the result of `rangeByLex` depends on the
   * encoding, which can differ on a replica, so a write must propagate its effect. Moves `cursor`.
   */
  hasOneScore(ref: number): boolean {
    const { cursor } = this;
    cursor.seek(ref, 0);
    const lowest = cursor.score();
    cursor.seek(ref, this.length(ref) - 1);
    return cursor.score() === lowest;
  }

  #rankOfBound(tree: number, bound: LexBound, withEqual: boolean): number {
    if (bound.infinite < 0) return 0;
    if (bound.infinite > 0) return treeCount(this.#arena, tree);
    return rankOfKey(this.#arena, tree, bound.bytes, bound.start, bound.end, withEqual);
  }

  /** Returns the member table of a large sorted set, for scanning. */
  tableOf(ref: number): number {
    assert(this.#isLarge(ref), 'zset: only a large sorted set has a hash table');
    return this.#tableOf(rootOf(this.#arena, ref));
  }

  // Modification.

  /**
   * Adds or updates the member bytes[start, end) as `flags` allow, and sets the field `score` to
   * the member's resulting score. `bytes` must not point into this sorted set's own memory.
   */
  put(
    ref: number,
    score: number,
    flags: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): PutOutcome {
    if (Number.isNaN(score)) return 'nan';
    if (this.find(ref, bytes, start, end)) {
      return this.#putFound(ref, score, flags, bytes, start, end);
    }
    if ((flags & putFlags.onlyExisting) !== 0) return 'kept';
    this.score = score;
    if (!this.#isLarge(ref)) {
      if (this.#hasRoom(ref, end - start)) {
        const root = rootOf(this.#arena, ref);
        setRoot(this.#arena, ref, this.#listpacks.insert(root, score, bytes, start, end));
        return 'added';
      }
      this.convertToLarge(ref);
      this.#hash = this.#hasher.hash(bytes, start, end);
    }
    const root = rootOf(this.#arena, ref);
    const record = createMember(this.#arena, score, bytes, start, end);
    this.#tables.insert(this.#tableOf(root), this.#hash, record);
    this.#trees.insert(this.#treeOf(root), score, record);
    return 'added';
  }

  #putFound(
    ref: number,
    given: number,
    flags: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): PutOutcome {
    if ((flags & putFlags.onlyNew) !== 0) return 'kept';
    const old = this.score;
    const score = (flags & putFlags.increment) === 0 ? given : old + given;
    if (Number.isNaN(score)) return 'nan';
    if ((flags & putFlags.onlyLess) !== 0 && score >= old) return 'kept';
    if ((flags & putFlags.onlyGreater) !== 0 && score <= old) return 'kept';
    this.score = score;
    if (score === old) return 'same';
    const root = rootOf(this.#arena, ref);
    if (this.#isLarge(ref)) {
      setMemberScore(this.#arena, this.#record, score);
      this.#trees.rescore(this.#treeOf(root), old, this.#record, score);
    } else {
      const shorter = this.#listpacks.removeFound(root);
      setRoot(this.#arena, ref, this.#listpacks.insert(shorter, score, bytes, start, end));
    }
    return 'updated';
  }

  /** Removes a member. Returns false if it does not exist. */
  remove(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.find(ref, bytes, start, end)) return false;
    const root = rootOf(this.#arena, ref);
    if (this.#isLarge(ref)) {
      this.#trees.remove(this.#treeOf(root), this.score, this.#record);
      this.#tables.remove(this.#tableOf(root), this.#hash, this.#record);
      this.#arena.free(this.#record);
    } else {
      setRoot(this.#arena, ref, this.#listpacks.removeFound(root));
    }
    return true;
  }

  /**
   * Removes the strings numbered [first, last), and returns how many of them were members. String i
   * is bytes[bounds[2 * i], bounds[2 * i + 1]).
   */
  removeEach(
    ref: number,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    last: number,
  ): number {
    if (this.#isLarge(ref) && this.#merger.pays(this.length(ref), last - first)) {
      return this.#removeMany(ref, bytes, bounds.subarray(2 * first, 2 * last));
    }
    let removed = 0;
    for (let i = first; i < last; i++) {
      if (this.remove(ref, bytes, bounds[2 * i], bounds[2 * i + 1])) removed++;
    }
    return removed;
  }

  /** Marks the members with a score of NaN, and then rebuilds the tree without them. */
  #removeMany(ref: number, bytes: Uint8Array, bounds: Int32Array): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const records = new Int32Array(bounds.length >>> 1);
    let removed = 0;
    for (let i = 0; i < bounds.length; i += 2) {
      if (!this.find(ref, bytes, bounds[i], bounds[i + 1])) continue;
      this.#tables.remove(this.#tableOf(root), this.#hash, this.#record);
      setMemberScore(arena, this.#record, Number.NaN);
      records[removed++] = this.#record;
    }
    if (removed === 0) return 0;
    const keeps = (_: number, record: number) => !Number.isNaN(memberScore(arena, record));
    arena.setI32(root, zsetRootWords.tree, this.#merger.merge(this.#treeOf(root), { keeps }));
    for (let i = 0; i < removed; i++) arena.free(records[i]);
    return removed;
  }

  /** Removes `members` members, starting at `rank`. The whole range must exist. */
  removeRange(ref: number, rank: number, members: number): void {
    const root = rootOf(this.#arena, ref);
    if (!this.#isLarge(ref)) {
      setRoot(this.#arena, ref, this.#listpacks.removeRange(root, rank, members));
      return;
    }
    const records = this.#records;
    // If few members remain, a new table for them is cheaper than removing the others from the old.
    const rebuilds = members > 2 * (this.length(ref) - members);
    for (let left = members; left > 0;) {
      left -= this.#trees.removeSome(this.#treeOf(root), rank, left, records);
      assert(records.length > 0, 'zset: the range to remove exists');
      for (const record of records) {
        if (!rebuilds) this.#tables.remove(this.#tableOf(root), this.#hashOf(record), record);
        this.#arena.free(record);
      }
      records.length = 0;
    }
    if (!rebuilds) return;
    this.#tables.free(this.#tableOf(root));
    this.#arena.setI32(root, zsetRootWords.table, this.#indexer.tableOf(this.#treeOf(root)));
  }

  #hasRoom(ref: number, length: number): boolean {
    const root = rootOf(this.#arena, ref);
    return (
      this.#listpacks.length(root) < this.maxListpackEntries &&
      length <= this.maxListpackValueBytes &&
      byteLength(this.#arena, root) + length <= listpackBytesMax
    );
  }

  // Conversion between the two encodings.

  /** Converts to the large encoding in advance if `entries` exceeds the listpack limit. */
  expect(ref: number, entries: number): void {
    if (entries > this.maxListpackEntries) this.convertToLarge(ref);
  }

  /** Converts a sorted set to the large encoding, unless it is already large. */
  convertToLarge(ref: number): void {
    if (this.#isLarge(ref)) return;
    const root = this.#largeOf(ref);
    this.#arena.free(rootOf(this.#arena, ref));
    setRoot(this.#arena, ref, root);
    setEncoding(this.#arena, ref, encodings.skiplist);
  }

  /** Converts a large sorted set to a listpack if it is within the limits. */
  convertToSmall(ref: number): void {
    if (!this.#isLarge(ref) || this.length(ref) > this.maxListpackEntries) return;
    const cursor = this.#inner;
    const { member } = cursor;
    let total = 0;
    for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
      if (member.length > this.maxListpackValueBytes) return;
      total += member.length;
    }
    if (total > listpackBytesMax) return;
    let small = this.#listpacks.create(emptyBytes + total);
    for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
      const score = cursor.score();
      small = this.#listpacks.append(small, score, member.bytes, member.start, member.end);
    }
    this.free(ref);
    setRoot(this.#arena, ref, small);
    setEncoding(this.#arena, ref, encodings.listpack);
  }

  /**
   * Copies a small sorted set into the large encoding and returns the new root. A listpack that was
   * loaded from outside the server might be unsorted or contain duplicate members. Only the first
   * occurrence of a member is copied.
   */
  #largeOf(ref: number): number {
    const table = this.#tables.createFor(this.length(ref));
    const root = this.#rootOfTable(table);
    const tree = this.#treeOf(root);
    const cursor = this.#inner;
    const { member } = cursor;
    let last = Number.NEGATIVE_INFINITY;
    for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
      const { bytes, end, start } = member;
      const hash = this.#hasher.hash(bytes, start, end);
      if (this.#tables.find(table, hash, bytes, start, end) !== 0) continue;
      const score = cursor.score();
      const record = createMember(this.#arena, score, bytes, start, end);
      if (score > last) this.#trees.append(tree, score, record);
      else this.#trees.insert(tree, score, record);
      this.#tables.insert(table, hash, record);
      last = Math.max(last, score);
    }
    return root;
  }

  #rootOfTable(table: number): number {
    const root = this.#arena.alloc(rootBytes);
    this.#arena.setI32(root, zsetRootWords.table, table);
    this.#arena.setI32(root, zsetRootWords.tree, this.#trees.create());
    return root;
  }

  #isLarge(ref: number): boolean {
    return encodingOf(this.#arena, ref) !== encodings.listpack;
  }

  #tableOf(root: number): number {
    return this.#arena.i32(root, zsetRootWords.table);
  }

  #treeOf(root: number): number {
    return this.#arena.i32(root, zsetRootWords.tree);
  }

  #hashOf(record: number): number {
    const arena = this.#arena;
    const start = arena.base(record) + keyAt(arena, record);
    return this.#hasher.hash(arena.bytes(record), start, start + keyLength(arena, record));
  }
}

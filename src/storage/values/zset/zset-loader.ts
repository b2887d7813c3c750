/**
 * Bulk-loads a large (`skiplist`-encoded) sorted set from an RDB file. Such a set consists of a
 * hash table and a B+tree. Each member is added to the table as it arrives. Members usually arrive
 * in ascending or descending order, so the tree is built at the end, leaf by leaf.
 *
 *   begin(ref) ──▶ add, as often as needed ──▶ order(members) until it returns true
 *
 * (1) Until `order` returns true, some members are in the table but not in the tree. During that
 *     time, the only valid operation besides the sequence above is `abandon`.
 * (2) If the members did not arrive in order, they are inserted into the tree one by one.
 */
import { compareBytes } from '../../../common/base/bytes.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Hasher } from '../../structures/hasher.ts';
import { OrderedTrees } from '../../structures/ordered-tree-editor.ts';
import { keyAt, keyLength } from '../../structures/record.ts';
import type { Tables } from '../../structures/table.ts';
import { rootOf } from '../value.ts';
import type { ValueHost } from '../value-host.ts';
import { zsetRootWords } from './zset-cursor.ts';
import { createMember, memberScore } from './zset-member.ts';

const recordsFirst = 1024;
/** If `#records` has grown beyond this length, it is not reused for the next sorted set. */
const recordsKept = 1 << 18;
const runMax = 84;

export class ZsetLoader {
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #trees: OrderedTrees;
  #table = 0;
  #tree = 0;
  /** The members' records (the memory blocks that hold them), in arrival order. */
  #records = new Int32Array(recordsFirst);
  #count = 0;
  /** The number of members that have been inserted into the tree. */
  #placed = 0;
  #rises = true;
  #falls = true;
  #lastScore = Number.NaN;
  readonly #runScores = new Float64Array(runMax);
  readonly #runRecords = new Int32Array(runMax);

  constructor({ arena, hasher, tables }: ValueHost) {
    this.#arena = arena;
    this.#hasher = hasher;
    this.#tables = tables;
    this.#trees = new OrderedTrees(arena);
  }

  /** Starts loading into an empty large sorted set. */
  begin(ref: number): void {
    const root = rootOf(this.#arena, ref);
    this.#table = this.#arena.i32(root, zsetRootWords.table);
    this.#tree = this.#arena.i32(root, zsetRootWords.tree);
    this.#count = 0;
    this.#placed = 0;
    this.#rises = true;
    this.#falls = true;
    if (this.#records.length > recordsKept) this.#records = new Int32Array(recordsFirst);
  }

  /** Adds a member. Returns false for a duplicate. `score` must not be NaN. */
  add(score: number, bytes: Uint8Array, start: number, end: number): boolean {
    const hash = this.#hasher.hash(bytes, start, end);
    if (this.#tables.find(this.#table, hash, bytes, start, end) !== 0) return false;
    const record = createMember(this.#arena, score, bytes, start, end);
    this.#tables.insert(this.#table, hash, record);
    if (this.#count > 0 && (this.#rises || this.#falls)) this.#compare(score, bytes, start, end);
    this.#lastScore = score;
    if (this.#count === this.#records.length) this.#grow();
    this.#records[this.#count++] = record;
    return true;
  }

  /** Inserts about `members` members into the tree. Returns true when the set is complete. */
  order(members: number): boolean {
    const end = Math.min(this.#count, this.#placed + members);
    if (this.#rises || this.#falls) {
      while (this.#placed < end) this.#placeRun();
      return this.#placed === this.#count;
    }
    for (; this.#placed < end; this.#placed++) {
      const record = this.#records[this.#placed];
      this.#trees.insert(this.#tree, memberScore(this.#arena, record), record);
    }
    return this.#placed === this.#count;
  }

  /** Frees the members that are not in the tree. The others are freed with the sorted set. */
  abandon(): void {
    const from = this.#falls && !this.#rises ? 0 : this.#placed;
    const end = this.#falls && !this.#rises ? this.#count - this.#placed : this.#count;
    for (let i = from; i < end; i++) this.#arena.free(this.#records[i]);
    this.#count = 0;
    this.#placed = 0;
  }

  /** Compares a member with the previous one and updates `#rises` and `#falls`. */
  #compare(score: number, bytes: Uint8Array, start: number, end: number): void {
    let difference = score - this.#lastScore;
    if (score === this.#lastScore) {
      const arena = this.#arena;
      const last = this.#records[this.#count - 1];
      const lastStart = arena.base(last) + keyAt(arena, last);
      const lastEnd = lastStart + keyLength(arena, last);
      difference = compareBytes(bytes, start, end, arena.bytes(last), lastStart, lastEnd);
    }
    if (difference > 0) this.#falls = false;
    else this.#rises = false;
  }

  /** Appends up to one leaf's worth of members to the tree, in ascending order. */
  #placeRun(): void {
    const length = Math.min(runMax, this.#count - this.#placed);
    for (let i = 0; i < length; i++) {
      const at = this.#placed + i;
      const record = this.#records[this.#rises ? at : this.#count - 1 - at];
      this.#runRecords[i] = record;
      this.#runScores[i] = memberScore(this.#arena, record);
    }
    this.#trees.appendRun(this.#tree, this.#runScores, this.#runRecords, length);
    this.#placed += length;
  }

  #grow(): void {
    const grown = new Int32Array(2 * this.#records.length);
    grown.set(this.#records);
    this.#records = grown;
  }
}

/**
 * A reusable cursor over a sorted set, either small (a listpack) or large (a hash table and a
 * tree). It reads through a `View`, so it works on live memory and on snapshots. The cursor seeks
 * by rank and then steps from member to member. It is valid until the sorted set changes.
 *
 * A record is the memory block that holds a database key, or a member of a large sorted set.
 */
import type { View } from '../../memory/view.ts';
import { Element } from '../../structures/element.ts';
import { nextAt, previousAt, read, seek } from '../../structures/listpack.ts';
import { TreeCursor } from '../../structures/ordered-tree.ts';
import { readKey } from '../../structures/record.ts';
import { encodingOf, encodings, rootOf } from '../value.ts';
import { listpackScore } from './zset-member.ts';

/** Offsets of the 32-bit words in the root (header) block of a large sorted set. */
export const zsetRootWords = { table: 0, tree: 1 } as const;

/** Maximum batch size of `take`: the capacity of a tree leaf. */
const takenMax = 84;

export class ZsetCursor {
  /** The current member. Valid until the cursor moves or the arena is written to. */
  readonly member = new Element();
  /** The results of `take`. */
  readonly records = new Int32Array(takenMax);
  readonly scores = new Float64Array(takenMax);
  readonly #view: View;
  readonly #entry: TreeCursor;
  /** The listpack, or 0 in a large sorted set. */
  #listpack = 0;
  #at = 0;

  constructor(view: View) {
    this.#view = view;
    this.#entry = new TreeCursor(view);
  }

  /**
   * Seeks to `rank` in a sorted set. `ref` is the record of the sorted set's database key. Returns
   * false if `rank` is out of range.
   */
  seek(ref: number, rank: number): boolean {
    const view = this.#view;
    const root = rootOf(view, ref);
    if (encodingOf(view, ref) === encodings.listpack) {
      this.#listpack = root;
      return this.#moveTo(rank < 0 ? 0 : seek(view, root, 2 * rank));
    }
    this.#listpack = 0;
    const tree = view.i32(root, zsetRootWords.tree);
    return this.#entry.seek(tree, rank) && this.#readEntry();
  }

  /**
   * Like `seek`, but only for a large sorted set. Positions the cursor for `take` without reading a
   * member.
   */
  enter(ref: number, rank: number): boolean {
    const view = this.#view;
    this.#listpack = 0;
    return this.#entry.seek(view.i32(rootOf(view, ref), zsetRootWords.tree), rank);
  }

  /**
   * After `enter`, reads up to `wanted` members into `records` and `scores` and advances past them.
   * Returns the number of members read, which is 0 only at the end.
   */
  take(wanted: number, isForward: boolean): number {
    return this.#entry.take(wanted, isForward, this.records, this.scores);
  }

  /** Moves to the next higher rank. Returns false at the end. */
  next(): boolean {
    if (this.#listpack === 0) return this.#entry.next() && this.#readEntry();
    const scoreAt = nextAt(this.#view, this.#listpack, this.#at);
    return this.#moveTo(nextAt(this.#view, this.#listpack, scoreAt));
  }

  /** Like `seek`, for reading scores only. In a large sorted set the member is not read. */
  seekScore(ref: number, rank: number): boolean {
    const isSmall = encodingOf(this.#view, ref) === encodings.listpack;
    return isSmall ? this.seek(ref, rank) : this.enter(ref, rank);
  }

  /** Like `next`, for reading scores only. */
  nextScore(): boolean {
    return this.#listpack === 0 ? this.#entry.next() : this.next();
  }

  /** Moves to the next lower rank. Returns false at the start. */
  previous(): boolean {
    if (this.#listpack === 0) return this.#entry.previous() && this.#readEntry();
    const scoreAt = previousAt(this.#view, this.#listpack, this.#at);
    return this.#moveTo(scoreAt === 0 ? 0 : previousAt(this.#view, this.#listpack, scoreAt));
  }

  score(): number {
    if (this.#listpack === 0) return this.#entry.score();
    const scoreAt = nextAt(this.#view, this.#listpack, this.#at);
    return listpackScore(this.#view, this.#listpack, scoreAt);
  }

  /** Reads the current score into `element` in its stored form. For small sorted sets only. */
  readScore(element: Element): void {
    const scoreAt = nextAt(this.#view, this.#listpack, this.#at);
    read(this.#view, this.#listpack, scoreAt, element);
  }

  /** Returns the current member's record. For large sorted sets only. */
  record(): number {
    return this.#entry.record();
  }

  /** Returns a number that identifies the current member to `recall`. */
  bookmark(): number {
    return this.#listpack === 0 ? this.#entry.record() : this.#at;
  }

  /** Sets `member` to a member of the cursor's sorted set, without moving the cursor. */
  recall(bookmark: number): void {
    if (this.#listpack === 0) readKey(this.#view, bookmark, this.member);
    else read(this.#view, this.#listpack, bookmark, this.member);
  }

  #moveTo(at: number): boolean {
    this.#at = at;
    if (at === 0) return false;
    read(this.#view, this.#listpack, at, this.member);
    return true;
  }

  #readEntry(): boolean {
    readKey(this.#view, this.#entry.record(), this.member);
    return true;
  }
}

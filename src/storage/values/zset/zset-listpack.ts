/**
 * Small sorted sets: a sorted listpack of member-score pairs (zset-member.ts).
 *
 * Methods take the listpack's reference as `root`. A modification can move the listpack, so methods
 * that modify it return the new reference. Search results are stored in fields: `find` sets `at`
 * and `score`, and range queries set `first` and `end`.
 */
import { compareBytes } from '../../../common/base/bytes.ts';
import { doubleBytesMax, hiOf, loOf, writeDouble } from '../../../common/base/number.ts';
import type { Arena } from '../../memory/arena.ts';
import { Element } from '../../structures/element.ts';
import {
  byteLength,
  count,
  emptyBytes,
  find,
  firstAt,
  lastAt,
  nextAt,
  previousAt,
  read,
} from '../../structures/listpack.ts';
import { Listpacks, roomBytesMax } from '../../structures/listpack-editor.ts';
import { isStoredAsInteger, listpackScore } from './zset-member.ts';
import type { LexRange, ScoreRange } from './zset-range.ts';

export class ZsetListpacks {
  /** Position (0 if not found) and score of the member that `find` looked up. */
  at = 0;
  score = 0;
  /** Ranks [first, end) of the last range query. */
  first = 0;
  end = 0;
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #member = new Element();
  readonly #text = new Uint8Array(doubleBytesMax);

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#listpacks = new Listpacks(arena);
  }

  /** Creates an empty listpack with space for `capacity` bytes. */
  create(capacity: number): number {
    return this.#listpacks.create(capacity);
  }

  /**
   * Creates an empty listpack with space for `pairs` member-score pairs. `bounds` holds a start and
   * an end offset into `bytes` for each argument. The members are every second argument, starting
   * at index `first`.
   */
  createFor(
    pairs: number,
    scores: Float64Array,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
  ): number {
    let room = emptyBytes;
    for (let i = 0; i < pairs && room < roomBytesMax; i++) {
      const member = 2 * (first + 2 * i);
      room += this.#scoreBytes(scores[i]);
      room += this.#listpacks.entryBytesFor(bytes, bounds[member], bounds[member + 1]);
    }
    return this.#listpacks.create(Math.min(room, roomBytesMax));
  }

  #scoreBytes(score: number): number {
    if (isStoredAsInteger(score)) return this.#listpacks.integerEntryBytes(score);
    return this.#listpacks.entryBytesFor(this.#text, 0, writeDouble(score, this.#text, 0));
  }

  copy(root: number): number {
    return this.#listpacks.copy(root);
  }

  length(root: number): number {
    return count(this.#arena, root) >>> 1;
  }

  /** Returns true if bytes[start, end) is a member, and sets `at` and `score`. */
  find(root: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    this.at = find(arena, root, firstAt(arena, root), bytes, start, end, 1);
    if (this.at === 0) return false;
    this.score = listpackScore(arena, root, nextAt(arena, root, this.at));
    return true;
  }

  /** The rank of the member that `find` found. */
  rank(root: number): number {
    const arena = this.#arena;
    let rank = 0;
    for (let at = firstAt(arena, root); at !== this.at; rank++) {
      at = nextAt(arena, root, nextAt(arena, root, at));
    }
    return rank;
  }

  /** Sets `first` and `end` to the ranks whose scores are within the range. */
  rangeByScore(root: number, range: ScoreRange): void {
    const arena = this.#arena;
    this.first = 0;
    this.end = 0;
    let at = firstAt(arena, root);
    for (let rank = 0; at !== 0; rank++) {
      const scoreAt = nextAt(arena, root, at);
      const score = listpackScore(arena, root, scoreAt);
      if (!range.isToMax(score)) return;
      if (!range.isFromMin(score)) this.first = rank + 1;
      this.end = rank + 1;
      at = nextAt(arena, root, scoreAt);
    }
  }

  /**
   * Sets `first` and `end` to the ranks whose members are within the range. As in Redis, the scan
   * starts from the end if `isReverse` is set. The direction affects the result if the members do
   * not all have the same score.
   */
  rangeByLex(root: number, range: LexRange, isReverse: boolean): void {
    this.first = 0;
    this.end = 0;
    if (!this.#isInLexRange(root, range)) return;
    if (isReverse) this.#walkLexReverse(root, range);
    else this.#walkLex(root, range);
  }

  /** Returns true unless all members are below the range or all are above it. */
  #isInLexRange(root: number, range: LexRange): boolean {
    const arena = this.#arena;
    const last = lastAt(arena, root);
    if (last === 0) return false;
    return (
      this.#isFromMin(root, previousAt(arena, root, last), range) &&
      this.#isToMax(root, firstAt(arena, root), range)
    );
  }

  #walkLex(root: number, range: LexRange): void {
    const arena = this.#arena;
    let at = firstAt(arena, root);
    let rank = 0;
    for (; at !== 0 && !this.#isFromMin(root, at, range); rank++) {
      at = nextAt(arena, root, nextAt(arena, root, at));
    }
    this.first = rank;
    for (; at !== 0 && this.#isToMax(root, at, range); rank++) {
      at = nextAt(arena, root, nextAt(arena, root, at));
    }
    this.end = rank;
  }

  #walkLexReverse(root: number, range: LexRange): void {
    const arena = this.#arena;
    let at = previousAt(arena, root, lastAt(arena, root));
    let rank = count(arena, root) >>> 1;
    for (; at !== 0 && !this.#isToMax(root, at, range); rank--) at = this.#pairBefore(root, at);
    this.end = rank;
    for (; at !== 0 && this.#isFromMin(root, at, range); rank--) at = this.#pairBefore(root, at);
    this.first = rank;
  }

  #pairBefore(root: number, at: number): number {
    const scoreAt = previousAt(this.#arena, root, at);
    return scoreAt === 0 ? 0 : previousAt(this.#arena, root, scoreAt);
  }

  #isFromMin(root: number, at: number, range: LexRange): boolean {
    const member = this.#member;
    read(this.#arena, root, at, member);
    return range.isFromMin(member.bytes, member.start, member.end);
  }

  #isToMax(root: number, at: number, range: LexRange): boolean {
    const member = this.#member;
    read(this.#arena, root, at, member);
    return range.isToMax(member.bytes, member.start, member.end);
  }

  /** Inserts a pair in sort order. `bytes` must not point into this listpack's own memory. */
  insert(root: number, score: number, bytes: Uint8Array, start: number, end: number): number {
    const at = this.#insertionIndex(root, score, bytes, start, end);
    const scored = this.#insertScore(root, at, score);
    return this.#listpacks.insertBefore(scored, at, bytes, start, end);
  }

  /** Appends a pair that sorts last. */
  append(root: number, score: number, bytes: Uint8Array, start: number, end: number): number {
    const at = byteLength(this.#arena, root) - 1;
    const scored = this.#insertScore(root, at, score);
    return this.#listpacks.insertBefore(scored, at, bytes, start, end);
  }

  /** Removes the member that `find` found. */
  removeFound(root: number): number {
    return this.#listpacks.removeMany(root, this.at, 2);
  }

  /** Removes `members` members, starting at `rank`. */
  removeRange(root: number, rank: number, members: number): number {
    return this.#listpacks.removeRange(root, 2 * rank, 2 * members);
  }

  /** Returns the insertion point for a pair: the position of a member or of the terminator. */
  #insertionIndex(
    root: number,
    score: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    const arena = this.#arena;
    const terminatorAt = byteLength(arena, root) - 1;
    const last = lastAt(arena, root);
    if (last === 0 || listpackScore(arena, root, last) < score) return terminatorAt;
    const member = this.#member;
    for (let at = firstAt(arena, root); at !== 0;) {
      const scoreAt = nextAt(arena, root, at);
      const own = listpackScore(arena, root, scoreAt);
      if (own > score) return at;
      if (own === score) {
        read(arena, root, at, member);
        if (compareBytes(member.bytes, member.start, member.end, bytes, start, end) > 0) return at;
      }
      at = nextAt(arena, root, scoreAt);
    }
    return terminatorAt;
  }

  #insertScore(root: number, at: number, score: number): number {
    if (isStoredAsInteger(score)) {
      return this.#listpacks.insertInt64(root, at, loOf(score), hiOf(score));
    }
    const end = writeDouble(score, this.#text, 0);
    return this.#listpacks.insertBefore(root, at, this.#text, 0, end);
  }
}

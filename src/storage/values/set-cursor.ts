/**
 * A reusable cursor over the members of a set in any encoding, in live memory or in a snapshot (any
 * `View`). It iterates in intset, listpack or hash table order. If the constructor is given a
 * `host`, it skips the members that expire before `host.hidesBefore` (timed-fields.ts).
 *
 *   cursor.begin(ref);
 *   while (cursor.next()) … cursor.member …
 *
 * (1) The set must not change during iteration. The bytes of `member` are valid only until the
 *     cursor moves or data memory is allocated, freed or written.
 */
import type { View } from '../memory/view.ts';
import { Element } from '../structures/element.ts';
import type { Hasher } from '../structures/hasher.ts';
import { count as integerCount, read as readInteger } from '../structures/intset.ts';
import { firstAt, read, readOne } from '../structures/listpack.ts';
import { readKey } from '../structures/record.ts';
import { TableWalk } from '../structures/table-walk.ts';
import { fieldTime } from './fields.ts';
import { fieldsOf } from './timed-root.ts';
import { type Encoding, encodingOf, encodings, rootOf } from './value.ts';
import type { ValueHost } from './value-host.ts';

export class SetCursor {
  readonly member = new Element();
  /**
   * Location of the current member: a listpack position, an intset index, or the member's record
   * (memory block) in a hash table.
   */
  place = 0;
  readonly #view: View;
  readonly #walk: TableWalk;
  #encoding: Encoding = encodings.intset;
  #root = 0;
  /** Position or index of the next member. */
  #next = 0;
  #count = 0;
  readonly #host: Pick<ValueHost, 'hidesBefore'> | undefined;
  /** Members of a table that expire before this time are skipped; 0 skips none. */
  #hidesBefore = 0;
  /** True if `#walk` returned the current member. */
  #isWalked = false;

  constructor(view: View, host?: Pick<ValueHost, 'hidesBefore'>) {
    this.#host = host;
    this.#view = view;
    this.#walk = new TableWalk(view);
  }

  begin(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    this.#root = root;
    this.#isWalked = false;
    this.#encoding = encodingOf(view, ref);
    if (this.#encoding === encodings.listpack) {
      this.#next = firstAt(view, root);
    } else if (this.#encoding === encodings.intset) {
      this.#next = 0;
      this.#count = integerCount(view, root);
    } else {
      const isTimed = this.#encoding === encodings.timedTable;
      this.#hidesBefore = isTimed ? (this.#host?.hidesBefore ?? 0) : 0;
      this.#walk.begin(fieldsOf(view, ref));
    }
  }

  /** The member's expiry time in Unix milliseconds, or -1 if it has no TTL. */
  get time(): number {
    return this.#encoding === encodings.timedTable ? fieldTime(this.#view, this.place) : -1;
  }

  /** Returns the member's hash, which an iteration over a table need not compute. */
  hash(hasher: Hasher): number {
    const { bytes, end, start } = this.member;
    return this.#isWalked ? this.#walk.hash : hasher.hash(bytes, start, end);
  }

  /** Advances to the next member. Returns false at the end. */
  next(): boolean {
    const place = this.#next;
    if (this.#encoding === encodings.listpack) {
      if (place === 0) return false;
      this.place = place;
      this.#next = readOne(this.#view, this.#root, place, this.member);
      return true;
    }
    if (this.#encoding === encodings.intset) {
      if (place === this.#count) return false;
      this.place = place;
      this.#next = place + 1;
      readInteger(this.#view, this.#root, place, this.member);
      return true;
    }
    let record = this.#walk.next();
    if (this.#hidesBefore !== 0) {
      while (record !== 0 && this.#isHidden(record)) record = this.#walk.next();
    }
    if (record === 0) return false;
    this.place = record;
    this.atRecord(record);
    this.#isWalked = true;
    return true;
  }

  #isHidden(record: number): boolean {
    const atMs = fieldTime(this.#view, record);
    return atMs >= 0 && atMs < this.#hidesBefore;
  }

  /** Sets `member` to the set member that is stored at `place`, independently of any iteration. */
  at(encoding: Encoding, root: number, place: number): void {
    const view = this.#view;
    this.place = place;
    this.#isWalked = false;
    if (encoding === encodings.listpack) {
      read(view, root, place, this.member);
    } else if (encoding === encodings.intset) {
      readInteger(view, root, place, this.member);
    } else {
      this.atRecord(place);
    }
  }

  /** Points `member` at the member in a hash table record. */
  atRecord(record: number): void {
    this.#isWalked = false;
    readKey(this.#view, record, this.member);
  }
}

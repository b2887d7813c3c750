/**
 * A reusable cursor over the members of a set in any encoding, in live memory or in a snapshot (any
 * `View`). It iterates in intset, listpack or hash table order.
 *
 *   cursor.begin(ref);
 *   while (cursor.next()) … cursor.member …
 *
 * (1) The set must not change during iteration. The bytes of `member` are valid only until the
 *     cursor moves or data memory is allocated, freed or written.
 */
import type { View } from '../memory/view.ts';
import { Element } from '../structures/element.ts';
import { count as integerCount, read as readInteger } from '../structures/intset.ts';
import { firstAt, read, readOne } from '../structures/listpack.ts';
import { readKey } from '../structures/record.ts';
import { TableWalk } from '../structures/table-walk.ts';
import { type Encoding, encodingOf, encodings, rootOf } from './value.ts';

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

  constructor(view: View) {
    this.#view = view;
    this.#walk = new TableWalk(view, undefined);
  }

  begin(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    this.#root = root;
    this.#encoding = encodingOf(view, ref);
    if (this.#encoding === encodings.listpack) {
      this.#next = firstAt(view, root);
    } else if (this.#encoding === encodings.intset) {
      this.#next = 0;
      this.#count = integerCount(view, root);
    } else {
      this.#walk.begin(root);
    }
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
    const record = this.#walk.next();
    if (record === 0) return false;
    this.place = record;
    this.atRecord(record);
    return true;
  }

  /** Sets `member` to the set member that is stored at `place`, independently of any iteration. */
  at(encoding: Encoding, root: number, place: number): void {
    const view = this.#view;
    this.place = place;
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
    readKey(this.#view, record, this.member);
  }
}

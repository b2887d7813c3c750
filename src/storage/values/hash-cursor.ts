/**
 * A reusable cursor over the fields of a hash in any encoding, in live memory or in a snapshot (any
 * `View`). It iterates in listpack or hash table order. It skips hidden fields, which are those
 * that expire before `host.hidesBefore` (timed-fields.ts). `host` is an optional argument of the
 * constructor.
 *
 *   cursor.begin(ref);
 *   while (cursor.next()) … cursor.field, cursor.value …
 *
 * (1) The hash must not change during iteration. The bytes of `field` and `value` are valid only
 *     until the cursor moves or data memory is allocated, freed or written.
 */
import type { View } from '../memory/view.ts';
import { Element } from '../structures/element.ts';
import { firstAt, headerBytes, integerAt, nextAt, readOne } from '../structures/listpack.ts';
import { readKey } from '../structures/record.ts';
import { TableWalk } from '../structures/table-walk.ts';
import { fieldTime, readFieldValue } from './fields.ts';
import { firstValueAt, namesOf } from './form.ts';
import { fieldsOf, hasTimes, isListpack } from './timed-root.ts';
import { encodingOf, encodings } from './value.ts';
import type { ValueHost } from './value-host.ts';

export class HashCursor {
  readonly field = new Element();
  readonly value = new Element();
  /** The record (memory block) of the current field, if the hash is stored as a hash table. */
  record = 0;
  readonly #view: View;
  readonly #host: Pick<ValueHost, 'hidesBefore'> | undefined;
  readonly #walk: TableWalk;
  /**
   * `#isTimed` is true if the hash has field TTLs. `#atMs` is the expiry time of the current field
   * in a listpack.
   */
  #isTimed = false;
  #atMs = -1;
  /** Fields that expire before this time are skipped; 0 skips none. */
  #hidesBefore = 0;
  #isSmall = false;
  #root = 0;
  /**
   * Listpack position of the next field, or 0 after the last field. If the listpack holds only
   * values (see `#names`), this is the position of the next value.
   */
  #at = 0;
  /**
   * If the hash shares its field names with other hashes (form.ts), these are the listpack of names
   * and the position of the next name. Otherwise `#names` is 0.
   */
  #names = 0;
  #nameAt = 0;

  constructor(view: View, host?: Pick<ValueHost, 'hidesBefore'>) {
    this.#view = view;
    this.#host = host;
    this.#walk = new TableWalk(view);
  }

  begin(ref: number): void {
    const view = this.#view;
    this.#isSmall = isListpack(view, ref);
    this.#isTimed = hasTimes(view, ref);
    this.#hidesBefore = this.#isTimed ? (this.#host?.hidesBefore ?? 0) : 0;
    this.#atMs = -1;
    this.#root = fieldsOf(view, ref);
    this.#names = 0;
    if (encodingOf(view, ref) === encodings.form) this.#beginForm();
    else if (this.#isSmall) this.#at = firstAt(view, this.#root);
    else this.#walk.begin(this.#root);
  }

  #beginForm(): void {
    this.#names = namesOf(this.#view, this.#root);
    this.#nameAt = headerBytes;
    this.#at = firstValueAt;
  }

  /** The field's expiry time in Unix milliseconds, or -1 if it has no TTL. */
  get time(): number {
    return this.#isSmall ? this.#atMs : fieldTime(this.#view, this.record);
  }

  /** Advances to the next field. Returns false at the end. */
  next(): boolean {
    if (this.#isSmall) {
      if (this.#isTimed) return this.#nextTimed();
      if (this.#at === 0) return false;
      if (this.#names === 0) {
        this.#at = this.atPair(this.#root, this.#at);
      } else {
        this.#nameAt = readOne(this.#view, this.#names, this.#nameAt, this.field);
        this.#at = readOne(this.#view, this.#root, this.#at, this.value);
      }
      return true;
    }
    let record = this.#walk.next();
    if (this.#hidesBefore !== 0) {
      while (record !== 0 && this.#isHidden(record)) record = this.#walk.next();
    }
    if (record === 0) return false;
    this.atRecord(record);
    return true;
  }

  #nextTimed(): boolean {
    const view = this.#view;
    while (this.#at !== 0) {
      const timeAt = this.atPair(this.#root, this.#at);
      const atMs = integerAt(view, this.#root, timeAt);
      this.#at = nextAt(view, this.#root, timeAt);
      this.#atMs = atMs === 0 ? -1 : atMs;
      if (atMs === 0 || atMs >= this.#hidesBefore) return true;
    }
    return false;
  }

  #isHidden(record: number): boolean {
    const atMs = fieldTime(this.#view, record);
    return atMs >= 0 && atMs < this.#hidesBefore;
  }

  /** Points `field` and `value` at the listpack pair at `at`. Returns the next position. */
  atPair(root: number, at: number): number {
    const valueAt = readOne(this.#view, root, at, this.field);
    return readOne(this.#view, root, valueAt, this.value);
  }

  /** Points `field` and `value` at the name and value in a hash table record. */
  atRecord(record: number): void {
    this.record = record;
    readKey(this.#view, record, this.field);
    readFieldValue(this.#view, record, this.value);
  }
}

/**
 * A reusable cursor over the fields of a hash in any encoding and on any View. It iterates in
 * listpack or table order and skips fields hidden by `hidesBefore` (timed-fields.ts).
 *
 *   cursor.begin(ref);
 *   while (cursor.next()) … cursor.field, cursor.value …
 *
 * (1) The hash must not change during iteration. The usual lifetime of an `Element` applies.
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
  /** The field's record, if the hash is a table. */
  record = 0;
  readonly #view: View;
  readonly #host: Pick<ValueHost, 'hidesBefore'> | undefined;
  readonly #walk: TableWalk;
  /** Whether the hash has field TTLs, and the expiry time of the current listpack field. */
  #isTimed = false;
  #atMs = -1;
  /** Fields that expire before this time are skipped; 0 skips none. */
  #hidesBefore = 0;
  #isSmall = false;
  #root = 0;
  /** Position of the next field in the listpack, or of the next value; 0 after the last. */
  #at = 0;
  /** For a hash that uses a form: its names and the position of the next one. Otherwise 0. */
  #names = 0;
  #nameAt = 0;

  constructor(view: View, host?: Pick<ValueHost, 'hidesBefore'>) {
    this.#view = view;
    this.#host = host;
    this.#walk = new TableWalk(view, undefined);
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

  /** Positions both elements on the listpack pair at `at`. Returns the next position. */
  atPair(root: number, at: number): number {
    const valueAt = readOne(this.#view, root, at, this.field);
    return readOne(this.#view, root, valueAt, this.value);
  }

  /** Positions both elements on a record of a table. */
  atRecord(record: number): void {
    this.record = record;
    readKey(this.#view, record, this.field);
    readFieldValue(this.#view, record, this.value);
  }
}

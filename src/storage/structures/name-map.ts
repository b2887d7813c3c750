/**
 * A hash map for millions of names that are not part of the data set. It lives in typed arrays,
 * outside both the arena and the JavaScript heap. An entry is identified by an integer *scope*,
 * such as a database, and a name. Its value is a fixed number of 32-bit fields.
 *
 * (1) An entry keeps its number until it is removed. Numbers start at 1, and 0 means no entry. If
 *     nothing was removed, the entries are numbered 1 to `size` in order of insertion.
 * (2) Names are appended to one buffer. When it is full, the names in use move to a new one.
 */
import { bytesEqual, copyBytes } from '../../common/base/bytes.ts';
import { Hasher } from './hasher.ts';
import { IntRows, newBuffer } from './int-rows.ts';

const hashColumn = 0;
/** The next entry in the same bucket, or in the free list. */
const nextColumn = 1;
const scopeColumn = 2;
const startColumn = 3;
const endColumn = 4;
/** The order of insertion is a circular list through row 0. */
const olderColumn = 5;
const newerColumn = 6;
const ownColumns = 7;
const nameBytesMin = 1024;

export class NameMap {
  size = 0;
  /** Holds each entry's name between `startOf` and `endOf`, until the next `add`. */
  names: Uint8Array = new Uint8Array(0);
  readonly #hasher = new Hasher(0, 0);
  readonly #fields: number;
  readonly #rows: IntRows;
  #buckets: Int32Array = new Int32Array(16);
  #free = 0;
  #namesEnd = 0;
  #nameBytes = 0;

  /** The map keeps the secret key that `hasher` has now. */
  constructor(hasher: Hasher, fields: number) {
    this.#hasher.restore(hasher.save());
    this.#fields = fields;
    this.#rows = new IntRows(ownColumns + fields);
  }

  /** The size of the entries, with one bucket each. Spare capacity is not included. */
  get usedBytes(): number {
    return this.#nameBytes + 4 * (ownColumns + this.#fields + 1) * this.size;
  }

  get oldest(): number {
    return this.size === 0 ? 0 : this.#rows.get(0, newerColumn);
  }

  find(scope: number, bytes: Uint8Array, start: number, end: number): number {
    if (this.size === 0) return 0;
    const rows = this.#rows;
    const hash = this.#hash(scope, bytes, start, end);
    let entry = this.#buckets[hash & (this.#buckets.length - 1)];
    for (; entry !== 0; entry = rows.get(entry, nextColumn)) {
      if (rows.get(entry, hashColumn) !== hash || this.scopeOf(entry) !== scope) continue;
      if (bytesEqual(bytes, start, end, this.names, this.startOf(entry), this.endOf(entry))) break;
    }
    return entry;
  }

  /**
   * Adds an entry that does not exist yet, with all fields 0. If memory is short, throws
   * `AllocationRefused` and adds nothing.
   */
  add(scope: number, bytes: Uint8Array, start: number, end: number): number {
    const rows = this.#rows;
    if (rows.length === 0) rows.add();
    if (this.#namesEnd + end - start > this.names.length) this.#moveNames(end - start);
    if (this.size === this.#buckets.length) this.#rehash();
    const entry = this.#free === 0 ? rows.add() : this.#free;
    this.#free = rows.get(entry, nextColumn);
    rows.set(entry, hashColumn, this.#hash(scope, bytes, start, end));
    rows.set(entry, scopeColumn, scope);
    for (let field = 0; field < this.#fields; field++) this.set(entry, field, 0);
    this.#storeName(entry, bytes, start, end);
    this.#addToBucket(entry);
    this.#link(rows.get(0, olderColumn), entry);
    this.#link(entry, 0);
    this.#nameBytes += end - start;
    this.size++;
    return entry;
  }

  remove(entry: number): void {
    const rows = this.#rows;
    const bucket = rows.get(entry, hashColumn) & (this.#buckets.length - 1);
    let before = this.#buckets[bucket];
    if (before === entry) {
      this.#buckets[bucket] = rows.get(entry, nextColumn);
    } else {
      while (rows.get(before, nextColumn) !== entry) before = rows.get(before, nextColumn);
      rows.set(before, nextColumn, rows.get(entry, nextColumn));
    }
    this.#link(rows.get(entry, olderColumn), rows.get(entry, newerColumn));
    rows.set(entry, nextColumn, this.#free);
    this.#free = entry;
    this.#nameBytes -= this.endOf(entry) - this.startOf(entry);
    this.size--;
  }

  get(entry: number, field: number): number {
    return this.#rows.get(entry, ownColumns + field);
  }

  set(entry: number, field: number, value: number): void {
    this.#rows.set(entry, ownColumns + field, value);
  }

  scopeOf(entry: number): number {
    return this.#rows.get(entry, scopeColumn);
  }

  startOf(entry: number): number {
    return this.#rows.get(entry, startColumn);
  }

  endOf(entry: number): number {
    return this.#rows.get(entry, endColumn);
  }

  #hash(scope: number, bytes: Uint8Array, start: number, end: number): number {
    return (this.#hasher.hash(bytes, start, end) + scope) | 0;
  }

  #link(older: number, newer: number): void {
    this.#rows.set(older, newerColumn, newer);
    this.#rows.set(newer, olderColumn, older);
  }

  #addToBucket(entry: number): void {
    const bucket = this.#rows.get(entry, hashColumn) & (this.#buckets.length - 1);
    this.#rows.set(entry, nextColumn, this.#buckets[bucket]);
    this.#buckets[bucket] = entry;
  }

  #storeName(entry: number, bytes: Uint8Array, start: number, end: number): void {
    copyBytes(bytes, start, end, this.names, this.#namesEnd);
    this.#rows.set(entry, startColumn, this.#namesEnd);
    this.#namesEnd += end - start;
    this.#rows.set(entry, endColumn, this.#namesEnd);
  }

  #rehash(): void {
    this.#buckets = new Int32Array(newBuffer(2 * this.#buckets.byteLength));
    for (let entry = this.oldest; entry !== 0; entry = this.#rows.get(entry, newerColumn)) {
      this.#addToBucket(entry);
    }
  }

  #moveNames(moreBytes: number): void {
    const old = this.names;
    this.names = new Uint8Array(newBuffer(nameBytesMin + 2 * this.#nameBytes + moreBytes));
    this.#namesEnd = 0;
    for (let entry = this.oldest; entry !== 0; entry = this.#rows.get(entry, newerColumn)) {
      this.#storeName(entry, old, this.startOf(entry), this.endOf(entry));
    }
  }
}

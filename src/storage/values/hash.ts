/**
 * Hashes. A small hash is a listpack of field-value pairs in insertion order. A large hash is a
 * hash table ("table") of field records (fields.ts). Each of the two has a "timed" encoding for
 * hashes with field TTLs (timed-root.ts). Small hashes with the same fields can share one list of
 * field names, called a form (form.ts).
 *
 * `ref` is always the key's record, the memory block that stores the key. The record holds the
 * encoding and points to the root, the hash's top-level block. Methods may change the root and the
 * encoding, but never move the record.
 *
 * (1) A listpack holds at most `maxListpackEntries` fields, and no field or value longer than
 *     `maxListpackValueBytes`. A write that exceeds a limit converts the hash to a table. Changing
 *     the limits does not affect a hash until it is modified.
 * (2) A table is never converted back to a listpack.
 * (3) Input bytes may be in the arena (the memory that holds all data), but must not be part of the
 *     hash that is being modified.
 */
import type { Prng } from '../../common/base/prng.ts';
import type { Arena } from '../memory/arena.ts';
import type { ByteList } from '../structures/byte-list.ts';
import { Element } from '../structures/element.ts';
import type { Hasher } from '../structures/hasher.ts';
import {
  byteLength,
  emptyBytes,
  count as entryCount,
  find,
  firstAt,
  nextAt,
  read,
  seek,
} from '../structures/listpack.ts';
import { Listpacks } from '../structures/listpack-editor.ts';
import type { Tables } from '../structures/table.ts';
import { Fields, fieldTime, readFieldValue } from './fields.ts';
import { FilledForms } from './filled-form.ts';
import { countFilled } from './form.ts';
import { HashCursor } from './hash-cursor.ts';
import { countTimed, TimedFields } from './timed-fields.ts';
import { TimedListpacks } from './timed-listpack.ts';
import {
  fieldsOf,
  hasTimes,
  indexedAt,
  isListpack,
  leaveRoot,
  notIndexed,
  setIndexedAt,
} from './timed-root.ts';
import { encodingOf, encodings, rootOf, setEncoding, setRoot } from './value.ts';
import type { ValueHost } from './value-host.ts';
import { WholeHashes } from './whole-hashes.ts';

/** A listpack larger than this is converted to a table regardless of the configured limits. */
const listpackBytesMax = 128 * 1024 * 1024;
/**
 * A hash that is built field by field looks for a form when it reaches this many fields, and again
 * each time its field count doubles.
 */
const formFieldsMin = 8;
/** After `random` has drawn this many hidden (expired) fields, it falls back to iteration. */
const randomTriesMax = 100;

/** Results of `timeOf` for a field without a TTL and for a missing field. */
export const noTime = -1;
export const noField = -2;

export class Hashes {
  /** `hash-max-listpack-entries`. */
  maxListpackEntries = 128;
  /** `hash-max-listpack-value`, in bytes. */
  maxListpackValueBytes = 64;
  /** The result of `get`. */
  readonly value = new Element();
  /** Editor for small hashes that use a form. */
  readonly forms: FilledForms;
  /** Cursor for callers. The `random` method moves it to the field that it picks. */
  readonly cursor: HashCursor;
  readonly #host: ValueHost;
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #listpacks: Listpacks;
  readonly #fields: Fields;
  /** Editors for large and small hashes with field TTLs. */
  readonly #timed: TimedFields;
  readonly #timedSmall: TimedListpacks;
  /** Cursor for internal use, because a caller may be iterating with `cursor`. */
  readonly #inner: HashCursor;
  readonly #whole: WholeHashes;

  constructor(host: ValueHost) {
    const { arena, hasher, tables } = host;
    this.#host = host;
    this.#arena = arena;
    this.#tables = tables;
    this.#hasher = hasher;
    this.#listpacks = new Listpacks(arena);
    this.#fields = new Fields(arena);
    this.#timed = new TimedFields(host, this.#fields);
    this.#timedSmall = new TimedListpacks(host, this.#listpacks);
    this.forms = new FilledForms(arena, this.#listpacks);
    this.cursor = new HashCursor(arena, host);
    this.#inner = new HashCursor(arena);
    this.#whole = new WholeHashes(host, {
      listpacks: this.#listpacks,
      forms: this.forms,
      fields: this.#fields,
      timed: this.#timed,
      timedSmall: this.#timedSmall,
    });
  }

  // Creation.

  /** Creates an empty listpack hash and returns its root. */
  create(): number {
    return this.#listpacks.create(emptyBytes);
  }

  /**
   * Like `create`, but reserves space for the strings numbered [first, last). String i is
   * bytes[bounds[2 * i], bounds[2 * i + 1]).
   */
  createFor(bytes: Uint8Array, bounds: Int32Array, first: number, last: number): number {
    return this.#listpacks.createFor(bytes, bounds, first, last);
  }

  /**
   * Creates a hash with the `form` encoding from these name-value pairs. Returns its root, or 0 if
   * no form matches.
   */
  createFilled(bytes: Uint8Array, bounds: Int32Array, first: number, last: number): number {
    if (last - first < 4 || (last - first) >>> 1 > this.maxListpackEntries) return 0;
    for (let i = first; i < last; i++) {
      if (bounds[2 * i + 1] - bounds[2 * i] > this.maxListpackValueBytes) return 0;
    }
    return this.forms.create(bytes, bounds, first, last);
  }

  /** Called after a single field was added. Occasionally looks for a matching form. */
  grew(ref: number): void {
    if (encodingOf(this.#arena, ref) !== encodings.listpack) return;
    const fields = this.count(ref);
    if (fields >= formFieldsMin && (fields & (fields - 1)) === 0) this.forms.settle(ref);
  }

  /** Converts a hash that uses a form to a plain listpack. */
  spread(ref: number): void {
    if (encodingOf(this.#arena, ref) === encodings.form) this.forms.spread(ref);
  }

  /**
   * Converts the hash to a table in advance if the strings numbered [first, last) will not fit in a
   * listpack. See `createFor` for `bounds`.
   */
  prepare(ref: number, bounds: Int32Array, first: number, last: number): void {
    if (!isListpack(this.#arena, ref)) return;
    let isTooMuch = (last - first) >>> 1 > this.maxListpackEntries;
    let length = byteLength(this.#arena, fieldsOf(this.#arena, ref));
    for (let i = first; i < last && !isTooMuch; i++) {
      const added = bounds[2 * i + 1] - bounds[2 * i];
      length += added;
      isTooMuch = added > this.maxListpackValueBytes || length > listpackBytesMax;
    }
    if (isTooMuch) this.convert(ref);
  }

  // Reading.

  /**
   * Returns the number of fields, including hidden ones: those that have expired but are not
   * deleted yet (timed-fields.ts).
   */
  count(ref: number): number {
    if (encodingOf(this.#arena, ref) === encodings.listpack) {
      return entryCount(this.#arena, rootOf(this.#arena, ref)) >>> 1;
    }
    if (encodingOf(this.#arena, ref) === encodings.form) {
      return countFilled(this.#arena, rootOf(this.#arena, ref));
    }
    return hasTimes(this.#arena, ref)
      ? countTimed(this.#arena, ref)
      : this.#tables.count(rootOf(this.#arena, ref));
  }

  /** Returns the number of fields that are not hidden, which are those that `cursor` visits. */
  visible(ref: number): number {
    const hidesBefore = this.#host.hidesBefore ?? 0;
    const hasHidden = hidesBefore > 0 && hasTimes(this.#arena, ref);
    return this.count(ref) - (hasHidden ? this.#timesOf(ref).countBefore(ref, hidesBefore) : 0);
  }

  /** Points `this.value` at the field's value. Returns false if the field does not exist. */
  get(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.listpack) {
      const at = find(arena, root, firstAt(arena, root), bytes, start, end, 1);
      if (at === 0) return false;
      read(arena, root, nextAt(arena, root, at), this.value);
      return true;
    }
    if (encodingOf(arena, ref) === encodings.form) {
      return this.forms.get(root, bytes, start, end, this.value);
    }
    if (encodingOf(arena, ref) === encodings.timedListpack) {
      const at = this.#timedSmall.find(ref, bytes, start, end);
      if (at !== 0) this.#timedSmall.readValue(ref, at, this.value);
      return at !== 0;
    }
    const record = this.#recordOf(ref, bytes, start, end);
    if (record === 0) return false;
    readFieldValue(this.#arena, record, this.value);
    return true;
  }

  has(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.listpack) {
      return find(arena, root, firstAt(arena, root), bytes, start, end, 1) !== 0;
    }
    if (encodingOf(arena, ref) === encodings.form) {
      return this.forms.find(root, bytes, start, end) !== 0;
    }
    if (encodingOf(arena, ref) === encodings.timedListpack) {
      return this.#timedSmall.find(ref, bytes, start, end) !== 0;
    }
    return this.#recordOf(ref, bytes, start, end) !== 0;
  }

  /**
   * Positions the cursor on a uniformly random field. If the hash is a table, the returned number
   * identifies that field. At least one field must be visible.
   */
  random(ref: number, prng: Prng): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.listpack) {
      const at = seek(arena, root, 2 * prng.below(this.count(ref)));
      this.cursor.atPair(root, at);
      return at;
    }
    if (encodingOf(arena, ref) === encodings.form) {
      const index = prng.below(this.count(ref));
      this.cursor.begin(ref);
      for (let left = index; left >= 0; left--) this.cursor.next();
      return index;
    }
    if (hasTimes(arena, ref)) return this.#randomOfTimed(ref, prng);
    const record = this.#tables.random(root, prng);
    this.cursor.atRecord(record);
    return record;
  }

  #randomOfTimed(ref: number, prng: Prng): number {
    const { cursor } = this;
    const tries = isListpack(this.#arena, ref) ? 0 : randomTriesMax;
    for (let i = 0; i < tries; i++) {
      const record = this.#tables.random(fieldsOf(this.#arena, ref), prng);
      if (this.#timed.isHidden(record)) continue;
      cursor.atRecord(record);
      return record;
    }
    // The hash is small or nearly all fields are hidden, so iterate over the visible ones.
    let left = prng.below(this.visible(ref));
    cursor.begin(ref);
    while (cursor.next() && left > 0) left--;
    return cursor.record;
  }

  /** Returns true if a field record in a table is hidden from readers because it has expired. */
  isHidden(record: number): boolean {
    return this.#timed.isHidden(record);
  }

  /**
   * Returns a field's expiry time in Unix milliseconds, `noTime` if it has no TTL, or `noField` if
   * it does not exist.
   */
  timeOf(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const encoding = encodingOf(this.#arena, ref);
    if (encoding === encodings.listpack || encoding === encodings.form) {
      return this.has(ref, bytes, start, end) ? noTime : noField;
    }
    if (encodingOf(this.#arena, ref) === encodings.timedListpack) {
      const at = this.#timedSmall.find(ref, bytes, start, end);
      return at === 0 ? noField : this.#timedSmall.timeOf(ref, at);
    }
    const record = this.#recordOf(ref, bytes, start, end);
    return record === 0 ? noField : fieldTime(this.#arena, record);
  }

  // Modification.

  /**
   * Sets the field bytes[start, end) to value[from, to). Removes its TTL unless `keepsTime` is set.
   * Returns true if the field is new.
   */
  set(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    keepsTime = false,
  ): boolean {
    if (encodingOf(this.#arena, ref) === encodings.form) {
      if (this.#fits(ref, end - start, to - from)) {
        const had = this.forms.set(ref, bytes, start, end, value, from, to);
        if (had >= 0) {
          if (this.count(ref) > this.maxListpackEntries) this.convert(ref);
          return had === 0;
        }
      }
      this.forms.spread(ref);
    }
    if (encodingOf(this.#arena, ref) === encodings.listpack) {
      if (this.#fits(ref, end - start, to - from)) {
        return this.#setSmall(ref, bytes, start, end, value, from, to);
      }
      this.convert(ref);
    } else if (encodingOf(this.#arena, ref) === encodings.timedListpack) {
      if (this.#fits(ref, end - start, to - from)) {
        const atMs = keepsTime ? undefined : 0;
        const isNew = this.#timedSmall.set(ref, bytes, start, end, value, from, to, atMs);
        if (this.count(ref) > this.maxListpackEntries) this.convert(ref);
        return isNew;
      }
      this.convert(ref);
    }
    return this.#setLarge(ref, bytes, start, end, value, from, to, keepsTime);
  }

  /** Returns true if the field existed. The caller must delete a hash that becomes empty. */
  delete(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.form) {
      const at = this.forms.find(rootOf(arena, ref), bytes, start, end);
      if (at === 0) return false;
      if (this.forms.deleteLast(ref, at)) return true;
      this.forms.spread(ref);
    }
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.listpack) {
      const at = find(arena, root, firstAt(arena, root), bytes, start, end, 1);
      if (at === 0) return false;
      this.#setListpack(ref, root, this.#listpacks.removeMany(root, at, 2));
      return true;
    }
    if (encodingOf(arena, ref) === encodings.timedListpack) {
      return this.#timedSmall.delete(ref, bytes, start, end);
    }
    const table = fieldsOf(arena, ref);
    const hash = this.#hasher.hash(bytes, start, end);
    const record = this.#tables.find(table, hash, bytes, start, end);
    if (record === 0) return false;
    this.#tables.remove(table, hash, record);
    if (hasTimes(arena, ref)) this.#timed.free(ref, record);
    else this.#fields.free(record);
    return true;
  }

  /** Like `set` followed by `setTime`. */
  setTimed(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    atMs: number,
  ): boolean {
    const encoding = encodingOf(this.#arena, ref);
    if (encoding === encodings.timedListpack && this.#fits(ref, end - start, to - from)) {
      const isNew = this.#timedSmall.set(ref, bytes, start, end, value, from, to, atMs);
      if (this.count(ref) > this.maxListpackEntries) this.convert(ref);
      return isNew;
    }
    if (encoding === encodings.timedTable) {
      const table = fieldsOf(this.#arena, ref);
      const hash = this.#hasher.hash(bytes, start, end);
      if (this.#tables.find(table, hash, bytes, start, end) === 0) {
        const record = this.#fields.create(bytes, start, end, value, from, to, true);
        this.#tables.insert(table, hash, record);
        this.#timed.setTime(ref, hash, record, atMs);
        return true;
      }
    }
    const isNew = this.set(ref, bytes, start, end, value, from, to);
    this.setTime(ref, bytes, start, end, atMs);
    return isNew;
  }

  /** Sets the expiry time of a field. Returns false if the field does not exist. */
  setTime(ref: number, bytes: Uint8Array, start: number, end: number, atMs: number): boolean {
    if (!hasTimes(this.#arena, ref)) {
      if (!this.has(ref, bytes, start, end)) return false;
      this.spread(ref);
      this.#timesOf(ref).begin(ref);
    }
    if (!isListpack(this.#arena, ref)) return this.#timed.setTimeOf(ref, bytes, start, end, atMs);
    const at = this.#timedSmall.find(ref, bytes, start, end);
    if (at !== 0) this.#timedSmall.setTime(ref, at, atMs);
    return at !== 0;
  }

  /** Removes the field's TTL. Returns true if it had one. */
  clearTime(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (encodingOf(this.#arena, ref) === encodings.timedTable) {
      const record = this.#recordOf(ref, bytes, start, end);
      return record !== 0 && this.#timed.clearTime(ref, record);
    }
    if (this.timeOf(ref, bytes, start, end) < 0) return false;
    this.#timedSmall.setTime(ref, this.#timedSmall.find(ref, bytes, start, end), 0);
    return true;
  }

  /** Call these before and after deleting up to `fields` fields or changing their TTLs. */
  beginBatch(ref: number, fields: number): void {
    this.#timed.beginBatch(ref, fields);
  }

  endBatch(ref: number): void {
    this.#timed.endBatch(ref);
  }

  /** Converts a hash whose last TTL is gone back to its plain encoding. */
  makePlain(ref: number): void {
    this.#timesOf(ref).makePlain(ref);
  }

  /**
   * Deletes up to `most` fields that expire before `beforeMs`, oldest first, and appends their
   * names to `names`. The hash must have a timed encoding.
   */
  deleteOldest(ref: number, beforeMs: number, most: number, names: ByteList): void {
    this.#timesOf(ref).collect(ref, beforeMs, most, names);
    for (const name of names) this.delete(ref, name, 0, name.length);
  }

  /** Converts a small hash to a table. */
  convert(ref: number): void {
    const arena = this.#arena;
    this.spread(ref);
    const small = fieldsOf(arena, ref);
    const root = this.#tables.createFor(this.count(ref));
    const inner = this.#inner;
    const { field, value } = inner;
    const times: { readonly name: Uint8Array; readonly atMs: number }[] = [];
    inner.begin(ref);
    while (inner.next()) {
      this.#add(root, field.bytes, field.start, field.end, value.bytes, value.start, value.end);
      if (inner.time < 0) continue;
      times.push({ name: field.bytes.slice(field.start, field.end), atMs: inner.time });
    }
    const isTimed = hasTimes(arena, ref);
    const indexedMs = isTimed ? indexedAt(arena, ref) : notIndexed;
    if (isTimed) leaveRoot(arena, ref, encodings.listpack);
    arena.free(small);
    setEncoding(arena, ref, encodings.table);
    setRoot(arena, ref, root);
    if (!isTimed) return;
    this.#timed.begin(ref);
    setIndexedAt(arena, ref, indexedMs);
    for (const { atMs, name } of times) this.setTime(ref, name, 0, name.length, atMs);
  }

  // Whole hashes: see whole-hashes.ts.

  copy(ref: number): number {
    return this.#whole.copy(ref);
  }

  bytesUsed(ref: number, samples: number): number {
    return this.#whole.bytesUsed(ref, samples);
  }

  /** Frees all fields and their container. The record's root is invalid afterwards. */
  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  freeSlice(ref: number, items: number): boolean {
    return this.#whole.freeSlice(ref, items);
  }

  // Internals.

  /** Returns the field's record in a table, or 0 if the field is missing or hidden. */
  #recordOf(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const hash = this.#hasher.hash(bytes, start, end);
    const record = this.#tables.find(fieldsOf(arena, ref), hash, bytes, start, end);
    return record !== 0 && hasTimes(arena, ref) && this.#timed.isHidden(record) ? 0 : record;
  }

  /** Returns the TTL editor for the hash's encoding. */
  #timesOf(ref: number): TimedFields | TimedListpacks {
    return isListpack(this.#arena, ref) ? this.#timedSmall : this.#timed;
  }

  /** Returns true if a field and a value of these lengths fit in the listpack. */
  #fits(ref: number, fieldBytes: number, valueBytes: number): boolean {
    if (fieldBytes > this.maxListpackValueBytes || valueBytes > this.maxListpackValueBytes)
      return false;
    const had = byteLength(this.#arena, fieldsOf(this.#arena, ref));
    return had + fieldBytes + valueBytes <= listpackBytesMax;
  }

  #setListpack(ref: number, root: number, moved: number): void {
    if (moved !== root) setRoot(this.#arena, ref, moved);
  }

  #setSmall(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
  ): boolean {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const root = rootOf(arena, ref);
    const at = find(arena, root, firstAt(arena, root), bytes, start, end, 1);
    if (at !== 0) {
      const replaced = listpacks.replace(root, nextAt(arena, root, at), value, from, to);
      this.#setListpack(ref, root, replaced);
    } else if (bytes === value) {
      this.#setListpack(ref, root, listpacks.appendPair(root, bytes, start, end, from, to));
    } else {
      const moved = listpacks.append(root, bytes, start, end);
      this.#setListpack(ref, root, listpacks.append(moved, value, from, to));
    }
    if (this.count(ref) > this.maxListpackEntries) this.convert(ref);
    return at === 0;
  }

  #setLarge(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    keepsTime: boolean,
  ): boolean {
    const root = fieldsOf(this.#arena, ref);
    const hash = this.#hasher.hash(bytes, start, end);
    const record = this.#tables.find(root, hash, bytes, start, end);
    if (record === 0) {
      this.#tables.insert(root, hash, this.#fields.create(bytes, start, end, value, from, to));
      return true;
    }
    if (hasTimes(this.#arena, ref)) {
      this.#timed.overwrite(ref, hash, record, value, from, to, keepsTime);
      return false;
    }
    const moved = this.#fields.setValue(record, value, from, to);
    if (moved !== record) this.#tables.replace(root, hash, record, moved);
    return false;
  }

  #add(
    root: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
  ): void {
    const record = this.#fields.create(bytes, start, end, value, from, to);
    this.#tables.insert(root, this.#hasher.hash(bytes, start, end), record);
  }
}

/**
 * Sets. A set of integers is an intset. A set of a few short members is a listpack in insertion
 * order. Any other set is a hash table ("table") with one record (memory block) per member.
 *
 * `ref` is always the key's record. That record holds the encoding and points to the root, the
 * set's top-level block. Methods may change the root and the encoding, but never move the key's
 * record.
 *
 *   intset ──────non-integer member───────▶ listpack ──too many, too long──▶ table
 *      └───────────────────────────────too many───────────────────────────────▲
 *
 * (1) Limits are checked when a member is added. Changing a limit does not affect a set until a
 *     member is next added to it.
 * (2) A set is never converted back automatically. Only a command that builds a new set from
 *     existing members chooses the encoding again: SINTERSTORE (with `becomeIntset`), or SPOP of
 *     nearly all members.
 * (3) Input bytes may be in the arena (the memory that holds all data), but must not be part of the
 *     set that is being modified.
 * (4) A set with member TTLs is always a table, in the `timedTable` encoding of hashes
 *     (member-times.ts). Its expired members are hidden until they are removed.
 */
import { assert } from '../../common/base/assert.ts';
import {
  hiOf,
  hiOfBigint,
  isInt64,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
} from '../../common/base/number.ts';
import type { Prng } from '../../common/base/prng.ts';
import type { Arena } from '../memory/arena.ts';
import type { Hasher } from '../structures/hasher.ts';
import {
  containsInt64,
  IntSets,
  count as integerCount,
  read as readInteger,
} from '../structures/intset.ts';
import {
  byteLength,
  emptyBytes,
  count as entryCount,
  find,
  firstAt,
  seek,
} from '../structures/listpack.ts';
import { Listpacks } from '../structures/listpack-editor.ts';
import { duplicateRecord, longKeyWords, writeRecordKey } from '../structures/record.ts';
import type { Tables } from '../structures/table.ts';
import { Fields } from './fields.ts';
import { SetCursor } from './set-cursor.ts';
import { TimedFields } from './timed-fields.ts';
import { fieldsOf, hasTimes } from './timed-root.ts';
import {
  type Encoding,
  encodingOf,
  encodings,
  freeingCursor,
  rootOf,
  setEncoding,
  setFreeingCursor,
  setRoot,
} from './value.ts';
import type { ValueHost } from './value-host.ts';

/** A listpack larger than this is converted to a table regardless of the configured limits. */
const listpackBytesMax = 128 * 1024 * 1024;
/** Hard limit on the entries of an intset, regardless of the configuration. */
const intsetEntriesMax = 1 << 24;
/** Maximum size in bytes of an integer entry in a listpack. */
const integerEntryBytesMax = 10;
/** Minimum number of characters in an integer beyond 2^53. */
const unsafeDigitsMin = 16;
/** After `random` has drawn this many hidden members, it falls back to iteration. */
const randomTriesMax = 100;

export class Sets {
  /** `set-max-intset-entries`. */
  maxIntsetEntries = 512;
  /** `set-max-listpack-entries`. */
  maxListpackEntries = 128;
  /** `set-max-listpack-value`, in bytes. */
  maxListpackValueBytes = 64;
  /** Cursor for callers. The `random` method moves it to the member that it picks. */
  readonly cursor: SetCursor;
  /** Editor for the TTLs of members. */
  readonly timed: TimedFields;
  readonly #host: ValueHost;
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #hasher: Hasher;
  readonly #listpacks: Listpacks;
  readonly #intsets: IntSets;
  /** Cursor for internal use, because a caller may be iterating with `cursor`. */
  readonly #inner: SetCursor;
  readonly #freed: number[] = [];
  // The low and high 32 bits of the integer that `#isInteger` last parsed.
  #lo = 0;
  #hi = 0;

  constructor(host: ValueHost) {
    const { arena, hasher, tables } = host;
    this.#host = host;
    this.timed = new TimedFields(host, new Fields(arena));
    this.#arena = arena;
    this.#tables = tables;
    this.#hasher = hasher;
    this.#listpacks = new Listpacks(arena);
    this.#intsets = new IntSets(arena);
    this.cursor = new SetCursor(arena, host);
    this.#inner = new SetCursor(arena);
  }

  // Creation.

  /**
   * Returns the encoding for a new set of about `expected` members, the first of which is
   * bytes[start, end).
   */
  encodingFor(bytes: Uint8Array, start: number, end: number, expected: number): Encoding {
    if (expected <= this.maxIntsetEntries && isInt64(bytes, start, end)) return encodings.intset;
    return expected <= this.maxListpackEntries ? encodings.listpack : encodings.table;
  }

  /** Creates an empty set and returns its root. */
  create(encoding: Encoding): number {
    if (encoding === encodings.intset) return this.#intsets.create();
    if (encoding === encodings.listpack) return this.#listpacks.create(emptyBytes);
    return this.#tables.create();
  }

  /**
   * Like `create`, but a listpack reserves space for the strings numbered [first, last). String i
   * is bytes[bounds[2 * i], bounds[2 * i + 1]).
   */
  createFor(
    encoding: Encoding,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    last: number,
  ): number {
    if (encoding !== encodings.listpack) return this.create(encoding);
    return this.#listpacks.createFor(bytes, bounds, first, last);
  }

  /** Creates a set from a serialized intset that passed `checkIntset`, and returns its root. */
  adoptIntset(bytes: Uint8Array, start: number, end: number): number {
    return this.#intsets.adopt(bytes, start, end);
  }

  /**
   * Converts a small set to a table in advance if `expected` members would exceed the limit of its
   * encoding.
   */
  prepare(ref: number, expected: number): void {
    const encoding = encodingOf(this.#arena, ref);
    if (encoding === encodings.listpack) {
      if (expected > this.maxListpackEntries) this.convert(ref, encodings.table);
    } else if (encoding === encodings.intset) {
      if (expected > this.maxIntsetEntries) this.convert(ref, encodings.table);
    }
  }

  // Reading.

  /** Returns the number of members, including hidden ones. */
  count(ref: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.listpack) return entryCount(arena, root);
    if (encoding === encodings.intset) return integerCount(arena, root);
    return this.#tables.count(encoding === encodings.table ? root : fieldsOf(arena, ref));
  }

  /** Returns the number of members that are not hidden, which are those that `cursor` visits. */
  visible(ref: number): number {
    if (!hasTimes(this.#arena, ref)) return this.count(ref);
    return this.count(ref) - this.timed.countBefore(ref, this.#host.hidesBefore ?? 0);
  }

  /** Returns the record of a member of a table, even if it is hidden, or 0 if there is none. */
  recordOf(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const hash = this.#hasher.hash(bytes, start, end);
    return this.#tables.find(fieldsOf(this.#arena, ref), hash, bytes, start, end);
  }

  has(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.listpack) {
      return find(arena, root, firstAt(arena, root), bytes, start, end, 0) !== 0;
    }
    if (encoding === encodings.intset) {
      return this.#isInteger(bytes, start, end) && containsInt64(arena, root, this.#lo, this.#hi);
    }
    if (encoding === encodings.table) {
      return this.#tables.find(root, this.#hasher.hash(bytes, start, end), bytes, start, end) !== 0;
    }
    const record = this.recordOf(ref, bytes, start, end);
    return record !== 0 && !this.timed.isHidden(record);
  }

  /** Returns true if the member at `cursor`, which comes from another set, is in this set. */
  hasCurrent(ref: number, cursor: SetCursor = this.cursor): boolean {
    const arena = this.#arena;
    const { member } = cursor;
    const { bytes, end, start } = member;
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.table) {
      const hash = cursor.hash(this.#hasher);
      return this.#tables.find(rootOf(arena, ref), hash, bytes, start, end) !== 0;
    }
    if (member.isInteger && encoding === encodings.intset) {
      return containsInt64(arena, rootOf(arena, ref), member.lo, member.hi);
    }
    return this.has(ref, bytes, start, end);
  }

  /** Positions the cursor on a uniformly random member. At least one must be visible. */
  random(ref: number, prng: Prng): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.table) {
      this.cursor.at(encoding, root, this.#tables.random(root, prng));
      return;
    }
    if (encoding === encodings.timedTable) {
      this.#randomOfTimed(ref, prng);
      return;
    }
    const index = prng.below(this.count(ref));
    this.cursor.at(
      encoding,
      root,
      encoding === encodings.intset ? index : seek(arena, root, index),
    );
  }

  #randomOfTimed(ref: number, prng: Prng): void {
    const { cursor } = this;
    const table = fieldsOf(this.#arena, ref);
    for (let i = 0; i < randomTriesMax; i++) {
      const record = this.#tables.random(table, prng);
      if (this.timed.isHidden(record)) continue;
      cursor.at(encodings.timedTable, table, record);
      return;
    }
    let left = prng.below(this.visible(ref));
    cursor.begin(ref);
    while (cursor.next() && left > 0) left--;
  }

  // Modification.

  /** Returns true if the member is new. */
  add(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const encoding = encodingOf(this.#arena, ref);
    if (encoding === encodings.listpack) return this.#addSmall(ref, bytes, start, end);
    if (encoding !== encodings.intset) return this.#addLarge(ref, bytes, start, end);
    if (this.#isInteger(bytes, start, end)) return this.#addInteger(ref);
    if (!this.#integersFit(ref, end - start)) {
      this.convert(ref, encodings.table);
      return this.#addLarge(ref, bytes, start, end);
    }
    this.convert(ref, encodings.listpack);
    const root = rootOf(this.#arena, ref);
    setRoot(this.#arena, ref, this.#listpacks.append(root, bytes, start, end));
    return true;
  }

  /**
   * Adds the member at `cursor`, which comes from another set. Returns true if it is new. If the
   * set becomes a table, it gets room for `expected` members, and `trim` releases the excess.
   */
  addCurrent(ref: number, expected: number): boolean {
    const arena = this.#arena;
    const { member } = this.cursor;
    const { bytes, end, start } = member;
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.table) {
      return this.#addHashed(rootOf(arena, ref), this.cursor.hash(this.#hasher), bytes, start, end);
    }
    this.#lo = member.lo;
    this.#hi = member.hi;
    const isInteger = member.isInteger && encoding === encodings.intset;
    const isNew = isInteger ? this.#addInteger(ref) : this.add(ref, bytes, start, end);
    if (encodingOf(arena, ref) === encodings.table) {
      this.#tables.reserve(rootOf(arena, ref), expected - this.count(ref));
    }
    return isNew;
  }

  trim(ref: number): void {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.table) this.#tables.trim(rootOf(arena, ref));
  }

  /** Returns true if the member existed. The caller must delete a set that becomes empty. */
  remove(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.listpack) {
      const at = find(arena, root, firstAt(arena, root), bytes, start, end, 0);
      if (at === 0) return false;
      setRoot(arena, ref, this.#listpacks.remove(root, at));
      return true;
    }
    if (encoding === encodings.intset) {
      if (!this.#isInteger(bytes, start, end)) return false;
      setRoot(arena, ref, this.#intsets.removeInt64(root, this.#lo, this.#hi));
      return this.#intsets.changed;
    }
    const hash = this.#hasher.hash(bytes, start, end);
    const table = encoding === encodings.table ? root : fieldsOf(arena, ref);
    const record = this.#tables.find(table, hash, bytes, start, end);
    if (record === 0) return false;
    this.#tables.remove(table, hash, record);
    if (encoding === encodings.timedTable) this.timed.free(ref, record);
    else arena.free(record);
    return true;
  }

  /** Removes the member that `random` chose. The set must not have changed since. */
  removeChosen(ref: number): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    const { place } = this.cursor;
    if (encoding === encodings.listpack) {
      setRoot(arena, ref, this.#listpacks.remove(root, place));
    } else if (encoding === encodings.intset) {
      setRoot(arena, ref, this.#intsets.removeAt(root, place));
    } else if (encoding === encodings.timedTable) {
      const { bytes, end, start } = this.cursor.member;
      this.remove(ref, bytes.slice(start, end), 0, end - start);
    } else {
      this.#tables.remove(root, this.#tables.randomHash, place);
      arena.free(place);
    }
  }

  // Whole sets.

  /** Converts an intset to a listpack, or either of them to a table. */
  convert(ref: number, encoding: Encoding): void {
    const arena = this.#arena;
    const isTable = encoding === encodings.table;
    let root = isTable ? this.#tables.createFor(this.count(ref)) : this.create(encoding);
    const inner = this.#inner;
    const { member } = inner;
    inner.begin(ref);
    while (inner.next()) {
      if (encoding === encodings.listpack) {
        root = this.#listpacks.appendInt64(root, member.lo, member.hi);
      } else {
        this.#insert(root, member.bytes, member.start, member.end);
      }
    }
    arena.free(rootOf(arena, ref));
    setEncoding(arena, ref, encoding);
    setRoot(arena, ref, root);
  }

  /** Converts a set that contains only integers to an intset, unless it is too large. */
  becomeIntset(ref: number): void {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.intset) return;
    if (this.count(ref) > this.#intsetEntriesMax()) return;
    let root = this.#intsets.create();
    const inner = this.#inner;
    const { member } = inner;
    inner.begin(ref);
    while (inner.next()) {
      const isInteger = this.#isInteger(member.bytes, member.start, member.end);
      assert(isInteger, 'set: only integers become an intset');
      root = this.#intsets.addInt64(root, this.#lo, this.#hi);
    }
    this.free(ref);
    setEncoding(arena, ref, encodings.intset);
    setRoot(arena, ref, root);
  }

  /** Replaces the set's members by taking over the root of `other`. */
  takeFrom(ref: number, other: number): void {
    const arena = this.#arena;
    this.free(ref);
    setEncoding(arena, ref, encodingOf(arena, other));
    setRoot(arena, ref, rootOf(arena, other));
  }

  /** Returns the root of a copy with the same encoding. */
  copy(ref: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const encoding = encodingOf(arena, ref);
    if (encoding === encodings.listpack) return this.#listpacks.copy(root);
    if (encoding === encodings.intset) return this.#intsets.copy(root);
    const copy = (record: number): number => duplicateRecord(arena, record);
    return hasTimes(arena, ref) ? this.timed.copy(ref, copy) : this.#tables.copy(root, copy);
  }

  /**
   * Returns the arena bytes used, excluding the key's record. For a table this is estimated from
   * `samples` members, or from all members if `samples` is 0.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const isTimed = hasTimes(arena, ref);
    if (!isTimed && encodingOf(arena, ref) !== encodings.table) return arena.sizeOf(root);
    const inner = this.#inner;
    let bytes = 0;
    let looked = 0;
    inner.begin(ref);
    while ((samples === 0 || looked < samples) && inner.next()) {
      bytes += arena.sizeOf(inner.place);
      looked++;
    }
    const all = looked === 0 ? 0 : Math.round((bytes / looked) * this.count(ref));
    const ofTimes = isTimed ? arena.sizeOf(root) + this.timed.bytesUsed(ref) : 0;
    return this.#tables.bytesUsed(fieldsOf(arena, ref)) + all + ofTimes;
  }

  /** Frees all members and their container. The record's root is invalid afterwards. */
  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  /**
   * Frees about `items` members. After the last member, it also frees their container. Returns true
   * when everything is freed. The set must not be used between calls.
   */
  freeSlice(ref: number, items: number): boolean {
    const arena = this.#arena;
    if (hasTimes(arena, ref) && !this.timed.freeSlice(ref, items)) return false;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) !== encodings.table) {
      arena.free(root);
      return true;
    }
    const freed = this.#freed;
    let entry = freeingCursor(arena, ref);
    for (let left = items; left > 0 && entry >= 0; left -= freed.length + 1) {
      freed.length = 0;
      entry = this.#tables.takeSegment(root, entry, freed);
      for (const record of freed) arena.free(record);
    }
    if (entry >= 0) setFreeingCursor(arena, ref, entry);
    return entry < 0;
  }

  // Internals.

  #intsetEntriesMax(): number {
    return Math.min(this.maxIntsetEntries, intsetEntriesMax);
  }

  /** Returns true if the range is a valid intset integer, and stores it in `#lo` and `#hi`. */
  #isInteger(bytes: Uint8Array, start: number, end: number): boolean {
    const value = parseSafeInteger(bytes, start, end);
    if (!Number.isNaN(value)) {
      this.#lo = loOf(value);
      this.#hi = hiOf(value);
      return true;
    }
    if (end - start < unsafeDigitsMin) return false;
    const exact = parseInt64(bytes, start, end);
    if (exact === undefined) return false;
    this.#lo = loOfBigint(exact);
    this.#hi = hiOfBigint(exact);
    return true;
  }

  /** Adds the integer in `#lo` and `#hi` to an intset. */
  #addInteger(ref: number): boolean {
    const root = rootOf(this.#arena, ref);
    const moved = this.#intsets.addInt64(root, this.#lo, this.#hi);
    if (!this.#intsets.changed) return false;
    if (moved !== root) setRoot(this.#arena, ref, moved);
    if (integerCount(this.#arena, moved) > this.#intsetEntriesMax()) {
      this.convert(ref, encodings.table);
    }
    return true;
  }

  /** Returns true if the intset plus a member of `length` bytes fits in a listpack. */
  #integersFit(ref: number, length: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const count = integerCount(arena, root);
    if (count >= this.maxListpackEntries || length > this.maxListpackValueBytes) return false;
    if (count === 0) return true;
    const { member } = this.#inner;
    readInteger(arena, root, 0, member);
    const smallestLength = member.length;
    readInteger(arena, root, count - 1, member);
    const longest = Math.max(smallestLength, member.length);
    const bytes = count * integerEntryBytesMax + length;
    return longest <= this.maxListpackValueBytes && bytes <= listpackBytesMax;
  }

  #addSmall(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (find(arena, root, firstAt(arena, root), bytes, start, end, 0) !== 0) return false;
    const length = end - start;
    const isFull =
      entryCount(arena, root) >= this.maxListpackEntries || length > this.maxListpackValueBytes;
    if (isFull || byteLength(arena, root) + length > listpackBytesMax) {
      this.convert(ref, encodings.table);
      this.#insert(rootOf(arena, ref), bytes, start, end);
    } else {
      const moved = this.#listpacks.append(root, bytes, start, end);
      if (moved !== root) setRoot(arena, ref, moved);
    }
    return true;
  }

  #addLarge(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const hash = this.#hasher.hash(bytes, start, end);
    return this.#addHashed(fieldsOf(this.#arena, ref), hash, bytes, start, end);
  }

  #addHashed(root: number, hash: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#tables.find(root, hash, bytes, start, end) !== 0) return false;
    this.#tables.insert(root, hash, this.#newRecord(bytes, start, end));
    return true;
  }

  /** Inserts a member into a table. The table must not already contain it. */
  #insert(root: number, bytes: Uint8Array, start: number, end: number): void {
    const hash = this.#hasher.hash(bytes, start, end);
    this.#tables.insert(root, hash, this.#newRecord(bytes, start, end));
  }

  #newRecord(bytes: Uint8Array, start: number, end: number): number {
    const words = longKeyWords(end - start);
    const record = this.#arena.allocUnfilled(4 + 4 * words + end - start);
    writeRecordKey(this.#arena, record, words, 0, bytes, start, end);
    return record;
  }
}

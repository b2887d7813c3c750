/**
 * One numbered database. Each key is stored in a record, a block of the arena (the off-heap data
 * memory) that a numeric `ref` identifies. This file keeps the hash table of all records consistent
 * with its indexes: keys with an expiry, hashes with expiring fields, cache keys and, in cluster
 * mode, keys by hash slot. traversal.ts lists and samples the keys.
 *
 * (1) A record is in `keys` exactly once. It is in `expiring` if and only if it has the flag
 *     `hasExpiry`.
 * (2) When `values/records.ts` changes a record, the record can move. The caller must store the new
 *     reference in the database before anything else runs.
 * (3) Nothing here reads the clock. keyspace.ts decides whether a key has expired.
 * (4) A new key gets the initial access clock (LRU or LFU data). Its `new` event is published
 *     before any other event of the command that created it.
 */

import type { Arena } from '../memory/arena.ts';
import type { StateOf } from '../memory/saved-state.ts';
import type { Hasher } from '../structures/hasher.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import type { Tables } from '../structures/table.ts';
import type { Records } from '../values/records.ts';
import {
  accessClock,
  copyExpiry,
  type Encoding,
  expires,
  expiryWords,
  isNoEvict,
  isTypeTag,
  setAccessClock,
  setExpiryHalves,
  setExpiryWords,
  typeOf,
  type ValueType,
} from '../values/value.ts';
import type { Values } from '../values/values.ts';
import { CacheIndex, type CacheIndexState } from './cache-index.ts';
import { eventClasses, type KeyspaceListener, notifyOverwritten } from './events.ts';
import { FieldIndex } from './field-index.ts';
import { KeySizes } from './key-sizes.ts';
import type { DatabaseRoots } from './key-walk.ts';
import type { OwnKeys } from './own-keys.ts';
import type { KeyspaceReaders } from './readers.ts';
import { SlotIndex } from './slot-index.ts';
import { Traversal } from './traversal.ts';

/** Dependencies shared by all databases of a server. */
export interface DatabaseHost {
  readonly arena: Arena;
  readonly tables: Tables;
  readonly hasher: Hasher;
  readonly records: Records;
  readonly values: Values;
  readonly listener: KeyspaceListener | undefined;
  readonly readers: KeyspaceReaders | undefined;
  readonly clockOfNewKeys: number;
  /** On a replica, tracks the expiring keys that clients wrote directly. Otherwise undefined. */
  readonly ownKeys: OwnKeys | undefined;
  /** True if keys are indexed by hash slot. */
  readonly knowsSlots: boolean;
  readonly settings: { readonly cachePrefixes: string };
  readonly hiddenSlots: Uint8Array | undefined;
  hidesSlot(slot: number): boolean;
  isHidden(ref: number): boolean;
  mayExpire(ref: number): boolean;
}

/** The main table and index tables that `Database.take` returns for `Reclaimer` to free. */
export interface TakenKeys {
  readonly keys: number;
  readonly indexes: readonly number[];
}

export class Database {
  readonly index: number;
  /** The average TTL for INFO, as estimated by active expiry; 0 if no key has an expiry. */
  averageTtlMs: number;
  sizes: KeySizes;
  /** Undefined without `cache-prefixes`. */
  cache: CacheIndex | undefined;
  readonly traversal: Traversal;
  readonly #host: DatabaseHost;
  #keys: number;
  #expiring: number;
  /** The position at which active expiry resumes. */
  #expiryCursor: number;
  /** The hash of the key that was last passed to `find`. */
  #lastHash = 0;
  #fields: FieldIndex;
  #slots: SlotIndex | undefined;

  constructor(host: DatabaseHost, index: number) {
    this.#host = host;
    this.index = index;
    this.traversal = new Traversal(host, this);
    // These two can exceed 31 bits. With an initializer, V8 would lay them out as small integers,
    // and the first large value would deoptimize all code that uses a database.
    this.averageTtlMs = 0;
    this.#expiryCursor = 0;
    this.#keys = host.tables.create();
    this.#expiring = host.tables.create();
    this.#fields = new FieldIndex(host);
    this.sizes = new KeySizes(host);
    this.#slots = host.knowsSlots ? new SlotIndex(host.arena, host.tables) : undefined;
  }

  /** The number of keys, including expired keys that have not been deleted yet. */
  get size(): number {
    return this.#host.tables.count(this.#keys);
  }

  /** How many of the keys are in hidden slots. */
  get hiddenSize(): number {
    return this.#slots === undefined ? 0 : this.#slots.hiddenSize;
  }

  /** The number of keys with an expiry. */
  get expiringSize(): number {
    return this.#host.tables.count(this.#expiring);
  }

  /** The number of hashes with expiring fields, and sets with expiring members. */
  get timedHashes(): number {
    return this.#fields.size;
  }

  get keysRoot(): number {
    return this.#keys;
  }

  get expiringRoot(): number {
    return this.#expiring;
  }

  /** Undefined unless keys are indexed by hash slot. */
  get slots(): SlotIndex | undefined {
    return this.#slots;
  }

  /** The locations of the tables, for a `KeyWalk` over the arena or a snapshot of it. */
  get roots(): DatabaseRoots {
    return { index: this.index, keysRoot: this.#keys, expiringRoot: this.#expiring };
  }

  /** The other structures that refer to records, for defragmentation. */
  get indexes(): { readonly fields: FieldIndex; readonly slots: SlotIndex | undefined } {
    return { fields: this.#fields, slots: this.#slots };
  }

  // Lookups.

  /** The key's record, or 0. */
  find(key: Uint8Array, start: number, end: number): number {
    this.#lastHash = this.#host.hasher.hash(key, start, end);
    return this.findHashed(this.#lastHash, key, start, end);
  }

  /** Like `find`, for callers that already have the key's hash. */
  findHashed(hash: number, key: Uint8Array, start: number, end: number): number {
    return this.#host.tables.find(this.#keys, hash, key, start, end);
  }

  /**
   * Prefetches the table slots and then the records that lookups of these hashes will read. Stores
   * the most likely record for each hash in `refs`, or 0 for none. `places` is scratch space.
   */
  prefetchRecords(hashes: Int32Array, count: number, refs: Int32Array, places: Int32Array): void {
    const { arena, tables } = this.#host;
    const root = this.#keys;
    for (let i = 0; i < count; i++) places[i] = tables.home(root, hashes[i]);
    arena.loadAll(places, count);
    for (let i = 0; i < count; i++) {
      const ref = tables.candidate(root, hashes[i]);
      refs[i] = ref;
      // If the key is missing, the command might add it, so prefetch its table segment's header.
      places[i] = ref === 0 ? tables.segmentFor(root, hashes[i]) : ref;
    }
    arena.loadAll(places, count);
  }

  /** Returns true if a key with this hash might exist. No record is read. */
  mayHave(hash: number): boolean {
    return this.#host.tables.candidate(this.#keys, hash) !== 0;
  }

  /**
   * Pushes the next few records that have an expiry. Returns false at the end of the table; the
   * next call then starts over and may return the same records.
   */
  nextExpiring(found: number[]): boolean {
    const { tables } = this.#host;
    this.#expiryCursor = tables.sweep(this.#expiring, this.#expiryCursor, found);
    return this.#expiryCursor !== 0;
  }

  // Hash field expiry.

  /** Returns the hash with the earliest field expiry if that is before `beforeMs`, or else 0. */
  nextTimedHash(beforeMs: number): number {
    return this.#fields.next(beforeMs);
  }

  /** Must be called after a hash's field expiries were added, changed or removed. */
  fieldsChanged(ref: number): void {
    this.#fields.update(ref);
  }

  // Hash slots, in cluster mode.

  /** Must be called when `hiddenSlots` has changed. */
  countHidden(): void {
    this.#slots?.hide(this.#host.hiddenSlots);
  }

  /** The stored keys in a hash slot. */
  sizeOfSlot(slot: number): number {
    return this.#slots?.count(slot) ?? 0;
  }

  // Adding keys.

  /** Takes ownership of a new record that has no expiry. Its key must not exist. */
  add(ref: number): void {
    this.attach(ref);
  }

  /** Presizes the tables for these totals. It takes time in proportion to them. */
  reserve(keys: number, expiring: number): void {
    const { tables } = this.#host;
    tables.reserve(this.#keys, keys - this.size);
    tables.reserve(this.#expiring, expiring - this.expiringSize);
  }

  /**
   * Takes ownership of a record, keeping its expiry and access clock and notifying no listener. Its
   * key must not exist. Used when loading a data set.
   */
  load(hash: number, ref: number): void {
    const { arena, tables } = this.#host;
    this.#insert(hash, ref);
    if (expires(arena, ref)) tables.insert(this.#expiring, hash, ref);
    this.#fields.update(ref);
  }

  /** Adds a collection and returns its record. The key must not exist. */
  addCollection(
    key: Uint8Array,
    start: number,
    end: number,
    type: ValueType,
    encoding: Encoding,
    root: number,
  ): number {
    const { hasher, records } = this.#host;
    const ref = records.createCollection(key, start, end, type, encoding, root);
    this.#insert(hasher.hash(key, start, end), ref);
    this.#announce(ref, key, start, end);
    return ref;
  }

  /** Adds a string and returns its record. The key must not exist. */
  addString(
    key: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
  ): number {
    const hash = this.#host.hasher.hash(key, start, end);
    return this.addStringHashed(hash, key, start, end, value, from, to);
  }

  addStringHashed(
    hash: number,
    key: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    expiryMs = 0,
  ): number {
    const { arena, records, tables } = this.#host;
    const words = expiryMs === 0 ? 0 : expiryWords;
    const ref = records.createString(key, start, end, value, from, to, words);
    this.#insert(hash, ref);
    if (expiryMs !== 0) {
      setExpiryWords(arena, ref, expiryMs);
      tables.insert(this.#expiring, hash, ref);
    }
    this.#announce(ref, key, start, end);
    return ref;
  }

  /** Adds an integer-encoded string and returns its record. The key must not exist. */
  addInteger(key: Uint8Array, start: number, end: number, lo: number, hi: number): number {
    const { hasher, records } = this.#host;
    const ref = records.createInteger(key, start, end, lo, hi);
    this.#insert(hasher.hash(key, start, end), ref);
    this.#announce(ref, key, start, end);
    return ref;
  }

  /** Adds a zero-filled string (`Records.createZeros`) and returns its record. */
  addZeros(key: Uint8Array, start: number, end: number, length: number): number {
    const { hasher, records } = this.#host;
    const ref = records.createZeros(key, start, end, length);
    this.#insert(hasher.hash(key, start, end), ref);
    this.#announce(ref, key, start, end);
    return ref;
  }

  /**
   * Overwrites the value of a string record, and returns the record's new reference. The expiry is
   * removed unless `keepsExpiry` is set.
   */
  overwriteString(
    hash: number,
    ref: number,
    value: Uint8Array,
    from: number,
    to: number,
    keepsExpiry: boolean,
  ): number {
    const { arena, records, tables } = this.#host;
    this.sizes.stringResized(records.readableLength(ref), to - from);
    let kept = ref;
    if (!keepsExpiry && expires(arena, ref)) {
      this.#host.readers?.retiming(this, ref, -1);
      tables.remove(this.#expiring, hash, ref);
      kept = records.clearExpiry(ref);
    }
    const moved = records.setString(kept, value, from, to);
    if (moved === ref) return ref;
    this.#moved(hash, ref, moved);
    if (expires(arena, moved)) tables.replace(this.#expiring, hash, ref, moved);
    return moved;
  }

  /**
   * Replaces `ref` with `by`, a record with the same key and no expiry, and returns the new
   * reference. The caller then owns `ref`. The access clock and NO-EVICT mark are kept, and so is
   * the expiry if `keepsExpiry` is set. No `new` event is published.
   */
  replace(hash: number, ref: number, by: number, keepsExpiry: boolean): number {
    const { arena, listener, records, tables } = this.#host;
    let placed = by;
    this.#host.readers?.removing(this, hash, ref);
    this.#host.readers?.adding(this, hash, by);
    listener?.gone(this.index, ref);
    this.#fields.remove(ref);
    setAccessClock(arena, placed, accessClock(arena, ref));
    if (expires(arena, ref)) {
      if (keepsExpiry) {
        placed = records.setExpiry(placed, 0);
        copyExpiry(arena, ref, placed);
        tables.replace(this.#expiring, hash, ref, placed);
      } else {
        tables.remove(this.#expiring, hash, ref);
      }
    }
    this.#moved(hash, ref, placed);
    this.#fields.update(placed);
    this.sizes.remove(ref);
    this.sizes.add(placed);
    if (isNoEvict(arena, ref)) this.sizes.setNoEvict(placed, true);
    const start = arena.base(ref) + keyAt(arena, ref);
    const end = start + keyLength(arena, ref);
    const isTypeChanged = typeOf(arena, ref) !== typeOf(arena, placed);
    notifyOverwritten(listener, this.index, arena.bytes(ref), start, end, isTypeChanged);
    return placed;
  }

  /** Replaces a string's value, never using the integer encoding. Returns the new reference. */
  setText(ref: number, value: Uint8Array, from: number, to: number): number {
    this.sizes.stringResized(this.#host.records.readableLength(ref), to - from);
    return this.#placed(ref, this.#host.records.setText(ref, value, from, to));
  }

  /** Converts an integer-encoded string to its digits. Returns the record's new reference. */
  convertIntegerToRaw(ref: number): number {
    return this.#placed(ref, this.#host.records.convertIntegerToRaw(ref));
  }

  setInteger(ref: number, lo: number, hi: number): number {
    const { records } = this.#host;
    const before = records.readableLength(ref);
    const moved = records.setInteger(ref, lo, hi);
    this.sizes.stringResized(before, records.readableLength(moved));
    return this.#placed(ref, moved);
  }

  /** Extends a string to `length` bytes with zeros. Returns the record's new reference. */
  growString(ref: number, length: number): number {
    this.sizes.stringResized(this.#host.records.stringLength(ref), length);
    return this.#placed(ref, this.#host.records.growString(ref, length));
  }

  /** Sets the expiry to `atMs` (Unix milliseconds). Returns the record's new reference. */
  setExpiry(ref: number, atMs: number): number {
    const { arena, ownKeys, records, tables } = this.#host;
    this.#host.readers?.retiming(this, ref, atMs);
    if (ownKeys !== undefined) this.#remember(ownKeys, ref);
    if (expires(arena, ref)) return records.setExpiry(ref, atMs);
    const hash = this.#hashOf(ref);
    this.#fields.remove(ref);
    const moved = records.setExpiry(ref, atMs);
    if (moved !== ref) this.#moved(hash, ref, moved);
    tables.insert(this.#expiring, hash, moved);
    this.#fields.update(moved);
    return moved;
  }

  /** Like `setExpiry`, for any int64 given as its low and high 32 bits. */
  setExpiryHalves(ref: number, lo: number, hi: number): number {
    const moved = this.setExpiry(ref, 0);
    setExpiryHalves(this.#host.arena, moved, lo, hi);
    return moved;
  }

  /** Removes the expiry. Returns the record's new reference. */
  clearExpiry(ref: number): number {
    const { arena, records, tables } = this.#host;
    if (!expires(arena, ref)) return ref;
    this.#host.readers?.retiming(this, ref, -1);
    const hash = this.#hashOf(ref);
    tables.remove(this.#expiring, hash, ref);
    this.#fields.remove(ref);
    const moved = records.clearExpiry(ref);
    if (moved !== ref) this.#moved(hash, ref, moved);
    this.#fields.update(moved);
    return moved;
  }

  /** Updates `sizes` after the number of elements in a key might have changed. */
  recount(key: Uint8Array, start: number, end: number): void {
    // `#lastHash` is usually this key's hash. If it is not, the first lookup safely finds nothing.
    const ref = this.findHashed(this.#lastHash, key, start, end) || this.find(key, start, end);
    if (ref !== 0) this.sizes.recount(ref);
  }

  /** Removes the key and frees its record and value. */
  delete(ref: number): void {
    this.detach(ref);
    this.#host.values.free(ref);
  }

  /** Removes the key. The caller then owns the record and its value. */
  detach(ref: number): void {
    const { arena, listener, tables } = this.#host;
    const hash = this.#hashOf(ref);
    this.#host.readers?.removing(this, hash, ref);
    listener?.gone(this.index, ref);
    this.#fields.remove(ref);
    this.sizes.remove(ref);
    this.#slots?.remove(hash, ref);
    this.cache?.remove(hash, ref);
    tables.remove(this.#keys, hash, ref);
    if (expires(arena, ref)) tables.remove(this.#expiring, hash, ref);
  }

  /** Takes ownership of a record detached from this or another database, keeping its expiry. */
  attach(ref: number): void {
    const { arena, hasher, ownKeys, tables, values } = this.#host;
    const start = arena.base(ref) + keyAt(arena, ref);
    const end = start + keyLength(arena, ref);
    const hash = hasher.hash(arena.bytes(ref), start, end);
    this.#insert(hash, ref);
    if (expires(arena, ref)) {
      tables.insert(this.#expiring, hash, ref);
      ownKeys?.add(this.index, arena.bytes(ref), start, end);
    }
    this.#fields.update(ref);
    if (isTypeTag(typeOf(arena, ref))) values.storeOf(ref).attached?.(ref, this);
    this.#announce(ref, arena.bytes(ref), start, end);
  }

  /** Empties the database and returns its old tables, which `Reclaimer` must free. */
  take(): TakenKeys {
    this.#host.readers?.replacing(this);
    const indexes = [this.#expiring, ...(this.#slots?.take() ?? [])];
    if (this.cache !== undefined) indexes.push(this.cache.take());
    const taken = { keys: this.#keys, indexes };
    this.averageTtlMs = 0;
    this.#expiryCursor = 0;
    this.#fields.clear();
    this.sizes.clear();
    this.#keys = this.#host.tables.create();
    this.#expiring = this.#host.tables.create();
    return taken;
  }

  /** SWAPDB: the databases exchange their contents and keep their numbers. */
  swapWith(other: Database): void {
    for (const db of [this, other]) this.#host.readers?.replacing(db);
    [this.#keys, other.#keys] = [other.#keys, this.#keys];
    [this.#expiring, other.#expiring] = [other.#expiring, this.#expiring];
    [this.averageTtlMs, other.averageTtlMs] = [other.averageTtlMs, this.averageTtlMs];
    [this.#expiryCursor, other.#expiryCursor] = [other.#expiryCursor, this.#expiryCursor];
    [this.#fields, other.#fields] = [other.#fields, this.#fields];
    [this.sizes, other.sizes] = [other.sizes, this.sizes];
    [this.#slots, other.#slots] = [other.#slots, this.#slots];
    // A database that a replica has loaded out of sight has no index yet.
    const cache = this.cache?.state;
    this.adoptCache(other.cache?.state);
    other.adoptCache(cache);
    this.countHidden();
    other.countHidden();
  }

  save() {
    return {
      keys: this.#keys,
      expiring: this.#expiring,
      averageTtlMs: this.averageTtlMs,
      expiryCursor: this.#expiryCursor,
      fields: this.#fields.save(),
      sizes: this.sizes.save(),
      slots: this.#slots?.save() ?? null,
      cache: this.cache === undefined ? null : { ...this.cache.state },
    };
  }

  /** The arena must have been restored already. */
  restore(saved: StateOf<Database>): void {
    this.#keys = saved.keys;
    this.#expiring = saved.expiring;
    this.averageTtlMs = saved.averageTtlMs;
    this.#expiryCursor = saved.expiryCursor;
    this.#fields.restore(saved.fields);
    this.sizes.restore(saved.sizes);
    if (saved.slots !== null) this.#slots?.restore(saved.slots);
    this.adoptCache(saved.cache ?? undefined);
  }

  /** Takes an index that is in the arena, and replaces it if it is not for the present prefixes. */
  adoptCache(state: CacheIndexState | undefined): void {
    const host = this.#host;
    const { cachePrefixes } = host.settings;
    this.cache = state && new CacheIndex(host, state);
    if ((state?.prefixes ?? '') === cachePrefixes) return;
    if (state !== undefined) host.tables.free(state.root);
    this.cache = cachePrefixes ? CacheIndex.create(host, cachePrefixes, this.size > 0) : undefined;
  }

  #insert(hash: number, ref: number): void {
    this.#host.readers?.adding(this, hash, ref);
    this.#host.tables.insert(this.#keys, hash, ref);
    this.sizes.add(ref);
    if (this.#slots !== undefined) this.#slots.add(hash, ref);
    this.cache?.add(hash, ref);
  }

  /** Updates the main table and the slot and cache indexes after a key's record has moved. */
  #moved(hash: number, ref: number, moved: number): void {
    this.#host.tables.replace(this.#keys, hash, ref, moved);
    if (this.#slots !== undefined) this.#slots.replace(hash, ref, moved);
    this.cache?.replace(hash, ref, moved);
  }

  #remember(ownKeys: OwnKeys, ref: number): void {
    const { arena } = this.#host;
    const start = arena.base(ref) + keyAt(arena, ref);
    ownKeys.add(this.index, arena.bytes(ref), start, start + keyLength(arena, ref));
  }

  #announce(ref: number, key: Uint8Array, start: number, end: number): void {
    const { arena, clockOfNewKeys, listener } = this.#host;
    setAccessClock(arena, ref, clockOfNewKeys);
    if (listener === undefined) return;
    listener.ready(this.index, key, start, end);
    listener.notify(eventClasses.newKey, 'new', this.index, key, start, end);
  }

  #placed(ref: number, moved: number): number {
    if (moved === ref) return ref;
    const { arena, tables } = this.#host;
    const hash = this.#hashOf(moved);
    this.#moved(hash, ref, moved);
    if (expires(arena, moved)) tables.replace(this.#expiring, hash, ref, moved);
    return moved;
  }

  #hashOf(ref: number): number {
    const { arena, hasher } = this.#host;
    const start = arena.base(ref) + keyAt(arena, ref);
    return hasher.hash(arena.bytes(ref), start, start + keyLength(arena, ref));
  }
}

/**
 * The keyspace holds all databases and implements key lookup for commands, which includes lazy
 * expiry, hit and miss statistics, and updates of a key's access clock (its LRU or LFU data).
 *
 * A key is stored with its value as a *record* in the arena, the memory outside the JavaScript
 * heap. A lookup returns a reference (`ref`) to the record, or 0 if the key does not exist.
 *
 * (1) A lookup never returns an expired key. Depending on `expiryMode`, the lookup either deletes
 *     the key and propagates the deletion, or only hides the key.
 * (2) `nowMs` does not change while a command runs.
 * (3) Access clocks are not updated while a snapshot is active, because the snapshot is
 *     copy-on-write and each update could force a page to be copied.
 * (4) The keys of a *hidden* slot belong to another node: the slot is being imported, is being
 *     handed over, or has gone. Reads and traversals do not find them, they neither expire nor are
 *     evicted, and they cause no keyspace events. Only replicated commands, which run with expiry
 *     `off`, see them. A client's write never names one, because it is redirected.
 */

import { assert } from '../../common/base/assert.ts';
import { keySlot, slotCount } from '../../common/base/crc16.ts';
import type { Prng } from '../../common/base/prng.ts';
import { Arena } from '../memory/arena.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { Hasher } from '../structures/hasher.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import { Tables } from '../structures/table.ts';
import type { Records } from '../values/records.ts';
import { accessClock, expiryOf, setAccessClock, typeOf, types } from '../values/value.ts';
import { Values } from '../values/values.ts';
import { lfuCounter, lfuOfNewKey, lfuUsed, lruClock } from './access.ts';
import { AuxiliaryStates } from './auxiliary.ts';
import { Database } from './database.ts';
import { Defragmenter } from './defragmenter.ts';
import { eventClasses, type KeyspaceListener } from './events.ts';
import { Eviction } from './eviction.ts';
import { ActiveExpiry } from './expiry.ts';
import { FieldExpiry } from './field-expiry.ts';
import { KeyObservers } from './observers.ts';
import { OwnKeys } from './own-keys.ts';
import type { KeyspaceReaders } from './readers.ts';
import { Reclaimer } from './reclaim.ts';
import { type ExpiryMode, KeyspaceSettings } from './settings.ts';
import type { ExpirySightings } from './sightings.ts';

export interface KeyspaceOptions {
  readonly databases: number;
  readonly random: Prng;
  readonly arena?: Arena | undefined;
  /** True to index keys by hash slot, as cluster nodes require. */
  readonly knowsSlots?: boolean;
}

export class Keyspace {
  readonly arena: Arena;
  readonly tables: Tables;
  readonly hasher: Hasher;
  readonly values: Values;
  readonly records: Records;
  readonly databases: Database[] = [];
  readonly knowsSlots: boolean;
  readonly random: Prng;
  readonly settings = new KeyspaceSettings();
  readonly reclaimer: Reclaimer;
  readonly activeExpiry: ActiveExpiry;
  readonly fieldExpiry: FieldExpiry;
  readonly eviction: Eviction;
  readonly observers = new KeyObservers();
  readonly auxiliary = new AuxiliaryStates(this);
  readonly defragmenter: Defragmenter;
  listener: KeyspaceListener | undefined;
  /** Set while long reads are in progress. */
  readers: KeyspaceReaders | undefined;
  /** Set in Raft mode. */
  sightings: ExpirySightings | undefined;
  /** Called after `read` has updated a key's access clock, whether or not that changed it. */
  onRead: ((db: Database, ref: number, clockBefore: number) => void) | undefined;
  /**
   * Set while slots that are still read here are being handed over. Their target would not learn of
   * a deletion and would repeat its event, so their expired data is not deleted.
   */
  isSlotHeld: ((slot: number) => boolean) | undefined;
  /** The time that the running command sees, in Unix milliseconds. */
  nowMs = 0;
  /** 1 makes keys and fields expire at their deadline, as mocks do. Redis waits 1 ms longer. */
  expiryLeadMs = 0;
  /** The current LRU clock, which is stored in a key when it is accessed. */
  clock = 0;
  /** The access clock of a new key. */
  clockOfNewKeys = 0;
  /** False while clients are paused: expired keys are hidden but not deleted. */
  deletesExpired = true;
  /**
   * True while a snapshot is active. To avoid copy-on-write of memory pages, access clocks are not
   * updated, and the data of a flushed database is freed only after the snapshot ends.
   */
  isKept = false;
  /** True while a command runs for a client that has enabled CLIENT NO-TOUCH. */
  #isNoTouch = false;
  #seesExpired = false;
  readonly #ownKeys = new OwnKeys();
  #hiddenSlots: Uint8Array | undefined;
  hits = 0;
  misses = 0;
  expiredKeys = 0;

  constructor(options: KeyspaceOptions) {
    this.arena = options.arena ?? new Arena();
    this.random = options.random;
    this.knowsSlots = options.knowsSlots ?? false;
    this.tables = new Tables(this.arena);
    this.hasher = new Hasher(options.random.next32(), options.random.next32());
    this.values = new Values(this);
    this.records = this.values.records;
    this.reclaimer = new Reclaimer(this);
    this.activeExpiry = new ActiveExpiry(this);
    this.fieldExpiry = new FieldExpiry(this);
    this.eviction = new Eviction(this);
    this.defragmenter = new Defragmenter(this);
    for (let i = 0; i < options.databases; i++) this.databases.push(new Database(this, i));
  }

  /** Disables or re-enables updates of access clocks. */
  setNoTouch(leaves: boolean): void {
    this.#isNoTouch = leaves;
  }

  /** In `import-mode`, makes expired keys visible or hides them again. */
  seeExpired(sees: boolean): void {
    this.#seesExpired = sees;
  }

  /** Sets the time that the next command will see. Called before each command. */
  setTime(nowMs: number): void {
    this.nowMs = nowMs;
    this.clock = lruClock(nowMs);
    this.clockOfNewKeys = this.settings.usesLfu ? lfuOfNewKey(nowMs) : this.clock;
  }

  resetStats(): void {
    this.hits = 0;
    this.misses = 0;
    this.expiredKeys = 0;
    this.fieldExpiry.expired = 0;
    this.eviction.evictedKeys = 0;
    this.eviction.evictedCacheKeys = 0;
    this.activeExpiry.resetStats();
    this.reclaimer.freedObjects = 0;
    this.defragmenter.resetStats();
  }

  /** Looks up a key for a command that reads it. Returns the key's record, or 0. */
  read(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = this.peek(db, key, start, end);
    if (ref !== 0 && !this.settings.usesLrm && !this.isKept) {
      if (this.onRead === undefined) this.#touch(ref);
      else this.#touchAndReport(db, ref);
    }
    this.#count(db, ref, key, start, end);
    return ref;
  }

  #touchAndReport(db: Database, ref: number): void {
    const clock = accessClock(this.arena, ref);
    this.#touch(ref);
    if (!this.#isNoTouch) this.onRead?.(db, ref, clock);
  }

  /** Like `read`, but does not update the access clock (EXISTS, TYPE, TTL). */
  look(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = this.peek(db, key, start, end);
    this.#count(db, ref, key, start, end);
    return ref;
  }

  /** Like `look`, but publishes no `keymiss` event (OBJECT, SCAN). */
  inspect(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = this.peek(db, key, start, end);
    if (ref === 0) this.misses++;
    else this.hits++;
    return ref;
  }

  /**
   * Returns the record of a key that a command will modify, or 0. The lookup counts as neither a
   * hit nor a miss. An expired key is deleted even if `read` would only hide it.
   */
  write(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = db.find(key, start, end);
    if (ref === 0) return 0;
    if (this.isExpired(ref)) {
      this.#deleteExpired(db, ref, key, start, end);
      return 0;
    }
    if (!this.isKept) this.#touch(ref);
    return ref;
  }

  /**
   * Sets the key to the string value[from, to), replacing any value, and returns the key's record.
   * The expiry is removed unless `keepsExpiry` is set. SET uses this method, so for speed the key
   * is hashed and looked up only once. The value's bytes must not be in the arena.
   */
  putString(
    db: Database,
    key: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    keepsExpiry: boolean,
    newKeyExpiryMs = 0,
  ): number {
    const hash = this.hasher.hash(key, start, end);
    const had = db.findHashed(hash, key, start, end);
    if (had === 0 || (this.#expired(db, had, key, start, end) && this.expiryMode === 'delete')) {
      return db.addStringHashed(hash, key, start, end, value, from, to, newKeyExpiryMs);
    }
    if (typeOf(this.arena, had) !== types.string) {
      const made = this.records.createString(key, start, end, value, from, to);
      return this.#replace(db, hash, had, made, keepsExpiry);
    }
    const ref = db.overwriteString(hash, had, value, from, to, keepsExpiry);
    if (!this.isKept) this.#touch(ref);
    this.listener?.notify(eventClasses.overwritten, 'overwritten', db.index, key, start, end);
    return ref;
  }

  /**
   * Stores the new record `made` under the key that it contains, replacing any existing value. The
   * record must not have an expiry. Returns the record's new reference.
   */
  put(db: Database, made: number): number {
    const { arena } = this;
    const key = arena.bytes(made);
    const start = arena.base(made) + keyAt(arena, made);
    const end = start + keyLength(arena, made);
    const hash = this.hasher.hash(key, start, end);
    const had = db.findHashed(hash, key, start, end);
    if (had === 0 || (this.#expired(db, had, key, start, end) && this.expiryMode === 'delete')) {
      db.add(made);
      return made;
    }
    return this.#replace(db, hash, had, made, false);
  }

  #replace(db: Database, hash: number, had: number, made: number, keepsExpiry: boolean): number {
    const ref = db.replace(hash, had, made, keepsExpiry);
    this.free(had, this.settings.lazyServerDel);
    if (!this.isKept) this.#touch(ref);
    return ref;
  }

  /**
   * On a replica, tracks the keys that have a TTL and were written by the replica's own clients
   * rather than by the primary. Undefined on a primary. Also undefined while the replication stream
   * is being applied, because expiry is off during that time.
   */
  get ownKeys(): OwnKeys | undefined {
    return this.settings.expiry === 'hide' ? this.#ownKeys : undefined;
  }

  /** How expired keys are currently treated. */
  get expiryMode(): ExpiryMode {
    const { expiry, imports } = this.settings;
    if (expiry !== 'delete') return expiry;
    if (imports && this.#seesExpired) return 'off';
    return imports || !this.deletesExpired ? 'hide' : expiry;
  }

  /** True if giving a key an expiry time in the past deletes the key immediately. */
  get deletesPast(): boolean {
    return this.settings.expiry === 'delete' && !this.settings.imports;
  }

  /** True if any hash has expiring fields. */
  get hasTimedHashes(): boolean {
    return this.databases.some(({ timedHashes }) => timedHashes > 0);
  }

  /** The number of keys that are exempt from eviction. */
  get noEvictKeys(): number {
    return this.databases.reduce((keys, { sizes }) => keys + sizes.noEvictKeys, 0);
  }

  /** True if a set has expiring members or a key is exempt from eviction. */
  get needsRedis812(): boolean {
    return this.noEvictKeys > 0 || this.databases.some(({ indexes }) => indexes.fields.sets > 0);
  }

  /** Hash fields that expire before this time are hidden. The time is 0 while expiry is off. */
  get hidesBefore(): number {
    return this.expiryMode === 'off' ? 0 : this.nowMs + this.expiryLeadMs;
  }

  /** Returns the key's record, or 0, without updating the access clock or the statistics. */
  peek(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = db.find(key, start, end);
    if (ref === 0 || (db.hiddenSize > 0 && this.isHidden(ref))) return 0;
    return this.#expired(db, ref, key, start, end) ? 0 : ref;
  }

  /** Like `peek`, but deletes nothing, so it is safe while an index is being traversed. */
  find(db: Database, key: Uint8Array, start: number, end: number): number {
    const ref = db.find(key, start, end);
    return ref === 0 || this.isHidden(ref) || this.isExpired(ref) ? 0 : ref;
  }

  /** Returns true if the record has expired and expiry is not off. */
  isExpired(ref: number): boolean {
    if (this.sightings !== undefined) this.sightings.checked(ref);
    const expiry = expiryOf(this.arena, ref);
    return expiry >= 0 && this.nowMs + this.expiryLeadMs > expiry && this.expiryMode !== 'off';
  }

  /**
   * Returns true if a record found by traversing a table may be shown to clients. An expired record
   * is deleted if the expiry mode allows it.
   */
  isLive(db: Database, ref: number): boolean {
    if (!this.isExpired(ref)) return true;
    if (this.expiryMode === 'delete' && this.mayExpire(ref)) this.expire(db, ref);
    return false;
  }

  /** Replaces the set of hidden slots. See (4). */
  hideSlots(slots: readonly number[]): void {
    const marks = new Uint8Array(slotCount);
    for (const slot of slots) marks[slot] = 1;
    this.#hiddenSlots = slots.length === 0 ? undefined : marks;
    for (const db of this.databases) db.countHidden();
  }

  /** Has a 1 for each hidden slot, or is undefined if there is none. */
  get hiddenSlots(): Uint8Array | undefined {
    return this.#hiddenSlots;
  }

  /** Returns true if the slot is hidden from the running command. */
  hidesSlot(slot: number): boolean {
    return this.#hiddenSlots?.[slot] === 1 && this.settings.expiry !== 'off';
  }

  /**
   * For the parts of the keyspace. Other code never gets a hidden record unless it asks for one.
   */
  isHidden(ref: number): boolean {
    return this.#hiddenSlots !== undefined && this.hidesSlot(this.#slotOf(ref));
  }

  /** Returns false if deleting the key's expired data is left to another node. */
  mayExpire(ref: number): boolean {
    return !this.isHidden(ref) && this.isSlotHeld?.(this.#slotOf(ref)) !== true;
  }

  #slotOf(ref: number): number {
    const { arena } = this;
    const start = arena.base(ref) + keyAt(arena, ref);
    return keySlot(arena.bytes(ref), start, start + keyLength(arena, ref));
  }

  /** Returns true if events about the key must not be published, whichever command causes them. */
  isSilent(key: Uint8Array, start: number, end: number): boolean {
    return this.#hiddenSlots?.[keySlot(key, start, end)] === 1;
  }

  /** Returns the number of keys in the database, excluding those in hidden slots. */
  sizeOf(db: Database): number {
    return db.size - db.hiddenSize;
  }

  /** Deletes an expired key, and propagates and publishes the deletion. */
  expire(db: Database, ref: number): void {
    const key = this.keyOf(ref);
    this.#deleteExpired(db, ref, key, 0, key.length);
  }

  /** A copy of a record's key. */
  keyOf(ref: number): Uint8Array {
    const start = this.arena.base(ref) + keyAt(this.arena, ref);
    return this.arena.bytes(ref).slice(start, start + keyLength(this.arena, ref));
  }

  /** Removes a key. The caller must send any notifications. */
  remove(db: Database, ref: number, isLazy: boolean): void {
    db.detach(ref);
    this.free(ref, isLazy);
  }

  /** Frees a record that is in no database. A large value is freed later; see reclaim.ts. */
  free(ref: number, isLazy: boolean): void {
    if (isLazy) this.reclaimer.free(ref);
    else this.reclaimer.dispose(ref);
  }

  /** Flushes a database and notifies listeners. Returns the number of keys removed. */
  empty(db: Database, isLazy: boolean, mayDefer = false): number {
    const { size } = db;
    // Replies must precede the invalidations.
    this.readers?.replacing(db);
    this.listener?.emptying(db.index);
    this.observers.flushing(db.index);
    const taken = db.take();
    if (isLazy || this.isKept) this.reclaimer.freeKeys(taken);
    else if (mayDefer) this.reclaimer.disposeKeys(taken);
    else this.reclaimer.freeKeysNow(taken);
    return size;
  }

  /**
   * Empties all databases and clears the state that is not stored in keys, such as the definitions
   * of search indexes. Returns the number of keys removed.
   */
  emptyAll(isLazy: boolean, mayDefer = false): number {
    this.auxiliary.clear();
    return this.databases.reduce((keys, db) => keys + this.empty(db, isLazy, mayDefer), 0);
  }

  /**
   * Deletes up to `limit` keys of a slot that this node no longer owns, and propagates the
   * deletions. Returns the number of keys left in the slot.
   */
  emptySlot(db: Database, slot: number, limit: number): number {
    const found: number[] = [];
    db.traversal.collectSlot(slot, limit, found, 'stored');
    const isLazy = this.settings.lazyServerDel;
    for (const ref of found) {
      const key = this.keyOf(ref);
      this.remove(db, ref, isLazy);
      this.listener?.deleted(db.index, key, 0, key.length, isLazy);
      this.listener?.changed(db.index, key, 0, key.length);
    }
    return db.sizeOfSlot(slot);
  }

  /**
   * Replaces all contents with a copy of `other`, which must have the same number of databases. The
   * caller must notify clients. This method must not be called while a snapshot is active.
   */
  become(other: Keyspace): void {
    assert(
      this.databases.length === other.databases.length && this.knowsSlots === other.knowsSlots,
      'keyspace: only a compatible keyspace can be copied',
    );
    assert(this.readers === undefined, 'keyspace: no read continues in another arena');
    this.auxiliary.clear();
    this.arena.become(other.arena);
    this.reclaimer.become(other.reclaimer);
    this.auxiliary.copy(other.auxiliary);
    this.restore(other.save());
  }

  /** Returns the state outside the arena, except for the reclaimer and the auxiliary state. */
  save() {
    return {
      hasher: this.hasher.save(),
      values: this.values.save(),
      databases: this.databases.map((db) => db.save()),
    };
  }

  /** The arena must have been restored already. */
  restore(saved: StateOf<Keyspace>): void {
    this.hasher.restore(saved.hasher);
    this.values.restore(saved.values);
    for (const db of this.databases) db.restore(saved.databases[db.index]);
    this.#ownKeys.clear();
    this.observers.loaded();
    this.defragmenter.stop();
  }

  /** Swaps the contents of two databases. */
  swap(db: Database, other: Database): void {
    this.listener?.swapping(db.index, other.index);
    this.observers.swapping(db.index, other.index);
    db.swapWith(other);
    this.listener?.swapped(db.index, other.index);
  }

  #count(db: Database, ref: number, key: Uint8Array, start: number, end: number): void {
    if (ref !== 0) {
      this.hits++;
      return;
    }
    this.misses++;
    this.listener?.notify(eventClasses.keyMiss, 'keymiss', db.index, key, start, end);
  }

  #touch(ref: number): void {
    if (this.#isNoTouch) return;
    const { arena, settings } = this;
    const clock = accessClock(arena, ref);
    if (settings.usesLfu) {
      const counter = lfuCounter(clock, this.nowMs, settings.lfuDecayMinutes);
      const used = lfuUsed(counter, this.nowMs, settings.lfuLogFactor, this.random);
      setAccessClock(arena, ref, used);
    } else if (clock !== this.clock) {
      setAccessClock(arena, ref, this.clock);
    }
  }

  #expired(db: Database, ref: number, key: Uint8Array, start: number, end: number): boolean {
    const expiry = expiryOf(this.arena, ref);
    if (expiry < 0 || this.nowMs + this.expiryLeadMs <= expiry) {
      if (this.sightings !== undefined) this.sightings.checked(ref);
      return false;
    }
    const mode = this.expiryMode;
    if (mode === 'delete' && this.mayExpire(ref)) this.#deleteExpired(db, ref, key, start, end);
    return mode !== 'off';
  }

  #deleteExpired(db: Database, ref: number, key: Uint8Array, start: number, end: number): void {
    this.remove(db, ref, this.settings.lazyExpire);
    this.expiredKeys++;
    const { listener } = this;
    if (listener === undefined) return;
    listener.deleted(db.index, key, start, end, this.settings.lazyExpire);
    listener.notify(eventClasses.expired, 'expired', db.index, key, start, end);
    listener.changed(db.index, key, start, end);
  }
}

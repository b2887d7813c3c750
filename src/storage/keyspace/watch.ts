/**
 * Tracks the keys that clients WATCH. The first change to a watched key marks the watching client
 * (the *watcher*) as dirty and removes all of that client's watches.
 *
 * (1) Deleting a key that had already expired when it was watched does not make the watcher dirty,
 *     because the key was already invisible to clients.
 * (2) Flushing or swapping a database makes a watcher dirty if the watched key exists before or
 *     after the operation.
 */
import { latin1, latin1Bytes, textBytesMax, writeLatin1 } from '../../common/base/bytes.ts';
import { ChurnMap } from './churn-map.ts';
import type { Database } from './database.ts';
import type { HeapUse, HeapUser } from './heap-use.ts';
import type { Keyspace } from './keyspace.ts';

export interface Watcher extends HeapUser {
  /** Set when a watched key changes. The code that acts on this flag must also clear it. */
  isDirtyByWatch: boolean;
  /** The number of keys that this client watches. */
  watchedKeys: number;
}

interface Watch {
  readonly watcher: Watcher;
  readonly name: string;
  readonly database: number;
  wasExpired: boolean;
}

/** Allocating an array for each lookup would take longer than the lookup. */
const nameBytes = new Uint8Array(4096);

export class WatchedKeys {
  readonly #keyspace: Keyspace;
  readonly #heap: HeapUse;
  /** Watches by database, key and watcher. */
  readonly #watches: ChurnMap<string, ChurnMap<Watcher, Watch>>[] = [];
  readonly #byWatcher = new ChurnMap<Watcher, Watch[]>();
  /** The total number of watches. While it is 0, changes are not examined. */
  #count = 0;

  constructor(keyspace: Keyspace, heap: HeapUse) {
    this.#keyspace = keyspace;
    this.#heap = heap;
    for (const _ of keyspace.databases) this.#watches.push(new ChurnMap());
  }

  /** The number of clients that watch at least one key. */
  get watchers(): number {
    return this.#byWatcher.size;
  }

  /** The number of watches. A key counts once for each client that watches it. */
  get keys(): number {
    return this.#count;
  }

  /** Watches a key, which must be at most `textBytesMax` bytes long. */
  watch(watcher: Watcher, db: Database, key: Uint8Array, start: number, end: number): void {
    const name = latin1(key, start, end);
    const watches = this.#watches[db.index];
    const others = watches.get(name);
    if (others?.has(watcher)) return;
    const ref = db.expiringSize === 0 ? 0 : db.find(key, start, end);
    const wasExpired = ref !== 0 && this.#keyspace.isExpired(ref);
    const watch: Watch = { watcher, name, database: db.index, wasExpired };
    const own = this.#byWatcher.get(watcher) ?? [];
    own.push(watch);
    this.#byWatcher.set(watcher, own);
    if (others === undefined) watches.set(name, new ChurnMap<Watcher, Watch>().set(watcher, watch));
    else others.set(watcher, watch);
    watcher.watchedKeys = own.length;
    this.#heap.keep(watcher, 1, name.length);
    this.#count++;
  }

  /** Removes all watches of the watcher, without clearing its dirty flag. */
  unwatch(watcher: Watcher): void {
    const own = this.#byWatcher.get(watcher);
    if (own === undefined) return;
    for (const watch of own) {
      this.#heap.drop(watcher, 1, watch.name.length);
      const watches = this.#watches[watch.database];
      const others = watches.get(watch.name);
      if (others?.size === 1) watches.delete(watch.name);
      else others?.delete(watcher);
    }
    this.#count -= own.length;
    this.#byWatcher.delete(watcher);
    watcher.watchedKeys = 0;
  }

  /** Returns true if one of the watcher's keys has expired since it was watched. */
  hasExpired(watcher: Watcher): boolean {
    const own = this.#byWatcher.get(watcher) ?? [];
    return own.some((watch) => {
      const db = this.#keyspace.databases[watch.database];
      if (watch.wasExpired || db.expiringSize === 0) return false;
      const ref = this.#find(db, watch.name);
      return ref !== 0 && this.#keyspace.isExpired(ref);
    });
  }

  /** Marks the watchers of a changed key as dirty. */
  changed(database: number, key: Uint8Array, start: number, end: number): void {
    if (this.#count === 0 || end - start > textBytesMax) return;
    const name = latin1(key, start, end);
    const watches = this.#watches[database].get(name);
    if (watches === undefined) return;
    const db = this.#keyspace.databases[database];
    for (const watch of [...watches.values()]) {
      if (watch === undefined) continue;
      if (watch.wasExpired) {
        if (db.find(key, start, end) === 0) watch.wasExpired = false;
        continue;
      }
      watch.watcher.isDirtyByWatch = true;
      this.unwatch(watch.watcher);
    }
  }

  /** Marks the watchers of these keys as dirty, because changes to them could go unnoticed. */
  giveUp(isMeant: (key: Uint8Array) => boolean): void {
    for (const [watcher, own] of this.#byWatcher) {
      if (own.some(({ name }) => isMeant(latin1Bytes(name)))) watcher.isDirtyByWatch = true;
    }
  }

  /** Ignores all changes made while `work` runs. */
  ignoring(work: () => void): void {
    const count = this.#count;
    this.#count = 0;
    try {
      work();
    } finally {
      this.#count = count;
    }
  }

  /**
   * Must be called before a database is flushed or its keys are replaced. `replacedBy` is the
   * database that holds the new keys, or undefined for a flush.
   */
  databaseChanges(db: Database, replacedBy: Database | undefined): void {
    if (this.#count === 0) return;
    for (const [name, watches] of this.#watches[db.index]) {
      const before = this.#find(db, name);
      const after = replacedBy === undefined ? 0 : this.#find(replacedBy, name);
      if (before === 0 && after === 0) continue;
      for (const [, watch] of watches) this.#replaced(watch, before, after);
    }
  }

  #replaced(watch: Watch, before: number, after: number): void {
    const staysExpired = after !== 0 && this.#keyspace.isExpired(after);
    if (watch.wasExpired) {
      if (after === 0) {
        watch.wasExpired = false;
        return;
      }
      if (staysExpired) return;
    } else if (before === 0 && staysExpired) {
      watch.wasExpired = true;
      return;
    }
    watch.watcher.isDirtyByWatch = true;
  }

  #find(db: Database, name: string): number {
    if (name.length > nameBytes.length) return db.find(latin1Bytes(name), 0, name.length);
    return db.find(nameBytes, 0, writeLatin1(name, nameBytes, 0));
  }
}

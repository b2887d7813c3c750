/**
 * Chooses and evicts keys when memory is short.
 *
 * As in Redis, a few keys are sampled from every database, and the best candidates are kept in a
 * small pool across calls. This gives better choices than a single sample.
 *
 * (1) A pool entry refers to a key's record (the block that stores the key), which might since have
 *     been freed or reused for another key. Before evicting, we therefore check that the chosen
 *     record is still in the database.
 * (2) An eviction is propagated to replicas and the AOF as a deletion.
 * (3) Cache keys are sampled from their own index, and have their own pool. Under an LFU policy,
 *     keys have no time of last use, so cache keys are ranked by their frequency too.
 */
import { accessClock, expiryOf, isNoEvict } from '../values/value.ts';
import { idleSeconds, lfuCounter } from './access.ts';
import type { Database } from './database.ts';
import { eventClasses } from './events.ts';
import type { Keyspace } from './keyspace.ts';
import type { KeyClass } from './traversal.ts';

const poolSize = 16;
const samplesMax = 64;
const lfuCounterMax = 255;
/**
 * Eviction gives up after this many sampling rounds that yield only deleted, hidden or NO-EVICT
 * keys. A key is hidden while its slot is being imported or after the slot has migrated away.
 */
const fillsMax = 100;

/**
 * `lru` evicts the key that has been idle longest, `lfu` the least frequently used key, and `ttl`
 * the key that expires soonest.
 */
export type EvictionOrder = 'lru' | 'lfu' | 'ttl' | 'random';

export interface EvictionPolicy {
  readonly order: EvictionOrder;
  /** Only keys with an expiry may be evicted. */
  readonly isVolatile: boolean;
}

interface Candidate {
  database: number;
  hash: number;
  ref: number;
  /** Keys with higher scores are evicted first. */
  score: number;
}

export class Eviction {
  readonly #keyspace: Keyspace;
  /** Sorted by score, with the best candidate last. */
  readonly #pool: Candidate[] = [];
  readonly #cachePool: Candidate[] = [];
  readonly #refs = new Int32Array(samplesMax);
  readonly #hashes = new Int32Array(samplesMax);
  #policy: EvictionPolicy | undefined;
  #nextDatabase = 0;
  /** `maxmemory-samples`: keys sampled from each database. */
  samples = 5;
  evictedKeys = 0;
  /** The part of `evictedKeys` that `evictCached` has evicted. */
  evictedCacheKeys = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** Undefined disables eviction. */
  set policy(policy: EvictionPolicy | undefined) {
    this.#policy = policy;
    this.#pool.length = 0;
    this.#cachePool.length = 0;
  }

  /** `prefixes` are byte strings, separated by spaces. */
  setCachePrefixes(prefixes: string): void {
    const { databases, settings } = this.#keyspace;
    settings.cachePrefixes = prefixes;
    for (const db of databases) db.adoptCache(db.cache?.state);
  }

  /** The number of cache keys that have been indexed. */
  get cacheKeys(): number {
    return this.#keyspace.databases.reduce((keys, { cache }) => keys + (cache?.size ?? 0), 0);
  }

  /** Also true while the keys are still being indexed. */
  get hasCacheKeys(): boolean {
    const { databases, settings } = this.#keyspace;
    if (settings.cachePrefixes === '') return false;
    return databases.some(({ cache }) => cache?.size !== 0 || !cache.isComplete);
  }

  /** Indexes some keys after a change of the prefixes. Returns false if none were left. */
  indexCacheKeys(): boolean {
    const { databases, settings } = this.#keyspace;
    if (settings.cachePrefixes === '') return false;
    const db = databases.find(({ cache }) => cache?.isComplete === false);
    db?.cache?.extend(db.keysRoot);
    return db !== undefined;
  }

  /** Evicts a cache key, or gets closer to finding one. Returns false if there is none. */
  evictCached(): boolean {
    const { settings } = this.#keyspace;
    if (settings.cachePrefixes === '') return false;
    if (this.indexCacheKeys()) return true;
    const chosen = this.#best('cache', settings.usesLfu ? 'lfu' : 'lru');
    if (chosen === undefined) return false;
    this.evictedCacheKeys++;
    this.#remove(this.#keyspace.databases[chosen.database], chosen.ref);
    return true;
  }

  /** True if evicting cache keys can free about `bytes`. It reads only as many as that takes. */
  cacheHolds(bytes: number): boolean {
    const { databases, tables, values } = this.#keyspace;
    const found: number[] = [];
    let missingBytes = bytes;
    for (const { cache } of databases) {
      if (cache === undefined) continue;
      if (!cache.isComplete) return true;
      for (let entry = 0; entry < tables.directorySize(cache.root); found.length = 0) {
        entry = tables.recordsOfSegment(cache.root, entry, found);
        for (const ref of found) {
          if (this.#mayEvict(ref)) missingBytes -= values.bytesUsed(ref, this.samples);
          if (missingBytes <= 0) return true;
        }
      }
    }
    return false;
  }

  /** True if some existing key may be evicted. */
  get hasCandidates(): boolean {
    if (this.hasCacheKeys) return true;
    const policy = this.#policy;
    if (policy === undefined) return false;
    return this.#keyspace.databases.some(
      (db) => (policy.isVolatile ? db.expiringSize : db.size) > 0,
    );
  }

  /** Evicts one key by the policy. Returns false if no key can be evicted. */
  evict(): boolean {
    const policy = this.#policy;
    if (policy === undefined) return false;
    const among = policy.isVolatile ? 'expiring' : 'all';
    const chosen = policy.order === 'random' ? this.#draw(policy) : this.#best(among, policy.order);
    if (chosen === undefined) return false;
    this.#remove(this.#keyspace.databases[chosen.database], chosen.ref);
    return true;
  }

  #remove(db: Database, ref: number): void {
    const keyspace = this.#keyspace;
    const key = keyspace.keyOf(ref);
    const isLazy = keyspace.settings.lazyEviction;
    keyspace.remove(db, ref, isLazy);
    this.evictedKeys++;
    const { listener } = keyspace;
    if (listener === undefined) return;
    listener.changed(db.index, key, 0, key.length);
    listener.notify(eventClasses.evicted, 'evicted', db.index, key, 0, key.length);
    listener.deleted(db.index, key, 0, key.length, isLazy);
  }

  #mayEvict(ref: number): boolean {
    return !this.#keyspace.isHidden(ref) && !isNoEvict(this.#keyspace.arena, ref);
  }

  /** Picks a random key, rotating through the databases. */
  #draw({ isVolatile }: EvictionPolicy): Pick<Candidate, 'database' | 'ref'> | undefined {
    const { databases, random } = this.#keyspace;
    let rounds = 1;
    for (let i = 0; i < rounds * databases.length; i++) {
      this.#nextDatabase = (this.#nextDatabase + 1) % databases.length;
      const db = databases[this.#nextDatabase];
      const ref = isVolatile ? db.traversal.randomExpiring(random) : db.traversal.randomKey(random);
      if (ref === 0) continue;
      if (this.#mayEvict(ref)) return { database: db.index, ref };
      rounds = fillsMax;
    }
    return undefined;
  }

  #best(among: KeyClass, order: EvictionOrder): Candidate | undefined {
    const { databases } = this.#keyspace;
    const pool = among === 'cache' ? this.#cachePool : this.#pool;
    for (let fills = fillsMax; fills > 0 && this.#fill(pool, among, order); fills--) {
      for (let best = pool.pop(); best !== undefined; best = pool.pop()) {
        const { database, hash, ref } = best;
        const isThere = databases[database].traversal.holds(among, hash, ref);
        if (isThere && this.#mayEvict(ref)) return best;
      }
    }
    return undefined;
  }

  /** Adds samples from all databases to the pool. Returns false if there are no keys to sample. */
  #fill(pool: Candidate[], among: KeyClass, order: EvictionOrder): boolean {
    const { databases, random } = this.#keyspace;
    const wanted = Math.min(this.samples, samplesMax);
    const refs = this.#refs;
    const hashes = this.#hashes;
    let isAny = false;
    for (const db of databases) {
      if (sizeOf(db, among) === 0) continue;
      isAny = true;
      const count = db.traversal.sample(among, random, wanted, refs, hashes);
      for (let i = 0; i < count; i++) {
        if (!this.#mayEvict(refs[i])) continue;
        this.#consider(pool, db.index, hashes[i], refs[i], this.#scoreOf(order, refs[i]));
      }
    }
    return isAny;
  }

  #scoreOf(order: EvictionOrder, ref: number): number {
    const { arena, clock, nowMs, settings } = this.#keyspace;
    if (order === 'ttl') return -expiryOf(arena, ref);
    const access = accessClock(arena, ref);
    if (order === 'lru') return idleSeconds(access, clock);
    return lfuCounterMax - lfuCounter(access, nowMs, settings.lfuDecayMinutes);
  }

  #consider(pool: Candidate[], database: number, hash: number, ref: number, score: number): void {
    let at = 0;
    while (at < pool.length && pool[at].score < score) at++;
    if (pool.length < poolSize) {
      pool.splice(at, 0, { database, hash, ref, score });
      return;
    }
    if (at === 0) return;
    // Drop the worst candidate and reuse its object.
    const entry = pool[0];
    for (let i = 1; i < at; i++) pool[i - 1] = pool[i];
    entry.database = database;
    entry.hash = hash;
    entry.ref = ref;
    entry.score = score;
    pool[at - 1] = entry;
  }
}

function sizeOf(db: Database, keys: KeyClass): number {
  if (keys === 'cache') return db.cache?.size ?? 0;
  return keys === 'expiring' ? db.expiringSize : db.size;
}

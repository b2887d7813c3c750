/**
 * Active expiry finds expired keys that are never accessed, by periodically sampling a few keys.
 * One cycle works as follows:
 *
 *   for some databases, starting where the last cycle ended:
 *     repeat one round: sample the next keys that have an expiry, and delete the expired ones
 *     until few of the sampled keys were expired, or the cycle's time is up
 *
 * Hash fields need no sampling, because each database indexes its hashes by their next expiry.
 * Field expiry takes at most half of a cycle's time, so it cannot starve the expiry of keys.
 *
 * Each tick starts a cycle. If it runs out of time, the scheduler runs further ones.
 * `active-expire-effort` raises the size of a round and lowers the acceptable share of expired
 * keys.
 *
 * (1) Nothing is deleted unless `expiryMode` is 'delete'.
 * (2) The clock is checked only every 4 rounds, so a cycle can exceed its limit by the time it
 *     takes to delete about 80 keys.
 */

import type { Arena } from '../memory/arena.ts';
import { indexedAt } from '../values/timed-root.ts';
import { expiryOf } from '../values/value.ts';
import type { Database } from './database.ts';
import type { FieldExpiry } from './field-expiry.ts';
import type { OwnKeys } from './own-keys.ts';
import type { KeyspaceReaders } from './readers.ts';
import type { ExpiryMode, KeyspaceSettings } from './settings.ts';

const keysPerRound = 20;
/**
 * A cycle moves on to the next database once at most this percentage of a round's keys is expired.
 */
const acceptableStalePercent = 10;
const databasesPerCycle = 16;
/**
 * A round scans the table in steps (calls of `nextExpiring`), and takes at most this many steps for
 * each key that it wants to sample. In a sparse table, many steps find no key.
 */
const stepsPerKey = 20;
const roundsPerClockCheck = 4;
/** Maximum records prefetched per round. */
const loadedMax = 64;
/**
 * One step of field expiry deletes up to `fieldsPerStep` fields of one hash. The clock is checked
 * after every `hashesPerClockCheck` such steps.
 */
const fieldsPerStep = 32;
const hashesPerClockCheck = 4;
/** Expired fields wait this long for long reads of their hash, which may follow each other. */
const readWaitMsMax = 5000;

/** The part of the keyspace that active expiry needs. */
export interface Expirable {
  readonly arena: Arena;
  readonly databases: readonly Database[];
  readonly settings: KeyspaceSettings;
  readonly expiryMode: ExpiryMode;
  readonly readers: KeyspaceReaders | undefined;
  readonly nowMs: number;
  readonly expiryLeadMs: number;
  /** Keys that a replica's own clients wrote, which its primary does not know about. */
  readonly ownKeys: OwnKeys | undefined;
  readonly fieldExpiry: FieldExpiry;
  /** Deletes an expired key, and propagates and publishes the deletion. */
  expire(db: Database, ref: number): void;
  mayExpire(ref: number): boolean;
}

export class ActiveExpiry {
  /** DEBUG SET-ACTIVE-EXPIRE. */
  isEnabled = true;
  /** A moving average of the fraction of sampled keys that were expired, from 0 to 1. */
  staleShare = 0;
  /** The number of cycles that ran out of time. */
  timeCapReached = 0;
  timeUsedUs = 0;
  /** Keys and hash fields that the cycles have deleted. */
  expiredKeys = 0;
  expiredFields = 0;
  readonly #host: Expirable;
  readonly #found: number[] = [];
  readonly #loaded = new Int32Array(loadedMax);
  #nextDatabase = 0;
  #hitTimeLimit = false;
  // Counters of the current cycle.
  #rounds = 0;
  #sampled = 0;
  #expired = 0;

  constructor(host: Expirable) {
    this.#host = host;
  }

  resetStats(): void {
    this.staleShare = 0;
    this.timeCapReached = 0;
    this.timeUsedUs = 0;
    this.expiredKeys = 0;
    this.expiredFields = 0;
  }

  /** `active-expire-effort` minus 1, so from 0 to 9. */
  get #effort(): number {
    return this.#host.settings.expireEffort - 1;
  }

  /** Returns true if the cycle ran out of time while it was finding expired data. */
  cycle(nowUs: () => number, limitUs = Number.POSITIVE_INFINITY): boolean {
    const { databases, expiryMode } = this.#host;
    if (this.isEnabled) this.#host.ownKeys?.cycle(this.#host);
    if (!this.isEnabled || expiryMode !== 'delete') return false;
    const startUs = nowUs();
    const count = this.#hitTimeLimit
      ? databases.length
      : Math.min(databasesPerCycle, databases.length);
    this.#hitTimeLimit = false;
    this.#rounds = 0;
    this.#sampled = 0;
    this.#expired = 0;
    const isOver = (): boolean => nowUs() - startUs > limitUs;
    const isHalfOver = (): boolean => nowUs() - startUs > limitUs / 2;
    let areFieldsLeft = false;
    for (let i = 0; i < count && !this.#hitTimeLimit; i++) {
      // Advance first, so that a database that uses up all the time does not starve the others.
      const db = databases[this.#nextDatabase++ % databases.length];
      if (db.timedHashes > 0 && !areFieldsLeft)
        areFieldsLeft = this.#expireFieldsTimedOut(db, isHalfOver);
      this.#database(db, isOver);
    }
    if (areFieldsLeft && !this.#hitTimeLimit) {
      // The next cycle begins with the fields of another database.
      this.#nextDatabase++;
      this.#hitTimeLimit = true;
      this.timeCapReached++;
    }
    this.timeUsedUs += nowUs() - startUs;
    this.expiredKeys += this.#expired;
    const share = this.#sampled === 0 ? 0 : this.#expired / this.#sampled;
    this.staleShare = share * 0.05 + this.staleShare * 0.95;
    return areFieldsLeft || (this.#hitTimeLimit && this.#expired > 0);
  }

  /** Deletes expired fields. Returns true if it ran out of time before finishing. */
  #expireFieldsTimedOut(db: Database, isOver: () => boolean): boolean {
    const { arena, expiryLeadMs, fieldExpiry, nowMs } = this.#host;
    for (let steps = 1; ; steps++) {
      const ref = db.nextTimedHash(nowMs + expiryLeadMs);
      if (ref === 0) return false;
      if (this.#host.readers?.locks(ref) && nowMs - indexedAt(arena, ref) < readWaitMsMax)
        return false;
      const before = fieldExpiry.expired;
      fieldExpiry.deleteOldest(db, ref, fieldsPerStep);
      this.expiredFields += fieldExpiry.expired - before;
      if (steps % hashesPerClockCheck === 0 && isOver()) return true;
    }
  }

  #database(db: Database, isOver: () => boolean): void {
    const acceptable = acceptableStalePercent - this.#effort;
    for (;;) {
      this.#rounds++;
      if (db.expiringSize === 0) {
        db.averageTtlMs = 0;
        return;
      }
      const sampledBefore = this.#sampled;
      const expiredBefore = this.#expired;
      this.#round(db);
      if (this.#rounds % roundsPerClockCheck === 0 && isOver()) {
        this.#hitTimeLimit = true;
        this.timeCapReached++;
        return;
      }
      const sampled = this.#sampled - sampledBefore;
      const expired = this.#expired - expiredBefore;
      if (sampled > 0 && Math.floor((expired * 100) / sampled) <= acceptable) return;
    }
  }

  /**
   * Samples about `keysPerRound` keys and deletes the expired ones. The sample can be larger,
   * because `nextExpiring` returns several keys at a time.
   */
  #round(db: Database): void {
    const { arena, nowMs } = this.#host;
    const wanted = Math.min(keysPerRound + (keysPerRound / 4) * this.#effort, db.expiringSize);
    const found = this.#found;
    found.length = 0;
    let steps = wanted * stepsPerKey;
    // Stop at the end of the table, because a key sampled twice would be deleted twice.
    while (found.length < wanted && steps-- > 0 && db.nextExpiring(found));
    // Prefetch the records, so that their cache misses overlap.
    const loaded = Math.min(found.length, this.#loaded.length);
    for (let i = 0; i < loaded; i++) this.#loaded[i] = found[i];
    arena.loadAll(this.#loaded, loaded);
    let ttlSumMs = 0;
    let living = 0;
    for (const ref of found) {
      const ttlMs = expiryOf(arena, ref) - nowMs;
      if (ttlMs > 0) {
        ttlSumMs += ttlMs;
        living++;
      }
      if (ttlMs >= this.#host.expiryLeadMs || !this.#host.mayExpire(ref)) continue;
      if (this.#host.readers?.locks(ref)) continue;
      this.#host.expire(db, ref);
      this.#expired++;
    }
    this.#sampled += found.length;
    if (living > 0) addTtlSample(db, Math.floor(ttlSumMs / living));
  }
}

/** Adds a sampled average TTL to the estimate, with a weight of 2%. */
function addTtlSample(db: Database, averageMs: number): void {
  const before = db.averageTtlMs === 0 ? averageMs : db.averageTtlMs;
  db.averageTtlMs = Math.floor(before / 50) * 49 + Math.floor(averageMs / 50);
}

/**
 * Lists and samples the keys of one database, without changing it. The methods push the refs of the
 * records that they find onto `found`.
 *
 * (1) Traversals skip hidden keys (keyspace.ts), unless the caller asks for all `stored` keys.
 */
import type { Prng } from '../../common/base/prng.ts';
import { sampleTable, segmentHolds } from '../structures/table-sample.ts';
import { scanTable } from '../structures/table-walk.ts';
import { expiryOf } from '../values/value.ts';
import type { Database, DatabaseHost } from './database.ts';
import type { DatabaseRoots } from './key-walk.ts';

/** Which keys a traversal finds. See (1). */
type Scope = 'visible' | 'stored';

/** All keys, those with an expiry, or those that `cache-prefixes` names. */
export type KeyClass = 'all' | 'expiring' | 'cache';

/** After this many hidden keys in a row, `randomKey` takes the slower way through the slots. */
const randomTriesMax = 16;

export class Traversal {
  readonly #host: DatabaseHost;
  readonly #db: Database;

  constructor(host: DatabaseHost, db: Database) {
    this.#host = host;
    this.#db = db;
  }

  /**
   * Pushes the records of the hash table segment at position `place`, which is 0 in the first call.
   * Returns the next position, or -1 at the end. Do not add or remove keys during the traversal.
   */
  collect(place: number, found: number[], scope: Scope = 'visible'): number {
    const { tables } = this.#host;
    const first = found.length;
    const next = tables.recordsOfSegment(this.#db.keysRoot, place, found);
    if (scope === 'visible') this.#dropHidden(found, first);
    return next < tables.directorySize(this.#db.keysRoot) ? next : -1;
  }

  /**
   * Runs one SCAN call, pushing about `count` records. Returns the next cursor, or 0 at the end.
   */
  scan(cursor: number, count: number, found: number[], scope: Scope = 'visible'): number {
    const first = found.length;
    const next = scanTable(this.#host.tables, this.#db.keysRoot, cursor, count, found);
    if (scope === 'visible') this.#dropHidden(found, first);
    return next;
  }

  #dropHidden(found: number[], first: number): void {
    if (this.#db.hiddenSize === 0) return;
    for (const ref of found.splice(first)) if (!this.#host.isHidden(ref)) found.push(ref);
  }

  /** Returns the earliest expiry of a key, or Infinity. It reads every key that has an expiry. */
  earliestExpiryMs(): number {
    const { arena, tables } = this.#host;
    const found: number[] = [];
    let cursor = 0;
    do cursor = tables.sweep(this.#db.expiringRoot, cursor, found);
    while (cursor !== 0);
    this.#dropHidden(found, 0);
    return found.reduce((ms, ref) => Math.min(ms, expiryOf(arena, ref)), Number.POSITIVE_INFINITY);
  }

  /** Pushes the records of up to `limit` keys of a hash slot. */
  collectSlot(slot: number, limit: number, found: number[], scope: Scope = 'visible'): void {
    if (scope === 'stored' || !this.#host.hidesSlot(slot))
      this.#db.slots?.collect(slot, limit, found);
  }

  /** As `scan`, for the keys of one slot. */
  scanSlot(slot: number, cursor: number, count: number, found: number[]): number {
    const root = this.#db.slots?.rootOf(slot) ?? 0;
    if (root === 0 || this.#host.hidesSlot(slot)) return 0;
    return scanTable(this.#host.tables, root, cursor, count, found);
  }

  /** Returns the table locations that a `KeyWalk` needs to visit only the keys of these slots. */
  rootsOf(slots: readonly number[]): DatabaseRoots[] {
    const expiringRoot = this.#db.expiringRoot;
    const roots = slots.map((slot) => this.#db.slots?.rootOf(slot) ?? 0);
    return roots
      .filter((root) => root !== 0)
      .map((keysRoot) => ({ index: this.#db.index, keysRoot, expiringRoot }));
  }

  /** A key chosen uniformly, or 0 when there is none. */
  randomKey(prng: Prng): number {
    const { hiddenSize, size } = this.#db;
    if (hiddenSize === size) return 0;
    for (let i = 0; i < randomTriesMax; i++) {
      const ref = this.#host.tables.random(this.#db.keysRoot, prng);
      if (hiddenSize === 0 || !this.#host.isHidden(ref)) return ref;
    }
    return this.#db.slots?.randomVisible(size - hiddenSize, prng) ?? 0;
  }

  /** Returns a uniformly random key that has an expiry, or 0. */
  randomExpiring(prng: Prng): number {
    return this.#host.tables.random(this.#db.expiringRoot, prng);
  }

  /**
   * Fills `refs` and `hashes` with keys that are adjacent in the table, from a random position.
   * Returns the number of keys sampled.
   */
  sample(among: KeyClass, prng: Prng, count: number, refs: Int32Array, hashes: Int32Array): number {
    const root = this.#tableOf(among);
    return root === 0 ? 0 : sampleTable(this.#host.arena, root, prng, count, refs, hashes);
  }

  /** Returns true if the record is among these keys. It does not read the record. */
  holds(among: KeyClass, hash: number, ref: number): boolean {
    const { arena, tables } = this.#host;
    const root = this.#tableOf(among);
    return root !== 0 && segmentHolds(arena, tables.segmentFor(root, hash), hash, ref);
  }

  #tableOf(keys: KeyClass): number {
    if (keys === 'cache') return this.#db.cache?.root ?? 0;
    return keys === 'expiring' ? this.#db.expiringRoot : this.#db.keysRoot;
  }
}

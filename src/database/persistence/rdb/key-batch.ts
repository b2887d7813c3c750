/**
 * Collects the records (keys with their values) that are being loaded, and inserts them into a
 * database in batches. A key's position in a large hash table is rarely in the CPU cache, so the
 * positions for a whole batch are prefetched before the first insert (bench/micro/rdb.ts).
 *
 * The tables are presized, because growing them would move each key about twice. The announced
 * count may be wrong, so that happens only once a share of those keys has arrived.
 *
 * (1) The batch owns its records until `flush` passes them to the database. If `flush` finds a
 *     duplicate key, it frees the records that follow the duplicate.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import { InsertPrefetch, prefetchedKeysMax } from '../../../storage/keyspace/insert-prefetch.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';

const keysMax = prefetchedKeysMax;
/** The tables are presized once one in this many announced keys has arrived. */
const announcedPerLoadedMax = 32;
/** The size of both presized tables, per key. */
const tableBytesPerKey = 24;

type BatchTarget = Pick<Keyspace, 'arena' | 'databases' | 'tables' | 'values'>;

export class KeyBatch {
  /** A record that was not inserted because its key already exists, or 0. */
  duplicate = 0;
  db: Database;
  readonly #keyspace: BatchTarget;
  readonly #replaces: boolean;
  readonly #hashes = new Int32Array(keysMax);
  readonly #refs = new Int32Array(keysMax);
  readonly #prefetch: InsertPrefetch;
  #count = 0;
  /** The counts that the file announces for `db`, until its tables are presized. */
  #announced: { readonly keys: number; readonly expiring: number } | undefined;

  /** If `replaces` is set, an existing key is overwritten. */
  constructor(keyspace: BatchTarget, replaces: boolean) {
    this.#keyspace = keyspace;
    this.#replaces = replaces;
    this.#prefetch = new InsertPrefetch(keyspace, this.#hashes);
    this.db = keyspace.databases[0];
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  select(db: Database): void {
    assert(this.isEmpty, 'key batch: its records belong to one database');
    this.db = db;
    this.#announced = undefined;
  }

  /** Notes the announced counts, unless `db` already has keys. */
  expect(keys: number, expiring: number): void {
    if (this.db.size === 0) this.#announced = { keys, expiring: Math.min(keys, expiring) };
  }

  /** Queues a record for `db`. `hash` is the hash of its key. */
  add(ref: number, hash: number): void {
    if (this.#count === keysMax) this.flush();
    this.#hashes[this.#count] = hash;
    this.#refs[this.#count] = ref;
    this.#count++;
  }

  /**
   * Inserts all queued records. If a key already exists and cannot be replaced, stores the new
   * record in `duplicate` for the caller, and frees the remaining records.
   */
  flush(): void {
    const { values } = this.#keyspace;
    const hashes = this.#hashes;
    const count = this.#count;
    this.#presize();
    this.#prefetch.keys(this.db, count);
    this.#prefetch.expiries(this.db, count);
    this.#count = 0;
    for (let i = 0; i < count; i++) {
      const ref = this.#refs[i];
      if (this.duplicate !== 0) values.free(ref);
      else if (!this.db.mayHave(hashes[i]) || this.#isNew(ref, hashes[i])) {
        this.db.load(hashes[i], ref);
      } else {
        this.duplicate = ref;
      }
    }
  }

  #presize(): void {
    if (this.#announced === undefined) return;
    const { expiring, keys } = this.#announced;
    if (keys > announcedPerLoadedMax * (this.db.size + this.#count)) return;
    this.#announced = undefined;
    if (this.#keyspace.arena.headroom.has(keys * tableBytesPerKey)) this.db.reserve(keys, expiring);
  }

  /**
   * Returns true if the record can be inserted. If its key exists and `#replaces` is set, the
   * existing key is deleted first.
   */
  #isNew(ref: number, hash: number): boolean {
    const { arena } = this.#keyspace;
    const start = arena.base(ref) + keyAt(arena, ref);
    const end = start + keyLength(arena, ref);
    const had = this.db.findHashed(hash, arena.bytes(ref), start, end);
    if (had === 0) return true;
    if (!this.#replaces) return false;
    this.db.delete(had);
    return true;
  }
}

/** Prefetches what the insertion of many keys will read, so that the cache misses overlap. */
import type { Database } from './database.ts';
import type { Keyspace } from './keyspace.ts';

export const prefetchedKeysMax = 128;
/** If fewer of the keys have a TTL, prefetching their table costs more than it saves. */
const expiringShareMin = 1 / 4;

type Host = Pick<Keyspace, 'arena' | 'tables'>;

export class InsertPrefetch {
  readonly #host: Host;
  readonly #hashes: Int32Array;
  readonly #places = new Int32Array(prefetchedKeysMax);
  /** Receives prefetched values, so that the compiler cannot eliminate the loads. */
  #loaded = 0;

  /** The methods use the first `count` elements of `hashes`. */
  constructor(host: Host, hashes: Int32Array) {
    this.#host = host;
    this.#hashes = hashes;
  }

  keys(db: Database, count: number): void {
    this.#table(db.roots.keysRoot, count);
  }

  expiries(db: Database, count: number): void {
    if (db.expiringSize > db.size * expiringShareMin) this.#table(db.roots.expiringRoot, count);
  }

  /** An insertion reads the key's slot and the header of its segment. */
  #table(root: number, count: number): void {
    const { arena, tables } = this.#host;
    const places = this.#places;
    for (let i = 0; i < count; i++) places[i] = tables.home(root, this.#hashes[i]);
    arena.loadAll(places, count);
    for (let i = 0; i < count; i++) places[i] = tables.segmentFor(root, this.#hashes[i]);
    let loaded = 0;
    for (let i = 0; i < count; i++) loaded ^= arena.i32(places[i], 0);
    this.#loaded ^= loaded;
  }
}

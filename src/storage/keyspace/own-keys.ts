/**
 * Tracks the expiring keys that clients wrote directly to a replica. The primary does not know
 * about these keys, so the replica must expire them itself.
 *
 * (1) An entry may be stale, because its key may have been deleted, made persistent, or recreated
 *     by the primary. The first two cases are detected when the entry is checked. If the primary
 *     recreated the key with an expiry, the replica expires the key itself, slightly before the
 *     primary's deletion would arrive.
 */
import { latin1, latin1Bytes, textBytesMax } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import { expires, expiryOf } from '../values/value.ts';
import type { Database } from './database.ts';

/**
 * In each database, a call of `cycle` stops after it has found `liveKeysPerCycle` unexpired keys or
 * has checked `keysPerCycle` keys in total.
 */
const liveKeysPerCycle = 20;
const keysPerCycle = 2000;

interface OwnKeysHost {
  readonly arena: Arena;
  readonly databases: readonly Database[];
  readonly nowMs: number;
  expire(db: Database, ref: number): void;
}

export class OwnKeys {
  /** Key names by database, with the most recently checked ones last. */
  readonly #names = new Map<number, Set<string>>();

  get count(): number {
    let count = 0;
    for (const names of this.#names.values()) count += names.size;
    return count;
  }

  add(database: number, key: Uint8Array, start: number, end: number): void {
    if (end - start > textBytesMax) return;
    const names = this.#names.get(database);
    if (names === undefined) this.#names.set(database, new Set([latin1(key, start, end)]));
    else names.add(latin1(key, start, end));
  }

  clear(): void {
    this.#names.clear();
  }

  /** Deletes expired keys, and drops stale entries. */
  cycle(host: OwnKeysHost): void {
    for (const [index, names] of this.#names) {
      this.#database(host, host.databases[index], names);
      if (names.size === 0) this.#names.delete(index);
    }
  }

  #database(host: OwnKeysHost, db: Database, names: Set<string>): void {
    const { arena, nowMs } = host;
    let living = 0;
    let left = Math.min(names.size, keysPerCycle);
    for (const name of names) {
      if (left-- === 0 || living === liveKeysPerCycle) return;
      names.delete(name);
      const key = latin1Bytes(name);
      const ref = db.find(key, 0, key.length);
      if (ref === 0 || !expires(arena, ref)) continue;
      if (expiryOf(arena, ref) < nowMs) {
        host.expire(db, ref);
      } else {
        names.add(name);
        living++;
      }
    }
  }
}

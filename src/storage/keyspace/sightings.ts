/**
 * Records the keys in which commands have hidden expired data without deleting it, as KEYS and
 * HGETALL do. A Raft leader deletes that data before it replies. Otherwise the next leader, whose
 * clock may be behind, would show the data again.
 */
import { latin1, latin1Bytes, stringBytesMax } from '../../common/base/bytes.ts';
import { firstExpiryMs } from '../values/timed-root.ts';
import type { Keyspace } from './keyspace.ts';

export class ExpirySightings {
  readonly #keyspace: Keyspace;
  readonly #keys = new Set<string>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0;
  }

  /** Called for each record whose expiry is checked. */
  checked(ref: number): void {
    const keyspace = this.#keyspace;
    if (firstExpiryMs(keyspace.arena, ref) >= keyspace.nowMs || !this.#mayDelete) return;
    const key = keyspace.keyOf(ref);
    if (key.length <= stringBytesMax) this.#keys.add(latin1(key, 0, key.length));
  }

  /** Does what active expiry would do later. Must be called between commands. */
  deleteAll(): void {
    const keyspace = this.#keyspace;
    const { databases, fieldExpiry } = keyspace;
    const affected = databases.filter((db) => db.expiringSize + db.timedHashes > 0);
    for (const name of this.#mayDelete ? this.#keys : []) {
      const key = latin1Bytes(name);
      // A record does not know its database. An expired namesake in another one may go too.
      for (const db of affected) {
        const ref = keyspace.peek(db, key, 0, key.length);
        if (ref === 0 || !fieldExpiry.isDue(ref)) continue;
        fieldExpiry.deleteOldest(db, ref, Number.POSITIVE_INFINITY);
      }
    }
    this.#keys.clear();
  }

  get #mayDelete(): boolean {
    return this.#keyspace.expiryMode === 'delete' && this.#keyspace.activeExpiry.isEnabled;
  }
}

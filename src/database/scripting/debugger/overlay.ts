/**
 * Isolates a debugged script's changes from the data that other clients see. While the script runs,
 * the databases hold the script's private copies of the keys. While the script is paused, the
 * databases hold the real keys.
 *
 *   in the database   real ◀──exchange──▶ private
 *   hidden here       private             real
 *
 * (1) Only keys that the script is about to change are copied, each at most once.
 */
import { copyBytes, latin1, textBytesMax } from '../../../common/base/bytes.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { accessClock, copyExpiry, expires, setAccessClock } from '../../../storage/values/value.ts';

/**
 * Limits on the number of changed keys and on the total size of their names, which are stored on
 * the JavaScript heap.
 */
const keysMax = 100_000;
const keyBytesMax = 64 * 1024 * 1024;

interface ChangedKey {
  readonly database: number;
  readonly key: Uint8Array;
  /**
   * The version of the key, real or private, that is currently swapped out of the database. It is a
   * reference to the key's record, or 0 if the key does not exist in that version.
   */
  hidden: number;
}

export class Overlay {
  readonly #keyspace: Keyspace;
  readonly #keys = new Map<string, ChangedKey>();
  #keyBytes = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /**
   * Swaps in a private copy of the key whose name is bytes[start, end). Call this method only while
   * the databases hold the script's copies. Returns false if a limit on changed keys is reached or
   * memory is low.
   */
  touch(database: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > textBytesMax) return false;
    const name = `${database}:${latin1(bytes, start, end)}`;
    if (this.#keys.has(name)) return true;
    const { arena } = this.#keyspace;
    this.#keyBytes += end - start;
    const isFull = this.#keys.size === keysMax || this.#keyBytes > keyBytesMax;
    if (isFull || arena.isLowOnMemory) return false;
    const key = new Uint8Array(end - start);
    copyBytes(bytes, start, end, key, 0);
    const changed: ChangedKey = { database, key, hidden: 0 };
    this.#keys.set(name, changed);
    changed.hidden = this.#copyOf(changed);
    this.#exchange(changed);
    return true;
  }

  /** Swaps the private copies with the real keys. */
  exchange(): void {
    for (const key of this.#keys.values()) this.#exchange(key);
  }

  /** Frees the private copies. Call this method only while the databases hold the real keys. */
  drop(): void {
    for (const { hidden } of this.#keys.values()) {
      if (hidden !== 0) this.#keyspace.reclaimer.free(hidden);
    }
    this.#keys.clear();
  }

  #exchange(changed: ChangedKey): void {
    const { database, hidden, key } = changed;
    const { databases, hasher } = this.#keyspace;
    const db = databases[database];
    const hash = hasher.hash(key, 0, key.length);
    const found = db.findHashed(hash, key, 0, key.length);
    if (found !== 0) db.detach(found);
    if (hidden !== 0) db.load(hash, hidden);
    changed.hidden = found;
  }

  /** Copies the key's record, including its expiry. Returns 0 if the key does not exist. */
  #copyOf({ database, key }: ChangedKey): number {
    const keyspace = this.#keyspace;
    const { arena, databases, records, values } = keyspace;
    const ref = databases[database].find(key, 0, key.length);
    if (ref === 0 || keyspace.isExpired(ref)) return 0;
    let copied = values.copy(ref, key, 0, key.length);
    if (expires(arena, ref)) {
      copied = records.setExpiry(copied, 0);
      copyExpiry(arena, ref, copied);
    }
    setAccessClock(arena, copied, accessClock(arena, ref));
    return copied;
  }
}

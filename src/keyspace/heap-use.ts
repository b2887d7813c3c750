/**
 * Accounts for client state on the JavaScript heap: watched keys, keys that clients are blocked on,
 * subscriptions, queued commands and client names. A full heap would crash the process, so all of
 * this state is counted. `server/clients/clients.ts` enforces the limit.
 *
 * (1) `bytes` is the sum of `heapBytes` over all users. A user is a client that is charged for heap
 *     memory, not an ACL user.
 */

export interface HeapUser {
  heapBytes: number;
}

/**
 * The estimated size of one item's map entries, set entries and small objects. The item's string is
 * counted separately. Measured values are 508 bytes for a subscription and 324 for a watched key.
 */
const entryBytes = 512;

export class HeapUse {
  bytes = 0;
  /** The limit on `bytes`, which the server sets. */
  bytesMax = Number.POSITIVE_INFINITY;

  /** Charges the user for `things` items whose strings total `textBytes`. */
  keep(user: HeapUser, things: number, textBytes: number): void {
    this.#add(user, things * entryBytes + textBytes);
  }

  drop(user: HeapUser, things: number, textBytes: number): void {
    this.#add(user, -things * entryBytes - textBytes);
  }

  /** Releases everything charged to the user. */
  forget(user: HeapUser): void {
    this.#add(user, -user.heapBytes);
  }

  #add(user: HeapUser, bytes: number): void {
    user.heapBytes += bytes;
    this.bytes += bytes;
  }
}

/**
 * Accounts for client state on the JavaScript heap: watched keys, keys that clients are blocked on,
 * subscriptions, queued commands and client names. A full heap would crash the process, so all of
 * this state is counted. `server/clients/clients.ts` enforces the limit.
 *
 * (1) `bytes` is the sum of `heapBytes` over all users. A user is a client that is charged for heap
 *     memory, not an ACL user.
 */
import type { Host } from '../platform/host.ts';

type HeapHost = Pick<Host, 'memory' | 'releaseMemory'>;

export interface HeapUser {
  heapBytes: number;
}

/**
 * The estimated size of one item's map entries, set entries and small objects. The item's string is
 * counted separately. Measured values are 508 bytes for a subscription and 324 for a watched key.
 */
const entryBytes = 512;
/**
 * The share of the heap that client state may use. A single request that names a million channels
 * or keys can double that usage before the next check.
 */
const clientShareMax = 0.25;
/** A command may fill the heap up to this share. V8 gives up if it stays above 80%. */
const usedShareMax = 0.75;

export class HeapUse {
  bytes = 0;
  /** The limit on `bytes`. */
  bytesMax = Number.POSITIVE_INFINITY;
  #host: HeapHost | undefined;

  /** Until this is called, there are no limits. */
  measureWith(host: HeapHost): void {
    this.#host = host;
    this.bytesMax = host.memory().heapLimitBytes * clientShareMax;
  }

  /** Returns true if the heap can take `bytes` more, if necessary after a garbage collection. */
  hasRoom(bytes: number): boolean {
    const host = this.#host;
    if (host === undefined) return true;
    const { heapLimitBytes, heapUsedBytes } = host.memory();
    const usedBytesMax = heapLimitBytes * usedShareMax - bytes;
    if (heapUsedBytes <= usedBytesMax) return true;
    if (usedBytesMax < 0) return false;
    host.releaseMemory();
    return host.memory().heapUsedBytes <= usedBytesMax;
  }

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

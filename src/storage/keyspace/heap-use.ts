/**
 * The limit on the JavaScript heap, which all of its consumers share. A full heap would crash the
 * process. The limit applies to the measured heap, so each consumer sees all others, and estimates
 * only decide when to measure (docs/decisions/memory.md).
 *
 * Client state is also counted per client, so that `server/clients/clients.ts` can close the
 * largest: watched keys, keys that clients are blocked on, subscriptions, queued commands and
 * names.
 *
 * *Definitions* stay until a client deletes them, and a restart loads most of them again: users,
 * loaded scripts, function libraries, index definitions, dictionaries and settings. They are
 * counted by estimates that include the copy with which they are saved or loaded.
 *
 * (1) `bytes` is the sum of `heapBytes` over all users. A user is a client that is charged for heap
 *     memory, not an ACL user.
 */
import type { Host } from '../../common/platform/host.ts';

type HeapHost = Pick<Host, 'memory' | 'releaseMemory'> & Partial<Pick<Host, 'memoryLimitBytes'>>;

export interface HeapUser {
  heapBytes: number;
}

/** A log that keeps what clients have sent, such as the slow log. */
export interface HeapLog extends HeapUser {
  dropOldest(): void;
}

/**
 * The estimated size of one item's map entries, set entries and small objects. The item's string is
 * counted separately. Measured values are 508 bytes for a subscription and 324 for a watched key.
 */
const entryBytes = 512;
/** A string that was cut or joined consists of several objects. */
const stringBytes = 96;
/** Scripts and the rows of queries grow fast, so they stop at this share of the heap. */
const workShareMax = 0.75;
/** Nothing is admitted beyond this share. */
const fullShare = 0.85;
/** An application can fill its own heap further. Its small scripts run up to this share. */
const lastShare = 0.95;
/** State that the server can discard must leave most of the heap to commands. */
const discardableShareMax = 0.25;
/** All definitions together. The rest of the heap lets the server replace, save and load them. */
const definitionShareMax = 0.25;
/** Users and scripts can each take this much, so that full indexes stop no login or application. */
const reserveShare = 1 / 128;
/** Smaller growth is not refused, so that `on` can always become `off`. */
const editBytesMax = 16;
/** Of a container's memory. Code takes several times its estimate, partly outside the heap. */
const codeShareMax = 1 / 32;
/** All logs together, whatever lengths are configured. */
const logShareMax = 1 / 8;
/** The heap is measured each time that client state has grown by this share. */
const clientStepShare = 1 / 64;
/**
 * V8 ends the process after four collections in a row that free little and take most of the time.
 * After this many that made no room, the next one waits for a multiple of their duration.
 */
const backoff = { failuresMin: 2, factor: 3 };
const unmeasuredBytesMax = 256 * 1024;

/** Estimates the size of a log entry with these strings. */
export function logEntryBytes(texts: readonly string[]): number {
  return texts.reduce((bytes, { length }) => bytes + stringBytes + length, entryBytes);
}

export class HeapUse {
  bytes = 0;
  limitBytes = Number.POSITIVE_INFINITY;
  /** The most that client state, or a cache, may take even if the heap has room. */
  bytesMax = Number.POSITIVE_INFINITY;
  /** The limit on the estimated size of the code of frequent scripts. */
  codeBytesMax = Number.POSITIVE_INFINITY;
  /** Frees some compiled code of scripts. Returns false if there is none to free. */
  dropCode = (): boolean => false;
  readonly logs: HeapLog[] = [];
  /** For each kind of definition, a function that returns its size in constant time. */
  readonly definitions = new Map<string, () => number>();
  #host: HeapHost | undefined;
  readonly #dropCache: (bytes: number) => boolean;
  /** The lowest value of `bytes` since the heap was last measured for it. */
  #measuredClientBytes = 0;
  #unmeasuredBytes = 0;
  #monotonicUs = (): number => 0;
  #failures = 0;
  #nextCollectionUs = 0;

  constructor(dropCache: (bytes: number) => boolean) {
    this.#dropCache = dropCache;
  }

  /** Until this is called, there are no limits. */
  measureWith(host: HeapHost, monotonicUs = this.#monotonicUs): void {
    this.#monotonicUs = monotonicUs;
    this.#host = host;
    this.limitBytes = host.memory().heapLimitBytes;
    this.bytesMax = this.limitBytes * discardableShareMax;
    const memoryBytes = host.memoryLimitBytes?.() || Number.POSITIVE_INFINITY;
    this.codeBytesMax = Math.min(this.bytesMax, memoryBytes * codeShareMax);
  }

  /** What a script or a query can allocate without a garbage collection. */
  get roomBytes(): number {
    return Math.max(0, this.#bytesBelow(workShareMax));
  }

  /** Returns true if a script or a query may take `bytes` more. Frees memory if necessary. */
  hasRoom(bytes: number): boolean {
    return this.#obtains(bytes, workShareMax);
  }

  /** Like `roomBytes`, for a small script in an application's heap. */
  get lastRoomBytes(): number {
    return Math.max(0, this.#bytesBelow(lastShare));
  }

  /** Frees memory if `lastRoomBytes` is less than `bytes`. */
  makeLastRoom(bytes: number): void {
    this.#obtains(bytes, lastShare);
  }

  /** Like `hasRoom`, for all other consumers. It is cheap enough to call for each small object. */
  admits(bytes: number): boolean {
    if (this.#unmeasuredBytes + bytes < unmeasuredBytesMax) this.#unmeasuredBytes += bytes;
    else if (this.#obtains(bytes, fullShare)) this.#unmeasuredBytes = 0;
    else return false;
    return true;
  }

  /** Returns true if the definitions may grow by `bytes`. `kind` selects a reserve. */
  admitsDefinition(bytes: number, kind = ''): boolean {
    if (bytes <= editBytesMax) return true;
    const ownBytes = this.definitions.get(kind)?.() ?? Number.POSITIVE_INFINITY;
    const fits =
      ownBytes + bytes <= this.limitBytes * reserveShare ||
      this.#definedBytes + bytes <= this.limitBytes * definitionShareMax;
    return fits && this.admits(bytes);
  }

  get #definedBytes(): number {
    let bytes = 0;
    for (const bytesOf of this.definitions.values()) bytes += bytesOf();
    return bytes;
  }

  /** Returns the limit on `bytes`. If the heap is full, their latest growth must be undone. */
  checkClients(): number {
    const before = this.#measuredClientBytes;
    const stepBytes = this.limitBytes * clientStepShare;
    if (this.bytes < before) this.#measuredClientBytes = this.bytes;
    if (this.bytes <= before + stepBytes) return this.bytesMax;
    this.#measuredClientBytes = this.bytes;
    if (this.#obtains(0, fullShare)) return this.bytesMax;
    return Math.min(this.bytesMax, Math.max(before, stepBytes));
  }

  /** Call it after a log has grown. The largest log gives up its oldest entries. */
  trimLogs(): void {
    for (;;) {
      let bytes = 0;
      let [largest] = this.logs;
      for (const log of this.logs) {
        bytes += log.heapBytes;
        if (log.heapBytes > largest.heapBytes) largest = log;
      }
      if (bytes <= this.limitBytes * logShareMax) return;
      largest.dropOldest();
    }
  }

  #bytesBelow(share: number): number {
    // A save cannot be refused, so room is kept for its copy of the definitions.
    const copyBytes = Math.min(this.#definedBytes, this.limitBytes * definitionShareMax) / 2;
    const usedBytes = this.#host?.memory().heapUsedBytes ?? 0;
    // Whatever filled the heap is gone, such as a script that has failed.
    if (usedBytes < this.limitBytes / 2) this.#failures = 0;
    return this.limitBytes * share - copyBytes - usedBytes;
  }

  #obtains(bytes: number, share: number): boolean {
    if (bytes <= this.#bytesBelow(share)) return true;
    if (bytes > this.limitBytes * share) return false;
    const startUs = this.#monotonicUs();
    if (startUs < this.#nextCollectionUs) return false;
    const hasRoom = this.#makesRoom(bytes, share);
    this.#failures = hasRoom ? 0 : this.#failures + 1;
    if (this.#failures >= backoff.failuresMin) {
      const endUs = this.#monotonicUs();
      this.#nextCollectionUs = endUs + backoff.factor * (endUs - startUs);
    }
    return hasRoom;
  }

  #makesRoom(bytes: number, share: number): boolean {
    for (;;) {
      this.#host?.releaseMemory();
      const missingBytes = bytes - this.#bytesBelow(share);
      if (missingBytes <= 0) return true;
      if (!this.dropCode() && !this.#dropCache(missingBytes)) return false;
    }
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

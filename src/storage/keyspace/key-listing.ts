/**
 * Lists the keys that a database had at one instant, for KEYS and SCAN, while other clients keep
 * writing. The table is traversed in an order of hashes, so any key is either behind the cursor or
 * ahead of it. Changes behind it do not matter. Ahead of it:
 *
 * (1) A key that is about to be removed is listed at once.
 * (2) A key that is added is *settled*: its name is remembered, and it is never listed.
 * (3) A key whose new TTL changes whether it had expired at that instant counts as removed and
 *     added.
 */
import { latin1, textBytesMax } from '../../common/base/bytes.ts';
import { keySlot } from '../../common/base/crc16.ts';
import { preparedMax } from '../memory/view.ts';
import { Element } from '../structures/element.ts';
import { readKey } from '../structures/record.ts';
import { precedesScan, precedesSegment } from '../structures/table.ts';
import type { TableScan } from '../structures/table-walk.ts';
import { expiryOf } from '../values/value.ts';
import type { Database } from './database.ts';
import type { Keyspace } from './keyspace.ts';

/** The heap that the settled names of one listing may take. */
const settledBytesMax = 32 * 1024 * 1024;
const bytesPerName = 128;

const key = new Element();
const prefetched = new Int32Array(preparedMax);

export interface ListingOptions<Output> {
  /** The position and length of a SCAN call. By default, all keys are listed. */
  readonly scan?: TableScan;
  matches(bytes: Uint8Array, start: number, end: number): boolean;
  list(output: Output, ref: number, key: Element): void;
  /** Gets the matching keys that a step has left out because they had expired. */
  expired?(ref: number): void;
}

export class KeyListing<Output> {
  readonly #keyspace: Keyspace;
  readonly #db: Database;
  readonly #options: ListingOptions<Output>;
  /** What was hidden at the instant. */
  readonly #hidesBefore: number;
  readonly #hiddenSlots: Uint8Array | undefined;
  #cursor: number;
  #isDone = false;
  /** True if segments may have been merged since the last step, so that keys can be found again. */
  #isRearranged = false;
  /** By hash. */
  #settled: Map<number, string[]> | undefined;
  #settledBytes = 0;

  constructor(keyspace: Keyspace, db: Database, options: ListingOptions<Output>) {
    this.#keyspace = keyspace;
    this.#db = db;
    this.#options = options;
    this.#hidesBefore = keyspace.hidesBefore;
    this.#hiddenSlots = keyspace.settings.expiry === 'off' ? undefined : keyspace.hiddenSlots;
    this.#cursor = options.scan?.cursor ?? 0;
  }

  /** True if the settled names exceed their limit, so the listing must be finished now. */
  get isFull(): boolean {
    return this.#settledBytes > settledBytesMax;
  }

  /** Examines about `most` keys. Returns true at the end. */
  step(output: Output, most: number): boolean {
    const found = this.#next(most);
    for (let from = 0; from < found.length; from += preparedMax) {
      const count = Math.min(preparedMax, found.length - from);
      for (let i = 0; i < count; i++) prefetched[i] = found[from + i];
      this.#keyspace.arena.loadAll(prefetched, count);
      for (let i = 0; i < count; i++) {
        const ref = found[from + i];
        if (this.#isWanted(ref) && !this.#list(output, ref)) this.#options.expired?.(ref);
      }
    }
    return this.#isDone;
  }

  #next(most: number): number[] {
    const { tables } = this.#keyspace;
    const { keysRoot } = this.#db.roots;
    const { scan } = this.#options;
    let found: number[] = [];
    for (let steps = 0; !this.#isDone && found.length < most && steps < most; steps++) {
      scan?.step(tables, keysRoot, found);
      const next = scan?.cursor ?? tables.scanSegment(keysRoot, this.#cursor, found);
      if (this.#isRearranged) found = found.filter((ref) => this.#isAhead(this.#hashOf(ref)));
      this.#isRearranged = false;
      this.#cursor = next;
      this.#isDone = scan?.isDone ?? next === 0;
    }
    // SCAN deletes expired keys itself.
    this.#isRearranged = scan !== undefined;
    return found;
  }

  removing(output: Output, hash: number, ref: number): void {
    this.#isRearranged = true;
    if (this.#isAhead(hash) && this.#isWanted(ref)) this.#list(output, ref);
  }

  adding(hash: number, ref: number): void {
    this.#isRearranged = true;
    if (!this.#isAhead(hash) || !this.#isWanted(ref)) return;
    this.#settled ??= new Map();
    this.#settled.set(hash, [...(this.#settled.get(hash) ?? []), nameOfKey()]);
    this.#settledBytes += bytesPerName + key.end - key.start;
  }

  retiming(output: Output, ref: number, atMs: number): void {
    if (this.#hadExpired(expiryOf(this.#keyspace.arena, ref)) === this.#hadExpired(atMs)) return;
    const hash = this.#hashOf(ref);
    this.removing(output, hash, ref);
    this.adding(hash, ref);
  }

  #isAhead(hash: number): boolean {
    const precedes = this.#options.scan === undefined ? precedesSegment : precedesScan;
    return !this.#isDone && !precedes(hash, this.#cursor);
  }

  #hashOf(ref: number): number {
    readKey(this.#keyspace.arena, ref, key);
    return this.#keyspace.hasher.hash(key.bytes, key.start, key.end);
  }

  /** Leaves the record's name in `key`. */
  #isWanted(ref: number): boolean {
    readKey(this.#keyspace.arena, ref, key);
    const { bytes, end, start } = key;
    if (!this.#options.matches(bytes, start, end)) return false;
    if (this.#hiddenSlots?.[keySlot(bytes, start, end)] === 1) return false;
    return this.#settled?.get(this.#hashOf(ref))?.includes(nameOfKey()) !== true;
  }

  /** Returns false if the key had expired. */
  #list(output: Output, ref: number): boolean {
    const { arena, sightings } = this.#keyspace;
    const isLive = !this.#hadExpired(expiryOf(arena, ref));
    if (isLive) this.#options.list(output, ref, key);
    else sightings?.checked(ref);
    return isLive;
  }

  #hadExpired(atMs: number): boolean {
    return atMs >= 0 && atMs < this.#hidesBefore;
  }
}

/** A name that is too long for a string is identified by its start and its hash. */
function nameOfKey(): string {
  return latin1(key.bytes, key.start, Math.min(key.end, key.start + textBytesMax));
}

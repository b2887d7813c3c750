/**
 * Finds the slots that must stay in one shard, because a compaction rule links their keys. No
 * command creates such a rule in a cluster, but data from a plain group or a backup can have one.
 * The search scans the keys in slices, and only if there are time series.
 */
import { latin1Bytes } from '../base/bytes.ts';
import { keySlot } from '../base/crc16.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { printable } from '../raft/settings/names.ts';
import { timeSeriesTag } from '../types/time-series/tag.ts';
import { typeOf } from '../values/value.ts';

const keysPerSlice = 10_000;
/** While there are such rules, the search is repeated to notice that they were deleted. */
const repeatMs = 2000;

export class LinkedSlots {
  #result: ReadonlyMap<number, string> | undefined;
  #found = new Map<number, string>();
  #cursor = 0;
  #dueMs = 0;

  /** Returns the slots, each with its reason, or undefined until the first search is complete. */
  advance(
    { arena, databases, values }: Keyspace,
    nowMs: number,
  ): ReadonlyMap<number, string> | undefined {
    if (!values.hasStore(timeSeriesTag)) return this.#found;
    if (nowMs < this.#dueMs) return this.#result;
    const [database] = databases;
    const refs: number[] = [];
    this.#cursor = database.scan(this.#cursor, keysPerSlice, refs);
    for (const ref of refs) {
      if (typeOf(arena, ref) !== timeSeriesTag) continue;
      for (const keys of values.store(timeSeriesTag).linkedKeys(ref, database)) this.#check(keys);
    }
    if (this.#cursor !== 0) return this.#result;
    this.#dueMs = this.#found.size > 0 ? nowMs + repeatMs : Number.POSITIVE_INFINITY;
    this.#result = this.#found;
    this.#found = new Map();
    return this.#result;
  }

  #check(keys: readonly string[]): void {
    const slots = keys.map((key) => keySlot(latin1Bytes(key), 0, key.length));
    if (slots[0] === slots[1]) return;
    const reason = `the keys of a compaction rule need the same hash tag: ${keys.map(printable).join(' and ')}`;
    for (const slot of slots) this.#found.set(slot, reason);
  }
}

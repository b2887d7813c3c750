/**
 * Finds the slots that must stay in one shard, because a compaction rule links their keys. No
 * command creates such a rule in a cluster, but data from an RDB file or a backup can have one.
 * The search scans the keys in slices, and only if there are time series.
 */
import { keySlot } from '../../common/base/crc16.ts';
import { timeSeriesTag } from '../../database/types/time-series/tag.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../storage/structures/record.ts';
import { typeOf } from '../../storage/values/value.ts';

const keysPerSlice = 10_000;
/** While there are such rules, the search is repeated to notice that they were deleted. */
const repeatMs = 2000;

export class LinkedSlots {
  #result: ReadonlyMap<number, string> | undefined;
  #found = new Map<number, string>();
  #database = 0;
  #cursor = 0;
  #dueMs = 0;

  /** Returns the slots, each with its reason, or undefined until the first search is complete. */
  advance(
    { arena, databases, values }: Keyspace,
    nowMs: number,
  ): ReadonlyMap<number, string> | undefined {
    if (!values.hasStore(timeSeriesTag)) return this.#found;
    if (nowMs < this.#dueMs) return this.#result;
    const database = databases[this.#database];
    const refs: number[] = [];
    this.#cursor = database.traversal.scan(this.#cursor, keysPerSlice, refs);
    for (const ref of refs) {
      if (typeOf(arena, ref) !== timeSeriesTag) continue;
      const reason = values.store(timeSeriesTag).crossSlotLink(ref, database);
      if (reason === undefined) continue;
      const start = arena.base(ref) + keyAt(arena, ref);
      this.#found.set(keySlot(arena.bytes(ref), start, start + keyLength(arena, ref)), reason);
    }
    if (this.#cursor !== 0) return this.#result;
    const next = databases.find(({ index, size }) => index > this.#database && size > 0);
    this.#database = next?.index ?? 0;
    if (next !== undefined) return this.#result;
    this.#dueMs = this.#found.size > 0 ? nowMs + repeatMs : Number.POSITIVE_INFINITY;
    this.#result = this.#found;
    this.#found = new Map();
    return this.#result;
  }
}

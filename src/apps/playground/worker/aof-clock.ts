/**
 * Finds the time of an AOF's last write, at which the clock should stand.
 *
 * (1) Commands have no date, and the snapshot at the start may be days older. The modification time
 *     is right unless the file has been copied.
 * (2) A server logs the deletion of what expires. So the AOF ended at about the first expiry that
 *     is left, or before it. The clock never passes that, so nothing is lost.
 */
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { indexedAt } from '../../../storage/values/timed-root.ts';
import { expiryOf } from '../../../storage/values/value.ts';

/** Call it directly after the load. `modifiedMs` is the time of (1). */
export function aofClockMs({ arena, databases }: Keyspace, modifiedMs: number): number {
  let firstMs = Number.POSITIVE_INFINITY;
  for (const database of databases) {
    const hash = database.nextTimedHash(firstMs);
    if (hash !== 0) firstMs = indexedAt(arena, hash);
    for (let hasMore = database.expiringSize > 0; hasMore;) {
      const found: number[] = [];
      hasMore = database.nextExpiring(found);
      for (const ref of found) firstMs = Math.min(firstMs, expiryOf(arena, ref));
    }
  }
  return Math.min(modifiedMs, firstMs - 1);
}

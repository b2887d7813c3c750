/**
 * Keeps deleted data from raising a member's memory use. UNLINK, FLUSHALL ASYNC and the loading of
 * a snapshot leave *garbage*, which the tick frees slowly, and not at all during a snapshot. The
 * leader's `maxmemory` does not limit the garbage of its followers.
 *
 * (1) At the end of a turn, the data and the garbage together are no larger than the data alone has
 *     been. A turn therefore frees about as much as it has allocated, and no more.
 * (2) A snapshot copies each page at most once, so it at most doubles that.
 */
import type { Engine } from '../../../database/engine/engine.ts';

const stepItems = 100;

export class GarbageLimit {
  /** The largest size of the data without garbage, but at most the current `maxmemory`. */
  #peakBytes = 0;

  /** Called at the end of each turn. */
  enforce({
    gates,
    keyspace,
    memoryLimit,
  }: Pick<Engine, 'gates' | 'keyspace' | 'memoryLimit'>): void {
    const { arena, reclaimer } = keyspace;
    if (gates.busy !== undefined) return;
    while (!reclaimer.isIdle && arena.usedBytes > this.#peakBytes) reclaimer.slice(stepItems);
    if (!reclaimer.isIdle) return;
    const keptBytes = Math.min(this.#peakBytes, memoryLimit.limitBytes || this.#peakBytes);
    this.#peakBytes = Math.max(arena.usedBytes, keptBytes);
  }
}

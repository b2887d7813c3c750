/**
 * Deletes the keys of whole slots in the background. The work is split into short time slices,
 * which together use at most half of the main thread's time.
 */
import type { SlotHost } from './slot-copy.ts';

const budgetUs = 1000;
const keysPerClockCheck = 32;
const delayMs = 1;
/** The retry interval while clients are paused. No key may be deleted during a pause. */
const pausedMs = 10;

export interface Cleaning {
  readonly slots: readonly number[];
  /** Returns false if the work must be abandoned. */
  isWanted(): boolean;
  /** Returns true if the slot's keys should be deleted. */
  isForeign(slot: number): boolean;
  done(): void;
}

export function cleanSlots(server: SlotHost, cleaning: Cleaning): void {
  const { keyspace, monotonicUs, pause, stats } = server.engine;
  const { slots } = cleaning;
  let at = 0;
  const later = (ms: number): void => {
    server.platform.clock.after(ms, () => server.event(slice));
  };
  const slice = (): void => {
    if (!cleaning.isWanted()) return;
    if (pause.holds(keyspace.nowMs)) {
      later(pausedMs);
      return;
    }
    const endUs = monotonicUs() + budgetUs;
    while (at < slots.length) {
      const slot = slots[at];
      let left = 0;
      for (const database of cleaning.isForeign(slot) ? keyspace.databases : []) {
        const before = database.sizeOfSlot(slot);
        if (before === 0) continue;
        left += keyspace.emptySlot(database, slot, keysPerClockCheck);
        stats.dirty += before - database.sizeOfSlot(slot);
      }
      if (left === 0) at++;
      if (monotonicUs() < endUs) continue;
      later(delayMs);
      return;
    }
    cleaning.done();
  };
  later(0);
}

/** Deletes the keys of whole slots in the background, as a task of the scheduler. */
import type { SlotHost } from './slot-copy.ts';

const keysPerClockCheck = 32;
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
  const { keyspace, pause, scheduler, stats } = server.engine;
  const { slots } = cleaning;
  let at = 0;
  const later = (ms: number): void => {
    server.platform.clock.after(ms, () => scheduler.add(slice));
  };
  const slice = (): boolean => {
    if (!cleaning.isWanted()) return false;
    if (pause.isActive(keyspace.nowMs)) {
      later(pausedMs);
      return false;
    }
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
      if (scheduler.isOver()) return true;
    }
    cleaning.done();
    return false;
  };
  later(0);
}

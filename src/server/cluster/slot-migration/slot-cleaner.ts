/**
 * Deletes the keys of whole slots in the background. The work is split into short time slices,
 * which together use at most half of the main thread's time.
 */
import type { SlotJob } from '../../../cluster/slot-migration/job.ts';
import type { Server } from '../../server.ts';

const budgetUs = 1000;
const keysPerClockCheck = 32;
const delayMs = 1;
/** The retry interval while clients are paused. No key may be deleted during a pause. */
const pausedMs = 10;

export interface CleanerOwner {
  /** Returns true if the slot's keys should be deleted. */
  isForeign(slot: number): boolean;
  cleaned(job: SlotJob): void;
}

export class SlotCleaner {
  readonly #server: Server;
  readonly #owner: CleanerOwner;

  constructor(server: Server, owner: CleanerOwner) {
    this.#server = server;
    this.#owner = owner;
  }

  clean(job: SlotJob): void {
    this.#later(job, 0, 0);
  }

  #later(job: SlotJob, at: number, ms: number): void {
    this.#server.platform.clock.after(ms, () => {
      this.#server.event(() => this.#slice(job, at));
    });
  }

  #slice(job: SlotJob, from: number): void {
    // If this node becomes a replica, the job leaves the `cleaning-up` state, and the node's
    // primary deletes the keys instead.
    if (job.state !== 'cleaning-up') return;
    const { keyspace, monotonicUs, pause, stats } = this.#server.engine;
    if (pause.holds(keyspace.nowMs)) {
      this.#later(job, from, pausedMs);
      return;
    }
    const endUs = monotonicUs() + budgetUs;
    let at = from;
    while (at < job.slots.length) {
      const slot = job.slots[at];
      let left = 0;
      for (const database of this.#owner.isForeign(slot) ? keyspace.databases : []) {
        const before = database.sizeOfSlot(slot);
        if (before === 0) continue;
        left += keyspace.emptySlot(database, slot, keysPerClockCheck);
        stats.dirty += before - database.sizeOfSlot(slot);
      }
      if (left === 0) at++;
      if (monotonicUs() < endUs) continue;
      this.#later(job, at, delayMs);
      return;
    }
    this.#owner.cleaned(job);
  }
}

/**
 * Frees the memory of DEL, overwrites, expiry and synchronous flushes in slices, once an iteration
 * of the event loop has used up its allowance (keyspace/reclaim.ts).
 *
 * (1) Only the client that deleted the data waits. Its next command is parked, and its output stays
 *     behind the commit barrier, so it sees the memory as freed.
 */
import { systemMemory } from '../../base/system-memory.ts';
import type { Deferral } from '../../keyspace/reclaim.ts';
import {
  type CommitBarrier,
  type CommitPolicy,
  type Hold,
  OffsetHold,
} from '../clients/commit-barrier.ts';
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { gateBits } from '../gates/gates.ts';
import type { Session } from '../session.ts';
import { isClient } from './parking.ts';

/** About this many blocks are freed in a microsecond. */
const blocksPerUs = 8;

interface Wait {
  /** The number of the client's deletions that have not been freed. */
  pending: number;
  isParked: boolean;
}

export class Freeing implements Deferral, CommitPolicy {
  /** Undefined in Raft mode, where a failover must be able to release a committed reply at once. */
  barrier: CommitBarrier | undefined;
  readonly #engine: Engine;
  readonly #waits = new Map<Session, Wait>();
  #freedBlocks = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
    engine.keyspace.reclaimer.deferral = this;
  }

  iterationEnded(): void {
    this.#freedBlocks = 0;
  }

  allow(blocks: number): number {
    const { isLoading, keyspace, scheduler } = this.#engine;
    const isNeeded = isLoading || keyspace.arena.isLowOnMemory || systemMemory.isLimited;
    if (isNeeded || !scheduler.slicesCommands) return blocks;
    const blocksMax = scheduler.sliceElements || blocksPerUs * scheduler.sliceUs;
    const allowed = Math.max(0, Math.min(blocks, blocksMax - this.#freedBlocks));
    this.#freedBlocks += allowed;
    return allowed;
  }

  deferred(): () => void {
    const { context, running, scheduler } = this.#engine;
    scheduler.add(this.#free);
    // A read that finds an expired key does not wait.
    if (running === undefined || !isClient(running) || !context.command.isWrite) return () => {};
    const wait = this.#waits.get(running) ?? { pending: 0, isParked: false };
    wait.pending++;
    if (this.#waits.size === 0) this.barrier?.use(this, 'first');
    this.#waits.set(running, wait);
    running.gates |= gateBits.freeing;
    return () => {
      wait.pending--;
    };
  }

  /** Parks the request that is in the context until the client's memory has been freed. */
  postpone(session: Session, command: Command): void {
    const { blocking, context } = this.#engine;
    const wait = this.#waits.get(session) as Wait;
    wait.isParked = true;
    blocking.park(session, command, context.args, {
      left() {
        wait.isParked = false;
      },
    });
  }

  /** Lets the client's next command run at once. Its output still waits. */
  forget(session: Session): void {
    session.gates &= ~gateBits.freeing;
  }

  holdFor(session: Session): Hold | undefined {
    const wait = this.#waits.get(session);
    return wait && new OffsetHold(0, () => -wait.pending);
  }

  readonly #free = (): boolean => {
    const { keyspace, scheduler, turns } = this.#engine;
    const { reclaimer } = keyspace;
    if (keyspace.isKept) reclaimer.postponeDatabases();
    reclaimer.freeDeferredUntil(scheduler.isCommandOver);
    for (const [session, wait] of [...this.#waits]) {
      if (wait.pending > 0) continue;
      this.#waits.delete(session);
      this.forget(session);
      // The end of the turn releases its output.
      session.carrier.wake();
      if (wait.isParked) turns.resume(session);
    }
    if (this.#waits.size === 0) this.barrier?.use(this, 'off');
    return reclaimer.hasDeferred || this.#waits.size > 0;
  };
}

/**
 * Frees the memory of DEL, overwrites, expiry and synchronous flushes in slices, once an iteration
 * of the event loop or a step of the run queue has used up its allowance (keyspace/reclaim.ts).
 *
 * (1) Only the client that deleted the data waits. The freeing is its job in the run queue. Its
 *     next command waits, and its output stays behind the commit barrier, so it sees the memory as
 *     freed.
 */
import { systemMemory } from '../../../common/base/system-memory.ts';
import type { Deferral, Deletion } from '../../../storage/keyspace/reclaim.ts';
import {
  type CommitBarrier,
  type CommitPolicy,
  type Hold,
  OffsetHold,
} from '../clients/commit-barrier.ts';
import type { Engine } from '../engine.ts';
import { gateBits } from '../gates/gates.ts';
import type { Session } from '../session.ts';
import { isClient } from './deferrable.ts';
import type { Job } from './run-queue.ts';

type FreeingEngine = Pick<
  Engine,
  'context' | 'isLoading' | 'keyspace' | 'runQueue' | 'running' | 'scheduler' | 'waits'
>;

/** About this many blocks are freed in a microsecond. */
const blocksPerUs = 8;

interface Owner {
  /** The client's deletions that may not have been freed. */
  readonly deletions: Deletion[];
  readonly job: Job;
}

export class Freeing implements Deferral, CommitPolicy {
  /** Undefined in Raft mode, where a failover must be able to release a committed reply at once. */
  barrier: CommitBarrier | undefined;
  readonly #engine: FreeingEngine;
  readonly #owners = new Map<Session, Owner>();
  #freedBlocks = 0;

  constructor(engine: FreeingEngine) {
    this.#engine = engine;
    engine.keyspace.reclaimer.deferral = this;
  }

  renewAllowance(): void {
    this.#freedBlocks = 0;
  }

  allow(blocks: number): number {
    const { isLoading, keyspace, runQueue, running, scheduler } = this.#engine;
    const isNeeded = isLoading || keyspace.arena.isLowOnMemory || systemMemory.isLimited;
    if (isNeeded || !scheduler.slicesCommands) return blocks;
    const blocksMax = scheduler.sliceElements || blocksPerUs * scheduler.sliceUs;
    // A step reads the clock anyway, so it needs no estimate.
    const isTimed = running !== undefined && runQueue.serves(running);
    if (isTimed && blocks <= blocksMax && !runQueue.isStepOver()) return blocks;
    const allowed = Math.max(0, Math.min(blocks, blocksMax - this.#freedBlocks));
    this.#freedBlocks += allowed;
    return allowed;
  }

  deferred(deletion: Deletion): void {
    const { context, running, runQueue, scheduler, waits } = this.#engine;
    // A read that finds an expired key does not wait.
    if (running === undefined || !isClient(running) || !context.command.isWrite) {
      scheduler.add(this.#freeAll);
      return;
    }
    const owner = this.#owners.get(running) ?? {
      deletions: [],
      job: runQueue.add(running, waits.arrivals.issue(running), { run: () => this.#free(running) }),
    };
    owner.deletions.push(deletion);
    if (this.#owners.size === 0) this.barrier?.use(this, 'first');
    this.#owners.set(running, owner);
    running.gates |= gateBits.freeing;
  }

  /** Returns the job that frees the client's deletions, if any are left. */
  jobOf(session: Session): Job | undefined {
    return this.#owners.get(session)?.job;
  }

  /** Lets the client's next command run at once. Its output still waits. */
  forget(session: Session): void {
    session.gates &= ~gateBits.freeing;
  }

  /** Ends all holds, because the server is about to exit and will free nothing more. */
  releaseOutput(): void {
    for (const { deletions } of this.#owners.values()) deletions.length = 0;
  }

  holdFor(session: Session): Hold | undefined {
    const owner = this.#owners.get(session);
    return owner && new OffsetHold(0, () => -owner.deletions.length);
  }

  #free(session: Session): void {
    const { keyspace, runQueue } = this.#engine;
    const { deletions, job } = this.#owners.get(session) as Owner;
    if (keyspace.isKept) keyspace.reclaimer.postponeDatabases();
    if (keyspace.reclaimer.freeDeletions(deletions, runQueue.isStepOver)) return;
    this.#owners.delete(session);
    runQueue.remove(job);
    this.forget(session);
    if (this.#owners.size === 0) this.barrier?.use(this, 'off');
    // The end of the turn releases its output.
    session.carrier.wake();
  }

  readonly #freeAll = (): boolean => {
    const { keyspace, scheduler } = this.#engine;
    if (keyspace.isKept) keyspace.reclaimer.postponeDatabases();
    return keyspace.reclaimer.freeDeferredUntil(
      () => scheduler.sliceElements > 0 || scheduler.isOver(),
    );
  };
}

/**
 * Carries out the verdicts of a snapshot's `CopyBudget`. While writers must wait, the `snapshot`
 * gate is on. It postpones the writes of clients. Active expiry and a Raft follower's log also
 * check it. Reads and heartbeats continue.
 *
 * (1) The gate is on only while a snapshot is active, and a timer then checks it again.
 * (2) A check reads files of the kernel, which delays clients. If a copy of all data would fit, or
 *     the data is a small share of the limit, the next check waits until the writes have spent
 *     what the budget grants in any case.
 * (3) Growth is reported in steps, and each is charged to the client that completes it. On average,
 *     that is the client's true share. The stream grows after a command, so it is left out.
 * (4) Nothing waits on a replica. It cannot slow its primary's clients, so it would fall behind,
 *     and a failover would lose writes. If its memory runs out, it cancels the snapshot.
 */
import { assert } from '../../common/base/assert.ts';
import { freeMemory } from '../../common/platform/free-memory.ts';
import type { Session } from '../../database/engine/session.ts';
import { CopyBudget, type Progress, type Reading } from '../../database/persistence/copy-budget.ts';
import type { JobProgress } from '../../database/persistence/job-progress.ts';
import type { Server } from '../server.ts';

/** The periods of checks while writers wait, and while they might have to. */
const waitingMs = 1;
const tightMs = 10;
/** See (2). */
const smallDataShare = 1 / 64;
/** A light writer has caused at most this share of the growth. */
const lightShare = 1 / 128;

export class WritePace {
  /** The number of jobs that were cancelled for lack of memory. */
  cancellations = 0;
  /** The total duration of the waits that have ended. */
  waitedUs = 0;
  readonly #server: Server;
  #job: { readonly budget: CopyBudget; readonly progress: JobProgress } | undefined;
  #heldBytes = 0;
  /** The value of `#spentBytes` at which the next check is due. */
  #dueBytes = 0;
  /** See (3). */
  #chargedBytesOf = new WeakMap<Session, number>();
  #chargedBytes = 0;
  #lastStorageBytes = 0;
  #waitingSinceUs = 0;
  #jobWaitedUs = 0;
  /** The periods of the timers that are pending. */
  readonly #timers = new Set<number>();
  readonly #waiters = new Set<() => void>();

  constructor(server: Server) {
    this.#server = server;
    const { engine } = server;
    engine.gates.isLightWriter = (session) =>
      this.#job?.budget.admitsLightWriters === true &&
      (this.#chargedBytesOf.get(session) ?? 0) <= lightShare * this.#chargedBytes;
    engine.keyspace.arena.onSnapshotGrowth = (bytes) => {
      this.#charge(bytes);
      this.#heldBytes += bytes;
      if (this.#spentBytes >= this.#dueBytes) this.#check();
    };
  }

  get isWaiting(): boolean {
    return this.#server.engine.gates.isOn('snapshot');
  }

  get isNearLimit(): boolean {
    return this.#job?.budget.isNearLimit === true;
  }

  /** Returns true if writers must wait. `resume` is then called once, when they may continue. */
  holds(resume: () => void): boolean {
    if (this.isWaiting) this.#waiters.add(resume);
    return this.isWaiting;
  }

  begin(progress: JobProgress, cancellations: number): void {
    assert(!this.isWaiting, 'pace: writers wait only for an active snapshot');
    const { arena, auxiliary } = this.#server.engine.keyspace;
    this.#heldBytes = 0;
    this.#jobWaitedUs = 0;
    this.#chargedBytesOf = new WeakMap();
    this.#chargedBytes = 0;
    this.#lastStorageBytes = this.#storageBytes;
    const dataBytes = arena.usedBytes + auxiliary.heapBytes;
    const budget = new CopyBudget(dataBytes, this.#progressOf(progress), cancellations);
    this.#job = { budget, progress };
    this.#dueBytes = this.#spentBytes + budget.graceBytes;
    const limitBytes = this.#server.platform.host.memoryLimitBytes('known');
    if (cancellations > 0 || dataBytes > smallDataShare * limitBytes) this.#check();
  }

  end(): void {
    const hasSlowed = this.#job?.progress.isHurried === true;
    this.#job = undefined;
    // All waiting writes run at once, so the copies must be freed first.
    if (this.isWaiting) this.#server.memoryPressure.checkSoon();
    this.#setWaiting(false);
    if (!hasSlowed) return;
    const ms = Math.round(this.#jobWaitedUs / 1000);
    this.#server.log.write('warning', `Writes are no longer slowed. They waited for ${ms} ms`);
  }

  resetStats(): void {
    this.cancellations = 0;
    this.waitedUs = 0;
  }

  #charge(copiedBytes: number): void {
    const { running } = this.#server.engine;
    const storageBytes = this.#storageBytes;
    const bytes = copiedBytes + Math.max(0, storageBytes - this.#lastStorageBytes);
    this.#lastStorageBytes = storageBytes;
    this.#chargedBytes += bytes;
    if (running === undefined) return;
    this.#chargedBytesOf.set(running, (this.#chargedBytesOf.get(running) ?? 0) + bytes);
  }

  /** Can be called in the middle of a write, so it runs no commands. */
  #check(): void {
    if (this.#job === undefined) return;
    const { budget, progress } = this.#job;
    const { log, snapshots } = this.#server;
    const verdict = budget.judge(this.#read(progress));
    if (snapshots.running === 'image' && (verdict === 'cancel' || verdict === 'wait')) {
      snapshots.cancel();
      return;
    }
    if (verdict === 'cancel') {
      this.cancellations++;
      snapshots.cancelForMemory();
      return;
    }
    if (verdict === 'wait' && !progress.isHurried) {
      progress.hurry();
      log.write('warning', this.#warning());
    }
    this.#setWaiting(verdict === 'wait');
    this.#dueBytes = this.#spentBytes + (budget.isTight ? 1 : budget.graceBytes);
    if (budget.isTight) this.#checkAfter(verdict === 'wait' ? waitingMs : tightMs);
  }

  /** The amounts show whether this process or another one has taken the memory. */
  #warning(): string {
    const { host } = this.#server.platform;
    const { fileBytes = 0, rssBytes } = host.memory();
    const [used, limit, own] = [
      host.memoryChargedBytes(),
      host.memoryLimitBytes(),
      rssBytes - fileBytes,
    ].map((bytes) => Math.round(bytes / 2 ** 20));
    return (
      'Memory is near its limit. Slowing writes until the snapshot is written. ' +
      `${used} of ${limit} MB are in use, ${Math.min(own, used)} MB by this process. ` +
      'Add memory. With snapshot-write-pacing no, writes do not wait, ' +
      'but saves can fail and then cause MISCONF errors.'
    );
  }

  #progressOf({ readBytes }: JobProgress): Progress {
    return { heldBytes: this.#heldBytes, readBytes, otherBytes: this.#otherBytes };
  }

  get #spentBytes(): number {
    return this.#heldBytes + this.#otherBytes;
  }

  get #otherBytes(): number {
    const { backlog } = this.#server.replication.history;
    const streamBytes = backlog === undefined ? 0 : backlog.end - backlog.start;
    return streamBytes + this.#storageBytes;
  }

  /** An index grows even at `maxmemory`, because it cannot use the blocks of evicted keys. */
  get #storageBytes(): number {
    const { arena, auxiliary } = this.#server.engine.keyspace;
    return arena.compaction.paged.residentBytes + auxiliary.heapBytes;
  }

  #read(progress: JobProgress): Reading {
    const { config, engine, platform, replication, snapshots } = this.#server;
    const { bytes, limitBytes, swapBytes } = freeMemory(platform.host);
    const memory = { limitBytes, freeBytes: bytes + snapshots.reusableBytes, swapBytes };
    const waitingBytes =
      (replication.history.backlog ? 2 : 1) * engine.waits.commandBytes('snapshot');
    // See (4).
    const isUnpaced = replication.link !== undefined || !config.bool('snapshot-write-pacing');
    const nowUs = engine.monotonicUs();
    return { nowUs, ...memory, waitingBytes, isUnpaced, ...this.#progressOf(progress) };
  }

  #setWaiting(isWaiting: boolean): void {
    if (isWaiting === this.isWaiting) return;
    const { gates, monotonicUs, waits } = this.#server.engine;
    gates.set('snapshot', isWaiting);
    if (isWaiting) this.#waitingSinceUs = monotonicUs();
    else {
      const us = monotonicUs() - this.#waitingSinceUs;
      this.waitedUs += us;
      this.#jobWaitedUs += us;
      waits.retry('snapshot');
    }
  }

  #checkAfter(periodMs: number): void {
    if (this.#timers.has(periodMs)) return;
    this.#timers.add(periodMs);
    this.#server.platform.clock.after(periodMs, () => {
      this.#timers.delete(periodMs);
      this.#server.event(() => this.#check());
      if (this.isWaiting) return;
      const waiters = [...this.#waiters];
      this.#waiters.clear();
      for (const resume of waiters) resume();
    });
  }
}

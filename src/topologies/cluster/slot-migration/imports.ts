/**
 * The target of an atomic slot migration. The target hides incomplete slots from clients. This file
 * also serves two other kinds of node that hide keys: the target's replicas, and a node that is
 * still deleting the keys of slots that it gave away.
 *
 *   ESTABLISH ─▶ waiting-for-ack ─ ACK ─▶ receiving-snapshot ─ SNAPSHOT-EOF ─▶ waiting-for-paused
 *     PAUSED ──▶ failover-requested ─ FAILOVER-GRANTED ─▶ the slots are ours ─▶ success
 *     any failure ─▶ cleaning-up ─▶ failed
 *   a replica: ESTABLISH ─▶ occurring-on-primary ─ FINISH ─▶ success or failed
 *
 * (1) Imported keys are hidden until we own the slots, and deleted if the migration fails.
 * (2) Replicas and the AOF receive ESTABLISH before the first key and FINISH after the last. If a
 *     node is promoted or restarts without having seen FINISH, it deletes the imported keys, except
 *     in slots that it owns.
 * (3) A replica changes nothing on its own; it applies what its primary sends.
 */
import type { Cluster } from '../cluster.ts';
import { type EndState, type ImportState, SlotJob } from './job.ts';
import { rangesOfSlots, type SlotRanges } from './slot-ranges.ts';
import { syncSlots } from './step.ts';

export interface ImportOrder {
  readonly name: string;
  readonly ranges: SlotRanges;
  readonly sourceId: string;
}

/** If the slots that we lost have at most this many keys, the keys are deleted synchronously. */
const keysAtOnceMax = 1000;
/** How long an import waits for the cluster state to become ok. Exceeds the delays in health.ts. */
const downMsMax = 10_000;
const clusterDown = 'The cluster is down';

export class Imports {
  readonly #cluster: Cluster;
  readonly #jobs: SlotJob[];
  #hiddenCount = 0;

  constructor(cluster: Cluster, jobs: SlotJob[]) {
    this.#cluster = cluster;
    this.#jobs = jobs;
  }

  get open(): SlotJob[] {
    return this.#jobs.filter(({ isFinished, operation }) => !isFinished && operation === 'import');
  }

  /** Returns true if the slot is being imported or cleaned up. */
  has(slot: number): boolean {
    return this.open.some(({ slots }) => slots.includes(slot));
  }

  /** Slots whose keys must be hidden from clients. */
  get hidden(): number[] {
    const { slots } = this.#cluster;
    const { head } = this.#cluster.myself;
    return this.open.flatMap((job) => job.slots.filter((slot) => slots.owners[slot] !== head));
  }

  /** Starts an import after a validated ESTABLISH from the source. */
  establish(order: ImportOrder): SlotJob {
    return this.#add(order, 'waiting-for-ack');
  }

  /** Records an import reported by our primary, the AOF or an RDB file. */
  onAnnouncement({ name, ranges }: Omit<ImportOrder, 'sourceId'>): void {
    if (this.#find(name) !== undefined) return;
    this.#add({ name, ranges, sourceId: '' }, 'occurring-on-primary');
  }

  #add(order: ImportOrder, state: ImportState): SlotJob {
    const job = this.#plan(order, state);
    this.#begin(job);
    return job;
  }

  #plan(order: ImportOrder, state: ImportState): SlotJob {
    const { myself, wallMs } = this.#cluster;
    const targetId = order.sourceId === '' ? '' : myself.id;
    return new SlotJob({ ...order, operation: 'import', targetId, state }, wallMs);
  }

  #begin(job: SlotJob): void {
    this.#jobs.unshift(job);
    if (!job.isCleanupOnly) this.#cluster.log('notice', `Slot migration ${job.shown} started`);
    this.#hide();
  }

  #hide(): void {
    this.#hiddenCount = this.hidden.length;
    this.#cluster.migrate({ is: 'hide' });
  }

  #find(name: string): SlotJob | undefined {
    return this.open.find((job) => job.name === name);
  }

  /**
   * Handles FINISH. On success the imported keys are valid; on failure they are already deleted.
   */
  finish(name: string, state: 'success' | 'failed', message: string): void {
    const job = this.#find(name);
    if (job === undefined) return;
    job.message = message;
    this.#close(job, state);
  }

  /**
   * Deletes the keys of slots that another node has taken. If there are many keys, they are deleted
   * in the background.
   */
  leave(slots: readonly number[]): void {
    const cluster = this.#cluster;
    const { dataState } = cluster;
    const count = slots.reduce((sum, slot) => sum + dataState.keysInSlot(slot), 0);
    if (count <= keysAtOnceMax || !dataState.replicasKnowMigrations) {
      cluster.effect({ do: 'deleteKeys', slots });
      return;
    }
    const ranges = rangesOfSlots(slots);
    const job = this.#plan({ name: cluster.randomId(), ranges, sourceId: '' }, 'cleaning-up');
    job.isCleanupOnly = true;
    const words = ranges.flatMap((range) => range.map(String));
    const announcement = syncSlots('ESTABLISH', 'NAME', job.name, 'SLOTSRANGE', ...words);
    cluster.migrate({ is: 'propagate', words: announcement });
    this.#begin(job);
    this.#clean(job, 'success');
  }

  // Messages from the source.

  heard(job: SlotJob, word: string): void {
    const cluster = this.#cluster;
    job.heardMs = cluster.wallMs;
    if (!job.isRunning) return;
    if (word === 'ack') {
      if (job.state === 'waiting-for-ack') this.#become(job, 'receiving-snapshot');
    } else if (word === 'snapshot-eof' && job.state === 'receiving-snapshot') {
      job.deadlineMs = cluster.nowMs + downMsMax;
      this.#requestPause(job);
    } else if (word === 'paused' && job.state === 'waiting-for-paused') {
      job.decidedMs = cluster.nowMs;
      this.#become(job, 'failover-requested');
      this.#say(job, 'REQUEST-FAILOVER');
    } else if (word === 'failover-granted' && job.state === 'failover-requested') {
      this.#take(job);
    } else if (word !== 'capa') {
      this.fail(job, 'Unexpected state machine transition');
    }
  }

  /**
   * Asks the source to pause once we can serve the slots. A node that has just started or joined
   * cannot, and refusing the grant would block the source's clients until the grant expires.
   */
  #requestPause(job: SlotJob): void {
    const { health, nowMs } = this.#cluster;
    if (health.isOk) {
      job.deadlineMs = 0;
      this.#become(job, 'waiting-for-paused');
      this.#say(job, 'REQUEST-PAUSE');
    } else if (nowMs > job.deadlineMs) {
      this.fail(job, clusterDown);
    }
  }

  /** Takes ownership of the slots. */
  #take(job: SlotJob): void {
    const cluster = this.#cluster;
    const { gossip, health, members, myself, nowMs, slots } = cluster;
    const source = members.get(job.sourceId);
    if (source === undefined || nowMs - job.decidedMs > job.grantMsMax || !health.isOk) {
      this.fail(job, health.isOk ? 'The source granted the failover too late' : clusterDown);
      return;
    }
    cluster.takeNextEpoch();
    for (const slot of job.slots) {
      slots.assign(slot, myself);
      slots.taken.set(slot, { from: source, atMs: nowMs });
    }
    cluster.note('slots-taken', myself, `from=${source.id} slots=${job.ranges.join(' ')}`);
    gossip.announce();
    this.#close(job, 'success');
  }

  cancel(job: SlotJob): boolean {
    if (!job.isRunning || job.isTold) return false;
    this.#clean(job, 'cancelled');
    return true;
  }

  /** Fails the import and starts deleting its keys. */
  fail(job: SlotJob, message: string): void {
    if (!job.isRunning || job.isTold) return;
    job.message = message;
    this.#clean(job, 'failed');
  }

  failAll(message: string): void {
    for (const job of this.open) this.fail(job, message);
  }

  #clean(job: SlotJob, endsAs: EndState): void {
    const cluster = this.#cluster;
    job.endsAs = endsAs;
    this.#become(job, 'cleaning-up');
    cluster.migrate({ is: 'close', job });
    cluster.migrate({ is: 'clean', job });
  }

  /**
   * Called when cleanup is done. The job's slots are then empty, except for the slots that we own.
   */
  cleaned(job: SlotJob): void {
    if (job.state === 'cleaning-up') this.#close(job, job.endsAs);
  }

  // Cluster events and timers.

  /** Updates the jobs after a change of role or slot ownership. */
  check(): void {
    const { dataState, members, myself, slots } = this.#cluster;
    // A slot can be assigned to this shard while its job is still open.
    if (this.hidden.length !== this.#hiddenCount) this.#hide();
    for (const job of this.open) {
      if (myself.isReplica) {
        if (job.isTold && job.state !== 'cleaning-up') continue;
        // We have become a replica, so our new primary decides the outcome of this import.
        job.sourceId = '';
        this.#become(job, 'occurring-on-primary');
        this.#cluster.migrate({ is: 'close', job });
      } else if (job.state === 'occurring-on-primary') {
        if (dataState.isLoading) continue;
        job.message = 'A failover or a restart occurred during slot import';
        this.#clean(job, 'failed');
      } else if (job.isRunning) {
        const source = members.get(job.sourceId);
        const isTheirs = job.slots.every((slot) => slots.owners[slot] === source);
        if (!isTheirs) this.fail(job, 'Slots are no longer owned by source node');
      }
    }
  }

  /** Fails all imports because a new data set is being loaded. */
  forget(): void {
    for (const job of this.open) {
      job.message = 'A new RDB is being loaded';
      job.become('failed', this.#cluster.wallMs);
      this.#cluster.migrate({ is: 'close', job });
    }
    this.#hide();
  }

  tick(): void {
    const { dataState, settings, wallMs } = this.#cluster;
    for (const job of this.open) {
      if (job.isTold || !job.isRunning) continue;
      if (wallMs - job.heardMs > settings.replicationTimeoutMs) {
        this.fail(job, 'Timed out after too long with no interaction');
      } else if (!dataState.replicasKnowMigrations) {
        this.fail(job, 'A replica has come that does not know slot migrations');
      } else if (job.state === 'receiving-snapshot' && job.deadlineMs > 0) {
        this.#requestPause(job);
      }
    }
  }

  beat(): void {
    for (const job of this.open) {
      if (!job.isTold && job.isRunning && job.state !== 'waiting-for-ack') this.#say(job, 'ACK');
    }
  }

  #become(job: SlotJob, state: ImportState): void {
    job.become(state, this.#cluster.wallMs);
  }

  #close(job: SlotJob, state: EndState): void {
    const cluster = this.#cluster;
    const words = job.message === '' ? state : `${state}: ${job.message}`;
    job.become(state, cluster.wallMs);
    if (job.isCleanupOnly) {
      this.#jobs.splice(this.#jobs.indexOf(job), 1);
      cluster.migrate({ is: 'release' });
    } else {
      const level = state === 'failed' ? 'warning' : 'notice';
      cluster.log(level, `Slot migration ${job.shown} ends: ${words}`);
    }
    cluster.migrate({ is: 'close', job });
    this.#hide();
    if (cluster.myself.isReplica || cluster.dataState.isLoading) return;
    const message = job.message === '' ? [] : ['MESSAGE', job.message];
    const announcement = [
      'FINISH',
      'STATE',
      state === 'success' ? state : 'failed',
      'NAME',
      job.name,
    ];
    cluster.migrate({ is: 'propagate', words: syncSlots(...announcement, ...message) });
  }

  #say(job: SlotJob, ...words: string[]): void {
    this.#cluster.migrate({ is: 'say', job, words: syncSlots(...words) });
  }
}

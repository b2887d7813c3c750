/**
 * The source node's side of an atomic slot migration. The source streams the slots to the target,
 * then hands them over.
 *
 *   connecting ─▶ reading-establish-response ─▶ waiting-to-snapshot ─▶ snapshotting ─▶ replicating
 *     REQUEST-PAUSE ──▶ waiting-to-pause     until the target has nearly all changes
 *                   ──▶ failover-paused      writes to the slots wait; PAUSED ends the stream
 *     REQUEST-FAILOVER ─▶ failover-granted   reads wait too
 *     the target claims the slots ─▶ success
 *
 * The grant is our FAILOVER-GRANTED message, which allows the target to take the slots.
 *
 * (1) Before the grant, any failure aborts the migration and leaves this node unchanged.
 * (2) After the grant, the target may own the slots without our knowing, so we resume serving them
 *     in only two cases. In the first, the target answers a ping that we sent after the grant
 *     expired, and still does not claim the slots. In the second, the target has been silent for so
 *     long that the majority of the cluster would also ignore the target. Time during which this
 *     node was suspended does not count as silence, because packets from the target may be waiting
 *     to be read.
 * (3) A grant expires: the target rejects it if it arrives more than `grantMsMax` after the target
 *     sent REQUEST-FAILOVER. The target raises that limit only when it echoes our offer to do so,
 *     so we know its limit before we get its request.
 * (4) If our config epoch rises after the grant, we stop claiming the granted slots. Otherwise the
 *     target would give the slots up because of our newer epoch, while we give them up because of
 *     the grant, and they would have no owner.
 * (5) A grant and a manual failover of this node exclude each other. The replica would claim the
 *     slots in a later epoch, without the writes that the target has accepted meanwhile. At a
 *     shutdown, a Valkey replica takes over without MFSTART, so the shutdown itself counts.
 */
import type { Cluster } from '../cluster.ts';
import type { ClusterNode } from '../node.ts';
import { SlotSet } from '../slot-set.ts';
import { type EndState, type ExportState, SlotJob } from './job.ts';
import type { SlotRanges } from './slot-ranges.ts';
import { syncSlots } from './step.ts';

/** A longer gap between two ticks means that this node was suspended. */
const tickGapMsMax = 1000;
/** Allows for clocks that run at different speeds. */
const marginMs = 1000;
/** How long writes may stay paused while we wait for the target. */
const pauseMsMax = 5000;
const hasNotAnswered = 'Timed out before streaming completed';

export interface ExportOrder {
  readonly ranges: SlotRanges;
  readonly target: ClusterNode;
}

export class Exports {
  readonly #cluster: Cluster;
  readonly #jobs: SlotJob[];
  /** The slots that are being handed over, each with its job. Commands on these slots must wait. */
  readonly #held = new Map<number, SlotJob>();
  #tickedMs = 0;

  constructor(cluster: Cluster, jobs: SlotJob[]) {
    this.#cluster = cluster;
    this.#jobs = jobs;
  }

  /** Whether any slot is being handed over. */
  get isHolding(): boolean {
    return this.#held.size > 0;
  }

  /**
   * Returns which commands on this slot must wait: only writes, or all commands. They wait until
   * the handover succeeds or fails.
   */
  holds(slot: number): 'writes' | 'all' | undefined {
    const job = this.#held.get(slot);
    if (job === undefined) return undefined;
    return job.state === 'failover-granted' ? 'all' : 'writes';
  }

  /** Returns true if we granted the slot to the given node, whose claim then wins at any epoch. */
  gives(slot: number, { id }: ClusterNode): boolean {
    return this.#held.get(slot)?.targetId === id && this.holds(slot) === 'all';
  }

  /** Returns the bitmap of our slots, without the granted slots that we must not claim. See (4). */
  claimed(bits: Uint8Array): Uint8Array {
    if (!this.isHolding) return bits;
    const { configEpoch } = this.#cluster.myself;
    const outdated = this.running.filter(({ grantEpoch, state }) => {
      return state === 'failover-granted' && grantEpoch < configEpoch;
    });
    if (outdated.length === 0) return bits;
    const claimed = new SlotSet(Uint8Array.from(bits));
    for (const slot of outdated.flatMap(({ slots }) => slots)) claimed.delete(slot);
    return claimed.bits;
  }

  /** Whether the target may be taking slots; see (5). */
  get hasGranted(): boolean {
    return this.running.some(({ state }) => state === 'failover-granted');
  }

  get running(): SlotJob[] {
    return this.#jobs.filter(({ isRunning, operation }) => isRunning && operation === 'export');
  }

  begin({ ranges, target }: ExportOrder): SlotJob {
    const cluster = this.#cluster;
    const job = new SlotJob(
      {
        name: cluster.randomId(),
        operation: 'export',
        ranges,
        sourceId: cluster.myself.id,
        targetId: target.id,
        state: 'connecting',
      },
      cluster.wallMs,
    );
    this.#jobs.unshift(job);
    cluster.log('notice', `Slot migration ${job.shown} started`);
    cluster.note('migration-begun', target, `name=${job.name}`);
    const { host, port, tlsPort } = target.address;
    const usesTls = cluster.settings.hasTls && tlsPort !== 0;
    cluster.migrate({ is: 'connect', job, host, port: usesTls ? tlsPort : port });
    return job;
  }

  // Connection events.

  /** Called when the connection to the target is established. */
  opened(job: SlotJob): void {
    if (job.state !== 'connecting') return;
    this.#become(job, 'reading-establish-response');
    const slots = job.ranges.flatMap((range) => range.map(String));
    const who = ['SOURCE', job.sourceId, 'NAME', job.name];
    this.#say(job, 'ESTABLISH', ...who, 'SLOTSRANGE', ...slots);
  }

  /** Handles the reply to ESTABLISH. The target does not reply to any other request. */
  answered(job: SlotJob, error: string | undefined): void {
    if (job.state !== 'reading-establish-response') return;
    if (error !== undefined) {
      this.end(job, 'failed', `Received error during handshake to target: ${error}`);
      return;
    }
    this.#become(job, 'waiting-to-snapshot');
    this.#say(job, 'ACK');
    this.#cluster.migrate({ is: 'copy', job });
  }

  snapshotStarted(job: SlotJob): void {
    if (job.state === 'waiting-to-snapshot') this.#become(job, 'snapshotting');
  }

  /** Called when the whole snapshot has been written to the connection. */
  copied(job: SlotJob): void {
    if (job.state !== 'snapshotting') return;
    this.#become(job, 'replicating');
    this.#say(job, 'SNAPSHOT-EOF');
  }

  heard(job: SlotJob, word: string): void {
    job.heardMs = this.#cluster.wallMs;
    if (word === 'ack' || word === 'capa' || !job.isRunning) return;
    if (word === 'request-pause' && job.state === 'replicating') {
      this.#become(job, 'waiting-to-pause');
      this.#cluster.migrate({ is: 'await', job });
    } else if (word === 'request-failover' && job.state === 'failover-paused') {
      this.#grant(job);
    } else {
      this.end(job, 'failed', 'Unexpected state machine transition');
    }
  }

  /** Pauses writes once the target has nearly caught up. */
  caughtUp(job: SlotJob): void {
    if (job.state !== 'waiting-to-pause') return;
    const cluster = this.#cluster;
    for (const slot of job.slots) this.#held.set(slot, job);
    job.heldMs = cluster.nowMs;
    job.deadlineMs = cluster.nowMs + pauseMsMax;
    this.#become(job, 'failover-paused');
    cluster.migrate({ is: 'cut', job });
    this.#say(job, 'PAUSED');
  }

  #grant(job: SlotJob): void {
    const cluster = this.#cluster;
    const { nowMs, slots } = cluster;
    if (nowMs > job.deadlineMs) {
      this.end(job, 'failed', 'Unpaused before failover completed');
      return;
    }
    if (cluster.dataState.isLeaving) {
      this.end(job, 'failed', 'The source is shutting down');
      return;
    }
    if (cluster.manual.successor !== undefined) {
      this.end(job, 'failed', 'A manual failover of the source is in progress');
      return;
    }
    // Forget any recent import of these slots. If we had imported them from the target, our record
    // of that import would make us contest the target's claim.
    for (const slot of job.slots) slots.taken.delete(slot);
    job.decidedMs = nowMs;
    job.grantEpoch = cluster.myself.configEpoch;
    job.deadlineMs = nowMs + this.#silenceMsMax(job);
    this.#become(job, 'failover-granted');
    this.#say(job, 'FAILOVER-GRANTED');
  }

  /**
   * Handles a lost connection by failing the job. A job that has sent the grant keeps running,
   * because the target may have taken the slots. See (2).
   */
  lost(job: SlotJob, reason: string): void {
    if (job.isRunning && job.state !== 'failover-granted') this.end(job, 'failed', reason);
  }

  // Cluster events and timers.

  /** Ends the jobs whose slots have changed owner. */
  check(): void {
    const { myself, slots } = this.#cluster;
    for (const job of this.running) {
      const owners = new Set(job.slots.map((slot) => slots.owners[slot]));
      const [owner] = owners;
      if (owners.size === 1 && owner === myself) continue;
      const isTaken = owners.size === 1 && owner?.id === job.targetId;
      if (isTaken) this.end(job, 'success', '');
      else this.end(job, 'failed', 'Slots are no longer owned by myself');
    }
  }

  /** How long the target must be silent after the grant before we resume serving. See (2). */
  #silenceMsMax({ grantMsMax }: SlotJob): number {
    return 2 * this.#cluster.settings.nodeTimeoutMs + grantMsMax;
  }

  tick(): void {
    const { nowMs, settings, wallMs } = this.#cluster;
    const wasSuspended = nowMs - this.#tickedMs > tickGapMsMax;
    this.#tickedMs = nowMs;
    for (const job of this.running) {
      if (job.state === 'failover-granted') {
        if (wasSuspended) job.deadlineMs = nowMs + this.#silenceMsMax(job);
        this.#watchGrant(job);
      } else if (job.state === 'failover-paused' && nowMs > job.deadlineMs) {
        this.end(job, 'failed', hasNotAnswered);
      } else if (wallMs - job.heardMs > settings.replicationTimeoutMs) {
        this.end(job, 'failed', 'Timed out after too long with no interaction');
      }
    }
  }

  /** Sends heartbeats, except during the snapshot. */
  beat(): void {
    const states: readonly string[] = ['replicating', 'waiting-to-pause', 'failover-paused'];
    for (const job of this.running) if (states.includes(job.state)) this.#say(job, 'ACK');
  }

  /**
   * Resumes serving the granted slots once we can conclude that the target did not take them. Pings
   * the target to find out. See (2).
   */
  #watchGrant(job: SlotJob): void {
    const cluster = this.#cluster;
    const { gossip, members, nowMs } = cluster;
    const target = members.get(job.targetId);
    const hasDenied =
      job.probedMs > 0 &&
      target !== undefined &&
      target.pingSentMs === 0 &&
      target.pongReceivedMs >= job.probedMs;
    if (hasDenied || nowMs > job.deadlineMs) {
      // Take a new epoch, so that our claim wins over any late claim by the target.
      cluster.takeNextEpoch();
      gossip.announce();
      this.end(job, 'failed', 'The target did not take the slots');
      return;
    }
    // The ping must be sent after the grant has expired, so wait until no older ping is pending.
    const mayProbe = nowMs > job.decidedMs + job.grantMsMax + marginMs && target?.pingSentMs === 0;
    if (job.probedMs > 0 || !mayProbe || target.link?.isOpen !== true) return;
    job.probedMs = nowMs;
    gossip.sendHeartbeat(target.link, 'ping');
  }

  /** Cancels a migration. Returns false if it has ended or if the grant has already been sent. */
  cancel(job: SlotJob): boolean {
    if (!job.isRunning || job.state === 'failover-granted') return false;
    this.end(job, 'cancelled', '');
    return true;
  }

  failAll(message: string): void {
    for (const job of this.running) {
      if (job.state !== 'failover-granted') this.end(job, 'failed', message);
    }
  }

  end(job: SlotJob, state: EndState, message: string): void {
    const cluster = this.#cluster;
    const isFailed = state === 'failed';
    job.message = message;
    if (job.heldMs > 0) job.pausedMs = cluster.nowMs - job.heldMs;
    job.become(state, cluster.wallMs);
    for (const slot of job.slots) this.#held.delete(slot);
    cluster.migrate({ is: 'close', job });
    cluster.migrate({ is: 'release' });
    const words = message === '' ? state : `${state}: ${message}`;
    cluster.log(isFailed ? 'warning' : 'notice', `Slot migration ${job.shown} ends: ${words}`);
    cluster.note('migration-ended', cluster.myself, `name=${job.name} state=${state}`);
  }

  #become(job: SlotJob, state: ExportState): void {
    job.become(state, this.#cluster.wallMs);
  }

  #say(job: SlotJob, ...words: string[]): void {
    this.#cluster.migrate({ is: 'say', job, words: syncSlots(...words) });
  }
}

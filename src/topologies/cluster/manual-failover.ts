/**
 * Manual failover (CLUSTER FAILOVER), which loses no writes:
 *
 *   replica ── mfstart ──▶ primary: pauses writes and marks its packets as paused
 *           ◀── offset ──
 *   offset reached ──▶ immediate election, with votes granted although the primary is up
 *
 * FORCE skips the handshake with the primary. TAKEOVER also skips the election.
 *
 * (1) Both sides time out after `manualFailoverMs`. By then the replica may have won, and be unable
 *     to say so because its disk is slow. The primary therefore resumes writes only when the
 *     replica has given up, which it shows by no longer marking its own packets as paused.
 * (2) The primary can pause at offset 0, so an unknown offset is stored as undefined rather than 0.
 * (3) The first packet that is marked as paused might be left over from an earlier pause, after
 *     which the primary accepted more writes. The replica therefore tracks the highest offset in
 *     all packets that are marked as paused. It waits until it reaches that offset, even if it has
 *     already requested votes.
 * (4) Equal offsets mean equal data only while the replication link is up. A primary that has never
 *     had a replica can be at offset 0 with any amount of data, and so is a new, empty replica.
 * (5) If the replica is marked as failed instead, the primary takes a new config epoch, which
 *     overrules any win. If only the primary cannot reach the replica, it resumes after
 *     `silenceTimeouts` node timeouts, in which the other nodes would have reported a win.
 */
import { assert } from '../../common/base/assert.ts';
import { type Header, marks } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import type { BusLink, ClusterNode } from './node.ts';

/** Upper bound on the primary's write pause, in multiples of the time for which it may wait. */
const pauseTimeouts = 2;
const silenceTimeouts = 2;

export type FailoverForm = 'plain' | 'force' | 'takeover';

export class ManualFailover {
  readonly #cluster: Cluster;
  #untilMs = 0;
  #mayStart = false;
  #isForced = false;
  /** On a primary: the replica that is taking over. */
  #successor: ClusterNode | undefined;
  /** On a replica: the offset at which the primary paused. */
  #primaryOffset: number | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get isRunning(): boolean {
    return this.#untilMs !== 0;
  }

  /** Whether the replica may request votes. */
  get mayStart(): boolean {
    return this.isRunning && this.#mayStart;
  }

  /** Whether the replica is waiting to reach the paused primary's offset. */
  get awaitsData(): boolean {
    return this.isRunning && !this.#mayStart && this.#primaryOffset !== undefined;
  }

  /** The replica to which a paused primary must keep sending its offset. */
  get successor(): ClusterNode | undefined {
    return this.#successor;
  }

  reset(): void {
    if (this.#successor !== undefined) this.#cluster.effect({ do: 'unpause' });
    this.#untilMs = 0;
    this.#mayStart = false;
    this.#isForced = false;
    this.#successor = undefined;
    this.#primaryOffset = undefined;
  }

  /** Starts a manual failover on the replica. */
  begin(form: FailoverForm): void {
    const cluster = this.#cluster;
    const { myself, nowMs } = cluster;
    assert(myself.isReplica, 'manual failover: a replica begins it');
    this.reset();
    cluster.election.reset();
    this.#untilMs = nowMs + cluster.settings.manualFailoverMs;
    cluster.note('manual-failover', myself, `form=${form}`);
    if (form === 'takeover') {
      cluster.log('notice', 'Taking over the master (user request).');
      cluster.bumpEpoch();
      cluster.roles.replacePrimary();
    } else if (form === 'force') {
      cluster.log('notice', 'Forced failover user request accepted.');
      this.#isForced = true;
      this.#start();
    } else {
      cluster.log('notice', 'Manual failover user request accepted.');
      // The primary and the voters ignore a node that they do not know as a replica yet.
      cluster.gossip.announceTo(cluster.members.all);
      cluster.send(myself.primary?.link, { is: 'mfstart' });
    }
  }

  #start(): void {
    const hasData = this.#cluster.dataState.offset === this.#primaryOffset;
    assert(this.#isForced || hasData, 'manual failover: only FORCE starts without all writes');
    this.#mayStart = true;
    this.#cluster.wantsFailover();
  }

  /** Handles MFSTART from one of our replicas. */
  requested(by: ClusterNode, link: BusLink): void {
    const cluster = this.#cluster;
    if (cluster.slotMigrations.exports.hasGranted) {
      const why = 'slots are being handed over to another node. Repeat CLUSTER FAILOVER';
      cluster.log('warning', `Manual failover of replica ${by.shown} refused: ${why}.`);
      return;
    }
    this.reset();
    this.#untilMs = cluster.nowMs + cluster.settings.manualFailoverMs;
    this.#successor = by;
    const waitMs = cluster.settings.manualFailoverMs + this.#silenceMsMax;
    cluster.effect({ do: 'pause', forMs: waitMs * pauseTimeouts });
    cluster.log('notice', `Manual failover requested by replica ${by.shown}.`);
    cluster.note('manual-failover', by, `offset=${cluster.dataState.offset}`);
    cluster.gossip.sendHeartbeat(link, 'ping');
  }

  get #silenceMsMax(): number {
    return silenceTimeouts * this.#cluster.settings.nodeTimeoutMs;
  }

  /** Called for every packet. */
  heard(sender: ClusterNode, header: Header): void {
    const { myself, nowMs } = this.#cluster;
    const isPaused = (header.marks & marks.paused) !== 0;
    if (header.primary === '') {
      if (isPaused && sender === myself.primary) this.#primaryPaused(header.offset);
    } else if (!isPaused && sender === this.#successor && nowMs > this.#untilMs) this.#timeOut();
  }

  /** Records the offset at which our primary has paused writes. */
  #primaryPaused(offset: number): void {
    if (!this.isRunning || this.#isForced || offset <= (this.#primaryOffset ?? -1)) return;
    this.#primaryOffset = offset;
    this.#mayStart = false;
    const cluster = this.#cluster;
    const words = 'Received replication offset for paused master manual failover';
    cluster.log('notice', `${words}: ${offset}`);
    cluster.wantsFailover();
  }

  /** Aborts the failover on timeout, or starts the election once the replica has caught up. */
  check(): void {
    const cluster = this.#cluster;
    if (!this.isRunning) return;
    if (cluster.nowMs > this.#untilMs) {
      if (this.#successor === undefined) this.#timeOut();
      else this.#awaitOutcome(this.#successor);
      return;
    }
    const { isLinkUp, offset } = cluster.dataState;
    if (!this.awaitsData || !isLinkUp || offset !== this.#primaryOffset) return;
    const words = 'All master replication stream processed, manual failover can start.';
    cluster.log('notice', words);
    this.#start();
  }

  /** See (5). */
  #awaitOutcome(successor: ClusterNode): void {
    const cluster = this.#cluster;
    const isOverruled = successor.hasFailed && cluster.health.isOk;
    if (isOverruled && cluster.bumpEpoch()) cluster.gossip.announce();
    if (isOverruled || cluster.nowMs > this.#untilMs + this.#silenceMsMax) this.#timeOut();
  }

  #timeOut(): void {
    this.#cluster.log('warning', 'Manual failover timed out.');
    this.reset();
  }
}

/**
 * The cluster tick, which runs ten times a second: it opens links, pings nodes and marks
 * unresponsive nodes as PFAIL.
 *
 * (1) By default, the interval between pings to a node is at most half the node timeout, so a
 *     failure is detected within 1.5 node timeouts. Any packet from a node counts as a sign of
 *     life, not only a pong.
 * (2) Reconnecting does not restart the timer of an unanswered ping. If this server stalls, the
 *     timer is restarted only if the stall was long enough for other nodes to replace us.
 * (3) A replica notifies the other nodes immediately when it gains or loses its data, because
 *     CLUSTER SLOTS lists only replicas that have data.
 * (4) Nodes that refuse connections are tried again in turn, `retryGapMsMax` apart. Up to 25 are
 *     thus tried in every tick, and any number at least ten times per node timeout. A node that
 *     returns sends us a packet, after which it is tried in the next tick.
 */
import type { Cluster } from './cluster.ts';
import { BusLink, type ClusterNode, nodeFlags } from './node.ts';
import { parseViews } from './views.ts';

const ticksPerSecond = 10;
const tickMs = 1000 / ticksPerSecond;
/** A gap between ticks must be longer than this to count as a suspension of the process. */
const sleepMsMin = 500;
/** Once a second, we pick this many nodes at random and ping the one whose last pong is oldest. */
const drawsPerSecond = 5;
const retryGapMsMax = 4;
const retriesPerTimeoutMin = 10;

/**
 * Nodes with any of these flags are not monitored. `noAddress` is not among the flags, so that a
 * node without an address is eventually marked as unreachable.
 */
const unasked = nodeFlags.myself | nodeFlags.handshake;

export class Ticks {
  readonly #cluster: Cluster;
  #count = 0;
  #latestMs: number;
  /** When the current tick was due. The timeouts of pings sent in this tick start at that time. */
  #dueMs: number;
  #hadData = false;
  /** When we first noticed that our primary is itself a replica, or 0 if it is not. */
  #chainedMs = 0;
  /** The latest `retryMs` of any node. */
  #retryMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#latestMs = cluster.nowMs;
    this.#dueMs = cluster.nowMs;
  }

  /** Time of the latest tick. */
  get latestMs(): number {
    return this.#latestMs;
  }

  /** Returns true if we were suspended for so long that another node may have replaced us. */
  wasSuspended(nowMs: number): boolean {
    return nowMs - this.#latestMs > Math.max(this.#cluster.settings.nodeTimeoutMs, sleepMsMin);
  }

  tick(): void {
    const cluster = this.#cluster;
    const { health, members, migration, myself, nowMs } = cluster;
    const wasSuspended = this.wasSuspended(nowMs);
    this.#dueMs = wasSuspended ? nowMs : Math.min(nowMs, this.#latestMs + tickMs);
    this.#latestMs = nowMs;
    this.#count++;
    this.introduce();
    for (const node of members.all) if (node !== myself) this.#connect(node);
    if (this.#count % ticksPerSecond === 0) this.#pingRandomNode();
    const { nodeTimeoutMs } = cluster.settings;
    const intervalMs = this.#intervalMs;
    for (const node of members.all) {
      if (wasSuspended) this.#excuse(node);
      if (!node.is(unasked)) this.#watch(node, nodeTimeoutMs, intervalMs);
    }
    if (wasSuspended) health.resumed();
    cluster.wantsFailover();
    cluster.voter.tick();
    if (myself.isReplica) migration.check();
    this.#unchain();
    if (myself.isReplica && !cluster.dataState.isReplicating) cluster.roles.connect();
    if (!health.isOk) cluster.recomputeState();
    this.#announceData();
    cluster.slotMigrations.tick();
  }

  /**
   * If our primary has itself been a replica for longer than the node timeout, starts replicating
   * from our primary's primary instead. Stale packets can cause such a chain of replicas, and the
   * slot claims that we receive later do not always correct the chain.
   */
  #unchain(): void {
    const { myself, nowMs, roles, settings } = this.#cluster;
    if (myself.primary?.primary === undefined) this.#chainedMs = 0;
    else if (this.#chainedMs === 0) this.#chainedMs = nowMs;
    else if (nowMs - this.#chainedMs > settings.nodeTimeoutMs && roles.leaveReplica()) {
      this.#chainedMs = 0;
    }
  }

  #announceData(): void {
    const { gossip, myself, roles } = this.#cluster;
    const hasData = myself.isReplica && roles.offset > 0;
    if (myself.isReplica && hasData !== this.#hadData) gossip.announce();
    this.#hadData = hasData;
  }

  /** Updates this node's own record from the configuration. */
  introduce(): void {
    const cluster = this.#cluster;
    const { myself, settings } = cluster;
    const { announcedHost, busPort, hostname, humanName, port, tlsPort } = settings;
    const { address } = myself;
    const host = announcedHost === '' ? address.host : announcedHost;
    myself.set(nodeFlags.noFailover, settings.neverFailsOver);
    myself.views = parseViews(settings.views) ?? [];
    const isSame =
      address.host === host &&
      address.port === port &&
      address.tlsPort === tlsPort &&
      address.busPort === busPort &&
      myself.hostname === hostname &&
      myself.humanName === humanName;
    if (isSame) return;
    myself.address = { host, port, tlsPort, busPort };
    myself.hostname = hostname;
    myself.humanName = humanName;
    cluster.changed();
  }

  #connect(node: ClusterNode): void {
    const cluster = this.#cluster;
    const { members, nowMs } = cluster;
    if (node.is(nodeFlags.noAddress)) return;
    if (node.isInHandshake && nowMs - node.createdMs > members.handshakeMs) {
      members.delete(node);
      return;
    }
    if (node.link !== undefined || node.retryMs > nowMs + tickMs) return;
    const { busPort, host } = node.address;
    const link = new BusLink(node, nowMs);
    node.link = link;
    cluster.effect({ do: 'connect', link, host, port: busPort });
  }

  /** Called when an outbound connection is established. */
  opened(link: BusLink): void {
    const { gossip } = this.#cluster;
    const { node } = link;
    if (node === undefined) return;
    link.isOpen = true;
    gossip.sendHeartbeat(link, node.is(nodeFlags.meet) ? 'meet' : 'ping');
  }

  /** Called when a connection fails or closes. On an outbound link, this starts the ping timer. */
  lost(link: BusLink): void {
    const { members, nowMs, settings } = this.#cluster;
    const { isInbound, node } = link;
    members.lost(link);
    if (isInbound || node === undefined) return;
    if (node.pingSentMs === 0) node.pingSentMs = nowMs;
    if (node.dataReceivedMs >= link.createdMs) return;
    // See (4).
    const roundMs = settings.nodeTimeoutMs / retriesPerTimeoutMin;
    const gapMs = Math.min(roundMs / members.size, retryGapMsMax);
    // A node that sends packets, but refuses connections, can take many turns in one round.
    const latestMs = nowMs + tickMs + gapMs * members.size;
    this.#retryMs = Math.min(Math.max(this.#retryMs, nowMs) + gapMs, latestMs);
    node.retryMs = this.#retryMs;
  }

  #pingRandomNode(): void {
    const { gossip, members, random } = this.#cluster;
    const { all } = members;
    let chosen: ClusterNode | undefined;
    for (let i = 0; i < drawsPerSecond; i++) {
      const node = all[random.below(all.length)];
      if (node.link?.isOpen !== true || node.pingSentMs !== 0) continue;
      if (node.is(nodeFlags.myself | nodeFlags.handshake)) continue;
      if (chosen === undefined || node.pongReceivedMs < chosen.pongReceivedMs) chosen = node;
    }
    if (chosen === undefined) return;
    gossip.sendHeartbeat(chosen.link, 'ping');
    chosen.pingSentMs = Math.min(chosen.pingSentMs, this.#dueSince(chosen));
  }

  /** The ping interval. */
  get #intervalMs(): number {
    const { nodeTimeoutMs, pingIntervalMs } = this.#cluster.settings;
    return pingIntervalMs === 0 ? nodeTimeoutMs / 2 : pingIntervalMs;
  }

  /** Returns when the node's next ping is due, or was due if this tick is late. */
  #dueSince({ pongReceivedMs }: ClusterNode): number {
    return Math.max(this.#dueMs, pongReceivedMs + this.#intervalMs);
  }

  /** Restarts an outstanding ping's timer, since we could not read the reply while suspended. */
  #excuse(node: ClusterNode): void {
    if (node.pingSentMs !== 0) node.pingSentMs = this.#cluster.nowMs;
  }

  #watch(node: ClusterNode, nodeTimeoutMs: number, intervalMs: number): void {
    const cluster = this.#cluster;
    const { failures, gossip, manual, members, nowMs } = cluster;
    const { link } = node;
    if (link !== undefined && this.#isStuck(node, link, nodeTimeoutMs)) members.drop(link);
    const isDue = node.pingSentMs === 0 && nowMs - node.pongReceivedMs > intervalMs;
    if (isDue || (manual.successor === node && manual.isRunning)) {
      gossip.sendHeartbeat(node.link, 'ping');
      // Without a connection, the ping still counts as sent.
      if (isDue) node.pingSentMs = this.#dueSince(node);
      else if (node.pingSentMs === 0) node.pingSentMs = nowMs;
    }
    // A ping sent in this tick cannot have timed out, however short the timeout is.
    if (isDue || node.pingSentMs === 0) return;
    const silentMs = Math.min(nowMs - node.pingSentMs, nowMs - node.dataReceivedMs);
    if (silentMs > nodeTimeoutMs) failures.suspect(node);
  }

  /** Returns true if the link looks broken and should be reopened. The node itself may be up. */
  #isStuck(
    { dataReceivedMs, pingSentMs }: ClusterNode,
    { createdMs, isOpen }: BusLink,
    nodeTimeoutMs: number,
  ): boolean {
    const { nowMs } = this.#cluster;
    if (nowMs - createdMs <= nodeTimeoutMs) return false;
    // Still connecting. The SYN was probably lost, and the kernel would be slow to retransmit it.
    if (!isOpen) return true;
    if (pingSentMs === 0) return false;
    const waitedMs = nowMs - pingSentMs;
    // Even if the node still reaches us over its own link, our link may be dropping what we send.
    if (waitedMs > nodeTimeoutMs) return true;
    return waitedMs > nodeTimeoutMs / 2 && nowMs - dataReceivedMs > nodeTimeoutMs / 2;
  }
}

/**
 * Gossip in PING, PONG and MEET packets. Each packet describes its sender and some other nodes, so
 * information reaches the whole cluster although a node contacts only a few peers at a time.
 *
 * (1) A packet describes a random tenth of the nodes (at least three). It also describes all
 *     suspected (PFAIL) nodes, so that failure reports reach the quorum quickly.
 * (2) Nodes in handshake are left out. A node whose address was taken over by another node is
 *     included only while it is flagged as failing. It is included then because the majority needs
 *     failure reports about it to agree on a failover.
 */
import {
  type Extensions,
  type Gossip as GossipEntry,
  type HeartbeatType,
  noProof,
} from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import { type BusLink, type ClusterNode, type NodeAddress, nodeFlags } from './node.ts';

const entriesMin = 3;
const drawsPerEntry = 3;
/** How far another node's clock may be ahead of ours. */
const aheadMsMax = 500;

const notGossiped = nodeFlags.handshake | nodeFlags.noAddress;

export class Gossip {
  readonly #cluster: Cluster;
  /** Packet counter, used to include a node at most once per packet. */
  #packet = 0;
  #needsBroadcast = false;
  #needsReplicaBroadcast = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  // Sending.

  sendHeartbeat(link: BusLink | undefined, is: HeartbeatType): void {
    if (link?.isOpen !== true) return;
    const cluster = this.#cluster;
    const { node } = link;
    if (!link.isInbound && is !== 'pong' && node !== undefined && node.pingSentMs === 0) {
      node.pingSentMs = cluster.nowMs;
    }
    const gossip = this.#choose(link).map((each) => this.#entryOf(each));
    const body = { is, gossip, extensions: this.#extensionsFor(node) };
    const isToPrimary = is === 'ping' && node !== undefined && node === cluster.myself.primary;
    if (is === 'meet') cluster.send(link, { ...body, proof: node?.meetProof || noProof });
    else cluster.send(link, isToPrimary ? { ...body, proof: noProof } : body);
  }

  /**
   * Schedules one PONG to every node. The PONGs are sent when the state machine has finished
   * processing the current packet, tick or command.
   */
  announce(): void {
    this.#needsBroadcast = true;
  }

  /** Like `announce`, but sends the PONG only to our replicas. */
  announceToReplicas(): void {
    this.#needsReplicaBroadcast = true;
  }

  broadcastIfNeeded(): void {
    const { members, myself } = this.#cluster;
    if (this.#needsBroadcast) this.announceTo(members.all);
    else if (this.#needsReplicaBroadcast)
      this.announceTo(myself.replicas.filter(({ isStarling }) => isStarling));
    this.#needsBroadcast = false;
    this.#needsReplicaBroadcast = false;
  }

  announceTo(nodes: Iterable<ClusterNode>): void {
    const { myself } = this.#cluster;
    for (const node of nodes) {
      if (node !== myself && !node.isInHandshake) this.sendHeartbeat(node.link, 'pong');
    }
  }

  /**
   * Returns the ping extensions to send to `receiver`. A receiver without the `extensions` flag
   * gets only the hostname, because Redis 7.0 logs a line for any other extension.
   */
  #extensionsFor(receiver: ClusterNode | undefined): Extensions | undefined {
    const { members, myself, openSlots: open, settings } = this.#cluster;
    const { hostname, humanName, shardId } = myself;
    if (receiver?.is(nodeFlags.extensions) === true) {
      const views = receiver.isStarling ? settings.views : '';
      const openSlots = receiver.isStarling && receiver.primary === myself ? open.announced : '';
      return { hostname, humanName, shardId, views, openSlots, forgotten: members.bans() };
    }
    if (hostname === '') return undefined;
    return { hostname, humanName: '', shardId: '', views: '', openSlots: '', forgotten: [] };
  }

  #choose({ isOutsider, node: receiver }: BusLink): ClusterNode[] {
    const { members, random } = this.#cluster;
    const { all } = members;
    const others = all.length - (isOutsider ? 1 : 2);
    const wanted = Math.min(Math.max(entriesMin, Math.floor(all.length / 10)), others);
    const chosen: ClusterNode[] = [];
    const packet = ++this.#packet;
    for (let draws = wanted * drawsPerEntry; draws > 0 && chosen.length < wanted; draws--) {
      const node = all[random.below(all.length)];
      if (node === receiver || node.gossipedInPacket === packet || !this.#isGossiped(node))
        continue;
      node.gossipedInPacket = packet;
      chosen.push(node);
    }
    for (const node of all) {
      const isSuspected = node.is(nodeFlags.suspected) && !node.isInHandshake;
      if (isSuspected && node.gossipedInPacket !== packet) chosen.push(node);
    }
    return chosen;
  }

  #isGossiped(node: ClusterNode): boolean {
    if (node === this.#cluster.myself || node.isInHandshake) return false;
    if (node.is(nodeFlags.noAddress)) return node.hasFailed && node.slots.size > 0;
    return node.link !== undefined || node.slots.size > 0;
  }

  #entryOf(node: ClusterNode): GossipEntry {
    const { settings, wallShiftMs } = this.#cluster;
    const { address, flags, id, pingSentMs, pongReceivedMs } = node;
    const seconds = (ms: number): number => {
      return ms === 0 ? 0 : Math.max(0, Math.floor((ms + wallShiftMs) / 1000));
    };
    return {
      id,
      pingSentSeconds: seconds(pingSentMs),
      pongReceivedSeconds: seconds(pongReceivedMs),
      host: address.host,
      port: settings.hasTls ? address.tlsPort : address.port,
      otherPort: settings.hasTls ? address.port : address.tlsPort,
      busPort: address.busPort,
      flags,
    };
  }

  // Receiving.

  /** `sender` is undefined for a MEET from an unknown node. */
  processEntries(entries: readonly GossipEntry[], sender: ClusterNode | undefined): void {
    const { members } = this.#cluster;
    for (const entry of entries) {
      const node = members.get(entry.id);
      if (node !== undefined) this.#processGossipEntry(node, entry, sender);
      else if (sender !== undefined) this.#meetByName(entry);
    }
  }

  #processGossipEntry(
    node: ClusterNode,
    entry: GossipEntry,
    sender: ClusterNode | undefined,
  ): void {
    const cluster = this.#cluster;
    const { failures, members, myself } = cluster;
    const fails = (entry.flags & (nodeFlags.failed | nodeFlags.suspected)) !== 0;
    if (sender !== undefined) failures.reported(node, sender, fails);
    if (fails || node === myself) return;
    this.#adoptPongTime(node, entry.pongReceivedSeconds * 1000 - cluster.wallShiftMs);
    const address = this.#addressOf(entry);
    const isUseful = node.isPfailOrFail && (entry.flags & nodeFlags.noAddress) === 0;
    if (!isUseful || address.host === '' || isSameAddress(address, node.address)) return;
    // If the node has contacted us recently, keep the address that the node itself reported and
    // ignore the address in the gossip.
    const isActive = cluster.nowMs - node.dataReceivedMs < cluster.settings.nodeTimeoutMs / 2;
    if (!isActive || node.is(nodeFlags.noAddress)) members.relocate(node, address);
  }

  /**
   * Adopts the time at which another node last received a PONG from `node`, if that time is later
   * than ours. This saves us from pinging `node` ourselves.
   */
  #adoptPongTime(node: ClusterNode, atMs: number): void {
    const { failures, nowMs } = this.#cluster;
    if (node.pingSentMs !== 0 || failures.reportsOf(node) > 0) return;
    if (atMs <= nowMs + aheadMsMax && atMs > node.pongReceivedMs) node.pongReceivedMs = atMs;
  }

  #meetByName(entry: GossipEntry): void {
    const { members } = this.#cluster;
    const { flags, id } = entry;
    if ((flags & notGossiped) !== 0 || members.isBanned(id)) return;
    const kept = nodeFlags.primary | nodeFlags.replica | nodeFlags.noFailover;
    members.create(id, flags & kept, this.#addressOf(entry));
  }

  #addressOf({ busPort, host, otherPort, port }: GossipEntry): NodeAddress {
    return this.#cluster.settings.hasTls
      ? { host, port: otherPort, tlsPort: port, busPort }
      : { host, port, tlsPort: otherPort, busPort };
  }
}

export function isSameAddress(one: NodeAddress, other: NodeAddress): boolean {
  return (
    one.host === other.host &&
    one.port === other.port &&
    one.tlsPort === other.tlsPort &&
    one.busPort === other.busPort
  );
}

/**
 * Checks the invariants of a simulated cluster. The checks run on every bus packet, on every write,
 * and on each node's final view of the cluster. A voter is a primary with slots, and a turn is one
 * iteration of a node's event loop.
 *
 *   I17  a manual failover on a healthy cluster succeeds
 *   I27  a primary grants one vote per epoch, even across crashes
 *   I29  primaries eventually have distinct config epochs
 *   I30  all nodes eventually agree on one owner for each slot
 *   I31  a primary that cannot reach the majority stops accepting writes within a time limit
 *   I32  the epoch that a node announces never decreases
 *   I33  every key is eventually in the shard that owns its slot
 *   I35  eventually, no node replicates from a replica
 *   I38  a node is marked as failed only when a majority of the voters has reported it
 *   I40  all nodes eventually know the same nodes, with the same roles
 *   I42  a primary that fails permanently is replaced
 *   I43  a replica stands for election only after a complete sync with its primary, and never
 *        synchronizes with a node other than its primary
 *   I56  an epoch has at most one winner
 */

import type { Server } from '../../../server/server.ts';
import {
  decodePacket,
  packetLength,
  prefixBytes,
  readHeader,
} from '../../../topologies/cluster/bus/codec.ts';
import { readNumber } from '../../../topologies/cluster/bus/fields.ts';
import {
  frameFields,
  gossipBytes,
  gossipFields,
  type Header,
  type Heartbeat,
  headerBytes,
  isHeartbeat,
  isHeartbeatType,
  marks,
  type Packet,
  packetTypes,
} from '../../../topologies/cluster/bus/packet.ts';
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import { nodeFlags } from '../../../topologies/cluster/node.ts';
import { rangesText } from '../../../topologies/cluster/roles.ts';
import { SlotSet } from '../../../topologies/cluster/slot-set.ts';
import { Observer } from '../harness/observer.ts';
import type { Machine } from '../machine.ts';
import type { ClusterMember } from './member.ts';
import { WriteCounter } from './write-counter.ts';

const nodesMax = 254;
const tickMs = 100;
const lateMs = 200;
/**
 * A primary that was paused for longer than both this time and the node timeout may have been
 * replaced in the meantime.
 */
const sleepMsMin = 500;
/**
 * Extra time for which a failure report stays valid. A node timestamps a report when it reads the
 * report. If the node was paused, that may be long after the report was sent.
 */
const heldMsMax = 15_000;
const noSlots = new SlotSet();
const failing = nodeFlags.suspected | nodeFlags.failed;

export class ClusterObserver extends Observer<ClusterMember> {
  /** ID of the node that voted last. */
  voter = '';
  /** Epochs in which the vote was split. */
  readonly splitEpochs = new Set<number>();
  /** The candidate that got the first vote in each epoch. */
  readonly #preferredCandidates = new Map<number, string>();
  /** The candidate that got each vote. The key is the voter's ID, a space and the epoch. */
  readonly #votes = new Map<string, string>();
  readonly #winners = new Map<number, ClusterMember>();
  /** The highest epoch that each node has announced, and when it first announced that epoch. */
  readonly #epochs = new Map<string, { readonly epoch: number; readonly atUs: number }>();
  /** Each server's write counts as of the last check. */
  readonly #counts = new Map<Server, WriteCounter>();
  /** For each suspected node, the voters that reported it and the time of their latest reports. */
  readonly #failureReports = new Map<string, Map<string, number>>();
  /** When each node last sent a packet as a voter. */
  readonly #votersUs = new Map<string, number>();
  /**
   * For each member, the ID of the primary that it last synchronized with, and the member's own
   * server instance at the time of that sync.
   */
  readonly #synced = new Map<ClusterMember, { readonly id: string; readonly server: Server }>();
  /** Replicas whose link was up at the last check. */
  readonly #linked = new Set<ClusterMember>();
  /** Members of `#synced` that have neither restarted nor changed their primary since the sync. */
  readonly #loyal = new Set<ClusterMember>();
  /**
   * For each node, the lowest number of voters in its view of the cluster since it last sent
   * packets.
   */
  readonly #voters = new Map<ClusterMember, number>();
  /** The machine that has sent a packet since the last check. */
  #speaker: Machine | undefined;
  readonly #members: readonly ClusterMember[];

  constructor(members: readonly ClusterMember[]) {
    super();
    this.#members = members;
  }

  /** Inspects bytes that one node sends to another. They may hold several packets of one turn. */
  sent(from: Machine, to: string, bytes: Uint8Array, atUs: number): void {
    for (let at = 0; at + prefixBytes <= bytes.length;) {
      const end = at + packetLength(bytes, at);
      if (end === at || end > bytes.length) return;
      this.#speaker = from;
      this.#told(to, bytes.subarray(at, end), atUs);
      at = end;
    }
  }

  #told(to: string, bytes: Uint8Array, atUs: number): void {
    // A packet with the light header has an unknown type here, and carries only a message.
    const type = packetTypes[readNumber(bytes, frameFields.type.at, 2)];
    const start = type === undefined ? undefined : readHeader(bytes);
    if (start === undefined) return;
    this.#checkEpoch(start, atUs);
    if (mayVote(start)) this.#votersUs.set(start.sender, atUs);
    // Most packets are pings or pongs without failure reports, and need no further decoding.
    if (isHeartbeatType(type) && !reportsFailure(bytes)) return;
    const packet = decodePacket(bytes);
    if (typeof packet === 'object' && packet.header) this.#checkPacket(to, packet, atUs);
  }

  #checkEpoch({ currentEpoch, sender }: Header, atUs: number): void {
    // Within a turn, packets are sent connection by connection, not in order of creation. A lower
    // epoch is therefore a violation only if it is sent in a later turn than the higher epoch.
    const before = this.#epochs.get(sender) ?? { epoch: 0, atUs };
    if (currentEpoch < before.epoch && before.atUs < atUs) {
      const text = `${sender.slice(0, 8)} announces epoch ${currentEpoch} after ${before.epoch}`;
      this.report('I32', text);
    }
    if (currentEpoch > before.epoch) this.#epochs.set(sender, { epoch: currentEpoch, atUs });
  }

  #checkPacket(to: string, { body, header }: Packet, atUs: number): void {
    const { currentEpoch, sender } = header;
    if (isHeartbeat(body)) this.#recordFailureReports(header, body, atUs);
    if (body.is === 'fail') this.#checkFailure(header, body.id, atUs);
    if (body.is === 'auth-req') this.#checkCandidate(header);
    if (body.is !== 'auth-ack') return;
    this.count('votes');
    this.voter = sender;
    const ballot = `${sender} ${currentEpoch}`;
    const other = this.#votes.get(ballot) ?? to;
    if (other !== to) this.report('I27', `${ballot}: votes for ${other} and ${to}`);
    this.#votes.set(ballot, to);
    const preferred = this.#preferredCandidates.get(currentEpoch) ?? to;
    this.#preferredCandidates.set(currentEpoch, preferred);
    if (preferred !== to) this.splitEpochs.add(currentEpoch);
  }

  won(member: ClusterMember, epoch: number): void {
    this.count('promotions');
    const other = this.#winners.get(epoch) ?? member;
    if (other !== member) this.report('I56', `${other.name} and ${member.name} won epoch ${epoch}`);
    this.#winners.set(epoch, member);
  }

  /** Returns the running member with this node ID. */
  memberOf(id: string | undefined): ClusterMember | undefined {
    return this.#members.find((member) => id !== undefined && member.id === id);
  }

  #recordFailureReports(header: Header, { gossip }: Heartbeat, atUs: number): void {
    const doubted = gossip.filter(({ flags }) => (flags & failing) !== 0);
    // Other nodes may still count the sender as a voter if it lost its slots only recently.
    const votedUs = this.#votersUs.get(header.sender) ?? Number.NEGATIVE_INFINITY;
    if (atUs - votedUs > heldMsMax * 1000) return;
    for (const { id } of doubted) {
      const doubts = this.#failureReports.get(id) ?? new Map<string, number>();
      this.#failureReports.set(id, doubts.set(header.sender, atUs));
    }
  }

  /** I38: a node that sends FAIL must have reports from a majority of the voters that it knows. */
  #checkFailure(header: Header, id: string, atUs: number): void {
    const by = header.sender;
    const member = this.memberOf(by);
    const cluster = member?.cluster;
    if (member === undefined || cluster === undefined) return;
    const sinceUs = atUs - (2 * cluster.settings.nodeTimeoutMs + heldMsMax) * 1000;
    // The sender may have learned of more voters between its decision and sending the packet.
    const voters = Math.min(votersOf(cluster), this.#voters.get(member) ?? nodesMax);
    // A report counts even if its author has since lost its slots, possibly in the same turn.
    const others = [...(this.#failureReports.get(id) ?? [])].filter(([who, saidUs]) => {
      return who !== by && saidUs >= sinceUs;
    });
    const count = others.length + (mayVote(header) ? 1 : 0);
    if (count > Math.floor(voters / 2)) return;
    const text = `${by.slice(0, 8)} says that ${id.slice(0, 8)} has failed`;
    this.report('I38', `${text}: so do ${count} of ${voters}`);
  }

  /** I43: detects a candidate that does not have its primary's data. */
  #checkCandidate({ marks: set, primary, sender }: Header): void {
    const member = this.memberOf(sender);
    if ((set & marks.forced) !== 0 || member === undefined) return;
    const synced = this.#synced.get(member);
    const hasKept = synced?.server === member.server || member.keepsData;
    if (synced?.id === primary && hasKept) return;
    const text = `${member.name} wants to replace ${primary.slice(0, 8)}`;
    this.report('I43', `${text}, whose data it does not have`);
  }

  /** Checks a member. Called after every event. */
  override check(member: ClusterMember): void {
    const { cluster, server } = member;
    if (cluster === undefined || server === undefined) return;
    const voters = votersOf(cluster);
    const before = this.#speaker === member.machine ? nodesMax : this.#voters.get(member);
    this.#voters.set(member, Math.min(voters, before ?? nodesMax));
    this.#speaker = undefined;
    this.#lookAtLink(member, cluster, server);
    const counter = this.#counts.get(server) ?? new WriteCounter(server.engine);
    this.#counts.set(server, counter);
    const isWritten = counter.hasWritten();
    // Keys that arrive through a slot migration are not client writes.
    const { imports } = cluster.slotMigrations;
    if (isWritten && cluster.myself.isVoter && imports.open.length === 0)
      this.#checkWrite(member, cluster);
  }

  #lookAtLink(member: ClusterMember, { myself: { primary } }: Cluster, server: Server): void {
    const { link } = server.replication;
    const synced = this.#synced.get(member);
    const isSame = synced !== undefined && synced.id === primary?.id && synced.server === server;
    if (!isSame) this.#loyal.delete(member);
    if (primary === undefined || link?.state !== 'connected') {
      this.#linked.delete(member);
      return;
    }
    if (!isSame) this.#synced.set(member, { id: primary.id, server });
    this.#loyal.add(member);
    if (this.#linked.has(member)) return;
    this.#linked.add(member);
    const source = this.#members.find(({ machine }) => machine.address === link.host);
    const id = source?.cluster?.myself.id ?? primary.id;
    if (id !== primary.id) this.report('I43', `${member.name} synchronizes with ${source?.name}`);
  }

  /**
   * Returns true if the replica has synchronized with its current primary and still has the data.
   */
  hasPrimaryData(member: ClusterMember): boolean {
    return this.#loyal.has(member) && member.syncState !== 'flushed';
  }

  /**
   * Checks I31 after a primary has accepted a write. A node detects unreachable peers in its
   * periodic tick, and a short pause may delay that tick. The time without contact to the majority
   * is therefore measured up to the latest tick, not up to the write.
   */
  #checkWrite({ name, server }: ClusterMember, cluster: Cluster): void {
    const { members, myself, settings, ticks } = cluster;
    const nowMs = server?.cluster?.nowMs ?? 0;
    const voters = members.all.filter(({ isVoter }) => isVoter);
    const heard = voters
      // Also count pongs learned through gossip, because they postpone the next ping, as in Redis.
      .map((node) => (node === myself ? nowMs : Math.max(node.dataReceivedMs, node.pongReceivedMs)))
      .sort((one, other) => other - one);
    const heardMs = heard[Math.floor(voters.length / 2)];
    const silentMs = ticks.latestMs - heardMs;
    const limitMs = 1.5 * settings.nodeTimeoutMs + lateMs + tickMs;
    const wasSuspended = nowMs - ticks.latestMs > Math.max(settings.nodeTimeoutMs, sleepMsMin);
    if (heardMs === 0 || (silentMs <= limitMs && !wasSuspended)) return;
    this.report(
      'I31',
      `${name} accepts a write ${nowMs - heardMs} ms after last hearing from the majority`,
    );
  }

  // Final checks.

  /** Returns why the cluster has not converged yet, or undefined if it has. */
  convergenceProblem(members: readonly ClusterMember[]): string | undefined {
    const views = new Set<string>();
    for (const { cluster, machine, name, server } of members) {
      if (cluster === undefined || server === undefined) return `${name} is down`;
      if (!cluster.health.isOk) return `${name} reports the cluster as down`;
      const { link } = server.replication;
      if (cluster.myself.isReplica && link?.state !== 'connected') return `${name} has no link`;
      const { address, primary } = cluster.myself;
      if (address.host !== machine.address) return `${name} announces the address ${address.host}`;
      if (link?.host !== primary?.address.host) return `${name} replicates from ${link?.host}`;
      views.add(viewOf(cluster));
    }
    if (views.size > 1) return `there are ${views.size} views:\n${[...views].join('\n')}`;
    return undefined;
  }

  /** Checks the converged view and the placement of keys. */
  verify(members: readonly ClusterMember[]): void {
    const [first] = members;
    const { cluster } = first;
    if (cluster === undefined) return;
    const primaries = cluster.members.all.filter((node) => node.isPrimary);
    const epochs = new Set(primaries.map(({ configEpoch }) => configEpoch));
    if (epochs.size < primaries.length) this.report('I29', `epochs collide:\n${viewOf(cluster)}`);
    if (cluster.slots.owners.includes(undefined)) this.report('I30', 'a slot has no owner');
    for (const node of cluster.members.all) {
      if (node.primary?.isReplica === true) this.report('I35', `${node.id} follows a replica`);
    }
    for (const member of members) this.#checkKeys(member);
  }

  #checkKeys({ cluster, name, server }: ClusterMember): void {
    if (cluster === undefined || server === undefined) return;
    const { head } = cluster.myself;
    const [database] = server.engine.keyspace.databases;
    const { owners } = cluster.slots;
    for (let slot = 0; slot < owners.length; slot++) {
      const owner = owners[slot];
      if (owner === head) continue;
      const count = database.sizeOfSlot(slot);
      if (count === 0) continue;
      this.report('I33', `${name} has ${count} keys of slot ${slot}, which is ${owner?.id}'s`);
    }
  }
}

function votersOf({ members }: Cluster): number {
  let count = 0;
  for (const { isVoter } of members.all) if (isVoter) count++;
  return count;
}

function mayVote({ primary, slots }: Pick<Header, 'primary' | 'slots'>): boolean {
  return primary === '' && !noSlots.equals(slots);
}

/** Returns true if the packet's gossip flags any node as PFAIL or FAIL. */
function reportsFailure(bytes: Uint8Array): boolean {
  const count = readNumber(bytes, frameFields.count.at, 2);
  for (let i = 0; i < count; i++) {
    const at = headerBytes + i * gossipBytes + gossipFields.flags.at;
    if ((readNumber(bytes, at, 2) & failing) !== 0) return true;
  }
  return false;
}

function viewOf(cluster: Cluster): string {
  return [...cluster.members.all]
    .sort((one, other) => (one.id < other.id ? -1 : 1))
    .map(({ address, configEpoch, flags, id, primary, shardId, slots }) => {
      // Nodes may disagree on the last epoch of a dead node.
      const epoch = slots.size === 0 && (flags & nodeFlags.failed) !== 0 ? '-' : configEpoch;
      const role = primary === undefined ? `epoch ${epoch}` : `of ${primary.id.slice(0, 8)}`;
      const doubts = flags & (nodeFlags.suspected | nodeFlags.failed | nodeFlags.handshake);
      const doubt = doubts === 0 ? '' : ` flags ${doubts}`;
      const place = `${id.slice(0, 8)} ${address.host} ${shardId.slice(0, 8)}`;
      return `${place} ${role} ${rangesText(slots.ranges())}${doubt}`;
    })
    .join('\n');
}

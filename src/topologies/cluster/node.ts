/**
 * Our record of a node in the cluster, and our links to that node.
 *
 * Each pair of nodes has two connections, one opened by each side. Our pings and their replies use
 * our outbound link, and only those replies show that the node is reachable.
 *
 * (1) A node's `replicas` are exactly the nodes that have it as their `primary`.
 * (2) Times are milliseconds on the state machine's monotonic clock; 0 means never.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { SlotSet } from './slot-set.ts';
import type { AddressView } from './views.ts';

/** Node flags, with the values used on the cluster bus. */
export const nodeFlags = {
  primary: 1,
  replica: 2,
  /** PFAIL: we cannot reach the node. */
  suspected: 4,
  /** FAIL: a majority cannot reach the node. */
  failed: 8,
  myself: 16,
  /** The node's ID is not known yet. */
  handshake: 32,
  noAddress: 64,
  /** Send MEET instead of PING to this node. */
  meet: 128,
  /**
   * The node is eligible to receive a replica through replica migration, for example because it has
   * had replicas or has replaced a primary that had replicas.
   */
  migrationTarget: 256,
  noFailover: 512,
  /** The node supports ping extensions. */
  extensions: 1024,
  /** The node reads the light header. Starling and Valkey 8 set this in headers; Redis does not. */
  lightHeader: 2048,
} as const;

/** The flag names, in the order in which CLUSTER NODES prints them. */
const flagWords = [
  [nodeFlags.myself, 'myself'],
  [nodeFlags.primary, 'master'],
  [nodeFlags.replica, 'slave'],
  [nodeFlags.suspected, 'fail?'],
  [nodeFlags.failed, 'fail'],
  [nodeFlags.handshake, 'handshake'],
  [nodeFlags.noAddress, 'noaddr'],
  [nodeFlags.noFailover, 'nofailover'],
] as const;

/** The results of `flagText`. Each save of nodes.conf needs those of all nodes. */
const flagTexts = new Map<number, string>();

export function flagText(flags: number): string {
  let text = flagTexts.get(flags);
  if (text === undefined) {
    const words = flagWords.flatMap(([flag, word]) => ((flags & flag) === 0 ? [] : [word]));
    text = words.length === 0 ? 'noflags' : words.join(',');
    flagTexts.set(flags, text);
  }
  return text;
}

/** Parses a comma-separated list of flags. Returns undefined if any flag is unknown. */
export function flagsOf(text: string): number | undefined {
  let flags = 0;
  for (const word of asciiLower(text).split(',')) {
    const row = flagWords.find(([, each]) => each === word);
    if (row === undefined && word !== 'noflags') return undefined;
    flags |= row?.[0] ?? 0;
  }
  return flags;
}

/** An inbound or outbound cluster bus connection. */
export class BusLink {
  readonly isInbound: boolean;
  readonly createdMs: number;
  /** Undefined for an inbound link until its first packet. */
  node: ClusterNode | undefined;
  isOpen: boolean;
  /** Addresses of the two ends, or empty if unknown. */
  remoteHost = '';
  localHost = '';
  /** The sender's ID in the latest header that arrived while `node` was undefined. */
  senderId = '';
  /** Whether the latest header that arrived on this link had the flag `lightHeader`. */
  takesLightHeader = false;
  /** True if we have refused the peer's MEET, so that it is not among our nodes. */
  isOutsider = false;
  /** When we last sent a Pub/Sub message with the full header. */
  introducedMs = 0;

  constructor(node: ClusterNode | undefined, createdMs: number) {
    this.isInbound = node === undefined;
    this.isOpen = this.isInbound;
    this.node = node;
    this.createdMs = createdMs;
  }
}

export interface NodeAddress {
  readonly host: string;
  /** Plain and TLS client ports; 0 if disabled. */
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
}

export const noAddress: NodeAddress = { host: '', port: 0, tlsPort: 0, busPort: 0 };

interface Vote {
  readonly candidate: ClusterNode;
  readonly epoch: number;
  readonly atMs: number;
}

export class ClusterNode {
  id: string;
  shardId: string;
  flags: number;
  readonly createdMs: number;
  configEpoch = 0;
  readonly slots = new SlotSet();
  readonly replicas: ClusterNode[] = [];
  primary: ClusterNode | undefined;
  address = noAddress;
  hostname = '';
  humanName = '';
  /** Alternative addresses that the node announces to clients in specific networks. */
  views: readonly AddressView[] = [];
  /**
   * The MIGRATING and IMPORTING slots that the node last announced. Used only if the node is our
   * primary.
   */
  openSlots = '';
  /** Whether it is a Starling node. */
  isStarling = false;
  /**
   * True if the node runs Redis or Valkey 7. Neither supports our atomic slot migration protocol.
   */
  isRedis = false;
  /** When the outstanding ping was sent. */
  pingSentMs = 0;
  pongReceivedMs = 0;
  /**
   * When the node joined through MEET. The value is 0 if the node joined through gossip, or if it
   * joined before our process started.
   */
  metMs = 0;
  /** The proof of a password that our MEET to this node carries; see admission.ts. */
  meetProof = '';
  /** When we last received any packet from it. */
  dataReceivedMs = 0;
  /** When it is this node's turn for another connection attempt (ticks.ts). */
  retryMs = 0;
  failedMs = 0;
  /** When we saw it change from replica to primary. */
  promotedMs = Number.NEGATIVE_INFINITY;
  /** Our latest vote for one of its replicas, unless that replica has withdrawn. */
  vote: Vote | undefined;
  /** The value of `candidacies` that it last sent. */
  candidacy = 0;
  /** When we first saw that this primary had no working replica, or 0 if it is not orphaned. */
  orphanedMs = 0;
  /** The replication offset that it last advertised. */
  offset = 0;
  /** The sequence number of the latest packet in which we gossiped about the node. */
  gossipedInPacket = 0;
  link: BusLink | undefined;
  inboundLink: BusLink | undefined;
  /** Failure reports: each reporter and the time of its latest report. */
  readonly reports = new Map<ClusterNode, number>();

  constructor(id: string, shardId: string, flags: number, createdMs: number) {
    this.id = id;
    this.shardId = shardId;
    this.flags = flags;
    this.createdMs = createdMs;
  }

  is(flag: number): boolean {
    return (this.flags & flag) !== 0;
  }

  set(flag: number, isSet: boolean): void {
    this.flags = isSet ? this.flags | flag : this.flags & ~flag;
  }

  get isPrimary(): boolean {
    return this.is(nodeFlags.primary);
  }

  get isReplica(): boolean {
    return this.is(nodeFlags.replica);
  }

  get isInHandshake(): boolean {
    return this.is(nodeFlags.handshake);
  }

  get hasFailed(): boolean {
    return this.is(nodeFlags.failed);
  }

  /** Whether it is flagged PFAIL or FAIL. */
  get isPfailOrFail(): boolean {
    return this.is(nodeFlags.failed | nodeFlags.suspected);
  }

  /** True if the node is a primary with slots. Only such nodes count towards quorums. */
  get isVoter(): boolean {
    return this.isPrimary && this.slots.size > 0;
  }

  /** The node's primary if the node is a replica, otherwise the node itself. */
  get head(): ClusterNode {
    return this.isReplica && this.primary !== undefined ? this.primary : this;
  }

  get workingReplicas(): number {
    let count = 0;
    for (const replica of this.replicas) if (!replica.hasFailed) count++;
    return count;
  }

  /** Sets its primary, and updates the replica lists of the old and the new primary. */
  setPrimary(primary: ClusterNode | undefined): void {
    if (this.primary === primary) return;
    if (this.primary !== undefined) {
      const { replicas } = this.primary;
      replicas.splice(replicas.indexOf(this), 1);
      if (replicas.length === 0) this.primary.set(nodeFlags.migrationTarget, false);
    }
    this.primary = primary;
    if (primary === undefined) return;
    primary.replicas.push(this);
    // Keep the same order on every node, because clients compare replies from different nodes.
    primary.replicas.sort(byId);
    primary.set(nodeFlags.migrationTarget, true);
  }

  /** Sets the shard ID of the node, its replicas and their replicas. */
  joinShard(shardId: string): void {
    // The set ends the loop even if outdated information makes nodes replicas of each other.
    const nodes = new Set<ClusterNode>([this]);
    for (const node of nodes) {
      node.shardId = shardId;
      for (const replica of node.replicas) nodes.add(replica);
    }
  }

  /** Its name in log lines. */
  get shown(): string {
    return `${this.id} (${this.humanName})`;
  }
}

export function byId(one: ClusterNode, other: ClusterNode): number {
  return one.id < other.id ? -1 : 1;
}

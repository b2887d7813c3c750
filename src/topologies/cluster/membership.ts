/**
 * Cluster membership. A new node joins through CLUSTER MEET, or when gossip from a known node
 * includes the new node's ID. Knowing a node's address is never enough, because a node of another
 * cluster might have taken over that address.
 *
 *   MEET ──▶ handshake under a random ID ──▶ the reply carries the real ID ──▶ member
 *
 * (1) CLUSTER FORGET bans a node for `banMs`. Gossip cannot re-add a banned node, but MEET re-adds
 *     it immediately.
 * (2) `all` holds the values of `#nodes`, in insertion order.
 */
import type { Cluster } from './cluster.ts';
import { type BusLink, ClusterNode, type NodeAddress, nodeFlags } from './node.ts';

const banMs = 60_000;
/** A margin for rounding: each node that forwards a ban rounds its TTL up to a whole second. */
const banRoundingMs = 2000;
const handshakeMsMin = 1000;

export class Membership {
  readonly #cluster: Cluster;
  readonly #nodes = new Map<string, ClusterNode>();
  #all: readonly ClusterNode[] | undefined;
  /** IDs of forgotten nodes, with the time at which each ban expires. */
  readonly #banned = new Map<string, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get all(): readonly ClusterNode[] {
    this.#all ??= [...this.#nodes.values()];
    return this.#all;
  }

  get size(): number {
    return this.#nodes.size;
  }

  get(id: string): ClusterNode | undefined {
    return this.#nodes.get(id);
  }

  add(node: ClusterNode): void {
    this.#nodes.set(node.id, node);
    this.#all = undefined;
  }

  /** Creates a node and adds it to the cluster. */
  create(id: string, flags: number, address: NodeAddress): ClusterNode {
    const cluster = this.#cluster;
    const node = new ClusterNode(id, cluster.randomId(), flags, cluster.nowMs);
    node.address = address;
    this.add(node);
    cluster.changed();
    return node;
  }

  delete(node: ClusterNode): void {
    const cluster = this.#cluster;
    cluster.slots.forget(node);
    for (const other of this.all) other.reports.delete(node);
    for (const replica of [...node.replicas]) replica.setPrimary(undefined);
    node.setPrimary(undefined);
    this.drop(node.link);
    this.drop(node.inboundLink);
    this.#nodes.delete(node.id);
    this.#all = undefined;
    cluster.changed();
  }

  rename(node: ClusterNode, id: string): void {
    this.#nodes.delete(node.id);
    node.id = id;
    this.add(node);
  }

  /** Changes a node's address. If the node is our primary, replication reconnects. */
  relocate(node: ClusterNode, address: NodeAddress): void {
    const cluster = this.#cluster;
    node.address = address;
    node.retryMs = 0;
    node.set(nodeFlags.noAddress, false);
    this.drop(node.link);
    const shown = `${address.host}:${cluster.settings.hasTls ? address.tlsPort : address.port}`;
    cluster.log('notice', `Address updated for node ${node.shown}, now ${shown}`);
    cluster.changed();
    if (cluster.myself.primary === node) cluster.roles.connect('move');
  }

  /** Removes a node and bans it (CLUSTER FORGET). */
  forget(node: ClusterNode, forMs = banMs): void {
    this.#banned.set(node.id, this.#cluster.nowMs + forMs);
    this.delete(node);
  }

  /** Applies a ban received from another node. `forMs` is the ban's remaining TTL. */
  forgetAlso(node: ClusterNode, forMs: number): void {
    const sinceMs = this.#cluster.nowMs - banMs + forMs - banRoundingMs;
    // A node that joined through CLUSTER MEET after the ban began is not forgotten.
    if (node.metMs === 0 || node.metMs < sinceMs) this.forget(node, forMs);
  }

  /** Gives a node its real ID at the end of a handshake, and lifts any ban on it. */
  admit(node: ClusterNode, id: string): void {
    this.#banned.delete(id);
    node.metMs = this.#cluster.nowMs;
    this.rename(node, id);
  }

  isBanned(id: string): boolean {
    return (this.#banned.get(id) ?? 0) > this.#cluster.nowMs;
  }

  /** Returns the active bans and their TTLs, for propagation to other nodes. */
  bans(): { readonly id: string; readonly ttlSeconds: number }[] {
    const { nowMs } = this.#cluster;
    for (const [id, untilMs] of this.#banned) if (untilMs <= nowMs) this.#banned.delete(id);
    return [...this.#banned].map(([id, untilMs]) => {
      return { id, ttlSeconds: Math.ceil((untilMs - nowMs) / 1000) };
    });
  }

  forgetBans(): void {
    this.#banned.clear();
  }

  // Handshakes.

  /** Starts a handshake with the node at `address`, unless one is already in progress. */
  meet(address: NodeAddress, proof = ''): void {
    const { host, busPort, port, tlsPort } = address;
    const isRunning = this.all.some(
      ({ address: known, isInHandshake }) =>
        isInHandshake &&
        known.host === host &&
        known.busPort === busPort &&
        known.port === port &&
        known.tlsPort === tlsPort,
    );
    if (isRunning) return;
    const flags = nodeFlags.handshake | nodeFlags.meet;
    this.create(this.#cluster.randomId(), flags, address).meetProof = proof;
  }

  /** The handshake timeout. */
  get handshakeMs(): number {
    return Math.max(this.#cluster.settings.nodeTimeoutMs, handshakeMsMin);
  }

  // Links.

  /** Closes the link and detaches it from its node. */
  drop(link: BusLink | undefined): void {
    if (link === undefined) return;
    this.lost(link);
    this.#cluster.effect({ do: 'disconnect', link });
  }

  /** Detaches a closed link from its node. */
  lost(link: BusLink): void {
    const { node } = link;
    link.isOpen = false;
    link.node = undefined;
    if (node?.link === link) node.link = undefined;
    if (node?.inboundLink === link) node.inboundLink = undefined;
  }

  /** Associates an inbound link with the node that opened it. */
  bindInbound(link: BusLink, node: ClusterNode): void {
    const { inboundLink } = node;
    if (inboundLink === link) return;
    // The node has reconnected, and we may not have seen the old connection close.
    if (inboundLink !== undefined) this.drop(inboundLink);
    link.node = node;
    node.inboundLink = link;
  }
}

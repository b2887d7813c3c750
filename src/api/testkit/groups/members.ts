/**
 * The conditions that the `waitFor` functions wait for. They examine the members (nodes) of a group
 * of servers in a test. In-process groups and simulated groups share this code, so a test gets the
 * same answer in both.
 */
import { keySlot, slotCount } from '../../../common/base/crc16.ts';
import type { Runtime } from '../../../server/runtime.ts';
import type { SentinelNode } from '../../../server/sentinel/node.ts';
import type { Server } from '../../../server/server.ts';

/** A fault that a test injected into a node, with its time on the group's clock. */
export interface Fault {
  readonly atMs: number;
  readonly event: string;
}

export interface Member<Node extends Runtime = Runtime> {
  readonly host: string;
  readonly port: number;
  /** The current or most recent instance of the server or Sentinel. */
  readonly server: Node;
  readonly isRunning: boolean;
  /** True if the node is running and not paused. */
  readonly isAwake: boolean;
  /** Descriptions of the node's active faults, such as `paused`. */
  readonly activeFaults: readonly string[];
  readonly faults: readonly Fault[];
  /** The current time on the clock that timestamps the group's event log. */
  readonly nowMs: number;
  isCutFrom(other: Member | 'clients'): boolean;
  /** Returns true if `host` and `port` are the address at which other nodes reach this node. */
  isAt(host: string, port: number): boolean;
}

type DataMember = Member<Server>;
type SentinelMember = Member<SentinelNode>;

/**
 * Returns the nodes in the majority partition. A node qualifies if it is awake and is cut off
 * from fewer than half of all nodes.
 */
export function connectedMajority<Node extends Member>(nodes: readonly Node[]): readonly Node[] {
  return nodes.filter((node) => {
    const missing = nodes.filter((other) => node.isCutFrom(other)).length;
    return node.isAwake && missing < nodes.length / 2;
  });
}

// A primary and its replicas.

export function primaryAmong<Node extends DataMember>(nodes: readonly Node[]): Node {
  const leaders = nodes.filter(({ server }) => !server.replication.isReplica);
  return leaders.find(({ isAwake }) => isAwake) ?? leaders[0] ?? nodes[0];
}

export function rolesOf<Node extends DataMember>(
  nodes: readonly Node[],
): { readonly primaries: readonly Node[]; readonly replicas: readonly Node[] } {
  const isReplica = ({ server }: Node): boolean => server.replication.isReplica;
  return {
    primaries: nodes.filter((node) => !isReplica(node)),
    replicas: nodes.filter(isReplica),
  };
}

/** Returns true if clients can reach the node and it accepts writes. */
export function isWritablePrimary(node: DataMember): boolean {
  return node.isAwake && !node.isCutFrom('clients') && !node.server.replication.isReplica;
}

/** Returns true if every running, unpaused replica has reached the primary's offset. */
export function isInSync(primary: DataMember, replicas: readonly DataMember[]): boolean {
  const { offset } = primary.server.replication;
  return replicas.every(({ isAwake, server: { replication } }) => {
    const { history, link } = replication;
    return !isAwake || (link?.state === 'connected' && history.offset >= offset);
  });
}

/** Returns true if some replica is not connected although its primary is running and reachable. */
export function isSyncPending(nodes: readonly DataMember[]): boolean {
  return nodes.some((node) => {
    const { link } = node.server.replication;
    if (!node.isAwake || link === undefined || link.state === 'connected') return false;
    const primary = nodes.find((other) => other.isAt(link.host, link.port));
    return primary?.isAwake === true && !node.isCutFrom(primary);
  });
}

// Sentinels.

/** Returns the node that the most Sentinels report as the primary. */
export function namedPrimary<Node extends DataMember>(
  nodes: readonly Node[],
  sentinels: readonly SentinelMember[],
  name: string,
): Node | undefined {
  const voters = sentinels.filter(({ isAwake }) => isAwake);
  const votesFor = (node: Node): number => voters.filter((each) => names(each, node, name)).length;
  const [first] = [...nodes].sort((one, other) => votesFor(other) - votesFor(one));
  return votesFor(first) > 0 ? first : undefined;
}

/**
 * Returns true if every Sentinel in the majority partition reports `primary` as the primary and can
 * reach it. All of them must agree, because a client can ask any of them.
 */
export function isNamed(
  primary: DataMember,
  sentinels: readonly SentinelMember[],
  name: string,
): boolean {
  return connectedMajority(sentinels).every((sentinel) => {
    return names(sentinel, primary, name) && !sentinel.isCutFrom(primary);
  });
}

function names({ server }: SentinelMember, node: DataMember, name: string): boolean {
  const address = server.sentinel.state.primaries.get(name)?.currentAddress;
  return address !== undefined && node.isAt(address.ip, address.port);
}

/**
 * Returns true if the Sentinel has received INFO from the primary and its replicas, and has
 * connected to all the other Sentinels that it knows.
 */
export function knowsAll({ server }: SentinelMember, name: string): boolean {
  const primary = server.sentinel.state.primaries.get(name);
  if (primary === undefined) return false;
  const servers = [primary, ...primary.replicas.values()];
  return (
    servers.every(({ infoMs }) => infoMs > 0) &&
    [...primary.peers.values()].every(({ contact }) => contact.openedMs.commands > 0)
  );
}

// A cluster.

/**
 * Returns true if the nodes in the majority partition serve all slots, and each of those nodes
 * agrees that all slots are served.
 */
export function areSlotsServed(nodes: readonly DataMember[]): boolean {
  const reached = connectedMajority(nodes);
  const ids = new Set(reached.map(idOf));
  return reached.every(({ server: { cluster } }) => {
    if (cluster?.cluster.health.isOk !== true) return false;
    const owners = cluster.cluster.members.all.filter(({ id }) => ids.has(id));
    return owners.reduce((sum, { slots }) => sum + slots.size, 0) === slotCount;
  });
}

/** Returns true if every running, unpaused replica has reached the offset of its own primary. */
export function areShardsInSync(nodes: readonly DataMember[]): boolean {
  return nodes.every(({ isAwake, server }) => {
    const { history, link } = server.replication;
    if (!isAwake || link === undefined) return true;
    const primary = nodes.find((node) => node.isAt(link.host, link.port));
    const offset = primary?.server.replication.offset ?? 0;
    return link.state === 'connected' && history.offset >= offset;
  });
}

export function ownerOf<Node extends DataMember>(
  nodes: readonly Node[],
  key: string | Uint8Array,
): Node {
  const bytes = typeof key === 'string' ? Buffer.from(key) : key;
  const slot = keySlot(bytes, 0, bytes.length);
  const [witness = nodes[0]] = connectedMajority(nodes);
  const owner = witness.server.cluster?.cluster.slots.owners[slot];
  return nodes.find((node) => idOf(node) === owner?.id) ?? witness;
}

function idOf({ server }: DataMember): string {
  return server.cluster?.cluster.myself.id ?? '';
}

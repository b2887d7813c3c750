/**
 * The nodes of a deployment, and plans for failovers and slot migrations. A plan describes an
 * operation so that the user can confirm it, and holds the commands that perform it.
 *
 * (1) A plan is based on the last known topology. If the topology has changed since then, the
 *     plan's commands fail on the server.
 */
import { bytes, counted } from '../../../common/replies/units.ts';

export type SlotRange = readonly [number, number];

export interface TopologyNode {
  readonly id: string;
  readonly address: string;
  readonly role: 'primary' | 'replica' | 'sentinel';
  /** The ID of the node that this node replicates from, or null if there is none. */
  readonly primary: string | null;
  readonly offset: number | null;
  readonly lag: number | null;
  readonly state: 'online' | 'loading' | 'suspected' | 'failed';
  readonly slots: readonly SlotRange[];
  readonly memory: number | null;
  readonly requestsPerSecond: number | null;
  readonly version: string | null;
  readonly isHere: boolean;
  /** Another node's INFO fields about its keys and health. Absent until it has replied. */
  readonly data?: string;
  /** Set in a Raft group. `stopRisk` says why the member is not safe to stop. */
  readonly member?: { readonly role: string; readonly stopRisk: string | null };
}

export interface Move {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
  /** The progress of the slot migration, from 0 to 1. */
  readonly done: number | null;
}

export type Kind = 'server' | 'cluster' | 'sentinel' | 'raft';

export interface Group {
  readonly term: number;
  /** Why commands cannot run, or null if they can. */
  readonly problem: string | null;
}

/** A node that did not reply. */
export interface Missing {
  readonly node: string;
  readonly why: string;
  /** Set if the node has replied, but its replies may not cover all of its keys. */
  readonly isUncertain?: true;
}

export interface Topology {
  readonly kind: Kind;
  /** Set in a Raft group, also if it is a shard of a cluster. */
  readonly group?: Group;
  readonly nodes: readonly TopologyNode[];
  readonly moves: readonly Move[];
  readonly missing: readonly Missing[];
}

/** Which commands change the topology. A shard's member changes only its own Raft group. */
export function managedAs({ group, kind }: Topology): Kind {
  return group === undefined ? kind : 'raft';
}

/** Uses Raft's terms in all shards. Of another shard's members, only the leader's role is known. */
export function roleName({ member, role }: TopologyNode, { group }: Topology): string {
  if (group === undefined) return role;
  return member?.role ?? (role === 'primary' ? 'leader' : 'follower');
}

/** The primaries that can take part in a migration or get a new replica. */
export function reachablePrimaries({ missing, nodes }: Topology): TopologyNode[] {
  const silent = new Set(missing.map(({ node }) => node));
  return nodes.filter(
    ({ address, role, state }) => role === 'primary' && state === 'online' && !silent.has(address),
  );
}

/** A node with its replicas. */
export interface Branch {
  readonly node: TopologyNode;
  readonly followers: readonly Branch[];
}

/**
 * Builds the replication trees. Each node is listed under its primary. A node that has no primary
 * among `nodes` becomes the root of a tree.
 */
export function branchesOf(nodes: readonly TopologyNode[]): Branch[] {
  const known = new Set(nodes.map((node) => node.id));
  const byPrimary = new Map<string, TopologyNode[]>();
  const roots: TopologyNode[] = [];
  for (const node of nodes) {
    const { id, primary } = node;
    if (primary === null || primary === id || !known.has(primary)) roots.push(node);
    else byPrimary.set(primary, [...(byPrimary.get(primary) ?? []), node]);
  }
  const seen = new Set<string>();
  const branch = (node: TopologyNode): Branch => {
    seen.add(node.id);
    const followers = (byPrimary.get(node.id) ?? []).filter((one) => !seen.has(one.id));
    return { node, followers: followers.sort(byAddress).map(branch) };
  };
  const trees = roots.sort(bySlot).map(branch);
  // Nodes in a replication cycle cannot be reached from any root, so they are listed separately.
  const lost = nodes.filter((node) => !seen.has(node.id));
  return [...trees, ...lost.map((node) => ({ node, followers: [] }))];
}

/** Returns true if all nodes of the branch are online. */
export function isHealthy({ followers, node }: Branch): boolean {
  return node.state === 'online' && followers.every(isHealthy);
}

const byAddress = (a: TopologyNode, b: TopologyNode): number => (a.address < b.address ? -1 : 1);

function bySlot(a: TopologyNode, b: TopologyNode): number {
  const first = (node: TopologyNode): number => node.slots[0]?.[0] ?? slotsMax;
  return first(a) - first(b) || byAddress(a, b);
}

export const slotsMax = 16_384;

export function slotCount(slots: readonly SlotRange[]): number {
  return slots.reduce((sum, [from, to]) => sum + to - from + 1, 0);
}

export function slotText(slots: readonly SlotRange[]): string {
  return slots.map(([from, to]) => (from === to ? `${from}` : `${from}–${to}`)).join(', ');
}

/**
 * Returns the primaries that own slots, in slot order. A node's index in the result determines its
 * colour on the page.
 */
export function ownersOf(nodes: readonly TopologyNode[]): TopologyNode[] {
  return nodes.filter((node) => node.slots.length > 0).sort(bySlot);
}

/**
 * Returns the last `wanted` slots. Taking slots from the end avoids splitting the remaining slots
 * into more ranges.
 */
export function lastSlots(slots: readonly SlotRange[], wanted: number): SlotRange[] {
  const taken: SlotRange[] = [];
  let left = wanted;
  for (const [from, to] of [...slots].reverse()) {
    if (left <= 0) break;
    const start = Math.max(from, to - left + 1);
    taken.unshift([start, to]);
    left -= to - start + 1;
  }
  return taken;
}

export interface Step {
  /** The node that runs the command. */
  readonly address: string;
  readonly command: readonly string[];
}

export interface Plan {
  /** The effects of the plan, in order. */
  readonly happens: readonly string[];
  /** Reasons not to proceed. */
  readonly warnings: readonly string[];
  readonly steps: readonly Step[];
}

const failoverMs = 10_000;

export interface Failover {
  readonly kind: Exclude<Kind, 'raft'>;
  readonly primary: TopologyNode;
  readonly replica: TopologyNode;
  /** The primary's name in Sentinel. */
  readonly group?: string;
  /** Set if the primary is down. */
  readonly outage?: Outage | undefined;
}

/** `quorum`: a majority of a cluster's primaries can still vote. */
type Outage = 'quorum' | 'no quorum';

export function outageOf({ missing, nodes }: Topology, primary: TopologyNode): Outage | undefined {
  const isDown = ({ address, state }: TopologyNode): boolean =>
    state === 'failed' ||
    state === 'suspected' ||
    missing.some(({ node, why }) => node === address && /^no reply/i.test(why));
  if (!isDown(primary)) return undefined;
  const owners = ownersOf(nodes);
  return 2 * owners.filter(isDown).length < owners.length ? 'quorum' : 'no quorum';
}

export function failoverPlan(failover: Failover): Plan {
  const { group = '', kind, outage, primary, replica } = failover;
  if (outage !== undefined && kind !== 'sentinel') return promotionPlan(failover);
  const catchUp =
    `Writes to ${primary.address} pause until ${replica.address} has caught up` +
    (replica.lag === null || replica.lag === 0 ? '.' : ` (lag: ${bytes(replica.lag)}).`);
  const happens = [
    kind === 'sentinel' ? 'Sentinel selects the best replica.' : catchUp,
    kind === 'sentinel'
      ? `That replica replaces ${primary.address} as the primary.`
      : `${replica.address} becomes the primary.`,
    `${primary.address} and its other replicas replicate from the new primary.`,
    clientsThen[kind],
  ];
  const warnings = [
    ...(replica.state === 'online' ? [] : [`${replica.address} is ${stateText[replica.state]}.`]),
    ...(primary.state === 'online' || kind === 'sentinel'
      ? []
      : [`${primary.address} is ${stateText[primary.state]} and may not respond.`]),
  ];
  return { happens, warnings, steps: [failoverStep(kind, primary, replica, group)] };
}

/** A failover without the help of the primary. */
function promotionPlan({ kind, outage, primary, replica }: Failover): Plan {
  const isCluster = kind === 'cluster';
  const hasVote = isCluster && outage === 'quorum';
  const command = isCluster
    ? ['CLUSTER', 'FAILOVER', hasVote ? 'FORCE' : 'TAKEOVER']
    : ['REPLICAOF', 'NO', 'ONE'];
  const then = isCluster
    ? clientsThen.cluster
    : `You must point clients, other replicas and ${primary.address} at the new primary.`;
  const twoPrimaries = `If ${primary.address} is still running, there will be two primaries.`;
  return {
    happens: [`${replica.address} becomes the primary.`, then],
    warnings: [
      `${primary.address} is not responding. ` +
        `Writes that ${replica.address} has not received from it are lost.`,
      ...(hasVote ? [] : [twoPrimaries]),
      ...(replica.state === 'online' ? [] : [`${replica.address} is ${stateText[replica.state]}.`]),
    ],
    steps: [{ address: replica.address, command }],
  };
}

const clientsThen: Readonly<Record<Failover['kind'], string>> = {
  server: 'Clients that keep writing to the old primary get a READONLY error.',
  cluster: 'Cluster clients are redirected to the new primary.',
  sentinel: 'Sentinel gives clients the address of the new primary.',
};

export const stateText: Readonly<Record<TopologyNode['state'], string>> = {
  online: 'online',
  loading: 'still syncing',
  suspected: 'not responding',
  failed: 'down',
};

function failoverStep(
  kind: Kind,
  primary: TopologyNode,
  replica: TopologyNode,
  group: string,
): Step {
  if (kind === 'cluster') return { address: replica.address, command: ['CLUSTER', 'FAILOVER'] };
  if (kind === 'sentinel') return { address: '', command: ['SENTINEL', 'FAILOVER', group] };
  const colon = replica.address.lastIndexOf(':');
  const place = [replica.address.slice(0, colon), replica.address.slice(colon + 1)];
  const command = ['FAILOVER', 'TO', ...place, 'TIMEOUT', String(failoverMs)];
  return { address: primary.address, command };
}

export function movePlan(from: TopologyNode, to: TopologyNode, wanted: number): Plan {
  const slots = lastSlots(from.slots, wanted);
  const all = slotCount(from.slots);
  const moved = slotCount(slots);
  const size = from.memory === null ? '' : ` (about ${bytes((from.memory * moved) / all)})`;
  return {
    happens: [
      `${counted(moved, 'slot')}${size} will move to ${to.address}: ${slotText(slots)}.`,
      'Clients are served throughout. Writes to these slots pause briefly at the end.',
      `${to.address} then owns the slots, and clients are redirected to it.`,
    ],
    warnings: to.state === 'online' ? [] : [`${to.address} is ${stateText[to.state]}.`],
    steps: [
      {
        address: from.address,
        command: [
          ...['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE'],
          ...slots.flat().map(String),
          ...['NODE', to.id],
        ],
      },
    ],
  };
}

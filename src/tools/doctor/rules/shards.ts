/** Groups the nodes of a survey into shards: the servers that hold one data set. */
import {
  addressOf,
  type Fields,
  isFlaggedDown,
  isRaftMember,
  isSentinel,
  isStarling,
  type Node,
  replicaRows,
  setting,
  upstreamOf,
  type Watch,
} from './node.ts';
import type { Survey } from './survey.ts';

export interface Shard {
  /** What fails over. `unknown` if the Sentinels or the cluster's nodes could not be read. */
  readonly manager: 'operator' | 'sentinel' | 'cluster' | 'raft' | 'unknown';
  /** In a Raft group without a leader, any voter. */
  readonly primary: Node;
  /** The direct replicas, or the other voters. */
  readonly replicas: readonly Node[];
  /** The replicas that are running and in sync. */
  readonly synced: readonly Node[];
  /** The replicas that could be promoted. */
  readonly candidates: readonly Node[];
  readonly watchers: readonly Watcher[];
  /** In a Raft group, the ordinary replicas of each voter that are online. */
  readonly attached?: ReadonlyMap<Node, readonly Node[]>;
}

/** A Sentinel that monitors a shard. */
export interface Watcher {
  readonly node: Node;
  readonly watch: Watch;
  readonly name: string;
  readonly quorum: number;
  /** The number of Sentinels that it knows, including itself and those that no longer exist. */
  readonly known: number;
  /** The Sentinels that could vote for it, including itself. */
  readonly voters: readonly Node[];
  /** The servers that it reaches and may reconfigure. */
  readonly servers: readonly Node[];
}

export function shardsOf(survey: Survey): Shard[] {
  const upstream = upstreams(survey);
  const watches = survey.nodes.flatMap((node) =>
    (node.watches ?? []).map((watch) => ({
      node,
      watch,
      of: survey.at.get(addressOf(watch.primary)),
    })),
  );
  const entries = survey.nodes.flatMap((node) => (isRaftMember(node) ? [] : (node.cluster ?? [])));
  const owners = new Set(
    entries.filter((one) => one.slots !== undefined).map((one) => survey.at.get(one.address)),
  );
  // Redis votes over its own connection to the replica. Starling can use the replica's.
  const unreached = [...owners]
    .flatMap((node) => (node === undefined || isStarling(node) ? [] : (node.cluster ?? [])))
    .filter((one) => one.isUnreachable)
    .map((one) => survey.at.get(one.address));
  const named = new Set([...upstream.values(), ...watches.map(({ of }) => of)]);
  const isPrimary = (node: Node): boolean => {
    if (isSentinel(node) || isRaftMember(node) || upstream.has(node)) return false;
    return owners.size > 0 ? owners.has(node) : node.state === 'read' || named.has(node);
  };
  const shards = survey.nodes.filter(isPrimary).map((primary): Shard => {
    const watchers = watches
      .filter(({ of }) => of === primary)
      .map(({ node, watch }) => watcherOf(survey, node, watch));
    const manager = owners.size > 0 ? 'cluster' : managerOf(primary, watchers);
    const replicas = survey.nodes.filter((node) => upstream.get(node) === primary);
    const linked = replicas.filter(
      ({ info, state }) => state === 'refused' || info.text('master_link_status') === 'up',
    );
    const synced = linked.filter(({ isBehind }) => !isBehind);
    const candidates = linked.filter((node) => {
      if (node.info.text('slave_stalled') === '1') return false;
      if (manager === 'cluster') {
        // Half of the primaries can prevent a majority.
        const isCutOff = 2 * unreached.filter((one) => one === node).length >= owners.size;
        return !isCutOff && setting(node, 'cluster-replica-no-failover') !== 'yes';
      }
      const isSeen =
        manager !== 'sentinel' ||
        isUnlisted(node) ||
        watchers.some(({ servers }) => servers.includes(node));
      return isSeen && node.info.text('slave_priority') !== '0';
    });
    return { manager, primary, replicas, synced, candidates, watchers };
  });
  return [...shards, ...raftGroups(survey)];
}

function managerOf({ info, sentinelCount }: Node, watchers: readonly Watcher[]): Shard['manager'] {
  if (watchers.length > 0) return 'sentinel';
  return sentinelCount === 0 && info.text('cluster_enabled') !== '1' ? 'operator' : 'unknown';
}

/** Maps each replica to its primary. Others' reports count only for a node that was not read. */
function upstreams({ at, nodes }: Survey): Map<Node, Node> {
  const found = new Map<Node, Node>();
  const note = (reporter: Node, address: string, primaryAddress = ''): void => {
    const [replica, primary] = [at.get(address), at.get(primaryAddress)];
    if (replica === undefined || primary === undefined || replica === primary) return;
    if (replica === reporter || replica.state !== 'read') found.set(replica, primary);
  };
  for (const node of nodes.filter((one) => !isRaftMember(one))) {
    note(node, node.address, upstreamOf(node));
    for (const row of replicaRows(node)) note(node, addressOf(row), node.address);
    for (const { address, primary } of node.cluster ?? []) note(node, address, primary);
    for (const { primary, replicas } of node.watches ?? []) {
      for (const row of replicas) note(node, addressOf(row), addressOf(primary));
    }
  }
  return found;
}

/** Sentinel can promote such a replica, but reports nothing about it. */
export const isUnlisted = ({ info }: Node): boolean => info.text('replica_announced') === '0';

function watcherOf({ at }: Survey, node: Node, watch: Watch): Watcher {
  const { primary, replicas, sentinels } = watch;
  const reached = (rows: readonly Fields[]): Node[] =>
    rows
      .filter((row) => !isFlaggedDown(row))
      .flatMap((row) => at.get(addressOf(row)) ?? [])
      .filter(({ obeys, state }) => state !== 'silent' && obeys?.get(node)?.is !== 'no');
  const monitors = ({ watches }: Node): boolean =>
    watches?.some((one) => at.get(addressOf(one.primary)) === at.get(addressOf(primary))) ?? true;
  return {
    node,
    watch,
    name: primary.get('name') ?? '',
    quorum: Number(primary.get('quorum')),
    known: sentinels.length + 1,
    voters: [...new Set([node, ...reached(sentinels).filter(monitors)])],
    servers: reached([primary, ...replicas]),
  };
}

function raftGroups({ at, nodes }: Survey): Shard[] {
  const reporters = new Map<string, Node>();
  for (const node of nodes.filter(isRaftMember)) {
    const id = node.info.text('raft_group_id');
    if (!reporters.has(id) || node.info.text('raft_role') === 'leader') reporters.set(id, node);
  }
  return [...reporters.values()].flatMap(({ info }): Shard[] => {
    const rows = [...info.rows('raft_member').values()].filter(
      (row) => row.get('role') !== 'learner',
    );
    const nodesOf = (some: readonly Fields[]): Node[] =>
      some.flatMap((row) => at.get(row.get('address') ?? '') ?? []);
    const up = nodesOf(rows.filter((row) => row.get('state') === 'up'));
    const [primary = up.at(0)] = nodesOf(rows.filter((row) => row.get('role') === 'leader'));
    if (primary === undefined) return [];
    const replicas = nodesOf(rows).filter((node) => node !== primary);
    const synced = replicas.filter((node) => up.includes(node));
    const online = (node: Node): Node[] =>
      replicaRows(node)
        .filter((row) => row.get('state') === 'online')
        .flatMap((row) => at.get(addressOf(row)) ?? []);
    const attached = new Map([primary, ...replicas].map((node) => [node, online(node)]));
    return [
      { manager: 'raft', primary, replicas, synced, candidates: synced, watchers: [], attached },
    ];
  });
}

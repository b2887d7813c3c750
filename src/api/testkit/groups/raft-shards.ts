/** What the test kit needs to know about a cluster of Raft groups: who serves, and what moves. */

import type { Server } from '../../../server/server.ts';
import { misplacedSlots, type ShardMap } from '../../../topologies/shards/map/shard-map.ts';
import { isRemoved, type ShardState } from '../../../topologies/shards/map/shard-state.ts';
import type { Member } from './members.ts';
import { hasLeader, isGroupWhole, leaderAmong } from './raft-members.ts';

type RaftMember = Member<Server>;
/** The members of each shard. */
type Shards = readonly (readonly RaftMember[])[];

/** Divides the nodes into their Raft groups, in start order. */
export function groupsOf<Node extends RaftMember>(nodes: readonly Node[]): Node[][] {
  const names = nodes.map(({ server }) => server.config.text('raft-members'));
  return [...new Set(names)].map((name) => nodes.filter((_, i) => names[i] === name));
}

export function stateOf(members: readonly RaftMember[]): ShardState | undefined {
  return leaderAmong(members).server.shard?.state;
}

/** Leaves out removed shards. One that was removed by force knows nothing of that itself. */
export function remaining<Node extends RaftMember>(shards: readonly Node[][]): Node[][] {
  const states = shards.map(stateOf);
  const removed = states.flatMap((state) => state?.map?.plan.removed ?? []);
  return shards.filter((_, i) => !removed.includes(states[i]?.id ?? ''));
}

/** Returns true if each shard has a leader that serves, and the nodes that can know it do. */
export function areShardsServing(shards: Shards): boolean {
  const leaders = shards.map(leaderAmong);
  return shards.every((members, i) => {
    const { raft, shard } = leaders[i].server;
    const state = shard?.state;
    if (!hasLeader(members) || state?.map === undefined || state.frozen) return false;
    const isKnownTo = ({ server }: RaftMember): boolean => {
      const { map, unreachable = [] } = server.shard?.state ?? {};
      const named = map?.rosters[state.id]?.members[0]?.id;
      return named === raft?.state.id && !unreachable.includes(state.id);
    };
    const informed = shards.flatMap((others, j) => {
      if (leaders[j].isCutFrom(leaders[i])) return [];
      return others.filter((node) => isAttached(node, leaders[j]));
    });
    return (
      shard?.isVerified === true && !shard.leader?.identity.isStarting && informed.every(isKnownTo)
    );
  });
}

function isAttached(node: RaftMember, leader: RaftMember): boolean {
  const removed = leader.server.raft?.log.membership.removed ?? [];
  const isMember = !removed.includes(node.server.raft?.state.id ?? '');
  return isMember && node.isAwake && !node.isCutFrom(leader);
}

/** Returns true if all nodes agree on a plan for exactly these shards, and it is carried out. */
export function isBalanced(shards: Shards): boolean {
  const versions = new Set<number>();
  for (const members of shards) {
    const leader = leaderAmong(members);
    for (const { server } of members.filter((node) => isAttached(node, leader))) {
      const state = server.shard?.state;
      if (state?.map === undefined || state.frozen || isRemoved(state)) return false;
      const { plan } = state.map;
      if (plan.shards.length !== shards.length || plan.draining.length > 0) return false;
      if (!isCarriedOut(state.map)) return false;
      versions.add(plan.version);
    }
  }
  return versions.size === 1;
}

/** A wait examines the same map after each timer. */
const carriedOut = new WeakMap<ShardMap, boolean>();

export function isCarriedOut(map: ShardMap): boolean {
  if (!carriedOut.has(map)) carriedOut.set(map, misplacedSlots(map).length === 0);
  return carriedOut.get(map) === true;
}

/** Returns true if the cluster is balanced, and every node lists all nodes to its clients. */
export function isClusterWhole(nodes: readonly RaftMember[]): boolean {
  const shards = groupsOf(nodes);
  const listsAll = ({ server }: RaftMember): boolean => {
    const rosters = Object.values(server.shard?.state?.map?.rosters ?? {});
    const listed = rosters.flatMap(({ members }) => members).filter(({ isDown }) => !isDown);
    return listed.length === nodes.length;
  };
  return (
    nodes.every(listsAll) &&
    isBalanced(shards) &&
    shards.every(isGroupWhole) &&
    areShardsServing(shards)
  );
}

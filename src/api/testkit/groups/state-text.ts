/** Describes the state of a group's nodes in readable text. */

import type { Runtime } from '../../../server/runtime.ts';
import { SentinelNode } from '../../../server/sentinel/node.ts';
import { Server } from '../../../server/server.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { countOf } from '../../../topologies/shards/map/shard-map.ts';
import type { Member } from './members.ts';

/** Returns one line per node. */
export function stateText(nodes: readonly Member[]): string {
  return nodes.map((node) => `${addressOf(node)}  ${stateOf(node)}`).join('\n');
}

export function addressOf({ host, port }: Pick<Member, 'host' | 'port'>): string {
  return `${host}:${port}`;
}

function stateOf({ isRunning, server, activeFaults }: Member): string {
  return isRunning ? [roleOf(server), ...activeFaults].join(', ') : 'killed';
}

function roleOf(node: Runtime): string {
  if (node instanceof SentinelNode) return `Sentinel${watchOf(node)}`;
  if (!(node instanceof Server)) return '';
  return node.raft === undefined ? dataRoleOf(node) : raftRoleOf(node.raft) + shardOf(node);
}

function shardOf({ shard }: Server): string {
  if (shard === undefined) return '';
  const { id = '', map } = shard.state ?? {};
  if (map === undefined) return ', not in the cluster yet';
  if (map.plan.removed.includes(id)) return `, removed shard ${id}`;
  const [slots, planned] = [countOf(map.claims, id), countOf(map.plan.goals, id)];
  const goal =
    slots === planned ? '' : `, ${planned} planned${map.plan.isPaused ? ' (paused)' : ''}`;
  return `, shard ${id} with ${slots} slots${goal}`;
}

function raftRoleOf({ consensus, host, isLeading, whyUnready }: Raft): string {
  if (whyUnready !== undefined) return `not ready: ${whyUnready}`;
  const role = isLeading ? 'leader' : 'follower';
  return `${role} in term ${consensus.term}, offset ${host.replication.offset}`;
}

function watchOf({ sentinel }: SentinelNode): string {
  const [primary] = sentinel.state.primaries.values();
  if (primary === undefined) return '';
  const { address, currentAddress, isDown, isObjectivelyDown } = primary;
  const isOld = currentAddress === address;
  const seen = isObjectivelyDown
    ? ', which is down'
    : isDown
      ? ', which is suspected to be down'
      : '';
  const { ip, port } = currentAddress;
  return `: the primary is ${ip}:${port}${isOld ? seen : ''}`;
}

function dataRoleOf({ cluster, replication }: Server): string {
  const { link, offset, replicas } = replication;
  const state = cluster?.cluster.health.isOk === false ? ', reports the cluster as down' : '';
  if (link !== undefined) {
    const isInSync = link.state === 'connected';
    const how = isInSync ? `in sync at offset ${offset}` : 'disconnected';
    return `replica of ${link.host}:${link.port}, ${how}${state}`;
  }
  const slots = cluster === undefined ? '' : `, ${cluster.cluster.myself.slots.size} slots`;
  return `primary with ${replicas.count} replicas, offset ${offset}${slots}${state}`;
}

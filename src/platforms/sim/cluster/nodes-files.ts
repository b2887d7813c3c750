/**
 * Creates a cluster that is already formed when it starts: each node gets a nodes.conf that lists
 * all the others. Forming the cluster with commands would be five times as much work.
 *
 * (1) The first `shards` nodes are primaries that share the slots equally. They are followed by
 *     their replicas, which are assigned round-robin. Any remaining nodes are primaries without
 *     slots.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import type { Prng } from '../../../common/base/prng.ts';
import { serverPort } from '../simulation.ts';
import type { ClusterMember } from './member.ts';
import type { ClusterScenario } from './scenario.ts';

const busPort = serverPort + 10_000;

/** Starts the members. */
export function bootCluster(
  members: readonly ClusterMember[],
  { replicasEach, shards }: Pick<ClusterScenario, 'replicasEach' | 'shards'>,
  random: Prng,
): void {
  const ids = members.map(() => idOf(random));
  const shardIds = members.map(() => idOf(random));
  const lineOf = (i: number, myself: number): string => {
    const isReplica = i >= shards && i < shards * (1 + replicasEach);
    const head = isReplica ? i % shards : i;
    const role = `${i === myself ? 'myself,' : ''}${isReplica ? 'slave' : 'master'}`;
    const first = Math.floor((slotCount * i) / shards);
    const last = Math.floor((slotCount * (i + 1)) / shards) - 1;
    const place = `${members[i].machine.address}:${serverPort}@${busPort}`;
    return [
      ids[i],
      `${place},,tls-port=0,shard-id=${shardIds[head]}`,
      role,
      isReplica ? ids[head] : '-',
      ...['0', i === myself ? '0' : '1', String(head + 1), 'connected'],
      ...(i < shards ? [`${first}-${last}`] : []),
    ].join(' ');
  };
  for (const [myself, member] of members.entries()) {
    const lines = members.map((_, i) => lineOf(i, myself));
    member.nodesFile = `${lines.join('\n')}\nvars currentEpoch ${members.length} lastVoteEpoch 0\n`;
    member.boot();
  }
}

/** Returns a random ID of 40 hexadecimal digits. */
function idOf(random: Prng): string {
  const digits = Array.from({ length: 40 }, () => random.below(16).toString(16));
  return digits.join('');
}

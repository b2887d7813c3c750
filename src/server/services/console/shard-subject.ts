/**
 * The console's view of a cluster of Raft groups: this member's group as it sees it, and the other
 * shards as the map has them.
 */

import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';
import { rangesOf, type ShardId } from '../../../topologies/shards/map/shard-map.ts';
import type { ShardState } from '../../../topologies/shards/map/shard-state.ts';
import type { KnownNode, KnownTopology, SlotRange } from './subject.ts';

export function shardTopology(group: KnownTopology, state: ShardState): KnownTopology {
  const { id: own, map, unreachable } = state;
  const slotsOf = (id: ShardId): SlotRange[] => joined(rangesOf(map?.claims ?? [], id));
  const nodes = group.nodes.map((node) =>
    node.role === 'primary' ? { ...node, slots: slotsOf(own) } : node,
  );
  for (const [shard, { members }] of Object.entries(map?.rosters ?? {})) {
    if (shard === own) continue;
    for (const [i, { address, id, isDown }] of members.entries()) {
      const endpoint = parseMemberAddress(address);
      if (endpoint === undefined) continue;
      const place: Pick<KnownNode, 'primary' | 'role' | 'slots'> =
        i === 0
          ? { role: 'primary', primary: null, slots: slotsOf(shard) }
          : { role: 'replica', primary: members[0].id, slots: [] };
      const health = isDown || unreachable.includes(shard) ? 'failed' : 'online';
      nodes.push({ id, endpoint, ...place, state: health, offset: null, lag: null, isHere: false });
    }
  }
  return { ...group, kind: 'cluster', nodes };
}

/** Adjacent claims of a shard differ only in their generation. */
function joined(ranges: readonly SlotRange[]): SlotRange[] {
  const result: [number, number][] = [];
  for (const [first, last] of ranges) {
    const open = result.at(-1);
    if (open?.[1] === first - 1) open[1] = last;
    else result.push([first, last]);
  }
  return result;
}

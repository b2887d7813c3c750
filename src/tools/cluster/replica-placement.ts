/**
 * A pure function that chooses the primary for a replica that joins a cluster with zones.
 *
 * (1) A primary without a replica comes first, even if it is in the new node's zone, because the
 *     failure of one machine is likelier than that of a zone.
 * (2) On a tie, a zone's replicas go to the primaries of the next zone by name. If equal zones get
 *     their replicas one by one, in any order, the last one then is not left with its own zone.
 */
import type { ShardNodes } from './members.ts';
import { type Location, zonesOf } from './zones.ts';

export function primaryForZone<N extends Location>(
  shards: readonly ShardNodes<N>[],
  node: Location,
): N {
  const zones = zonesOf([node, ...shards.map(({ primary }) => primary)]);
  const own = zones.indexOf(node.zone);
  const ranked = shards.map(({ primary, replicas }) => {
    const nodes = [primary, ...replicas];
    const rank = [
      Number(replicas.length > 0),
      Number(nodes.some(({ zone }) => zone === node.zone)),
      Number(nodes.some(({ machine, zone }) => zone === node.zone && machine === node.machine)),
      Number(zonesOf(nodes).length > 1),
      replicas.length,
      (zones.indexOf(primary.zone) - own + zones.length) % zones.length,
    ];
    return { primary, rank };
  });
  ranked.sort((a, b) => a.rank.reduce((order, value, i) => order || value - b.rank[i], 0));
  return ranked[0].primary;
}

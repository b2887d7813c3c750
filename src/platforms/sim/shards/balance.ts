/** Decides whether a simulated cluster of Raft groups has come to rest. */
import { misplacedSlots } from '../../../topologies/shards/map/shard-map.ts';
import { isRemoved } from '../../../topologies/shards/map/shard-state.ts';
import type { RaftMember } from '../raft/member.ts';

/**
 * Returns undefined if all running members agree on a plan that is carried out, have no frozen
 * slots, and have no keys but their own. Otherwise returns what is missing.
 */
export function imbalanceOf(members: readonly RaftMember[]): string | undefined {
  const plans = new Set<string>();
  for (const { name, server } of members.filter(({ machine }) => machine.isRunning)) {
    const { state } = server?.shard ?? {};
    if (server === undefined || state?.map === undefined) return `${name} is in no cluster`;
    if (state.frozen !== undefined) return `${name} has frozen slots`;
    if (isRemoved(state)) continue;
    const { claims, plan } = state.map;
    const { keyspace } = server.engine;
    const [database] = keyspace.databases;
    if (!plan.shards.includes(state.id)) return `${name} is not in the plan`;
    if (plan.draining.length > 0) return `${name} sees ${plan.draining} draining`;
    if (misplacedSlots(state.map).length > 0) return `${name} sees misplaced slots`;
    if (keyspace.sizeOf(database) !== database.size) return `${name} has orphaned keys`;
    plans.add(JSON.stringify([claims, plan]));
  }
  return plans.size === 1 ? undefined : 'the maps differ';
}

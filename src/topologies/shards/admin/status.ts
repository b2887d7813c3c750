/** Describes the cluster from this member's copy of the map, so it works without a leader. */

import type { Context } from '../../../database/engine/context.ts';
import type { InfoField } from '../../../database/engine/info/info.ts';
import { slotsOfRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { replyFields } from '../../cluster/topology.ts';
import { tableLines } from '../../raft/admin/subcommands.ts';
import { uncreated } from '../first-state.ts';
import { notAccepted } from '../links/identity.ts';
import { countOf, misplacedSlots, type ShardId, type ShardMap } from '../map/shard-map.ts';
import { isRemoved, type ShardState } from '../map/shard-state.ts';
import type { Shard } from '../shard.ts';

interface ShardStatus {
  readonly id: ShardId;
  readonly leader: string;
  readonly state: 'ok' | 'joining' | 'filling' | 'giving' | 'draining' | 'unreachable';
  readonly slots: number;
  readonly planned: number;
  readonly problem: string;
}

export const views = {
  list({ reply }: Context, { state }: Shard): void {
    const all = state?.map === undefined ? [] : shardsOf(state, state.map);
    reply.array(all.length);
    for (const one of all) replyFields(reply, Object.entries(one));
  },

  status({ reply }: Context, shard: Shard): void {
    const lines = statusLines(shard);
    reply.array(lines.length);
    for (const line of lines) reply.simple(line.replace(/[^ -~]/g, '?'));
  },
};

/** The fields that a shard's member adds to INFO raft. */
export function infoFields({ moveTotals, state }: Shard): InfoField[] {
  if (state?.map === undefined) return [['shard_in_cluster', 0]];
  const { frozen, id, map, unreachable } = state;
  return [
    ['shard_in_cluster', Number(state.group !== '' && map.plan.shards.includes(id))],
    ['shard_id', id],
    ['shard_count', map.plan.shards.length],
    ['shard_unreachable_count', unreachable.length],
    ['shard_slots_owned', countOf(map.claims, id)],
    ['shard_slots_planned', countOf(map.plan.goals, id)],
    ['shard_slots_to_move', misplacedSlots(map, id).length],
    ['shard_slots_frozen', slotsOfRanges(frozen?.ranges ?? []).length],
    ['shard_moves_paused', Number(map.plan.isPaused)],
    ['shard_moved_slots_total', moveTotals.slots],
    ['shard_moved_bytes_total', moveTotals.bytes],
    ['shard_move_failures_total', moveTotals.failures],
  ];
}

function shardsOf(
  { displaced, unreachable }: ShardState,
  { claims, plan, rosters }: ShardMap,
): ShardStatus[] {
  return [...new Set([...plan.shards, ...Object.keys(rosters)])].map((id) => {
    const [slots, planned] = [countOf(claims, id), countOf(plan.goals, id)];
    let state: ShardStatus['state'] = 'ok';
    if (unreachable.includes(id) || displaced?.includes(id)) state = 'unreachable';
    else if (!plan.shards.includes(id)) state = 'joining';
    else if (plan.draining.includes(id)) state = 'draining';
    else if (slots !== planned) state = slots < planned ? 'filling' : 'giving';
    const { members = [], problem = '' } = rosters[id] ?? {};
    return { id, leader: members[0]?.address ?? '', state, slots, planned, problem };
  });
}

function statusLines({ awaitsCreation, leader, state }: Shard): string[] {
  if (awaitsCreation) return [`This group does not serve: ${uncreated}.`];
  if (state?.map === undefined) {
    const why = state === undefined ? leader?.obstacle : leader?.joining.problem;
    const unknown = leader === undefined ? '; its leader knows why' : ': it is trying to join';
    return [`This group is not in a cluster yet${why ? `: ${why}` : unknown}.`];
  }
  const { id: own, map } = state;
  const shards = shardsOf(state, map);
  const rows = shards.map(({ id, leader: address, planned, slots, state: health }) => {
    return [id === own ? `${id} (this one)` : id, address, health, `${slots}`, `${planned}`];
  });
  return [
    headline(map, shards),
    ...tableLines([['SHARD', 'LEADER', 'STATE', 'SLOTS', 'PLANNED'], ...rows]),
    ...shards.flatMap(({ id, problem }) => (problem === '' ? [] : [`Shard ${id}: ${problem}.`])),
    ...(leader?.obstacle
      ? [`This ${state.expectedBy ? 'new' : 'recovered'} group does not serve: ${leader.obstacle}.`]
      : []),
    ...(state.isSuperseded ? [notAccepted] : []),
    isRemoved(state)
      ? 'This shard was removed from the cluster, and can be stopped.'
      : `Shard ${map.plan.controller} is the controller.`,
  ];
}

function headline(map: ShardMap, shards: readonly ShardStatus[]): string {
  const left = misplacedSlots(map).length;
  const paused = map.plan.isPaused ? ' Moves are paused.' : '';
  if (left > 0) return `${left} slots are left to move.${paused}`;
  if (shards.every(({ state }) => state === 'ok')) return `The cluster is balanced.${paused}`;
  return `No slots are left to move, but not all shards are ok.${paused}`;
}

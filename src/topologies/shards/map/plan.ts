/**
 * The decisions of the *controller*, the shard that writes the plan. The plan only says where each
 * slot should be. The owners move their slots themselves, so moves go on while the controller is
 * down, and no plan can give a slot two owners.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import {
  type Claim,
  changeClaims,
  claimOfEachSlot,
  countOf,
  mergeMaps,
  type Plan,
  type ShardId,
  type ShardMap,
  shardsMax,
  withNewEra,
  withTaken,
} from './shard-map.ts';

/** Why a shard refuses an order that may be sent again. */
export const controllerChanging = 'the controller is changing';

const orderKinds = ['pause', 'resume', 'remove', 'keep'] as const;

export function isOrderKind(word: string): word is Order['kind'] {
  return orderKinds.some((kind) => kind === word);
}

export interface Order {
  readonly kind: (typeof orderKinds)[number];
  /** The shard to remove or keep. */
  readonly subject: ShardId;
}

/**
 * Admits new shards, removes drained ones, and passes the role on if the controller is draining.
 * Returns the same map if nothing is due.
 */
export function reviewPlan(map: ShardMap, unreachable: readonly ShardId[]): ShardMap {
  const { controller, draining, removed, shards } = map.plan;
  if (map.claims.some((claim) => removed.includes(claim[2]))) return withOrphansAdopted(map);
  const added = Object.keys(map.rosters).find((id) => !shards.includes(id));
  if (added !== undefined && shards.length < shardsMax) {
    return rebalanced(map, { shards: [...shards, added] });
  }
  const staying = stayingShards(map);
  if (!staying.includes(controller)) {
    const successor = staying.find((id) => !unreachable.includes(id));
    if (successor !== undefined) return revised(map, { controller: successor });
  }
  const left = shards.find((id) => id !== controller && map.rosters[id]?.hasLeft === true);
  if (left === undefined || staying.length === 0) return map;
  return draining.includes(left) ? without(map, left) : rebalanced(without(map, left), {});
}

/** Returns the map after an operator's order, or an error message. */
export function applyOrder(map: ShardMap, { kind, subject }: Order): ShardMap | string {
  const { draining, isPaused, shards } = map.plan;
  if (kind === 'pause' || kind === 'resume') {
    return isPaused === (kind === 'pause') ? map : revised(map, { isPaused: !isPaused });
  }
  if (!shards.includes(subject)) return 'the shard is not in the cluster';
  if (draining.includes(subject) === (kind === 'remove')) return map;
  if (kind === 'remove') {
    return refusalToRemove(map, [subject]) ?? rebalanced(map, { draining: [...draining, subject] });
  }
  if (map.rosters[subject]?.hasLeft === true) return 'the shard has left already';
  return rebalanced(map, { draining: draining.filter((id) => id !== subject) });
}

export function refusalToRemove(map: ShardMap, subjects: readonly ShardId[]): string | undefined {
  const isLast = stayingShards(map).every((id) => subjects.includes(id));
  return isLast ? 'no other shard could take its slots' : undefined;
}

/**
 * Removes shards that are lost for good, and gives their slots, without their keys, to the others.
 * `by` becomes the controller. The map must have the latest claims of all other shards.
 */
export function forceRemoval(map: ShardMap, lost: readonly ShardId[], by: ShardId): ShardMap {
  const rest = lost.reduce(without, withSurvivorsKept(map, lost));
  return withNewEra(withOrphansAdopted(rebalanced(rest, { controller: by })));
}

/** Cancels all draining if no other shard would be left. SHARD KEEP needs the lost controller. */
export function withSurvivorsKept(map: ShardMap, lost: readonly ShardId[]): ShardMap {
  return refusalToRemove(map, lost) === undefined ? map : revised(map, { draining: [] });
}

function withOrphansAdopted(map: ShardMap): ShardMap {
  const goals = claimOfEachSlot(map.plan.goals);
  return withTaken(map, (slot, owner) =>
    map.plan.removed.includes(owner) ? goals[slot][2] : undefined,
  );
}

function stayingShards({ plan, rosters }: ShardMap): ShardId[] {
  return plan.shards.filter((id) => !plan.draining.includes(id) && rosters[id]?.hasLeft !== true);
}

function without(map: ShardMap, id: ShardId): ShardMap {
  const { draining, removed, shards } = map.plan;
  return revised(map, {
    shards: shards.filter((other) => other !== id),
    draining: draining.filter((other) => other !== id),
    removed: [...removed, id].slice(-shardsMax),
  });
}

function revised(map: ShardMap, change: Partial<Plan>): ShardMap {
  const plan = { ...map.plan, ...change, version: map.plan.version + 1 };
  return mergeMaps(map, { ...map, plan });
}

function rebalanced(map: ShardMap, change: Partial<Plan>): ShardMap {
  const staying = stayingShards({ ...map, plan: { ...map.plan, ...change } });
  const goals = staying.length === 0 ? map.plan.goals : balance(map.claims, staying);
  return revised(map, { ...change, goals });
}

/** Gives the shards equal numbers of slots, moving as few as possible. Each keeps its lowest. */
function balance(claims: readonly Claim[], shards: readonly ShardId[]): Claim[] {
  const counts = new Map(shards.map((id) => [id, countOf(claims, id)]));
  const countAt = (id: ShardId): number => counts.get(id) ?? 0;
  const keeps = new Map<ShardId, number>();
  const takers: ShardId[] = [];
  for (const [rank, id] of shards.toSorted((a, b) => countAt(b) - countAt(a)).entries()) {
    const share = Math.floor(slotCount / shards.length) + Number(rank < slotCount % shards.length);
    keeps.set(id, share);
    for (let count = countAt(id); count < share; count++) takers.push(id);
  }
  let given = 0;
  return changeClaims(claims, ([, , owner], slot) => {
    const left = keeps.get(owner) ?? 0;
    keeps.set(owner, left - 1);
    return [slot, slot, left > 0 ? owner : takers[given++], 0];
  });
}

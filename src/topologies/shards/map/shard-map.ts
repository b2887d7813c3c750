/**
 * The *map* of a cluster of Raft groups: who owns each slot, where the shards are, and the plan.
 * Each shard keeps a copy in its own log, and merges the committed copies of the others into it.
 * Every part has one writer and a version, so merging keeps the later version of each part:
 *
 *   a slot's claim     written by the shard that takes the slot, with the next generation
 *   a shard's members  written by that shard
 *   the plan           written by the shard that the previous plan names as the controller
 *   `settings`         counted by the controller
 *
 * (1) The claims on a shard's own slots are the truth. The other claims are hints, and an outdated
 *     one costs a redirect.
 * (2) Maps are merged whole. A map in which a shard is removed therefore has all its last claims.
 * (3) Equal versions differ only after a forced recovery. They are ordered by their content, so
 *     that all shards still come to agree.
 */

import { slotCount } from '../../../common/base/crc16.ts';
import {
  parseMemberAddress,
  raftMembersMax,
} from '../../../database/engine/config/directives/raft.ts';
import type { SlotRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import {
  type Checked,
  isCount,
  isFlag,
  isText,
  list,
  parseJson,
  record,
  shape,
  where,
} from '../../raft/json-checks.ts';

export const shardsMax = 256;
export const shardIdDigits = 12;
export const problemLengthMax = 300;

const matching = (pattern: RegExp) => where(isText, (text) => pattern.test(text));
const isWord = matching(/^[!-~]{0,256}$/);

export type ShardId = string;
const isShardId = matching(new RegExp(`^[0-9a-f]{${shardIdDigits}}$`));

export type Claim = readonly [first: number, last: number, shard: ShardId, generation: number];
const isClaim = (value: unknown): value is Claim =>
  Array.isArray(value) && isCount(value[1]) && isShardId(value[2]) && isCount(value[3]);
const isClaims = where(list(isClaim, slotCount), (claims) => {
  const endOf = (count: number): number => (count === 0 ? 0 : claims[count - 1][1] + 1);
  const isGapless = claims.every(([first, last], i) => first === endOf(i) && last >= first);
  return isGapless && endOf(claims.length) === slotCount;
});

/** A shard's claims as its backup records them. */
export type Ownership = Checked<typeof isOwnership>;
export const isOwnership = shape({
  /** The first digits of the cluster's ID. */
  cluster: isShardId,
  id: isShardId,
  claims: isClaims,
});

/** Precedes an `Ownership` in the replication stream. */
export const ownershipMark = 'starling:shard ';

/** The addresses that a member announces to clients. */
export type Endpoints = Checked<typeof isEndpoints>;
const endpointFields = {
  /** Empty for the host of the member's address. */
  host: isWord,
  port: isCount,
  tlsPort: isCount,
  hostname: isWord,
  /** The value of `cluster-announce-views`. */
  views: matching(/^[ -~]{0,4096}$/),
};
export const isEndpoints = shape(endpointFields);

export type ShardMember = Checked<typeof isShardMember>;
const isShardMember = shape({
  ...endpointFields,
  id: isWord,
  /** Its address in the Raft group, which other shards connect to. */
  address: where(isText, (text) => parseMemberAddress(text) !== undefined),
  isDown: isFlag,
  /** Its replication offset when the member list was written. */
  offset: isCount,
});

export type MemberList = Checked<typeof isMemberList>;
const isMemberList = shape({
  version: isCount,
  /** The leader comes first. */
  members: where(list(isShardMember, 2 * raftMembersMax), ({ length }) => length > 0),
  /** True once the shard is drained. It never takes a slot again. */
  hasLeft: isFlag,
  /** Why the shard cannot move or serve its slots, or empty. */
  problem: matching(new RegExp(`^[ -~]{0,${problemLengthMax}}$`)),
});

export type Plan = Checked<typeof isPlan>;
const isPlan = shape({
  version: isCount,
  controller: isShardId,
  shards: list(isShardId, shardsMax),
  /** The shards that give away their slots, and are then removed. */
  draining: list(isShardId, shardsMax),
  /** The most recently removed shards. */
  removed: list(isShardId, shardsMax),
  isPaused: isFlag,
  /** Where each slot should be. The generations are 0. */
  goals: isClaims,
});

export type ShardMap = Checked<typeof isShardMap>;
const isShardMap = shape({
  /** Sorted, and covering every slot. */
  claims: isClaims,
  rosters: where(record(isMemberList), (all) => list(isShardId, 2 * shardsMax)(Object.keys(all))),
  plan: isPlan,
  /** The latest version of the cluster's users, functions and shared directives. */
  settings: isCount,
});

/** No controller counts this many versions of the settings. */
const versionsPerEra = 2 ** 32;

/** Checks a map from another shard; see docs/formats/shards.md. */
export function parseMap(json: string): ShardMap | undefined {
  return parseJson(json, isShardMap);
}

/** The map of a new cluster. */
export function firstMap(id: ShardId): ShardMap {
  const goals: Claim[] = [[0, slotCount - 1, id, 0]];
  const shards = { controller: id, shards: [id], draining: [], removed: [] };
  const plan = { version: 1, ...shards, isPaused: false, goals };
  return { claims: [[0, slotCount - 1, id, 1]], rosters: {}, plan, settings: 1 };
}

export function mergeMaps(one: ShardMap, other: ShardMap): ShardMap {
  const plan = later(one.plan, other.plan);
  const ids = [...new Set([...Object.keys(one.rosters), ...Object.keys(other.rosters)])];
  const kept = ids.filter((id) => !plan.removed.includes(id)).sort();
  const listOf = (id: ShardId): MemberList =>
    later(one.rosters[id] ?? other.rosters[id], other.rosters[id] ?? one.rosters[id]);
  const claims = mergeClaims(one.claims, other.claims);
  const rosters = Object.fromEntries(kept.map((id) => [id, listOf(id)]));
  return { claims, rosters, plan, settings: Math.max(one.settings, other.settings) };
}

export function mergeClaims(one: readonly Claim[], other: readonly Claim[]): Claim[] {
  const merged: [number, number, ShardId, number][] = [];
  for (const [first, last, ours, theirs] of overlaps(one, other)) {
    const isLater = theirs[3] > ours[3] || (theirs[3] === ours[3] && theirs[2] > ours[2]);
    const [, , id, generation] = isLater ? theirs : ours;
    const open = merged.at(-1);
    if (open?.[2] === id && open[3] === generation) open[1] = last;
    else merged.push([first, last, id, generation]);
  }
  return merged;
}

/** Splits the slots into the ranges in which neither list changes, each with its two claims. */
function overlaps(
  one: readonly Claim[],
  other: readonly Claim[],
): [number, number, Claim, Claim][] {
  const found: [number, number, Claim, Claim][] = [];
  for (let first = 0, i = 0, j = 0; first < slotCount;) {
    const last = Math.min(one[i][1], other[j][1]);
    found.push([first, last, one[i], other[j]]);
    if (one[i][1] === last) i++;
    if (other[j][1] === last) j++;
    first = last + 1;
  }
  return found;
}

function later<Part extends { readonly version: number }>(one: Part, other: Part): Part {
  if (one.version !== other.version) return one.version > other.version ? one : other;
  return one === other || JSON.stringify(one) >= JSON.stringify(other) ? one : other;
}

/**
 * Returns the map with a version of the settings that no shard has. The controller then makes no
 * change until it has collected the latest settings from all shards.
 */
export function withNewEra(map: ShardMap): ShardMap {
  return { ...map, settings: (eraOf(map.settings) + 1) * versionsPerEra };
}

export function eraOf(version: number): number {
  return Math.floor(version / versionsPerEra);
}

/** Returns the map with the next version of a shard's member list. */
export function withMemberList(
  map: ShardMap,
  id: ShardId,
  list: Omit<MemberList, 'version'>,
): ShardMap {
  const version = (map.rosters[id]?.version ?? 0) + 1;
  return mergeMaps(map, { ...map, rosters: { [id]: { ...list, version } } });
}

/** Returns the map in which each slot for which `takerOf` names a shard has its next generation. */
export function withTaken(
  map: ShardMap,
  takerOf: (slot: number, owner: ShardId) => ShardId | undefined,
): ShardMap {
  const claims = changeClaims(map.claims, (claim, slot) => {
    const taker = takerOf(slot, claim[2]);
    return taker === undefined ? claim : [slot, slot, taker, claim[3] + 1];
  });
  return { ...map, claims };
}

/** Gives each slot the shard and the generation that `change` returns for it. */
export function changeClaims(
  claims: readonly Claim[],
  change: (claim: Claim, slot: number) => Claim,
): Claim[] {
  const result: [number, number, ShardId, number][] = [];
  let open: (typeof result)[number] | undefined;
  for (const claim of claims) {
    for (let slot = claim[0]; slot <= claim[1]; slot++) {
      const next = change(claim, slot);
      if (open?.[2] === next[2] && open[3] === next[3]) open[1] = slot;
      else {
        open = [slot, slot, next[2], next[3]];
        result.push(open);
      }
    }
  }
  return result;
}

export function claimOfEachSlot(claims: readonly Claim[]): readonly Claim[] {
  const each = new Array<Claim>(slotCount);
  for (const claim of claims) each.fill(claim, claim[0], claim[1] + 1);
  return each;
}

export function rangesOf(claims: readonly Claim[], id: ShardId): SlotRanges {
  return claims.filter((claim) => claim[2] === id).map(([first, last]) => [first, last]);
}

export function countOf(claims: readonly Claim[], id: ShardId): number {
  return rangesOf(claims, id).reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

/** Returns true if the claims give all the slots to the shard. */
export function givesAll(claims: readonly Claim[], ranges: SlotRanges, id: ShardId): boolean {
  return claims.every((claim) => {
    return claim[2] === id || ranges.every(([first, last]) => last < claim[0] || first > claim[1]);
  });
}

/** Returns the slots that are not where the plan wants them, in ascending order. */
export function misplacedSlots({ claims, plan }: ShardMap, owner?: ShardId): number[] {
  const slots: number[] = [];
  for (const [first, last, [, , id], [, , goal]] of overlaps(claims, plan.goals)) {
    if (id === goal || id !== (owner ?? id)) continue;
    for (let slot = first; slot <= last; slot++) slots.push(slot);
  }
  return slots;
}

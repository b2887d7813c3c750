/**
 * What a Raft group records about being a shard. It is one shared setting, so it is in entries and
 * snapshots, and rolls back with the data.
 */
import { isInRanges, type SlotRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { mergeMaps, rangesOf, type ShardId, type ShardMap } from './shard-map.ts';

export interface ShardState {
  readonly id: ShardId;
  /** The ID of the cluster, and the secret of its shards. Empty until the shard has joined. */
  readonly cluster: string;
  readonly key: string;
  /** Set once the key has been replaced, or while it is; see links/cluster-key.ts. */
  readonly rotation?: KeyRotation | undefined;
  readonly map?: ShardMap | undefined;
  /** The version of the cluster's settings that the group has, or 0 while it has its own. */
  readonly settings: number;
  /** The run IDs of the latest members whose edited configurations the cluster has taken. */
  readonly edited?: readonly string[];
  /**
   * The ID of the Raft group that has kept this state. After RAFT RECOVER it is
   * the former group's, and the shard may have forgotten a handover. It is empty in a first shard
   * whose cluster has not been created yet.
   */
  readonly group: string;
  /** Slots that the target may have taken. Only its answer, or its removal, ends this. */
  readonly frozen?: Frozen | undefined;
  /** The shards that have not answered for `cluster-node-timeout`. */
  readonly unreachable: readonly ShardId[];
  /** The shards whose recorded addresses may lead to another cluster. No client is sent there. */
  readonly displaced?: readonly ShardId[] | undefined;
  /** The shards that have not answered since all members of this one got new addresses. */
  readonly unmet?: readonly ShardId[] | undefined;
  /** When the group was founded, and its addresses when it joined. */
  readonly foundedMs?: number;
  readonly joinedAt?: readonly string[];
  /** The run IDs of the members. If none of them is up, the whole group has restarted. */
  readonly runs?: readonly string[];
  /** True while other members may have taken this shard's place. */
  readonly isSuperseded?: boolean | undefined;
  /**
   * Another cluster that expects one of its shards here. `group` is then empty until an operator
   * decides.
   */
  readonly expectedBy?: string;
}

export interface KeyRotation {
  /**
   * The keys that not all shards are known to have, newest first, and the newest one's generation.
   */
  readonly next: readonly string[];
  readonly generation: number;
  readonly retired: readonly string[];
  /** True while another shard may not have retired them. */
  readonly isRetiring?: boolean;
  /**
   * The generation of the group's key, and the last removed shard, at this shard's last rotation.
   */
  readonly groupKey: string;
  readonly removed: ShardId;
}

export interface Frozen {
  readonly target: ShardId;
  readonly ranges: SlotRanges;
}

/** Returns the state after merging a committed map. A later claim on a slot releases that slot. */
export function withMap(state: ShardState, other: ShardMap): ShardState {
  const map = mergeMaps(state.map ?? other, other);
  const { frozen, id } = state;
  if (frozen === undefined) return { ...state, map };
  const owned = rangesOf(map.claims, id);
  const isReleased = frozen.ranges.some(([first]) => !isInRanges(owned, first));
  const isOver = isReleased || map.plan.removed.includes(frozen.target);
  return { ...state, map, frozen: isOver ? undefined : frozen };
}

/**
 * The life cycle of a shard:
 *
 *   group ──▶ joining ──▶ syncing ──▶ serving ◀──▶ recovering
 *                            └───────────┴─────────────┴──▶ removed
 *
 * A group that becomes the first shard goes from `group` to `serving`, and one that is founded as
 * such begins as `recovering`. A shard is `syncing` until it has the cluster's settings, and
 * `recovering` from RAFT RECOVER until it has heard from the others.
 */
export type ShardPhase = 'group' | 'joining' | 'syncing' | 'serving' | 'recovering' | 'removed';

/** `isVerified` is false if the state was kept by another Raft group. */
export function phaseOf(state: ShardState | undefined, isVerified: boolean): ShardPhase {
  if (state === undefined) return 'group';
  if (state.map === undefined) return 'joining';
  if (isRemoved(state)) return 'removed';
  if (state.settings === 0) return 'syncing';
  return isVerified ? 'serving' : 'recovering';
}

export function isRemoved({ id, map }: ShardState): boolean {
  return map?.plan.removed.includes(id) === true;
}

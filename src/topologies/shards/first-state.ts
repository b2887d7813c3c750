/**
 * How a group becomes a shard: when it is founded, or later, once all its members have
 * `cluster-enabled`. Without `cluster-join` it is the first shard of a new cluster, and owns all
 * slots. Any other shard begins with none, so a slot never has a second owner. A group that is
 * founded as the first shard serves only once the cluster is created; see `Shard.awaitsCreation`.
 */

import { searchDefinitions } from '../../database/types/search/descriptor.ts';
import { auxiliaryKind } from '../../storage/keyspace/auxiliary.ts';
import { cloned } from '../raft/membership/clone.ts';
import { newKey } from '../raft/membership/group-key.ts';
import { printable } from '../raft/settings/names.ts';
import type { MemberState } from '../raft/storage/state-file.ts';
import type { LinkedSlots } from './linked-slots.ts';
import { firstMap, shardIdDigits } from './map/shard-map.ts';
import type { ShardState } from './map/shard-state.ts';
import type { Shard } from './shard.ts';

export const uncreated =
  'the cluster has not been created. If it is new, run SHARD CREATE. If this shard has lost its ' +
  'data, start it again with empty directories and cluster-join';

export function firstState({ kind, raft, server }: Shard, group: string): ShardState {
  const cluster = server.randomId();
  // The first shard is known by the start of the cluster's ID.
  const id = cluster.slice(0, shardIdDigits);
  const alone = { id, cluster: '', key: '', settings: 0, group, unreachable: [] };
  if (kind === 'joining') return alone;
  return { ...alone, cluster, key: newKey(raft), map: firstMap(id), settings: 1 };
}

/** A shard deletes the keys that it does not own, so a group with such keys must not become one. */
export function foundingRefusal({ kind, server }: Shard): string | undefined {
  const used = server.engine.keyspace.databases.findLast(({ size }) => size > 0);
  if (used === undefined) return undefined;
  if (kind === 'joining') return 'a group that joins a cluster must have no keys';
  return used.index > 0 ? `database ${used.index} has keys, and a shard has only 0` : undefined;
}

/** Returns why a group that is serving cannot become a shard now. */
export function conversionRefusal(shard: Shard, linked: LinkedSlots): string | undefined {
  const { import: source, log, state, transport } = shard.raft;
  if (source.isFollowed) return 'the group replicates from another server';
  for (const { address, id } of log.membership.members) {
    const kind = id === state.id ? shard.kind : transport.outbound(id)?.peer?.sharding;
    if (kind === undefined) return `${address} is down`;
    if (kind !== shard.kind) return `${address} differs in cluster-enabled or cluster-join`;
  }
  return foundingRefusal(shard) ?? indexRefusal(shard) ?? ruleRefusal(shard, linked);
}

function ruleRefusal({ server: { engine } }: Shard, linked: LinkedSlots): string | undefined {
  const slots = linked.advance(engine.keyspace, engine.monotonicUs() / 1000);
  return slots === undefined ? 'it is checking its compaction rules' : slots.values().next().value;
}

/** A move would index the skipped keys, and FT.DROPINDEX DD would then delete them. */
function indexRefusal({ server: { engine } }: Shard): string | undefined {
  if (!engine.keyspace.auxiliary.has(auxiliaryKind('ft_index0')!)) return undefined;
  const { entries } = searchDefinitions().catalogOf(engine.keyspace);
  const found = [...entries].find(({ subset }) => subset !== undefined);
  return found && `the index ${printable(found.definition.name)} has SKIPINITIALSCAN`;
}

/** The state of a copy under `raft-clone`. The map's addresses are those of the original. */
export function clonedState(state: ShardState, { clone, group }: MemberState): ShardState {
  const derive = (digits: string): string => cloned(digits, clone?.name ?? '');
  const { cluster, id, key, map } = state;
  const rotation = state.rotation && {
    ...state.rotation,
    next: state.rotation.next.map(derive),
    retired: [],
  };
  const displaced = Object.keys(map?.rosters ?? {}).filter((other) => other !== id);
  return {
    ...state,
    cluster: derive(cluster),
    key: derive(key),
    rotation,
    group,
    displaced,
    unmet: displaced,
  };
}

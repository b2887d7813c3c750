/** Compares the replication positions of fenced replicas. */
import type { ReplicationPosition } from './info-text.ts';
import type { Primary, Replica } from './watched.ts';

/**
 * Returns the replicas with the most data. Offsets from different replication histories are not
 * comparable: a former primary may have the highest offset, yet lack every write since it was
 * replaced. So only the replicas with the latest history are compared.
 */
export function furthest(primary: Primary, replicas: readonly Replica[]): readonly Replica[] {
  const all = [primary, ...primary.replicas.values()].flatMap(({ standing }) => standing ?? []);
  const positions = replicas.map((replica) => ({ replica, ...positionOf(replica, all) }));
  const former = new Set(positions.flatMap(({ id }) => formerIdsOf(id, all)));
  const latest = positions.filter(({ id }) => !former.has(id));
  const most = Math.max(...latest.map(({ offset }) => offset));
  const best = latest.filter(({ offset }) => offset === most).map(({ replica }) => replica);
  // Prefer a replica that reports the primary role: another Sentinel may have just promoted it.
  const leaders = best.filter(({ role }) => role === 'master');
  if (leaders.length > 0) return leaders;
  return best.length > 0 ? best : replicas;
}

/**
 * Returns the replication position by which to compare `replica`. If `replica` has become a primary
 * and has no replicas of its own, the writes since its promotion were never acknowledged by a
 * replica. They do not count, so its position at the time of the promotion is returned.
 */
function positionOf(
  replica: Replica,
  all: readonly ReplicationPosition[],
): ReplicationPosition['position'] {
  const { offset, role, standing } = replica;
  if (standing === undefined) return { id: '', offset };
  const { parent, position } = standing;
  const isFollowed = all.some((other) => other !== standing && other.position.id === position.id);
  return role === 'master' && !isFollowed ? (parent ?? position) : position;
}

/**
 * Returns the replication IDs that preceded `id`, combining the histories that all servers report.
 */
function formerIdsOf(id: string, all: readonly ReplicationPosition[]): string[] {
  const found = new Set([id]);
  for (const each of found) {
    for (const { formerIds, position } of all) {
      if (position.id === each) for (const former of formerIds) found.add(former);
    }
  }
  return [...found].slice(1);
}

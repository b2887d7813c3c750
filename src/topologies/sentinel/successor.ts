/** Finds the server that a demoted primary replicates from, according to its INFO. */
import { readInfo } from './info-text.ts';
import type { State } from './state.ts';
import type { Primary, Replica } from './watched.ts';
import { isDisconnected } from './watched.ts';

/** Returns the reachable replica that has swapped roles with the primary, if any. */
export function swappedPrimary(state: State, primary: Primary): Replica | undefined {
  const leader = reportedPrimary(state, primary);
  const isThere = leader !== undefined && !leader.isDown && !isDisconnected(leader);
  return isThere && leader.role === 'master' ? leader : undefined;
}

/**
 * Returns true if the primary has restarted with the `replicaof` that it had before its promotion,
 * and still has the best data. The server that it names is then behind, or is a replica too.
 */
export function hasStaleRole(state: State, primary: Primary): boolean {
  const named = primary.role === 'slave' ? reportedPrimary(state, primary) : undefined;
  if (named === undefined || isDisconnected(primary)) return false;
  const { isRepointed, linkDownMs, offset = 0, rollback } = readInfo(primary.info ?? '');
  if (isRepointed || linkDownMs >= 0 || primary.priority === 0) return false;
  if (rollback !== undefined) return true;
  const isRing = named.role === 'slave' && named.infoMs >= primary.roleSinceMs;
  // After a crash, an AOF has all writes of a primary but no offset.
  const isBest = offset <= 1 || [...primary.replicas.values()].every((it) => it.offset <= offset);
  return isRing && isBest;
}

/**
 * If the INFO of `primary` shows that it has been demoted, returns the known replica that it
 * replicates from. Returns undefined if there is none, or while a FAILOVER is in progress.
 */
export function reportedPrimary(
  state: State,
  { info = '', replicas }: Primary,
): Replica | undefined {
  const { isFailingOver, primaryHost, primaryPort, role } = readInfo(info);
  if (role !== 'slave' || isFailingOver) return undefined;
  return [...replicas.values()].find(({ address }) => {
    return state.isAt(address, primaryHost ?? '', primaryPort ?? 0);
  });
}

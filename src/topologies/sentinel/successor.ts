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

/**
 * Selects the replica to promote. To be eligible, a replica must be reachable and have a recent
 * INFO reply. A replica is not eligible if it lost its replication link long before the primary
 * went down. Among the eligible replicas, the lowest priority wins, then the highest offset, then
 * the smallest run ID. While the replicas are fenced, that is, told to stop acknowledging writes
 * (fence.ts), the offset is compared before the priority.
 *
 * (1) A replica that lacks some of its primary's data reports priority 0. Such a replica is chosen
 *     only as a last resort, and only in the cases that `tiers` lists.
 * (2) A replica that waits for a full sync can lack any amount of data. SENTINEL FAILOVER does not
 *     promote it unless the primary is marked as down.
 * (3) If the primary was rolled back, only the replicas that have kept their data compete. The
 *     offsets of the others belong to a different history.
 */

import { asciiLower } from '../../common/base/ascii.ts';
import { assert } from '../../common/base/assert.ts';
import { furthest } from './positions.ts';
import type { State } from './state.ts';
import type { Primary, Replica } from './watched.ts';
import { belongsToRaftGroup, groupHasKeys, isDisconnected } from './watched.ts';

const pingPeriods = 5;
const infoPeriods = 3;
/** INFO reports in whole seconds for how long a link has been down. */
const roundingMs = 1000;
/**
 * A replica is still eligible if its link went down at most this many `down-after` periods before
 * the primary did.
 */
const linkDownPeriods = 10;

/**
 * Classes of replicas, in order of preference. A replica is chosen only if no earlier tier has an
 * eligible replica.
 */
const tiers = {
  usual: 0,
  /** An operator has made the replica a primary, and has thereby accepted its incomplete data. */
  promoted: 1,
  /** The replica stopped at a command that it could not apply, and lacks all later writes. */
  stalled: 2,
  /**
   * The primary died before the replica completed its first sync. However, the latest INFO replies
   * of the primary and of all its replicas showed no keys.
   */
  unsynced: 3,
  never: 4,
} as const;

/** Returns the best eligible replica that also satisfies `suits`, if any. */
export function chooseReplica(
  state: State,
  primary: Primary,
  suits: (state: State, replica: Replica) => boolean = () => true,
): Replica | undefined {
  const fit = withLostData(
    [...primary.replicas.values()].filter((replica) => isEligible(state, primary, replica)),
  );
  const firstTier = Math.min(...fit.map(tierOf));
  assert(firstTier !== tiers.never, 'sentinel: a replica in the last tier is never eligible');
  const isFenced = primary.fence !== undefined;
  const left = fit.filter((replica) => {
    const tier = tierOf(replica);
    // While the replicas are fenced, a stalled replica is considered regardless of its tier. Before
    // it stalled, it may have acknowledged writes that no other replica has received.
    const competes = tier === firstTier || (isFenced && tier === tiers.stalled);
    return competes && suits(state, replica);
  });
  const best = isFenced ? [...furthest(primary, left)] : left;
  return best.sort((one, other) => tierOf(one) - tierOf(other) || compare(one, other))[0];
}

/** Returns true if the primary has lost data in a restart, and a replica can take over with it. */
export function isRolledBack(state: State, primary: Primary): boolean {
  if (primary.role !== 'master') return false;
  for (const replica of primary.replicas.values()) {
    if (offersLostData(replica) && isEligible(state, primary, replica)) return true;
  }
  return false;
}

/** A replica that an operator or another Sentinel has promoted since its report also counts. */
function offersLostData({ role, rollback }: Replica): boolean {
  return rollback === 'failover' || (rollback !== undefined && role === 'master');
}

/** Applies (3). Returns all of `replicas` if there was no rollback. */
function withLostData(replicas: readonly Replica[]): readonly Replica[] {
  const offering = replicas.filter(offersLostData);
  if (offering.length === 0) return replicas;
  const promoted = offering.filter(({ role }) => role === 'master');
  if (promoted.length > 0) return promoted;
  // A replica that has not been linked since its start may be on a branch that a failover ended.
  const linked = offering.filter(({ linkDownMs }) => linkDownMs >= 0);
  // A replica that has not reached the restarted primary yet may be the most advanced.
  const ids = new Set(
    (linked.length > 0 ? linked : offering).map(({ replicationId }) => replicationId),
  );
  return replicas.filter(({ isSyncing, replicationId }) => !isSyncing && ids.has(replicationId));
}

/** Returns true if the replica is reachable and is not in the tier `never`. */
export function isCandidate({ nowMs, periods }: State, replica: Replica): boolean {
  const { contact, isDown } = replica;
  const isHere = nowMs - contact.availableMs <= periods.pingMs * pingPeriods;
  return !isDown && !isDisconnected(replica) && isHere && tierOf(replica) !== tiers.never;
}

/** Returns true if the failover was requested and promoting the replica would break (2). */
export function isTooStale({ nowMs }: State, replica: Replica): boolean {
  const { isLinkUp, linkDownMs, primary, role } = replica;
  if (!primary.isForced || primary.isDown || primary.role !== 'master') return false;
  if (isLinkUp || role === 'master') return false;
  // If the primary has just died, all links are down. The time is negative for a link that has not
  // been up since the replica started.
  const silentMs = nowMs - primary.contact.availableMs;
  return !isDisconnected(primary) || linkDownMs < 0 || linkDownMs > silentMs + roundingMs;
}

/**
 * Returns true if the replica has swapped roles with the primary. The INFO of such a replica
 * contains no priority, because a server reports its priority only while it has the replica role.
 */
function hasSwappedRoles({ primary, role }: Replica): boolean {
  return role === 'master' && primary.role === 'slave';
}

/** Returns the replica's tier. See (1). */
function tierOf(replica: Replica): number {
  const { isAttached, isStalled, primary, priority, role, withheldPriority } = replica;
  if (belongsToRaftGroup(replica)) return tiers.never;
  if (priority !== 0 || hasSwappedRoles(replica)) return tiers.usual;
  if (withheldPriority === 0) return tiers.never;
  if (role === 'master') return tiers.promoted;
  // Do not promote an incomplete replica if the primary is still up or has become a replica,
  // because the primary has better data.
  if (!primary.isDown || primary.role !== 'master') return tiers.never;
  if (isStalled) return tiers.stalled;
  return isAttached && !groupHasKeys(primary) ? tiers.unsynced : tiers.never;
}

function isEligible(state: State, primary: Primary, replica: Replica): boolean {
  const { nowMs, periods } = state;
  const { infoMs, linkDownMs } = replica;
  const infoMsMax = primary.isDown ? periods.pingMs * pingPeriods : periods.infoMs * infoPeriods;
  const linkDownMsMax = primaryDownMs(state, primary) + primary.downAfterMs * linkDownPeriods;
  return (
    isCandidate(state, replica) &&
    infoMs !== 0 &&
    nowMs - infoMs <= infoMsMax &&
    // However old the replica's data is, that of a rolled-back primary is older.
    (linkDownMs <= linkDownMsMax || replica.rollback === 'failover')
  );
}

/** Returns how long the replicas are known to have been without a primary. */
function primaryDownMs({ nowMs, periods }: State, primary: Primary): number {
  if (!primary.isDown) return 0;
  const downMs = nowMs - primary.downSinceMs;
  // A primary stops serving its own replicas when it becomes a replica. We may see that role change
  // as much as one INFO period later.
  const isReplica = primary.role === 'slave';
  return isReplica ? Math.max(downMs, nowMs - primary.roleSinceMs + periods.infoMs) : downMs;
}

/** Comparator that sorts the better replica first. */
export function compare(one: Replica, other: Replica): number {
  const lead = (one.priority || one.withheldPriority) - (other.priority || other.withheldPriority);
  if (lead !== 0) return lead;
  if (one.offset !== other.offset) return other.offset - one.offset;
  const [a, b] = [asciiLower(one.runId), asciiLower(other.runId)];
  if (a === b) return 0;
  // A replica without a run ID sorts last.
  if (a === '' || b === '') return a === '' ? 1 : -1;
  return a < b ? -1 : 1;
}

/**
 * Decides whether a replica may stand for election, and where it ranks among its siblings. A
 * sibling is another replica of the same primary. It is ahead if its replication offset is higher.
 *
 * (1) A replica does not stand for election if its data is too old or it has never synchronized
 *     with the primary. This does not apply if the primary was rolled back, because the primary's
 *     data is older still.
 * (2) A replica is stalled if it cannot apply or load its primary's data. A stalled replica does
 *     not stand for election while a sibling that is ahead of it could still win. It waits long
 *     enough for that sibling to hold two elections, even with voters that run Redis.
 */
import { candidacies } from '../bus/packet.ts';
import type { Cluster } from '../cluster.ts';
import { type ClusterNode, nodeFlags } from '../node.ts';
import { electionMs } from './voter.ts';

/**
 * Extra time that a stalled replica waits for a sibling. It covers the delay before each of the
 * sibling's two elections, and the voting itself.
 */
const secondElectionMs = 5000;

export type Ineligibility = 'age' | 'forbidden' | 'stalled' | 'unsynced';

/** Returns why this replica must not stand for election, or undefined if it is eligible. */
export function ineligibilityOf(cluster: Cluster): Ineligibility | undefined {
  const { dataState, settings } = cluster;
  const { nodeTimeoutMs, replicaValidityFactor, replicationPingMs } = settings;
  if (settings.neverFailsOver) return 'forbidden';
  if (dataState.isPrimaryRolledBack) return undefined;
  if (!dataState.isSynced) return 'unsynced';
  if (dataState.isStalled && yieldsToSibling(cluster)) return 'stalled';
  if (replicaValidityFactor === 0) return undefined;
  const { primaryAgeMs } = dataState;
  const ageMs = primaryAgeMs > nodeTimeoutMs ? primaryAgeMs - nodeTimeoutMs : primaryAgeMs;
  return ageMs > replicationPingMs + nodeTimeoutMs * replicaValidityFactor ? 'age' : undefined;
}

/** Returns true if this stalled replica must still wait for a sibling that is ahead. */
function yieldsToSibling(cluster: Cluster): boolean {
  const failedMs = cluster.myself.primary?.failedMs ?? 0;
  const isOverdue = cluster.nowMs - failedMs > 2 * electionMs(cluster) + secondElectionMs;
  return !isOverdue && hasSiblingAhead(cluster);
}

/** Returns true if a sibling with more data than ours can stand for election. */
export function hasSiblingAhead(cluster: Cluster): boolean {
  const { offset } = cluster.roles;
  return siblingsOf(cluster).some((sibling) => mayStand(sibling) && sibling.offset > offset);
}

/** Returns true if a sibling with less data can stand, and runs Redis, Valkey or Starling 0.7. */
export function hasOlderSiblingBehind(cluster: Cluster): boolean {
  const { offset } = cluster.roles;
  return siblingsOf(cluster).some((sibling) => {
    const isOlder = sibling.candidacy === candidacies.unknown;
    return isOlder && mayStand(sibling) && sibling.offset < offset;
  });
}

/** Returns true unless we know that this replica is unreachable or ineligible. */
export function mayStand(replica: ClusterNode): boolean {
  const isExcluded = replica.isPfailOrFail || replica.is(nodeFlags.noFailover);
  return !isExcluded && replica.candidacy !== candidacies.ineligible;
}

/** Returns the number of siblings that go before us, among those that `counts` accepts. */
export function rankOf(cluster: Cluster, counts = isRanked): number {
  return siblingsOf(cluster).filter((each) => counts(each) && goesFirst(cluster, each)).length;
}

/** The lower ID breaks a tie, so that siblings with the same data do not split the vote. */
export function goesFirst({ myself, roles }: Cluster, sibling: ClusterNode): boolean {
  const lead = sibling.offset - roles.offset;
  return lead > 0 || (lead === 0 && sibling.id < myself.id);
}

function isRanked(sibling: ClusterNode): boolean {
  return !sibling.is(nodeFlags.noFailover | nodeFlags.failed);
}

function siblingsOf({ myself }: Cluster): ClusterNode[] {
  return myself.primary?.replicas.filter((replica) => replica !== myself) ?? [];
}

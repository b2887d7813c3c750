/**
 * Replica migration: a primary that has lost all of its replicas is orphaned. It receives a replica
 * from the primary that has the most replicas.
 *
 * (1) The primary that gives up a replica keeps `cluster-migration-barrier` working replicas. Only
 *     replicas that have synced count, because a replica without the data could not replace the
 *     primary. A nonzero offset shows that a replica has synced, but all offsets are 0 if nothing
 *     has been written yet. In that case we wait for a packet from the primary that arrives more
 *     than `copyMs` after the last replica joined. We then assume that all replicas have synced.
 * (2) Among the replicas of the primaries with the most replicas, the one with the smallest ID
 *     migrates. Each replica decides independently, so two replicas might migrate at once. A later
 *     migration corrects the imbalance.
 * (3) The target must have been orphaned for a while, because after a failover replicas need time
 *     to announce their new primary.
 */
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

const migrationDelayMs = 5000;
/** Time allowed for the full sync of an empty data set. */
const copyMs = 1000;

export class ReplicaMigration {
  readonly #cluster: Cluster;
  /** Our primary's replica count, and when the latest replica joined. */
  #replicas = 0;
  #joinedMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Migrates this replica to an orphaned primary if it is the chosen candidate. */
  check(): void {
    const cluster = this.#cluster;
    const { health, members, myself, nowMs, roles, settings } = cluster;
    const orphans = members.all.filter((node) => this.#isOrphan(node));
    const { primary } = myself;
    const replicas = primary?.replicas.length ?? 0;
    if (replicas > this.#replicas) this.#joinedMs = nowMs;
    this.#replicas = replicas;
    if (orphans.length === 0 || primary === undefined || !settings.allowsReplicaMigration) return;
    const most = Math.max(
      ...members.all.map((node) => (node.isPrimary ? node.workingReplicas : 0)),
    );
    if (most < 2 || primary.workingReplicas !== most || !health.isOk) return;
    const isEmpty = roles.offset === 0 && primary.dataReceivedMs > this.#joinedMs + copyMs;
    const working = primary.replicas.filter((replica) => {
      return !replica.isPfailOrFail && (replica === myself || replica.offset > 0 || isEmpty);
    });
    if (working.length <= settings.migrationBarrier) return;
    const target = orphans.find((node) => node.slots.size > 0);
    if (target === undefined || nowMs - target.orphanedMs <= migrationDelayMs) return;
    if (this.#firstOf(most) !== myself) return;
    cluster.log('notice', `Migrating to orphaned master ${target.id}`);
    cluster.roles.replicateFrom(target);
  }

  /** Returns true if the node is an orphaned primary, and records when it became one. */
  #isOrphan(node: ClusterNode): boolean {
    const isOrphan =
      node.isPrimary &&
      !node.hasFailed &&
      node.is(nodeFlags.migrationTarget) &&
      node.workingReplicas === 0;
    if (!isOrphan) node.orphanedMs = 0;
    else if (node.orphanedMs === 0) node.orphanedMs = this.#cluster.nowMs;
    return isOrphan;
  }

  /**
   * Among the replicas of all primaries that have `most` working replicas, returns the replica with
   * the smallest ID.
   */
  #firstOf(most: number): ClusterNode {
    const { members, myself } = this.#cluster;
    let first = myself;
    for (const node of members.all) {
      if (!node.isPrimary || node.workingReplicas !== most) continue;
      for (const replica of node.replicas) {
        if (!replica.hasFailed && replica.id < first.id) first = replica;
      }
    }
    return first;
  }
}

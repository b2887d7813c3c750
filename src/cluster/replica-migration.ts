/**
 * Replicas that move by themselves: a primary that has lost all of its replicas gets one from a
 * primary that has the most.
 *
 * (1) The one that is left keeps `cluster-migration-barrier` replicas that work and have its data:
 *     one that has just come could not replace it. Where nothing was written yet no offset tells
 *     that, and the primary has to be heard a while after the latest one came.
 * (2) Of all replicas that could move, the one with the smallest id does: each finds out by itself
 *     whether it is the one. Two may err at once; the next round mends that.
 * (3) A primary must have been without replicas for a while: after a failover they need time to say
 *     whom they follow.
 */
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

const patienceMs = 5000;
/** An empty data set is copied by then. */
const copyMs = 1000;

export class ReplicaMigration {
  readonly #cluster: Cluster;
  /** How many replicas our primary has, and when the latest came. */
  #replicas = 0;
  #joinedMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Moves this node where it is the one that should. */
  look(): void {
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
      return !replica.isInDoubt && (replica === myself || replica.offset > 0 || isEmpty);
    });
    if (working.length <= settings.migrationBarrier) return;
    const target = orphans.find((node) => node.slots.size > 0);
    if (target === undefined || nowMs - target.orphanedMs <= patienceMs) return;
    if (this.#firstOf(most) !== myself) return;
    cluster.log('notice', `Migrating to orphaned master ${target.id}`);
    cluster.roles.follow(target);
  }

  /** Remembers since when it is one. */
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

  /** The replica with the smallest id of the primaries with the most replicas. */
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

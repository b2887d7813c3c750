/**
 * Orders the elections of shards whose primaries have failed together. Each epoch has only one
 * winner in the whole cluster, so two shards that request votes at the same moment can both lose.
 *
 * The failed primaries form a ring in the order of their IDs. Every replica sees every vote
 * request, so all of them know whose turn it was last:
 *
 *   2f… requests ──▶ wins ──▶ 5a… requests at once ──▶ wins ──▶ 9c… is silent ──▶ e1… after a turn
 *
 * (1) A shard that stays silent or loses delays the next one by one turn, and then goes to the back
 *     of the ring. A shard that is known to have no eligible replica is not in the ring.
 * (2) A shard whose primary has only just failed may still be in its initial delay, so it goes
 *     after the shards that are certainly ready.
 * (3) The order only avoids conflicts. If replicas disagree about it, an election is repeated.
 */
import type { Cluster } from '../cluster.ts';
import type { ClusterNode } from '../node.ts';
import { mayStand } from './eligibility.ts';

/** The longest initial delay of a shard's first replica. */
const readyAfterMs = 1000;

export class ElectionQueue {
  readonly #cluster: Cluster;
  /** When the latest election began or was won. */
  movedMs = Number.NEGATIVE_INFINITY;
  /** The failed primary that the latest election is about. */
  #latest: ClusterNode | undefined;
  #latestEpoch = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Called when a replica, which may be this node, requests votes. */
  requested({ primary }: ClusterNode, epoch: number): void {
    if (primary?.hasFailed !== true) return;
    // Requests arrive in different orders at different nodes, which must all keep the same one.
    const isTieLost = epoch === this.#latestEpoch && primary.id < (this.#latest?.id ?? '');
    if (epoch < this.#latestEpoch || isTieLost) return;
    this.#latest = primary;
    this.#latestEpoch = epoch;
    this.movedMs = this.#cluster.nowMs;
  }

  /** Called when another node has replaced this primary. */
  replaced(primary: ClusterNode): void {
    if (primary !== this.#latest) return;
    this.movedMs = this.#cluster.nowMs;
    this.#cluster.wantsFailover();
  }

  /** Returns the number of shards before ours, including one whose election is under way. */
  get position(): number {
    const { members, myself } = this.#cluster;
    const ours = myself.primary;
    let position = 0;
    for (const node of members.all) {
      if (ours === undefined || node === ours || !node.hasFailed || !node.isVoter) continue;
      if (node.replicas.some(mayStand) && this.#isBefore(node, ours)) position++;
    }
    return position;
  }

  #isBefore(other: ClusterNode, ours: ClusterNode): boolean {
    if (other === this.#latest) return true;
    if (this.#isReady(other) !== this.#isReady(ours)) return this.#isReady(other);
    const latestId = this.#latest?.id ?? '';
    const isInThisLap = other.id > latestId;
    return isInThisLap === ours.id > latestId ? other.id < ours.id : isInThisLap;
  }

  /** Measures from the latest election instead of from now, so that the replicas agree. */
  #isReady({ failedMs }: ClusterNode): boolean {
    return failedMs + readyAfterMs <= this.movedMs;
  }
}

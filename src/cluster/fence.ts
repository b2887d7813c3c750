/**
 * A replica confirms no semi-synchronous writes of a primary that has failed. That one may live, be
 * cut off from the other shards only, and go on taking writes. What we confirm while a sibling wins
 * the election, the winner does not have.
 *
 * (1) The fence is up before we tell the siblings how far we are. So who is not behind that offset
 *     has all that we have confirmed.
 * (2) It ends when we follow the winner. Else it outlasts the mark of failure a little: a sibling
 *     may keep the mark longer than we do.
 */
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

const fenceMs = 1000;

/** Raises the fence, or renews it, where it is needed. */
export function keepFence(cluster: Cluster): void {
  const { myself, settings } = cluster;
  const { primary } = myself;
  if (primary?.hasFailed !== true || !primary.isVoter || !settings.isSemiSync) return;
  const mayTakeOver = (sibling: ClusterNode): boolean =>
    sibling !== myself && !sibling.is(nodeFlags.noFailover);
  if (primary.replicas.some(mayTakeOver)) cluster.effect({ do: 'fence', forMs: fenceMs });
}

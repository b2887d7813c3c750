/**
 * A replica does not acknowledge semi-synchronous writes from a primary that is marked as failed.
 * (The reply to such a write waits until replicas acknowledge it.) That primary may be alive,
 * partitioned only from the other shards, and still accepting writes. If we acknowledged a write
 * while a sibling (another replica of that primary) was winning the election, the new primary could
 * lack that write.
 *
 * (1) This refusal to acknowledge is called the fence. It begins before we announce our offset to
 *     the siblings. Any sibling at or past that offset therefore has every write that we
 *     acknowledged.
 * (2) The fence ends when we start replicating from the winner of the election. If instead the
 *     primary turns out to be alive and we clear its FAIL flag, the fence ends after a short delay.
 *     The delay is needed because a sibling might keep that flag longer than we do.
 */
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

const fenceMs = 1000;

/** Starts or extends the fence if it is needed. */
export function keepFence(cluster: Cluster): void {
  const { myself, settings } = cluster;
  const { primary } = myself;
  if (primary?.hasFailed !== true || !primary.isVoter || !settings.isSemiSync) return;
  const mayTakeOver = (sibling: ClusterNode): boolean =>
    sibling !== myself && !sibling.is(nodeFlags.noFailover);
  if (primary.replicas.some(mayTakeOver)) cluster.effect({ do: 'fence', forMs: fenceMs });
}

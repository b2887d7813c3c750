/**
 * Chooses the replica that takes over when a primary shuts down with the option `failover`.
 *
 * The primary pauses writes and then sends Valkey's CLUSTER FAILOVER FORCE REPLICAID in the
 * replication stream. A replica that executes this request has therefore applied every write.
 */
import type { Cluster } from './cluster.ts';
import { nodeFlags } from './node.ts';

/** A connected replica, as reported by the replication layer. */
export interface ConnectedReplica {
  /** The replica's cluster node ID, or empty if the replica did not send it. */
  readonly nodeId: string;
  /** True if the replica understands the failover request, as Starling and Valkey 9 or later do. */
  readonly isCapable: boolean;
  readonly isOnline: boolean;
  readonly ackOffset: number;
  readonly lagSeconds: number;
}

/** Replicas acknowledge once a second, so a replica that lags by more than this may be dead. */
const lagSecondsMax = 2;

/** Returns the successor's node ID, or a log line that explains why there is none. */
export function chooseSuccessor(
  { myself }: Cluster,
  replicas: readonly ConnectedReplica[],
): { readonly id: string } | { readonly refusal: string } {
  // Every replica receives the request in the replication stream. On a replica that does not
  // understand it, the request causes an error that can stop replication.
  if (replicas.some(({ isCapable }) => !isCapable)) {
    return {
      refusal: 'Unable to perform auto failover on shutdown since there are legacy replicas.',
    };
  }
  const [best] = replicas
    .filter(({ isOnline, lagSeconds, nodeId }) => {
      const node = myself.replicas.find(({ id }) => id === nodeId);
      const isEligible =
        node !== undefined && !node.isPfailOrFail && !node.is(nodeFlags.noFailover);
      return isEligible && isOnline && lagSeconds <= lagSecondsMax;
    })
    .sort((one, other) => other.ackOffset - one.ackOffset || one.lagSeconds - other.lagSeconds);
  if (best !== undefined) return { id: best.nodeId };
  return { refusal: 'Unable to find a replica to perform the auto failover on shutdown.' };
}

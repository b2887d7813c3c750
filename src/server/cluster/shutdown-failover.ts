/** Starts the failover of a cluster primary that is shutting down. */

import { encodeRequest } from '../../common/resp/request-writer.ts';
import { chooseSuccessor } from '../../topologies/cluster/successor.ts';
import type { Server } from '../server.ts';

/**
 * Asks a replica to take over, and returns false if no replica can. If the result is true, the
 * caller must pause writes before it returns to the event loop.
 */
export function requestFailover({ cluster, log, replication }: Server): boolean {
  if (cluster === undefined) return false;
  const { replicas } = replication;
  const connected = [...replicas.all()]
    .filter(({ preferences }) => !preferences.wantsDataOnly)
    .map((replica) => ({
      nodeId: replica.preferences.nodeId,
      isCapable: replica.preferences.knowsMigrations,
      isOnline: replica.isLoaded,
      ackOffset: replica.ackOffset,
      lagSeconds: replicas.lagSeconds(replica),
    }));
  const choice = chooseSuccessor(cluster.cluster, connected);
  if ('refusal' in choice) {
    log.write('notice', choice.refusal);
    return false;
  }
  replication.producer.inject(
    encodeRequest(['CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', choice.id]),
  );
  log.write('notice', `Perform auto failover to replica ${choice.id} on shutdown.`);
  return true;
}

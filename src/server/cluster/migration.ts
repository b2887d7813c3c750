/** Provides MIGRATE with what it needs from the server. */
import { Migration } from '../../topologies/cluster/migrate.ts';
import type { Server } from '../server.ts';

export function migrationOf(server: Server): Migration {
  const { config, engine, platform } = server;
  return new Migration({
    engine,
    platform,
    isCluster: config.bool('cluster-enabled'),
    event: (work) => server.event(work),
    get isTls() {
      return config.bool('tls-cluster');
    },
    get leader() {
      return server.raft?.leader;
    },
    get mayDeleteKeys() {
      if (server.replication.isReplica) return 'never';
      // A slow script must not see a key vanish between two of its commands.
      if (engine.gates.busy !== undefined) return 'later';
      // A replica that still has the keys may have replaced this node.
      if (server.cluster?.isDown === true) return 'later';
      // A failover pauses writes to compare replication offsets. Deleting a key would change our
      // offset, so deletions must wait until the pause ends.
      return engine.pause.delays(engine.keyspace.nowMs, true) ? 'later' : 'yes';
    },
  });
}

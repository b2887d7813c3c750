/** Performs the effects of a role change (`role.ts`). The new role is already set. */
import type { ReplicationHost } from './host.ts';
import type { PrimaryLink } from './replica/primary-link.ts';
import type { RoleEffect } from './role.ts';

const roleChanged =
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)';

export function performRoleEffect(server: ReplicationHost, effect: RoleEffect<PrimaryLink>): void {
  const { aof, config, engine, replication } = server;
  switch (effect.do) {
    case 'closeStream':
      replication.producer.close();
      return;
    case 'dropLink':
      effect.link.drop();
      return;
    case 'connect':
      effect.link.connect();
      return;
    case 'disconnectBlockedClients':
      disconnectBlockedClients(server);
      return;
    case 'disconnectReplicas':
      replication.replicas.disconnectAll();
      // The time to live of the backlog counts from now.
      replication.replicas.noneSinceMs = engine.keyspace.nowMs;
      return;
    case 'setReplicaOf':
      if (effect.primary === undefined) config.decide('replicaof', 'no', 'one');
      else config.decide('replicaof', effect.primary.host, String(effect.primary.port));
      return;
    case 'openBacklog':
      replication.history.openBacklog(replication.backlogBytes);
      return;
    case 'ownData':
      if (replication.dataSource === 'none') replication.dataSource = 'local';
      engine.keyspace.ownKeys?.clear();
      return;
    case 'forkHistory':
      forkHistory(server, effect.newId ?? server.randomId());
      return;
    case 'applyRole':
      applyRole(server);
      return;
    case 'restartAof':
      aof.restart();
      return;
  }
}

function disconnectBlockedClients({ engine, replication }: ReplicationHost): void {
  const how = replication.handover.closesWaiting ? 'now' : 'afterReplies';
  for (const session of [...engine.sessions.values()]) {
    // A shutdown continues in the new role, and its client waits for the outcome.
    if (session.blocked?.command.command.name === 'shutdown') continue;
    if (engine.unblock(session, roleChanged)) session.carrier.close(how);
  }
}

function forkHistory({ replication }: ReplicationHost, newId: string): void {
  const { history, ledger } = replication;
  replication.recordAncestors();
  replication.switchId(newId, history.offset);
  ledger.ownSince ??= history.offset;
}

function applyRole({ loading, log, oomScore, replication }: ReplicationHost): void {
  replication.syncWrites.applyConfig();
  log.role = replication.isReplica ? 'S' : 'M';
  loading.expiryMode = replication.expiryMode;
  replication.producer.updateSubscription();
  oomScore.apply();
  replication.updateGuard();
}

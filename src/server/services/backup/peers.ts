/** What a server knows of the other servers that can make its backups. */
import { appliesStream, type BackupHost } from './host.ts';

/** The number of replicas that make backups. */
export function backupReplicas({ replication }: BackupHost): number {
  let count = 0;
  for (const { isLoaded, preferences } of replication.replicas.all()) {
    if (isLoaded && preferences.makesBackups) count++;
  }
  return count;
}

/** Returns true on a primary that has a replica which can make the backups in its place. */
export function hasBackupReplica(server: BackupHost): boolean {
  // A replica does not know which of a shard's keys are hidden.
  if (server.shard?.backup.cluster !== undefined) return false;
  return !appliesStream(server) && backupReplicas(server) > 0;
}

/** Returns true if no other server can complete the backup. */
export function isAlone(server: BackupHost): boolean {
  const { isRaftMember } = server.replication;
  return !isRaftMember && !appliesStream(server) && backupReplicas(server) === 0;
}

/**
 * Words the log line that says why a replica may give up newer data for what this primary loaded at
 * start-up. It decides nothing: the replica does that, by the rule in `rollback.ts`.
 */
import type { ReplicationHost } from '../host.ts';
import { failoverWindowSeconds } from './rollback.ts';
import type { StartupReport } from './startup-report.ts';

export const restoredLine = (reason: string): string =>
  `The data files count as restored: ${reason}.`;

export function olderDataLine(
  server: ReplicationHost,
  report: StartupReport,
  replica: string,
): string {
  const loss = `Replica ${replica} gives up any writes that this server lacks`;
  if (report.source === 'other') return `${whyNotOwn(server)} ${loss}.`;
  const how = report.source === 'none' ? 'without data' : 'from its own data files';
  return `This server has started ${how}. ${loss}, because ${whyNoFailover(server, report)}.`;
}

function whyNotOwn({ config, replication }: ReplicationHost): string {
  const { ownFiles } = replication;
  const { hasLoadedRdb } = replication.savedPosition;
  const { found } = ownFiles;
  if (found.rdb === 'none' && found.aof === 'none' && config.text('restore-from') !== '') {
    return restoredLine('restore-from has taken them from a backup');
  }
  const file = hasLoadedRdb || found.aof === 'none' ? 'rdb' : 'aof';
  if (found[file] === 'other') return restoredLine(ownFiles.whyRestored(file));
  return 'This server cannot tell how old the loaded data is, because it has no replication offset.';
}

function whyNoFailover(server: ReplicationHost, { hasNewWrites, seconds }: StartupReport): string {
  const { cluster, replication } = server;
  if (cluster === undefined && replication.ownFiles.sentinels === 0) {
    return 'no Sentinel is known that could run a failover';
  }
  if (seconds >= failoverWindowSeconds) {
    return `a failover is possible only in the first ${failoverWindowSeconds} seconds`;
  }
  const writes = hasNewWrites ? 'this server has accepted new writes, or ' : '';
  return `${writes}it cannot ask for a failover or sees no need to; see its log`;
}

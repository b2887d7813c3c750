/**
 * Words the log line that says why a replica may give up newer data for what this primary loaded at
 * start-up. It decides nothing: the replica does that, by the rule in `rollback.ts`.
 */
import type { ReplicationHost } from '../host.ts';
import { failoverWindowSeconds } from './rollback.ts';
import type { StartupReport } from './startup-report.ts';
import type { SourceVerdict } from './verdict.ts';

const restoredLine = (reason: string): string => `The data files count as restored: ${reason}.`;

const unknownAgeLine =
  'This server cannot tell how old the loaded data is, because it has no replication offset.';

export function olderDataLine(
  server: ReplicationHost,
  report: StartupReport & SourceVerdict,
  replica: string,
): string {
  const { because, source } = report;
  const loss = `Replica ${replica} gives up any writes that this server lacks`;
  if (source === 'other') {
    return `${because === undefined ? unknownAgeLine : restoredLine(because)} ${loss}.`;
  }
  const how = source === 'none' ? 'without data' : 'from its own data files';
  return `This server has started ${how}. ${loss}, because ${whyNoFailover(server, report)}.`;
}

function whyNoFailover(server: ReplicationHost, { hasNewWrites, seconds }: StartupReport): string {
  const { cluster, replication } = server;
  if (cluster === undefined && replication.ownFiles.run.record.sentinels === 0) {
    return 'no Sentinel is known that could run a failover';
  }
  if (seconds >= failoverWindowSeconds) {
    return `a failover is possible only in the first ${failoverWindowSeconds} seconds`;
  }
  const writes = hasNewWrites ? 'this server has accepted new writes, or ' : '';
  return `${writes}it cannot ask for a failover or sees no need to; see its log`;
}

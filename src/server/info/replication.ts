/** The Replication section of INFO. */
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import { reasonNames } from '../../topologies/replication/journal.ts';
import type { PrimaryLink } from '../../topologies/replication/replica/primary-link.ts';
import { startupInfo } from '../../topologies/replication/restart/startup-report.ts';
import type { Server } from '../server.ts';

const secondMs = 1000;

export function replicationSection(server: Server): InfoSection {
  return {
    names: ['replication'],
    title: 'Replication',
    shown: 'default',
    fields: () => {
      const { link } = server.replication;
      const asReplica = link ? linkFields(server, link) : server.engine.gates.raft?.replicaFields();
      return [
        ['role', asReplica === undefined ? 'master' : 'slave'],
        ...(asReplica ?? []),
        ...replicaFields(server),
        ...historyFields(server),
        ...startupFields(server),
        ...latestFullFields(server),
        ...syncFields(server),
      ];
    },
  };
}

function linkFields({ config, engine, replication }: Server, link: PrimaryLink): InfoField[] {
  const { nowMs } = engine.keyspace;
  const isUp = link.state === 'connected';
  const fields: InfoField[] = [
    ['master_host', link.host],
    ['master_port', link.port],
    ['master_link_status', isUp ? 'up' : 'down'],
    ['master_last_io_seconds_ago', isUp ? secondsSince(link.lastIoMs, nowMs) : -1],
    ['master_sync_in_progress', link.isSyncing ? 1 : 0],
    ['slave_read_repl_offset', link.readOffset],
    ['slave_repl_offset', replication.offset],
    ...linkStatistics(link, nowMs),
  ];
  if (link.isSyncing && link.transfer !== undefined) {
    const { receivedBytes, totalBytes } = link.transfer;
    const share = totalBytes > 0 ? (receivedBytes / totalBytes) * 100 : 0;
    fields.push(
      ['master_sync_total_bytes', totalBytes],
      ['master_sync_read_bytes', receivedBytes],
      ['master_sync_left_bytes', totalBytes - receivedBytes],
      ['master_sync_perc', share.toFixed(2)],
      ['master_sync_last_io_seconds_ago', secondsSince(link.lastIoMs, nowMs)],
    );
  }
  if (!isUp) {
    const { downSinceMs } = link;
    fields.push([
      'master_link_down_since_seconds',
      downSinceMs === 0 ? -1 : secondsSince(downSinceMs, nowMs),
    ]);
  }
  const { reason } = link.syncFailures;
  if (reason !== undefined) {
    const waitMs = link.syncFailures.waitMs(nowMs);
    fields.push(
      ['master_link_setback', reason.replace(/[^ -~]/g, '?')],
      ['master_link_retry_seconds', Math.ceil(waitMs / secondMs)],
    );
  }
  if (link.rollback.state !== undefined) fields.push(['master_rollback', link.rollback.state]);
  fields.push(['master_repointed', link.rollback.isRepointed ? 'yes' : 'no']);
  const priority = config.integer('replica-priority');
  // A replica that must not be promoted reports priority 0, which Sentinels never select.
  if (replication.isPromotable) fields.push(['slave_priority', priority]);
  else fields.push(['slave_priority', 0], ['slave_priority_configured', priority]);
  if (replication.isStalled) fields.push(['slave_stalled', 1]);
  fields.push(
    ['slave_read_only', config.bool('replica-read-only') ? 1 : 0],
    ['replica_announced', config.bool('replica-announced') ? 1 : 0],
  );
  return fields;
}

function linkStatistics(link: PrimaryLink, nowMs: number): InfoField[] {
  const { downSinceMs, session, statistics, syncBuffer } = link;
  const { attempts, outagesMs, recentAttempts, upSinceMs } = statistics;
  const downMs = outagesMs + (downSinceMs === 0 ? 0 : Math.max(0, nowMs - downSinceMs));
  const fields: InfoField[] = [
    ['replica_full_sync_buffer_size', syncBuffer.length],
    ['replica_full_sync_buffer_peak', syncBuffer.peakBytes],
    ['master_current_sync_attempts', recentAttempts],
    ['master_total_sync_attempts', attempts],
    ['total_disconnect_time_sec', Math.floor(downMs / secondMs)],
  ];
  if (link.state !== 'connected') return fields;
  return [
    ...fields,
    ['master_link_up_since_seconds', secondsSince(upSinceMs, nowMs)],
    ['master_client_io_thread', session.carrier.thread ?? 0],
  ];
}

function replicaFields({ config, replication }: Server): InfoField[] {
  const { replicas } = replication;
  const fields: InfoField[] = [['connected_slaves', replicas.count]];
  const isGuarded =
    config.integer('min-replicas-to-write') > 0 && config.integer('min-replicas-max-lag') > 0;
  if (isGuarded) fields.push(['min_slaves_good_slaves', replicas.goodCount]);
  let number = 0;
  for (const replica of replicas.all()) {
    const { ackOffset, host, isOnline, port, reportedState } = replica;
    const lag = isOnline ? replicas.lagSeconds(replica) : 0;
    fields.push([
      `slave${number++}`,
      `ip=${host},port=${port},state=${reportedState},offset=${ackOffset},lag=${lag},` +
        `io-thread=${replica.connection.session.carrier.thread ?? 0}`,
    ]);
  }
  return fields;
}

function historyFields({ config, replication }: Server): InfoField[] {
  const { divergence, handover, history, offset } = replication;
  const { backlog } = history;
  return [
    ['master_failover_state', handover.failover.reportedState],
    ...(handover.error === undefined ? [] : [['master_failover_error', handover.error] as const]),
    ['master_replid', history.id],
    ['master_replid2', history.secondId],
    ['master_repl_offset', offset],
    ['second_repl_offset', history.secondOffset],
    ['former_replids', divergence.ancestors.text],
    ['repl_backlog_active', backlog === undefined ? 0 : 1],
    ['repl_backlog_size', config.integer('repl-backlog-size')],
    ['repl_backlog_first_byte_offset', backlog === undefined ? 0 : backlog.start + 1],
    ['repl_backlog_histlen', backlog === undefined ? 0 : offset - backlog.start],
  ];
}

function startupFields({ replication: { role, startupData } }: Server): InfoField[] {
  return role.is === 'primary' ? startupInfo(startupData.report) : [];
}

function syncFields({ config, replication: { link, syncWrites } }: Server): InfoField[] {
  const wanted = config.integer('repl-sync-replicas');
  const fields: InfoField[] = wanted === 0 ? [] : [['sync_writes_replicas', wanted]];
  if (link?.fencedOffset !== undefined) {
    fields.push(['sync_writes_fenced_offset', link.fencedOffset]);
  }
  if (syncWrites.state === 'off') return fields;
  return [
    ...fields,
    ['sync_writes_state', syncWrites.state],
    ['sync_writes_waiting_clients', syncWrites.waiting],
  ];
}

/** The reason and time of the last full sync, which this server either sent or received. */
function latestFullFields({ replication }: Server): InfoField[] {
  const { latestFull } = replication.journal;
  if (latestFull === undefined) return [];
  return [
    ['last_full_sync_reason', reasonNames[latestFull.reason]],
    ['last_full_sync_time', Math.floor(latestFull.atMs / secondMs)],
  ];
}

function secondsSince(fromMs: number, toMs: number): number {
  return Math.floor(toMs / secondMs) - Math.floor(fromMs / secondMs);
}

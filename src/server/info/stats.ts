/** The Stats and Debug sections of INFO: counters and event loop metrics. */
import { type InfoField, type InfoSection, ratio } from '../../database/engine/info/info.ts';
import { reasonNames } from '../../topologies/replication/journal.ts';
import type { Runtime } from '../runtime.ts';
import type { Server } from '../server.ts';

const kibibyte = 1024;

/** The components that a data server has and a Sentinel does not. */
type DataParts = Pick<
  Server,
  'activeDefrag' | 'directory' | 'migration' | 'replication' | 'scripting' | 'snapshots'
>;

export function statsSection(server: Runtime, data?: DataParts): InfoSection {
  return {
    names: ['stats'],
    title: 'Stats',
    shown: 'default',
    fields: () => [
      ...traffic(server),
      ...(data === undefined ? [] : writes(data)),
      ...keys(server, data),
      ...defragmentation(server, data),
      ...tracking(server),
      ...work(server),
      ...input(server),
      ...slowCommands(server),
      ...(data === undefined ? [] : scheduling(server)),
      ['acl_access_denied_auth', server.engine.acl.counts.auth],
      ['acl_access_denied_cmd', server.engine.acl.counts.command],
      ['acl_access_denied_key', server.engine.acl.counts.key],
      ['acl_access_denied_channel', server.engine.acl.counts.channel],
      ['acl_access_denied_db', server.engine.acl.counts.database],
      ['acl_access_denied_tls_cert', server.engine.acl.counts['tls-cert']],
    ],
  };
}

function traffic({ engine: { stats }, metrics }: Runtime): InfoField[] {
  const kbps = (bytes: number): string => (bytes / kibibyte).toFixed(2);
  return [
    ['total_connections_received', stats.connectionsReceived],
    ['total_commands_processed', stats.commandsRun],
    ['instantaneous_ops_per_sec', metrics.commandsPerSecond.value],
    ['total_net_input_bytes', stats.bytesIn + stats.replicationBytesIn],
    ['total_net_output_bytes', stats.bytesOut + stats.replicationBytesOut],
    ['total_net_repl_input_bytes', stats.replicationBytesIn],
    ['total_net_repl_output_bytes', stats.replicationBytesOut],
    ['instantaneous_input_kbps', kbps(metrics.bytesInPerSecond.value)],
    ['instantaneous_output_kbps', kbps(metrics.bytesOutPerSecond.value)],
    ['instantaneous_input_repl_kbps', kbps(metrics.replicationInPerSecond.value)],
    ['instantaneous_output_repl_kbps', kbps(metrics.replicationOutPerSecond.value)],
    ['rejected_connections', stats.connectionsRejected],
    ['sync_full', stats.fullSyncs],
    ['sync_partial_ok', stats.partialSyncs],
    ['sync_partial_err', stats.refusedSyncs],
    ['sync_reasons', syncReasons(stats.syncReasons)],
  ];
}

function writes({
  directory,
  replication: { ledger, primaryRollbacks, syncWrites },
}: DataParts): InfoField[] {
  return [
    ['sync_writes_confirmed', syncWrites.confirmed],
    ['sync_writes_failed', syncWrites.failed],
    ['sync_writes_unconfirmed', syncWrites.unconfirmed],
    ['lost_writes_commands', ledger.lostCommands],
    ['lost_writes_missing_bytes', ledger.missingBytes],
    ['lost_writes_unsaved', ledger.unsavedCommands],
    ['kept_files_dropped', directory.budget.dropped],
    ['primary_rollbacks', primaryRollbacks],
  ];
}

/** Formats the counts as `name=value,...`, which clients parse like the `slave0` field. */
function syncReasons(counts: ReadonlyMap<string, number>): string {
  return Object.values(reasonNames)
    .map((name) => `${name}=${counts.get(name) ?? 0}`)
    .join(',');
}

function keys({ engine }: Runtime, data: DataParts | undefined): InfoField[] {
  const { keyspace, pubsub } = engine;
  const { activeExpiry } = keyspace;
  const { exceeded } = engine.memoryLimit;
  return [
    ['expired_subkeys', keyspace.fieldExpiry.expired],
    ['expired_subkeys_active', activeExpiry.expiredFields],
    ['expired_keys', keyspace.expiredKeys],
    ['expired_keys_active', activeExpiry.expiredKeys],
    ['expired_stale_perc', (activeExpiry.staleShare * 100).toFixed(2)],
    ['expired_time_cap_reached_count', activeExpiry.timeCapReached],
    ['expire_cycle_cpu_milliseconds', Math.floor(activeExpiry.timeUsedUs / 1000)],
    ['evicted_keys', keyspace.eviction.evictedKeys],
    ['evicted_cache_keys', keyspace.eviction.evictedCacheKeys],
    ['cache_keys', keyspace.eviction.cacheKeys],
    ['blessed_keys', keyspace.noEvictKeys],
    ['evicted_clients', engine.stats.evictedClients],
    ['evicted_scripts', data?.scripting.scripts.cache.evicted ?? 0],
    ['total_eviction_exceeded_time', Math.floor(exceeded.totalUs / 1000)],
    ['current_eviction_exceeded_time', Math.floor(exceeded.currentUs / 1000)],
    ['keyspace_hits', keyspace.hits],
    ['keyspace_misses', keyspace.misses],
    ['pubsub_channels', pubsub.count('channels')],
    ['pubsub_patterns', pubsub.count('patterns')],
    ['pubsubshard_channels', pubsub.count('shardChannels')],
    ['latest_fork_usec', data?.snapshots.latestBeginUs ?? 0],
    ['total_forks', data?.snapshots.begun ?? 0],
    ['migrate_cached_sockets', data?.migration.connectionCount ?? 0],
    ['slave_expires_tracked_keys', keyspace.ownKeys?.count ?? 0],
  ];
}

function defragmentation({ engine }: Runtime, data: DataParts | undefined): InfoField[] {
  const { keyHits, keyMisses, mover } = engine.keyspace.defragmenter;
  return [
    ['active_defrag_hits', mover.hits],
    ['active_defrag_misses', mover.misses],
    ['active_defrag_key_hits', keyHits],
    ['active_defrag_key_misses', keyMisses],
    ['total_active_defrag_time', data?.activeDefrag.totalMs ?? 0],
    ['current_active_defrag_time', data?.activeDefrag.currentMs ?? 0],
  ];
}

function tracking({ engine }: Runtime): InfoField[] {
  const { items, keys, prefixes } = engine.tracking.figures;
  return [
    ['tracking_total_keys', keys],
    ['tracking_total_items', items],
    ['tracking_total_prefixes', prefixes],
  ];
}

function work({ engine: { stats }, metrics, platform }: Runtime): InfoField[] {
  const threads = platform.network.threads ?? [];
  return [
    ['unexpected_error_replies', stats.unexpectedErrors],
    ['total_error_replies', stats.errorReplies],
    ['dump_payload_sanitizations', stats.payloadsSanitized],
    ['total_reads_processed', stats.reads],
    ['total_writes_processed', stats.writes],
    ['io_threaded_reads_processed', threads.reduce((sum, { reads }) => sum + reads, 0)],
    ['io_threaded_writes_processed', threads.reduce((sum, { writes }) => sum + writes, 0)],
    ['io_threaded_total_prefetch_batches', stats.prefetchBatches],
    ['io_threaded_total_prefetch_entries', stats.prefetchedKeys],
    ['client_query_buffer_limit_disconnections', stats.queryLimitDisconnections],
    ['client_output_buffer_limit_disconnections', stats.outputLimitDisconnections],
    ['reply_buffer_shrinks', stats.replyShrinks],
    ['reply_buffer_expands', stats.replyExpansions],
    ['eventloop_cycles', metrics.events],
    ['eventloop_duration_sum', metrics.eventUs],
    ['eventloop_duration_cmd_sum', Math.floor(stats.commandUs)],
    ['instantaneous_eventloop_cycles_per_sec', metrics.eventsPerSecond.value],
    ['instantaneous_eventloop_duration_usec', metrics.usPerEvent.value],
  ];
}

function input({ engine: { stats }, metrics }: Runtime): InfoField[] {
  return [
    ['eventloop_cycles_with_clients_processing', metrics.eventsWithCommands],
    ['total_client_processing_events', stats.inputPasses],
    ['avg_pipeline_length_sum', stats.pipelinedRequests],
    ['avg_pipeline_length_cnt', stats.pipelines],
    ['avg_pipeline_length', ratio(stats.pipelinedRequests, stats.pipelines)],
  ];
}

function slowCommands({ engine: { stats } }: Runtime): InfoField[] {
  return [
    ['slowlog_commands_count', stats.slowCommands],
    ['slowlog_commands_time_ms_max', (stats.slowUsMax / 1000).toFixed(2)],
    ['slowlog_commands_time_ms_sum', (stats.slowUs / 1000).toFixed(2)],
  ];
}

function scheduling({ engine: { reads, waits } }: Runtime): InfoField[] {
  return [
    ['postponed_commands', waits.postponed],
    ['sliced_reads', reads.suspended],
    ['sliced_reads_forced', reads.forced],
  ];
}

export function debugSection({ metrics }: Server): InfoSection {
  return {
    names: ['debug'],
    title: 'Debug',
    shown: 'named',
    fields: () => [
      ['eventloop_duration_aof_sum', metrics.logUs],
      ['eventloop_duration_cron_sum', metrics.cronUs],
      ['eventloop_duration_max', metrics.eventUsMax],
      ['eventloop_cmd_per_cycle_max', metrics.commandsPerEventMax],
    ],
  };
}

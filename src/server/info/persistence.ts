/**
 * The Persistence section of INFO. Starling takes snapshots without forking. In Redis, some fields
 * describe the forked child. Here, those fields report the copy-on-write size and the progress of
 * the running snapshot.
 */

import { type InfoField, type InfoSection, percent } from '../../database/engine/info/info.ts';
import type { Server } from '../server.ts';
import { backupInfoFields } from '../services/backup/info.ts';

const neverSeconds = -1;

export function persistenceSection(server: Server): InfoSection {
  return {
    names: ['persistence'],
    title: 'Persistence',
    shown: 'default',
    fields: () => [
      ...snapshotFields(server),
      ...rdbFields(server),
      ...aofFields(server),
      ['module_fork_in_progress', 0],
      ['module_fork_last_cow_size', 0],
      ...aofSizes(server),
      ...loadingFields(server),
      ...paceFields(server),
      ...backupInfoFields(server.backups),
    ],
  };
}

function snapshotFields({ engine, snapshots }: Server): InfoField[] {
  const copied = snapshots.running === undefined ? 0 : snapshots.copiedBytes;
  const { keys, keysSeen } = snapshots;
  return [
    ['loading', engine.isLoading ? 1 : 0],
    ['async_loading', engine.isAsyncLoading ? 1 : 0],
    ['current_cow_peak', copied],
    ['current_cow_size', copied],
    ['current_cow_size_age', 0],
    ['current_fork_perc', percent(keysSeen, keys)],
    ['current_save_keys_processed', keysSeen],
    ['current_save_keys_total', keys],
  ];
}

function paceFields({ writePace }: Server): InfoField[] {
  return [
    ['snapshot_write_delay_ms', Math.round(writePace.waitedUs / 1000)],
    ['snapshot_memory_cancellations', writePace.cancellations],
  ];
}

/** As in Redis, the snapshot for a full sync counts as a background save. */
function rdbFields({ engine, loading, saving, snapshots }: Server): InfoField[] {
  const { latest, running, startedMs } = snapshots;
  const sync = latest.get('replicas');
  const isSyncLatest = sync !== undefined && sync.endedMs > (latest.get('rdb')?.endedMs ?? 0);
  const lastSeconds = isSyncLatest
    ? secondsBetween(sync.startedMs, sync.endedMs)
    : saving.latestSeconds;
  const currentSeconds =
    running === 'replicas' && startedMs !== undefined
      ? secondsBetween(startedMs, engine.keyspace.nowMs)
      : saving.runningSeconds;
  return [
    ['rdb_changes_since_last_save', engine.stats.dirty],
    ['rdb_bgsave_in_progress', saving.isInProgress || running === 'replicas' ? 1 : 0],
    ['rdb_last_save_time', saving.lastSaveSeconds],
    ['rdb_last_bgsave_status', saving.isOk ? 'ok' : 'err'],
    ['rdb_last_bgsave_time_sec', lastSeconds],
    ['rdb_current_bgsave_time_sec', currentSeconds],
    ['rdb_saves', saving.saves],
    ['rdb_saves_consecutive_failures', saving.failuresInARow],
    ['rdb_last_cow_size', isSyncLatest ? sync.copiedBytes : saving.latestCopiedBytes],
    ['rdb_last_load_keys_expired', loading.keysExpired],
    ['rdb_last_load_keys_loaded', loading.keysLoaded],
  ];
}

function secondsBetween(fromMs: number, toMs: number): number {
  return Math.floor(toMs / 1000) - Math.floor(fromMs / 1000);
}

function aofFields({ aof: { log, rewrite }, engine, snapshots }: Server): InfoField[] {
  const nowSeconds = Math.floor(engine.keyspace.nowMs / 1000);
  const { isRunning, startedSeconds } = rewrite;
  return [
    ['aof_enabled', log.state === 'off' ? 0 : 1],
    ['aof_rewrite_in_progress', isRunning ? 1 : 0],
    ['aof_rewrite_scheduled', rewrite.isScheduled ? 1 : 0],
    ['aof_last_rewrite_time_sec', rewrite.lastSeconds],
    ['aof_current_rewrite_time_sec', isRunning ? nowSeconds - startedSeconds : neverSeconds],
    ['aof_last_bgrewrite_status', rewrite.isLastGood ? 'ok' : 'err'],
    ['aof_rewrites', rewrite.count],
    ['aof_rewrites_consecutive_failures', rewrite.failuresInARow],
    ['aof_last_write_status', log.writer.problem === undefined ? 'ok' : 'err'],
    ['aof_last_cow_size', snapshots.latest.get('aof')?.copiedBytes ?? 0],
  ];
}

function aofSizes({ aof: { log, rewrite }, config }: Server): InfoField[] {
  if (!config.bool('appendonly')) return [];
  const { writer } = log;
  return [
    ['aof_current_size', writer.logBytes],
    ['aof_base_size', log.baseBytes],
    ['aof_pending_rewrite', rewrite.isScheduled ? 1 : 0],
    ['aof_buffer_length', log.stream.length],
    ['aof_pending_bio_fsync', writer.pendingSyncs],
    ['aof_delayed_fsync', writer.delayedSyncs],
  ];
}

function loadingFields({ engine, loading }: Server): InfoField[] {
  if (!loading.isRunning) return [];
  const { loadedBytes, startedSeconds, totalBytes } = loading;
  const elapsed = Math.floor(engine.keyspace.nowMs / 1000) - startedSeconds;
  const left = totalBytes === 0 ? 1 : totalBytes - loadedBytes;
  return [
    ['loading_start_time', startedSeconds],
    ['loading_total_bytes', totalBytes],
    ['loading_rdb_used_mem', loading.memoryBytes],
    ['loading_loaded_bytes', loadedBytes],
    ['loading_loaded_perc', percent(loadedBytes, totalBytes)],
    ['loading_eta_seconds', elapsed === 0 ? 1 : Math.floor((elapsed * left) / (loadedBytes + 1))],
  ];
}

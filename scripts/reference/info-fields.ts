/** The meaning of the INFO fields that neither Redis nor Valkey has. */
import { reasonNames } from '../../src/topologies/replication/journal.ts';
import { code } from './markdown.ts';
import { raftFields, raftTextFields, shardFields } from './raft-fields.ts';

export type Field = [name: string, meaning: string];

interface Section {
  readonly title: string;
  readonly introduction: string;
  readonly fields: readonly Field[];
}

const reasons = Object.values(reasonNames).map(code).join(', ');

const server: Field[] = [
  [
    'starling_version',
    'The version of Starling. `redis_version` is the Redis version that Starling is compatible with',
  ],
  ['node_version', 'The version of the JavaScript runtime'],
];

const memory: Field[] = [
  [
    'mem_backup_buffers',
    'The changes that are kept in memory for backups. No key is evicted for them',
  ],
  [
    'mem_raft_buffers',
    'The cached Raft log, uncommitted requests, and data for other members and shards. No key is evicted for them',
  ],
  [
    'mem_early_writes',
    'The first writes of a primary that started empty, kept for a minute in case a replica replaces it. They are not part of `used_memory`, and no key is evicted for them',
  ],
  ['mem_index_free', 'Free memory that search indexes keep for reuse'],
  [
    'mem_runtime_code',
    'Resident pages of the executable and its libraries, which the kernel can drop',
  ],
  ['mem_runtime_heap', 'Resident size of the JavaScript heap of the main thread'],
  [
    'mem_runtime_other',
    'The rest of RSS: the C heap, threads, garbage and the copies of a snapshot',
  ],
  [
    'mem_not_counted_for_evict_peak',
    'The highest sample of `mem_not_counted_for_evict` since the start or CONFIG RESETSTAT',
  ],
  ['allocator_discards_pages', '1 if the server can return free pages without copying data'],
  ['memory_pressure_ms', 'Total time spent returning memory near the memory limit'],
  [
    'memory_limit_bytes',
    "The [limit that the kernel enforces](../operations/running.md#memory): that of the container or service, or else the machine's memory",
  ],
  [
    'memory_limit_used_bytes',
    'The memory that counts against that limit, including other processes that share it, without page cache',
  ],
  [
    'maxmemory_automatic',
    'The [automatic limit](../operations/running.md#memory) as last measured, or 0 if `maxmemory` is set',
  ],
];

const config: Field[] = [
  ['config_memory_limit', "The container's memory limit, or else the machine's memory, in bytes"],
  [
    'config_load_status',
    "`err` if the configuration file or the ACL file is now missing, invalid or not a regular file, or if a module's file is missing. The next two fields are present only if it is `ok`",
  ],
  [
    'config_unsaved_directives',
    'The names of the directives that a restart would change, separated by commas',
  ],
  ['config_unsaved_users', '1 if a restart would change the ACL users or roles'],
  [
    'config_modules',
    'The name and a hash of the code of each loaded module. Absent if there is none',
  ],
  ['config_stale_sentinel_logins', 'Connected Sentinels whose password is no longer valid'],
  ['config_last_rewrite_status', '`err` if the last CONFIG REWRITE failed. Otherwise `ok`'],
  [
    'config_recent_output_disconnections',
    'The connections that an output buffer limit has closed in the past hour, up to 100',
  ],
  [
    'config_rdb_version_needed',
    'The oldest RDB version (`docs/formats/rdb.md` in the repository) that can hold the data set',
  ],
  [
    'config_save_measuring',
    '1 while the disk is being examined in the background. A later `INFO config` has the next two fields instead',
  ],
  [
    'config_save_needed_bytes',
    'An estimate of the size of the next RDB file, AOF base or Raft snapshot. Present if the server writes such files',
  ],
  [
    'config_save_available_bytes',
    'The disk space for that file. If the free space is too small, this includes the files that would be deleted to make room',
  ],
];

const snapshots: Field[] = [
  [
    'snapshot_write_delay_ms',
    'The total time for which writes waited for a snapshot, because [memory was near its limit](../operations/persistence.md#near-the-memory-limit)',
  ],
  ['snapshot_memory_cancellations', 'The number of snapshots that were cancelled at that limit'],
];

const backups: Field[] = [
  [
    'backup_health',
    '`ok` if backups are working, are recent and can be restored without a choice, and `err` if not. The value is `pending` until the first backup exists. It is `unknown` on a primary that delegates backups to a replica and cannot check those backups',
  ],
  ['backup_error', 'The reason why `backup_health` is `err`'],
  [
    'backup_role',
    '`active` if this server makes the backups. `delegated` if this server is a primary and one of its replicas makes the backups. `standby` if another server with the same `backup-name` makes the backups',
  ],
  ['backup_safe_time', 'Unix time of the newest data that can be restored; 0 if there is none'],
  [
    'backup_safe_age_seconds',
    'The age of the newest data that can be restored; -1 if unknown. If there is no backup yet, this field is the time since backups were enabled',
  ],
  [
    'backup_safe_age_limit_seconds',
    'Backups are stale when `backup_safe_age_seconds` exceeds this limit',
  ],
  ['backup_in_progress', '1 while a snapshot is being written or uploaded'],
  [
    'backup_last_status',
    '`ok` or `err`. The value is `err` if the last snapshot failed. It is also `err` if a snapshot is due on a replica that has lost the link to its primary',
  ],
  ['backup_last_time', 'Unix time at which the latest stored snapshot was started'],
  ['backup_last_time_sec', 'The time that it took to make the latest stored snapshot, in seconds'],
  ['backup_last_size', 'The size of the latest stored snapshot, in bytes'],
  [
    'backup_last_verify_status',
    'The result of the latest attempt to verify a snapshot by reading it back: `ok` or `err`. The value is `skipped` before the first attempt, and while verification is disabled or impossible',
  ],
  ['backup_last_verified_time', 'Unix time at which the latest verified snapshot was started'],
  ['backup_last_prune_status', '`err` if old backups could not be removed; otherwise `ok`'],
  ['backup_request_status', 'The result of the latest BGBACKUP: `none`, `pending`, `ok` or `err`'],
  [
    'backup_changes_status',
    'The state of the change log, which records the writes between snapshots: `off`, `waiting`, `ok` or `err`. It is `waiting` until there is a snapshot, and while another server makes the backups. It is `err` if uploads fail or the link to the primary is down',
  ],
  [
    'backup_changes_unsent_ms',
    '0 if the uploaded change log is up to date. Otherwise, the age of the newest data that can be restored. The log is out of date if, for example, changes are waiting for upload or the link to the primary is down',
  ],
  ['backup_changes_unsent_bytes', 'Bytes of the change log that are not yet uploaded'],
  [
    'backup_changes_kept_bytes',
    'Size of the buffer of recent changes. After a failure or failover, the server uses this buffer to upload the changes that the backup lacks',
  ],
];

const stats: Field[] = [
  [
    'cache_keys',
    'Keys that [`cache-prefixes`](../operations/running.md#eviction) marks as a cache',
  ],
  ['evicted_cache_keys', 'The part of `evicted_keys` that were such keys'],
  ['postponed_commands', 'Commands that waited because expensive commands had used up a slice'],
  ['waiting_clients', 'Clients whose command waits for the server, and not for other clients'],
  ['read_refusal', 'The error that reads get now, such as `CLUSTERDOWN` or `LOADING`, or `none`'],
  [
    'write_refusal',
    "The error that writes get now, such as `OOM` or `NOREPLICAS`, or `none`. A replica's `READONLY` is not reported",
  ],
  ['sliced_reads', 'Reads that continued in slices while other clients were served'],
  [
    'sliced_reads_forced',
    'Sliced reads that had to finish at once, for a change that could not wait',
  ],
  ['sync_reasons', `The number of resynchronizations for each reason: ${reasons}`],
  ['sync_writes_confirmed', 'Semi-synchronous writes that enough replicas acknowledged'],
  [
    'sync_writes_failed',
    'Semi-synchronous writes that got an `UNCONFIRMED` error because too few replicas acknowledged them',
  ],
  [
    'sync_writes_unconfirmed',
    'Semi-synchronous writes that got their normal reply although too few replicas acknowledged them, for example because of `repl-sync-on-timeout fallback`',
  ],
  [
    'lost_writes_commands',
    'Writes that this server discarded after a failover because the new primary did not have them. These lost writes are saved in a file called the ledger, which REPLICATION LEDGER shows',
  ],
  [
    'lost_writes_missing_bytes',
    'Bytes of lost writes that could not be recovered and are missing from the ledger',
  ],
  [
    'lost_writes_unsaved',
    'Lost writes that cannot be saved to the ledger, for example because of an I/O error. The server keeps its data and refuses a full sync until these writes are saved',
  ],
  [
    'kept_files_dropped',
    'Kept copies of data that were deleted from a full disk, or could not be written. `INFO kept` lists those that exist',
  ],
  [
    'primary_rollbacks',
    'Times that this server, as a replica, found that its primary had restarted with less data',
  ],
];

const replication: Field[] = [
  [
    'last_full_sync_reason',
    'Why the latest full sync was needed; one of the reasons in `sync_reasons`',
  ],
  ['last_full_sync_time', 'Unix time of the latest full sync'],
  [
    'former_replids',
    'Earlier replication IDs of this data set, as `ID:OFFSET` pairs. A former primary that rejoins as a replica uses these IDs to find out which of its writes the new primary never received',
  ],
  [
    'master_failover_error',
    'If the latest FAILOVER was aborted because of a problem with the chosen replica, such as a refused login: the cause',
  ],
  ['master_link_setback', 'On a replica: the error that has delayed or stopped replication'],
  ['master_link_retry_seconds', 'Seconds until the replica tries to sync again'],
  [
    'master_rollback',
    'On a replica that keeps data which its primary lost in a restart: `failover` while it waits for a failover, otherwise `refused`',
  ],
  [
    'master_repointed',
    'On a replica: `yes` if an operator or a failover has changed its primary, or that of a replica above it. Its own replicas then do not take missing writes for the result of a restart',
  ],
  [
    'startup_data_seconds',
    'On a primary: seconds since it loaded its data, or -1 if it has synced with another primary since. Replicas use it to tell a restart from a failover',
  ],
  [
    'startup_data_source',
    'What a primary loaded at start-up: nothing (`none`), files that it had written itself (`own`), or files from elsewhere, such as a restored snapshot (`other`)',
  ],
  [
    'startup_data_copy',
    "`no`, unless a primary's own files were copied without their times, so that they may be a restore. Then it is `complete` if a shutdown had left all writes in them, and otherwise `partial`",
  ],
  [
    'startup_data_position',
    'The replication ID and offset of the data that a primary loaded at start-up, and the offset of the last write in that data, as far as they are known',
  ],
  ['startup_data_empty', '`yes` if a primary loaded no keys and no functions, otherwise `no`'],
  [
    'startup_data_changed',
    '`yes` if a primary has acknowledged a write since its start-up, otherwise `no`',
  ],
  ['slave_stalled', '1 if the replica has stopped at a command that it cannot apply'],
  [
    'slave_priority_configured',
    'The configured `replica-priority`. It is reported only while the replica is unfit for promotion, for example because it has no data. During that time `slave_priority` is 0, so that Sentinels do not promote the replica',
  ],
  ['sync_writes_replicas', 'The value of `repl-sync-replicas`. It is omitted if the value is 0'],
  [
    'sync_writes_state',
    'The state of semi-synchronous writes on a primary. The value is `on` while replies wait for replicas, and `fallback` while the primary replicates asynchronously after a timeout',
  ],
  ['sync_writes_waiting_clients', 'Clients whose replies are waiting for replicas'],
  [
    'sync_writes_fenced_offset',
    'The replication offset that this replica had when it stopped acknowledging writes for a failover (see REPLICATION FENCE)',
  ],
];

export const ownFields: readonly Section[] = [
  { title: 'INFO server', introduction: '', fields: server },
  { title: 'INFO memory', introduction: '', fields: memory },
  {
    title: 'INFO persistence',
    introduction:
      'The `backup_` fields are present if [backups](../operations/backups.md) are enabled.',
    fields: [...snapshots, ...backups],
  },
  {
    title: 'INFO stats',
    introduction:
      'A [semi-synchronous write](../operations/replication.md#semi-synchronous-writes) is a write whose reply waits until replicas have acknowledged the write.',
    fields: stats,
  },
  {
    title: 'INFO replication',
    introduction: 'Except for `former_replids`, a field is present only while it applies.',
    fields: replication,
  },
  {
    title: 'INFO config',
    introduction:
      'This section compares the running server with its command line and the current contents of its files, for [`starling doctor`](../operations/doctor.md). It reads those files, so it appears only if you ask for it by name, and it has no metrics.',
    fields: config,
  },
  { title: 'INFO raft', introduction: '', fields: raftFields },
  {
    title: 'INFO raft of a shard',
    introduction:
      'A member of a [cluster of Raft groups](../operations/raft-cluster.md) adds these fields. Until its shard has joined, it reports only `shard_in_cluster`.',
    fields: shardFields,
  },
];

/**
 * Fields that have no metric of the same name: those of INFO config, and those whose value is
 * neither a number nor an `ok`/`err` status.
 */
export const textFields: readonly string[] = [
  ...raftTextFields,
  ...config.map(([name]) => name),
  'shard_id',
  'starling_version',
  'node_version',
  'read_refusal',
  'write_refusal',
  'backup_error',
  'backup_role',
  'sync_reasons',
  'last_full_sync_reason',
  'former_replids',
  'master_rollback',
  'startup_data_source',
  'startup_data_copy',
  'startup_data_position',
  'startup_data_changed',
  'startup_data_empty',
  'master_repointed',
  'master_failover_error',
  'master_link_setback',
  'sync_writes_state',
];

/** The meaning of the INFO fields that neither Redis nor Valkey has. */
import { reasonNames } from '../../src/replication/journal.ts';
import { code } from './markdown.ts';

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

const backups: Field[] = [
  [
    'backup_health',
    '`ok` if backups work and are recent, and `err` if not. `pending` until the first backup exists. `unknown` on a primary that leaves backups to a replica and cannot check them',
  ],
  ['backup_error', 'The reason why `backup_health` is `err`'],
  [
    'backup_role',
    '`active` if this server makes the backups, `delegated` on a primary that leaves them to a replica, and `standby` if another server makes them',
  ],
  ['backup_safe_time', 'Unix time of the newest data that can be restored; 0 if there is none'],
  [
    'backup_safe_age_seconds',
    'The age of the newest data that can be restored; -1 if unknown. If there is no backup yet, the time since backups were enabled',
  ],
  [
    'backup_safe_age_limit_seconds',
    'Backups are stale when `backup_safe_age_seconds` exceeds this limit',
  ],
  ['backup_in_progress', '1 while a snapshot is being written or uploaded'],
  [
    'backup_last_status',
    '`err` if the last snapshot failed, or if a snapshot is due and this server is a replica that has lost its primary; otherwise `ok`',
  ],
  ['backup_last_time', 'Unix time at which the latest stored snapshot was started'],
  ['backup_last_time_sec', 'The duration of the latest stored snapshot, in seconds'],
  ['backup_last_size', 'The size of the latest stored snapshot, in bytes'],
  [
    'backup_last_verify_status',
    '`ok` or `err` for the latest attempt to read a snapshot back; otherwise `skipped`',
  ],
  ['backup_last_verified_time', 'Unix time at which the latest verified snapshot was started'],
  ['backup_last_prune_status', '`err` if old backups could not be removed; otherwise `ok`'],
  ['backup_request_status', 'The result of the latest BGBACKUP: `none`, `pending`, `ok` or `err`'],
  [
    'backup_changes_status',
    'The state of the change log: `off`, `waiting`, `ok` or `err`. It is `waiting` until there is a snapshot, and while another server makes the backups. It is `err` if uploads fail or the link to the primary is down',
  ],
  [
    'backup_changes_unsent_ms',
    'The age of the newest restorable data if the change log is behind; otherwise 0. The log is behind if, for example, changes are waiting for upload or the link to the primary is down',
  ],
  ['backup_changes_unsent_bytes', 'Bytes of the change log that are not yet uploaded'],
  [
    'backup_changes_kept_bytes',
    'Size of the buffer of recent changes, which this server keeps in case the uploading server fails',
  ],
];

const stats: Field[] = [
  ['sync_reasons', `The number of resynchronizations for each reason: ${reasons}`],
  ['sync_writes_confirmed', 'Semi-synchronous writes that enough replicas acknowledged'],
  ['sync_writes_failed', 'Semi-synchronous writes that were answered with `UNCONFIRMED`'],
  [
    'sync_writes_unconfirmed',
    'Semi-synchronous writes that got their normal reply without being acknowledged, as in fallback mode',
  ],
  [
    'lost_writes_commands',
    'Writes that were discarded because the new primary did not have them. REPLICATION LEDGER lists them',
  ],
  [
    'lost_writes_missing_bytes',
    'Bytes of discarded writes that could not be recovered and are missing from the ledger',
  ],
  [
    'lost_writes_unsaved',
    'Lost writes that cannot be saved to the ledger, for example because the disk is full. The server keeps its data and refuses a full sync until they are saved',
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
    'Earlier replication IDs of this data set, as `ID:OFFSET` pairs. A former primary that rejoins as a replica uses them to find its lost writes',
  ],
  ['master_link_setback', 'On a replica: the error that has delayed or stopped replication'],
  [
    'master_link_retry_seconds',
    'Seconds until the replica tries to sync again; -1 if an operator has to intervene',
  ],
  ['slave_stalled', '1 if the replica has stopped at a command that it cannot apply'],
  [
    'slave_priority_configured',
    'The value of `replica-priority`. It is present only while the replica reports a `slave_priority` of 0 so that Sentinels do not promote it',
  ],
  ['sync_writes_replicas', 'The value of `repl-sync-replicas`, if it is not 0'],
  [
    'sync_writes_state',
    'On a primary with semi-synchronous writes: `on`, or `fallback` while replies do not wait for replicas',
  ],
  ['sync_writes_waiting_clients', 'Clients whose replies are waiting for replicas'],
  [
    'sync_writes_fenced_offset',
    'On a replica: its offset when a failover told it to stop acknowledging writes (REPLICATION FENCE)',
  ],
];

export const ownFields: readonly Section[] = [
  { title: 'INFO server', introduction: '', fields: server },
  {
    title: 'INFO persistence',
    introduction: 'These fields are present if [backups](../operations/backups.md) are enabled.',
    fields: backups,
  },
  { title: 'INFO stats', introduction: '', fields: stats },
  {
    title: 'INFO replication',
    introduction: 'Except for `former_replids`, a field is present only while it applies.',
    fields: replication,
  },
];

/** These are never a number or a status, so there is no metric of the same name. */
export const textFields: readonly string[] = [
  'starling_version',
  'node_version',
  'backup_error',
  'backup_role',
  'sync_reasons',
  'last_full_sync_reason',
  'former_replids',
  'master_link_setback',
  'sync_writes_state',
];

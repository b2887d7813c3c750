/** Runs the shipped alert rules through Prometheus's `promtool`, which STARLING_PROMTOOL names. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { sectionsOf } from '../../scripts/tidy/links.ts';
import { scratchDirectory } from '../system/program.ts';
import { blocksFor, docs } from './manual/blocks.ts';

const promtool = process.env.STARLING_PROMTOOL ?? '';
const rulesPath = join(import.meta.dirname, '../../docs/monitoring/alerts.yaml');

/** A constant, or promtool's notation for a series with one sample per minute. */
type Series = Readonly<Record<string, number | string>>;

const minutes = 60;
const rising = (step: number): string => `0+${step}x${minutes}`;
const buckets = (fast: number): Series => ({
  'starling_command_duration_seconds_bucket,le="0.01"': rising(fast),
  'starling_command_duration_seconds_bucket,le="1"': rising(100),
  'starling_command_duration_seconds_bucket,le="+Inf"': rising(100),
});

const linkUp = 'redis_master_link_up';
const replicasUp = 'redis_sentinel_master_ok_slaves';
const replicaLag = 'redis_connected_slave_lag_seconds';

const quorum = (message: string): string =>
  `redis_sentinel_master_ckquorum_status,message="${message}"`;
const member = (metric: string): string => `starling_raft_member_${metric},member="b:6379"`;
const elections = (reason: string): string => `starling_raft_elections_total,reason="${reason}"`;
const memberDown = { [member('up')]: 0, [member('in_sync')]: 0 };

const full = (policy: string, expiring: number): Series => ({
  redis_memory_used_bytes: 100,
  [`redis_instance_info,maxmemory_policy="${policy}"`]: 1,
  'redis_db_keys,db="db0"': 100,
  'redis_db_keys_expiring,db="db0"': expiring,
});
const resident = (rss: number, charged: number): Series => ({
  redis_memory_used_rss_bytes: rss,
  starling_memory_limit_used_bytes: charged,
  starling_memory_limit_bytes: 100,
  redis_memory_max_bytes: 80,
});

const healthy: Series = {
  up: 1,
  redis_up: 1,
  redis_cluster_state: 1,
  redis_cluster_slots_fail: 0,
  starling_lost_writes_commands: 0,
  starling_lost_writes_unsaved: 0,
  starling_kept_files_dropped: 0,
  starling_primary_rollbacks: 0,
  starling_sync_writes_unconfirmed: 3,
  [linkUp]: 1,
  [replicaLag]: 1,
  redis_replica_resyncs_full: 9,
  redis_memory_max_bytes: 100,
  redis_memory_used_bytes: 50,
  redis_mem_not_counted_for_eviction_bytes: 0,
  redis_evicted_keys_total: 9,
  redis_connected_clients: 5,
  redis_max_clients: 100,
  redis_rejected_connections_total: 9,
  ...buckets(100),
  starling_held_up_seconds_total: 9,
  redis_rdb_last_bgsave_status: 1,
  redis_aof_last_write_status: 1,
  starling_backup_safe_time: 1_800_000_000,
  starling_backup_safe_age_seconds: 60,
  starling_backup_safe_age_limit_seconds: 195,
  starling_backup_last_status: 1,
  starling_backup_changes_status: 1,
  starling_backup_last_verify_status: 1,
  starling_backup_last_prune_status: 1,
  redis_sentinel_tilt: 0,
  [replicasUp]: 1,
  [quorum('OK')]: 1,
  starling_raft_has_majority: 1,
  starling_raft_serving: 1,
  starling_raft_is_leader: 1,
  starling_raft_disk_status: 1,
  starling_raft_has_critical_zone: 0,
  starling_raft_log_backlog_bytes: 0,
  starling_raft_log_limit_bytes: 100,
  starling_shard_in_cluster: 1,
  starling_shard_unreachable_count: 0,
  starling_shard_slots_to_move: 0,
  starling_shard_slots_frozen: 0,
  starling_shard_moves_paused: 0,
  [member('up')]: 1,
  [member('in_sync')]: 1,
  [member('clock_skew_seconds')]: 0,
  [elections('timeout')]: 9,
  [elections('handover')]: 9,
};

/** The cases for a counter of events that can happen while the node is not scraped. */
const eventCases = (alert: string, counter: string): [string | undefined, number, Series][] => [
  [alert, 72, { [counter]: '0x70 1 1' }],
  // The node returns at a new address, after 90 minutes, and restarted with its earlier count.
  [alert, 12, { [counter]: '_x10 3x5' }],
  [alert, 95, { [counter]: '0 0 _x90 3x5' }],
  [alert, 70, { [counter]: 3, redis_uptime_in_seconds: 60 }],
  // An old event does not fire again after a gap in the scrapes.
  [undefined, 95, { [counter]: '3 3 _x90 3x5' }],
];

/**
 * Each case gives the one alert that must fire (or undefined for none), the minute at which it is
 * checked, and the metrics that differ from those of a healthy node.
 */
const cases: readonly (readonly [string | undefined, number, Series])[] = [
  [undefined, minutes, {}],
  ['NodeDown', 10, { up: '1 1 0x20', redis_up: '1 1' }],
  ['ClusterDown', 2, { redis_cluster_state: 0 }],
  ['ClusterSlotsFail', 2, { redis_cluster_slots_fail: 5 }],
  ...eventCases('WritesLost', 'starling_lost_writes_commands'),
  ...eventCases('PrimaryRolledBack', 'starling_primary_rollbacks'),
  ...eventCases('KeptDataDropped', 'starling_kept_files_dropped'),
  ['LostWritesUnsaved', 1, { starling_lost_writes_unsaved: 1 }],
  ['WritesUnconfirmed', 2, { starling_sync_writes_unconfirmed: rising(1) }],
  ['ReplicaWithoutPrimary', 2, { [linkUp]: 0 }],
  ['ReplicaBehind', 3, { [replicaLag]: 40 }],
  ['FullCopiesAgain', 10, { redis_replica_resyncs_full: rising(1) }],
  ['MemoryNearLimit', 11, { redis_memory_used_bytes: 95 }],
  [undefined, 11, { redis_memory_used_bytes: 95, redis_mem_not_counted_for_eviction_bytes: 30 }],
  ['MemoryNearLimit', 11, full('noeviction', 100)],
  ['MemoryNearLimit', 11, full('volatile-lru', 1)],
  [undefined, 11, full('volatile-lru', 80)],
  [undefined, 11, full('allkeys-lru', 0)],
  [undefined, 11, { ...full('noeviction', 0), starling_cache_keys: 5 }],
  [undefined, 11, { redis_memory_max_bytes: 0 }],
  [
    'MemoryNearLimit',
    11,
    { redis_memory_max_bytes: 0, starling_maxmemory_automatic: 100, redis_memory_used_bytes: 95 },
  ],
  ['RssNearLimit', 3, resident(97, 95)],
  // RSS includes the pages of the executable, which the kernel can drop.
  [undefined, 3, resident(97, 80)],
  [undefined, 3, resident(88, 88)],
  ['SnapshotCancelled', 2, { starling_snapshot_memory_cancellations: rising(1) }],
  ['KeysEvicted', 12, { redis_evicted_keys_total: rising(1) }],
  ['ClientsNearLimit', 6, { redis_connected_clients: 95 }],
  ['ClientsRefused', 2, { redis_rejected_connections_total: rising(1) }],
  ['SlowCommands', 12, buckets(90)],
  ['HeldUp', 6, { starling_held_up_seconds_total: rising(2) }],
  ['SaveFailed', 1, { redis_rdb_last_bgsave_status: 0 }],
  ['LogNotWritten', 1, { redis_aof_last_write_status: 0 }],
  ['AofRewriteFailed', 6, { redis_aof_last_bgrewrite_status: 0, redis_aof_enabled: 1 }],
  [undefined, 6, { redis_aof_last_bgrewrite_status: 0, redis_aof_enabled: 0 }],
  ['BackupStale', 10, { starling_backup_safe_age_seconds: rising(60) }],
  [undefined, 8, { starling_backup_safe_age_seconds: rising(60) }],
  ['BackupMissing', 31, { starling_backup_safe_time: 0 }],
  // A primary whose replica stores the backups under another name.
  [
    undefined,
    60,
    {
      starling_backup_safe_time: 0,
      starling_backup_safe_age_seconds: -1,
      starling_backup_safe_age_limit_seconds: -1,
    },
  ],
  ['BackupFailed', 16, { starling_backup_last_status: 0 }],
  ['BackupChangesFailing', 3, { starling_backup_changes_status: 0 }],
  [undefined, 3, { starling_backup_changes_status: '1 1 0 0 1' }],
  ['BackupNotVerified', 16, { starling_backup_last_verify_status: 0 }],
  ['BackupNotPruned', 361, { starling_backup_last_prune_status: 0 }],
  ['SentinelInTilt', 2, { redis_sentinel_tilt: 1 }],
  [
    'SentinelNoQuorum',
    2,
    { [quorum('OK')]: '1 stale', [quorum('2')]: '_ 0 stale', [quorum('1')]: '_ _ 0' },
  ],
  ['SentinelNoReplica', 6, { [replicasUp]: 0 }],
  ['RaftMajorityLost', 2, { starling_raft_has_majority: 0, starling_raft_serving: 0 }],
  ['RaftNoLeader', 2, { starling_raft_serving: 0 }],
  [undefined, 2, { starling_raft_serving: '1 1 0' }],
  ['RaftMemberDown', 6, memberDown],
  [undefined, 6, { ...memberDown, starling_raft_is_leader: 0 }],
  ['RaftMemberBehind', 6, { [member('in_sync')]: 0 }],
  ['RaftClockSkew', 6, { [member('clock_skew_seconds')]: -5 }],
  ['RaftFrequentElections', 10, { [elections('timeout')]: rising(1) }],
  [undefined, 10, { [elections('handover')]: rising(1) }],
  ['RaftDataDiffers', 6, { starling_raft_data_differs: 1 }],
  ...eventCases('RaftDifferenceFound', 'starling_raft_differences'),
  [
    'RaftSnapshotLate',
    2,
    { starling_raft_log_backlog_bytes: 70, starling_raft_log_limit_bytes: 100 },
  ],
  [undefined, 2, { starling_raft_log_backlog_bytes: 55, starling_raft_log_limit_bytes: 100 }],
  ['RaftMemoryNearBound', 1, { redis_memory_max_bytes: 9e9, starling_memory_limit_bytes: 1e10 }],
  [undefined, 1, { redis_memory_max_bytes: 8e9, starling_memory_limit_bytes: 1e10 }],
  [undefined, 1, { redis_memory_max_bytes: 0, starling_memory_limit_bytes: 1e10 }],
  ['RaftZoneCritical', 16, { starling_raft_has_critical_zone: 1 }],
  ['RaftDiskFailing', 1, { starling_raft_disk_status: 0 }],
  ['ShardMoveStuck', 6, { starling_shard_slots_to_move: 100 }],
  [undefined, 20, { starling_shard_slots_to_move: '100-1x20' }],
  [undefined, 20, { starling_shard_slots_to_move: 100, starling_shard_moves_paused: 1 }],
  ['ShardSlotsFrozen', 2, { starling_shard_slots_frozen: 1024 }],
  [undefined, 2, { starling_shard_slots_frozen: '0 0 1024' }],
  ['ShardUnreachable', 2, { starling_shard_unreachable_count: 1 }],
];

function promtoolCase([alert, atMinute, changes]: (typeof cases)[number]): object {
  const series = Object.entries({ ...healthy, ...changes }).map(([key, value]) => {
    const [name, ...labels] = key.split(',');
    return {
      series: `${name}{${['instance="a"', 'job="starling"', ...labels].join(',')}}`,
      values: typeof value === 'number' ? `${value}+0x${atMinute}` : value,
    };
  });
  const firing = {
    expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})',
    eval_time: `${atMinute}m`,
    exp_samples: alert ? [{ labels: `{alertname="${alert}",instance="a"}`, value: 1 }] : [],
  };
  return { interval: '1m', input_series: series, promql_expr_test: [firing] };
}

type Rules = { groups: { rules: { alert?: string; annotations?: { runbook?: string } }[] }[] };
const { groups }: Rules = parse(readFileSync(rulesPath, 'utf8'));
const alerts = groups.flatMap(({ rules }) => rules).filter(({ alert }) => alert !== undefined);

test('each alert links to a runbook, or to a section of the manual', () => {
  for (const { alert, annotations } of alerts) {
    const [page, section] = annotations?.runbook?.split('#') ?? assert.fail(`${alert} has no link`);
    const sections = sectionsOf(readFileSync(new URL(`../${page}`, docs), 'utf8'));
    assert.ok(sections.has(section ?? 'steps'), `${alert} links to no procedure`);
  }
});

test('each shipped alert has a case', () => {
  const shipped = alerts.map(({ alert }) => alert);
  assert.deepEqual(new Set(cases.flatMap(([alert]) => alert ?? [])), new Set(shipped));
});

const skip = promtool === '' && 'STARLING_PROMTOOL is not set';

test('each alert fires for its fault, and none for a healthy node', { skip }, (t) => {
  const path = join(scratchDirectory(t), 'alerts.test.yaml');
  writeFileSync(path, stringify({ rule_files: [rulesPath], tests: cases.map(promtoolCase) }));
  const { status, stderr, stdout } = spawnSync(promtool, ['test', 'rules', path]);
  assert.equal(status, 0, `${stdout}${stderr}`);
});

test('Prometheus accepts the configuration in the manual', { skip }, (t) => {
  const directory = scratchDirectory(t);
  const path = join(directory, 'prometheus.yaml');
  writeFileSync(path, blocksFor('test/compat/alerts.test.ts', 'operations/monitoring.md')[0]);
  copyFileSync(rulesPath, join(directory, 'alerts.yaml'));
  const { status, stderr, stdout } = spawnSync(promtool, ['check', 'config', path]);
  assert.equal(status, 0, `${stdout}${stderr}`);
  assert.match(String(stdout), /1 rule files found/);
});

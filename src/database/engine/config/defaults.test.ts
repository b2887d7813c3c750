/**
 * The defaults of Redis 7.2.6, recorded from a real server without a configuration file. Each line
 * has one directive. The lists cover the reply to `CONFIG GET *` (except `dir`) and the hidden
 * directives.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redisVersion } from '../version.ts';
import { Config } from './config.ts';
import type { DirectiveRow } from './directive.ts';
import { directives } from './directives/table.ts';

const shown = `
acl-pubsub-default resetchannels
aclfile
acllog-max-len 128
active-defrag-cycle-max 25
active-defrag-cycle-min 1
active-defrag-ignore-bytes 104857600
active-defrag-max-scan-fields 1000
active-defrag-threshold-lower 10
active-defrag-threshold-upper 100
active-expire-effort 1
activedefrag no
activerehashing yes
always-show-logo no
aof-load-truncated yes
aof-rewrite-incremental-fsync yes
aof-timestamp-enabled no
aof-use-rdb-preamble yes
aof_rewrite_cpulist
appenddirname appendonlydir
appendfilename appendonly.aof
appendfsync everysec
appendonly no
auto-aof-rewrite-min-size 67108864
auto-aof-rewrite-percentage 100
bgsave_cpulist
bind * -::*
bind-source-addr
bio_cpulist
busy-reply-threshold 5000
client-output-buffer-limit normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60
client-query-buffer-limit 1073741824
cluster-allow-pubsubshard-when-down yes
cluster-allow-reads-when-down no
cluster-allow-replica-migration yes
cluster-announce-bus-port 0
cluster-announce-hostname
cluster-announce-human-nodename
cluster-announce-ip
cluster-announce-port 0
cluster-announce-tls-port 0
cluster-config-file nodes.conf
cluster-enabled no
cluster-link-sendbuf-limit 0
cluster-migration-barrier 1
cluster-node-timeout 15000
cluster-port 0
cluster-preferred-endpoint-type ip
cluster-replica-no-failover no
cluster-replica-validity-factor 10
cluster-require-full-coverage yes
cluster-slave-no-failover no
cluster-slave-validity-factor 10
crash-log-enabled yes
crash-memcheck-enabled yes
daemonize no
databases 16
dbfilename dump.rdb
disable-thp yes
dynamic-hz yes
enable-debug-command no
enable-module-command no
enable-protected-configs no
hash-max-listpack-entries 512
hash-max-listpack-value 64
hash-max-ziplist-entries 512
hash-max-ziplist-value 64
hll-sparse-max-bytes 3000
hz 10
ignore-warnings
io-threads 1
io-threads-do-reads no
jemalloc-bg-thread yes
latency-monitor-threshold 0
latency-tracking yes
latency-tracking-info-percentiles 50 99 99.9
lazyfree-lazy-eviction no
lazyfree-lazy-expire no
lazyfree-lazy-server-del no
lazyfree-lazy-user-del no
lazyfree-lazy-user-flush no
lfu-decay-time 1
lfu-log-factor 10
list-compress-depth 0
list-max-listpack-size -2
list-max-ziplist-size -2
locale-collate
logfile
loglevel notice
lua-time-limit 5000
masterauth
masteruser
maxclients 10000
maxmemory 0
maxmemory-clients 0
maxmemory-eviction-tenacity 10
maxmemory-policy noeviction
maxmemory-samples 5
min-replicas-max-lag 10
min-replicas-to-write 0
min-slaves-max-lag 10
min-slaves-to-write 0
no-appendfsync-on-rewrite no
notify-keyspace-events
oom-score-adj no
oom-score-adj-values 0 200 800
pidfile
port 6379
proc-title-template {title} {listen-addr} {server-mode}
propagation-error-behavior stop
protected-mode yes
proto-max-bulk-len 536870912
rdb-del-sync-files no
rdb-save-incremental-fsync yes
rdbchecksum yes
rdbcompression yes
repl-backlog-size 1048576
repl-backlog-ttl 3600
repl-disable-tcp-nodelay no
repl-diskless-load disabled
repl-diskless-sync yes
repl-diskless-sync-delay 5
repl-diskless-sync-max-replicas 0
repl-ping-replica-period 10
repl-ping-slave-period 10
repl-timeout 60
replica-announce-ip
replica-announce-port 0
replica-announced yes
replica-ignore-disk-write-errors no
replica-ignore-maxmemory yes
replica-lazy-flush no
replica-priority 100
replica-read-only yes
replica-serve-stale-data yes
replicaof
requirepass
sanitize-dump-payload no
save 3600 1 300 100 60 10000
server_cpulist
set-max-intset-entries 512
set-max-listpack-entries 128
set-max-listpack-value 64
set-proc-title yes
shutdown-on-sigint default
shutdown-on-sigterm default
shutdown-timeout 10
slave-announce-ip
slave-announce-port 0
slave-ignore-maxmemory yes
slave-lazy-flush no
slave-priority 100
slave-read-only yes
slave-serve-stale-data yes
slaveof
slowlog-log-slower-than 10000
slowlog-max-len 128
socket-mark-id 0
stop-writes-on-bgsave-error yes
stream-node-max-bytes 4096
stream-node-max-entries 100
supervised no
syslog-enabled no
syslog-facility local0
syslog-ident redis
tcp-backlog 511
tcp-keepalive 300
timeout 0
tls-auth-clients yes
tls-ca-cert-dir
tls-ca-cert-file
tls-cert-file
tls-ciphers
tls-ciphersuites
tls-client-cert-file
tls-client-key-file
tls-client-key-file-pass
tls-cluster no
tls-dh-params-file
tls-key-file
tls-key-file-pass
tls-port 0
tls-prefer-server-ciphers no
tls-protocols
tls-replication no
tls-session-cache-size 20480
tls-session-cache-timeout 300
tls-session-caching yes
tracking-table-max-keys 1000000
unixsocket
unixsocketperm 0
zset-max-listpack-entries 128
zset-max-listpack-value 64
zset-max-ziplist-entries 128
zset-max-ziplist-value 64
`;

const hidden = `
aof-disable-auto-gc no
cluster-ping-interval 0
key-load-delay 0
scheduler-slice-elements 0
loading-process-events-interval-bytes 2097152
rdb-key-save-delay 0
rdb-version 11
use-exit-on-panic no
watchdog-period 0
`;

/** Directives of Valkey 8. Some have different defaults there. */
const valkey = `
availability-zone
cluster-announce-client-ipv4
cluster-announce-client-ipv6
cluster-blacklist-ttl 60
cluster-databases 1
cluster-slot-stats-enabled no
commandlog-large-reply-max-len 128
commandlog-large-request-max-len 128
commandlog-reply-larger-than 1048576
commandlog-request-larger-than 1048576
debug-context
dual-channel-replication-enabled no
enable-debug-assert no
events-per-io-thread 2
extended-redis-compatibility no
hide-user-data-from-log no
max-new-connections-per-cycle 10
max-new-tls-connections-per-cycle 1
prefetch-batch-max-size 16
active-defrag-cycle-us 500
cluster-announce-client-port 0
cluster-announce-client-tls-port 0
cluster-compatibility-sample-ratio 0
cluster-config-save-behavior sync
cluster-manual-failover-timeout 5000
cluster-slot-migration-log-max-len 1000
hash-seed
import-mode no
log-format legacy
log-timestamp-format legacy
mptcp no
rdb-version-check strict
repl-mptcp no
replica-full-sync-buffer-limit 0
slot-migration-max-failover-repl-bytes 0
tls-auth-clients-user off
tls-auto-reload-interval 0
unixsocketgroup
`;

/** Directives of Redis 8.8 and Valkey 9.1. */
const redis8 = `
array-slice-size 4096
array-sparse-kmax 10
array-sparse-kmin 5
aof-load-corrupt-tail-max-size 0
cluster-message-gossip-perc 10
cluster-slot-migration-handoff-max-lag-bytes 1048576
cluster-slot-migration-max-archived-tasks 32
cluster-slot-migration-sync-buffer-drain-timeout 60000
cluster-slot-migration-write-pause-timeout 10000
io-threads-always-active no
key-memory-histograms no
lazyexpire-nested-arbitrary-keys yes
lookahead 16
lua-enable-deprecated-api yes
min-io-threads-avoid-copy-reply 7
min-string-size-avoid-copy-reply 16384
min-string-size-avoid-copy-reply-threaded 65536
repl-rdb-channel no
slowlog-entry-max-argc 32
slowlog-entry-max-string-len 128
vset-force-single-threaded-execution yes
stream-idmp-duration 100
stream-idmp-maxsize 100
`;

/**
 * Directives of the modules. Two search directives have other defaults than in Redis, so that a
 * query never returns a partial result silently.
 */
const modules = `
bf-error-rate 0.01
bf-expansion-factor 2
bf-initial-size 100
cf-bucket-size 2
cf-expansion-factor 1
cf-initial-size 1024
cf-max-expansions 32
cf-max-iterations 20
ts-chunk-size-bytes 4096
ts-compaction-policy
ts-duplicate-policy block
ts-encoding compressed
ts-ignore-max-time-diff 0
ts-ignore-max-val-diff 0.000000
ts-libmr-protocol INTERNAL
ts-num-threads 3
ts-retention-policy 0
search-bm25std-tanh-factor 4
search-cursor-max-idle 300000
search-default-dialect 1
search-default-scorer BM25STD
search-fork-gc-clean-threshold 100
search-fork-gc-run-interval 30
search-index-cursor-limit 128
search-max-aggregate-groups 1000000
search-max-aggregate-results 2147483648
search-max-prefix-expansions 10000
search-max-search-results 1000000
search-min-phonetic-term-len 3
search-min-prefix 2
search-min-stem-len 4
search-multi-text-slop 100
search-on-timeout fail
search-timeout 500
`;

const searchHidden = `
search-bg-index-sleep-gap 100
search-enable-unstable-features no
search-fork-gc-retry-interval 5
search-gc-scan-size 100
search-indexer-yield-every-ops 1000
search-io-threads 1
search-max-doctablesize 1000000
search-min-operation-workers 0
search-no-gc no
search-no-mem-pools no
search-partial-indexed-docs no
search-raw-docid-encoding no
search-threads 0
search-tiered-hnsw-buffer-limit 1024
search-union-iterator-heap 20
search-vss-max-resize 0
search-workers 0
`;

/** Starling's own directives that apply to a single start-up. */
const ownHidden = [
  'huge-pages yes',
  'cache-prefixes',
  'cluster-join',
  'raft-members',
  'raft-clone',
  'raft-sentinel-port 0',
  'restore-from',
  'restore-identity',
  'restore-if-empty no',
  'restore-to',
];

/** Directives of Redis 8.10, Redis 8.12 and Valkey 9.2. */
const newest = `
backup-sealed-ttl 0
backupdirname backupdir
bitmap-default-roaring no
cluster-bus-port-protected-mode no
cluster-replica-priority 0
forkless-infrastructure-enabled no
forkless-policy require-fork
hash-max-template-entries 0
hash-min-template-entries 0
hash-rdb-load-max-template-entries 0
hash-rdb-load-min-template-entries 0
hash-rdb-load-template-disassembly-threshold 0
hotkeys-top-k 0
hotkeys-sampling-percentage 1
hotkeys-window-seconds 1
off-cpu-tracking yes
config-rewrite-source-aware no
io-threads-client-types all
json-auto-create-deep-paths
json-legacy-rdb-depth-limit
maxclients-reserved 0
maxmemory-scripts 0
preload-file
priority-preemptive-poll-interval-us 0
priority-subnets
repl-compression no
repl-compression-max-latency 100
repl-throttling-enabled no
stream-stats no
tls-alt-cert-file
tls-alt-key-file
tls-alt-key-file-pass
tls-expected-peer-name
tls-groups
`;

const hiddenLines = [
  ...newest.trim().split('\n'),
  'previous-data-copies 3',
  'rdb-expansion-limit 1073741824',
  'restart-image-min-size 33554432',
  'rdb-listpack-backlen auto',
  ...hidden.trim().split('\n'),
  ...valkey.trim().split('\n'),
  ...redis8.trim().split('\n'),
  'network-backend io_uring',
  ...searchHidden.trim().split('\n'),
  ...ownHidden,
].sort();

function newConfig(): Config {
  return new Config({ directory: '/', changeDirectory: (path) => ({ path }), log: () => {} });
}

/** Directives that Redis does not have. */
const own = `
backup-by replica
backup-changes-every 5
backup-changes-keep-days 7
backup-keep-daily 30
backup-keep-hourly 24
backup-keep-monthly 12
backup-keep-weekly 0
backup-name
backup-recipients
backup-s3-access-key
backup-s3-addressing-style auto
backup-s3-encryption
backup-s3-endpoint
backup-s3-path-style no
backup-s3-region
backup-s3-role-from
backup-s3-secret-key
backup-s3-session-token
backup-s3-storage-class
backup-schedule 1h
backup-take-over no
backup-to
backup-verify-every 1
http-bind 127.0.0.1
http-console no
http-names
http-port 0
http-rest-max-request-size 10485760
http-rest-origins
http-rest-readonly-tokens
http-rest-tokens
http-tls no
io-threads-by-load no
cluster-announce-views
cluster-move-rate 134217728
raft-election-timeout 600
raft-group-name mymaster
raft-log-size 67108864
raft-priority 100
raft-stale-reads no
raft-tls auto
raft-wait-timeout 5000
repl-spill auto
repl-spill-max-size 4294967296
repl-sync-on-timeout error
repl-sync-replicas 0
repl-sync-timeout-ms 10000
replica-on-rollback auto
reported-redis-version ${redisVersion}
restart-image yes
scheduler-slice-us 1000
snapshot-write-pacing yes
warm-up yes
`;

function linesOf(pairs: readonly (readonly [string, string])[]): string[] {
  return pairs.map(([name, value]) => `${name} ${value}`.trimEnd()).sort();
}

/**
 * The default of `propagation-error-behavior` differs, because Redis's default, `ignore`, lets data
 * diverge silently.
 */
test('every directive has the name and the default of Redis 7.2, or is one of ours', () => {
  const answered = newConfig().get(['*']);
  const withoutDir = answered.filter(([name]) => name !== 'dir');
  const expected = [...shown.trim().split('\n'), ...own.trim().split('\n')];
  expected.push(...modules.trim().split('\n'));
  assert.deepEqual(linesOf(withoutDir), expected.sort());
});

test("Starling's own directives are settable, because tools set all that they do not know", () => {
  const rows: Record<string, DirectiveRow> = directives;
  for (const line of own.trim().split('\n')) {
    assert.ok(!rows[line.split(' ', 1)[0]].flags?.includes('immutable'), line);
  }
});

test('a hidden directive matches only its exact name', () => {
  const names = hiddenLines.map((line) => line.split(' ', 1)[0]);
  assert.deepEqual(linesOf(newConfig().get(names)), hiddenLines);
  const globs = names.map((name) => `${name}*`);
  assert.deepEqual(newConfig().get(globs), []);
});

test('every hidden directive is in the list above', () => {
  const rows = Object.entries<DirectiveRow>(directives);
  const found = rows.filter(([, row]) => row.flags?.includes('hidden') === true);
  assert.equal(found.length, hiddenLines.length);
});

test('Valkey directive names are aliases of the Redis directives', () => {
  const config = newConfig();
  const caller = { isLocal: true, isLoading: false };
  const names = [
    ['primaryauth', 'masterauth'],
    ['primaryuser', 'masteruser'],
  ] as const;
  for (const [name, known] of names) {
    assert.equal(config.set([[name, 'secret']], caller), undefined);
    assert.deepEqual(config.get([known, name.toUpperCase()]), [
      [known, 'secret'],
      [name.toUpperCase(), 'secret'],
    ]);
    assert.ok(config.isSensitive(name));
  }
  const lists = ['server-cpulist', 'bio-cpulist', 'aof-rewrite-cpulist', 'bgsave-cpulist'];
  assert.deepEqual(
    config.get(lists),
    lists.map((name) => [name, '']),
  );
  assert.deepEqual(config.get(['primary*', '*-cpulist']), []);
});

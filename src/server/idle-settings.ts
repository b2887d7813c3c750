/**
 * Settings that are accepted and stored but have no effect in this version. A warning is logged
 * once for each such setting that is used.
 *
 * Each entry of `rows` stands for one feature. The entry's key is a directive, and its value lists
 * any other directives of the feature. `npm run tidy` reports an entry as obsolete once other code
 * reads the directive that is used as the key. Reading one of the other directives does not make
 * the entry obsolete.
 */
import { Config } from '../database/engine/config/config.ts';
import type { DirectiveName } from '../database/engine/config/directives/table.ts';
import type { LogLines } from './log-lines.ts';

type Rows = Readonly<Partial<Record<DirectiveName, readonly DirectiveName[]>>>;

const rows: Rows = {
  'tls-session-cache-size': [],
  'repl-disable-tcp-nodelay': [],
  'replica-ignore-disk-write-errors': [],
  'socket-mark-id': [],
  'crash-memcheck-enabled': [],
  'disable-thp': [],
  'ignore-warnings': [],
  'jemalloc-bg-thread': [],
  'syslog-facility': [],
  'syslog-ident': [],
  'use-exit-on-panic': [],
  activerehashing: [],
  'io-threads-do-reads': [],
  server_cpulist: [],
  bio_cpulist: [],
  aof_rewrite_cpulist: [],
  bgsave_cpulist: [],
  'watchdog-period': [],
  'search-bg-index-sleep-gap': [],
  'search-enable-unstable-features': [],
  'search-indexer-yield-every-ops': [],
  'search-io-threads': [],
  'search-min-operation-workers': [],
  'search-no-mem-pools': ['search-no-gc', 'search-gc-scan-size', 'search-fork-gc-retry-interval'],
  'search-partial-indexed-docs': [],
  'search-raw-docid-encoding': ['search-max-doctablesize', 'search-union-iterator-heap'],
  'search-threads': ['search-workers'],
  'search-tiered-hnsw-buffer-limit': [],
  'search-vss-max-resize': [],
  'cluster-announce-client-ipv4': [],
  'cluster-announce-client-ipv6': [],
  'cluster-blacklist-ttl': [],
  'debug-context': [],
  'dual-channel-replication-enabled': [],
  'enable-debug-assert': [],
  'events-per-io-thread': [],
  'extended-redis-compatibility': [],
  'max-new-connections-per-cycle': [],
  'max-new-tls-connections-per-cycle': [],
  'prefetch-batch-max-size': [],
  'cluster-announce-client-port': [],
  'cluster-announce-client-tls-port': [],
  'cluster-compatibility-sample-ratio': [],
  'cluster-config-save-behavior': [],
  'cluster-slot-migration-log-max-len': [],
  'hash-seed': [],
  'log-format': [],
  'log-timestamp-format': [],
  mptcp: [],
  'repl-mptcp': [],
  'slot-migration-max-failover-repl-bytes': [],
  'ts-libmr-protocol': ['ts-num-threads'],
  unixsocketgroup: [],
  'array-slice-size': [],
  'array-sparse-kmax': [],
  'array-sparse-kmin': [],
  'cluster-message-gossip-perc': [],
  'cluster-slot-migration-handoff-max-lag-bytes': [],
  'cluster-slot-migration-max-archived-tasks': [],
  'cluster-slot-migration-sync-buffer-drain-timeout': [],
  'cluster-slot-migration-write-pause-timeout': [],
  'io-threads-always-active': [],
  'key-memory-histograms': [],
  'lazyexpire-nested-arbitrary-keys': [],
  lookahead: [],
  'min-io-threads-avoid-copy-reply': [],
  'min-string-size-avoid-copy-reply': [],
  'min-string-size-avoid-copy-reply-threaded': [],
  'repl-rdb-channel': [],
  'vset-force-single-threaded-execution': [],
  backupdirname: [],
  'backup-sealed-ttl': [],
  'bitmap-default-roaring': [],
  'cluster-replica-priority': [],
  'config-rewrite-source-aware': [],
  'forkless-infrastructure-enabled': [],
  'forkless-policy': [],
  'hash-max-template-entries': [],
  'hash-min-template-entries': [],
  'hash-rdb-load-max-template-entries': [],
  'hash-rdb-load-min-template-entries': [],
  'hash-rdb-load-template-disassembly-threshold': [],
  'hotkeys-sampling-percentage': [],
  'hotkeys-top-k': [],
  'hotkeys-window-seconds': [],
  'io-threads-client-types': [],
  'json-legacy-rdb-depth-limit': [],
  'maxclients-reserved': [],
  'maxmemory-scripts': [],
  'off-cpu-tracking': [],
  'preload-file': [],
  'priority-preemptive-poll-interval-us': [],
  'priority-subnets': [],
  'repl-compression': [],
  'repl-compression-max-latency': [],
  'repl-throttling-enabled': [],
  'stream-stats': [],
  'tls-alt-cert-file': [],
  'tls-alt-key-file': ['tls-alt-key-file-pass'],
  'tls-expected-peer-name': [],
  'tls-groups': [],
};

export const idle = Object.entries(rows).flat(2) as readonly DirectiveName[];

/**
 * Warns about each ignored setting that differs from its default, both immediately and when the
 * settings change later. One that the configuration sets to its default gets only a notice, because
 * Redis's example file has many of them.
 */
export function warnOfIgnoredSettings(config: Config, log: LogLines): void {
  const isUsual = (name: DirectiveName): boolean =>
    !config.isTouched(name) || config.textOf(name) === defaultTexts().get(name);
  const told = new Set<DirectiveName>();
  const harmless = idle.filter((name) => config.isConfigured(name) && isUsual(name));
  if (harmless.length > 0) {
    log.write('notice', `These settings have no effect in this version: ${harmless.join(', ')}`);
  }
  config.watch(idle, () => {
    const names = idle.filter((name) => !told.has(name) && !isUsual(name));
    if (names.length === 0) return;
    for (const name of names) told.add(name);
    log.write('warning', `These settings have no effect in this version: ${names.join(', ')}`);
  });
}

let defaults: ReadonlyMap<DirectiveName, string> | undefined;

/** Returns the default values. They are cached because tests start many servers per process. */
function defaultTexts(): ReadonlyMap<DirectiveName, string> {
  if (defaults !== undefined) return defaults;
  const untouched = new Config({
    directory: '/',
    changeDirectory: (path) => ({ path }),
    log: () => {},
  });
  defaults = new Map(idle.map((name) => [name, untouched.textOf(name)]));
  return defaults;
}

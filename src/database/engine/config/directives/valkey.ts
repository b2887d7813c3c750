/**
 * Directives that Valkey 9 or Redis 8 has and Redis 7.2 lacks. They are accepted so that the
 * configuration files of those servers load. CONFIG GET returns them only by their exact names, and
 * most have no effect (`server/idle-settings.ts`). The defaults describe Starling's behaviour and
 * can differ from Valkey's.
 */
import { type DirectiveTable, int64Max } from '../directive.ts';

const off = { kind: 'bool', default: false, flags: ['hidden'] } as const;
const noText = { kind: 'text', default: '', emptyIsUnset: true, flags: ['hidden'] } as const;
const perCycle = { kind: 'integer', min: 1, max: 1000, flags: ['hidden'] } as const;

const count = { kind: 'integer', flags: ['hidden'] } as const;
const port = { ...count, default: 0, max: 65_535 } as const;

const logLength = { kind: 'integer', default: 128, max: int64Max, flags: ['hidden'] } as const;
const logBytes = { ...logLength, default: 1_048_576, min: -1 } as const;

export const valkeyDirectives = {
  'active-defrag-cycle-us': { ...count, default: 500, max: 100_000 },
  /** Shown by INFO and HELLO, for clients that prefer a replica nearby. */
  'availability-zone': noText,
  'aof-load-corrupt-tail-max-size': { ...count, default: 0, max: int64Max },
  'cluster-announce-client-ipv4': noText,
  'cluster-announce-client-ipv6': noText,
  'cluster-announce-client-port': port,
  'cluster-announce-client-tls-port': port,
  'cluster-blacklist-ttl': { kind: 'integer', default: 60, max: int64Max, flags: ['hidden'] },
  'cluster-compatibility-sample-ratio': { ...count, default: 0, max: 100 },
  'cluster-config-save-behavior': {
    kind: 'enum',
    default: 'sync',
    choices: ['sync', 'best-effort'],
    flags: ['hidden'],
  },
  'cluster-manual-failover-timeout': { ...count, default: 5000, min: 1 },
  'cluster-message-gossip-perc': { ...count, default: 10, min: 1, max: 100 },
  'cluster-slot-migration-handoff-max-lag-bytes': {
    ...count,
    default: 1_048_576,
    max: int64Max,
    unit: 'memory',
  },
  'cluster-slot-migration-log-max-len': { ...count, default: 1000 },
  'cluster-slot-migration-max-archived-tasks': { ...count, default: 32, min: 1 },
  'cluster-slot-migration-sync-buffer-drain-timeout': { ...count, default: 60_000, max: int64Max },
  'cluster-slot-migration-write-pause-timeout': { ...count, default: 10_000, max: int64Max },
  'cluster-slot-stats-enabled': {
    kind: 'flags',
    none: 'no',
    choices: ['yes', 'cpu', 'net', 'mem'],
    flags: ['hidden', 'multi'],
  },
  'commandlog-large-reply-max-len': logLength,
  'commandlog-large-request-max-len': logLength,
  'commandlog-reply-larger-than': logBytes,
  'commandlog-request-larger-than': logBytes,
  'debug-context': noText,
  'dual-channel-replication-enabled': off,
  'enable-debug-assert': { kind: 'bool', default: false, flags: ['hidden', 'immutable'] },
  'events-per-io-thread': { kind: 'integer', default: 2, flags: ['hidden'] },
  'extended-redis-compatibility': off,
  'hash-seed': { ...noText, flags: ['hidden', 'immutable'] },
  'hide-user-data-from-log': off,
  'import-mode': off,
  'io-threads-always-active': off,
  'key-memory-histograms': off,
  'lazyexpire-nested-arbitrary-keys': { ...off, default: true },
  'log-format': {
    kind: 'enum',
    default: 'legacy',
    choices: ['legacy', 'logfmt', 'json'],
    flags: ['hidden'],
  },
  'log-timestamp-format': {
    kind: 'enum',
    default: 'legacy',
    choices: ['legacy', 'iso8601', 'milliseconds'],
    flags: ['hidden'],
  },
  lookahead: { ...count, default: 16, min: 1 },
  /** Provides `getfenv`, `setfenv` and `newproxy`. On by default, as in earlier releases. */
  'lua-enable-deprecated-api': {
    kind: 'bool',
    default: true,
    valkeyName: 'lua-enable-insecure-api',
    flags: ['hidden', 'immutable'],
  },
  'max-new-connections-per-cycle': { ...perCycle, default: 10 },
  'max-new-tls-connections-per-cycle': { ...perCycle, default: 1 },
  'min-io-threads-avoid-copy-reply': { ...count, default: 7 },
  'min-string-size-avoid-copy-reply': { ...count, default: 16_384 },
  'min-string-size-avoid-copy-reply-threaded': { ...count, default: 65_536 },
  mptcp: { ...off, flags: ['hidden', 'immutable'] },
  'prefetch-batch-max-size': { kind: 'integer', default: 16, max: 128, flags: ['hidden'] },
  'rdb-version-check': {
    kind: 'enum',
    default: 'strict',
    choices: ['strict', 'relaxed'],
    flags: ['hidden'],
  },
  'repl-mptcp': { ...off, flags: ['hidden', 'immutable'] },
  'repl-rdb-channel': off,
  'replica-full-sync-buffer-limit': {
    kind: 'integer',
    default: 0,
    max: int64Max,
    unit: 'memory',
    flags: ['hidden'],
  },
  'slot-migration-max-failover-repl-bytes': {
    kind: 'integer',
    default: 0,
    min: -1,
    max: int64Max,
    flags: ['hidden'],
  },
  'slowlog-entry-max-argc': { ...count, default: 32, min: 2 },
  'slowlog-entry-max-string-len': { ...count, default: 128, min: 1, max: int64Max },
  'tls-auth-clients-user': {
    kind: 'enum',
    default: 'off',
    choices: ['off', 'cn', 'uri'],
    flags: ['hidden'],
  },
  'tls-auto-reload-interval': { ...count, default: 0 },
  unixsocketgroup: {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    flags: ['hidden', 'immutable'],
  },
  'vset-force-single-threaded-execution': { ...off, default: true },
} as const satisfies DirectiveTable;

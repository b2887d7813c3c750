/**
 * Directives that Redis 8.10, Redis 8.12 and Valkey 9.2 added. They are accepted so that the
 * configuration files of those servers load, and most have no effect (`server/idle-settings.ts`).
 *
 * (1) A directive is refused unless it is empty, if ignoring it would load other data or skip a
 *     security check.
 */
import { type DirectiveTable, int64Max, type TextRow } from '../directive.ts';

const off = { kind: 'bool', default: false, flags: ['hidden'] } as const;
const noText = { kind: 'text', default: '', emptyIsUnset: true, flags: ['hidden'] } as const;
const count = { kind: 'integer', default: 0, max: int64Max, flags: ['hidden'] } as const;

function unsupported(advice: string): TextRow {
  return { ...noText, check: (value) => (value === '' ? undefined : `not supported; ${advice}`) };
}

export const newestDirectives = {
  'backup-sealed-ttl': count,
  backupdirname: { kind: 'text', default: 'backupdir', flags: ['hidden'] },
  'bitmap-default-roaring': off,
  'cluster-replica-priority': count,
  'config-rewrite-source-aware': off,
  'forkless-infrastructure-enabled': off,
  'forkless-policy': {
    kind: 'enum',
    default: 'require-fork',
    choices: ['require-fork', 'prefer-forkless'],
    flags: ['hidden'],
  },
  'hash-max-template-entries': count,
  'hash-min-template-entries': count,
  'hash-rdb-load-max-template-entries': count,
  'hash-rdb-load-min-template-entries': count,
  'hash-rdb-load-template-disassembly-threshold': count,
  'hotkeys-sampling-percentage': { ...count, default: 1, min: 1, max: 100 },
  'hotkeys-top-k': count,
  'hotkeys-window-seconds': { ...count, default: 1, min: 1, max: 300 },
  'io-threads-client-types': { kind: 'text', default: 'all', flags: ['hidden', 'multi'] },
  /** Text, because 0.4.0 accepted any value. */
  'json-auto-create-deep-paths': noText,
  'json-legacy-rdb-depth-limit': noText,
  'maxclients-reserved': count,
  'maxmemory-scripts': { ...count, unit: 'memory-or-percent', min: -100 },
  'off-cpu-tracking': { ...off, default: true },
  'preload-file': unsupported('load the file with dbfilename or appenddirname'),
  'priority-preemptive-poll-interval-us': count,
  'priority-subnets': noText,
  /** A level from 0 to 22 in Redis, and `yes`, `no` or a codec in Valkey. */
  'repl-compression': {
    kind: 'text',
    default: 'no',
    flags: ['hidden'],
    normalize: (value) => (value === '0' ? 'no' : value),
    check: (value) =>
      /^(yes|no|lz4|zstd|1?\d|2[0-2])$/i.test(value)
        ? undefined
        : 'argument must be yes, no, lz4, zstd or a level from 0 to 22',
  },
  'repl-compression-max-latency': { ...count, default: 100 },
  'repl-throttling-enabled': off,
  'stream-stats': off,
  'tls-alt-cert-file': noText,
  'tls-alt-key-file': noText,
  'tls-alt-key-file-pass': { ...noText, flags: ['hidden', 'sensitive'] },
  'tls-expected-peer-name': unsupported('restrict peers with tls-ca-cert-file'),
  'tls-groups': noText,
} as const satisfies DirectiveTable;

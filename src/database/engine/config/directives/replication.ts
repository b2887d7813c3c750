/** Directives: replication. The aliases are the names used before Redis 5. */
import { type DirectiveTable, int64Max } from '../directive.ts';
import { checkReplicaHost } from './checks.ts';

export const replicationDirectives = {
  replicaof: { kind: 'special', alias: 'slaveof', flags: ['immutable', 'multi'] },
  masteruser: {
    kind: 'text',
    valkeyName: 'primaryuser',
    default: '',
    emptyIsUnset: true,
    flags: ['sensitive'],
  },
  masterauth: {
    kind: 'text',
    valkeyName: 'primaryauth',
    default: '',
    emptyIsUnset: true,
    isBinary: true,
    flags: ['sensitive'],
  },
  'replica-serve-stale-data': { kind: 'bool', alias: 'slave-serve-stale-data', default: true },
  'replica-read-only': {
    kind: 'bool',
    alias: 'slave-read-only',
    default: true,
    flags: ['debug'],
  },
  'replica-ignore-maxmemory': { kind: 'bool', alias: 'slave-ignore-maxmemory', default: true },
  'replica-lazy-flush': { kind: 'bool', alias: 'slave-lazy-flush', default: false },
  'replica-ignore-disk-write-errors': { kind: 'bool', default: false },
  'replica-priority': { kind: 'integer', alias: 'slave-priority', default: 100 },
  'replica-announced': { kind: 'bool', default: true },
  'replica-announce-ip': {
    kind: 'text',
    alias: 'slave-announce-ip',
    check: checkReplicaHost,
    default: '',
    emptyIsUnset: true,
  },
  'replica-announce-port': {
    kind: 'integer',
    alias: 'slave-announce-port',
    default: 0,
    max: 65535,
  },
  'repl-diskless-sync': { kind: 'bool', default: true, flags: ['debug'] },
  'repl-diskless-sync-delay': { kind: 'integer', default: 5 },
  'repl-diskless-sync-max-replicas': { kind: 'integer', default: 0 },
  'repl-diskless-load': {
    kind: 'enum',
    default: 'disabled',
    choices: ['disabled', 'on-empty-db', 'swapdb', 'flushdb'],
    flags: ['debug', 'deny-loading'],
  },
  'repl-ping-replica-period': {
    kind: 'integer',
    alias: 'repl-ping-slave-period',
    default: 10,
    min: 1,
  },
  'repl-timeout': { kind: 'integer', default: 60, min: 1 },
  'repl-disable-tcp-nodelay': { kind: 'bool', default: false },
  'repl-backlog-size': {
    kind: 'integer',
    default: 1024 * 1024,
    min: 1,
    max: int64Max,
    clampedTo: [16 * 1024, Number.MAX_VALUE],
    unit: 'memory',
  },
  'repl-backlog-ttl': { kind: 'integer', default: 3600, max: int64Max },
  /**
   * Starling only: the number of replicas that must acknowledge a write before the client gets its
   * reply (semi-synchronous writes).
   */
  'repl-sync-replicas': { kind: 'integer', default: 0 },
  'repl-sync-timeout-ms': { kind: 'integer', default: 10_000 },
  'repl-sync-on-timeout': { kind: 'enum', default: 'error', choices: ['error', 'fallback'] },
  /** Starling only. */
  'replica-on-rollback': { kind: 'enum', default: 'auto', choices: ['auto', 'follow', 'refuse'] },
  'repl-spill': { kind: 'enum', default: 'auto', choices: ['auto', 'yes', 'no'] },
  'repl-spill-max-size': {
    kind: 'integer',
    default: 4 * 1024 ** 3,
    min: 1024 * 1024,
    max: int64Max,
    unit: 'memory',
  },
  'min-replicas-to-write': { kind: 'integer', alias: 'min-slaves-to-write', default: 0 },
  'min-replicas-max-lag': { kind: 'integer', alias: 'min-slaves-max-lag', default: 10 },
  /** `stop` is Starling only: a replica stops replicating at a command that it cannot apply. */
  'propagation-error-behavior': {
    kind: 'enum',
    default: 'stop',
    choices: ['ignore', 'panic', 'panic-on-replicas', 'stop'],
  },
} as const satisfies DirectiveTable;

/** Directives: the process, logging, shutdown and threads. */
import { redisVersion } from '../../version.ts';
import { type DirectiveTable, int32Max } from '../directive.ts';
import { checkProcTitle, procTitleTemplateDefault } from '../proc-title.ts';
import { checkShutdownFlags, checkVersion } from './checks.ts';

const cpuList = { kind: 'text', default: '', emptyIsUnset: true, flags: ['immutable'] } as const;
const onSignal = {
  kind: 'flags',
  choices: ['save', 'nosave', 'now', 'force', 'safe', 'failover'],
  check: checkShutdownFlags,
  flags: ['multi'],
} as const;

const restTokens = { kind: 'text', default: '', flags: ['sensitive'], check: checkTokens } as const;

function checkTokens(list: string): string | undefined {
  const words = list === '' ? [] : list.split(' ');
  const tokens = words.map((word) => /^(?:[^ ]+:)?([!-9;-~]+)$/.exec(word)?.[1]);
  if (tokens.includes(undefined)) {
    return 'expected TOKEN or USER:TOKEN in printable ASCII, separated by single spaces';
  }
  return new Set(tokens).size < tokens.length ? 'a token is listed twice' : undefined;
}

function checkOrigins(list: string): string | undefined {
  const isValid = list.split(' ').every((word) => /^(|\*|[a-z][\w+.-]*:\/\/[^/*]+)$/i.test(word));
  return isValid ? undefined : 'expected * or origins without a path, such as https://example.com';
}

export const processDirectives = {
  daemonize: { kind: 'bool', default: false, flags: ['immutable'] },
  supervised: {
    kind: 'enum',
    default: 'no',
    choices: ['upstart', 'systemd', 'auto', 'no'],
    flags: ['immutable'],
  },
  pidfile: { kind: 'text', default: '', emptyIsUnset: true, flags: ['immutable'] },
  loglevel: {
    kind: 'enum',
    default: 'notice',
    choices: ['debug', 'verbose', 'notice', 'warning', 'nothing'],
  },
  logfile: { kind: 'text', default: '', flags: ['immutable'] },
  'syslog-enabled': { kind: 'bool', default: false, flags: ['immutable'] },
  'syslog-ident': { kind: 'text', default: 'redis', flags: ['immutable'] },
  'syslog-facility': {
    kind: 'enum',
    default: 'local0',
    choices: [
      'user',
      'local0',
      'local1',
      'local2',
      'local3',
      'local4',
      'local5',
      'local6',
      'local7',
    ],
    flags: ['immutable'],
  },
  'crash-log-enabled': { kind: 'bool', default: true },
  'crash-memcheck-enabled': { kind: 'bool', default: true },
  'use-exit-on-panic': { kind: 'bool', default: false, flags: ['hidden'] },
  databases: { kind: 'integer', default: 16, min: 1, flags: ['immutable'] },
  'always-show-logo': { kind: 'bool', default: false, flags: ['immutable'] },
  'set-proc-title': { kind: 'bool', default: true, flags: ['immutable'] },
  'proc-title-template': {
    kind: 'text',
    default: procTitleTemplateDefault,
    check: checkProcTitle,
  },
  /** The Redis version that INFO and HELLO report. It does not affect which features exist. */
  'reported-redis-version': { kind: 'text', default: redisVersion, check: checkVersion },
  'locale-collate': { kind: 'text', default: '' },
  dir: { kind: 'special', flags: ['protected', 'deny-loading'] },
  hz: { kind: 'integer', default: 10, clampedTo: [1, 500] },
  'dynamic-hz': { kind: 'bool', default: true },
  'warm-up': { kind: 'bool', default: true },
  'scheduler-slice-us': { kind: 'integer', default: 1000, max: 1_000_000 },
  'scheduler-slice-elements': { kind: 'integer', default: 0, flags: ['hidden'] },
  'shutdown-timeout': { kind: 'integer', default: 10 },
  'shutdown-on-sigint': onSignal,
  'shutdown-on-sigterm': onSignal,
  /** The HTTP port for metrics scrapers and health probes; 0 disables HTTP. */
  'http-port': { kind: 'integer', default: 0, max: 65_535 },
  'http-bind': { kind: 'text', default: '127.0.0.1' },
  /** Serves the web console on `http-port`. */
  'http-console': { kind: 'bool', default: false },
  /** Host names that browsers may use for this server, besides its addresses. */
  'http-names': { kind: 'text', default: '' },
  'http-tls': { kind: 'bool', default: false },
  /** The Upstash-compatible REST API is enabled if either of these two lists has a token. */
  'http-rest-tokens': restTokens,
  'http-rest-readonly-tokens': restTokens,
  'http-rest-origins': { kind: 'text', default: '', check: checkOrigins },
  'http-rest-max-request-size': {
    kind: 'integer',
    default: 10 * 1024 * 1024,
    min: 1024,
    max: 128 * 1024 * 1024,
    unit: 'memory',
  },
  'io-threads': { kind: 'integer', default: 1, min: 0, max: 128, flags: ['debug', 'immutable'] },
  'io-threads-by-load': { kind: 'bool', default: false },
  'io-threads-do-reads': { kind: 'bool', default: false, flags: ['debug', 'immutable'] },
  'network-backend': {
    kind: 'enum',
    default: 'io_uring',
    choices: ['io_uring', 'aio', 'libuv'],
    flags: ['hidden', 'immutable'],
  },
  server_cpulist: { ...cpuList, valkeyName: 'server-cpulist' },
  bio_cpulist: { ...cpuList, valkeyName: 'bio-cpulist' },
  aof_rewrite_cpulist: { ...cpuList, valkeyName: 'aof-rewrite-cpulist' },
  bgsave_cpulist: { ...cpuList, valkeyName: 'bgsave-cpulist' },
  'oom-score-adj': {
    kind: 'enum',
    default: 'no',
    choices: ['no', 'yes', 'relative', 'absolute'],
    sameAs: { relative: 'yes' },
  },
  'oom-score-adj-values': { kind: 'special', flags: ['multi'] },
  'disable-thp': { kind: 'bool', default: true, flags: ['immutable'] },
  'huge-pages': { kind: 'bool', default: true, flags: ['hidden'] },
  'jemalloc-bg-thread': { kind: 'bool', default: true },
  'ignore-warnings': { kind: 'text', default: '' },
  'watchdog-period': { kind: 'integer', default: 0, max: int32Max, flags: ['hidden'] },
} as const satisfies DirectiveTable;

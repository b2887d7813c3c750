/**
 * Generates the configuration reference from the directive tables and from the defaults that CONFIG
 * GET shows.
 */
import { Config } from '../../src/database/engine/config/config.ts';
import {
  type DirectiveRow,
  type IntegerRow,
  int32Max,
} from '../../src/database/engine/config/directive.ts';
import { backupDirectives } from '../../src/database/engine/config/directives/backup.ts';
import { clusterDirectives } from '../../src/database/engine/config/directives/cluster.ts';
import { diagnosticsDirectives } from '../../src/database/engine/config/directives/diagnostics.ts';
import { memoryDirectives } from '../../src/database/engine/config/directives/memory.ts';
import { networkDirectives } from '../../src/database/engine/config/directives/network.ts';
import { persistenceDirectives } from '../../src/database/engine/config/directives/persistence.ts';
import { probabilisticDirectives } from '../../src/database/engine/config/directives/probabilistic.ts';
import { processDirectives } from '../../src/database/engine/config/directives/process.ts';
import { raftDirectives } from '../../src/database/engine/config/directives/raft.ts';
import { replicationDirectives } from '../../src/database/engine/config/directives/replication.ts';
import { securityDirectives } from '../../src/database/engine/config/directives/security.ts';
import {
  type DirectiveName,
  directives,
} from '../../src/database/engine/config/directives/table.ts';
import { timeSeriesDirectives } from '../../src/database/engine/config/directives/time-series.ts';
import { tlsDirectives } from '../../src/database/engine/config/directives/tls.ts';
import { idle } from '../../src/server/idle-settings.ts';
import { differences, ownDirectives } from './directive-descriptions.ts';
import { code, page, sortedByName, table } from './markdown.ts';

const sections: Readonly<Record<string, object>> = {
  Network: networkDirectives,
  TLS: tlsDirectives,
  'Process, logging and threads': processDirectives,
  Security: securityDirectives,
  'Memory, eviction and encodings': memoryDirectives,
  'Bloom and cuckoo filters': probabilisticDirectives,
  Persistence: persistenceDirectives,
  Backups: backupDirectives,
  Replication: replicationDirectives,
  'Raft mode': raftDirectives,
  Cluster: clusterDirectives,
  'Time series': timeSeriesDirectives,
  'Slow log, latency and notifications': diagnosticsDirectives,
};
const lastSection = 'Other directives of Redis 8 and Valkey';

/** A directive with one of these prefixes exists only in Starling, so it needs a description. */
const ownPrefix = /^(?:backup(?!-sealed-ttl)|restore|http|raft|repl-sync)-/;

const introduction = [
  'Starling reads `redis.conf` files. A directive can be set in the file, on the command line ' +
    '(`--maxmemory 1gb`), in the `directives` option of the [JavaScript API](api.md), and in most cases ' +
    'with `CONFIG SET`. The defaults below are those of `starling-server`.',
  table(
    ['Entry', 'Meaning'],
    [
      ['CONFIG SET: no', 'The directive can be set only at start-up'],
      ['CONFIG SET: protected', '`CONFIG SET` works only if `enable-protected-configs` allows it'],
      [
        'No effect',
        'Starling ignores the value, but accepts it so that existing configuration files load',
      ],
      [
        'Hidden',
        '`CONFIG GET` returns the directive only if you give its exact name; patterns do not match it',
      ],
      ['size', 'A number of bytes, optionally with a unit such as `kb`, `mb` or `gb`'],
    ],
  ),
  'A configuration file can also contain `include`, `rename-command`, `role` and `user` lines. For `sentinel` ' +
    'lines, see [Sentinel](../operations/sentinel.md).',
];

export function directivesPage(): string {
  const config = new Config({ directory: '/', changeDirectory: (path) => ({ path }), log() {} });
  const rows = sortedByName<DirectiveRow>(Object.entries(directives));
  const all = rows.map(([name, row]) => describe(name as DirectiveName, row, config));
  const missing = all.find(({ name }) => ownPrefix.test(name) && !(name in ownDirectives));
  if (missing !== undefined) {
    throw new Error(`Describe ${missing.name} in scripts/reference/directive-descriptions.ts`);
  }
  const shared = all.filter(({ name }) => !(name in ownDirectives));
  const source =
    'src/database/engine/config/directives/ and scripts/reference/directive-descriptions.ts';
  return page('Configuration directives', source, [
    ...introduction,
    '## Directives that only Starling has',
    ...all.filter(({ name }) => name in ownDirectives).flatMap(ownEntry),
    '## Directives shared with Redis and Valkey',
    'These directives have the same meaning as in Redis or Valkey, unless a note or ' +
      '[Compatibility](compatibility.md) says otherwise.',
    ...[...Object.keys(sections), lastSection].flatMap((title) => {
      const members = shared.filter(({ section }) => section === title);
      const head = ['Directive', 'Default', 'CONFIG SET', 'Values and notes'];
      return members.length === 0 ? [] : [`### ${title}`, table(head, members.map(sharedRow))];
    }),
  ]);
}

interface Directive {
  readonly name: DirectiveName;
  readonly section: string;
  readonly default: string;
  readonly settable: string;
  readonly values: string;
  readonly notes: readonly string[];
}

function describe(name: DirectiveName, row: DirectiveRow, config: Config): Directive {
  const flags = row.flags ?? [];
  const aliases = [row.alias, row.valkeyName].filter((alias) => alias !== undefined);
  const notes = [
    idle.includes(name) ? '**No effect.**' : '',
    differences[name] ?? '',
    flags.includes('hidden') ? 'Hidden.' : '',
    ...aliases.map((alias) => `Alias: ${code(alias)}.`),
  ];
  const whenRunning = flags.includes('protected') ? 'protected' : 'yes';
  return {
    name,
    section: Object.keys(sections).find((title) => name in sections[title]) ?? lastSection,
    default: name === 'dir' ? 'the working directory' : defaultOf(row, config.textOf(name)),
    settable: flags.includes('immutable') ? 'no' : whenRunning,
    values: valuesOf(row),
    notes: notes.filter((note) => note !== ''),
  };
}

function defaultOf(row: DirectiveRow, text: string): string {
  if (text === '') return 'none';
  return code(row.kind === 'integer' && row.unit === 'memory' ? sizeOf(Number(text)) : text);
}

function sizeOf(bytes: number): string {
  const units = ['', 'kb', 'mb', 'gb'];
  const power = units.findLastIndex((_, i) => bytes % 1024 ** i === 0);
  return bytes === 0 ? '0' : `${bytes / 1024 ** power}${units[power]}`;
}

/**
 * Describes the allowed values. Returns an empty string if the default value makes them obvious, as
 * with a `yes`/`no` directive.
 */
function valuesOf(row: DirectiveRow): string {
  if (row.kind === 'enum') return row.choices.map(code).join(', ');
  if (row.kind === 'flags') return `any of ${row.choices.map(code).join(', ')}`;
  return row.kind === 'integer' ? rangeOf(row) : '';
}

function rangeOf({
  clampedTo,
  max = int32Max,
  min = 0,
  takesMemoryShare,
  unit,
}: IntegerRow): string {
  if (unit === 'octal') return 'octal';
  if (unit === 'memory-or-percent' || takesMemoryShare) return 'size or percentage';
  const [low, high] = clampedTo ?? [min, Number(max)];
  const shown = unit === 'memory' ? sizeOf : String;
  const words = unit === 'memory' ? ['size'] : [];
  if (high < int32Max) words.push(`${shown(low)} to ${shown(high)}`);
  else if (low !== 0 && low > -int32Max) words.push(`at least ${shown(low)}`);
  return words.join(', ');
}

function sharedRow(directive: Directive): string[] {
  const { name, notes, settable, values } = directive;
  const remarks =
    values === '' ? notes : [`${values[0].toUpperCase()}${values.slice(1)}.`, ...notes];
  return [code(name), directive.default, settable, remarks.join(' ')];
}

function ownEntry(directive: Directive): string[] {
  const { name, notes, settable, values } = directive;
  const facts = [
    `Default: ${directive.default}.`,
    ...(values === '' ? [] : [`Values: ${values}.`]),
    `CONFIG SET: ${settable}.`,
  ];
  return [`### ${name}`, ownDirectives[name]!, [...facts, ...notes].join(' ')];
}

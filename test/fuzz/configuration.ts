/**
 * Fuzzes server and Sentinel configuration files. Errors must be reported in Redis's format, and an
 * accepted file must keep its meaning when rewritten and reloaded. Occasionally a whole program is
 * started on the file.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import type { Prng } from '../../src/common/base/prng.ts';
import { Config } from '../../src/database/engine/config/config.ts';
import {
  isLoadFailure,
  type LoadedLines,
  loadConfig,
} from '../../src/database/engine/config/config-file.ts';
import type { DirectiveRow, IntegerRow } from '../../src/database/engine/config/directive.ts';
import { directives } from '../../src/database/engine/config/directives/table.ts';
import { rewriteConfig } from '../../src/database/engine/config/rewrite.ts';
import { putFile } from '../../src/platforms/sim/testing.ts';
import { World } from '../../src/platforms/sim/world.ts';
import { start } from '../../src/server/startup.ts';
import {
  linesOf,
  lineText,
  readingOrder,
  readLine,
} from '../../src/topologies/sentinel/config-lines.ts';
import { State } from '../../src/topologies/sentinel/state.ts';
import type { Target } from './target.ts';

const path = '/starling.conf';
const startShare = 0.005;
/** In virtual time: long enough for the program to report an error or to start working. */
const startUs = 3_000_000;

/** Values for directives with their own syntax, and for strings that are validated. */
const ownValues: Readonly<Record<string, readonly string[]>> = {
  bind: ['* -::*', '127.0.0.1 ::1', '""'],
  'client-output-buffer-limit': ['normal 0 0 0', 'replica 256mb 64mb 60 pubsub 32mb 8mb 60'],
  dir: ['./', '/tmp', '"/with blank"'],
  'latency-tracking-info-percentiles': ['50 99 99.9', '""', '100.0'],
  'notify-keyspace-events': ['KEA', '""', 'Kg$lshzxetd'],
  'oom-score-adj-values': ['0 200 800', '-100 0 1000'],
  replicaof: ['10.0.0.9 6379', 'no one'],
  save: ['3600 1 300 100', '""', '60 10000'],
};

const otherLines = [
  ...[
    '',
    '# a comment',
    '  \t',
    'include other.conf',
    'include *.conf',
    'rename-command FLUSHALL ""',
  ],
  ...['rename-command CONFIG hidden', 'user alice on >secret ~a* +@all', 'user bob (+get ~b*) off'],
  ...[
    'module.setting 1',
    'slaveof no one',
    'lua-time-limit 100',
    '"port" "0x10\\x00"',
    "dbfilename 'a b'",
  ],
] as const;

const rows = Object.entries<DirectiveRow>(directives);

export const configurations: Target = {
  name: 'config',
  make: (random) => linesAsBytes(1 + random.below(12), () => someLine(random)),
  read(bytes, random) {
    const text = latin1(bytes, 0, bytes.length);
    const { config, lines } = load(text, false);
    if (random.chance(startShare)) startOn(bytes, []);
    if (lines === undefined) return false;
    const options = { providers: [], isForcingAll: random.chance(0.3) };
    const written = rewriteConfig(text, config, options);
    const again = load(written, false);
    // Skip the comparison if a file is included, because the rewritten lines can end up before or
    // after its lines.
    if (/include/i.test(text)) return true;
    assert.ok(again.lines !== undefined, written);
    // The `restore-*` directives apply to one start only and are never written to the file.
    const names = config.slots().flatMap(({ name }) => (/^restore-/.test(name) ? [] : [name]));
    assert.deepEqual(again.config.get(names), config.get(names));
    assert.deepEqual(again.lines.renames, lines.renames);
    assert.deepEqual(again.lines.users, lines.users);
    return true;
  },
};

/** Parses a configuration. If it is invalid, asserts that the error is in Redis's format. */
function load(
  text: string,
  isSentinel: boolean,
): { readonly config: Config; readonly lines: LoadedLines | undefined } {
  const config = new Config({
    directory: '/data',
    changeDirectory: (path) => ({ path }),
    log: () => {},
    isSentinel,
  });
  const texts = { configFile: path, standardInput: undefined, options: '' };
  const lines = loadConfig(config, texts, {
    version: '7.2.6',
    readFile: (file) => ({ text: file === path ? text : 'maxclients 100\n' }),
    listDirectory: () => ['one.conf', 'two.conf'],
    isCommand: (name) => /^(config|flushall|get)$/i.test(name),
  });
  if (!isLoadFailure(lines)) return { config, lines };
  if ('stderr' in lines) assert.match(lines.stderr, /^\n\*\*\* FATAL CONFIG FILE ERROR .*\n.+\n$/s);
  else assert.match(lines.log, /^Fatal error, /);
  return { config, lines: undefined };
}

/**
 * Starts a program with `bytes` as its configuration file. The program must keep running or report
 * why it exits.
 */
function startOn(bytes: Uint8Array, options: readonly string[]): void {
  const world = new World(1);
  const machine = world.addMachine('server');
  const platform = machine.boot();
  putFile(platform, path, bytes);
  let complaint = '';
  start({
    platform,
    // A daemonized process would not report its errors here.
    args: [path, '--daemonize', 'no', ...options],
    reportError: (text) => {
      complaint += text;
    },
  });
  world.runUntil(() => !machine.isRunning, startUs);
  assert.ok(machine.isRunning || complaint !== '' || machine.lines.length > 0);
}

function linesAsBytes(count: number, line: () => string): Uint8Array {
  return latin1Bytes(Array.from({ length: count }, () => `${line()}\n`).join(''));
}

function pick<T>(from: readonly T[], random: Prng): T {
  return from[random.below(from.length)];
}

function someLine(random: Prng): string {
  if (random.chance(0.2)) return pick(otherLines, random);
  const [name, row] = pick(rows, random);
  return `${random.chance(0.1) ? name.toUpperCase() : name} ${someValue(name, row, random)}`;
}

function someValue(name: string, row: DirectiveRow, random: Prng): string {
  const own = ownValues[name];
  if (own !== undefined) return pick(own, random);
  switch (row.kind) {
    case 'bool':
      return random.chance(0.5) ? 'yes' : 'no';
    case 'enum':
      return pick(row.choices, random);
    case 'flags':
      return random.chance(0.5) ? (row.none ?? 'default') : row.choices.join(' ');
    case 'integer':
      return someInteger(row, random);
    default:
      return pick(['""', 'word', '"two words"', '"\\x41\\n"', "'it\\'s'", '/a/path'], random);
  }
}

function someInteger({ default: usual, max, min = 0, unit }: IntegerRow, random: Prng): string {
  if (unit === 'octal') return pick(['0', '700', '777'], random);
  if (unit !== undefined && random.chance(0.3)) return pick(['1mb', '2gb', '100k', '10%'], random);
  return `${pick([usual, min, max ?? usual, Number(min) + random.below(100)], random)}`;
}

const id = (digit: string): string => digit.repeat(40);

const sentinelLines: readonly ((primary: string, number: number) => string)[] = [
  () => `sentinel myid ${id('a')}`,
  (_, number) => `sentinel current-epoch ${number}`,
  () => 'sentinel announce-ip 1.2.3.4',
  (_, number) => `sentinel announce-port ${number}`,
  () => 'sentinel resolve-hostnames yes',
  () => 'sentinel announce-hostnames no',
  () => 'sentinel deny-scripts-reconfig no',
  () => 'sentinel sentinel-user me',
  () => 'sentinel sentinel-pass "a b"',
  (primary, number) => `sentinel down-after-milliseconds ${primary} ${number + 1}`,
  (primary, number) => `sentinel failover-timeout ${primary} ${number + 1}`,
  (primary, number) => `sentinel parallel-syncs ${primary} ${number + 1}`,
  (primary) => `sentinel notification-script ${primary} /bin/true`,
  (primary) => `sentinel client-reconfig-script ${primary} /bin/true`,
  (primary) => `sentinel auth-pass ${primary} "it's \\"\\x01"`,
  (primary) => `sentinel auth-user ${primary} me`,
  (primary) => `sentinel rename-command ${primary} CONFIG hidden`,
  (primary, number) => `sentinel config-epoch ${primary} ${number}`,
  (primary, number) => `sentinel leader-epoch ${primary} ${number}`,
  (primary, number) => `sentinel known-replica ${primary} 10.0.1.${number % 250} 6379`,
  (primary, number) => `sentinel known-sentinel ${primary} 10.0.2.${number % 250} 26379 ${id('b')}`,
  () => 'port 26379',
  () => 'user default on nopass ~* &* +@all',
];

export const sentinelFiles: Target = {
  name: 'sentinel',
  make(random) {
    const primaries = ['one', 'two'].slice(random.below(2));
    const lines = primaries.map((name, i) => `sentinel monitor ${name} 10.0.0.${i + 1} 6379 2`);
    return linesAsBytes(lines.length + random.below(15), () => {
      return (
        lines.pop() ?? pick(sentinelLines, random)(pick(primaries, random), random.below(5000))
      );
    });
  },
  read(bytes, random) {
    const text = latin1(bytes, 0, bytes.length);
    if (random.chance(startShare)) startOn(bytes, ['--sentinel']);
    const { lines } = load(text, true);
    const state = lines && stateOf(lines.sentinel.map(({ args }) => args));
    if (state === undefined) return false;
    const written = linesOf(state).map(lineText);
    const again = load(written.join('\n'), true).lines;
    assert.ok(again !== undefined, written.join('\n'));
    const same = stateOf(again.sentinel.map(({ args }) => args));
    assert.ok(same !== undefined, written.join('\n'));
    assert.deepEqual(linesOf(same).map(lineText), written);
    return true;
  },
};

/** Returns undefined if a line is invalid. */
function stateOf(lines: readonly (readonly string[])[]): State | undefined {
  const state = new State({
    resolve: (host) => (host === 'localhost' ? '127.0.0.1' : undefined),
    isExecutable: (file) => file === '/bin/true',
    below: () => 0,
  });
  // A Sentinel without an ID gets one before it writes its file.
  state.myId = id('c');
  for (const order of [0, 1, 2]) {
    for (const words of lines.filter((each) => readingOrder(each) === order)) {
      const wrong = readLine(state, words);
      if (wrong === undefined) continue;
      assert.notEqual(wrong, '');
      return undefined;
    }
  }
  return state;
}

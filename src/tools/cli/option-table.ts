/**
 * The table of `starling-cli` options. Each row has the option's names, the placeholder for its
 * value (if it takes one), its help text and the function that applies it. `--help` lists the rows
 * in table order and omits those that have no help text.
 */

import { unquoteWord } from '../../common/base/words.ts';
import { requireSocketOfDirectory } from '../client/database-directory.ts';
import { tlsRows } from '../client/tls-options.ts';
import { parseUri } from '../client/uri.ts';
import { clusterRows } from './cluster-options.ts';
import type { Mode, Options } from './options.ts';
import { UsageError } from './usage-error.ts';

export interface OptionRow {
  readonly names: readonly string[];
  readonly value?: string;
  /**
   * Set for an option that takes a list of words. The following command-line words belong to the
   * option for as long as this function returns true for them.
   */
  readonly takes?: (word: string) => boolean;
  readonly help?: string;
  readonly apply: (
    options: Options,
    value: string,
    warn: (message: string) => void,
    taken: readonly string[],
  ) => void;
}

export const optionRows: readonly OptionRow[] = [
  {
    names: ['-h'],
    value: 'host',
    help: 'Host name or address of the server (127.0.0.1).',
    apply: (o, v) => {
      o.host = v;
    },
  },
  {
    names: ['-p'],
    value: 'port',
    help: 'Port of the server (6379).',
    apply: (o, v) => {
      o.port = checkPort(integer(v));
    },
  },
  {
    names: ['-s'],
    value: 'socket',
    help: 'Path of a unix socket; host and port are then ignored.',
    apply: (o, v) => {
      o.socketPath = v;
    },
  },
  {
    names: ['--dir'],
    value: 'directory',
    help: 'Data directory of an embedded database, which is started if it is not running.',
    apply: (o, v) => {
      o.directory = v;
      o.socketPath = requireSocketOfDirectory(v);
    },
  },
  {
    names: ['--console'],
    help: 'With --dir, print a private link to the web console, valid until this program exits.',
    apply: mode('console'),
  },
  {
    names: ['-u'],
    value: 'uri',
    help: 'redis://[[user:]password@]host[:port][/db], rediss:// for TLS, valkey[s]://, or unix://path.',
    apply: applyUri,
  },
  ...tlsRows,
  {
    names: ['-a', '--pass'],
    value: 'password',
    help: 'Password. To keep it off the command line, set REDISCLI_AUTH or VALKEYCLI_AUTH.',
    apply: (o, v) => {
      o.password = v;
    },
  },
  {
    names: ['--user'],
    value: 'name',
    help: 'User to authenticate as, together with a password.',
    apply: (o, v) => {
      o.user = v;
    },
  },
  {
    names: ['--askpass'],
    help: 'Prompt for the password; -a, REDISCLI_AUTH and VALKEYCLI_AUTH are ignored.',
    apply: (o) => {
      o.askPassword = true;
    },
  },
  {
    names: ['--no-auth-warning'],
    help: 'Suppress the warning about a password on the command line.',
    apply: (o) => {
      o.noAuthWarning = true;
    },
  },
  {
    names: ['-n'],
    value: 'db',
    help: 'Number of the database to select.',
    apply: (o, v) => {
      o.database = integer(v);
    },
  },
  {
    names: ['-2'],
    help: 'Use RESP2.',
    apply: (o) => {
      o.forceResp2 = true;
    },
  },
  {
    names: ['-3'],
    help: 'Use RESP3.',
    apply: (o) => {
      o.protocol = 'resp3';
    },
  },
  {
    names: ['-r'],
    value: 'times',
    help: 'Repeat the command this many times; a negative count repeats forever.',
    apply: (o, v) => {
      o.repeat = integer(v);
    },
  },
  {
    names: ['-i'],
    value: 'seconds',
    help: 'Seconds between repetitions (e.g. 0.1); also for --stat and modes that scan keys.',
    apply: (o, v) => {
      o.interval = Number.parseFloat(v) || 0;
    },
  },
  {
    names: ['-x'],
    help: 'Take the last argument from standard input.',
    apply: (o) => {
      o.lastArgumentFromStdin = true;
    },
  },
  {
    names: ['-X'],
    value: 'tag',
    help: 'Replace the argument <tag> with the data from standard input.',
    apply: (o, v) => {
      o.stdinTag = v;
    },
  },
  {
    names: ['-d'],
    value: 'text',
    help: 'Delimiter between the elements of a raw reply (a newline).',
    apply: (o, v) => {
      o.elementDelimiter = v;
    },
  },
  {
    names: ['-D'],
    value: 'text',
    help: 'Delimiter after a raw reply (a newline).',
    apply: (o, v) => {
      o.replyDelimiter = v;
    },
  },
  {
    names: ['-c'],
    help: 'Follow the MOVED and ASK redirections of a cluster.',
    apply: (o) => {
      o.followRedirects = true;
    },
  },
  {
    names: ['-e'],
    help: 'Exit with status 1 if the command returns an error.',
    apply: (o) => {
      o.errorExit = true;
    },
  },
  {
    names: ['--raw'],
    help: 'Print raw replies. This is the default if the output is not a terminal.',
    apply: (o) => {
      o.output = 'raw';
    },
  },
  {
    names: ['--no-raw'],
    help: 'Print formatted replies even if the output is a file or a pipe.',
    apply: (o) => {
      o.output = 'standard';
    },
  },
  {
    names: ['--csv'],
    help: 'Print replies as comma separated values.',
    apply: (o) => {
      o.output = 'csv';
    },
  },
  {
    names: ['--json'],
    help: 'Print replies as JSON; asks for RESP3 unless -2 is given.',
    apply: (o) => applyJson(o, 'json'),
  },
  {
    names: ['--quoted-json'],
    help: 'Like --json, but escape bytes that are not printable ASCII.',
    apply: (o) => applyJson(o, 'quoted-json'),
  },
  {
    names: ['--quoted-input'],
    help: 'Parse arguments as quoted strings with escape sequences.',
    apply: (o) => {
      o.quotedInput = true;
    },
  },
  {
    names: ['--show-pushes'],
    value: 'yes|no',
    help: 'Print RESP3 push messages; the default is yes if the output is a terminal.',
    apply: applyShowPushes,
  },
  {
    names: ['--eval'],
    value: 'file',
    help: 'Run the Lua script in the file: keys first, then a comma, then arguments.',
    apply: (o, v) => {
      o.evalFile = v;
    },
  },
  {
    names: ['--ldb'],
    help: 'With --eval: debug the script. Its changes are rolled back afterwards.',
    apply: (o) => {
      if (o.debug === 'no') o.debug = 'yes';
    },
  },
  {
    names: ['--ldb-sync-mode'],
    help: 'Like --ldb, but the server is blocked and changes are kept.',
    apply: (o) => {
      o.debug = 'sync';
    },
  },
  {
    names: ['--pipe'],
    help: 'Read RESP commands from standard input, send them, and count the replies.',
    apply: mode('pipe'),
  },
  {
    names: ['--pipe-timeout'],
    value: 'seconds',
    help: 'Abort if no reply arrives for this many seconds after all data is sent (30); 0: never.',
    apply: (o, v) => {
      o.pipeTimeout = integer(v);
    },
  },
  { names: ['--scan'], help: 'List the keys using SCAN.', apply: mode('scan') },
  {
    names: ['--pattern'],
    value: 'glob',
    help: 'Limit --scan, --bigkeys, --memkeys and --hotkeys to keys that match.',
    apply: (o, v) => {
      o.pattern = v;
    },
  },
  {
    names: ['--quoted-pattern'],
    value: 'glob',
    help: 'Like --pattern, but as a quoted string with escape sequences.',
    apply: applyQuotedPattern,
  },
  {
    names: ['--type'],
    value: 'type',
    help: 'Limit --scan, --bigkeys, --memkeys and --hotkeys to keys of this type.',
    apply: (o, v) => {
      o.typeFilter = v;
    },
  },
  {
    names: ['--count'],
    value: 'count',
    help: 'COUNT of each SCAN (10).',
    apply: (o, v) => {
      o.count = integer(v);
    },
  },
  {
    names: ['--stat'],
    help: 'Print server statistics every second.',
    apply: mode('stat'),
  },
  {
    names: ['--latency'],
    help: 'Measure latency: continuously on a terminal, otherwise for one second (see -i).',
    apply: mode('latency'),
  },
  {
    names: ['--latency-history'],
    help: 'Measure latency over time, one line every 15 seconds (see -i).',
    apply: (o) => {
      o.mode = 'latency';
      o.latencyHistory = true;
    },
  },
  {
    names: ['--latency-dist'],
    help: 'Show latency as a 256-colour spectrum, one line per second (see -i).',
    apply: mode('latency-dist'),
  },
  {
    names: ['--mono'],
    help: 'Use greyscale for --latency-dist.',
    apply: (o) => {
      o.monochrome = true;
    },
  },
  {
    names: ['--intrinsic-latency'],
    value: 'seconds',
    help: 'Measure the intrinsic latency of this machine; no server is needed.',
    apply: (o, v) => {
      o.mode = 'intrinsic-latency';
      o.intrinsicSeconds = integer(v);
    },
  },
  {
    names: ['--lru-test'],
    value: 'keys',
    help: 'Simulate a cache workload on this many keys, with an 80-20 distribution.',
    apply: (o, v) => {
      o.mode = 'lru-test';
      o.lruKeys = integer(v);
    },
  },
  {
    names: ['--replica', '--slave'],
    help: 'Connect as a replica and print the replication stream.',
    apply: mode('replica'),
  },
  {
    names: ['--rdb'],
    value: 'file',
    help: "Save the server's data set to a local RDB file; - is standard output.",
    apply: (o, v) => {
      o.mode = 'rdb';
      o.rdbFile = v;
    },
  },
  {
    names: ['--functions-rdb'],
    value: 'file',
    help: 'Like --rdb, but save only the functions.',
    apply: (o, v) => {
      o.mode = 'rdb';
      o.rdbFile = v;
      o.functionsOnly = true;
    },
  },
  {
    names: ['--bigkeys'],
    help: 'Find the keys with the most elements, per type.',
    apply: mode('bigkeys'),
  },
  {
    names: ['--memkeys'],
    help: 'Find the keys that use the most memory, per type.',
    apply: (o) => {
      o.mode = 'memkeys';
      o.memorySamples = 0;
    },
  },
  {
    names: ['--memkeys-samples'],
    value: 'n',
    help: 'Like --memkeys, but sample n elements of each key.',
    apply: (o, v) => {
      o.mode = 'memkeys';
      o.memorySamples = integer(v);
    },
  },
  {
    names: ['--hotkeys'],
    help: 'Find the most frequently accessed keys; requires an LFU maxmemory-policy.',
    apply: mode('hotkeys'),
  },
  {
    names: ['--verbose'],
    help: 'Enable verbose output.',
    apply: (o) => {
      o.verbose = true;
    },
  },
  {
    names: ['--test_hint'],
    value: 'line',
    apply: (o, v) => {
      o.mode = 'hint-test';
      o.hintInput = v;
    },
  },
  {
    names: ['--test_hint_file'],
    value: 'file',
    apply: (o, v) => {
      o.mode = 'hint-test';
      o.hintFile = v;
    },
  },
  {
    names: ['--cluster'],
    value: 'command',
    help: 'Create, check, repair or change a cluster; --cluster help lists the commands.',
    takes: (word) => !word.startsWith('-'),
    apply: (o, command, _, words) => {
      o.mode = 'cluster';
      o.cluster.command = command;
      o.cluster.words = words;
    },
  },
  {
    names: ['--cluster-weight'],
    takes: (word) => !word.startsWith('--') && word.includes('='),
    apply: (o, _value, _warn, weights) => applyWeights(o, weights),
  },
  {
    names: ['--cluster-zone'],
    value: 'host=zone',
    takes: (word) => !word.startsWith('-') && word.includes('='),
    apply: ({ cluster }, first, _warn, others) => {
      cluster.zones = [...cluster.zones, first, ...others];
    },
  },
  ...clusterRows.map(
    ({ name, value, apply }): OptionRow => ({
      names: [name],
      ...(value === undefined ? {} : { value }),
      apply: (o, v) => apply(o.cluster, v),
    }),
  ),
];

export const optionTable: ReadonlyMap<string, OptionRow> = new Map(
  optionRows.flatMap((row) => row.names.map((name) => [name, row] as const)),
);

function integer(value: string): number {
  return Number.parseInt(value, 10) || 0;
}

function checkPort(port: number): number {
  if (port < 0 || port > 65535) throw new UsageError('Invalid server port.');
  return port;
}

function mode(name: Mode): (options: Options) => void {
  return (options) => {
    options.mode = name;
  };
}

function applyWeights({ cluster }: Options, weights: readonly string[]): void {
  if (cluster.weights !== undefined) {
    throw new UsageError(
      'WARNING: you cannot use --cluster-weight more than once.\n' +
        'You can set more weights by adding them as a space-separated list, ie:\n' +
        '--cluster-weight n1=w n2=w',
    );
  }
  cluster.weights = weights;
}

function applyUri(options: Options, value: string): void {
  const uri = parseUri(value);
  if (uri.tls === true) options.tls.isOn = true;
  if (uri.host !== undefined) options.host = uri.host;
  options.port = checkPort(uri.port ?? options.port);
  options.user = uri.user ?? options.user;
  options.password = uri.password ?? options.password;
  options.database = uri.database ?? options.database;
  if (uri.socketPath !== undefined) options.socketPath = uri.socketPath;
}

function applyJson(options: Options, output: 'json' | 'quoted-json'): void {
  options.output = output;
  options.protocol ??= 'preferred';
}

function applyQuotedPattern(options: Options, value: string): void {
  options.pattern = unquoteWord(value);
  if (options.pattern === undefined) {
    throw new UsageError('Invalid quoted string specified for --quoted-pattern.');
  }
}

function applyShowPushes(options: Options, value: string, warn: (message: string) => void): void {
  const first = value.slice(0, 1).toLowerCase();
  if (first === 'y' || first === 'n') options.showPushes = first === 'y';
  else warn(`Unknown --show-pushes value '${value}' (valid: '[y]es', '[n]o')`);
}

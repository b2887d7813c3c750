/** The command line of `starling-benchmark`: redis-benchmark's options and an optional command. */

import { splitOption } from '../../database/engine/config/split-args.ts';
import { UsageError } from '../cli/usage-error.ts';
import { requireSocketOfDirectory } from '../client/database-directory.ts';
import { defaultTlsOptions, type TlsOptions, tlsRows } from '../client/tls-options.ts';
import { parseUri } from '../client/uri.ts';
import { optionHint } from '../option-hint.ts';

export interface BenchmarkOptions {
  host: string;
  port: number;
  socketPath: string | undefined;
  user: string | undefined;
  password: string | undefined;
  tls: TlsOptions;
  database: number;
  resp3: boolean;
  clients: number;
  requests: number;
  dataBytes: number;
  keepAlive: boolean;
  /** The exclusive upper bound of the numbers that replace `__rand_int__`. */
  numberMax: number | undefined;
  pipeline: number;
  output: 'full' | 'quiet' | 'csv';
  loops: boolean;
  /** Test names in lower case. */
  tests: readonly string[] | undefined;
  isIdle: boolean;
  threads: number;
  isCluster: boolean;
  isTracking: boolean;
  lastArgumentFromStdin: boolean;
  precision: number;
  seed: number | undefined;
}

export type Invocation =
  | { readonly kind: 'help' | 'version' }
  | {
      readonly kind: 'run';
      readonly options: BenchmarkOptions;
      readonly words: readonly string[];
    };

interface Row {
  readonly name: string;
  readonly value?: string;
  readonly help: string;
  readonly apply: (options: BenchmarkOptions, value: string) => void;
}

const dataBytesMax = 1024 ** 3;
const precisionMax = 4;
const precisionDefault = 3;

export const rows: readonly Row[] = [
  option('-h', 'host', 'Host name or address of the server (127.0.0.1).', (o, v) => {
    o.host = v;
  }),
  option('-p', 'port', 'Port of the server (6379).', (o, v) => {
    o.port = portOf(integer(v));
  }),
  option('-s', 'socket', 'Path of a unix socket; host and port are then ignored.', (o, v) => {
    o.socketPath = v;
  }),
  option('--dir', 'directory', 'Data directory of an open embedded database.', (o, v) => {
    o.socketPath = requireSocketOfDirectory(v);
  }),
  ...tlsRows.map(({ names: [name], ...row }) => ({ name, ...row })),
  option('-a', 'password', 'Password.', (o, v) => {
    o.password = v;
  }),
  option('--user', 'name', 'User to authenticate as, together with a password.', (o, v) => {
    o.user = v;
  }),
  option('-u', 'uri', 'redis://[[user:]password@]host[:port][/db].', applyUri),
  option('-c', 'clients', 'Number of parallel connections (50).', (o, v) => {
    o.clients = Math.max(1, integer(v));
  }),
  option('-n', 'requests', 'Number of requests per test (100000).', (o, v) => {
    o.requests = integer(v);
  }),
  option('-d', 'bytes', 'Size of the values (3).', (o, v) => {
    o.dataBytes = Math.min(Math.max(1, integer(v)), dataBytesMax);
  }),
  option('--dbnum', 'db', 'Number of the database to select.', (o, v) => {
    o.database = integer(v);
  }),
  flag('-3', 'Use RESP3.', (o) => {
    o.resp3 = true;
  }),
  option('--threads', 'count', 'Ignored; all clients run in one thread.', (o, v) => {
    o.threads = Math.max(0, integer(v));
  }),
  flag('--cluster', 'Distribute the clients across the primaries of a cluster.', (o) => {
    o.isCluster = true;
  }),
  flag('--enable-tracking', 'Enable CLIENT TRACKING on each connection.', (o) => {
    o.isTracking = true;
  }),
  option('-k', '0|1', 'Keep connections alive (1), or reconnect for each request (0).', (o, v) => {
    o.keepAlive = integer(v) !== 0;
  }),
  option(
    '-r',
    'keys',
    'Replace each __rand_int__ with a random number below this value.',
    applyRandom,
  ),
  option('-P', 'requests', 'Number of requests to pipeline (1).', (o, v) => {
    o.pipeline = Math.max(1, integer(v));
  }),
  flag('-q', 'Print one line per test.', (o) => {
    o.output = o.output === 'csv' ? 'csv' : 'quiet';
  }),
  option('--precision', 'digits', 'Significant digits of latencies (3).', (o, v) => {
    const digits = integer(v);
    o.precision = digits < 0 ? precisionDefault : Math.min(digits, precisionMax);
  }),
  flag('--csv', 'Print the results as CSV.', (o) => {
    o.output = 'csv';
  }),
  flag('-l', 'Run the tests in a loop.', (o) => {
    o.loops = true;
  }),
  option('-t', 'tests', 'Run only these tests (a comma-separated list of names).', (o, v) => {
    o.tests = v.toLowerCase().split(',');
  }),
  flag('-I', 'Open idle connections and wait.', (o) => {
    o.isIdle = true;
  }),
  flag('-x', 'Take the last argument of the command from standard input.', (o) => {
    o.lastArgumentFromStdin = true;
  }),
  option('--seed', 'number', 'Seed for the random number generator.', (o, v) => {
    o.seed = integer(v);
  }),
  flag('-e', 'No effect: an error always ends the benchmark.', () => undefined),
];

/** Parses the arguments, which are byte strings. Throws a UsageError if they are invalid. */
export function parseArguments(words: readonly string[]): Invocation {
  const options = defaultOptions();
  let at = 0;
  while (at < words.length && words[at].startsWith('-')) {
    const word = words[at];
    if (word === '--help') return { kind: 'help' };
    if (word === '-v' || word === '--version') return { kind: 'version' };
    const [given, attached] = splitOption(word);
    const row = rows.find(({ name }) => name === given);
    const value = row?.value === undefined ? undefined : (attached ?? words.at(++at));
    const isValid = row?.value === undefined ? attached === undefined : value !== undefined;
    if (row === undefined || !isValid) throw invalid(word);
    row.apply(options, value ?? '');
    at++;
  }
  return { kind: 'run', options, words: words.slice(at) };
}

function invalid(word: string): UsageError {
  const hint = optionHint(
    word,
    rows.map(({ name, value }) => ({ names: [name], value })),
  );
  return new UsageError(`Invalid option "${word}" or option argument missing${hint}`);
}

function option(name: string, value: string, help: string, apply: Row['apply']): Row {
  return { name, value, help, apply };
}

function flag(name: string, help: string, apply: (options: BenchmarkOptions) => void): Row {
  return { name, help, apply };
}

function integer(value: string): number {
  return Number.parseInt(value, 10) || 0;
}

function portOf(port: number): number {
  if (port < 0 || port > 65535) throw new UsageError('Invalid server port.');
  return port;
}

function applyRandom(options: BenchmarkOptions, value: string): void {
  if (/^-\D/.test(value)) throw invalid('-r');
  options.numberMax = Math.max(0, integer(value));
}

function applyUri(options: BenchmarkOptions, value: string): void {
  const uri = parseUri(value);
  if (uri.tls === true) options.tls.isOn = true;
  options.host = uri.host ?? options.host;
  options.port = portOf(uri.port ?? options.port);
  options.user = uri.user || options.user;
  options.password = uri.password ?? options.password;
  options.database = uri.database ?? options.database;
  options.socketPath = uri.socketPath ?? options.socketPath;
}

function defaultOptions(): BenchmarkOptions {
  return {
    host: '127.0.0.1',
    port: 6379,
    socketPath: undefined,
    user: undefined,
    password: undefined,
    tls: defaultTlsOptions(),
    database: 0,
    resp3: false,
    clients: 50,
    requests: 100_000,
    dataBytes: 3,
    keepAlive: true,
    numberMax: undefined,
    pipeline: 1,
    output: 'full',
    loops: false,
    tests: undefined,
    isIdle: false,
    threads: 0,
    isCluster: false,
    isTracking: false,
    lastArgumentFromStdin: false,
    precision: precisionDefault,
    seed: undefined,
  };
}

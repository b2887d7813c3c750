/**
 * Parses the command line of `starling-cli` with redis-cli's grammar.
 *
 *   starling-cli [option [value]]… [command [argument]…]
 *
 * (1) An option must exactly match a name in the option table. If the option takes a value, the
 *     value is the entire next word, even if that word looks like an option.
 * (2) The first word that does not start with a dash ends the options and begins the command.
 * (3) The last of several conflicting options wins, except for the pairs that `checkPairs` rejects.
 * (4) All words and option values, including host and file names, are byte strings (latin1 strings
 *     with one character per byte).
 * (5) With `--cluster`, the command line has no command to send to a server. The arguments of the
 *     cluster subcommand can follow the subcommand's name or appear anywhere among the options.
 *
 * No library is used, because none rejects forms such as `--port=6379` and `-xe`, as (1) requires.
 */

import { splitOption } from '../../database/engine/config/split-args.ts';
import { defaultTlsOptions, type TlsOptions } from '../client/tls-options.ts';
import { optionHint } from '../option-hint.ts';
import { type ClusterOptions, defaultClusterOptions } from './cluster-options.ts';
import { optionRows, optionTable } from './option-table.ts';
import { UsageError } from './usage-error.ts';

export type OutputFormat = 'standard' | 'raw' | 'csv' | 'json' | 'quoted-json';

/** The program's mode. 'command' covers both a single command and the interactive prompt. */
export type Mode =
  | 'command'
  | 'pipe'
  | 'scan'
  | 'stat'
  | 'latency'
  | 'latency-dist'
  | 'bigkeys'
  | 'memkeys'
  | 'hotkeys'
  | 'intrinsic-latency'
  | 'hint-test'
  | 'rdb'
  | 'replica'
  | 'lru-test'
  | 'console'
  | 'cluster';

export interface Options {
  host: string;
  port: number;
  socketPath: string | undefined;
  directory: string;
  user: string | undefined;
  password: string | undefined;
  askPassword: boolean;
  noAuthWarning: boolean;
  database: number;
  /**
   * If undefined, the client uses RESP2 and sends no HELLO. With 'preferred', it tries RESP3 and
   * falls back to RESP2.
   */
  protocol: 'resp3' | 'preferred' | undefined;
  forceResp2: boolean;
  followRedirects: boolean;
  repeat: number;
  /**
   * The value of `-i`, in seconds: the pause between repetitions of a command, or the interval of
   * modes such as `--stat`, `--latency` and `--scan`.
   */
  interval: number;
  output: OutputFormat;
  showPushes: boolean;
  elementDelimiter: string;
  replyDelimiter: string;
  errorExit: boolean;
  quotedInput: boolean;
  lastArgumentFromStdin: boolean;
  stdinTag: string | undefined;
  evalFile: string | undefined;
  /** Whether `evalFile` is debugged. With `sync`, the script's changes are kept. */
  debug: 'no' | 'yes' | 'sync';
  verbose: boolean;
  mode: Mode;
  pattern: string | undefined;
  typeFilter: string | undefined;
  count: number;
  pipeTimeout: number;
  latencyHistory: boolean;
  monochrome: boolean;
  memorySamples: number;
  intrinsicSeconds: number;
  readonly cluster: ClusterOptions;
  readonly tls: TlsOptions;
  /** The output file of `--rdb`; `-` is standard output. */
  rdbFile: string;
  /** Save only the functions, without keys. */
  functionsOnly: boolean;
  lruKeys: number;
  hintInput: string | undefined;
  hintFile: string | undefined;
}

/**
 * The parsed command line: a request to run with the given options, or to print the help or the
 * version.
 */
export type Invocation =
  | { readonly kind: 'run'; readonly options: Options; readonly firstWord: number }
  | { readonly kind: 'help' | 'version' };

export interface Surroundings {
  /** Whether standard output is a terminal. */
  readonly terminal: boolean;
  /** The password from the environment, used if the arguments have none. */
  readonly password: string | undefined;
  readonly warn: (message: string) => void;
}

export function parseArguments(words: readonly string[], around: Surroundings): Invocation {
  const options = defaultOptions(around.terminal);
  let at = 0;
  while (at < words.length) {
    const word = words[at];
    if (!word.startsWith('-')) {
      if (options.mode !== 'cluster') break;
      at += takeClusterWords(options.cluster, words.slice(at));
      continue;
    }
    const isLast = at === words.length - 1;
    if (word === '--help' || (word === '-h' && isLast)) return { kind: 'help' };
    if (word === '--version' || word === '-v') return { kind: 'version' };
    const [name, attached] = splitOption(word);
    const option = optionTable.get(name);
    const takesValue = option?.value !== undefined;
    const takesNext = takesValue && attached === undefined;
    if (option === undefined || (takesNext && isLast) || (!takesValue && attached !== undefined)) {
      const hint = optionHint(word, optionRows);
      throw new UsageError(`Unrecognized option or bad number of args for: '${word}'${hint}`);
    }
    const next = at + (takesNext ? 2 : 1);
    const taken = wordsWhile(words.slice(next), option.takes);
    option.apply(options, takesNext ? words[at + 1] : (attached ?? ''), around.warn, taken);
    at = next + taken.length;
  }
  checkPairs(options);
  if (options.password !== undefined && !options.noAuthWarning) {
    around.warn(
      "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.",
    );
  }
  options.password ??= around.password;
  return { kind: 'run', options, firstWord: at };
}

function wordsWhile(
  words: readonly string[],
  takes: ((word: string) => boolean) | undefined,
): readonly string[] {
  if (takes === undefined) return [];
  const end = words.findIndex((word) => !takes(word));
  return end < 0 ? words : words.slice(0, end);
}

/**
 * Stores the arguments of the cluster subcommand; see (5). Returns the number of words consumed.
 */
function takeClusterWords(cluster: ClusterOptions, words: readonly string[]): number {
  if (cluster.words.length > 0) return 1;
  cluster.words = wordsWhile(words, (word) => !word.startsWith('-'));
  return cluster.words.length;
}

function checkPairs(options: Options): void {
  if (options.mode === 'console' && options.directory === '') {
    throw new UsageError('Option --console requires --dir.');
  }
  if (options.socketPath !== undefined && options.followRedirects) {
    throw new UsageError('Options -c and -s are mutually exclusive.');
  }
  if (options.forceResp2 && options.protocol === 'resp3') {
    throw new UsageError('Options -2 and -3 are mutually exclusive.');
  }
  if (options.debug !== 'no' && options.evalFile === undefined) {
    throw new UsageError('Options --ldb and --ldb-sync-mode require --eval.');
  }
  if (options.lastArgumentFromStdin && options.stdinTag !== undefined) {
    throw new UsageError('Options -x and -X are mutually exclusive.');
  }
}

function defaultOptions(terminal: boolean): Options {
  return {
    host: '127.0.0.1',
    port: 6379,
    socketPath: undefined,
    directory: '',
    user: undefined,
    password: undefined,
    askPassword: false,
    noAuthWarning: false,
    database: 0,
    protocol: undefined,
    forceResp2: false,
    followRedirects: false,
    repeat: 1,
    interval: 0,
    output: terminal ? 'standard' : 'raw',
    showPushes: terminal,
    elementDelimiter: '\n',
    replyDelimiter: '\n',
    errorExit: false,
    quotedInput: false,
    lastArgumentFromStdin: false,
    stdinTag: undefined,
    evalFile: undefined,
    debug: 'no',
    verbose: false,
    mode: 'command',
    pattern: undefined,
    typeFilter: undefined,
    count: 10,
    pipeTimeout: 30,
    latencyHistory: false,
    monochrome: false,
    memorySamples: 0,
    intrinsicSeconds: 0,
    cluster: defaultClusterOptions(),
    tls: defaultTlsOptions(),
    rdbFile: '',
    functionsOnly: false,
    lruKeys: 0,
    hintInput: undefined,
    hintFile: undefined,
  };
}

/**
 * Loads the start-up configuration: the file with its includes, standard input and the command
 * line, in that order. The last line for a directive wins, except that `save`,
 * `client-output-buffer-limit`, `user`, `loadmodule`, `rename-command` and module settings
 * accumulate.
 *
 *   # comment        empty lines and comments are skipped
 *   name value …     a known directive, by name or alias, case-insensitive
 *   include path     reads another file at this point, or all files that match a wildcard
 *   rename-command, user, loadmodule, sentinel, MODULE.NAME   collected for the caller
 *
 * Nothing is thrown. For each bad line, the failure contains the text that Redis prints to standard
 * error (or logs, if a file cannot be opened), with passwords redacted. The process must then exit
 * with code 1.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { busError } from './bus-rules.ts';
import type { Config, Entry } from './config.ts';
import { likelyDirective, obsoleteDirectives, portDirectives } from './likely-directive.ts';
import { modeOf } from './mode.ts';
import { hasWildcard, matchingPaths } from './path-pattern.ts';
import { shownLine, shownName } from './shown-line.ts';
import type { SetOutcome } from './slots/slot.ts';
import { splitArgs } from './split-args.ts';

/** A file's contents as Latin-1, or the operating system's error message. */
export type FileText = { readonly text: string } | { readonly failure: string };

export interface LoadOptions {
  /** The version shown in error messages. */
  readonly version: string;
  /** Paths are relative to the working directory, which an earlier `dir` may have changed. */
  readonly readFile: (path: string) => FileText;
  /** Returns undefined if there is no such directory. */
  readonly listDirectory: (
    path: string,
  ) => readonly string[] | { readonly failure: string } | undefined;
  /** Whether a backslash is a path separator, as on Windows. */
  readonly hasBackslashes?: boolean;
  /**
   * Checks that the log file can be opened for appending, so that a bad path stops start-up.
   * Returns an error message if it cannot be opened.
   */
  readonly tryLogFile?: (path: string) => string | undefined;
  /** Returns true if the command exists under this name before any renaming. */
  readonly isCommand: (name: string) => boolean;
  /** Returns true for a command of another kind of node. Renaming it has no effect. */
  readonly isForeignCommand?: (name: string) => boolean;
  readonly onLine?: (line: Line) => void;
  /** Validates the arguments of a `user` line. Returns the ACL error message, if any. */
  readonly checkUser?: (args: readonly string[]) => string | undefined;
}

export interface Rename {
  readonly from: string;
  /** Empty if the command is disabled. */
  readonly to: string;
}

/** A line of the configuration that is neither empty nor a comment. */
export interface Line {
  readonly source: Source;
  readonly number: number;
  readonly text: string;
  /** The first word in lower case. For an alias, it is the directive's own name. */
  readonly name: string;
  readonly args: readonly string[];
}

interface Source {
  /** CONFIG REWRITE can change only the `file`. Standard input counts as `arguments`. */
  readonly kind: 'file' | 'include' | 'arguments';
  /** The path, or a description. */
  readonly name: string;
}

/** Says where a line is, without showing it. */
export function placeOf({ number, source }: Line): string {
  return source.kind === 'arguments' ? source.name : `${source.name}:${number}`;
}

/** The lines that the directive table does not cover, collected in order for the caller. */
export interface LoadedLines {
  readonly renames: Rename[];
  /** Name and rules of each user. */
  readonly users: (readonly string[])[];
  /** Name and rules of each ACL role. */
  readonly roles: (readonly string[])[];
  /** Path and arguments of each module. */
  readonly modules: (readonly string[])[];
  readonly moduleSettings: Map<string, string>;
  readonly sentinel: Line[];
}

/** The message to print or log before exiting. */
export type LoadFailure = FatalText | { readonly log: string };

export interface FatalText {
  readonly stderr: string;
  /** The error without file and line information, for callers that supplied no file. */
  readonly reason: string;
}
export type LoadResult = LoadedLines | LoadFailure;

export interface StartupTexts {
  /** The path of the configuration file, or an empty string if there is none. */
  readonly configFile: string;
  /** The contents of standard input, or undefined if the command line does not ask to read it. */
  readonly standardInput: string | undefined;
  /** The command-line options as configuration lines, from `readCommandLine`. */
  readonly options: string;
}

export function isLoadFailure(result: LoadResult): result is LoadFailure {
  return 'stderr' in result || 'log' in result;
}

/** Loads a configuration into `config`. After a failure, it has the settings of the good lines. */
export function loadConfig(config: Config, texts: StartupTexts, options: LoadOptions): LoadResult {
  const loader = new Loader(config, options);
  if (texts.configFile !== '') loader.loadFiles(texts.configFile, 'file', 0);
  if (texts.standardInput !== undefined) {
    config.log('notice', 'Reading config from stdin');
    loader.load(texts.standardInput, { kind: 'arguments', name: 'standard input' }, 0);
  }
  loader.load(texts.options, { kind: 'arguments', name: 'the command line' }, 0);
  loader.finish();
  return joinFailures(loader.failures) ?? loader.lines;
}

/** Returns one failure that reports all of these, or undefined if there are none. */
export function joinFailures(failures: readonly LoadFailure[]): LoadFailure | undefined {
  if (failures.length <= 1) return failures.at(0);
  return {
    stderr: failures.map((one) => ('log' in one ? `\n${one.log}\n` : one.stderr)).join(''),
    reason: failures.map((one) => ('log' in one ? one.log : one.reason)).join('; '),
  };
}

/** A file with more errors is probably not a configuration file. */
const failuresMax = 50;

/** Includes may nest; this limit stops a file that includes itself. */
const includeDepthMax = 100;

const badDirective = 'Bad directive or wrong number of arguments';

class Loader {
  readonly lines: LoadedLines = {
    renames: [],
    users: [],
    roles: [],
    modules: [],
    moduleSettings: new Map(),
    sentinel: [],
  };
  readonly failures: LoadFailure[] = [];
  #isTooDeep = false;
  /** The number of lines so far, without those of included files. */
  #ownLines = 0;
  readonly #config: Config;
  readonly #options: LoadOptions;
  /** Lower-case names affected by `rename-command`, and whether each still names a command. */
  readonly #renamed = new Map<string, boolean>();

  constructor(config: Config, options: LoadOptions) {
    this.#config = config;
    this.#options = options;
  }

  /** Loads a file, or each file that matches a wildcard. */
  loadFiles(path: string, kind: Source['kind'], depth: number): void {
    const { hasBackslashes, listDirectory, readFile } = this.#options;
    const fail = (name: string, why: string): void => {
      this.failures.push({ log: `Fatal error, can't open config file '${name}': ${why}` });
    };
    const pattern = hasBackslashes === true ? path.replaceAll('\\', '/') : path;
    const list = (directory: string): readonly string[] => {
      const names = listDirectory(directory) ?? [];
      if (!('failure' in names)) return names;
      fail(path, names.failure);
      return [];
    };
    const matches = hasWildcard(path) ? matchingPaths(pattern, list) : [];
    // A pattern without matches may be an ordinary path with brackets.
    const isOptional = matches.length === 0 && hasWildcard(path) && kind === 'include';
    for (const name of matches.length > 0 ? matches : [path]) {
      const file = readFile(name);
      if ('text' in file) this.load(statedText(file.text, this.#config), { kind, name }, depth);
      else if (!isOptional) fail(name, file.failure);
    }
  }

  load(text: string, source: Source, depth: number): void {
    const { failures } = this;
    const lines = text.split('\n');
    // As in Redis, the numbers of the arguments continue after those of the file.
    const first = source.kind === 'arguments' ? this.#ownLines + 1 : 1;
    if (depth === 0) this.#ownLines += lines.length;
    for (const [i, raw] of lines.entries()) {
      if (this.#isTooDeep || failures.length >= failuresMax) return;
      const line = trimLine(raw);
      const wrong = this.#line({ source, number: first + i, text: line }, depth);
      if (wrong !== undefined) failures.push(this.#badLine(line, first + i, wrong));
    }
  }

  finish(): void {
    // Without the bad lines, the settings are not the intended ones.
    if (this.failures.length > 0) return;
    const wrong = this.#checkAll() ?? busError(this.#config);
    if (wrong !== undefined) this.failures.push({ stderr: this.#fatal(wrong), reason: wrong });
  }

  #badLine(line: string, number: number, wrong: string): LoadFailure {
    const shown = shownLine(line, (name) => this.#config.isSensitive(name));
    const hint = this.#options.hasBackslashes === true && hasLoneBackslash(line) ? pathHint : '';
    const stderr = this.#fatal(`${atLine(number)}>>> '${shown}'\n${wrong}`) + hint;
    const name = splitArgs(line)?.[0];
    if (name === undefined) return { stderr, reason: wrong };
    const meant = likelyDirective(name);
    if (wrong !== badDirective || meant === asciiLower(name)) {
      return { stderr, reason: `${name}: ${wrong}` };
    }
    const unknown = `there is no directive '${shownName(name)}'`;
    if (meant === undefined) return { stderr, reason: unknown };
    const question = `Did you mean '${meant}'?`;
    return { stderr: `${stderr}${question}\n`, reason: `${unknown}. ${question}` };
  }

  #fatal(text: string): string {
    return `\n*** FATAL CONFIG FILE ERROR (Redis ${this.#options.version}) ***\n${text}\n`;
  }

  /** Returns an error message if the line is invalid. */
  #line(at: Omit<Line, 'name' | 'args'>, depth: number): string | undefined {
    const { text } = at;
    if (text === '' || text.startsWith('#')) return undefined;
    const words = splitArgs(text);
    if (words === undefined) return 'Unbalanced quotes in configuration line';
    if (words.length === 0) return undefined;
    const name = asciiLower(words[0]);
    const args = words.slice(1);
    const entry = this.#config.find(name);
    const line = { ...at, name: entry?.slot.name ?? name, args };
    this.#options.onLine?.(line);
    if (entry !== undefined) return errorOf(this.#directive(entry, args));
    if (obsoleteDirectives.has(name) && args.length === 1) {
      this.#config.log('notice', `'${name}' is obsolete and has no effect.`);
      return undefined;
    }
    if (portDirectives.has(name) && args.length === 1) {
      const text = `'${name}' is specific to the legacy Windows ports of Redis and has no effect.`;
      this.#config.log('warning', text);
      return undefined;
    }
    if (name === 'persistence-available' && args.length === 1) return this.#persistence(args[0]);
    return this.#other(line, depth);
  }

  #directive(entry: Entry, args: readonly string[]): SetOutcome {
    const isMulti = entry.slot.row.flags?.includes('multi') === true;
    if (!isMulti && args.length !== 1) return { wrong: 'wrong number of arguments' };
    // A single quoted argument may hold several values, as in --save "3600 1".
    const isPacked = isMulti && args.length === 1 && args[0] !== '';
    const given = isPacked ? (splitArgs(args[0]) ?? []) : args;
    return this.#config.give(entry.slot, given, 'file');
  }

  /** From the legacy Windows ports: `persistence-available no` disables automatic saving. */
  #persistence(isAvailable: string): string | undefined {
    const value = asciiLower(isAvailable);
    if (value === 'yes') return undefined;
    if (value !== 'no') return "argument must be 'yes' or 'no'";
    const save = this.#config.find('save');
    return save === undefined ? badDirective : errorOf(this.#directive(save, ['']));
  }

  #other(line: Line, depth: number): string | undefined {
    const { name, args } = line;
    if (name === 'include' && args.length === 1) return this.#include(args[0], depth);
    if (name === 'rename-command' && args.length === 2) return this.#rename(args[0], args[1]);
    if (name === 'user' && args.length >= 1) return this.#user(args);
    if ((name === 'loadmodule' || name === 'role') && args.length >= 1) {
      this.lines[name === 'role' ? 'roles' : 'modules'].push(args);
      return undefined;
    }
    if (name.includes('.')) return this.#moduleSetting(name, args);
    return name === 'sentinel' ? this.#sentinel(line) : badDirective;
  }

  #include(path: string, depth: number): string | undefined {
    this.#isTooDeep = depth === includeDepthMax;
    if (this.#isTooDeep) return 'Too many levels of include';
    this.loadFiles(path, 'include', depth + 1);
    return undefined;
  }

  #rename(from: string, to: string): string | undefined {
    const isForeign = (): boolean =>
      !this.#renamed.has(asciiLower(from)) && this.#options.isForeignCommand?.(from) === true;
    if (!this.#isCommand(from) && !isForeign()) return 'No such command in rename-command';
    this.#renamed.set(asciiLower(from), false);
    if (to !== '') {
      if (this.#isCommand(to)) return 'Target command name already exists';
      this.#renamed.set(asciiLower(to), true);
    }
    this.lines.renames.push({ from, to });
    return undefined;
  }

  #isCommand(name: string): boolean {
    return this.#renamed.get(asciiLower(name)) ?? this.#options.isCommand(name);
  }

  #user(args: readonly string[]): string | undefined {
    const wrong = this.#options.checkUser?.(args);
    if (wrong !== undefined) return wrong;
    this.lines.users.push(args);
    return undefined;
  }

  #moduleSetting(name: string, args: readonly string[]): string | undefined {
    if (args.length === 0) return 'Module config specified without value';
    this.lines.moduleSettings.set(name, args.join(' '));
    return undefined;
  }

  /**
   * Collects a `sentinel` line. A line without arguments is ignored: it comes from `--sentinel`,
   * which has already selected Sentinel mode before any file is read.
   */
  #sentinel(line: Line): string | undefined {
    if (line.args.length === 0) return undefined;
    if (!this.#config.isSentinel) return 'sentinel directive while not in sentinel mode';
    this.lines.sentinel.push(line);
    return undefined;
  }

  /** Checks the constraints that do not depend on line order. */
  #checkAll(): string | undefined {
    const config = this.#config;
    const logFile = config.text('logfile');
    const wrong = logFile === '' ? undefined : this.#options.tryLogFile?.(logFile);
    if (wrong !== undefined) return `Can't open the log file: ${wrong}`;
    const isCluster = config.bool('cluster-enabled');
    if (isCluster && config.replicaOf() !== undefined) {
      return 'replicaof directive not allowed in cluster mode';
    }
    const databases = config.integer('databases');
    const clustered = config.integer('cluster-databases');
    // The members of a Raft group must agree on `databases` while they gain `cluster-enabled`.
    if (isCluster && databases !== clustered && !modeOf(config).isRaft) {
      const change = `Changing databases number from ${databases} to ${clustered}`;
      config.log('warning', `WARNING: ${change} since we are in cluster mode`);
      config.decide('databases', String(clustered));
    }
    config.clamp('hz');
    return undefined;
  }
}

const pathHint = 'Backslashes must be doubled inside double quotes: "C:\\\\data", or "C:/data".\n';

/** Detects paths such as `dir "C:\redis"`, in which `\r` becomes a carriage return. */
function hasLoneBackslash(line: string): boolean {
  return /"[^"]*\\/.test(line.replaceAll('\\\\', ''));
}

function errorOf(outcome: SetOutcome): string | undefined {
  return typeof outcome === 'object' ? outcome.wrong : undefined;
}

function atLine(number: number): string {
  return `Reading the configuration file, at line ${number}\n`;
}

/** The comment after which CONFIG REWRITE appends its lines. */
export const signature = '# Generated by CONFIG REWRITE';

/**
 * Clears the `protected-mode no` that Redis and releases before 0.10.0 add to a Sentinel's file. It
 * is their default, and no operator's choice. The first rewrite puts it between the signature and
 * `sentinel current-epoch`, and later ones move no line.
 */
export function statedText(text: string, { isSentinel }: Config): string {
  if (!isSentinel) return text;
  const lines = text.split('\n');
  const trimmed = lines.map(trimLine);
  const from = trimmed.indexOf(signature);
  const at = from < 0 ? -1 : trimmed.indexOf('protected-mode no', from);
  const end = trimmed.findIndex((line) => line.startsWith('sentinel current-epoch '));
  return at >= 0 && at < end ? lines.with(at, '').join('\n') : text;
}

/** Removes leading and trailing whitespace. */
export function trimLine(line: string): string {
  const isTrimmed = (letter: string): boolean =>
    letter === ' ' || letter === '\t' || letter === '\r' || letter === '\n';
  let start = 0;
  let end = line.length;
  while (start < end && isTrimmed(line[start])) start++;
  while (end > start && isTrimmed(line[end - 1])) end--;
  return line.slice(start, end);
}

/**
 * Reads the start-up configuration from the command line, files and standard input.
 *
 * (1) A pipe can be read only once, and a path such as /dev/stdin means something else in another
 *     process. A daemon therefore gets the texts that its launcher read.
 */

import { assert } from '../common/base/assert.ts';
import { fileLines } from '../common/base/byte-text.ts';
import { latin1Bytes } from '../common/base/bytes.ts';
import { absolutePath, isWindowsPath } from '../common/base/paths.ts';
import type { Disk } from '../common/platform/disk.ts';
import { Failure } from '../common/platform/failure.ts';
import type { Platform } from '../common/platform/platform.ts';
import { ruleErrors } from '../database/engine/acl/rule-errors.ts';
import { Users } from '../database/engine/acl/users.ts';
import { readCommandLine } from '../database/engine/config/command-line.ts';
import { Config } from '../database/engine/config/config.ts';
import {
  type FileText,
  type Line,
  type LoadOptions,
  type LoadResult,
  loadConfig,
} from '../database/engine/config/config-file.ts';
import { modeOf } from '../database/engine/config/mode.ts';
import type { Registry } from '../database/engine/registry/registry.ts';
import { redisVersion } from '../database/engine/version.ts';

export interface StartConfiguration {
  readonly lines: LoadResult;
  /** An absolute path, or empty if there is no file. */
  readonly configFile: string;
  /** Every line that was read, even if the configuration is invalid. */
  readonly all: readonly Line[];
  /** Undefined without `aclfile`. */
  readonly aclFile: FileText | undefined;
  /** The standard input of a daemon; see (1). */
  readonly handover: string;
  /**
   * Loads the same sources into a new `Config`, as a restart would. It has no side effects. `text`
   * replaces the contents of the configuration file.
   */
  readonly reread: (text?: string) => Reread;
}

type Loaded = Pick<StartConfiguration, 'lines' | 'all' | 'aclFile'>;

export interface Reread extends Loaded {
  readonly config: Config;
  readonly startDirectory: string;
}

export interface ConfigurationOptions {
  readonly platform: Platform;
  readonly args: readonly string[];
}

interface Commands {
  readonly registry: Registry;
  readonly isForeignCommand: (name: string) => boolean;
}

/** The option that checks the configuration without starting. It may stand anywhere. */
export const checkOption = '--check-config';

export function readConfiguration(
  { args, platform }: ConfigurationOptions,
  config: Config,
  { isForeignCommand, registry }: Commands,
): StartConfiguration {
  const { disk, host, log } = platform;
  const {
    configFile: written,
    options,
    readsStandardInput,
  } = readCommandLine(args.filter((arg) => arg !== checkOption));
  // Resolve the path before the `dir` directive changes the working directory.
  const startDirectory = host.currentDirectory();
  const configFile = absolutePath(startDirectory, written);
  const texts = new Map<string, FileText>(host.isDaemon ? JSON.parse(inputOf(host)) : []);
  const once = (key: string, read: () => FileText): FileText => {
    const file = texts.get(key) ?? read();
    texts.set(key, file);
    return file;
  };
  const input = readsStandardInput ? once('-', () => fileTextOf(host.readInputNow())) : undefined;
  const load = (into: Config, files: Files): Loaded => {
    const all: Line[] = [];
    if (input !== undefined && 'failure' in input) {
      const log = `Fatal error, can't read config from stdin: ${input.failure}`;
      return { lines: { log }, all, aclFile: undefined };
    }
    // The container image sets this variable. It changes only the default, so any configuration can
    // override it. If the image passed a command-line argument instead, a configuration file could
    // not override that argument.
    if (host.environment('STARLING_PROTECTED_MODE_DEFAULT') === 'no') {
      into.changeDefault('protected-mode', false);
    }
    const lines = loadConfig(
      into,
      { configFile, standardInput: input?.text, options },
      {
        ...files,
        version: redisVersion,
        hasBackslashes: isWindowsPath(startDirectory),
        isCommand: (name) => isCommand(registry, name),
        isForeignCommand,
        onLine: (line) => all.push(line),
        checkUser: userCheck(registry),
      },
    );
    // A server that was told nothing about persistence must not lose writes in a crash.
    const isStated = into.isGiven('appendonly') || into.hasGivenSavePoints;
    if (!isStated && !into.isSentinel && !modeOf(into).isRaft)
      into.changeDefault('appendonly', true);
    const path = into.text('aclfile');
    return { lines, all, aclFile: path === '' ? undefined : files.readFile(path) };
  };
  const loaded = load(config, {
    readFile: (path) =>
      once(absolutePath(config.directory(), path), () => fileTextOf(disk.loadTextNow(path))),
    listDirectory: (path) => namesIn(disk, path),
    tryLogFile: (path) =>
      args.includes(checkOption) ? missingDirectory(disk, path) : log.toFile(path)?.message,
  });
  const reread = (text?: string): Reread => {
    const { config: next, resolved } = detachedConfig(platform, startDirectory, config.isSentinel);
    const readFile = (path: string): FileText => {
      if (path === configFile && text !== undefined) return { text };
      return (isDescriptor(path) ? texts.get(path) : undefined) ?? rereadFile(disk, resolved(path));
    };
    const listDirectory: Files['listDirectory'] = (path) => namesIn(disk, resolved(path));
    return { ...load(next, { readFile, listDirectory }), config: next, startDirectory };
  };
  return { ...loaded, configFile, handover: JSON.stringify([...texts]), reread };
}

type Files = Pick<LoadOptions, 'readFile' | 'listDirectory' | 'tryLogFile'>;

/** Returns a `Config` that does not change the working directory, and that logs nothing. */
function detachedConfig({ disk, host }: Platform, directory: string, isSentinel: boolean) {
  const resolved = (path: string): string => absolutePath(config.directory(), path);
  const config: Config = new Config({
    directory,
    memoryLimitBytes: () => host.memoryLimitBytes(),
    changeDirectory(path) {
      const found = disk.statNow(resolved(path));
      return found instanceof Failure ? { failure: found.message } : { path: resolved(path) };
    },
    log: () => {},
    isSentinel,
  });
  return { config, resolved };
}

/** True for a path such as /dev/stdin, or the one that a shell gives for `<(command)`. */
export function isDescriptor(path: string): boolean {
  return /^\/(?:dev|proc)\/(?:stdin$|(?:\w+\/)?fd\/)/.test(path);
}

function inputOf(host: Platform['host']): string {
  const input = host.readInputNow();
  assert(typeof input === 'string', 'daemon: the launcher passes on its configuration');
  return input;
}

function fileTextOf(read: string | Failure): FileText {
  return read instanceof Failure ? { failure: read.message } : { text: fileLines(read) };
}

/** Reads a file on a running server, which a pipe or a device could block. */
export function rereadFile(disk: Disk, path: string): FileText {
  const stat = disk.statNow(path);
  if (stat instanceof Failure) return { failure: stat.message };
  if (stat.kind !== 'file') return { failure: 'Not a regular file' };
  return fileTextOf(disk.loadTextNow(path));
}

/** A directory that cannot be listed may hold the file with the password, so it is an error. */
function namesIn(disk: Disk, path: string): ReturnType<Files['listDirectory']> {
  const names = disk.readDirectoryNow(path);
  if (!(names instanceof Failure)) return names;
  return ['ENOENT', 'ENOTDIR'].includes(names.code) ? undefined : { failure: names.message };
}

/** A check does not open the log: one that it created as root would be closed to the server. */
export function missingDirectory(disk: Disk, file: string): string | undefined {
  const found = disk.statNow(file.replace(/[^\\/]*$/, '.'));
  return found instanceof Failure ? found.message : undefined;
}

/** Returns a validator for `user` lines. Each user may be declared only once. */
function userCheck(registry: Registry): (line: readonly string[]) => string | undefined {
  let users: Users | undefined;
  const names = new Set<string>();
  return (line) => {
    const [name] = line;
    if (names.has(name)) return `Error in user declaration '${name}': ${ruleErrors.duplicate}`;
    names.add(name);
    users ??= new Users(registry, { hasAllChannels: false });
    return users.wrongLine(line);
  };
}

function isCommand(registry: Registry, name: string): boolean {
  const bytes = latin1Bytes(name);
  return registry.findOriginal(bytes, 0, bytes.length) !== undefined;
}

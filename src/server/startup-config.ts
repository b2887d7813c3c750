/** Reads the start-up configuration from the command line, a file and standard input. */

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
  type LoadOptions,
  type LoadResult,
  loadConfig,
} from '../database/engine/config/config-file.ts';
import type { Registry } from '../database/engine/registry/registry.ts';
import { redisVersion } from '../database/engine/version.ts';

export interface StartConfiguration {
  readonly lines: LoadResult;
  /** An absolute path, or empty if there is no file. */
  readonly configFile: string;
  /** What was read from standard input. */
  readonly input: string;
  /** Loads the same sources into a new `Config`, as a restart would. It has no side effects. */
  readonly reread: () => {
    readonly config: Config;
    readonly lines: LoadResult;
    readonly startDirectory: string;
  };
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
  const read = readsStandardInput ? host.readInputNow() : '';
  const input = read instanceof Failure ? '' : fileLines(read);
  const standardInput = readsStandardInput ? input : undefined;
  const load = (into: Config, files: Files): LoadResult => {
    // The container image sets this variable. It changes only the default, so any configuration can
    // override it. If the image passed a command-line argument instead, a configuration file could
    // not override that argument.
    if (host.environment('STARLING_PROTECTED_MODE_DEFAULT') === 'no') {
      into.changeDefault('protected-mode', false);
    }
    return loadConfig(
      into,
      { configFile, standardInput, options },
      {
        ...files,
        version: redisVersion,
        hasBackslashes: isWindowsPath(startDirectory),
        isCommand: (name) => isCommand(registry, name),
        isForeignCommand,
        checkUser: userCheck(registry),
      },
    );
  };
  const reread: StartConfiguration['reread'] = () => {
    const resolved = (path: string): string => absolutePath(next.directory(), path);
    const next: Config = new Config({
      directory: startDirectory,
      memoryLimitBytes: () => host.memoryLimitBytes(),
      changeDirectory: (path) => ({ path: resolved(path) }),
      log: () => {},
    });
    const lines = load(next, {
      readFile: (path) => rereadFile(disk, resolved(path)),
      listDirectory: (path) => namesIn(disk, resolved(path)),
    });
    return { config: next, lines, startDirectory };
  };
  const lines = load(config, {
    readFile: (path) => readFile(disk, path),
    listDirectory: (path) => namesIn(disk, path),
    tryLogFile: (path) =>
      args.includes(checkOption) ? missingDirectory(disk, path) : log.toFile(path)?.message,
  });
  return { lines, configFile, input, reread };
}

type Files = Pick<LoadOptions, 'readFile' | 'listDirectory' | 'tryLogFile'>;

function readFile(disk: Disk, path: string): FileText {
  const text = disk.loadTextNow(path);
  return text instanceof Failure ? { failure: text.message } : { text: fileLines(text) };
}

/** Reads a file on a running server, which a pipe or a device could block. */
export function rereadFile(disk: Disk, path: string): FileText {
  const stat = disk.statNow(path);
  if (stat instanceof Failure) return { failure: stat.message };
  return stat.kind === 'file' ? readFile(disk, path) : { failure: 'Not a regular file' };
}

function namesIn(disk: Disk, path: string): readonly string[] {
  const names = disk.readDirectoryNow(path);
  return names instanceof Failure ? [] : names;
}

/** A check does not open the log: one that it created as root would be closed to the server. */
export function missingDirectory(disk: Disk, file: string): string | undefined {
  const found = disk.statNow(file.replace(/[^\\/]*$/, '.'));
  return found instanceof Failure ? found.message : undefined;
}

/**
 * Reads the existing file for CONFIG REWRITE. A missing file counts as empty. Any other failure is
 * returned, so that an unreadable file is not overwritten.
 */
export function oldConfiguration(disk: Disk, path: string): string | Failure {
  const text = disk.loadTextNow(path);
  if (!(text instanceof Failure)) return fileLines(text);
  return text.code === 'ENOENT' ? '' : text;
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

/**
 * The working directory, and the conversion of paths for system calls.
 *
 *   'dump.rdb'   ── at ──▶   a Buffer for Node's file functions
 *
 * (1) Paths are byte strings and reach the system unchanged, so names need not be UTF-8.
 * (2) An embedded server has its own working directory and does not change that of the process.
 * (3) A working directory is a directory, not a name. If it is deleted or moved and another takes
 *     its name, no path leads into the other one, which may hold another database.
 */
import {
  type BigIntStats,
  closeSync,
  openSync,
  readlinkSync,
  realpathSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { isAbsolute, join, relative, resolve, sep, toNamespacedPath } from 'node:path';
import { byteText, isUnicode, unicodeText } from '../../common/base/byte-text.ts';
import { Failure, failure } from '../../common/platform/failure.ts';
import { attempt, attemptVoid } from './failures.ts';
import { pipeName } from './network/pipe-name.ts';

export const onWindows = process.platform === 'win32';

export interface WorkingDirectory {
  /** The absolute path of the directory. */
  readonly path: string;
  change(path: string): Failure | undefined;
  /** Resolves a path against this directory, for Node's file functions. */
  at(path: string): Buffer;
}

export const processDirectory: WorkingDirectory = {
  get path() {
    const unicode = currentDirectory();
    const path = byteText(unicode);
    if (!unicode.includes('\ufffd')) return path;
    // The name is not valid UTF-8, so read its bytes from the kernel.
    const exact = attempt(() => readlinkSync('/proc/self/cwd', 'latin1'));
    return typeof exact === 'string' ? exact : path;
  },
  change: (path) => attemptVoid(() => changeDirectory(path)),
  at(path) {
    // A relative path follows the directory, because the kernel resolves it.
    const inner = innerPath(processDirectory.path, path);
    const isMoved = inner !== undefined && isReplaced(processDirectory.path, statsOf('.'));
    return bytesOf(isMoved ? inner : path);
  },
};

/** Returns the process's working directory, or an empty string if it has been removed. */
export function currentDirectory(): string {
  const path = attempt(() => process.cwd());
  return typeof path === 'string' ? path : '';
}

/** Unlike `process.cwd`, this does not rely on a cached name. */
export function isDirectoryDeleted(): boolean {
  const path = attempt(() => realpathSync.native('.'));
  return path instanceof Failure && path.code === 'ENOENT' && !onWindows;
}

/** The working directory as one thread knows it. Each thread caches the name that it first saw. */
export interface KnownDirectory {
  readonly path: string;
  readonly identity: string;
}

export function knownDirectory(): KnownDirectory {
  return { path: processDirectory.path, identity: identityOf(statsOf('.')) };
}

/** Like `processDirectory`, for paths that come from the thread that made `known`. */
export function directoryKnownAs(known: KnownDirectory): WorkingDirectory {
  return {
    ...processDirectory,
    at(path) {
      const inner = innerPath(known.path, path);
      const stats = statsOf('.');
      const isMoved = identityOf(stats) === known.identity && isReplaced(known.path, stats);
      return bytesOf(isMoved ? (inner ?? path) : path);
    },
  };
}

function identityOf(stats: BigIntStats | Failure): string {
  return stats instanceof Failure ? '' : `${stats.dev}:${stats.ino}`;
}

/** Returns a private working directory, which is initially the process's working directory. */
export function guestDirectory(): WorkingDirectory {
  let directory = processDirectory.path;
  let stats = statsOf(directory);
  return {
    get path() {
      return directory;
    },
    change(path) {
      const next = resolve(directory, path);
      const found = statsOf(next);
      if (found instanceof Failure) return found;
      if (!found.isDirectory()) return failure('ENOTDIR');
      directory = next;
      stats = found;
      return undefined;
    },
    at(path) {
      const whole = isAbsolute(path) ? path : join(directory, path);
      const inner = innerPath(directory, whole);
      const isGone = inner !== undefined && isReplaced(directory, stats);
      return bytesOf(isGone ? join(directory, nowhere, inner) : whole);
    },
  };
}

/** A directory that does not exist, and whose parent does not exist either. */
const nowhere = '.starling-replaced/none';

function statsOf(path: string): BigIntStats | Failure {
  return attempt(() => statSync(bytesOf(path), { bigint: true }));
}

/** Returns `path` relative to `directory`, or undefined unless it is an absolute path inside. */
function innerPath(directory: string, path: string): string | undefined {
  if (directory === '' || !path.startsWith(directory)) return undefined;
  const next = path.charAt(directory.length);
  if (next !== '' && next !== '/' && next !== sep) return undefined;
  return `.${path.slice(directory.length)}`;
}

/** True if `path` no longer leads to the directory that had the stats `known`. */
function isReplaced(path: string, known: BigIntStats | Failure): boolean {
  if (known instanceof Failure) return false;
  const found = statsOf(path);
  if (found instanceof Failure) return found.code === 'ENOENT';
  if (found.ino !== known.ino || found.dev !== known.dev) return true;
  // A deleted directory's inode is reused. Without `statx`, the birth time is the change time.
  const isReborn = found.birthtimeNs !== known.birthtimeNs && found.birthtimeNs !== found.ctimeNs;
  return isReborn && keepsBirthTime(path);
}

const overlayfs = 0x794c7630;

/**
 * In a container, the first write gives a directory of the image a new birth time. Other systems
 * than Linux let programs change it.
 */
function keepsBirthTime(path: string): boolean {
  if (process.platform !== 'linux') return false;
  const found = attempt(() => statfsSync(bytesOf(path)));
  return !(found instanceof Failure) && found.type !== overlayfs;
}

/** The maximum length of a Unix socket path, without the NUL. The system truncates longer paths. */
export const socketPathBytesMax = process.platform === 'linux' ? 107 : 103;

/** Returns a Unix socket's path as the string that Node needs, or a pipe name on Windows. */
export function socketPath(directory: WorkingDirectory, path: string): string | Failure {
  if (onWindows) return pipeName(unicodeText(directory.path), unicodeText(path));
  const whole = directory.at(path).toString('latin1');
  const near = relative(processDirectory.path, whole);
  // Closing a listener removes the path, and an application may change its directory before that.
  const isNear = directory === processDirectory || whole.length > socketPathBytesMax;
  const bytes = isNear && near.length < whole.length ? near : whole;
  if (!isUnicode(bytes)) return failure('EINVAL');
  if (bytes.length <= socketPathBytesMax) return unicodeText(bytes);
  return new Failure('ENAMETOOLONG', 'File name too long');
}

/**
 * On Windows, a longer path than this needs the namespace prefix. Node adds that prefix to string
 * paths, but not to Buffers.
 */
const plainPathLengthMax = 240;

function bytesOf(path: string): Buffer {
  if (onWindows) {
    const whole = resolve(unicodeText(path));
    if (whole.length > plainPathLengthMax) return Buffer.from(toNamespacedPath(whole));
  }
  return Buffer.from(path, 'latin1');
}

/**
 * `process.chdir` takes only strings. A directory whose path is not UTF-8 is therefore opened, and
 * entered through its descriptor in /proc.
 */
function changeDirectory(path: string): void {
  if (isUnicode(path)) {
    process.chdir(unicodeText(path));
    return;
  }
  const number = openSync(bytesOf(path), 'r');
  try {
    process.chdir(`/proc/self/fd/${number}`);
  } finally {
    closeSync(number);
  }
}

/** If the path is a Buffer, some of Deno's functions throw a TypeError instead of their error. */
export function textIfUnicode(path: Buffer): string | Buffer {
  const text = path.toString();
  return path.equals(Buffer.from(text)) ? text : path;
}

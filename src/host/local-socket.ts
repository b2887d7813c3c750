/**
 * Finds the sockets of an embedded database from its data directory. The database and the
 * command-line tools both use this module. Paths are ordinary Unicode strings here.
 *
 *   DIRECTORY/.starling/           accessible only to its owner
 *   DIRECTORY/.starling/socket     serves clients
 *   DIRECTORY/.starling/console    opens the web console
 *
 * (1) The path of a Unix socket has at most about 100 bytes, and clients differ in how they decode
 *     it from a URL. If it is too long or has special characters, an alias is used instead.
 * (2) On Windows the sockets are named pipes. By default only the pipe's creator and administrators
 *     may write to one.
 * (3) On macOS a socket makes file watchers fail, so the sockets are outside the directory.
 * (4) An address leads to one data directory or nowhere, however long a client keeps it.
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';

export const privateName = '.starling';
/** The option of `open` by which a command-line tool identifies itself. */
export const toolOption = Symbol.for('starling.tool');

type SocketName = 'socket' | 'console';
const socketNames: readonly SocketName[] = ['socket', 'console'];

/** macOS allows 103 bytes. The rest is for the socket's name and for slashes that clients add. */
const plainDirectory = /^[\w/.+-]{1,90}$/;

/** Returns true if an application has ever opened the directory. */
export function isDatabaseDirectory(directory: string): boolean {
  return fs.existsSync(join(directory, privateName));
}

/** Returns true if the path has a form that `socketAddress` returns. */
export function isDatabaseSocket(path: string): boolean {
  return /(?:\.starling\/|[\\/-][0-9a-f]{16}[/-])socket$/.test(path);
}

/** Returns the path for `net.connect`. Throws if the private directory is inaccessible. */
export function socketAddress(directory: string, name: SocketName = 'socket'): string {
  const home = canonicalPath(join(directory, privateName));
  if (process.platform === 'win32') {
    return `\\\\.\\pipe\\starling-${digestOf(home.toLowerCase())}-${name}`;
  }
  const outside = outsideAddress(home, name);
  if (outside !== undefined) return outside;
  if (plainDirectory.test(home)) return join(home, name);
  try {
    return join(linkAlias(home), name);
  } catch (error) {
    if (!fs.existsSync('/proc/self/fd')) throw error;
    return descriptorAlias(home, name);
  }
}

/** Returns true if the address is an alias that has been removed. `socketAddress` restores it. */
export function lacksAlias(address: string): boolean {
  const parent = dirname(address);
  return process.platform !== 'win32' && basename(parent) !== privateName && !fs.existsSync(parent);
}

/** Removes the sockets of a server that has stopped. The caller holds the directory's lock. */
export function removeSockets(directory: string): void {
  const home = join(directory, privateName);
  for (const name of socketNames) {
    for (const path of [join(home, name), outsideAddress(home, name)]) {
      if (path !== undefined) quietly(() => fs.unlinkSync(path));
    }
  }
}

/** Removes the link that `linkAlias` may have made for a directory that is being removed. */
export function removeAlias(directory: string): void {
  const home = join(directory, privateName);
  if (process.platform === 'win32' || plainDirectory.test(home)) return;
  quietly(() => fs.unlinkSync(linkAlias(home)));
}

/** See (3). The directory does not depend on TMPDIR, because all processes must agree on it. */
function outsideAddress(home: string, name: SocketName): string | undefined {
  if (process.platform !== 'darwin') return undefined;
  return quietly(() => join(userDirectory('/tmp'), `${digestOf(home)}-${name}`));
}

function quietly<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** The system also resolves case and short names, but fails on some Windows volumes. */
export function canonicalPath(path: string): string {
  try {
    return fs.realpathSync.native(path);
  } catch {
    return fs.realpathSync(path);
  }
}

/** The descriptors by device and inode. They stay open, because clients may still use them. */
const descriptors = new Map<string, number>();

/**
 * The alias on a system without a writable temporary directory. It names the process, so that it is
 * also valid in child processes. The descriptor's number is reused once its thread has ended, so
 * the alias ends in a link that only this directory has; see (4).
 */
function descriptorAlias(home: string, name: SocketName): string {
  const { dev, ino } = fs.statSync(home, { bigint: true });
  const key = `${dev}:${ino}`;
  const number = descriptors.get(key) ?? fs.openSync(home, 'r');
  descriptors.set(key, number);
  const link = `${digestOf(home)}-${name}`;
  quietly(() => fs.symlinkSync(name, join(home, link)));
  return `/proc/${fs.readlinkSync('/proc/self')}/fd/${number}/${link}`;
}

/**
 * Returns a symbolic link in a private temporary directory. Systems remove old temporary files, so
 * a long-running process must call this function from time to time.
 */
export function linkAlias(home: string): string {
  const parent = plainDirectory.test(join(tmpdir(), 'x'.repeat(36))) ? tmpdir() : '/tmp';
  const link = join(userDirectory(parent), digestOf(home));
  const fresh = `${link}.${crypto().randomUUID()}`;
  fs.symlinkSync(home, fresh);
  fs.renameSync(fresh, link);
  return link;
}

function userDirectory(parent: string): string {
  const userId = process.geteuid?.();
  const directory = join(parent, `starling-${userId}`);
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  const found = fs.lstatSync(directory);
  if (!found.isDirectory() || found.uid !== userId || (found.mode & 0o077) !== 0) {
    throw new Error(`${directory} must be a directory that only this user can access`);
  }
  return directory;
}

/** Most paths need no alias, and the module takes several milliseconds to load. */
function crypto(): typeof import('node:crypto') {
  return process.getBuiltinModule('node:crypto');
}

function digestOf(path: string): string {
  return crypto().createHash('sha256').update(path).digest('hex').slice(0, 16);
}

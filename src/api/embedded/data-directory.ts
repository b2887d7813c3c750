/** Creates and checks the data directory, and notices if another directory takes its name. */

import * as fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { byteText } from '../../common/base/byte-text.ts';
import type { Failure } from '../../common/platform/failure.ts';
import type { Lock } from '../../common/platform/locks.ts';
import { canonicalPath, privateName } from '../../host/local-socket.ts';
import { literalPath } from '../../host/options/check.ts';
import { nodeDisk } from '../../platforms/node/disk.ts';
import { attemptVoid } from '../../platforms/node/failures.ts';
import { isInPlace } from '../../platforms/node/locks/lock-directory.ts';
import { nodeLocks, sharedFileSystemOf } from '../../platforms/node/locks/locks.ts';
import { onWindows } from '../../platforms/node/working-directory.ts';
import type { Settings } from './settings.ts';
import { removeTemporary } from './temporary-directory.ts';

export const lockDetail = 'embedded database';
const privateMode = 0o700;

export class DataDirectory {
  /** The canonical path. */
  readonly path: string;
  readonly inode: Pick<fs.BigIntStats, 'dev' | 'ino'>;
  readonly #isTemporary: boolean;
  /** While the directory is open, no other gets its inode. On Windows it could not be renamed. */
  #number: number | undefined;

  constructor(path: string, { isMemory }: Settings) {
    this.path = path;
    this.#isTemporary = isMemory;
    this.#number = onWindows ? undefined : fs.openSync(path, 'r');
    const { dev, ino } = fs.statSync(path, { bigint: true });
    this.inode = { dev, ino };
  }

  get isReplaced(): boolean {
    return !isInPlace(this.path, this.inode);
  }

  close(): void {
    if (this.#isTemporary && !this.isReplaced) removeTemporary(this.path);
    if (this.#number !== undefined) fs.closeSync(this.#number);
    this.#number = undefined;
  }
}

/** Returns the directory's canonical path. */
export function prepareDirectory(path: string, { allowNetworkFileSystem }: Settings): string {
  const whole = resolve(path);
  const first = fs.mkdirSync(whole, { recursive: true, mode: privateMode });
  // A power failure must not undo the creation of a directory that holds synced writes.
  for (let made = whole; first !== undefined && made.length >= first.length; made = dirname(made)) {
    nodeDisk().syncDirectoryNow(byteText(dirname(made)));
  }
  const directory = canonicalPath(whole);
  const shared = sharedFileSystemOf(byteText(directory));
  if (shared !== undefined && !allowNetworkFileSystem) {
    throw new Error(
      `${directory} is on a shared file system (${shared}), where processes on other machines ` +
        'cannot be locked out. Use a local disk. If only this machine uses the directory, pass ' +
        '{ allowNetworkFileSystem: true }',
    );
  }
  return directory;
}

/**
 * Makes git ignore a new database, unless its directory also holds files of the application. An
 * existing database may be committed on purpose.
 */
export function ignoreInGit(directory: string): void {
  const own = /^(?:\.starling|dump\.rdb)$/;
  if (!fs.readdirSync(directory).every((name) => own.test(name))) return;
  attemptVoid(() => fs.writeFileSync(join(directory, '.gitignore'), '*\n', { flag: 'wx' }));
}

/** The permissions of the private directory are what keeps other users from connecting. */
export function makePrivate(directory: string): void {
  const home = join(directory, privateName);
  const failed = attemptVoid(() => fs.mkdirSync(home, privateMode));
  if (failed !== undefined && failed.code !== 'EEXIST')
    throw new Error(`${home}: ${failed.message}`);
  if (onWindows) return;
  const userId = process.geteuid?.();
  const { mode, uid } = fs.statSync(home);
  if (uid !== userId && userId !== 0) {
    throw new Error(`${home} belongs to user ${uid}. Run all processes as the same user`);
  }
  if ((mode & 0o077) === 0) return;
  attemptVoid(() => fs.chmodSync(home, privateMode));
  if ((fs.statSync(home).mode & 0o077) !== 0) {
    throw new Error(`${home} cannot be made private. Use a file system with Unix permissions`);
  }
}

export function takeLock(directory: string, name: string): Promise<Lock | Failure> {
  const path = byteText(join(directory, privateName, name));
  return new Promise((done) => nodeLocks().take(path, lockDetail, done));
}

/** Checks the directory that was passed to the function `caller`. */
export function pathOf(path: unknown, caller: string): string {
  if (path instanceof URL) return fileURLToPath(path);
  const expects = `${caller} expects the path of a directory, as in ${caller}('./data')`;
  if (typeof path !== 'string' || path === '') throw new TypeError(expects);
  // A scheme has at least two letters, unlike a drive. The URL may contain a password.
  const scheme = /^(?:file:|[a-z][a-z0-9+.-]+:\/\/)/i.exec(path)?.[0];
  if (scheme === undefined && /(?:redis|valkey)s?:\//i.test(path)) {
    throw new TypeError(
      `${expects}, or a server's URL. This URL is mistyped or has quotes or spaces`,
    );
  }
  if (scheme === undefined) return literalPath(path);
  const advice = /^file:/i.test(scheme)
    ? 'Pass new URL(…)'
    : "A server's URL begins with redis:// or rediss://";
  throw new TypeError(`${expects}, not a ${scheme} URL. ${advice}`);
}

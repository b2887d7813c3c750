/**
 * A lock on Linux: a directory that contains a listening Unix socket. Such a socket is found by its
 * inode, so it is visible from every container that mounts the directory.
 *
 *   PATH/ID           the socket; ID is random
 *   PATH/ID.holder    names the holder
 *
 * (1) The directory is prepared under another name and then renamed to PATH. A rename replaces only
 *     an empty directory, so it succeeds for one process.
 * (2) A socket in PATH therefore listened when it appeared. Once it refuses a connection, its
 *     holder is gone for good and anyone may remove its files. No later holder uses the same names,
 *     so a process that is paused before it removes them does no harm.
 * (3) The files have the sticky bit, which makes systemd-tmpfiles keep them. It recognizes a live
 *     socket only by the path that it was bound to, and the rename changes that path.
 */
import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt, attemptVoid } from '../failures.ts';
import { uniqueId } from '../unique-id.ts';
import {
  at,
  attemptsMax,
  type Held,
  isInPlace,
  lockedBy,
  makeLockDirectory,
} from './lock-directory.ts';
import { ShortPath } from './short-path.ts';

/** Yields the address of a socket, and is resumed with true if that socket is abandoned. */
export type Attempt<Result> = Generator<string, Result, boolean>;

const holderSuffix = '.holder';
const stickyBit = 0o1000;

export function* takeSocketLock(path: string, holder: string): Attempt<Held | Failure> {
  for (let attempts = 0; attempts < attemptsMax; attempts++) {
    const result = (yield* removeAbandoned(path)) ?? install(path, holder);
    if (result !== undefined) return result;
  }
  return lockedBy();
}

/** Empties the directory, unless its holder is alive. */
function* removeAbandoned(path: string): Attempt<Failure | undefined> {
  const names = attempt(() => fs.readdirSync(at(path), 'latin1'));
  if (names instanceof Failure) return names.code === 'ENOENT' ? undefined : names;
  for (const id of names.filter((name) => !name.endsWith(holderSuffix))) {
    const short = attempt(() => new ShortPath(path, id));
    if (short instanceof Failure) return short.code === 'ENOENT' ? undefined : short;
    const isAbandoned = yield short.address;
    short.close();
    if (!isAbandoned) return lockedBy(join(path, id + holderSuffix));
  }
  for (const name of names) {
    const failed = attemptVoid(() => fs.unlinkSync(at(join(path, name))));
    if (failed !== undefined && failed.code !== 'ENOENT') return failed;
  }
  return undefined;
}

/** Returns undefined if another process was faster; see (1). */
function install(path: string, holder: string): Held | Failure | undefined {
  const id = uniqueId();
  const prepared = `${path}.${id}`;
  const server = createServer((socket) => socket.destroy());
  server.on('error', () => {});
  const remove = (directory: string): void => {
    for (const name of [id, id + holderSuffix]) {
      attemptVoid(() => fs.unlinkSync(at(join(directory, name))));
    }
    attemptVoid(() => fs.rmdirSync(at(directory)));
    server.close();
  };
  const stats = attempt(() => {
    makeLockDirectory(prepared);
    // The lock also works without the holder's name, which a full disk has no room for.
    const holderFile = at(join(prepared, id + holderSuffix));
    attemptVoid(() => fs.writeFileSync(holderFile, `${holder}\n`, 'latin1'));
    attemptVoid(() => fs.chmodSync(holderFile, stickyBit | 0o644));
    const short = new ShortPath(prepared, id);
    // With `exclusive`, a worker of Node's cluster module listens itself, and synchronously.
    server.listen({ path: short.address, exclusive: true }).unref();
    short.close();
    if (!fs.existsSync(at(join(prepared, id)))) throw noSockets;
    fs.chmodSync(at(join(prepared, id)), stickyBit | 0o666);
    const found = fs.statSync(at(join(prepared, id)), { bigint: true });
    fs.renameSync(at(prepared), at(path));
    return found;
  });
  if (!(stats instanceof Failure)) {
    const socket = at(join(path, id));
    const isHeld = (now: string): boolean =>
      isInPlace(now === path ? socket : at(join(now, id)), stats);
    return { isHeld, release: remove };
  }
  remove(prepared);
  return stats.code === 'ENOTEMPTY' || stats.code === 'EEXIST' ? undefined : stats;
}

const noSockets = new Failure('ENOSOCKETS', 'A Unix socket cannot be created in the directory');

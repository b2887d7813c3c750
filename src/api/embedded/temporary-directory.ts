/**
 * The directory for the sockets of a database in memory. A process that is killed, as by Ctrl-C,
 * leaves it behind, so the next process that needs one removes those that were abandoned.
 *
 * (1) A directory is abandoned if it has the mark and its lock is free. The mark is made after the
 *     lock has been taken, so a directory that is just being prepared is safe.
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { byteText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Lock } from '../../common/platform/locks.ts';
import { canonicalPath, removeAlias } from '../../host/local-socket.ts';
import { attempt, attemptVoid } from '../../platforms/node/failures.ts';
import { nodeLocks } from '../../platforms/node/locks/locks.ts';

const prefix = 'starling-memory-';
const markName = 'temporary';
const locks = new Map<string, Lock>();
let swept: Promise<void> | undefined;

/** Returns the canonical path of a new directory. */
export async function temporaryDirectory(): Promise<string> {
  swept ??= removeAbandoned();
  await swept;
  const path = canonicalPath(fs.mkdtempSync(join(tmpdir(), prefix)));
  if (await lock(path)) attemptVoid(() => fs.writeFileSync(join(path, markName), ''));
  return path;
}

export function removeTemporary(path: string): void {
  removeAlias(path);
  locks.get(path)?.release();
  locks.delete(path);
  attemptVoid(() => fs.rmSync(path, { recursive: true, maxRetries: 3 }));
}

async function removeAbandoned(): Promise<void> {
  const home = attempt(() => canonicalPath(tmpdir()));
  const names = home instanceof Failure ? home : attempt(() => fs.readdirSync(home));
  if (home instanceof Failure || names instanceof Failure) return;
  for (const name of names.filter((one) => one.startsWith(prefix))) {
    const path = join(home, name);
    const stats = attempt(() => fs.lstatSync(path));
    if (stats instanceof Failure || !stats.isDirectory()) continue;
    const isOwn = stats.uid === (process.geteuid?.() ?? stats.uid);
    if (isOwn && fs.existsSync(join(path, markName)) && (await lock(path))) removeTemporary(path);
  }
}

async function lock(path: string): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<Lock | Failure>();
  nodeLocks().take(byteText(join(path, `${markName}.lock`)), 'database in memory', resolve);
  const taken = await promise;
  if (!(taken instanceof Failure)) locks.set(path, taken);
  return !(taken instanceof Failure);
}

/** What both kinds of lock have in common: a directory with a file that names the holder. */
import { type BigIntStats, chmodSync, chownSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { isUnicode, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { lockedCode } from '../../../common/platform/locks.ts';
import { attempt, attemptVoid } from '../failures.ts';
import { optionalCall } from '../limits/call-filter.ts';

/** A lock that has been taken. `path` is where it is expected now. */
export interface Held {
  isHeld(path: string): boolean;
  release(path: string): void;
}

/**
 * False if the path no longer leads to the file, which must still be open so that its inode is not
 * reused. An error such as EIO proves nothing.
 */
export function isInPlace(file: string | Buffer, stats: Pick<BigIntStats, 'dev' | 'ino'>): boolean {
  const found = attempt(() => statSync(file, { bigint: true }));
  if (found instanceof Failure) return found.code !== 'ENOENT' && found.code !== 'ENOTDIR';
  return found.ino === stats.ino && found.dev === stats.dev;
}

/** An attempt is repeated only if another process took or released the lock in the meantime. */
export const attemptsMax = 100;
const holderLengthMax = 500;

/** Converts a byte string for Node's file functions. Some of Deno's do not accept a Buffer. */
export function at(path: string): string | Buffer {
  return isUnicode(path) ? unicodeText(path) : Buffer.from(path, 'latin1');
}

/**
 * Creates a directory with the owner and permissions of its parent. Every user who can write the
 * data can then remove the lock of a crashed process, even if that process ran as root.
 */
export function makeLockDirectory(path: string): void {
  mkdirSync(at(path));
  const { gid, mode, uid } = statSync(at(dirname(path)));
  optionalCall(() => chownSync(at(path), -1, gid));
  optionalCall(() => chownSync(at(path), uid, -1));
  attemptVoid(() => chmodSync(at(path), mode & 0o7777));
}

/** Returns the failure that names the holder of a lock. */
export function lockedBy(holderFile?: string): Failure {
  const text = holderFile && attempt(() => readFileSync(at(holderFile), 'latin1'));
  const holder = typeof text === 'string' ? text.split('\n')[0].slice(0, holderLengthMax) : '';
  return new Failure(lockedCode, holder || 'another process');
}

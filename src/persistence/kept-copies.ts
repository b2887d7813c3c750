/**
 * Names and limits the copies of data sets that the server would otherwise have destroyed.
 *
 *   <dbfilename>.previous-<UTC time>
 *
 * (1) A new copy displaces the oldest one that is at most twice its size. Failing that, a copy that
 *     has such a successor gives way, or else the smallest. A series of nearly empty copies thus
 *     takes one place, and never that of the last full one.
 * (2) The newest copy stays, because the log has just named it.
 */
import { isoText } from '../base/calendar.ts';
import type { Disk } from '../platform/disk.ts';
import { Failure } from '../platform/failure.ts';
import { pathIn } from './rdb-file.ts';

export interface KeptCopy {
  readonly path: string;
  readonly sizeBytes: number;
}

const infix = '.previous-';
const stampPattern = /^\d{8}T\d{6}\.\d{3}Z$/;

/** Returns the copies to delete. `copies` is sorted from oldest to newest. */
export function surplusCopies<Copy extends KeptCopy>(
  copies: readonly Copy[],
  copiesMax: number,
): Copy[] {
  const older = copies.slice(0, -1);
  const yieldsTo = (copy: Copy, newer: readonly Copy[]): boolean =>
    newer.some(({ sizeBytes }) => copy.sizeBytes <= 2 * sizeBytes);
  const displaced = new Set([
    ...older.filter((copy) => yieldsTo(copy, copies.slice(-1))),
    ...older.filter((copy, i) => yieldsTo(copy, copies.slice(i + 1))),
  ]);
  // The sizes of the rest decrease.
  const [, ...smaller] = older.filter((copy) => !displaced.has(copy));
  return [...displaced, ...smaller.reverse()].slice(0, Math.max(0, copies.length - copiesMax));
}

/** Returns the copies of the RDB file `name`, oldest first. */
export function rdbCopies(disk: Disk, directory: string, name: string): KeptCopy[] {
  const names = disk.readDirectoryNow(directory);
  const prefix = name + infix;
  return (names instanceof Failure ? [] : names).flatMap((one) => {
    if (!one.startsWith(prefix) || !stampPattern.test(one.slice(prefix.length))) return [];
    const path = pathIn(directory, one);
    const stat = disk.statNow(path);
    return stat instanceof Failure ? [] : { path, sizeBytes: stat.sizeBytes };
  });
}

/** Returns an unused path for a copy of the RDB file at `path`. */
export function rdbCopyPath(disk: Disk, path: string, nowMs: number): string {
  for (let ms = nowMs; ; ms++) {
    const copy = path + infix + isoText(ms).replace(/[-:]/g, '');
    if (disk.statNow(copy) instanceof Failure) return copy;
  }
}

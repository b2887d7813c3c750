/**
 * Names and limits the copies of data sets that the server would otherwise have destroyed.
 *
 *   <dbfilename>.previous-<UTC time>
 *   <appenddirname>.previous-<number>/        an empty directory is used again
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

export interface KeptAof extends KeptCopy {
  readonly files: readonly string[];
  readonly keptMs: number;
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

/** Returns the copies of the RDB file at the absolute path `original`, oldest first. */
export function rdbCopies(disk: Disk, original: string): KeptCopy[] {
  const prefix = original + infix;
  return pathsIn(disk, original.slice(0, original.lastIndexOf('/')) || '/').flatMap((path) => {
    if (!path.startsWith(prefix) || !stampPattern.test(path.slice(prefix.length))) return [];
    const stat = disk.statNow(path);
    return stat instanceof Failure ? [] : { path, sizeBytes: stat.sizeBytes };
  });
}

/** Returns the copies of the AOF directory `name`, oldest first, and a path for the next one. */
export function aofCopies(
  disk: Disk,
  directory: string,
  name: string,
): { readonly copies: KeptAof[]; readonly unused: string } {
  const prefix = pathIn(directory, name + infix);
  const copies = pathsIn(disk, directory)
    .filter((path) => path.startsWith(prefix) && /^\d+$/.test(path.slice(prefix.length)))
    .map((path) => describeAof(disk, path))
    .filter(({ files }) => files.length > 0)
    .sort((one, other) => one.keptMs - other.keptMs);
  let number = 1;
  while (copies.some(({ path }) => path === prefix + number)) number++;
  return { copies, unused: prefix + number };
}

export function describeAof(disk: Disk, path: string): KeptAof {
  const copy = { path, files: pathsIn(disk, path), sizeBytes: 0, keptMs: 0 };
  for (const stat of copy.files.map((file) => disk.statNow(file))) {
    if (stat instanceof Failure) continue;
    copy.sizeBytes += stat.sizeBytes;
    copy.keptMs = Math.max(copy.keptMs, stat.modifiedMs);
  }
  return copy;
}

function pathsIn(disk: Disk, directory: string): string[] {
  const names = disk.readDirectoryNow(directory);
  return names instanceof Failure ? [] : names.map((name) => pathIn(directory, name));
}

/** Returns an unused path for a copy of the RDB file at `path`. */
export function rdbCopyPath(disk: Disk, path: string, nowMs: number): string {
  for (let ms = nowMs; ; ms++) {
    const copy = path + infix + isoText(ms).replace(/[-:]/g, '');
    if (disk.statNow(copy) instanceof Failure) return copy;
  }
}

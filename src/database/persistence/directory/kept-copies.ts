/**
 * Finds the kept files of a data directory, and decides which of them give way.
 *
 * A new copy displaces the oldest one that is at most twice its size. Failing that, a copy that has
 * such a successor gives way, or else the smallest. A series of nearly empty copies thus takes one
 * place, and never that of the last full one.
 *
 * (1) The newest copy stays, because the log has just named it. On a full disk, it goes last.
 */
import { assert } from '../../../common/base/assert.ts';
import { isoText } from '../../../common/base/calendar.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { pathIn } from '../rdb-file.ts';
import { type DataNames, type KeptCause, parseKeptName, raftDirectoryName } from './names.ts';

export interface KeptCopy {
  readonly path: string;
  readonly sizeBytes: number;
}

/** A kept file, or the directory of a kept AOF. */
export interface KeptFile extends KeptCopy {
  /** The path within the data directory. */
  readonly name: string;
  readonly cause: KeptCause;
  /** When it was kept, in ISO 8601. */
  readonly time: string;
  /** The paths of the regular files that it consists of. */
  readonly files: readonly string[];
}

/** Small files stay up to this total, since deleting them would hardly help a full disk. */
const sparedBytesMax = 64 * 1024;

/** Returns the kept files, oldest first. */
export function findKept(disk: Disk, directory: string, names: DataNames): KeptFile[] {
  const below = (name: string): string[] =>
    namesIn(disk, pathIn(directory, name)).map((inner) => pathIn(name, inner));
  const inRaft = below(raftDirectoryName).flatMap((name) => [name, ...below(name)]);
  const found = [...namesIn(disk, directory), ...inRaft].flatMap((name): KeptFile[] => {
    const parsed = parseKeptName(name, names);
    if (parsed === undefined) return [];
    const parts = parsed.cause === 'replaced-aof' ? below(name) : [name];
    const files = parts.map((part) => pathIn(directory, part));
    let sizeBytes = 0;
    let modifiedMs = -1;
    for (const stat of files.map((file) => disk.statNow(file))) {
      if (stat instanceof Failure || stat.kind !== 'file') continue;
      sizeBytes += stat.sizeBytes;
      modifiedMs = Math.max(modifiedMs, stat.modifiedMs);
    }
    if (modifiedMs < 0) return [];
    const path = pathIn(directory, name);
    return [{ name, path, files, sizeBytes, time: isoText(modifiedMs), ...parsed }];
  });
  return found.sort((one, other) => Number(one.time > other.time) - Number(one.time < other.time));
}

/**
 * Returns the order in which files are deleted from a full disk. `files` is sorted from oldest to
 * newest. The evidence of a divergence goes first, because the group has the correct data. Lost
 * writes outlast copies, which are larger and mostly redundant. The newest file goes last.
 */
export function evictionOrder(files: readonly KeptFile[]): KeptFile[] {
  const large: KeptFile[] = [];
  let sparedBytes = 0;
  for (const file of files.toReversed()) {
    if (sparedBytes + file.sizeBytes <= sparedBytesMax) sparedBytes += file.sizeBytes;
    else large.unshift(file);
  }
  const newest = large.findLast(({ cause }) => cause !== 'raft-divergence');
  const rankOf = (file: KeptFile): number => {
    if (file.cause === 'raft-divergence') return 0;
    if (file === newest) return 3;
    return file.cause === 'lost-writes' ? 2 : 1;
  };
  large.sort((one, other) => rankOf(one) - rankOf(other));
  assert(newest === undefined || large.at(-1) === newest, 'kept files: the newest goes last');
  return large;
}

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

function namesIn(disk: Disk, directory: string): readonly string[] {
  const names = disk.readDirectoryNow(directory);
  return names instanceof Failure ? [] : names;
}

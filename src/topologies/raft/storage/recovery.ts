/**
 * Reads the log's files at start-up and repairs what a crash or the disk has done to them.
 *
 *   a torn tail                       cut off; nothing that was acknowledged is lost
 *   a corrupt record, a missing file  the log ends there, and the member is marked as damaged
 *   entries that a snapshot replaced  deleted
 *
 * (1) The member is marked as damaged before any evidence is removed. The files that it can no
 *     longer use are kept under another name, because they may be the only copy.
 * (2) What is kept is fsynced, because it may be only in the page cache after a process crash.
 */

import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  copyDamaged,
  moveDamaged,
  removeDamaged,
} from '../../../database/persistence/directory/damaged-files.ts';
import type { LogBase } from '../core/protocol.ts';
import type { RaftLog } from './log.ts';
import { cutFile, replaceSegments } from './log-files.ts';
import { firstIndexOf, Segment } from './segment.ts';

export interface RecoveryHost {
  readonly disk: Disk;
  readonly directory: string;
  /** True if the member has not caught up since it was last marked as damaged. */
  readonly wasDamaged: boolean;
  notice(text: string): void;
  reportLoss(text: string): void;
  /** Durably records that the log lacks acknowledged entries. */
  damaged(why: string): Failure | undefined;
}

/** Fills the empty `log`. Returns an index that is known to be committed. */
export function recoverLog(host: RecoveryHost, log: RaftLog, base: LogBase): number | Failure {
  const all = listSegments(host);
  if (all instanceof Failure) return all;
  const start = all.findLastIndex(({ firstIndex }) => firstIndex <= base.index + 1);
  const scan = new Scan(log, base);
  const kept: Segment[] = [];
  let damage: string | undefined;
  for (const segment of all.slice(Math.max(0, start))) {
    if (segment.firstIndex > scan.nextIndex) {
      damage = `entries are missing before ${segment.path}`;
      break;
    }
    const end = scan.read(segment);
    if (end instanceof Failure) return end;
    if (scan.isObsolete) break;
    kept.push(segment);
    if (end === segment.bytes) continue;
    const syncedIndex = segment.syncedIndexAfter(end);
    if (syncedIndex instanceof Failure) return syncedIndex;
    const next = all[all.indexOf(segment) + 1];
    const where = `at byte ${end} of ${segment.path}`;
    if (Math.max(syncedIndex, (next?.firstIndex ?? 0) - 1) > log.lastIndex) {
      damage = `the record ${where} is corrupt`;
    } else host.notice(`Removing an incomplete write ${where}`);
    segment.shorten(end);
    if (damage !== undefined) break;
  }
  // Files that end before the snapshot cannot be continued.
  if (!scan.hasReachedBase) kept.length = 0;
  const unmarked = damage === undefined ? undefined : host.damaged(damage);
  if (unmarked !== undefined) return unmarked;
  if (damage !== undefined) setAside(host, all.slice(Math.max(0, start + kept.length - 1)), kept);
  const isReplaced = kept.length === 0 && all.length > 0 && base.index > 0;
  const failed = isReplaced
    ? replaceSegments(host, all, base.index + 1)
    : removeOthers(host, all, kept);
  if (failed !== undefined) return failed;
  log.open(isReplaced ? all : kept);
  return Math.min(scan.commitIndex, log.lastIndex);
}

class Scan {
  commitIndex: number;
  /** The files continue another history than the snapshot, which has replaced them. */
  isObsolete = false;
  hasReachedBase = false;
  readonly #log: RaftLog;
  readonly #base: LogBase;

  constructor(log: RaftLog, base: LogBase) {
    this.#log = log;
    this.#base = base;
    this.commitIndex = base.index;
  }

  get nextIndex(): number {
    return this.#log.lastIndex + 1;
  }

  /** Returns the length of the segment's valid part. */
  read(segment: Segment): number | Failure {
    const base = this.#base;
    let expected = segment.firstIndex;
    this.hasReachedBase ||= expected === base.index + 1;
    return segment.read(0, (record, at) => {
      if (record.kind === 'checkpoint') {
        this.commitIndex = Math.max(this.commitIndex, record.commitIndex);
        return true;
      }
      if (record.index !== expected++) return false;
      if (record.index > base.index) {
        // The segment before this one may have ended with the entry that the snapshot replaced.
        this.isObsolete = record.index === base.index + 1 && record.term < base.term;
        if (this.isObsolete || record.index !== this.nextIndex) return false;
        if (record.term < this.#log.lastTerm) return false;
        this.#log.found(record);
      } else if (record.index === base.index) {
        this.isObsolete = record.term !== base.term;
        this.hasReachedBase = !this.isObsolete;
      }
      segment.note(record.index, at);
      return !this.isObsolete;
    });
  }
}

function listSegments({ directory, disk }: RecoveryHost): Segment[] | Failure {
  const names = disk.readDirectoryNow(directory);
  if (names instanceof Failure) return names;
  const segments: Segment[] = [];
  for (const name of names) {
    const firstIndex = firstIndexOf(name);
    if (firstIndex === undefined) continue;
    const segment = new Segment(disk, directory, firstIndex);
    const stat = disk.statNow(segment.path);
    if (stat instanceof Failure) return stat;
    segment.bytes = stat.sizeBytes;
    segments.push(segment);
  }
  return segments;
}

/**
 * Keeps the files in place of those of an earlier failure that has been repaired. One that stays in
 * use is copied.
 */
function setAside(
  host: RecoveryHost,
  segments: readonly Segment[],
  kept: readonly Segment[],
): void {
  const { directory, disk } = host;
  if (!host.wasDamaged) removeDamaged(disk, directory);
  for (const segment of segments.toReversed()) {
    const { path } = segment;
    if (!kept.includes(segment) && moveDamaged(disk, path) === undefined) continue;
    const failed = copyDamaged(disk, path);
    // The file has been moved if only the directory sync failed, and that sync is repeated.
    if (failed === undefined || failed.code === 'ENOENT') continue;
    host.reportLoss(`${path} is damaged. No copy can be kept: ${failed.message}`);
  }
}

function removeOthers(
  { directory, disk }: RecoveryHost,
  all: readonly Segment[],
  kept: readonly Segment[],
): Failure | undefined {
  for (const segment of all.toReversed()) {
    const failed = kept.includes(segment) ? cutFile(disk, segment) : disk.unlinkNow(segment.path);
    if (failed !== undefined && failed.code !== 'ENOENT') return failed;
  }
  return disk.syncDirectoryNow(directory);
}

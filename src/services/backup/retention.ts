/**
 * The retention policy. It keeps the latest snapshot and all snapshots of the last hour. It also
 * keeps the last snapshot of each hour, day, week and month, for a configured number of hours,
 * days, weeks and months.
 *
 * Change files, which record the writes between snapshots, are kept for a configured number of
 * days. To make every second of that window restorable, the snapshots that the changes start from
 * are kept too. The policy therefore keeps the last snapshot before the window, and the first
 * snapshot of each later stream (one server's sequence of change files). A change file that follows
 * one of these snapshots is kept whatever the time in its name, which can be earlier than the
 * snapshot's on a replica that lags.
 *
 * The last good point before a collapse of the key count is spared; see `collapse.ts`.
 */
import { dateOf, dayMs } from '../../base/calendar.ts';
import { lastGoodFiles } from './collapse.ts';
import type { BackupFile, SnapshotFile } from './names.ts';

export interface Retention {
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly changesMs: number;
}

const hourMs = 3_600_000;

/** Returns the files to delete, in a safe order. */
export function filesToPrune(
  files: readonly BackupFile[],
  retention: Retention,
  nowMs: number,
): readonly BackupFile[] {
  const snapshots = files.filter((file) => file.is === 'snapshot');
  const kept = keptSnapshots(snapshots, retention);
  for (const snapshot of snapshots) if (snapshot.atMs > nowMs - hourMs) kept.add(snapshot);
  const fromMs = nowMs - retention.changesMs;
  const first = snapshots.findLast(({ atMs }) => atMs <= fromMs) ?? snapshots[0];
  const changes = files.filter(({ is }) => is === 'changes' || is === 'handover');
  if (first === undefined) return changes.filter(({ atMs }) => atMs < fromMs);
  const isNeeded = neededChanges(files, first.atMs);
  const followed = new Set(changes.filter(isNeeded).map(({ stream }) => stream));
  const begun = new Set<string>();
  for (const snapshot of snapshots) {
    if (snapshot.atMs < first.atMs || begun.has(snapshot.stream)) continue;
    begun.add(snapshot.stream);
    if (followed.has(snapshot.stream)) kept.add(snapshot);
  }
  const spared = lastGoodFiles(files, nowMs - retention.daily * dayMs);
  for (const snapshot of snapshots) if (spared.has(snapshot)) kept.add(snapshot);
  return [
    ...changes.filter((file) => !isNeeded(file) && !spared.has(file)),
    ...snapshots.filter((snapshot) => !kept.has(snapshot)),
    ...outdatedSlots(files, snapshots.find((snapshot) => kept.has(snapshot))?.atMs ?? 0),
  ];
}

/**
 * Returns a test for the files that a restore from a snapshot taken since `fromMs` might read: the
 * rest of the snapshot's stream, and the rest of each stream that shares a mark with those files.
 */
function neededChanges(
  files: readonly BackupFile[],
  fromMs: number,
): (file: BackupFile) => boolean {
  const firstNumbers = new Map<string, number>();
  const follows = ({ number, stream }: BackupFile): boolean =>
    number >= (firstNumbers.get(stream) ?? Number.POSITIVE_INFINITY);
  const isNeeded = (file: BackupFile): boolean => file.atMs >= fromMs || follows(file);
  const changes = files.filter((file) => file.is === 'changes');
  let starts: readonly BackupFile[] = files.filter(
    ({ atMs, is }) => is === 'snapshot' && atMs >= fromMs,
  );
  while (starts.length > 0) {
    for (const file of starts) if (!follows(file)) firstNumbers.set(file.stream, file.number);
    const marks = new Set(changes.filter(isNeeded).map(({ mark }) => mark));
    starts = changes.filter((file) => !isNeeded(file) && file.mark !== '' && marks.has(file.mark));
  }
  return isNeeded;
}

/**
 * Returns the `.slots` files that are older than the one in effect at `fromMs`. Such a file lists
 * the slots that a cluster shard owns.
 */
function outdatedSlots(files: readonly BackupFile[], fromMs: number): readonly BackupFile[] {
  const earlier = files.filter(({ atMs, is }) => is === 'slots' && atMs <= fromMs);
  return earlier.slice(0, -1);
}

function keptSnapshots(
  snapshots: readonly SnapshotFile[],
  { daily, hourly, monthly, weekly }: Retention,
): Set<SnapshotFile> {
  const newestFirst = snapshots.toReversed();
  const kept = new Set(newestFirst.slice(0, 1));
  const rules: readonly (readonly [number, (ms: number) => number])[] = [
    [hourly, (ms) => Math.floor(ms / hourMs)],
    [daily, (ms) => Math.floor(ms / dayMs)],
    // Weeks begin on Monday; the first day of 1970 was a Thursday.
    [weekly, (ms) => Math.floor((Math.floor(ms / dayMs) + 3) / 7)],
    [monthly, monthOf],
  ];
  for (const [count, periodOf] of rules) {
    const periods = new Set<number>();
    for (const snapshot of newestFirst) {
      const period = periodOf(snapshot.atMs);
      if (periods.has(period)) continue;
      if (periods.size === count) break;
      periods.add(period);
      kept.add(snapshot);
    }
  }
  return kept;
}

function monthOf(ms: number): number {
  const { month, year } = dateOf(Math.floor(ms / dayMs));
  return 12 * year + month;
}

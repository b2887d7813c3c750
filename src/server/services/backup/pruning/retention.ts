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
 */
import { dateOf, dayMs } from '../../../../common/base/calendar.ts';
import type { Config } from '../../../../database/engine/config/config.ts';
import { hasChangeLog, streamIdReuseMs } from '../catalog.ts';
import type { BackupFile, SnapshotFile } from '../names.ts';
import { ExpiredChanges } from './expired-changes.ts';

export interface Retention {
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly changesMs: number;
}

const hourMs = 3_600_000;

interface PruningInput {
  readonly retention: Retention;
  readonly nowMs: number;
}

interface PruningPlan {
  readonly changes: ExpiredChanges;
  /** The files to delete after the expired change files. */
  readonly others: readonly BackupFile[];
  /** The time of the oldest snapshot that is kept. */
  readonly oldestMs: number;
  /** The time from which all change files are kept. */
  readonly fromMs: number;
}

/** `files` are all files of a backup except its change files, sorted by time. */
export function planPruning(
  files: readonly BackupFile[],
  { nowMs, retention }: PruningInput,
): PruningPlan {
  const snapshots = files.filter((file) => file.is === 'snapshot');
  const windowMs = nowMs - retention.changesMs;
  const first = snapshots.findLast(({ atMs }) => atMs <= windowMs) ?? snapshots.at(0);
  const fromMs = first?.atMs ?? windowMs;
  const inWindow = snapshots.filter(({ atMs }) => atMs >= fromMs);
  const kept = new Set([
    ...keptSnapshots(snapshots, retention),
    ...snapshots.filter(({ atMs }) => atMs > nowMs - hourMs),
    ...firstOfEachStream(inWindow),
  ]);
  const oldestMs = snapshots.find((snapshot) => kept.has(snapshot))?.atMs ?? 0;
  const others = [
    ...files.filter(({ atMs, is }) => is === 'handover' && atMs < fromMs),
    ...snapshots.filter((snapshot) => !kept.has(snapshot)),
    ...outdatedSlots(files, oldestMs),
  ];
  return {
    changes: new ExpiredChanges({ fromMs, snapshots: inWindow }),
    others,
    oldestMs,
    fromMs,
  };
}

export function retentionOf(config: Config): Retention {
  return {
    hourly: config.integer('backup-keep-hourly'),
    daily: config.integer('backup-keep-daily'),
    weekly: config.integer('backup-keep-weekly'),
    monthly: config.integer('backup-keep-monthly'),
    changesMs: config.integer('backup-changes-keep-days') * dayMs,
  };
}

/** A number that has not advanced for long belongs to a new stream with the same ID. */
function firstOfEachStream(snapshots: readonly SnapshotFile[]): SnapshotFile[] {
  const latest = new Map<string, SnapshotFile>();
  return snapshots.filter((snapshot) => {
    const { atMs, number, stream } = snapshot;
    if (!hasChangeLog(snapshot)) return false;
    const last = latest.get(stream);
    latest.set(stream, snapshot);
    return last === undefined || (number <= last.number && atMs > last.atMs + streamIdReuseMs);
  });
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

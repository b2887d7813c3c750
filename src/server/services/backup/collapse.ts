/**
 * Finds the points in a backup at which the data set collapsed, as it does after a restart without
 * data or a FLUSHALL. The snapshots that follow are valid, but rarely what a restore is meant for.
 */
import { hasChangeLog, lastSecond, type RestorePlan, type Span, spansOf } from './catalog.ts';
import type { BackupFile, SnapshotFile } from './names.ts';
import { pointText, secondText } from './source.ts';

/** The key count has collapsed if it fell by this factor from one snapshot to the next. */
const collapseFactor = 10;
/** The change file of an idle server is smaller than this. */
const idleBytesMax = 512;

/** Two consecutive snapshots. */
export interface SnapshotPair {
  readonly before: SnapshotFile;
  readonly after: SnapshotFile;
}

interface Collapse extends SnapshotPair {
  /** The time of the first snapshot that has regained half of the keys. */
  readonly recoveredMs: number;
}

/** Returns a warning if the plan restores a data set that has collapsed. */
export function collapseWarning(
  files: readonly BackupFile[],
  { snapshot }: Pick<RestorePlan, 'snapshot'>,
  option: string,
): string | undefined {
  const hadWrites = (pair: SnapshotPair): boolean =>
    goodSpan(files, pair).changes.some(({ sizeBytes }) => sizeBytes > idleBytesMax);
  const collapse = lastingCollapse(collapsesIn(files, hadWrites), snapshot);
  if (collapse === undefined) return undefined;
  const { after } = collapse;
  const good = goodSpan(files, collapse);
  const { atMs, keys } = good.snapshot;
  const endSecond = Math.min(lastSecond(good) ?? 0, Math.floor(after.atMs / 1000) - 1);
  const point = secondText(Math.max(Math.floor(atMs / 1000), endSecond));
  // `--to` alone accepts only a second that the change log covers completely.
  const end = pointText(good.untilMs);
  const rest =
    end === point || end === pointText(after.atMs)
      ? ''
      : `, or, with the incomplete last second, starling-backup restore --allow-gaps --to ${end}`;
  return (
    `The key count collapsed ${keys > 0 ? `from ${keys} ` : ''}to ${after.keys} in the snapshot ` +
    `of ${pointText(after.atMs)}. The last good point is ${point}. To restore it, use ${option} ` +
    point +
    rest
  );
}

/** Returns the last snapshot before a collapse, and the changes that are known to precede it. */
function goodSpan(files: readonly BackupFile[], pair: SnapshotPair): Span {
  const { after, before: snapshot } = pair;
  const span = spansOf(files).find((one) => one.snapshot === snapshot);
  // A change log that leads to the next snapshot contains the deletions.
  if (span !== undefined && isRestart(pair) && span.untilMs <= after.atMs) return span;
  return { snapshot, changes: [], untilMs: snapshot.atMs };
}

function isRestart({ after, before }: SnapshotPair): boolean {
  return hasChangeLog(before) && before.stream !== after.stream;
}

/**
 * Returns the collapses whose files retention spares: that from which the data set has not
 * recovered, and the latest after `sinceMs`. `files` need not include change files. `hadWrites` is
 * asked only about `emptyRestarts`.
 */
export function sparedCollapses(
  files: readonly BackupFile[],
  sinceMs: number,
  hadWrites: (pair: SnapshotPair) => boolean,
): SnapshotPair[] {
  const collapses = collapsesIn(files, hadWrites);
  const newest = files.findLast((file) => file.is === 'snapshot');
  return [
    newest && lastingCollapse(collapses, newest),
    collapses.findLast(({ after }) => after.atMs > sinceMs),
  ].filter((collapse) => collapse !== undefined);
}

/** Returns the pairs of empty snapshots that are a collapse if there were writes in between. */
export function emptyRestarts(files: readonly BackupFile[]): SnapshotPair[] {
  return collapsesIn(files, () => true).filter(({ before }) => before.keys === 0);
}

/** Returns true for a change file that a restore of the last good point may read. */
export function leadsToLastGood(file: BackupFile, pair: SnapshotPair): boolean {
  const { after, before } = pair;
  if (file.is !== 'changes' || !isRestart(pair) || file.atMs > after.atMs) return false;
  if (file.stream === before.stream) return file.number >= before.number;
  return file.stream !== after.stream && file.atMs >= before.atMs;
}

export function isWriteBefore(file: BackupFile, pair: SnapshotPair): boolean {
  return file.sizeBytes > idleBytesMax && leadsToLastGood(file, pair);
}

/** Returns the largest collapse from which the snapshot `last` has not recovered. */
function lastingCollapse(collapses: readonly Collapse[], last: SnapshotFile): Collapse | undefined {
  return collapses
    .filter(({ after, recoveredMs }) => after.atMs <= last.atMs && last.atMs < recoveredMs)
    .sort((one, other) => one.before.keys - other.before.keys)
    .at(-1);
}

function collapsesIn(
  files: readonly BackupFile[],
  hadWrites: (pair: SnapshotPair) => boolean,
): Collapse[] {
  const snapshots = files.filter((file) => file.is === 'snapshot');
  return snapshots.slice(1).flatMap((after, i) => {
    const before = snapshots[i];
    const pair = { before, after };
    if (after.keys * collapseFactor > before.keys) return [];
    // The data of a new server may be in its change log only.
    if (before.keys === 0 && !(isRestart(pair) && hadWrites(pair))) return [];
    const recovered = snapshots.find(({ keys }, j) => j > i && 2 * keys > before.keys);
    return { ...pair, recoveredMs: recovered?.atMs ?? Number.POSITIVE_INFINITY };
  });
}

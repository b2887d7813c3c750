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

interface Collapse {
  /** The last snapshot before the collapse, and the changes that are known to precede it. */
  readonly good: Span;
  readonly after: SnapshotFile;
  /** The time of the first snapshot that has regained half of the keys. */
  readonly recoveredMs: number;
}

/** Returns a warning if the plan restores a data set that has collapsed. */
export function collapseWarning(
  files: readonly BackupFile[],
  { snapshot }: Pick<RestorePlan, 'snapshot'>,
  option: string,
): string | undefined {
  const collapse = lastingCollapse(collapsesIn(files), snapshot);
  if (collapse === undefined) return undefined;
  const { after, good } = collapse;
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

/**
 * Returns the files that retention spares: those of the collapse from which the data set has not
 * recovered, and those of the latest collapse after `sinceMs`.
 */
export function lastGoodFiles(files: readonly BackupFile[], sinceMs: number): Set<BackupFile> {
  const collapses = collapsesIn(files);
  const newest = files.findLast((file) => file.is === 'snapshot');
  const spared = [
    newest && lastingCollapse(collapses, newest),
    collapses.findLast(({ after }) => after.atMs > sinceMs),
  ].filter((collapse) => collapse !== undefined);
  // Without the snapshot after it, the collapse might not be recognized again.
  return new Set(spared.flatMap(({ after, good }) => [good.snapshot, ...good.changes, after]));
}

/** Returns the largest collapse from which the snapshot `last` has not recovered. */
function lastingCollapse(collapses: readonly Collapse[], last: SnapshotFile): Collapse | undefined {
  return collapses
    .filter(({ after, recoveredMs }) => after.atMs <= last.atMs && last.atMs < recoveredMs)
    .sort((one, other) => one.good.snapshot.keys - other.good.snapshot.keys)
    .at(-1);
}

function collapsesIn(files: readonly BackupFile[]): Collapse[] {
  const spans = spansOf(files);
  return spans.slice(1).flatMap(({ snapshot: after }, i) => {
    const { snapshot, untilMs } = spans[i];
    if (after.keys * collapseFactor > snapshot.keys) return [];
    // A change log that leads to the next snapshot contains the deletions.
    const isContinuous =
      hasChangeLog(snapshot) && (snapshot.stream === after.stream || untilMs > after.atMs);
    const good = isContinuous ? { snapshot, changes: [], untilMs: snapshot.atMs } : spans[i];
    // The data of a new server may be in its change log only.
    const hadData = snapshot.keys > 0 || good.changes.some((one) => one.sizeBytes > idleBytesMax);
    const recovered = spans.find((span, j) => j > i && 2 * span.snapshot.keys > snapshot.keys);
    const recoveredMs = recovered?.snapshot.atMs ?? Number.POSITIVE_INFINITY;
    return hadData ? { good, after, recoveredMs } : [];
  });
}

/**
 * Searches the change log for the last occurrence of a command. The log is searched one span at a
 * time, newest first. A span is a snapshot with the change files that follow it without a gap.
 */

import { type Done, Failure } from '../../platform/failure.ts';
import { type RestorePlan, type Span, spansOf } from './catalog.ts';
import type { ChangesFile, SnapshotFile } from './names.ts';
import { ChangesScan, type CommandFilter } from './segment.ts';
import { type BackupSource, pointText } from './source.ts';
import { readWholeFile } from './whole-file.ts';

/** The code of the Failure for a command that is not in the change log. */
export const notFoundCode = 'ENOCOMMAND';

/**
 * A restore plan that consists of the snapshot before the command, and the change files up to the
 * file that contains the command.
 */
export interface PlanBefore extends RestorePlan {
  /** The second in which the command ran. */
  readonly commandSecond: number;
}

export interface CommandSearch extends CommandFilter {
  /** Commands after this second are ignored. */
  readonly toSecond?: number | undefined;
}

export function planBefore(
  source: BackupSource,
  search: CommandSearch,
  done: Done<PlanBefore>,
): void {
  const { toSecond } = search;
  const endMs = toSecond === undefined ? Number.POSITIVE_INFINITY : (toSecond + 1) * 1000;
  const spans = furthest(spansOf(source.files).filter(({ snapshot }) => snapshot.atMs < endMs));
  const look = (at: number): void => {
    if (at < 0) {
      done(commandNotFound(search, spans[0]?.snapshot));
      return;
    }
    const files = changesUntil(spans[at], spans[at + 1]);
    const scan = new ChangesScan(toSecond, search);
    scanFiles(source, { scan, files }, (count) => {
      if (count instanceof Failure) done(count);
      else if (scan.found === undefined) look(at - 1);
      else {
        const changes = files.slice(0, count);
        done({ snapshot: spans[at].snapshot, changes, toSecond, commandSecond: scan.found.second });
      }
    });
  };
  look(spans.length - 1);
}

/** `done` receives the number of files up to and including the one with the last match. */
function scanFiles(
  { directory, store }: BackupSource,
  { files, scan }: { readonly scan: ChangesScan; readonly files: readonly ChangesFile[] },
  done: Done<number>,
): void {
  let count = 0;
  const next = (index: number): void => {
    if (index === files.length || scan.isOver) {
      done(count);
      return;
    }
    readWholeFile(store, directory, files[index], (bytes) => {
      const { found } = scan;
      const fault = bytes instanceof Failure ? bytes : scan.addFile(files[index], bytes);
      if (scan.found !== found) count = index + 1;
      if (fault === undefined) next(index + 1);
      else done(fault);
    });
  };
  next(0);
}

export function commandNotFound(filter: CommandFilter, from: SnapshotFile | undefined): Failure {
  const keys = filter.isKey === undefined ? '' : ' for the selected keys';
  const where = from === undefined ? '' : ` after the snapshot of ${pointText(from.atMs)}`;
  return new Failure(notFoundCode, `No ${filter.name} command${keys} was found${where}`);
}

/** Leaves out a span if another span starts before it and also ends after it. */
function furthest(spans: readonly Span[]): readonly Span[] {
  let untilMs = Number.NEGATIVE_INFINITY;
  return spans.filter((span) => {
    const isFurther = span.untilMs >= untilMs;
    untilMs = Math.max(untilMs, span.untilMs);
    return isFurther;
  });
}

/**
 * Returns a span's change files up to the next snapshot. Later changes were already searched as
 * part of the next span.
 */
function changesUntil({ changes }: Span, next: Span | undefined): Span['changes'] {
  if (next === undefined) return changes;
  const end = changes.findIndex(({ atMs }) => atMs >= next.snapshot.atMs);
  return end < 0 ? changes : changes.slice(0, end + 1);
}

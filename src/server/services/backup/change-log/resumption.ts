/**
 * Finds the end of the stored change log, so that a restarted server can continue it instead of
 * uploading a new snapshot. It can if the newest file ends at a mark that is also in its AOF: the
 * changes after that mark are then exactly those that the backup lacks.
 */

import { Failure } from '../../../../common/platform/failure.ts';
import { backupFiles, latestSpan, spansOf } from '../catalog.ts';
import { hasSnapshot, listBack } from '../listing.ts';
import type { ChangesFile } from '../names.ts';
import type { StoredFile } from '../store.ts';
import type { Target } from '../target.ts';

export interface LogEnd {
  readonly last: ChangesFile;
  /** A listing that includes the snapshot before `last`. */
  readonly stored: readonly StoredFile[];
}

/** A log with more than twice as many recent files is not continued, but begins again. */
const edgeFiles = 10_000;

/** `markMs` is the time of the oldest mark that the server knows. */
export function findLogEnd(target: Target, markMs: number, done: (end?: LogEnd) => void): void {
  listBack(target, { fromMs: markMs, edgeFiles, isEnough: hasSnapshot }, (stored) => {
    const end = stored instanceof Failure ? undefined : logEnd(stored);
    if (end === undefined) done();
    else target.history.enter((failed) => done(failed === undefined ? end : undefined));
  });
}

function logEnd(stored: readonly StoredFile[]): LogEnd | undefined {
  const files = backupFiles(stored);
  const last = latestSpan(spansOf(files))?.changes.at(-1);
  if (last === undefined || last !== files.at(-1) || last.mark === '') return undefined;
  // A stream that was handed over has ended, and one with a suffix shares its ID with another.
  const isOver = files.some(({ is, stream }) => is === 'handover' && stream === last.stream);
  return isOver || last.stream.includes('.') ? undefined : { last, stored };
}

/** Lets tests apply the retention policy to a whole listing. */
import { emptyRestarts, isWriteBefore } from '../collapse.ts';
import type { BackupFile } from '../names.ts';
import { planPruning, type Retention } from './retention.ts';

/** Returns the files to delete, in order. Each file is a page of its own. */
export function filesToPrune(
  files: readonly BackupFile[],
  retention: Retention,
  nowMs: number,
): BackupFile[] {
  const outline = files.filter(({ is }) => is !== 'changes');
  const written = emptyRestarts(outline).filter((pair) =>
    files.some((file) => isWriteBefore(file, pair)),
  );
  const hadWrites = (snapshot: BackupFile): boolean =>
    written.some(({ before }) => before === snapshot);
  const { changes, others } = planPruning(outline, { retention, nowMs, hadWrites });
  const listed = files.filter(({ atMs }) => atMs < changes.untilMs);
  return [...listed.flatMap((file) => changes.add([file])), ...changes.end(), ...others];
}

/** Lets tests apply the retention policy to a whole listing. */
import type { BackupFile } from '../names.ts';
import { planPruning, type Retention } from './retention.ts';

/** Returns the files to delete, in order. Each file is a page of its own. */
export function filesToPrune(
  files: readonly BackupFile[],
  retention: Retention,
  nowMs: number,
): BackupFile[] {
  const outline = files.filter(({ is }) => is !== 'changes');
  const { changes, others } = planPruning(outline, { retention, nowMs });
  const listed = files.filter(({ atMs }) => atMs < changes.untilMs);
  return [...listed.flatMap((file) => changes.add([file])), ...changes.end(), ...others];
}

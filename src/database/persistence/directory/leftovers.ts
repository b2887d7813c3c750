/**
 * Removes the temporary files of killed saves, AOF rewrites and full syncs at start-up.
 *
 * Servers may share a directory, so a file is removed only after it has stopped changing. The wait
 * is short if the process in the file's name is gone. It is not zero, because a process in another
 * container is invisible.
 */

import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { EngineLog } from '../../engine/engine.ts';
import { pathIn } from '../rdb-file.ts';
import { markOf } from './names.ts';

const orphanMs = 5000;
/** If the process exists, its PID may have been reused. */
const abandonedMs = 3_600_000;

/** Must be called before this server creates a temporary file. */
export function removeLeftovers({ clock, disk, host }: Platform, log: EngineLog): void {
  const directory = host.currentDirectory();
  const names = disk.readDirectoryNow(directory);
  for (const name of names instanceof Failure ? [] : names) {
    const owner = markOf(name);
    if (owner === undefined) continue;
    const path = pathIn(directory, name);
    const found = disk.statNow(path);
    if (found instanceof Failure || found.kind !== 'file') continue;
    const remove = (): void => {
      const stat = disk.statNow(path);
      if (stat instanceof Failure || stat.modifiedMs !== found.modifiedMs) return;
      if (disk.unlinkNow(path) !== undefined) return;
      log(
        'notice',
        `Removed ${name} (${stat.sizeBytes} bytes), a temporary file of an earlier run`,
      );
    };
    const mayBeInUse = owner !== host.fileMark && host.hasProcess(Number.parseInt(owner, 10));
    const ageMs = Math.max(0, clock.nowMs() - found.modifiedMs);
    const waitMs = (mayBeInUse ? abandonedMs : orphanMs) - ageMs;
    if (waitMs > 0) clock.after(waitMs, remove);
    else remove();
  }
}

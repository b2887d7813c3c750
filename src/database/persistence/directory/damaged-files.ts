/**
 * Keeps the files that a Raft member can no longer use, because they may be the only copy.
 *
 * Without a failure, the kept file is durable, so the caller may cut or delete the original.
 */
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { damagedSuffix } from './names.ts';
import { directoryOf, publishCopyNow, publishNow } from './publish.ts';

export function moveDamaged(disk: Disk, path: string): Failure | undefined {
  return publishNow(disk, { from: path, to: path + damagedSuffix });
}

/** The temporary file has the suffix too, so that it displaces no kept file on a full disk. */
export function copyDamaged(disk: Disk, path: string): Failure | undefined {
  const from = `${directoryOf(path)}temp${damagedSuffix}`;
  return publishCopyNow(disk, path, { from, to: path + damagedSuffix });
}

export function removeDamaged(disk: Disk, directory: string): void {
  const names = disk.readDirectoryNow(directory);
  for (const name of names instanceof Failure ? [] : names) {
    if (name.endsWith(damagedSuffix)) disk.unlinkNow(`${directory}/${name}`);
  }
}

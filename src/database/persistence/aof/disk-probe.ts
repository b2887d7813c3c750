/**
 * After a failed fsync, writes a small file to find out whether the disk accepts data again.
 *
 * Syncing the original file again proves nothing: the kernel has dropped the pages that it could
 * not write, so it has nothing left to sync.
 */
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';

/** Optional work gives up on a disk that makes no progress for this long. */
export const stalledDiskSeconds = 10;
const content = new Uint8Array([10]);

/** Writes, syncs and removes a file. `done` receives the failure, if any. */
export function probeDisk(disk: Disk, path: string, done: Done<undefined>): void {
  disk.open(path, 'write', (file) => {
    if (file instanceof Failure) {
      done(file);
      return;
    }
    writeAndSync(file, (failed) => {
      file.close(() => disk.unlink(path, () => done(failed)));
    });
  });
}

function writeAndSync(file: File, done: Done<undefined>): void {
  file.write(content, 0, content.length, (unwritten) => {
    if (unwritten instanceof Failure) done(unwritten);
    else file.datasync(done);
  });
}

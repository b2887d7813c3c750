/**
 * The steps that make a file durable under its final name:
 *
 *   write ──▶ sync ──▶ rename ──▶ sync the directory
 *
 * If the last step fails, the file has its new name, but a power failure may undo that.
 */
import { assert } from '../../base/assert.ts';
import type { Disk, File } from '../../platform/disk.ts';
import { type Done, Failure, failure } from '../../platform/failure.ts';

/** Gives a complete and synced file its final name. */
export function publishNow(disk: Disk, from: string, to: string): Failure | undefined {
  assert(from !== to, 'publish: an incomplete file never has its final name');
  return disk.renameNow(from, to) ?? disk.syncDirectoryNow(directoryOf(to));
}

/** Like `publishNow`, without blocking. */
export function publish(
  disk: Disk,
  { from, to }: { readonly from: string; readonly to: string },
  done: Done<undefined>,
): void {
  assert(from !== to, 'publish: an incomplete file never has its final name');
  disk.rename(from, to, (failed) => {
    if (failed === undefined) disk.syncDirectory(directoryOf(to), done);
    else done(failed);
  });
}

/** Appends all of `bytes`, or fails. */
export function writeFully(file: Pick<File, 'writeNow'>, bytes: Uint8Array): Failure | undefined {
  for (let at = 0; at < bytes.length; ) {
    const written = file.writeNow(bytes, at, bytes.length);
    if (written instanceof Failure) return written;
    if (written === 0) return failure('ENOSPC');
    at += written;
  }
  return undefined;
}

export function directoryOf(path: string): string {
  const slashAt = path.lastIndexOf('/');
  return slashAt < 0 ? '.' : path.slice(0, slashAt + 1);
}

export function isOutOfSpace(result: unknown): boolean {
  return result instanceof Failure && (result.code === 'ENOSPC' || result.code === 'EDQUOT');
}

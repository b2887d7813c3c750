/**
 * The steps that make a file durable under its final name:
 *
 *   write ──▶ sync ──▶ rename ──▶ sync the directory
 *
 * If the last step fails, the file has its new name, but a power failure may undo that.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';

const copiedBytesMax = 1024 * 1024;
const ownerWriteBit = 0o200;

export type PublishStep = 'open' | 'write' | 'sync' | 'rename' | 'syncDirectory';

export class PublishFailure extends Failure {
  readonly step: PublishStep;

  constructor(step: PublishStep, { code, message }: Failure) {
    super(code, message);
    this.step = step;
  }
}

export interface Move {
  readonly from: string;
  readonly to: string;
  /** Replaces the plain rename, for a file whose predecessor may have to be kept. */
  readonly renameNow?: () => Failure | undefined;
}

/** Performs all steps. `write` fills the temporary file. */
export function writeAndPublishNow(
  disk: Disk,
  move: Move,
  write: (file: File) => Failure | undefined,
): PublishFailure | undefined {
  const file = disk.openNow(move.from, 'write');
  if (file instanceof Failure) return failedAt('open', file);
  const failed = failedAt('write', write(file)) ?? failedAt('sync', file.syncNow());
  file.closeNow();
  return failed ?? publishNow(disk, move);
}

/** Publishes a copy of `original`, with its permissions. Leaves no temporary file. */
export function publishCopyNow(disk: Disk, original: string, move: Move): Failure | undefined {
  const stat = disk.statNow(original);
  if (stat instanceof Failure) return stat;
  const source = disk.openNow(original, 'read');
  if (source instanceof Failure) return source;
  const piece = new Uint8Array(Math.min(stat.sizeBytes, copiedBytesMax));
  const failed = writeAndPublishNow(disk, move, (file) => {
    disk.chmodNow?.(move.from, stat.mode | ownerWriteBit);
    for (let at = 0; at < stat.sizeBytes;) {
      const count = source.readAtNow(at, piece, 0, piece.length) || failure('EIO');
      if (count instanceof Failure) return count;
      const unwritten = writeFully(file, piece.subarray(0, count));
      if (unwritten !== undefined) return unwritten;
      at += count;
    }
    return undefined;
  });
  source.closeNow();
  if (failed !== undefined) disk.unlinkNow(move.from);
  return failed;
}

/** Gives a complete and synced file its final name. */
export function publishNow(
  disk: Pick<Disk, 'renameNow' | 'syncDirectoryNow'>,
  { from, renameNow, to }: Move,
): PublishFailure | undefined {
  assert(from !== to, 'publish: an incomplete file never has its final name');
  return (
    failedAt('rename', renameNow === undefined ? disk.renameNow(from, to) : renameNow()) ??
    failedAt('syncDirectory', disk.syncDirectoryNow(directoryOf(to)))
  );
}

/** Like `publishNow`, but only `renameNow` blocks. If that fails, `done` is called at once. */
export function publish(
  disk: Disk,
  { from, renameNow, to }: Move,
  done: (failed: PublishFailure | undefined) => void,
): void {
  assert(from !== to, 'publish: an incomplete file never has its final name');
  const renamed: Done<undefined> = (failed) => {
    if (failed !== undefined) done(failedAt('rename', failed));
    else disk.syncDirectory(directoryOf(to), (why) => done(failedAt('syncDirectory', why)));
  };
  if (renameNow === undefined) disk.rename(from, to, renamed);
  else renamed(renameNow());
}

function failedAt(step: PublishStep, cause: Failure | undefined): PublishFailure | undefined {
  return cause && new PublishFailure(step, cause);
}

/** Appends all of `bytes`, or fails. */
export function writeFully(file: Pick<File, 'writeNow'>, bytes: Uint8Array): Failure | undefined {
  for (let at = 0; at < bytes.length;) {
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

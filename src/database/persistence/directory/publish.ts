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

/** Takes a small file through the steps. Its fsyncs can run in the background. */
export class Publication {
  #state: 'written' | 'syncing' | 'renamed' | 'ended' = 'written';
  readonly #disk: Disk;
  readonly #move: Move;
  readonly #file: File;

  /** Creates the temporary file, which `write` fills. */
  static begin(
    disk: Disk,
    move: Move,
    write: (file: File) => Failure | undefined,
  ): Publication | PublishFailure {
    const file = disk.openNow(move.from, 'write');
    if (file instanceof Failure) return new PublishFailure('open', file);
    const failed = failedAt('write', write(file));
    if (failed !== undefined) file.closeNow();
    return failed ?? new Publication(disk, move, file);
  }

  private constructor(disk: Disk, move: Move, file: File) {
    this.#disk = disk;
    this.#move = move;
    this.#file = file;
  }

  /**
   * Performs the remaining steps, and continues through `event` after each fsync. `done` is not
   * called if `finishNow` comes first.
   */
  finish(event: (work: () => void) => void, done: (failed?: PublishFailure) => void): void {
    if (this.#state !== 'written') return;
    const then = (next: Done<undefined>): Done<undefined> => {
      return (failed) => event(() => this.#state === 'ended' || next(failed));
    };
    const end = (failed: PublishFailure | undefined): void => {
      this.#state = 'ended';
      done(failed);
    };
    const directorySynced = then((failed) => end(failedAt('syncDirectory', failed)));
    const synced = then((unsynced) => {
      this.#file.closeNow();
      const failed = failedAt('sync', unsynced) ?? renameStep(this.#disk, this.#move);
      this.#state = 'renamed';
      if (failed !== undefined) end(failed);
      else this.#disk.syncDirectory(directoryOf(this.#move.to), directorySynced);
    });
    this.#state = 'syncing';
    this.#file.sync(synced);
  }

  /** Blocks for the remaining steps, without waiting for an fsync that is in the background. */
  finishNow(): PublishFailure | undefined {
    const state = this.#state;
    assert(state !== 'ended', 'publish: a file is published once');
    this.#state = 'ended';
    if (state === 'renamed') return syncDirectoryStep(this.#disk, this.#move);
    const unsynced = failedAt('sync', this.#file.syncNow());
    if (state === 'syncing') this.#file.close(() => {});
    else this.#file.closeNow();
    return unsynced ?? publishNow(this.#disk, this.#move);
  }
}

/** Publishes a copy of `original`, with its permissions. Leaves no temporary file. */
export function publishCopyNow(disk: Disk, original: string, move: Move): Failure | undefined {
  const stat = disk.statNow(original);
  if (stat instanceof Failure) return stat;
  const source = disk.openNow(original, 'read');
  if (source instanceof Failure) return source;
  const piece = new Uint8Array(Math.min(stat.sizeBytes, copiedBytesMax));
  const copy = Publication.begin(disk, move, (file) => {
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
  const failed = copy instanceof Failure ? copy : copy.finishNow();
  if (failed !== undefined) disk.unlinkNow(move.from);
  return failed;
}

/** Gives a complete and synced file its final name. */
export function publishNow(
  disk: Pick<Disk, 'renameNow' | 'syncDirectoryNow'>,
  move: Move,
): PublishFailure | undefined {
  return renameStep(disk, move) ?? syncDirectoryStep(disk, move);
}

function renameStep(
  disk: Pick<Disk, 'renameNow'>,
  { from, renameNow, to }: Move,
): PublishFailure | undefined {
  assert(from !== to, 'publish: an incomplete file never has its final name');
  return failedAt('rename', renameNow === undefined ? disk.renameNow(from, to) : renameNow());
}

function syncDirectoryStep(
  disk: Pick<Disk, 'syncDirectoryNow'>,
  { to }: Move,
): PublishFailure | undefined {
  return failedAt('syncDirectory', disk.syncDirectoryNow(directoryOf(to)));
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

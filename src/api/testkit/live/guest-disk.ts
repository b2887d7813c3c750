/**
 * The disk of an in-process server: a wrapper around the real disk that can simulate a full disk.
 *
 * (1) If the server uses a temporary (scratch) directory, its files are never fsynced, because
 *     nothing reads them after a machine crash.
 * (2) While the disk is full, writes fail and all other operations succeed.
 */
import type { Disk, File, OpenHow } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import type { ScratchDirectory } from './scratch-directory.ts';

export class GuestDisk {
  isFull = false;
  readonly disk: Disk;
  readonly #keepsFiles: boolean;
  readonly #scratch: Pick<ScratchDirectory, 'has'> | undefined;
  readonly #soon: (run: () => void) => void;

  /** `scratch` is the server's temporary directory, or undefined if the server's files persist. */
  constructor(
    real: Disk,
    scratch: Pick<ScratchDirectory, 'has'> | undefined,
    soon: (run: () => void) => void,
  ) {
    const keepsFiles = scratch === undefined;
    this.#scratch = scratch;
    this.#keepsFiles = keepsFiles;
    this.#soon = soon;
    this.disk = {
      ...real,
      open: (path, how, done, mode) => {
        const opened: Done<File> = (file) =>
          done(file instanceof Failure ? file : this.#file(file));
        real.open(path, how, opened, mode);
      },
      openNow: (path, how) => {
        const file = this.#openNow(real, path, how);
        return file instanceof Failure ? file : this.#file(file);
      },
      syncDirectory: (path, done) => this.#sync(done, () => real.syncDirectory(path, done)),
      syncDirectoryNow: (path) => (keepsFiles ? real.syncDirectoryNow(path) : undefined),
      replaceTextNow: (path, text) => this.#replace(real, path, text),
    };
  }

  #sync(done: Done<undefined>, real: () => void): void {
    if (this.#keepsFiles) real();
    else this.#soon(() => done(undefined));
  }

  #replace(real: Disk, path: string, text: string): Failure | undefined {
    if (this.isFull) return full();
    if (this.#keepsFiles) return real.replaceTextNow(path, text);
    const file = this.#openNow(real, path, 'write');
    if (file instanceof Failure) return file;
    const bytes = Buffer.from(text, 'latin1');
    const written = file.writeNow(bytes, 0, bytes.length);
    return (written instanceof Failure ? written : undefined) ?? file.closeNow();
  }

  /**
   * Replaces a scratch file instead of truncating it. After a truncation, ext4 flushes the new
   * contents for crash safety, which takes milliseconds.
   */
  #openNow(real: Disk, path: string, how: OpenHow): File | Failure {
    if (how === 'write' && this.#scratch?.has(path)) real.unlinkNow(path);
    return real.openNow(path, how);
  }

  /** `real` comes from `Resources`, so its methods are its own properties. */
  #file(real: File): File {
    return {
      ...real,
      write: (bytes, start, end, done) => {
        if (this.isFull) this.#soon(() => done(full()));
        else real.write(bytes, start, end, done);
      },
      writeNow: (bytes, start, end) => (this.isFull ? full() : real.writeNow(bytes, start, end)),
      sync: (done) => this.#sync(done, () => real.sync(done)),
      syncNow: () => (this.#keepsFiles ? real.syncNow() : undefined),
      datasync: (done) => this.#sync(done, () => real.datasync(done)),
      datasyncNow: () => (this.#keepsFiles ? real.datasyncNow() : undefined),
    };
  }
}

function full(): Failure {
  return failure('ENOSPC');
}

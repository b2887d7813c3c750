/**
 * The working directory for a server that has no `dir` configured. It is located in the system's
 * temporary directory, so BGSAVE in a test leaves no files in the project.
 *
 * (1) The directory is created on first use; most servers never use it.
 * (2) The directory is removed when the server is closed, or else when the process exits.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import type { Failure } from '../../../common/platform/failure.ts';
import { attemptVoid } from '../../../platforms/node/failures.ts';
import {
  guestDirectory,
  type WorkingDirectory,
} from '../../../platforms/node/working-directory.ts';

const privateMode = 0o700;
const left = new Set<ScratchDirectory>();

export class ScratchDirectory implements WorkingDirectory {
  readonly #own = byteText(
    join(tmpdir(), `starling-${process.pid}-${randomBytes(6).toString('hex')}`),
  );
  /** The directory selected with CONFIG SET dir, if any. */
  #other: WorkingDirectory | undefined;
  #state: 'none' | 'made' | 'removed' = 'none';

  get path(): string {
    return this.#other?.path ?? this.#own;
  }

  change(path: string): Failure | undefined {
    const next = guestDirectory();
    const failed = next.change(this.#used(resolve(this.path, path)));
    if (failed === undefined) this.#other = next;
    return failed;
  }

  /**
   * Resolves a path against the working directory. This is an arrow function because the `Disk`
   * implementation calls it without `this`.
   */
  readonly at = (path: string): Buffer =>
    Buffer.from(this.#used(isAbsolute(path) ? path : join(this.path, path)), 'latin1');

  /** Returns true if the path is inside the scratch directory. */
  has(path: string): boolean {
    return (isAbsolute(path) ? path : join(this.path, path)).startsWith(this.#own);
  }

  /**
   * Creates the directory. This is also called before a worker thread starts, because the thread
   * only receives paths and so cannot trigger the creation on first use.
   */
  make(): void {
    if (this.#state !== 'none') return;
    this.#state = 'made';
    mkdirSync(unicodeText(this.#own), { recursive: true, mode: privateMode });
    if (left.size === 0) process.once('exit', removeAll);
    left.add(this);
  }

  /** Deletes all files except `kept`, and undoes CONFIG SET dir. */
  empty(kept: readonly string[]): void {
    this.#other = undefined;
    if (this.#state !== 'made') return;
    const directory = unicodeText(this.#own);
    for (const name of readdirSync(directory)) {
      if (!kept.includes(name)) rmSync(join(directory, name), { recursive: true, force: true });
    }
  }

  /**
   * Removes a file, and also the directory if it is then empty. The directory is removed right away
   * because a test runner may kill its worker process before the exit handler runs.
   */
  removeFile(name: string): void {
    if (this.#state !== 'made') return;
    const directory = unicodeText(this.#own);
    rmSync(join(directory, name), { force: true });
    if (readdirSync(directory).length > 0) return;
    this.remove();
    this.#state = 'none';
  }

  remove(): void {
    if (this.#state === 'made') {
      // Retry, because a write in progress may create a file during the removal.
      const how = { recursive: true, force: true, maxRetries: 3 };
      attemptVoid(() => rmSync(unicodeText(this.#own), how));
      left.delete(this);
      if (left.size === 0) process.off('exit', removeAll);
    }
    this.#state = 'removed';
  }

  #used(path: string): string {
    // The directory's name is unique, so a prefix test is enough. There is no need to check the
    // path separator that follows, which on Windows can be a slash or a backslash.
    if (path.startsWith(this.#own)) this.make();
    return path;
  }
}

function removeAll(): void {
  for (const directory of left) directory.remove();
}

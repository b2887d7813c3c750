/**
 * The interface of a backup destination: one directory of files per server.
 *
 * (1) Files appear atomically and never change.
 * (2) Callbacks are always called asynchronously.
 */
import type { Done } from '../../platform/failure.ts';

export interface StoredFile {
  /** The name without the directory. */
  readonly name: string;
  readonly sizeBytes: number;
}

export interface BackupStore {
  /** Lists the directories of the servers that have backups here. */
  directories(done: Done<readonly string[]>): void;
  /**
   * Lists a directory's files. A missing directory counts as empty. If `after` is given, the store
   * is allowed to omit names that are less than or equal to it.
   */
  list(directory: string, done: Done<readonly StoredFile[]>, after?: string): void;
  /** Removes the remains of interrupted uploads. Must not run during an upload to the directory. */
  tidy(directory: string, done: Done<undefined>): void;
  put(directory: string, name: string, bytes: Uint8Array, done: Done<undefined>): void;
  /**
   * Returns the best local directory in which to write a file before passing it to `putFile`, or
   * undefined if any directory will do.
   */
  stagingDirectory(directory: string): string | undefined;
  /** Moves a local file into the store. The local file is removed even on failure. */
  putFile(directory: string, name: string, path: string, done: Done<undefined>): void;
  /** Returns a local path at which the file can be read directly, if there is one. */
  pathOf(directory: string, name: string): string | undefined;
  /** Reads `bytesMax` bytes from offset `at`, or fewer at the end of the file. */
  readAt(
    directory: string,
    name: string,
    range: { readonly at: number; readonly bytesMax: number },
    done: Done<Uint8Array>,
  ): void;
  remove(directory: string, name: string, done: Done<undefined>): void;
}

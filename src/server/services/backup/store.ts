/**
 * The interface of a backup destination: one directory of files per server.
 *
 * (1) Files appear atomically and never change.
 * (2) Callbacks are always called asynchronously.
 * (3) No method blocks or reveals a path, so a destination that hangs stops nothing but backups.
 */
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { NameRange } from '../../../common/platform/mount.ts';

export interface StoredFile {
  /** The name without the directory. */
  readonly name: string;
  readonly sizeBytes: number;
  readonly isEncrypted?: boolean;
}

export interface Scan extends NameRange {
  /** Receives a few files, sorted by name. It calls `next` to continue, or to fail the scan. */
  readonly visit: (files: readonly StoredFile[], next: (failed?: Failure) => void) => void;
  /** If more than 1, this many parts of the range may be listed at once, in any order. */
  readonly atOnce?: number;
  /** True if the files may be read afterwards. The store may then use memory for each of them. */
  readonly isForReading?: boolean;
  /** True for a small subdirectory, whose listing says nothing about the rest of the store. */
  readonly isAside?: boolean;
}

/** Ends a scan that has wrongly relied on the order of a listing. The next one does not. */
export const unsorted = new Failure('EAGAIN', 'the destination does not list files in order');

/** A file that is stored piece by piece, with one call at a time. */
export interface Upload {
  write(bytes: Uint8Array, done: Done<undefined>): void;
  /** Publishes the file, or discards it if `failed` is set. */
  end(failed: Failure | undefined, done: Done<undefined>): void;
}

/** No younger change file is archived. */
export const archivedAgeMsMin = 30 * 60_000;

export interface Archiving {
  /** The change files before this time are archived. */
  readonly beforeMs: number;
  /** Those before this time have been pruned. */
  readonly expiredMs: number;
}

export interface BackupStore {
  /** How long the destination has left all requests unanswered. */
  readonly silentMs: number;
  /** How many names a scan reads, however small its range. Absent if it reads only the range. */
  readonly namesPerScan?: number | undefined;
  /** Lists the directories of the servers that have backups here. */
  directories(done: Done<readonly string[]>): void;
  /** Lists some of a directory's files. A missing directory counts as empty. */
  scan(directory: string, scan: Scan, done: Done<undefined>): void;
  /** Removes the remains of the interrupted uploads that `isOwn` accepts. None may be running. */
  tidy(directory: string, isOwn: (name: string) => boolean, done: Done<undefined>): void;
  /**
   * Moves old change files to where they add nothing to `namesPerScan`. They are listed, read and
   * removed as before. Absent if the store cannot move files.
   */
  readonly archive?:
    | ((directory: string, archiving: Archiving, done: Done<undefined>) => void)
    | undefined;
  put(directory: string, name: string, bytes: Uint8Array, done: Done<undefined>): void;
  /** Copies a local file into the store. The store may remove it to save space. */
  putFile(directory: string, name: string, path: string, done: Done<undefined>): void;
  /** Absent if the store must know a file's size in advance. */
  readonly upload?: ((directory: string, name: string) => Upload) | undefined;
  /** Copies an unencrypted file to a local path. Absent if that is no cheaper than `readAt`. */
  readonly getFile?: BackupStore['putFile'] | undefined;
  /** Reads `bytesMax` bytes from offset `at`, or fewer at the end of the file. */
  readAt(
    directory: string,
    name: string,
    range: { readonly at: number; readonly bytesMax: number },
    done: Done<Uint8Array>,
  ): void;
  remove(directory: string, file: StoredFile, done: Done<undefined>): void;
}

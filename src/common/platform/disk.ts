/**
 * The file system interface. Paths are byte strings, which have one character per byte
 * (`base/byte-text.ts`). A relative path starts at the host's current directory.
 *
 * (1) Data survives a process crash as soon as it is written. It survives a machine crash only
 *     after `sync` or `datasync` of the file. The creation, renaming or removal of a file survives
 *     a machine crash only after `syncDirectory` of its directory. That call does nothing on
 *     systems that cannot sync directories.
 * (2) Operations on one file are executed in order. An operation is complete when its `done`
 *     callback runs. `done` never runs before the method that started the operation has returned.
 * (3) The caller must not change bytes[start, end) until `done` runs.
 * (4) Methods whose names end in `Now` are synchronous and block the server. They are meant for
 *     start-up, for CONFIG REWRITE, and for AOF writes, which only go to the page cache.
 */
import type { Done, Failure } from './failure.ts';

export interface Disk {
  /**
   * With `read`, the file must exist. `write` and `append` create the file if it is missing.
   * `write` truncates an existing file, and `append` keeps its content. `mode` limits the Unix
   * permissions of a new file.
   */
  open(path: string, how: OpenHow, done: Done<File>, mode?: number): void;
  openNow(path: string, how: OpenHow): File | Failure;

  readAll(path: string, done: Done<Uint8Array>): void;
  readAllNow(path: string): Uint8Array | Failure;

  /** Atomically replaces an existing target. */
  rename(from: string, to: string, done: Done<undefined>): void;
  renameNow(from: string, to: string): Failure | undefined;

  /** Gives a file a second name, which must be unused. Not every file system can. */
  linkNow(from: string, to: string): Failure | undefined;

  /** Resolves the symbolic links in a path. Absent if there are none. */
  realPathNow?(path: string): string | Failure;

  /** Sets the Unix permissions. Absent if there are none. */
  chmodNow?(path: string, mode: number): Failure | undefined;
  /** Sets a file's modification time, in Unix milliseconds. */
  setModifiedNow?(path: string, ms: number): Failure | undefined;

  unlink(path: string, done: Done<undefined>): void;
  unlinkNow(path: string): Failure | undefined;

  /** The directory must not exist, but its parent must. */
  mkdir(path: string, done: Done<undefined>, mode?: number): void;
  /** `mode` gives the Unix permissions. Windows and the simulator ignore it. */
  mkdirNow(path: string, mode?: number): Failure | undefined;
  /** The directory must be empty. */
  rmdir(path: string, done: Done<undefined>): void;

  syncDirectory(path: string, done: Done<undefined>): void;
  syncDirectoryNow(path: string): Failure | undefined;

  stat(path: string, done: Done<FileStat>): void;
  statNow(path: string): FileStat | Failure;

  /** Returns the space available in the directory's file system. Absent if that is not known. */
  freeBytes?(directory: string, done: Done<number>): void;
  /** Finds out whether the directory's files take memory, as on a tmpfs. */
  isInMemory?(directory: string, done: Done<boolean>): void;

  /** Returns the sorted names of the entries, without the directory's path. */
  readDirectory(path: string, done: Done<readonly string[]>): void;
  readDirectoryNow(path: string): readonly string[] | Failure;

  /** The whole file as a string of one character per byte. */
  loadTextNow(path: string): string | Failure;

  /**
   * Atomically replaces the file's content with `text` (one byte per character). It writes and
   * syncs a temporary file, renames it over the target, and syncs the directory.
   */
  replaceTextNow(path: string, text: string): Failure | undefined;
}

export type OpenHow = 'read' | 'write' | 'append';

export interface FileStat {
  readonly kind: 'file' | 'directory' | 'other';
  readonly sizeBytes: number;
  /** Permission bits. */
  readonly mode: number;
  readonly modifiedMs: number;
  /** When the file or its metadata last changed, if known. No copy can preserve this time. */
  readonly changedMs?: number;
  /** When the file was created. If the system does not record that, it is 0 or `changedMs`. */
  readonly createdMs?: number;
  /** Identifies the file system, if there can be several. */
  readonly device?: number;
  /** Identifies the file within its file system. Some systems change it at each mount. */
  readonly inode?: number;
}

export interface File {
  /** Appends all of bytes[start, end) to the file, or fails. */
  write(bytes: Uint8Array, start: number, end: number, done: Done<undefined>): void;
  /** Returns the number of bytes written, which is short only if the disk is full. */
  writeNow(bytes: Uint8Array, start: number, end: number): number | Failure;

  /**
   * Reads into bytes[start, end) from `position`. The result is the number of bytes read, which is
   * short only at the end of the file.
   */
  readAt(position: number, bytes: Uint8Array, start: number, end: number, done: Done<number>): void;
  readAtNow(position: number, bytes: Uint8Array, start: number, end: number): number | Failure;

  /** Flushes the data and all metadata (fsync). */
  sync(done: Done<undefined>): void;
  syncNow(): Failure | undefined;
  /** Flushes the data and the metadata needed to read it back (fdatasync). */
  datasync(done: Done<undefined>): void;
  datasyncNow(): Failure | undefined;

  truncate(sizeBytes: number, done: Done<undefined>): void;
  truncateNow(sizeBytes: number): Failure | undefined;

  /** Closes the file. No other method may be called afterwards. */
  close(done: Done<undefined>): void;
  closeNow(): Failure | undefined;
}

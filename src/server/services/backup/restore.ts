/**
 * Restores a backup by writing the files that a server loads at start-up:
 *
 *   a snapshot alone         dump.rdb
 *   a snapshot and changes   an append-only directory with a base and one incremental file
 *
 * (1) No existing file is overwritten.
 * (2) An interrupted restore is never loaded, because an RDB file gets its final name only when it
 *     is complete, and the manifest of an append-only directory is written last.
 * (3) Every file is verified while it is copied.
 */

import { joinBytes } from '../../../common/base/bytes.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import {
  emptyManifest,
  formatManifest,
  lastIncrement,
  type Manifest,
  manifestName,
  withNewBase,
  withNewIncrement,
} from '../../../database/persistence/aof/manifest.ts';
import { publish } from '../../../database/persistence/directory/publish.ts';
import type { RestorePlan } from './catalog.ts';
import type { AdmissionSteps } from './host.ts';
import type { BackupFile } from './names.ts';
import { ChangesScan } from './segment.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import type { BackupStore } from './store.ts';
import { ReadAhead, readFiles } from './transfer/read-ahead.ts';

const batchFilesMax = 256;
const pieceBytes = 2 * 1024 * 1024;

export interface RestoreSource {
  readonly store: Pick<BackupStore, 'readAt'>;
  /** The server's directory in the store. */
  readonly directory: string;
  /** All files in that directory, if they are known. */
  readonly files?: readonly BackupFile[];
  readonly plan: RestorePlan;
  /** Limits how much of the snapshot is downloaded at once. */
  readonly aheadBytes?: number;
}

export interface RestoredLog {
  /** The size of the restored commands that follow the snapshot. */
  readonly changesBytes: number;
}

/** The paths of an AOF's base and incremental file. */
export interface LogParts {
  readonly base: string;
  readonly increment: string;
}

/** Returns the manifest of a restored AOF and its file names. */
export function restoredLog(logName: string): LogParts & { readonly manifest: Manifest } {
  const manifest = withNewIncrement(withNewBase(emptyManifest, logName, true), logName);
  const base = manifest.base?.name ?? '';
  return { manifest, base, increment: lastIncrement(manifest)?.name ?? '' };
}

export class Restore {
  /** If set, it must confirm the restore before the files get their final names. */
  admission: AdmissionSteps | undefined;
  readonly #disk: Disk;
  readonly #source: RestoreSource;

  constructor(disk: Disk, source: RestoreSource) {
    this.#disk = disk;
    this.#source = source;
  }

  /**
   * Writes only the snapshot. `begun` is called with the path of the temporary file once that file
   * has data.
   */
  toFile(path: string, done: Done<undefined>, begun?: (temporary: string) => void): void {
    const temporary = `${path}.part`;
    const ended = (failed: Failure | undefined): void => {
      if (failed === undefined) publish(this.#disk, { from: temporary, to: path }, done);
      else this.#disk.unlink(temporary, () => done(failed));
    };
    this.#copySnapshot(
      temporary,
      (failed) => this.#confirm(failed, ended),
      () => begun?.(temporary),
    );
  }

  /** Reads and checks the snapshot, but writes nothing. */
  check(done: Done<undefined>): void {
    copySnapshot(this.#source, undefined, { begun: () => {}, end: done });
  }

  /** Writes an append-only directory, which must be empty or absent. */
  toLog(directory: string, logName: string, done: Done<RestoredLog>): void {
    const disk = this.#disk;
    const made = disk.mkdirNow(directory);
    const names = disk.readDirectoryNow(directory);
    if (names instanceof Failure || names.length > 0) {
      const failed = names instanceof Failure ? (made ?? names) : failure('ENOTEMPTY');
      disk.stat(directory, () => done(failed));
      return;
    }
    const { base, increment, manifest } = restoredLog(logName);
    this.toParts(
      { base: `${directory}/${base}`, increment: `${directory}/${increment}` },
      (result) => {
        const text = formatManifest(manifest);
        if (result instanceof Failure) done(result);
        else done(disk.replaceTextNow(`${directory}/${manifestName(logName)}`, text) ?? result);
      },
    );
  }

  /** Writes the base and the incremental file, replacing files at these paths. */
  toParts({ base, increment }: LogParts, done: Done<RestoredLog>): void {
    this.#copySnapshot(base, (failed) => {
      if (failed !== undefined) {
        this.#confirm(failed, () => done(failed));
        return;
      }
      this.#copyChanges(increment, (changesBytes) => {
        if (changesBytes instanceof Failure) this.#confirm(changesBytes, () => done(changesBytes));
        else this.#confirm(undefined, (vetoed) => done(vetoed ?? { changesBytes }));
      });
    });
  }

  #confirm(failed: Failure | undefined, done: Done<undefined>): void {
    if (this.admission === undefined) done(failed);
    else if (failed === undefined) this.admission.confirm(done);
    else this.admission.leave(() => done(failed));
  }

  #copySnapshot(path: string, done: Done<undefined>, begun = (): void => {}): void {
    this.#write(path, done, (file, end) => {
      copySnapshot(this.#source, file, { begun, end });
    });
  }

  /** Concatenates the change files and truncates the result at the recovery point. */
  #copyChanges(path: string, done: Done<number>): void {
    const { plan } = this.#source;
    const reader = readFiles(this.#source, plan.changes);
    const scan = new ChangesScan(plan.toSecond);
    let bytesKept = 0;
    let lastFileAt = 0;
    const ended = (failed: Failure | undefined): void => done(failed ?? bytesKept);
    this.#write(path, ended, (file, end) => {
      // Most change files are small, so they are written in batches.
      const batch: Uint8Array[] = [];
      let batchAt = 0;
      const next = (at: number): void => {
        const one = plan.changes[at];
        if (one === undefined || scan.isOver) {
          bytesKept = plan.stopAt === undefined ? scan.length : lastFileAt + plan.stopAt;
          file.truncate(bytesKept, end);
          return;
        }
        reader.next((bytes) => {
          if (bytes instanceof Failure) {
            end(bytes);
            return;
          }
          lastFileAt = scan.length;
          const fault = scan.addFile(one, bytes);
          const isLast = scan.isOver || at === plan.changes.length - 1;
          batch.push(bytes);
          if (fault !== undefined) end(fault);
          else if (!isLast && scan.length - batchAt < pieceBytes && batch.length < batchFilesMax)
            next(at + 1);
          else {
            batchAt = scan.length;
            append(file, joinBytes(batch.splice(0)), end, () => next(at + 1));
          }
        });
      };
      next(0);
    });
  }

  /** Opens a file, lets `work` write it, and syncs it. */
  #write(
    path: string,
    done: Done<undefined>,
    work: (file: File, end: Done<undefined>) => void,
  ): void {
    this.#disk.open(path, 'write', (file) => {
      if (file instanceof Failure) {
        done(file);
        return;
      }
      work(file, (failed) =>
        file.sync((unsynced) => file.close((unclosed) => done(failed ?? unsynced ?? unclosed))),
      );
    });
  }
}

interface CopyEvents {
  readonly begun: () => void;
  readonly end: Done<undefined>;
}

function copySnapshot(
  source: RestoreSource,
  file: File | undefined,
  { begun, end }: CopyEvents,
): void {
  const { aheadBytes, directory, files = [], plan, store } = source;
  const { name, sizeBytes } = plan.snapshot;
  const check = new SnapshotCheck(plan.snapshot, files);
  const length = Math.floor(sizeBytes / pieceBytes) + 1;
  const reader = new ReadAhead(
    Array.from({ length }, (_, i) => ({ at: i * pieceBytes, sizeBytes: pieceBytes })),
    ({ at }, done) => store.readAt(directory, name, { at, bytesMax: pieceBytes }, done),
    aheadBytes,
  );
  const copy = (index: number): void =>
    reader.next((bytes) => {
      if (bytes instanceof Failure) {
        end(bytes);
        return;
      }
      // The contents of an encrypted file are shorter than the size in the listing.
      const isLast = bytes.length < pieceBytes || index === length - 1;
      const fault = check.add(bytes, isLast);
      if (fault !== undefined) {
        end(fault);
        return;
      }
      const next = (): void => {
        if (index === 0) begun();
        if (isLast) end(undefined);
        else copy(index + 1);
      };
      if (file === undefined) next();
      else append(file, bytes, end, next);
    });
  copy(0);
}

function append(file: File, bytes: Uint8Array, end: Done<undefined>, next: () => void): void {
  file.write(bytes, 0, bytes.length, (failed) => {
    if (failed === undefined) next();
    else end(failed);
  });
}

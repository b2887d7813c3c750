/**
 * Notices if the AOF's files are deleted or replaced under the server. The server would otherwise
 * acknowledge writes to a file that has no name, and its next rewrite would replace the files of
 * whichever database is there by then.
 *
 * The file being written is recognized by its size. Inode numbers are not stable on every file
 * system.
 */
import type { Disk } from '../../platform/disk.ts';
import { Failure } from '../../platform/failure.ts';
import { pathIn } from '../rdb-file.ts';
import { type AofDirectory, isMissing } from './directory.ts';
import { lastIncrement, loadedFiles, type Manifest, manifestName } from './manifest.ts';

export class FileWatch {
  readonly #disk: Disk;
  /** Absolute, because CONFIG SET dir does not move the files. */
  readonly #paths: readonly string[];
  readonly #written: string;

  constructor(directory: AofDirectory, manifest: Manifest, workingDirectory: string) {
    const { disk, logName } = directory;
    const pathOf = (name: string): string => pathIn(workingDirectory, directory.pathOf(name));
    const names = [manifestName(logName), ...loadedFiles(manifest).map(({ name }) => name)];
    this.#disk = disk;
    this.#paths = names.map(pathOf).filter((path) => !isMissing(disk.statNow(path)));
    this.#written = pathOf(lastIncrement(manifest)?.name ?? '');
  }

  /** Describes the change, if any. The server has written `fileBytes` to the last file. */
  change(fileBytes: number): string | undefined {
    for (const path of this.#paths) {
      const stat = this.#disk.statNow(path);
      if (isMissing(stat)) return `${path} was deleted or moved`;
      if (path === this.#written && !(stat instanceof Failure) && stat.sizeBytes !== fileBytes) {
        return `${path} was changed by another program`;
      }
    }
    return undefined;
  }
}

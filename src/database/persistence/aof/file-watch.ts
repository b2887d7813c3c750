/**
 * Notices if the AOF's files are deleted or replaced under the server. The server would otherwise
 * acknowledge writes to a file that has no name, and its next rewrite would replace the files of
 * whichever database is there by then.
 *
 * The file being written is recognized by its size. Inode numbers are not stable on every file
 * system.
 */
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { pathIn } from '../rdb-file.ts';
import { type AofDirectory, isMissing } from './directory.ts';
import { lastIncrement, loadedFiles, type Manifest, manifestName } from './manifest.ts';

export class FileWatch {
  readonly #disk: Disk;
  /** The value of `dir` that the paths are relative to. CONFIG SET dir does not move the files. */
  readonly #home: string;
  readonly #paths: readonly string[];
  readonly #written: string;

  constructor(directory: AofDirectory, manifest: Manifest, workingDirectory: string) {
    const { disk, logName } = directory;
    const pathOf = (name: string): string => directory.pathOf(name);
    const names = [manifestName(logName), ...loadedFiles(manifest).map(({ name }) => name)];
    this.#disk = disk;
    this.#home = workingDirectory;
    this.#paths = names.map(pathOf).filter((path) => !isMissing(disk.statNow(path)));
    this.#written = pathOf(lastIncrement(manifest)?.name ?? '');
  }

  /** Describes the change, if any. The server has written `fileBytes` to the last file. */
  change(workingDirectory: string, fileBytes: number): string | undefined {
    const home = this.#home;
    for (const path of this.#paths) {
      // An absolute path costs two more system calls, which find out whether `dir` was renamed.
      const stat = this.#disk.statNow(workingDirectory === home ? path : pathIn(home, path));
      if (isMissing(stat)) return `${pathIn(home, path)} was deleted or moved`;
      if (path === this.#written && !(stat instanceof Failure) && stat.sizeBytes !== fileBytes) {
        return `${pathIn(home, path)} was changed by another program`;
      }
    }
    return undefined;
  }
}

/** Reads a directory of any size in constant memory. */
import { type Dirent, opendir } from 'node:fs';
import type { NameReader } from '../../../common/platform/disk-mount.ts';
import { failureOf } from '../failures.ts';
import { processDirectory } from '../working-directory.ts';

export const readNames: NameReader = (path, visit, done) =>
  opendir(processDirectory.at(path), { encoding: 'latin1', bufferSize: 256 }, (unopened, dir) => {
    if (unopened) {
      done(failureOf(unopened));
      return;
    }
    const read = (error: Error | null, entry: Dirent | null): void => {
      if (error || entry === null || !visit(entry.name)) {
        dir.close(() => done(error ? failureOf(error) : undefined));
        return;
      }
      dir.read(read);
    };
    dir.read(read);
  });

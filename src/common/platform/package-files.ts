/** Read access to the files that ship with the program, which are those of the web console. */
import type { Done } from './failure.ts';

export interface PackageFiles {
  /** `path` is the relative path of a file. Fails with `ENOENT` if it does not exist. */
  read(path: string, done: Done<Uint8Array>): void;
}

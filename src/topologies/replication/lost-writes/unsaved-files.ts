/**
 * Lost writes are writes that a server discarded because its new primary did not have them. They
 * are saved in files (ledger-file.ts), and this module holds those files in memory while their
 * directory is full or not writable. Keeping the files only in memory is acceptable because the
 * data set cannot be saved to that directory either. The files are written to disk as soon as the
 * directory becomes writable.
 */

import type { Failure } from '../../../common/platform/failure.ts';
import type { DataDirectory } from '../../../database/persistence/directory/data-directory.ts';

const bytesMax = 64 * 1024 * 1024;
/**
 * The error codes of a deliberately read-only directory. A full disk is not included, because that
 * condition can be temporary.
 */
const unwritable: readonly string[] = ['EACCES', 'EPERM', 'EROFS'];

export function isUnwritable({ code }: Failure): boolean {
  return unwritable.includes(code);
}

export class UnsavedFiles {
  /** File contents by name. */
  readonly #texts = new Map<string, string>();

  get names(): string[] {
    return [...this.#texts.keys()];
  }

  get sizeBytes(): number {
    return [...this.#texts.values()].reduce((sum, { length }) => sum + length, 0);
  }

  hasRoomFor(text: string): boolean {
    return this.sizeBytes + text.length <= bytesMax;
  }

  add(name: string, text: string): void {
    this.#texts.set(name, text);
  }

  read(name: string): string | undefined {
    return this.#texts.get(name);
  }

  /** Retries writing the files. Returns the names of those written. */
  write(directory: DataDirectory): string[] {
    const written: string[] = [];
    for (const [name, text] of this.#texts) {
      if (directory.keepText(name, text) !== undefined) break;
      this.#texts.delete(name);
      written.push(name);
    }
    return written;
  }
}

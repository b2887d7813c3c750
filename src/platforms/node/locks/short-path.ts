/**
 * An address for a Unix socket whose path may be too long for the system. A long path is replaced
 * by one that leads through the directory's descriptor in Linux's /proc.
 */
import { closeSync, existsSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { isUnicode, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { socketPathBytesMax } from '../working-directory.ts';
import { at } from './lock-directory.ts';

export class ShortPath {
  /** Valid in every thread of this process, until `close` is called. */
  readonly address: string;
  #number: number | undefined;

  /** Throws if there is no such address. The arguments are byte strings. */
  constructor(directory: string, name: string) {
    const path = join(directory, name);
    if (path.length <= socketPathBytesMax && isUnicode(path)) {
      this.address = unicodeText(path);
      return;
    }
    if (!existsSync('/proc/self/fd')) throw new Failure('ENAMETOOLONG', 'File name too long');
    this.#number = openSync(at(directory), 'r');
    this.address = `/proc/self/fd/${this.#number}/${unicodeText(name)}`;
  }

  close(): void {
    if (this.#number !== undefined) closeSync(this.#number);
    this.#number = undefined;
  }
}

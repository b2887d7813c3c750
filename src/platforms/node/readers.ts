/**
 * The files that a server has open for reading. Windows replaces no open file, so a save would fail
 * for as long as a replica receives the previous RDB file. Such a reader continues on a copy
 * instead, which keeps the rename atomic. Making the copy blocks the server.
 */
import * as fs from 'node:fs';
import type { Failure } from '../../common/platform/failure.ts';
import { attempt, attemptVoid } from './failures.ts';
import { NodeFile } from './file.ts';
import { areOptionalCallsSafe } from './limits/call-filter.ts';
import { uniqueId } from './unique-id.ts';

export class Readers {
  readonly #files = new Set<NodeFile>();

  add(number: number): NodeFile {
    const file: NodeFile = new NodeFile([number], () => this.#files.delete(file));
    this.#files.add(file);
    return file;
  }

  /** Call this after a rename to `path`. Returns true if it failed, but is worth repeating now. */
  vacate(path: Buffer, failed: Failure | undefined): boolean {
    // On Linux, `copyFile` calls `fchown`.
    if (failed?.code !== 'EPERM' || !areOptionalCallsSafe()) return false;
    const copy = Buffer.concat([path, Buffer.from(`.${uniqueId()}.tmp`)]);
    const hasMoved = attempt(() => {
      const stats = statOpened(path);
      const readers = [...this.#files].filter((file) => file.isIdleOn(stats));
      if (readers.length > 0) fs.copyFileSync(path, copy);
      for (const file of readers) file.continueWith(fs.openSync(copy, 'r'));
      return readers.length > 0;
    });
    attemptVoid(() => fs.unlinkSync(copy));
    return hasMoved === true;
  }
}

/** On Windows, libuv's stat and fstat can report different device numbers for the same file. */
function statOpened(path: Buffer): fs.BigIntStats {
  const number = fs.openSync(path, 'r');
  try {
    return fs.fstatSync(number, { bigint: true });
  } finally {
    fs.closeSync(number);
  }
}

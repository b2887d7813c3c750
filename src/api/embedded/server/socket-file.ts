/**
 * Gives a listening Unix socket its name. Node removes the path that a socket was bound to when it
 * closes, even if that is another server's socket by then. A socket is therefore bound to a random
 * name and renamed. The holder of the directory's lock removes it.
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Failure } from '../../../common/platform/failure.ts';
import { attemptVoid } from '../../../platforms/node/failures.ts';
import { onWindows } from '../../../platforms/node/working-directory.ts';

/** With the sticky bit, systemd-tmpfiles keeps the socket. */
const mode = 0o1700;

export class SocketFile {
  readonly boundPath: string;
  readonly #address: string;

  constructor(address: string) {
    // An alias through /proc ends in a link to the socket, which other processes know by its name.
    this.#address = address.replace(/^(\/proc\/.*\/)\w+-(?=\w+$)/, '$1');
    this.boundPath = onWindows ? address : join(dirname(address), randomBytes(4).toString('hex'));
  }

  publish(): Failure | undefined {
    if (onWindows) return undefined;
    attemptVoid(() => chmodSync(this.boundPath, mode));
    return attemptVoid(() => renameSync(this.boundPath, this.#address));
  }
}

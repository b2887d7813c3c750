/** Creates durable files. Node's permission model disables fsync, so O_SYNC replaces it there. */
import { constants, fsyncSync, openSync, type PathLike } from 'node:fs';
import { fileMode } from '../platforms/node/modes.ts';

/** The default is libuv's UV_FS_O_SYNC on Windows, which Node does not export. */
const { O_CREAT, O_SYNC = 0x0800_0000, O_TRUNC, O_WRONLY } = constants;
const isRestricted = process.permission !== undefined;

export function openOutput(path: PathLike, mode = fileMode): number {
  return openSync(path, O_WRONLY | O_CREAT | O_TRUNC | (isRestricted ? O_SYNC : 0), mode);
}

export function syncOutput(number: number): void {
  if (!isRestricted) fsyncSync(number);
}

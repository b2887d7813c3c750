/**
 * Works within Node's permission model (`node --permission`), and Deno's.
 *
 * (1) Node's disables fsync. Files are then opened with O_SYNC, so that every write is durable
 *     when it returns. Directories have no such substitute.
 */
import * as fs from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import type { Disk } from '../../common/platform/disk.ts';
import { attemptVoid } from './failures.ts';
import { setImmediate } from './timers.ts';

export const deniedCode = 'ERR_ACCESS_DENIED';
/** libuv's UV_FS_O_SYNC on Windows, which Node does not export. */
const writeThrough = 0x0800_0000;
const invalidDescriptor = 2 ** 31 - 1;

const isRestricted = process.permission !== undefined;
const lacksFsync =
  isRestricted && attemptVoid(() => fs.fsyncSync(invalidDescriptor))?.code === deniedCode;

/** The flag to add when a file is opened for writing. If it is not 0, skip fsync; see (1). */
export const syncFlag = lacksFsync ? (fs.constants.O_SYNC ?? writeThrough) : 0;

const skipped = (_number: number, done: fs.NoParamCallback): void =>
  void setImmediate(() => done(null));

/** The functions that sync a file which was opened with `syncFlag`. */
export const syncs = lacksFsync
  ? { fsync: skipped, fdatasync: skipped, fsyncSync() {}, fdatasyncSync() {} }
  : fs;

let hasWarned = false;

export function warnIfDirectoriesUnsynced(): void {
  if (!lacksFsync || hasWarned || !isMainThread) return;
  hasWarned = true;
  process.emitWarning(
    "Node's permission model disables fsync. Files are written synchronously instead, but a power " +
      'failure can undo the recent creation or renaming of a file',
    'StarlingWarning',
    'STARLING_NO_FSYNC',
  );
}

/** Node denies an asynchronous call by throwing or by calling back at once, but `Disk` must not. */
export function withDeferredDenials(disk: Disk): Disk {
  if (!isRestricted) return disk;
  const methods = Object.entries(disk).map(([name, method]) => {
    const deferred = (...args: unknown[]): void => {
      const at = args.findLastIndex((arg) => typeof arg === 'function');
      const done = args[at] as (result: unknown) => void;
      const later = (result: unknown): void => void setImmediate(() => done(result));
      const denied = attemptVoid(() => method(...args.with(at, later)));
      if (denied !== undefined) later(denied);
    };
    return [name, name.endsWith('Now') ? method : deferred];
  });
  return Object.fromEntries(methods);
}

interface DenoPermissions {
  querySync(what: { name: 'net'; host: string }): { state: string };
}

/** Deno can allow single ports. Using another one ends the process, or stops it at a prompt. */
export function allowsAnyLoopbackPort(): boolean {
  const { Deno } = globalThis as { Deno?: { permissions: DenoPermissions } };
  const status = Deno?.permissions.querySync({ name: 'net', host: '127.0.0.1' });
  return status === undefined || status.state === 'granted';
}

/**
 * Implements `Disk` on the file system. Calls with a callback run in libuv's thread pool; calls
 * whose names end in `Now` are synchronous.
 */
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Disk, File, FileStat, OpenHow } from '../../common/platform/disk.ts';
import { type Done, Failure } from '../../common/platform/failure.ts';
import { attempt, attemptVoid, failureOf } from './failures.ts';
import { NodeFile } from './file.ts';
import { type HeldFiles, noHeldFiles, type Retries } from './held-files.ts';
import { directoryMode, fileMode } from './modes.ts';
import {
  deniedCode,
  syncFlag,
  syncs,
  warnIfDirectoriesUnsynced,
  withDeferredDenials,
} from './permissions.ts';
import { Readers } from './readers.ts';
import {
  onWindows,
  processDirectory,
  textIfUnicode,
  type WorkingDirectory,
} from './working-directory.ts';

const { O_APPEND, O_CREAT, O_RDONLY, O_TRUNC, O_WRONLY } = fs.constants;
const flagsOf: Readonly<Record<OpenHow, number>> = {
  read: O_RDONLY,
  write: O_WRONLY | O_CREAT | O_TRUNC,
  append: O_WRONLY | O_CREAT,
};
/** The flags of a written file's second descriptor; see `file.ts`. */
const appending = O_WRONLY | O_CREAT | O_APPEND | syncFlag;

const largeFileBytes = 1 << 20;

export function nodeDisk(
  directory: WorkingDirectory = processDirectory,
  held: HeldFiles = noHeldFiles,
): Disk {
  const at = directory.at;
  const { opening, replacing } = held;
  const readers = new Readers();
  const rename = (from: Buffer, to: Buffer, done: Done<undefined>): void => {
    const tried: Done<undefined> = (failed) =>
      readers.vacate(to, failed) ? rename(from, to, done) : done(failed);
    fs.rename(from, to, answerVoid(tried));
  };
  const renameNow = (from: Buffer, to: Buffer): Failure | undefined => {
    const failed = freeingLater(to, () => attemptVoid(() => fs.renameSync(from, to)));
    return readers.vacate(to, failed) ? renameNow(from, to) : failed;
  };
  return withDeferredDenials({
    open(path, how, done, mode = fileMode) {
      opening.retry<File>((tried) => openFile({ path: at(path), how, readers }, mode, tried), done);
    },
    openNow: (path, how) => opening.retryNow(() => openFileNow({ path: at(path), how, readers })),
    readAll(path, done) {
      opening.retry<Uint8Array>((tried) => fs.readFile(at(path), answer(tried)), done);
    },
    readAllNow: (path) =>
      opening.retryNow(() => attempt<Uint8Array>(() => fs.readFileSync(at(path)))),
    rename(from, to, done) {
      replacing.retry((tried) => rename(at(from), at(to), tried), done);
    },
    renameNow: (from, to) => replacing.retryNow(() => renameNow(at(from), at(to))),
    linkNow: (from, to) => attemptVoid(() => fs.linkSync(at(from), at(to))),
    realPathNow: (path) => attempt(() => fs.realpathSync.native(at(path), 'latin1')),
    chmodNow: (path, mode) => attemptVoid(() => fs.chmodSync(at(path), mode)),
    unlink(path, done) {
      replacing.retry((tried) => fs.unlink(at(path), answerVoid(tried)), done);
    },
    unlinkNow: (path) => replacing.retryNow(() => attemptVoid(() => fs.unlinkSync(at(path)))),
    setModifiedNow: (path, ms) => attemptVoid(() => fs.utimesSync(at(path), new Date(), ms / 1000)),
    mkdir: (path, done, mode = directoryMode) =>
      fs.mkdir(textIfUnicode(at(path)), mode, answerVoid(done)),
    mkdirNow: (path, mode = directoryMode) =>
      attemptVoid(() => fs.mkdirSync(textIfUnicode(at(path)), mode)),
    rmdir: (path, done) => fs.rmdir(textIfUnicode(at(path)), answerVoid(done)),
    syncDirectory: (path, done) => syncDirectory(at(path), done),
    syncDirectoryNow: (path) => syncDirectoryNow(at(path)),
    stat(path, done) {
      fs.stat(at(path), (error, stats) => done(error ? failureOf(error) : statOf(stats)));
    },
    statNow: (path) => attempt(() => statOf(fs.statSync(at(path)))),
    freeBytes(path, done) {
      fs.statfs(at(path), (error, stats) => done(error ? failureOf(error) : freeBytesOf(stats)));
    },
    isInMemory(path, done) {
      fs.statfs(at(path), (error, stats) => done(error ? failureOf(error) : stats.type === tmpfs));
    },
    readDirectory(path, done) {
      fs.readdir(at(path), 'latin1', (error, names) =>
        done(error ? failureOf(error) : names.sort()),
      );
    },
    readDirectoryNow: (path) => attempt(() => fs.readdirSync(at(path), 'latin1').sort()),
    loadTextNow: (path) =>
      opening.retryNow(() => attempt(() => fs.readFileSync(at(path), 'latin1'))),
    replaceTextNow: (path, text) => replaceTextNow({ at, replacing }, path, text),
  });
}

/** Linux's magic numbers of FUSE, which includes virtiofs, and of Docker Desktop's layer on it. */
const fuseTypes: readonly number[] = [0x65735546, 0x6a656a63];
const tmpfs = 0x01021994;
const usualBlockBytes = 4096;

/**
 * Blocks are counted in units of `frsize`, which Node.js may not report. `bsize` is the same,
 * except that FUSE can set it to a transfer size such as 1 MiB.
 */
export function freeBytesOf(
  stats: Pick<fs.StatsFs, 'bavail' | 'bsize' | 'type'> & { readonly frsize?: number },
): number {
  const { bavail, bsize, frsize, type } = stats;
  return bavail * (frsize || (fuseTypes.includes(type) ? Math.min(bsize, usualBlockBytes) : bsize));
}

interface Opening {
  readonly path: Buffer;
  readonly how: OpenHow;
  readonly readers: Readers;
}

function openFile({ how, path, readers }: Opening, mode: number, done: Done<File>): void {
  fs.open(path, flagsOf[how], mode, (error, plain) => {
    if (error) done(failureOf(error));
    else if (how === 'read') done(readers.add(plain));
    else {
      fs.open(path, appending, mode, (refused, number) => {
        if (refused) fs.close(plain, () => done(failureOf(refused)));
        else done(new NodeFile([number, plain]));
      });
    }
  });
}

function openFileNow({ how, path, readers }: Opening): File | Failure {
  const plain = attempt(() => fs.openSync(path, flagsOf[how], fileMode));
  if (plain instanceof Failure) return plain;
  if (how === 'read') return readers.add(plain);
  const number = attempt(() => fs.openSync(path, appending, fileMode));
  if (!(number instanceof Failure)) return new NodeFile([number, plain]);
  attemptVoid(() => fs.closeSync(plain));
  return number;
}

function answer<Result>(done: Done<Result>) {
  return (error: Error | null, result: Result): void => done(error ? failureOf(error) : result);
}

export function answerVoid(done: Done<undefined>) {
  return (error?: Error | null): void => done(error ? failureOf(error) : undefined);
}

function statOf(stats: fs.Stats): FileStat {
  const kind = stats.isFile() ? 'file' : stats.isDirectory() ? 'directory' : 'other';
  const { size, mtimeMs } = stats;
  // On Windows any file may be executed, but Node does not report that.
  const mode = (stats.mode & 0o7777) | (onWindows ? 0o111 : 0);
  const changedMs = Math.floor(stats.ctimeMs);
  return {
    kind,
    sizeBytes: size,
    mode,
    modifiedMs: Math.floor(mtimeMs),
    changedMs,
    createdMs: Math.floor(stats.birthtimeMs),
    device: stats.dev,
    inode: stats.ino,
  };
}

/**
 * The errors with which Windows and shared file systems refuse to open or sync a directory. These
 * errors are ignored, as in Redis.
 */
const unsyncable: ReadonlySet<string> = new Set(['EBADF', 'EINVAL', 'EISDIR', 'EPERM']);

/** Converts a directory sync error to a failure, or to undefined if it can be ignored. */
export function directoryFailure(error: unknown): Failure | undefined {
  const failed = failureOf(error);
  if (failed.code === deniedCode && syncFlag !== 0) {
    warnIfDirectoriesUnsynced();
    return undefined;
  }
  return unsyncable.has(failed.code) ? undefined : failed;
}

function syncDirectory(path: Buffer, done: Done<undefined>): void {
  fs.open(path, 'r', (openError, number) => {
    if (openError) {
      done(directoryFailure(openError));
      return;
    }
    fs.fsync(number, (error) =>
      fs.close(number, () => done(error ? directoryFailure(error) : undefined)),
    );
  });
}

function syncDirectoryNow(path: Buffer): Failure | undefined {
  try {
    withOpen(path, 'r', (number) => fs.fsyncSync(number));
    return undefined;
  } catch (error) {
    return directoryFailure(error);
  }
}

function withOpen(path: Buffer, flags: fs.OpenMode, run: (number: number) => void): void {
  const number = fs.openSync(path, flags, fileMode);
  try {
    run(number);
  } finally {
    fs.closeSync(number);
  }
}

function replaceTextNow(
  { at, replacing }: { readonly at: WorkingDirectory['at']; readonly replacing: Retries },
  path: string,
  text: string,
): Failure | undefined {
  const directory = dirname(path);
  const target = at(path);
  const temporary = at(join(directory, `${basename(path)}.${process.pid}.tmp`));
  const written = attemptVoid(() => {
    withOpen(temporary, flagsOf.write | syncFlag, (number) => {
      keepMode(target, temporary);
      fs.writeFileSync(number, text, 'latin1');
      syncs.fsyncSync(number);
    });
  });
  const replace = (): Failure | undefined => attemptVoid(() => fs.renameSync(temporary, target));
  const failed = written ?? replacing.retryNow(replace);
  if (failed !== undefined) {
    attemptVoid(() => fs.unlinkSync(temporary));
    return failed;
  }
  return syncDirectoryNow(at(directory));
}

/** Gives the new file the permissions of the file that it replaces. */
function keepMode(path: Buffer, successor: Buffer): void {
  const before = attempt(() => fs.statSync(path));
  if (!(before instanceof Failure)) fs.chmodSync(successor, before.mode & 0o7777);
}

/**
 * Keeps a large file open while it is replaced. Its blocks and cached pages are then freed by the
 * asynchronous close, instead of blocking the server. Windows replaces no open file, and neither
 * may a file system that it shares, so a failure is retried with the file closed.
 */
function freeingLater(path: Buffer, replace: () => Failure | undefined): Failure | undefined {
  const number = attempt(() => {
    const stats = onWindows ? undefined : fs.lstatSync(path, { throwIfNoEntry: false });
    return stats?.isFile() && stats.size >= largeFileBytes ? fs.openSync(path, 'r') : undefined;
  });
  const failed = replace();
  if (typeof number !== 'number') return failed;
  if (failed === undefined) return void fs.close(number, () => {});
  attemptVoid(() => fs.closeSync(number));
  return replace();
}

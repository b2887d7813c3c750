/**
 * Copies the files of a running database, from any process and without pausing the server.
 *
 * (1) AOF files only grow, and an open file outlives its deletion. The files of one manifest are
 *     therefore the database at one instant. The last may end in an incomplete command, which the
 *     first start of the copy removes.
 * (2) If the AOF may lack writes, the server sends a snapshot instead.
 * (3) The data appears complete and synced, or not at all, through one rename. An existing
 *     destination may be a mount point or a link, so it is filled instead of replaced.
 */
import * as fs from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { byteText, fileLines, unicodeText } from '../../common/base/byte-text.ts';
import {
  emptyManifest,
  formatManifest,
  loadedFiles,
  type Manifest,
  manifestName,
  parseManifest,
  withNewBase,
  withoutHistory,
} from '../../database/persistence/aof/manifest.ts';
import { nodeDisk } from '../../platforms/node/disk.ts';
import { syncFlag } from '../../platforms/node/permissions.ts';
import { uniqueId } from '../../platforms/node/unique-id.ts';
import type { Calls } from './calls.ts';

/** An attempt fails only if a rewrite ends while the files are being opened. */
const attemptsMax = 10;
const { O_CREAT, O_EXCL, O_WRONLY } = fs.constants;
const pieceBytes = 1024 * 1024;

interface Layout {
  readonly aofDirectory: string;
  readonly logName: string;
  readonly isAofComplete: boolean;
}

interface Source extends Layout {
  readonly directory: string;
  readonly isMemory: boolean;
  snapshot(): AsyncIterable<Uint8Array>;
}

/** `fill` creates one entry in a temporary directory; see (3). */
export async function makeCopy(
  destination: string,
  fill: (directory: string) => Promise<void>,
): Promise<void> {
  const target = resolve(destination);
  const names = await fs.readdir(target).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  // A new file system has this directory.
  if (names?.some((name) => name !== 'lost+found')) throw new Error(`${target} is not empty`);
  const dangling = names === undefined && (await fs.readlink(target).catch(() => ''));
  if (dangling) return makeCopy(resolve(await fs.realpath(dirname(target)), dangling), fill);
  const suffix = `.${uniqueId()}.tmp`;
  const temporary = names === undefined ? target + suffix : join(target, suffix);
  await fs.mkdir(temporary, { recursive: true, mode: 0o700 });
  try {
    await fill(temporary);
    await syncDirectory(temporary);
    const [entry] = names === undefined ? ['.'] : await fs.readdir(temporary);
    await fs.rename(join(temporary, entry), join(target, entry));
    await syncDirectory(dirname(temporary));
  } finally {
    await fs.rm(temporary, { recursive: true, force: true });
  }
}

export async function layoutOf(calls: Calls): Promise<Layout> {
  const setting = async (name: string): Promise<string> =>
    ((await calls.call(['CONFIG', 'GET', name], false)) as string[])[1];
  const info = String(await calls.call(['INFO', 'persistence'], false));
  // An AOF that was turned on again is incomplete until a rewrite has succeeded.
  const doubt = /^aof_(?:enabled:0|rewrite_(?:in_progress|scheduled):1|last_\w+_status:err)/m;
  return {
    aofDirectory: await setting('appenddirname'),
    logName: await setting('appendfilename'),
    isAofComplete: !doubt.test(info),
  };
}

export async function copyData(source: Source, copy: string): Promise<void> {
  const { aofDirectory, logName } = source;
  const save = (file: fs.FileHandle) => fs.writeFile(file, source.snapshot());
  if (source.isMemory) return writeSynced(join(copy, 'dump.rdb'), save);
  const to = join(copy, aofDirectory);
  await fs.mkdir(to, 0o700);
  let manifest: Manifest;
  if (source.isAofComplete)
    manifest = await copyAof(join(source.directory, aofDirectory), to, logName);
  else {
    manifest = withNewBase(emptyManifest, byteText(logName), true);
    await writeSynced(join(to, unicodeText(loadedFiles(manifest)[0].name)), save);
  }
  await writeSynced(join(to, manifestName(logName)), (file) =>
    file.writeFile(formatManifest(manifest), 'latin1'),
  );
  await syncDirectory(to);
}

/** Copies the files of the AOF directory `from`, and returns the manifest that lists them. */
async function copyAof(from: string, to: string, logName: string): Promise<Manifest> {
  const name = manifestName(logName);
  for (let attempts = 1; ; attempts++) {
    const text = await fs.readFile(join(from, name), 'latin1');
    const manifest = parseManifest(fileLines(text));
    if ('error' in manifest) throw new Error(`${join(from, name)}: ${manifest.error}`);
    const names = loadedFiles(manifest).map((file) => unicodeText(file.name));
    const opened = await Promise.allSettled(names.map((one) => fs.open(join(from, one))));
    const files = opened.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    try {
      const failed = opened.find((one) => one.status === 'rejected');
      if (failed !== undefined && attempts === attemptsMax) throw failed.reason;
      if (failed !== undefined) continue;
      for (const [i, file] of files.entries()) await copyOpen(file, join(to, names[i]));
    } finally {
      await Promise.all(files.map((file) => file.close()));
    }
    return withoutHistory(manifest);
  }
}

async function copyOpen(source: fs.FileHandle, to: string): Promise<void> {
  const { size } = await source.stat();
  const piece = Buffer.allocUnsafe(Math.min(size, pieceBytes));
  await writeSynced(to, async (file) => {
    for (let at = 0; at < size;) {
      const { bytesRead } = await source.read(piece, 0, Math.min(piece.length, size - at), at);
      // The server has undone a short write.
      if (bytesRead === 0) return;
      await file.appendFile(piece.subarray(0, bytesRead));
      at += bytesRead;
    }
  });
}

async function writeSynced(path: string, write: (file: fs.FileHandle) => Promise<void>) {
  const file = await fs.open(path, O_WRONLY | O_CREAT | O_EXCL | syncFlag, 0o600);
  try {
    await write(file);
    if (syncFlag === 0) await file.sync();
  } finally {
    await file.close();
  }
}

function syncDirectory(path: string): Promise<void> {
  return new Promise((done, fail) => {
    nodeDisk().syncDirectory(byteText(path), (failed) => {
      if (failed === undefined) done();
      else fail(new Error(`${path}: ${failed.message}`));
    });
  });
}

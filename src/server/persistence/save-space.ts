/**
 * Estimates whether the disk can hold the next snapshot, which is written beside the previous one.
 *
 * (1) A file is often many times smaller than the data in memory. So the estimate starts from the
 *     newest file, whose header has the memory usage of its time. Only growth since then counts in
 *     full.
 * (2) Temporary files count as available: one is the running snapshot, and the others give way to
 *     it, as kept files do (`persistence/directory/budget.ts`). They are examined only if the free
 *     space alone is not enough.
 * (3) An operator asks when the disk may hang, so the measurement runs in the background.
 */
import { latin1 } from '../../base/bytes.ts';
import { markOf, raftDirectoryName } from '../../persistence/directory/names.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import type { Disk, File, FileStat } from '../../platform/disk.ts';
import { type Done, Failure } from '../../platform/failure.ts';
import type { Server } from '../server.ts';

export interface SaveSpace {
  readonly neededBytes: number;
  readonly availableBytes: number;
}

interface DataFile extends FileStat {
  readonly path: string;
}

const headerBytes = 128;
/** The aux field's value is a 32-bit integer, or a string of digits after its length. */
const usedMemoryField = /^REDIS.*used-mem(?:\xc2(.{4})|.(\d+))/s;
/** A directory with more entries than this is not the server's alone, and is searched in part. */
const filesMax = 256;
/** A measurement that nobody has taken within this time is out of date. */
const validUs = 5_000_000;

/** Yields each disk operation, and is continued with its result. */
type Steps<Result> = Generator<(done: Done<never>) => void, Result, unknown>;

export class SaveSpaceMeter {
  readonly #server: Server;
  #isMeasuring = false;
  #result: { readonly space: SaveSpace | undefined; readonly atUs: number } | undefined;

  constructor(server: Server) {
    this.#server = server;
  }

  /**
   * Returns the result of a finished measurement, once. Otherwise makes sure that one is running.
   * Returns undefined if the server writes no snapshots, or the free space is unknown.
   */
  take(): SaveSpace | 'measuring' | undefined {
    const server = this.#server;
    const target = targetOf(server);
    const result = this.#result;
    this.#result = undefined;
    if (target === undefined) return undefined;
    if (result && server.engine.monotonicUs() - result.atUs < validUs) return result.space;
    if (!this.#isMeasuring) this.#continue(measure(server, target), undefined);
    return this.#isMeasuring ? 'measuring' : undefined;
  }

  #continue(steps: Steps<SaveSpace | undefined>, input: unknown): void {
    const step = steps.next(input);
    this.#isMeasuring = step.done !== true;
    if (step.done !== true) step.value((result) => this.#continue(steps, result));
    else this.#result = { space: step.value, atUs: this.#server.engine.monotonicUs() };
  }
}

function* resultOf<T>(start: (done: Done<T>) => void): Steps<T | Failure> {
  return (yield start as (done: Done<never>) => void) as T | Failure;
}

/** Returns the directory in which the next snapshot is written. */
function targetOf({ config, directory, raft, replication }: Server): string | undefined {
  if (raft !== undefined) return directory.pathOf(raftDirectoryName);
  const storesSyncs =
    replication.link !== undefined && config.enumeration('repl-diskless-load') === 'disabled';
  // An AOF base is written in `dir`, and then moved.
  const writes = config.bool('appendonly') || config.savePoints().length > 0 || storesSyncs;
  return writes ? directory.path : undefined;
}

function* measure(server: Server, target: string): Steps<SaveSpace | undefined> {
  const { config, directory, platform } = server;
  const { disk } = platform;
  if (disk.freeBytes === undefined) return undefined;
  const freeBytes = yield* resultOf<number>((done) => disk.freeBytes?.(target, done));
  const stat = yield* resultOf<FileStat>((done) => disk.stat(target, done));
  if (freeBytes instanceof Failure || !Number.isFinite(freeBytes) || stat instanceof Failure)
    return undefined;
  const previous = yield* filesAt(disk, [directory.rdbPath]);
  for (const name of [config.text('appenddirname'), raftDirectoryName]) {
    previous.push(...(yield* filesIn(disk, directory.pathOf(name), (one) => one.endsWith('.rdb'))));
  }
  const neededBytes = Math.ceil(yield* estimate(server, previous));
  if (neededBytes <= freeBytes) return { neededBytes, availableBytes: freeBytes };
  const temporary = yield* filesIn(disk, directory.path, (name) => markOf(name) !== undefined);
  const kept = yield* filesAt(
    disk,
    directory.kept().map(({ path }) => path),
  );
  const yielding = [...temporary, ...kept].filter(({ device }) => device === stat.device);
  const availableBytes = yielding.reduce((sum, { sizeBytes }) => sum + sizeBytes, freeBytes);
  return { neededBytes, availableBytes };
}

function* estimate({ engine, memory, platform }: Server, files: DataFile[]): Steps<number> {
  for (const { path, sizeBytes } of files.sort((a, b) => b.modifiedMs - a.modifiedMs)) {
    const thenBytes = yield* usedMemoryOf(platform.disk, path);
    if (!(thenBytes > 0)) continue;
    const grownBytes = memory.usedBytes - thenBytes;
    if (grownBytes < 0) return (sizeBytes * memory.usedBytes) / thenBytes;
    return sizeBytes + Math.min(grownBytes, engine.keyspace.arena.usedBytes);
  }
  return engine.keyspace.arena.usedBytes;
}

/** Returns NaN if the file has no such field, as an unfinished one may not. */
function* usedMemoryOf(disk: Disk, path: string): Steps<number> {
  const file = yield* resultOf<File>((done) => disk.open(path, 'read', done));
  if (file instanceof Failure) return Number.NaN;
  const header = new Uint8Array(headerBytes);
  yield* resultOf<number>((done) => file.readAt(0, header, 0, headerBytes, done));
  yield* resultOf<undefined>((done) => file.close(done));
  const [, integer, digits] = usedMemoryField.exec(latin1(header, 0, headerBytes)) ?? [];
  if (integer === undefined) return Number(digits);
  return [...integer].reduceRight((sum, byte) => 256 * sum + byte.charCodeAt(0), 0);
}

function* filesIn(
  disk: Disk,
  directory: string,
  isWanted: (name: string) => boolean,
): Steps<DataFile[]> {
  const names = yield* resultOf<readonly string[]>((done) => disk.readDirectory(directory, done));
  if (names instanceof Failure) return [];
  const paths = names.filter(isWanted).map((name) => pathIn(directory, name));
  return yield* filesAt(disk, paths.slice(0, filesMax));
}

function* filesAt(disk: Disk, paths: readonly string[]): Steps<DataFile[]> {
  const files: DataFile[] = [];
  for (const path of paths) {
    const stat = yield* resultOf<FileStat>((done) => disk.stat(path, done));
    if (!(stat instanceof Failure) && stat.kind === 'file') files.push({ ...stat, path });
  }
  return files;
}

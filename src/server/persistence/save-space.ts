/**
 * Estimates whether the disk can hold the next snapshot, which is written beside the previous one.
 *
 * (1) The snapshot's size is predicted in `engine/stats/snapshot-sizes.ts`.
 * (2) Temporary files count as available: one is the running snapshot, and the others give way to
 *     it, as kept files do (`persistence/directory/budget.ts`). They are examined only if the free
 *     space alone is not enough.
 * (3) An operator asks when the disk may hang, so the measurement runs in the background.
 */

import type { Disk, FileStat } from '../../common/platform/disk.ts';
import { type Done, Failure } from '../../common/platform/failure.ts';
import type { SnapshotForm } from '../../database/engine/stats/snapshot-sizes.ts';
import { markOf, raftDirectoryName } from '../../database/persistence/directory/names.ts';
import { pathIn } from '../../database/persistence/rdb-file.ts';
import type { Server } from '../server.ts';

export interface SaveSpace {
  readonly neededBytes: number;
  readonly availableBytes: number;
}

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
  const { directory, platform } = server;
  const { disk } = platform;
  if (disk.freeBytes === undefined) return undefined;
  const freeBytes = yield* resultOf<number>((done) => disk.freeBytes?.(target, done));
  const stat = yield* resultOf<FileStat>((done) => disk.stat(target, done));
  if (freeBytes instanceof Failure || !Number.isFinite(freeBytes) || stat instanceof Failure)
    return undefined;
  const neededBytes = Math.ceil(estimate(server));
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

/** Returns the size of the largest kind of snapshot that the server writes. */
function estimate({ config, engine, raft }: Server): number {
  const { keyspace, stats } = engine;
  const rdb = config.bool('rdbcompression') ? 'compressed' : 'uncompressed';
  const writesCommands =
    raft === undefined && config.bool('appendonly') && !config.bool('aof-use-rdb-preamble');
  const forms: SnapshotForm[] = writesCommands ? [rdb, 'commands'] : [rdb];
  const { usedBytes } = keyspace.arena;
  return Math.max(...forms.map((form) => stats.snapshotSizes.nextBytes(form, usedBytes)));
}

function* filesIn(
  disk: Disk,
  directory: string,
  isWanted: (name: string) => boolean,
): Steps<FileStat[]> {
  const names = yield* resultOf<readonly string[]>((done) => disk.readDirectory(directory, done));
  if (names instanceof Failure) return [];
  const paths = names.filter(isWanted).map((name) => pathIn(directory, name));
  return yield* filesAt(disk, paths.slice(0, filesMax));
}

function* filesAt(disk: Disk, paths: readonly string[]): Steps<FileStat[]> {
  const files: FileStat[] = [];
  for (const path of paths) {
    const stat = yield* resultOf<FileStat>((done) => disk.stat(path, done));
    if (!(stat instanceof Failure) && stat.kind === 'file') files.push(stat);
  }
  return files;
}

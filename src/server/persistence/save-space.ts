/**
 * Estimates whether the disk can hold the next snapshot, which is written beside the previous one.
 *
 * (1) A file is often many times smaller than the data in memory. So the estimate starts from the
 *     newest file, whose header has the memory usage of its time. Only growth since then counts in
 *     full.
 * (2) Temporary files count as available: one is the running snapshot, and the others give way to
 *     it, as kept files do (`persistence/directory/budget.ts`).
 */
import { latin1 } from '../../base/bytes.ts';
import { markOf, raftDirectoryName } from '../../persistence/directory/names.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import type { Disk, FileStat } from '../../platform/disk.ts';
import { Failure } from '../../platform/failure.ts';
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

/** Returns undefined if the server writes no snapshots, or the free space is unknown. */
export function saveSpace(server: Server): SaveSpace | undefined {
  const { config, directory, platform, raft, replication } = server;
  const aof = directory.pathOf(config.text('appenddirname'));
  const snapshots = directory.pathOf(raftDirectoryName);
  const storesSyncs =
    replication.link !== undefined && config.enumeration('repl-diskless-load') === 'disabled';
  const hasAof = config.bool('appendonly');
  const savesRdb = config.savePoints().length > 0 || storesSyncs;
  // An AOF base is written in `dir`, and then moved.
  const target = raft !== undefined ? snapshots : hasAof || savesRdb ? directory.path : undefined;
  if (target === undefined) return undefined;
  const { disk } = platform;
  const [freeBytes, stat] = [disk.freeBytesNow?.(target), disk.statNow(target)];
  if (typeof freeBytes !== 'number' || !Number.isFinite(freeBytes) || stat instanceof Failure)
    return undefined;
  const temporary = filesIn(disk, directory.path, (name) => markOf(name) !== undefined);
  const yielding = [...temporary, ...directory.kept()].filter(({ path }) => {
    const file = disk.statNow(path);
    return !(file instanceof Failure) && file.device === stat.device;
  });
  const previous = [
    ...fileAt(disk, directory.rdbPath),
    ...[aof, snapshots].flatMap((path) => filesIn(disk, path, (name) => name.endsWith('.rdb'))),
  ];
  return {
    neededBytes: Math.ceil(estimate(server, previous)),
    availableBytes: yielding.reduce((sum, { sizeBytes }) => sum + sizeBytes, freeBytes),
  };
}

function estimate({ engine, memory, platform }: Server, files: DataFile[]): number {
  const dataBytes = engine.keyspace.arena.usedBytes;
  for (const { path, sizeBytes } of files.sort((a, b) => b.modifiedMs - a.modifiedMs)) {
    const thenBytes = usedMemoryOf(platform.disk, path);
    if (!(thenBytes > 0)) continue;
    const grownBytes = memory.usedBytes - thenBytes;
    if (grownBytes < 0) return (sizeBytes * memory.usedBytes) / thenBytes;
    return sizeBytes + Math.min(grownBytes, dataBytes);
  }
  return dataBytes;
}

/** Returns NaN if the file has no such field, as an unfinished one may not. */
function usedMemoryOf(disk: Disk, path: string): number {
  const file = disk.openNow(path, 'read');
  if (file instanceof Failure) return Number.NaN;
  const header = new Uint8Array(headerBytes);
  file.readAtNow(0, header, 0, headerBytes);
  file.closeNow();
  const [, integer, digits] = usedMemoryField.exec(latin1(header, 0, headerBytes)) ?? [];
  if (integer === undefined) return Number(digits);
  return [...integer].reduceRight((sum, byte) => 256 * sum + byte.charCodeAt(0), 0);
}

function filesIn(disk: Disk, directory: string, isWanted: (name: string) => boolean): DataFile[] {
  const names = disk.readDirectoryNow(directory);
  if (names instanceof Failure) return [];
  return names
    .filter(isWanted)
    .slice(0, filesMax)
    .flatMap((name) => fileAt(disk, pathIn(directory, name)));
}

function fileAt(disk: Disk, path: string): DataFile[] {
  const stat = disk.statNow(path);
  return stat instanceof Failure || stat.kind !== 'file' ? [] : [{ ...stat, path }];
}

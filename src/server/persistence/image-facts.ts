/** What a restart image must agree with, computed in the same way for writing and for loading. */
import type { FileStat } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Anchor } from '../../database/persistence/image/format.ts';
import {
  noChecksum,
  readPart,
  trailerBytes,
} from '../../database/persistence/restart/file-survey.ts';
import type { Server } from '../server.ts';

/** Loading a file applies these again to each value. */
const shapingDirectives = [
  'databases',
  'hash-max-listpack-entries',
  'hash-max-listpack-value',
  'list-max-listpack-size',
  'set-max-intset-entries',
  'set-max-listpack-entries',
  'set-max-listpack-value',
  'zset-max-listpack-entries',
  'zset-max-listpack-value',
] as const;

export function imagePath({ directory }: Server): string {
  return `${directory.rdbPath}.image`;
}

/** The runtime counts too, because its Unicode tables decide the terms of search indexes. */
export function shapingSettings({ config, engine, platform }: Server): string {
  const { knowsSlots, settings } = engine.keyspace;
  const values = shapingDirectives.map((name) => config.textOf(name));
  return [...values, knowsSlots, settings.usesLfu, platform.host.runtimeVersion].join(' ');
}

/**
 * Identifies the RDB file, the AOF's base or the Raft snapshot. The trailer of an RDB file is the
 * CRC of its content, and a mark has the checksum of any other base. The time only makes sure that
 * a file which was changed in place is read, and found to be damaged.
 */
export function baseOf(server: Server, kind: Anchor['kind']): string | undefined {
  const { disk } = server.platform;
  const path = basePath(server, kind);
  if (path === undefined) return undefined;
  const stat = disk.statNow(path);
  if (stat instanceof Failure || stat.kind !== 'file') return undefined;
  const { sizeBytes } = stat;
  const trailer = readPart(disk, path, [sizeBytes - trailerBytes, sizeBytes]);
  if (kind === 'rdb' && (trailer === noChecksum || trailer === '')) return undefined;
  return outlineOf(path, stat) + trailer;
}

/** Finds out, without blocking, whether the file seems to have changed. May call `done` at once. */
export function probeBase(
  server: Server,
  { base, kind }: Anchor,
  done: (hasChanged: boolean) => void,
): void {
  const path = basePath(server, kind);
  if (path === undefined) {
    done(true);
    return;
  }
  server.platform.disk.stat(path, (stat) =>
    done(stat instanceof Failure || !base.startsWith(outlineOf(path, stat))),
  );
}

function outlineOf(path: string, { modifiedMs, sizeBytes }: FileStat): string {
  return `${path.slice(path.lastIndexOf('/') + 1)} ${sizeBytes} ${modifiedMs} `;
}

function basePath({ aof, directory, raft }: Server, kind: Anchor['kind']): string | undefined {
  if (kind === 'rdb') return directory.rdbPath;
  const store = kind === 'aof' ? aof.log.directory : raft?.storage.snapshots;
  const file = kind === 'aof' ? aof.log.manifest.base : raft?.storage.snapshots.current;
  return file && store?.pathOf(file.name);
}

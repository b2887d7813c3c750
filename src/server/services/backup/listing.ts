/**
 * Collects listings of a backup's directory. A week of writes leaves 604,800 change files, so only
 * a restore and the tool use `listAll`. A running server holds a bounded number of their names.
 */
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { NameRange } from '../../../common/platform/mount.ts';
import { stamp } from './names.ts';
import { type BackupStore, type Scan, type StoredFile, unsorted } from './store.ts';

export interface BackupDirectory {
  readonly store: BackupStore;
  readonly directory: string;
  /** If present, `listSome` returns only the files that it selects. */
  readonly history?: { select(files: readonly StoredFile[], done: Listed): void };
}

export interface ListingQuery extends NameRange {
  /** Only the first and the last `edgeFiles` change files of the range are certain to be listed. */
  readonly edgeFiles?: number;
  /** See `Scan`. */
  readonly isAside?: boolean;
}

type Listed = Done<readonly StoredFile[]>;

const suffixes = ['.aof', '.aof.age'];
const afterAllNames = '~';
/** More than the servers of a backup store during the five minutes that each of them buffers. */
const defaultEdgeFiles = 1500;
/** With an hourly or a daily schedule, a listing this far back reaches a snapshot. */
const reachesMs = [70 * 60_000, 25 * 3_600_000, Number.POSITIVE_INFINITY];
const serverScansAtOnce = 4;
const readerScansAtOnce = 32;

/** The `except` of a listing that needs no change files up to this time, or none at all. */
export function changesUpTo(atMs?: number): NameRange['except'] {
  return { suffixes, until: atMs === undefined ? afterAllNames : nameFrom(atMs) };
}

/** The `after` of a listing that starts at this time. */
export function nameFrom(atMs: number): string {
  return atMs > 0 ? stamp(atMs) : '';
}

export function listSome(where: BackupDirectory, query: ListingQuery, done: Listed): void {
  const { directory, history, store } = where;
  const { edgeFiles = defaultEdgeFiles, except } = query;
  const changes: StoredFile[] = [];
  const others: StoredFile[] = [];
  const keep: Scan['visit'] = (files, next) => {
    for (const file of files) (file.name.endsWith(suffixes[0]) ? changes : others).push(file);
    changes.splice(edgeFiles, changes.length - 2 * edgeFiles);
    next();
  };
  const visit: Scan['visit'] = (files, next) => {
    if (history === undefined) keep(files, next);
    else history.select(files, (own) => (own instanceof Failure ? next(own) : keep(own, next)));
  };
  const atOnce = except?.until === afterAllNames ? serverScansAtOnce : 1;
  store.scan(directory, { ...query, atOnce, visit }, (failed) => {
    if (failed === unsorted) listSome(where, query, done);
    else done(failed ?? [...others, ...changes].sort(byName));
  });
}

interface BackwardQuery extends Omit<ListingQuery, 'after'> {
  readonly fromMs: number;
  readonly isEnough: (files: readonly StoredFile[]) => boolean;
}

/** Lists from further and further before `fromMs`, until the listing is enough or complete. */
export function listBack(where: BackupDirectory, query: BackwardQuery, done: Listed): void {
  const list = (step: number): void => {
    const after = nameFrom(query.fromMs - reachesMs[step]);
    listSome(where, { ...query, after }, (files) => {
      if (files instanceof Failure || after === '' || query.isEnough(files)) done(files);
      else list(files.length === 0 ? reachesMs.length - 1 : step + 1);
    });
  };
  list(0);
}

export function hasSnapshot(files: readonly StoredFile[]): boolean {
  return files.some(({ name }) => name.endsWith('.rdb'));
}

export function listAll({ directory, store }: BackupDirectory, done: Listed): void {
  const all: StoredFile[] = [];
  const visit: Scan['visit'] = (files, next) => {
    for (const file of files) all.push(file);
    next();
  };
  const scan = { after: '', visit, atOnce: readerScansAtOnce, isForReading: true };
  // A copy of a directory can have a change file both in the archive and outside it.
  const isFirst = ({ name }: StoredFile, i: number): boolean => name !== all[i - 1]?.name;
  store.scan(directory, scan, (failed) => {
    if (failed === unsorted) listAll({ directory, store }, done);
    else done(failed ?? all.sort(byName).filter(isFirst));
  });
}

export function byName(one: StoredFile, other: StoredFile): number {
  return one.name < other.name ? -1 : 1;
}

/**
 * The outline of a backup is its listing without the change files. A bucket cannot leave those out,
 * so it has an index: empty objects, each named after a period that has nothing but change files.
 *
 *   SERVER/.index/2026-12-21T14-00-00.126Z_2026-12-21T15-00-00.125Z
 *
 * (1) Each entry is true by itself, and stays true when files are deleted. A missing entry only
 *     costs time, so any server may update the index, and none has to.
 * (2) A file that arrives late in such a period is restorable, but is not pruned until the period's
 *     change files have expired.
 */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { NameRange } from '../../../../common/platform/mount.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { type BackupDirectory, byName, changesUpTo, listSome, nameFrom } from '../listing.ts';
import { stamp, timeOfName } from '../names.ts';
import type { StoredFile } from '../store.ts';

/** It includes `fromMs`, but not `toMs`. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Sorts after the index and before the other files. */
export const afterIndex = '0';
/** Skipping a shorter period is not worth a request. */
const periodMsMin = 300_000;
const requestsAtOnce = 4;

/** Skips nothing from `recentMs` on. The clock may have been set back since the index was made. */
export function listOutline(
  where: BackupDirectory,
  recentMs: number,
  done: Done<readonly StoredFile[]>,
): void {
  const parts: (readonly StoredFile[])[] = [];
  const run = (range: NameRange, next: Done<undefined>): void =>
    listSome(where, { ...range, except: changesUpTo() }, (files) => {
      if (!(files instanceof Failure)) parts.push(files);
      next(files instanceof Failure ? files : undefined);
    });
  const listAround: Done<readonly StoredFile[]> = (entries) => {
    if (entries instanceof Failure) {
      done(entries);
      return;
    }
    forEachParallel(rangesAround(entries, recentMs), { atOnce: requestsAtOnce, run }, (failed) =>
      done(failed ?? parts.flat().sort(byName)),
    );
  };
  const index = indexOf(where);
  if (index === undefined) listAround([]);
  else listSome(index, { after: '' }, listAround);
}

function rangesAround(entries: readonly StoredFile[], recentMs: number): NameRange[] {
  const ranges: NameRange[] = [];
  let after = afterIndex;
  for (const { name } of entries) {
    const [fromMs, toMs] = name.split('_').map(timeOfName);
    if (fromMs === undefined || toMs === undefined) continue;
    const [start, end] = [nameFrom(fromMs), nameFrom(Math.min(toMs, recentMs))];
    if (end <= start || end <= after) continue;
    if (start > after) ranges.push({ after, before: start });
    after = end;
  }
  return [...ranges, { after }];
}

/** Returns the long parts of a period in which a sorted outline has no file. */
export function periodsBetween(outline: readonly StoredFile[], { fromMs, toMs }: Period): Period[] {
  const times = outline
    .flatMap(({ name }) => timeOfName(name) ?? [])
    .filter((atMs) => atMs >= fromMs && atMs < toMs);
  return times
    .map((atMs, i) => ({ fromMs: atMs + 1, toMs: times.at(i + 1) ?? toMs }))
    .filter((period) => period.toMs - period.fromMs >= periodMsMin);
}

/** Makes these periods the entries of the index. */
export function updateIndex(
  where: BackupDirectory,
  periods: readonly Period[],
  done: Done<undefined>,
): void {
  const index = indexOf(where);
  if (index === undefined) {
    done(undefined);
    return;
  }
  const { directory, store } = index;
  const add = (name: string, next: Done<undefined>): void =>
    store.put(directory, name, new Uint8Array(0), next);
  const remove = (entry: StoredFile, next: Done<undefined>): void =>
    store.remove(directory, entry, next);
  listSome(index, { after: '' }, (entries) => {
    if (entries instanceof Failure) {
      done(entries);
      return;
    }
    const missing = new Set(periods.map(({ fromMs, toMs }) => `${stamp(fromMs)}_${stamp(toMs)}`));
    const outdated = entries.filter(({ name }) => !missing.delete(name));
    forEachParallel([...missing], { atOnce: requestsAtOnce, run: add }, (failed) => {
      if (failed !== undefined) done(failed);
      else forEachParallel(outdated, { atOnce: requestsAtOnce, run: remove }, done);
    });
  });
}

/** An index helps only if a scan reads no more than its range. */
function indexOf({ directory, store }: BackupDirectory): BackupDirectory | undefined {
  return store.namesPerScan === undefined ? { store, directory: `${directory}/.index` } : undefined;
}

/** Locates a server's backup in a destination, and plans its restore to a point in time. */

import { isoText } from '../../../common/base/calendar.ts';
import { isWindowsPath } from '../../../common/base/paths.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import {
  backupFiles,
  hasChangeLog,
  planRestore,
  type RestorePlan,
  recoveryPointMs,
} from './catalog.ts';
import { chainsAfter, describeChain } from './gaps.ts';
import { clustersIn, type SettingsFile, settingsFiles } from './group-files.ts';
import { chooseHistories, type HistoryWish, splitLocation } from './history/choice.ts';
import { type Beginning, Records } from './history/records.ts';
import { type History, HistoryTree } from './history/tree.ts';
import { listAll } from './listing.ts';
import type { BackupFile } from './names.ts';
import type { BackupStore, StoredFile } from './store.ts';
import { isTop, openStore, type StoreAccess } from './stores.ts';

export interface BackupSource {
  readonly store: Pick<BackupStore, 'readAt'>;
  readonly directory: string;
  readonly files: readonly BackupFile[];
  /** Only the backup of a Raft group has these. */
  readonly settings?: readonly SettingsFile[];
  /** The clusters in which that group has been a shard. */
  readonly clusters?: readonly string[];
  /** The destination that has the directory, if the directory itself was asked for. */
  readonly parent?: string | undefined;
  readonly history?: FoundHistory;
}

export interface FoundHistory {
  /** The location that was asked for, and the directory's name without a history's ID. */
  readonly location: string;
  readonly name: string;
  readonly own: History;
  readonly tree: HistoryTree;
  /** The histories that a restore could mean, including this one. */
  readonly rivals: readonly History[];
  /** How the history of a server that restores this backup begins. */
  readonly beginning: Beginning;
}

type Destination = StoreAccess & Omit<HistoryWish, 'ids'> & { readonly destination: string };

/** The code of a Failure that the user can override by accepting an earlier recovery point. */
export const gapCode = 'EGAP';
/** The code of the Failure for a destination that is missing or holds no backup files. */
export const noBackupCode = 'ENOBACKUP';
export const noHistoryCode = 'ENOHISTORY';

/**
 * The longest expected interval between change files. An idle server uploads an empty change file
 * once a minute, and this limit allows for one missed upload.
 */
export const idleMsMax = 120_000;

export function isRaftShard({ clusters = [] }: BackupSource): boolean {
  return clusters.length > 0;
}

export function severalBackups(destination: string, sources: readonly BackupSource[]): Failure {
  const path = splitLocation(destination).path.replace(/\/+$/, '');
  const list = sources
    .map(({ directory, history, parent }) =>
      parent === undefined ? `${path}/${directory}` : `${path}@${history?.own.id}`,
    )
    .join(', ');
  return new Failure('EMANY', `The destination holds several backups. Specify one of: ${list}`);
}

/**
 * Finds all backups in `destination`. If `destination` is itself the directory of a backup, finds
 * only that backup. A successful result has at least one backup. A directory has several if its
 * histories are ambiguous, or if the shards of a Redis cluster share it.
 */
export function findSources(
  platform: Platform,
  { destination, followsHeirs, second, ...access }: Destination,
  done: Done<readonly BackupSource[]>,
): void {
  const hasBackslashes = isWindowsPath(platform.host.currentDirectory());
  const { ids, path: given, suffix } = splitLocation(destination);
  const path = (hasBackslashes ? given.replaceAll('\\', '/') : given).replace(/\/+$/, '');
  const wish = { ids, followsHeirs, second, location: destination };
  const end = (): void => {
    const unknown = ids.find((id) => !found.some(({ history }) => history?.tree.find(id)?.lastMs));
    if (unknown !== undefined)
      done(new Failure(noHistoryCode, `${given} has no history ${unknown}`));
    else done(found.length > 0 ? found : noBackup(destination));
  };
  const cut = path.lastIndexOf('/');
  const found: BackupSource[] = [];
  const read = (parent: string, directory: string, next: () => void): void => {
    const store = openStore(platform, parent, access);
    listAll({ store, directory }, (stored) => {
      if (stored instanceof Failure && !isMissing(stored)) {
        done(stored);
        return;
      }
      const named = parent === (path || '/') ? {} : { parent: parent + suffix };
      const sources =
        stored instanceof Failure ? [] : sourcesIn({ store, directory }, stored, wish);
      for (const source of sources) found.push({ ...source, ...named });
      next();
    });
  };
  const readEach = (names: readonly string[], at: number): void => {
    if (at < names.length) read(path || '/', names[at], () => readEach(names, at + 1));
    else end();
  };
  const readChildren = (): void =>
    openStore(platform, path || '/', access).directories((names) => {
      if (names instanceof Failure) done(isMissing(names) ? noBackup(destination) : names);
      else readEach(names.toSorted(), 0);
    });
  if (isTop(path)) readChildren();
  else {
    const parent = cut < 0 ? '.' : path.slice(0, cut) || '/';
    read(parent, path.slice(cut + 1), () => (found.length > 0 ? end() : readChildren()));
  }
}

/** Returns a backup for each history of a directory that fits the wish. */
function sourcesIn(
  { directory: name, store }: Pick<BackupSource, 'directory' | 'store'>,
  stored: readonly StoredFile[],
  wish: HistoryWish & { readonly location: string },
): BackupSource[] {
  const tree = new HistoryTree(new Records(stored)).add(stored);
  const chosen = chooseHistories(tree, wish);
  const heads = tree.heads();
  const readAt: BackupStore['readAt'] = (_, file, range, done) =>
    store.readAt(name, file, range, done);
  const sourceOf = (files: readonly StoredFile[]): BackupSource => ({
    store: { readAt },
    directory: name,
    files: backupFiles(files),
    settings: settingsFiles(files),
    clusters: clustersIn(files),
  });
  if (chosen.length === 0) return [sourceOf(stored)].filter(({ files }) => files.length > 0);
  return chosen.map((own) => {
    const isRival = ({ shard }: History): boolean => shard === own.shard;
    const isChosen = wish.ids.includes(own.id) || heads.some((one) => one !== own && isRival(one));
    const kind = isChosen ? 'chosen' : 'restored';
    const beginning = { kind, parent: own.id, seenMs: tree.lastMs } as const;
    const rivals = chosen.filter(isRival);
    return {
      ...sourceOf(tree.filesOf(own, stored)),
      directory: chosen.length > 1 ? `${name}@${own.id}` : name,
      history: { location: wish.location, name, own, tree, rivals, beginning },
    };
  });
}

function isMissing({ code }: Failure): boolean {
  return code === 'ENOENT' || code === 'ENOTDIR';
}

function noBackup(destination: string): Failure {
  return new Failure(noBackupCode, `No backup was found in ${destination}`);
}

/**
 * Plans a restore to the end of `second`, or to the newest data if `second` is undefined. With
 * `allowsGaps`, the plan stops at the last restorable point before the target instead of failing.
 */
export function planFor(
  files: readonly BackupFile[],
  second: number | undefined,
  allowsGaps = false,
): RestorePlan | Failure {
  const plan = planRestore(files, second);
  if ('snapshot' in plan) {
    if (second !== undefined || allowsGaps) return plan;
    return gapAfter(files, recoveryPointMs(plan)) ?? plan;
  }
  const earlier = files.filter(({ atMs }) => second === undefined || atMs < (second + 1) * 1000);
  const nearest = planRestore(earlier, undefined);
  if (second === undefined || !('snapshot' in nearest)) {
    if (plan.after === undefined) return new Failure('ENOENT', 'The backup has no snapshot');
    return new Failure('ENOENT', `The backup starts later, at ${secondText(plan.after)}`);
  }
  if (allowsGaps || isIdleTail(files, nearest, second)) return nearest;
  const before = secondText(plan.before ?? Math.floor(recoveryPointMs(nearest) / 1000));
  const after = plan.after === undefined ? '' : `, and resumes at ${secondText(plan.after)}`;
  const why = `The backup does not cover ${secondText(second)}`;
  return new Failure(gapCode, `${why}: it is complete up to ${before}${after}`);
}

/** Returns a Failure if some changes between `atMs` and `toSecond` cannot be replayed. */
export function gapAfter(
  files: readonly BackupFile[],
  atMs: number,
  toSecond = Number.POSITIVE_INFINITY,
): Failure | undefined {
  const [chain] = chainsAfter(files, atMs);
  const endMs = chain?.restorableMs ?? atMs;
  if (chain === undefined || endMs >= (toSecond + 1) * 1000) return undefined;
  const why = `The change log has a gap after ${pointText(endMs)}: ${describeChain(chain)}`;
  return new Failure(gapCode, why);
}

/**
 * Returns true if the change log is unbroken and `second`, which lies after the log's end, is
 * within `idleMsMax` of that end. An idle server might not have made its next upload by then.
 */
function isIdleTail(files: readonly BackupFile[], plan: RestorePlan, second: number): boolean {
  const endMs = recoveryPointMs(plan);
  if (!hasChangeLog(plan.snapshot) || second * 1000 > endMs + idleMsMax) return false;
  const hasLaterSnapshot = files.some(({ atMs, is }) => is === 'snapshot' && atMs > endMs);
  return !hasLaterSnapshot && gapAfter(files, endMs) === undefined;
}

/** Formats a Unix second in UTC, in a form that `--to` accepts. */
export function secondText(second: number): string {
  return isoText(second * 1000).replace('.000', '');
}

/** Formats a recovery point, rounded down to the second. */
export function pointText(atMs: number): string {
  return secondText(Math.floor(atMs / 1000));
}

/** Formats the newest point that a backup can be restored to. */
export function logEndText(files: readonly BackupFile[]): string {
  const plan = planRestore(files, undefined);
  return 'snapshot' in plan ? pointText(recoveryPointMs(plan)) : 'no snapshot yet';
}

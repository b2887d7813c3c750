/**
 * Finds the backup that a server is to start from (`--restore-from`, `--restore-to`). The server
 * then creates its own data files from it.
 *
 * (1) Existing data files are never replaced. With `restore-if-empty` the server loads them, and
 *     otherwise it refuses to start.
 * (2) The server starts without data only if `restore-if-empty` is set, the backup to restore is
 *     its own, and a successful listing of the destination shows that there is none yet.
 * (3) The backup of a cluster of Raft groups is restored whole, by the first shard of a new one.
 * (4) With `restore-if-empty`, a server without persistence keeps no file of the restored data. It
 *     would never update that file, and would load it at the next start instead of the backup.
 */

import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import { modeOf } from '../../../database/engine/config/mode.ts';
import { loadedFiles, type Manifest } from '../../../database/persistence/aof/manifest.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import { type RestorePlan, recoveryPointMs } from './catalog.ts';
import { mergeShards } from './cluster/shard-merge.ts';
import { type ClusterRestore, planCluster } from './cluster/shard-plan.ts';
import { collapseWarning } from './collapse.ts';
import { decodeSettings, settingsAt } from './group-files.ts';
import type { FoundSettings, RestoreHost } from './host.ts';
import { Restore, type RestoreSource } from './restore.ts';
import {
  type BackupSource,
  findSources,
  gapCode,
  isRaftShard,
  noBackupCode,
  planFor,
  pointText,
  severalBackups,
} from './source.ts';
import { accessOf, identitiesIn, openStore } from './stores.ts';
import { targetSecond } from './target-time.ts';
import { withLoggedProgress } from './transfer/progress.ts';
import { readWholeFile } from './whole-file.ts';

export interface PlannedRestore {
  readonly restore: Restore;
  readonly plan: RestorePlan;
}

/** `merged` lists temporary files in the data directory that hold the shards of a cluster. */
export type FoundBackup = PlannedRestore | { readonly merged: Manifest };

/** Receives undefined if the server is to load its own files. */
type Found = Done<FoundBackup | undefined>;

const gapHint = '. Use --restore-to to restore an earlier point';

/** Must be called in a server event, and calls `done` in one unless it fails. */
export function findBackup(server: RestoreHost, done: Found): void {
  const { config, log } = server;
  const isIfEmpty = config.bool('restore-if-empty');
  if (config.text('restore-from') === '') {
    if (isIfEmpty) refuse(done, 'restore-if-empty requires restore-from');
    else done(undefined);
    return;
  }
  const hasFiles = hasDataFiles(server);
  if (hasFiles instanceof Failure) refuse(done, `the data directory: ${hasFiles.message}`);
  else if (!hasFiles) findSource(server, done);
  else if (isIfEmpty) {
    log.write('notice', 'The data directory is not empty, so the backup is not restored');
    if (reliesOnBackup(server)) {
      const name = config.text('dbfilename');
      log.write(
        'warning',
        `WARNING: This server has no persistence, so ${name} may be older than the backup. ` +
          'To restore the backup, stop the server and empty its data directory.',
      );
    }
    done(undefined);
  } else {
    const advice = 'Start without --restore-from, or with --restore-if-empty yes, to load it';
    refuse(done, `the data directory is not empty. ${advice}`);
  }
}

/** See (4). */
export function reliesOnBackup({ config, raft }: RestoreHost): boolean {
  const persists =
    raft !== undefined || config.bool('appendonly') || config.savePoints().length > 0;
  return !persists && config.bool('restore-if-empty');
}

function warnOfCollapse(
  { config, log }: RestoreHost,
  source: BackupSource,
  plan: RestorePlan,
): void {
  if (config.text('restore-to') !== '') return;
  const warning = collapseWarning(source.files, plan, 'an empty directory and --restore-to');
  if (warning !== undefined) log.write('warning', `WARNING: ${source.directory}: ${warning}`);
}

export function refusalOf(why: string): Failure {
  return new Failure('EINVAL', `Can't restore the backup: ${why}. Exiting.`);
}

function refuse(done: (refusal: Failure) => void, why: string): void {
  done(refusalOf(why));
}

function findSource(server: RestoreHost, done: Found): void {
  const { config, log, platform } = server;
  const own = config.bool('restore-if-empty') ? ownBackup(config) : undefined;
  if (own instanceof Failure) {
    refuse(done, own.message);
    return;
  }
  const destination = own ?? config.text('restore-from');
  log.write('notice', `Restoring the backup from ${destination}`);
  const identities = identitiesIn(platform, config.text('restore-identity'));
  if (identities instanceof Failure) {
    refuse(done, identities.message);
    return;
  }
  const to = targetSecond(platform.clock, config.text('restore-to'));
  const access = { ...accessOf(config), identities };
  const choose = (
    sources: readonly BackupSource[],
    all: readonly BackupSource[] | Failure,
  ): void => {
    const [first] = sources;
    if (all instanceof Failure || to instanceof Failure) {
      refuse(done, (all instanceof Failure ? all : (to as Failure)).message);
      return;
    }
    // Only the operator knows whether a cluster is meant, or another backup beside it.
    if (sources.length > 1 && !sources.every(isRaftShard)) {
      refuse(done, severalBackups(destination, sources).message);
      return;
    }
    const named = first.parent === undefined ? undefined : first.directory;
    planCluster(all, { second: to, named }, (cluster) => {
      if (cluster instanceof Failure) refuse(done, cluster.message);
      else if (cluster !== undefined) restoreCluster(server, { ...cluster, all, to }, done);
      else if (sources.length === 1) restoreFrom(server, { source: first, to }, done);
      else {
        // Before a cluster existed, only its first shard had a backup.
        const begun = sources.filter(({ files }) => !(planFor(files, to, true) instanceof Failure));
        if (begun.length === 1) choose(begun, []);
        else refuse(done, severalBackups(destination, sources).message);
      }
    });
  };
  findSources(platform, { ...access, destination }, (sources) => {
    if (sources instanceof Failure) {
      if (sources.code === noBackupCode && own !== undefined) startEmpty(server, done);
      else refuse(done, sources.message);
      return;
    }
    const { parent } = sources[0];
    if (parent === undefined || !isRaftShard(sources[0])) choose(sources, sources);
    else findSources(platform, { ...access, destination: parent }, (all) => choose(sources, all));
  });
}

/**
 * Returns the location of this server's own backup if `restore-from` names that backup or its
 * destination. Other servers' backups in the same destination must not be restored instead.
 */
function ownBackup(config: Config): string | Failure | undefined {
  const [from, to] = [config.text('restore-from'), config.text('backup-to')].map((path) =>
    path.replace(/(?<=.)\/+$/, ''),
  );
  const name = config.text('backup-name');
  const own = name === '' ? to : `${to}/${name}`;
  if (to === '' || (from !== to && from !== own)) return undefined;
  const hasBus = modeOf(config).hasClusterBus;
  if (name !== '' || !hasBus) return own;
  return new Failure('EINVAL', "in a cluster, restore-from must name one shard's directory");
}

/** Handles the first start of a deployment, which has neither data nor a backup; see (2). */
function startEmpty(server: RestoreHost, done: Found): void {
  const { config, log, platform } = server;
  const destination = config.text('backup-to');
  openStore(platform, destination, accessOf(config)).directories((names) => {
    if (names instanceof Failure) {
      refuse(done, `${destination}: ${names.message}`);
      return;
    }
    log.write('warning', `${destination} has no backup of this server yet. Starting without data.`);
    server.event(() => done(undefined));
  });
}

function restoreFrom(
  server: RestoreHost,
  { source, to }: { readonly source: BackupSource; readonly to: number | undefined },
  done: Found,
): void {
  const { log } = server;
  const plan = planFor(source.files, to);
  if (plan instanceof Failure) {
    refuse(done, plan.message + (plan.code === gapCode ? gapHint : ''));
    return;
  }
  log.write('notice', `The recovery point is ${pointText(recoveryPointMs(plan))}`);
  warnOfCollapse(server, source, plan);
  restoreSettings(server, { source, to, continued: source }, (failed) =>
    failed === undefined ? restoreData(server, { ...source, plan }, done) : done(failed),
  );
}

interface FoundCluster extends ClusterRestore {
  /** All backups in the destination. */
  readonly all: readonly BackupSource[];
  readonly to: number | undefined;
}

/** See (3). */
function restoreCluster(server: RestoreHost, cluster: FoundCluster, done: Found): void {
  const { config, log } = server;
  const { all, shards, to, warnings } = cluster;
  const [{ plan, source }] = shards;
  const broken = shards.find(({ gap }) => gap !== undefined);
  if (broken !== undefined) {
    refuse(done, `${broken.source.directory}: ${broken.gap?.message}${gapHint}`);
    return;
  }
  if (shards.length > 1 && server.shard === undefined) {
    const advice = 'Set raft-members and cluster-enabled, or use starling-backup restore --into';
    refuse(done, `it is the backup of a cluster. ${advice}`);
    return;
  }
  for (const warning of warnings) log.write('warning', warning);
  for (const one of shards) {
    const point = pointText(recoveryPointMs(one.plan));
    const what = `${one.source.directory} (${one.slots.length} slots)`;
    log.write('notice', `The recovery point of ${what} is ${point}`);
    warnOfCollapse(server, one.source, one.plan);
  }
  const isContinued = ({ clusters, directory }: BackupSource): boolean =>
    directory === config.text('backup-name') &&
    clusters?.some((id) => source.clusters?.includes(id)) === true;
  restoreSettings(server, { source, to, continued: all.find(isContinued) ?? source }, (failed) => {
    if (failed !== undefined) done(failed);
    // A shard that owns all slots has no hidden keys.
    else if (shards.length === 1) restoreData(server, { ...source, plan }, done);
    else {
      mergeShards(server, shards, (manifest) => {
        if (manifest instanceof Failure) refuse(done, manifest.message);
        else done({ merged: manifest });
      });
    }
  });
}

interface SettingsSource {
  readonly source: BackupSource;
  readonly to: number | undefined;
  /** The backup that the new group may take over. */
  readonly continued: BackupSource;
}

/** Gives the founder of a Raft group the users and shared directives of the backup. */
function restoreSettings(
  server: RestoreHost,
  { continued, source, to }: SettingsSource,
  done: Done<undefined>,
): void {
  const { directory, settings = [], store } = source;
  const file = settingsAt(settings, to === undefined ? Number.POSITIVE_INFINITY : 1000 * to + 999);
  const { log, raft } = server;
  const take = (found: FoundSettings | Failure | undefined): void => {
    let error = found instanceof Failure ? found.message : undefined;
    server.event(() => {
      if (!(found instanceof Failure)) error = raft?.settings.backup.restoring(found);
    });
    if (error === undefined) done(undefined);
    else refuse(done, error);
  };
  if (raft === undefined) done(undefined);
  else if (file === undefined) {
    log.write(
      'warning',
      'The backup has no users or shared directives. The configured ones apply.',
    );
    take(undefined);
  } else {
    readWholeFile(store, directory, file, (bytes) => {
      const text = bytes instanceof Failure ? bytes : decodeSettings(file.name, bytes);
      const owner = (continued.settings?.at(-1) ?? file).group;
      take(text instanceof Failure ? text : { text, owner });
    });
  }
}

function restoreData(server: RestoreHost, source: RestoreSource, done: Found): void {
  const restore = new Restore(server.platform.disk, withLoggedProgress(server, source));
  server.event(() => done({ restore, plan: source.plan }));
}

/** Returns true if the directory has an RDB file or an AOF. */
export function hasDataFiles({ aof, config, platform }: RestoreHost): boolean | Failure {
  const { disk, host } = platform;
  const dump = pathIn(host.currentDirectory(), config.text('dbfilename'));
  const manifest = aof.log.directory.read();
  if (manifest instanceof Failure) return manifest;
  const hasLog = loadedFiles(manifest).length > 0;
  const stat = disk.statNow(dump);
  if (hasLog || aof.log.directory.hasOldLog || !(stat instanceof Failure)) return true;
  return stat.code === 'ENOENT' ? false : stat;
}

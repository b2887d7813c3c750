/**
 * Starts a server from a backup (`--restore-from`, `--restore-to`). The server creates its own data
 * files from the backup, and then loads those files.
 *
 * (1) Existing data files are never replaced. With `restore-if-empty` the server loads them, and
 *     otherwise it refuses to start.
 * (2) The server starts without data only if `restore-if-empty` is set, the backup to restore is
 *     its own, and a successful listing of the destination shows that there is none yet.
 * (3) The backup of a cluster of Raft groups is restored whole, by the first shard of a new one.
 * (4) With `restore-if-empty`, a server without persistence keeps no file of the restored data. It
 *     would never update that file, and would load it at the next start instead of the backup.
 */

import type { Config } from '../../engine/config/config.ts';
import { modeOf } from '../../engine/config/mode.ts';
import { loadedFiles, type Manifest } from '../../persistence/aof/manifest.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import type { ArrivingFile } from '../../persistence/rdb-load.ts';
import { Failure } from '../../platform/failure.ts';
import { type RestorePlan, recoveryPointMs } from './catalog.ts';
import { mergeShards } from './cluster/shard-merge.ts';
import { type ClusterRestore, planCluster } from './cluster/shard-plan.ts';
import { collapseWarning } from './collapse.ts';
import { decodeSettings, settingsAt } from './group-files.ts';
import type { FoundSettings, RestoreHost } from './host.ts';
import { Restore, type RestoreSource, restoredLog } from './restore.ts';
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
import { readWholeFile } from './whole-file.ts';

/**
 * Restored files have this temporary name until the restore is complete, so that a restart does not
 * load them.
 */
const temporaryName = 'temp-restore';
const gapHint = '. Use --restore-to to restore an earlier point';

/** Loads the backup that the configuration names, or else the server's own files. */
export function restoreOrLoad(server: RestoreHost, ready: () => void): void {
  const { config, log } = server;
  const isIfEmpty = config.bool('restore-if-empty');
  if (config.text('restore-from') === '') {
    if (isIfEmpty) refuse(server, 'restore-if-empty requires restore-from');
    else server.loadDataSet(ready);
  } else if (!hasDataFiles(server)) findAndRestore(server, ready);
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
    server.loadDataSet(ready);
  } else {
    const advice = 'Start without --restore-from, or with --restore-if-empty yes, to load it';
    refuse(server, `the data directory is not empty. ${advice}`);
  }
}

/** See (4). */
function reliesOnBackup({ config, raft }: RestoreHost): boolean {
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

function refuse({ log, platform }: RestoreHost, why: string): void {
  log.write('warning', `Can't restore the backup: ${why}. Exiting.`);
  platform.host.exit(1);
}

function findAndRestore(server: RestoreHost, ready: () => void): void {
  const { config, log, platform } = server;
  const own = config.bool('restore-if-empty') ? ownBackup(config) : undefined;
  if (own instanceof Failure) {
    refuse(server, own.message);
    return;
  }
  const destination = own ?? config.text('restore-from');
  log.write('notice', `Restoring the backup from ${destination}`);
  const identities = identitiesIn(platform, config.text('restore-identity'));
  if (identities instanceof Failure) {
    refuse(server, identities.message);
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
      refuse(server, (all instanceof Failure ? all : (to as Failure)).message);
      return;
    }
    // Only the operator knows whether a cluster is meant, or another backup beside it.
    if (sources.length > 1 && !sources.every(isRaftShard)) {
      refuse(server, severalBackups(destination, sources).message);
      return;
    }
    const named = first.parent === undefined ? undefined : first.directory;
    planCluster(all, { second: to, named }, (cluster) => {
      if (cluster instanceof Failure) refuse(server, cluster.message);
      else if (cluster !== undefined) restoreCluster(server, { ...cluster, all, to }, ready);
      else if (sources.length === 1) restoreFrom(server, { source: first, to }, ready);
      else {
        // Before a cluster existed, only its first shard had a backup.
        const begun = sources.filter(({ files }) => !(planFor(files, to, true) instanceof Failure));
        if (begun.length === 1) choose(begun, []);
        else refuse(server, severalBackups(destination, sources).message);
      }
    });
  };
  findSources(platform, { ...access, destination }, (sources) => {
    if (sources instanceof Failure) {
      if (sources.code === noBackupCode && own !== undefined) startEmpty(server, ready);
      else refuse(server, sources.message);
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
function startEmpty(server: RestoreHost, ready: () => void): void {
  const { config, log, platform } = server;
  const destination = config.text('backup-to');
  openStore(platform, destination, accessOf(config)).directories((names) => {
    if (names instanceof Failure) {
      refuse(server, `${destination}: ${names.message}`);
      return;
    }
    log.write('warning', `${destination} has no backup of this server yet. Starting without data.`);
    server.event(() => server.loadDataSet(ready));
  });
}

function restoreFrom(
  server: RestoreHost,
  { source, to }: { readonly source: BackupSource; readonly to: number | undefined },
  ready: () => void,
): void {
  const { log } = server;
  const plan = planFor(source.files, to);
  if (plan instanceof Failure) {
    refuse(server, plan.message + (plan.code === gapCode ? gapHint : ''));
    return;
  }
  log.write('notice', `The recovery point is ${pointText(recoveryPointMs(plan))}`);
  warnOfCollapse(server, source, plan);
  restoreSettings(server, { source, to, continued: source }, () =>
    restoreData(server, { ...source, plan }, ready),
  );
}

interface FoundCluster extends ClusterRestore {
  /** All backups in the destination. */
  readonly all: readonly BackupSource[];
  readonly to: number | undefined;
}

/** See (3). */
function restoreCluster(server: RestoreHost, cluster: FoundCluster, ready: () => void): void {
  const { config, log } = server;
  const { all, shards, to, warnings } = cluster;
  const [{ plan, source }] = shards;
  const broken = shards.find(({ gap }) => gap !== undefined);
  if (broken !== undefined) {
    refuse(server, `${broken.source.directory}: ${broken.gap?.message}${gapHint}`);
    return;
  }
  if (shards.length > 1 && server.shard === undefined) {
    const advice = 'Set raft-members and cluster-enabled, or use starling-backup restore --into';
    refuse(server, `it is the backup of a cluster. ${advice}`);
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
  restoreSettings(server, { source, to, continued: all.find(isContinued) ?? source }, () => {
    // A shard that owns all slots has no hidden keys.
    if (shards.length === 1) restoreData(server, { ...source, plan }, ready);
    else {
      mergeShards(server, shards, (manifest) => {
        if (manifest instanceof Failure) refuse(server, manifest.message);
        else loadForFile(server, manifest, ready);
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
  next: () => void,
): void {
  const { directory, settings = [], store } = source;
  const file = settingsAt(settings, to === undefined ? Number.POSITIVE_INFINITY : 1000 * to + 999);
  const { log, raft } = server;
  const take = (found: FoundSettings | Failure | undefined): void => {
    let error = found instanceof Failure ? found.message : undefined;
    server.event(() => {
      if (!(found instanceof Failure)) error = raft?.settings.backup.restoring(found);
    });
    if (error === undefined) next();
    else refuse(server, error);
  };
  if (raft === undefined) next();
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

function restoreData(server: RestoreHost, source: RestoreSource, ready: () => void): void {
  const { config, platform } = server;
  const { plan } = source;
  const restore = new Restore(platform.disk, source);
  if (plan.changes.length === 0 && !config.bool('appendonly')) {
    loadArriving(server, { restore, bytesMax: plan.snapshot.sizeBytes }, ready);
    return;
  }
  restore.toParts(restoredLog(temporaryName), (result) => {
    if (result instanceof Failure) refuse(server, result.message);
    else server.event(() => load(server, ready));
  });
}

interface ArrivingRestore {
  readonly restore: Restore;
  readonly bytesMax: number;
}

/**
 * Restores a snapshot that has no change files. The snapshot becomes this server's RDB file, and is
 * loaded while it is being downloaded.
 */
function loadArriving(
  server: RestoreHost,
  { bytesMax, restore }: ArrivingRestore,
  ready: () => void,
): void {
  const { config, platform } = server;
  const isKept = !reliesOnBackup(server);
  const name = isKept ? config.text('dbfilename') : `${temporaryName}.rdb`;
  const target = pathIn(platform.host.currentDirectory(), name);
  const finish = (): void => {
    if (isKept) server.dataFiles.ownRdb();
    else platform.disk.unlinkNow(target);
    ready();
  };
  let arriving: ArrivingFile = { path: '', bytesMax, isWhole: false };
  let isLoaded = false;
  const loaded = (): void => {
    isLoaded = true;
    if (arriving.isWhole) finish();
  };
  const begun = (path: string): void => {
    arriving = { path, bytesMax, isWhole: false };
    server.loadDataSet(loaded, arriving);
  };
  restore.toFile(
    target,
    (failed) => {
      arriving.isWhole = true;
      if (failed !== undefined) refuse(server, failed.message);
      else if (isLoaded) server.event(finish);
    },
    (path) => server.event(() => begun(path)),
  );
}

/** Returns true if the directory has an RDB file or an AOF. */
export function hasDataFiles({ aof, config, platform }: RestoreHost): boolean {
  const { disk, host } = platform;
  const dump = pathIn(host.currentDirectory(), config.text('dbfilename'));
  const manifest = aof.log.directory.read();
  const hasLog = manifest === undefined || loadedFiles(manifest).length > 0;
  const stat = disk.statNow(dump);
  const hasDump = !(stat instanceof Failure) || stat.code !== 'ENOENT';
  return hasLog || aof.log.directory.hasOldLog || hasDump;
}

function load(server: RestoreHost, ready: () => void): void {
  if (!server.config.bool('appendonly')) {
    loadForFile(server, restoredLog(temporaryName).manifest, ready);
    return;
  }
  const { disk, host } = server.platform;
  const { log } = server.aof;
  const { directory } = log;
  const from = restoredLog(temporaryName);
  const to = restoredLog(directory.logName);
  const isMoved =
    directory.make() &&
    disk.renameNow(from.base, directory.pathOf(to.base)) === undefined &&
    disk.renameNow(from.increment, directory.pathOf(to.increment)) === undefined &&
    log.persist(to.manifest);
  if (isMoved) {
    server.loadDataSet(ready);
    return;
  }
  server.log.write('warning', "Can't move the restored files into the append-only dir. Exiting.");
  host.exit(1);
}

/** Without an AOF, the restored data is saved to the RDB file before clients are served. */
function loadForFile(server: RestoreHost, manifest: Manifest, ready: () => void): void {
  const { aof, engine, log, platform, saving } = server;
  const end = (line: string): void => {
    log.write('warning', line);
    platform.host.exit(1);
  };
  const finish = (): void => {
    for (const { name } of loadedFiles(manifest)) platform.disk.unlinkNow(name);
    ready();
  };
  aof.log.loadOther('.', manifest, ({ outcome }) => {
    if (outcome !== 'ok') {
      end("Can't load the restored data. Exiting.");
      return;
    }
    if (reliesOnBackup(server)) {
      finish();
      return;
    }
    // Block writes until the RDB file exists. The flag is set directly, because `loading.begin`
    // would discard the data.
    engine.isLoading = true;
    saving.saveLast((isSaved) => {
      if (isSaved) finish();
      else end("Can't save the restored data. Exiting.");
    });
  });
}

/**
 * Finds the backup that a server is to start from (`--restore-from`, `--restore-to`). The server
 * then creates its own data files from it.
 *
 * (1) Existing data files are replaced only in case (5). With `restore-if-empty` the server loads
 *     them, and otherwise it refuses to start.
 * (2) The server starts without data only if `restore-if-empty` is set, the backup to restore is
 *     its own, and a successful listing of the destination shows that there is none yet.
 * (3) The backup of a cluster of Raft groups is restored whole, by the first shard of a new one.
 * (4) With `restore-if-empty`, a server without persistence keeps no file of the restored data. It
 *     would never update that file, and would load it at the next start instead of the backup.
 * (5) If a primary without an AOF has an RDB file from its last run, it takes the newer of that
 *     file and the backup. A file that a shutdown has saved, or that an operator has put there
 *     since, is always loaded.
 * (6) With save points, only the file's own history can overrule it, and only if it is restorable.
 * (7) If the server has run before, a destination without its backup is probably not mounted.
 * (8) If the file may be a restore whose `touch` a copy has hidden, the operator chooses.
 */

import { touchCommand } from '../../../common/base/shell.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { modeOf } from '../../../database/engine/config/mode.ts';
import { loadedFiles, type Manifest } from '../../../database/persistence/aof/manifest.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import { type RestorePlan, recoveryPointMs } from './catalog.ts';
import { mergeShards } from './cluster/shard-merge.ts';
import { type ClusterRestore, planCluster } from './cluster/shard-plan.ts';
import { defaultName, shardDirectory } from './default-name.ts';
import { decodeSettings, settingsAt } from './group-files.ts';
import { ambiguityOf } from './history/ambiguity.ts';
import { splitLocation } from './history/choice.ts';
import { beginningText, unrecorded } from './history/records.ts';
import type { RestoreHost } from './host.ts';
import { Restore, type RestoreSource } from './restore.ts';
import {
  type BackupSource,
  findSources,
  gapCode,
  isRaftShard,
  noBackupCode,
  noHistoryCode,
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
  const { backups, config } = server;
  const isIfEmpty = config.bool('restore-if-empty');
  const hasFiles = hasDataFiles(server);
  if (hasFiles === false) backups.provenance.startedEmpty();
  if (config.text('restore-from') === '') {
    if (hasFiles !== false) backups.provenance.loading();
    if (isIfEmpty) refuse(done, 'restore-if-empty requires restore-from');
    else done(undefined);
  } else if (hasFiles instanceof Failure) refuse(done, `the data directory: ${hasFiles.message}`);
  else if (!hasFiles || (ownRdbMs(server) > 0 && reliesOnBackup(server)))
    asWriter(server, findSource, done);
  else if (ownRdbMs(server) > 0) asWriter(server, findOwnHistory, done);
  else if (isIfEmpty) loadOwnFiles(server, done);
  else {
    const advice = 'Start without --restore-from, or with --restore-if-empty yes, to load it';
    refuse(done, `the data directory is not empty. ${advice}`);
  }
}

/** Runs `find` once the server's own backup has no other writer; see writer/admission.ts. */
function asWriter(server: RestoreHost, find: typeof findSource, done: Found): void {
  const admission = isOwnDestination(server) ? server.backups.admission() : undefined;
  if (server.cluster && server.config.bool('backup-take-over') && !hasDataFiles(server)) {
    refuse(
      done,
      'backup-take-over does not work in a cluster, because a restored node is a new shard. Add ' +
        'this node as a replica and fail over, or stop the old shard and remove backup-take-over',
    );
    return;
  }
  if (admission === undefined) {
    find(server, done);
    return;
  }
  const hadFiles = hasDataFiles(server);
  const settle: Found = (found) => {
    const proceed = (): void => server.event(() => done(found));
    if (found instanceof Failure) admission.leave(() => done(found));
    else if (found !== undefined && 'restore' in found) {
      found.restore.admission = admission;
      done(found);
    } else if (found === undefined && hadFiles) admission.leave(proceed);
    else admission.confirm((failed) => (failed ? refuse(done, failed.message) : proceed()));
  };
  admission.enter((failed) => {
    if (failed === undefined) find(server, settle);
    else if (failed.code === 'EBUSY' || !hadFiles) refuse(done, failed.message);
    else refuse(done, `${failed.message}. ${unreadAdvice(server)}`);
  });
}

/** See (5). */
function unreadAdvice(server: RestoreHost): string {
  return (
    'The backup may be newer than the RDB file. Make the destination available, or run ' +
    `${touchRdb(server)} to load that file`
  );
}

function loadOwnFiles(server: RestoreHost, done: Found): void {
  server.log.write('notice', 'The data directory is not empty, so the backup is not restored');
  server.backups.provenance.loading();
  server.event(() => done(undefined));
}

/** See (6). */
function findOwnHistory(server: RestoreHost, done: Found): void {
  const { backups, config, platform } = server;
  const location = ownBackup(server);
  const identities = identitiesIn(platform, config.text('restore-identity'));
  const lacksKey =
    config.text('backup-recipients') !== '' && config.text('restore-identity') === '';
  if (typeof location !== 'string' || identities instanceof Failure || lacksKey) {
    loadOwnFiles(server, done);
    return;
  }
  const destination = `${splitLocation(location).path}@${backups.provenance.recorded?.origin.id}`;
  findSources(platform, { ...accessOf(config), identities, destination }, (sources) => {
    if (sources instanceof Failure) {
      if ([noBackupCode, noHistoryCode].includes(sources.code)) startWithoutBackup(server, done);
      else refuse(done, `${sources.message}. ${unreadAdvice(server)}`);
      return;
    }
    const [{ files, history }] = sources;
    if (history === undefined || planFor(files, undefined) instanceof Failure) {
      loadOwnFiles(server, done);
      return;
    }
    // No operator has chosen this history, so it does not replace the others.
    const beginning = { ...history.beginning, kind: 'restored' } as const;
    const source = { ...sources[0], history: { ...history, beginning } };
    restoreFrom(server, { source, to: undefined }, done);
  });
}

/** Returns when the RDB file was written if it competes with the backup, or else 0; see (5). */
function ownRdbMs(server: RestoreHost): number {
  const { aof, backups, config, dataFiles, raft } = server;
  const isAutomatic = config.bool('restore-if-empty') && config.text('restore-to') === '';
  if (!isAutomatic || raft !== undefined) return 0;
  if (!isOwnDestination(server) && ownShard(server) === undefined) return 0;
  const manifest = aof.log.directory.read();
  if (manifest instanceof Failure || loadedFiles(manifest).length > 0) return 0;
  if (config.replicaOf() !== undefined && !reliesOnBackup(server)) return 0;
  const { recorded } = backups.provenance;
  // A server that has handed its backup over must not claim it back.
  return recorded === undefined || recorded.handover !== undefined ? 0 : dataFiles.outdatedRdbMs;
}

/** See (4). */
export function reliesOnBackup({ config, raft }: RestoreHost): boolean {
  const persists =
    raft !== undefined || config.bool('appendonly') || config.savePoints().length > 0;
  return !persists && config.bool('restore-if-empty');
}

export function refusalOf(why: string): Failure {
  return new Failure('EINVAL', `Can't restore the backup: ${why}. Exiting.`);
}

function refuse(done: (refusal: Failure) => void, why: string): void {
  done(refusalOf(why));
}

function findSource(server: RestoreHost, done: Found): void {
  const { config, log, platform } = server;
  const own = config.bool('restore-if-empty') ? ownBackup(server) : undefined;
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
  const second = to instanceof Failure ? undefined : to;
  // A history's ID can stay in the configuration, and must not lead back to it after the next loss.
  const followsHeirs = config.bool('restore-if-empty');
  // During a takeover, no server accepts writes until this restore has ended.
  const { target } = server.backups;
  const opened = target && { destination: trimmed(config.text('backup-to')), store: target.store };
  const access = { ...accessOf(config), identities, opened, second, followsHeirs };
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
      if (sources.code === noBackupCode && own !== undefined && splitLocation(own).ids.length === 0)
        startWithoutBackup(server, done);
      else refuse(done, sources.message);
      return;
    }
    const { parent } = sources[0];
    const ambiguity = ambiguityOf(sources);
    if (ambiguity !== undefined) refuse(done, ambiguity.message);
    else if (parent === undefined || !isRaftShard(sources[0])) choose(sources, sources);
    else findSources(platform, { ...access, destination: parent }, (all) => choose(sources, all));
  });
}

/** Returns true if `restore-from` is `backup-to`, or this server's directory there. */
function isOwnDestination({ config }: RestoreHost): boolean {
  const from = trimmed(splitLocation(config.text('restore-from')).path);
  const to = trimmed(config.text('backup-to'));
  return to !== '' && [to, `${to}/${config.text('backup-name')}`].includes(from);
}

/**
 * Returns a cluster node's directory in its destination, if `restore-from` names a shard there.
 * After a restore, the node is another shard than the one that is named.
 */
function ownShard({ cluster, config }: RestoreHost): string | undefined {
  const isShard = config
    .text('restore-from')
    .startsWith(`${trimmed(config.text('backup-to'))}/shard-`);
  const isUnnamed = config.text('backup-name') === '';
  return cluster && isShard && isUnnamed ? shardDirectory(cluster.cluster.myself) : undefined;
}

function trimmed(path: string): string {
  return path.replace(/(?<=.)\/+$/, '');
}

/**
 * Returns the location of this server's own backup if `restore-from` names that backup or its
 * destination. Other servers' backups in the same destination must not be restored instead.
 */
function ownBackup(server: RestoreHost): string | Failure | undefined {
  const { config } = server;
  const shard = ownRdbMs(server) > 0 ? ownShard(server) : undefined;
  if (shard !== undefined) return `${trimmed(config.text('backup-to'))}/${shard}`;
  if (!isOwnDestination(server)) return undefined;
  const { suffix } = splitLocation(config.text('restore-from'));
  const name = config.text('backup-name');
  if (name === '' && modeOf(config).hasClusterBus)
    return new Failure('EINVAL', "in a cluster, restore-from must name one shard's directory");
  const to = trimmed(config.text('backup-to'));
  return `${to}/${name || defaultName(server)}${suffix}`;
}

/** Handles a server that has no backup, as at the first start of a deployment; see (2) and (7). */
function startWithoutBackup(server: RestoreHost, done: Found): void {
  const { config, log, platform } = server;
  const destination = config.text('backup-to');
  openStore(platform, destination, accessOf(config)).directories((names) => {
    // A default name changes with the host name, and with each Raft group. A replica loses nothing
    // by starting empty.
    const others =
      names instanceof Failure || config.text('backup-name') !== '' || config.replicaOf()
        ? []
        : names.filter(
            (name) => /^raft-[0-9a-f]{12}$|-\d+$/.test(name) && name !== defaultName(server),
          );
    const ownName = ownShard(server) ?? (config.text('backup-name') || defaultName(server));
    if (names instanceof Failure) refuse(done, `${destination}: ${names.message}`);
    else if (ownRdbMs(server) > 0 && names.includes(ownName)) loadOwnFiles(server, done);
    else if (ownRdbMs(server) > 0)
      refuse(done, `${destination} lacks this server's backup. ${unreadAdvice(server)}`);
    else if (others.length > 0) {
      refuse(
        done,
        `${destination} has no backup under this server's default name, but has ${others.join(', ')}. ` +
          'Set backup-name to one of these to restore it, or to a new name to start without data',
      );
    } else {
      log.write(
        'warning',
        `${destination} has no backup of this server yet. Starting without data.`,
      );
      server.event(() => done(undefined));
    }
  });
}

function touchRdb({ config, platform }: RestoreHost): string {
  return touchCommand(platform.host.currentDirectory(), config.text('dbfilename'));
}

function restoreFrom(
  server: RestoreHost,
  { source, to }: { readonly source: BackupSource; readonly to: number | undefined },
  done: Found,
): void {
  const { dataFiles, log } = server;
  const plan = planFor(source.files, to);
  if (plan instanceof Failure) {
    refuse(done, plan.message + (plan.code === gapCode ? gapHint : ''));
    return;
  }
  if (recoveryPointMs(plan) <= ownRdbMs(server)) {
    loadOwnFiles(server, done);
    return;
  }
  const point = pointText(recoveryPointMs(plan));
  if (ownRdbMs(server) > 0 && dataFiles.mayHideRestore) {
    refuse(
      done,
      `${dataFiles.rdbPath} may have been restored, but the backup of ${point} is newer. To load ` +
        `the file, run ${touchRdb(server)}. To restore the backup, move the file away`,
    );
    return;
  }
  log.write('notice', `The recovery point is ${point}`);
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
  /** The backup whose history is the parent of the new one. */
  readonly continued: BackupSource;
}

/**
 * Begins the new history. The founder of a Raft group also gets the users and shared directives.
 */
function restoreSettings(
  server: RestoreHost,
  { continued, source, to }: SettingsSource,
  done: Done<undefined>,
): void {
  const { directory, settings = [], store } = source;
  const file = settingsAt(settings, to === undefined ? Number.POSITIVE_INFINITY : 1000 * to + 999);
  const { backups, log, raft } = server;
  const beginning = continued.history?.beginning ?? { ...unrecorded, kind: 'restored' };
  const take = (found: string | Failure | undefined): void => {
    let error = found instanceof Failure ? found.message : undefined;
    server.event(() => {
      if (!(found instanceof Failure))
        error = raft?.settings.backup.restoring(beginningText(beginning), found);
    });
    if (error === undefined) done(undefined);
    else refuse(done, error);
  };
  if (raft === undefined) {
    backups.provenance.restoring(beginning);
    done(undefined);
  } else if (file === undefined) {
    log.write(
      'warning',
      'The backup has no users or shared directives. The configured ones apply.',
    );
    take(undefined);
  } else {
    readWholeFile(store, directory, file, (bytes) =>
      take(bytes instanceof Failure ? bytes : decodeSettings(file.name, bytes)),
    );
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

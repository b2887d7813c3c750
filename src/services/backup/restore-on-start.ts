/**
 * Starts a server from a backup (`--restore-from`, `--restore-to`). The server creates its own data
 * files from the backup, and then loads those files.
 *
 * (1) The server refuses to start if it already has data files.
 */
import { loadedFiles } from '../../persistence/aof/manifest.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import type { ArrivingFile } from '../../persistence/rdb-load.ts';
import { Failure } from '../../platform/failure.ts';
import { recoveryPointMs } from './catalog.ts';
import type { RestoreHost } from './host.ts';
import { Restore, restoredLog } from './restore.ts';
import { findSource, gapCode, planFor, pointText } from './source.ts';
import { accessOf, identitiesIn } from './stores.ts';
import { targetSecond } from './target-time.ts';

/**
 * Restored files have this temporary name until the restore is complete, so that a restart does not
 * load them.
 */
const temporaryName = 'temp-restore';

/** Loads the backup that the configuration names, or else the server's own files. */
export function restoreOrLoad(server: RestoreHost, ready: () => void): void {
  const { config, log, platform } = server;
  const from = config.text('restore-from');
  if (from === '') {
    server.loadDataSet(ready);
    return;
  }
  const refuse = ({ message }: Failure): void => {
    log.write('warning', `Can't restore the backup: ${message}. Exiting.`);
    platform.host.exit(1);
  };
  if (hasData(server)) {
    const why = 'the data directory is not empty. Start without --restore-from to load it';
    refuse(new Failure('EEXIST', why));
    return;
  }
  log.write('notice', `Restoring the backup from ${from}`);
  const identities = identitiesIn(platform, config.text('restore-identity'));
  if (identities instanceof Failure) {
    refuse(identities);
    return;
  }
  findSource(platform, { ...accessOf(config), destination: from, identities }, (source) => {
    if (source instanceof Failure) {
      refuse(source);
      return;
    }
    const to = targetSecond(platform.clock, config.text('restore-to'));
    const plan = to instanceof Failure ? to : planFor(source.files, to);
    if (plan instanceof Failure) {
      const hint = plan.code === gapCode ? '. Use --restore-to to restore an earlier point' : '';
      refuse(new Failure(plan.code, plan.message + hint));
      return;
    }
    log.write('notice', `The recovery point is ${pointText(recoveryPointMs(plan))}`);
    const restore = new Restore(platform.disk, { ...source, plan });
    if (plan.changes.length === 0 && !config.bool('appendonly')) {
      loadArriving(server, { restore, bytesMax: plan.snapshot.sizeBytes, refuse }, ready);
      return;
    }
    restore.toParts(restoredLog(temporaryName), (result) => {
      if (result instanceof Failure) refuse(result);
      else server.event(() => load(server, ready));
    });
  });
}

interface ArrivingRestore {
  readonly restore: Restore;
  readonly bytesMax: number;
  readonly refuse: (failed: Failure) => void;
}

/**
 * Restores a snapshot that has no change files. The snapshot becomes this server's RDB file, and is
 * loaded while it is being downloaded.
 */
function loadArriving(
  server: RestoreHost,
  { bytesMax, refuse, restore }: ArrivingRestore,
  ready: () => void,
): void {
  const { config, platform } = server;
  const target = pathIn(platform.host.currentDirectory(), config.text('dbfilename'));
  let arriving: ArrivingFile = { path: '', bytesMax, isWhole: false };
  let isLoaded = false;
  const loaded = (): void => {
    isLoaded = true;
    if (arriving.isWhole) ready();
  };
  const begun = (path: string): void => {
    arriving = { path, bytesMax, isWhole: false };
    server.loadDataSet(loaded, arriving);
  };
  restore.toFile(
    target,
    (failed) => {
      arriving.isWhole = true;
      if (failed !== undefined) refuse(failed);
      else if (isLoaded) server.event(ready);
    },
    (path) => server.event(() => begun(path)),
  );
}

function hasData({ aof, config, platform }: RestoreHost): boolean {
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
    loadForFile(server, ready);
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
function loadForFile(server: RestoreHost, ready: () => void): void {
  const { aof, engine, log, platform, saving } = server;
  const { base, increment, manifest } = restoredLog(temporaryName);
  const end = (line: string): void => {
    log.write('warning', line);
    platform.host.exit(1);
  };
  aof.log.loadOther('.', manifest, ({ outcome }) => {
    if (outcome !== 'ok') {
      end("Can't load the restored data. Exiting.");
      return;
    }
    // Block writes until the RDB file exists. The flag is set directly, because `loading.begin`
    // would discard the data.
    engine.isLoading = true;
    saving.saveLast((isSaved) => {
      if (!isSaved) {
        end("Can't save the restored data. Exiting.");
        return;
      }
      for (const path of [base, increment]) platform.disk.unlinkNow(path);
      ready();
    });
  });
}

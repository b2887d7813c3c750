/**
 * Turns a backup into the server's own files at start-up, and loads it.
 *
 * A server that relies on its backup (`reliesOnBackup`) keeps no file.
 *
 * (1) No existing data file is replaced, except the server's own outdated RDB file.
 * (2) Restored files have temporary names until they are complete, so that a restart repeats an
 *     interrupted restore. They are durable before clients are served.
 */
import { assert } from '../../common/base/assert.ts';
import { type Done, explained, Failure } from '../../common/platform/failure.ts';
import { isEmpty, loadedFiles, type Manifest } from '../../database/persistence/aof/manifest.ts';
import { restoreName } from '../../database/persistence/directory/names.ts';
import { publishNow } from '../../database/persistence/directory/publish.ts';
import type { Server } from '../server.ts';
import { restoredLog } from '../services/backup/restore.ts';
import {
  type FoundBackup,
  type PlannedRestore,
  refusalOf,
  reliesOnBackup,
} from '../services/backup/restore-on-start.ts';
import { fatal } from '../steps.ts';
import { loadOwnFiles } from './data-loading.ts';

export function loadBackup(server: Server, found: FoundBackup, done: Done<undefined>): void {
  const hasAof = server.config.bool('appendonly');
  assert(server.engine.isLoading, 'restore: no client is served yet');
  if ('merged' in found) loadAndSave(server, found.merged, done);
  else if (found.plan.changes.length === 0 && !hasAof) loadArriving(server, found, done);
  else {
    const parts = restoredLog(restoreName);
    found.restore.toParts(parts, (result) =>
      server.event(() => {
        if (result instanceof Failure) done(refusalOf(result.message));
        else if (!hasAof) loadAndSave(server, parts.manifest, done);
        else publishAndLoad(server, done);
      }),
    );
  }
}

/** A snapshot without change files becomes the RDB file, and is loaded while it is downloaded. */
function loadArriving(
  server: Server,
  { plan, restore }: PlannedRestore,
  done: Done<undefined>,
): void {
  const { dataFiles, directory } = server;
  const isKept = !reliesOnBackup(server);
  const target = isKept ? directory.rdbPath : directory.pathOf(`${restoreName}.rdb`);
  const arriving = { path: '', bytesMax: plan.snapshot.sizeBytes, isWhole: false };
  // The download and the load can end in either order.
  let pending = 2;
  const ended: Done<undefined> = (failed) => {
    if (pending === 0) return;
    pending = failed === undefined ? pending - 1 : 0;
    if (pending > 0) return;
    if (isKept) dataFiles.rdbRestored();
    else directory.disk.unlinkNow(target);
    done(failed);
  };
  restore.toFile(
    target,
    (failed) => {
      arriving.isWhole = true;
      server.event(() => ended(failed && refusalOf(failed.message)));
    },
    (path) => {
      arriving.path = path;
      server.event(() => loadOwnFiles(server, ended, arriving));
    },
  );
}

function publishAndLoad(server: Server, done: Done<undefined>): void {
  const { log } = server.aof;
  const { disk } = server.directory;
  const { directory } = log;
  assert(isEmpty(log.manifest), 'restore: no AOF is replaced');
  const from = restoredLog(restoreName);
  const to = restoredLog(directory.logName);
  const failed =
    directory.make() ??
    publishNow(disk, { from: from.base, to: directory.pathOf(to.base) }) ??
    publishNow(disk, { from: from.increment, to: directory.pathOf(to.increment) }) ??
    log.persist(to.manifest);
  if (failed === undefined) loadOwnFiles(server, done);
  else done(explained("Can't move the restored files into the append-only dir", failed));
}

/** Without an AOF, the restored data is saved to the RDB file. */
function loadAndSave(server: Server, manifest: Manifest, done: Done<undefined>): void {
  const { aof, directory, engine, saving } = server;
  aof.log.loadOther('.', manifest, ({ outcome }) => {
    if (outcome !== 'ok') {
      done(fatal("Can't load the restored data. Exiting."));
      return;
    }
    for (const { name } of loadedFiles(manifest)) directory.disk.unlinkNow(name);
    if (reliesOnBackup(server)) {
      done(undefined);
      return;
    }
    // The flag is set directly, because `loading.begin` would discard the data.
    engine.isLoading = true;
    saving.saveLast((failed) => {
      done(failed && fatal("Can't save the restored data. Exiting."));
    });
  });
}

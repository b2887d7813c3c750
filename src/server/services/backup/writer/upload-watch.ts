/**
 * Finds out whether a writer that stores no signals is alive: a server of release 0.9.0, or a
 * replica whose primary does not use this backup. Only an upload can show that.
 *
 * (1) With a change log, even an idle server uploads a file once a minute.
 * (2) Without one, release 0.9.0 lists the records once a minute, and takes a snapshot if it finds
 *     a new history with a parent. A record without files provokes that, and no restore means it.
 * (3) The wait counts from the last file or that record, so a repeated start does not repeat it.
 */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { backupFiles, hasChangeLog } from '../catalog.ts';
import { idleUs } from '../change-log/continuity.ts';
import { writerDigits } from '../history/membership.ts';
import { idDigits, none, recordName, unrecorded } from '../history/records.ts';
import type { BackupHost } from '../host.ts';
import { listBack, listSome } from '../listing.ts';
import type { BackupFile } from '../names.ts';
import type { StoredFile } from '../store.ts';
import type { Target } from '../target.ts';

/** The minute of (1) and (2), and time for the upload. */
const silentMsMax = idleUs / 1000 + 10_000;
/** The slowest snapshot that (2) allows for: 5 MB per second. */
const snapshotBytesPerMs = 5000;
const pollMs = 2000;

/** Yields true if such a writer is alive. The signals must have been listed. */
export function watchUploads(server: BackupHost, target: Target, done: Done<boolean>): void {
  const { directory, history, signals, store } = target;
  const query = {
    fromMs: server.platform.clock.nowMs(),
    edgeFiles: 1,
    isEnough: (files: readonly StoredFile[]) => lastUpload(files) !== undefined,
  };
  listBack({ directory, store }, query, (files) => {
    const last = files instanceof Failure ? undefined : lastUpload(files);
    if (last === undefined) {
      done(files instanceof Failure ? files : false);
      return;
    }
    history.list((failed) => {
      const owner = history.records.ownerOf(last.name) ?? unrecorded.id;
      const watch: Done<number> = (fromMs) =>
        fromMs instanceof Failure
          ? done(false)
          : awaitUpload(server, target, { fromMs, last }, done);
      if (failed !== undefined) done(failed);
      else if (signals.states.has(owner)) done(false);
      else if (hasChangeLog(last)) watch(last.atMs);
      else if (history.records.originOf(owner) === undefined) done(false);
      // A full bucket must not prevent a recovery, and its writer could not answer either.
      else provoke(server, target, { last, owner }, watch);
    });
  });
}

function lastUpload(files: readonly StoredFile[]): BackupFile | undefined {
  return backupFiles(files).findLast(({ is }) => is === 'snapshot' || is === 'changes');
}

/** See (2). Yields the time of the record. */
function provoke(
  server: BackupHost,
  { directory, history: { records }, store }: Target,
  { last, owner }: { readonly last: BackupFile; readonly owner: string },
  done: Done<number>,
): void {
  const earlier = records.all.find(({ parent, seenMs }) => parent === owner && seenMs > last.atMs);
  if (earlier !== undefined) {
    done(earlier.seenMs);
    return;
  }
  let id: string;
  do id = server.randomId().slice(0, idDigits);
  while (/^0000/.test(id) || records.ofWriter(id.slice(0, writerDigits)) !== undefined);
  const seenMs = server.platform.clock.nowMs();
  const name = recordName({
    ...{ id, kind: 'restored', parent: owner, seenMs, writer: id.slice(0, writerDigits) },
    ...{ replicationId: none, group: none, host: server.platform.host.hostname },
  });
  store.put(directory, name, new Uint8Array(0), (failed) => done(failed ?? seenMs));
}

/** See (3). */
function awaitUpload(
  { engine, log, platform: { clock } }: BackupHost,
  { directory, store }: Target,
  { fromMs, last }: { readonly fromMs: number; readonly last: BackupFile },
  done: Done<boolean>,
): void {
  const limitMs = silentMsMax + (hasChangeLog(last) ? 0 : last.sizeBytes / snapshotBytesPerMs);
  const waitMs = limitMs - Math.max(0, clock.nowMs() - fromMs);
  const untilUs = engine.monotonicUs() + 1000 * waitMs;
  if (waitMs > 0) {
    const why = "The backup's last writer answers no requests";
    log.write(
      'notice',
      `${why}. It counts as dead if it uploads nothing in ${Math.ceil(waitMs / 1000)} seconds`,
    );
  }
  const poll = (): void =>
    listSome({ directory, store }, { after: last.name, edgeFiles: 1 }, (files) => {
      if (files instanceof Failure) done(files);
      else if ((lastUpload(files) ?? last).name !== last.name) done(true);
      else if (engine.monotonicUs() >= untilUs) done(false);
      else clock.after(pollMs, poll);
    });
  poll();
}

/**
 * Verifies a snapshot by reading it back and loading it in a thread, so that damage in the store is
 * found while the server can still take another snapshot.
 */

import { pathIn } from '../../persistence/rdb-file.ts';
import { trialLoadJob } from '../../persistence/trial-load-job.ts';
import { type Done, Failure } from '../../platform/failure.ts';
import { backupFiles } from './catalog.ts';
import type { BackupHost } from './host.ts';
import { Restore } from './restore.ts';
import type { BackupStore } from './store.ts';

export interface StoredSnapshot {
  readonly store: BackupStore;
  readonly directory: string;
  readonly name: string;
  readonly sizeBytes: number;
}

/** The Failure code for a file whose contents differ from what was written. */
export const damaged = 'EBROKEN';

/** `done` receives undefined if the snapshot is valid. */
export function readBack(server: BackupHost, stored: StoredSnapshot, done: Done<undefined>): void {
  const { directory, name, sizeBytes, store } = stored;
  const path = store.pathOf(directory, name);
  if (path !== undefined) {
    load(server, path, done);
    return;
  }
  const { disk, host } = server.platform;
  const copy = pathIn(host.currentDirectory(), `temp-backup-${directory}.trial`);
  const [snapshot] = backupFiles([{ name, sizeBytes }]);
  if (snapshot?.is !== 'snapshot') return;
  const plan = { snapshot, changes: [], toSecond: undefined };
  new Restore(disk, { store, directory, plan }).toFile(copy, (failed) => {
    if (failed !== undefined) {
      done(failed);
      return;
    }
    load(server, copy, (wrong) => disk.unlink(copy, () => done(wrong)));
  });
}

function load({ engine, platform }: BackupHost, path: string, done: Done<undefined>): void {
  const { databases, nowMs } = engine.keyspace;
  const messages: string[] = [];
  const owner = { reported: (line: unknown) => void messages.push(String(line)) };
  const data = { path, databases: databases.length, nowMs };
  const job = platform.threads.run(trialLoadJob, data, owner, (failed) =>
    done(failed ?? (messages.length === 0 ? undefined : new Failure(damaged, messages[0]))),
  );
  if (job instanceof Failure) done(job);
}

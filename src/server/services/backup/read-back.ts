/**
 * Verifies a snapshot by reading it back and loading it in a thread, so that damage in the store is
 * found while the server can still take another snapshot.
 */

import { assert } from '../../../common/base/assert.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { loadSettings } from '../../../database/persistence/load-options.ts';
import { trialLoadJob } from '../../../database/persistence/trial-load-job.ts';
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

/** A server downloads less at once than a restore, to leave memory and bandwidth to clients. */
const aheadBytes = 8 * 1024 * 1024;

/** Downloads the snapshot to `path`. `done` receives undefined if it is valid. */
export function readBack(
  server: BackupHost,
  stored: StoredSnapshot & { readonly path: string },
  done: Done<undefined>,
): void {
  const { directory, name, path, store } = stored;
  const copied: Done<undefined> = (failed) => (failed ? done(failed) : load(server, path, done));
  if (store.getFile !== undefined) {
    store.getFile(directory, name, path, copied);
    return;
  }
  restoreOf(server, stored).toFile(path, copied);
}

/** Verifies only the checksum, which needs no local copy. */
export function checkStored(
  server: BackupHost,
  stored: StoredSnapshot,
  done: Done<undefined>,
): void {
  restoreOf(server, stored).check(done);
}

function restoreOf({ platform }: BackupHost, stored: StoredSnapshot): Restore {
  const { directory, store } = stored;
  const [snapshot] = backupFiles([stored]);
  assert(snapshot?.is === 'snapshot', 'backup: only a snapshot is read back');
  const plan = { snapshot, changes: [], toSecond: undefined };
  return new Restore(platform.disk, { store, directory, plan, aheadBytes });
}

function load({ engine, platform }: BackupHost, path: string, done: Done<undefined>): void {
  const { databases, nowMs } = engine.keyspace;
  const messages: string[] = [];
  const owner = { reported: (line: unknown) => void messages.push(String(line)) };
  const data = { path, databases: databases.length, nowMs, settings: loadSettings(engine) };
  const job = platform.threads.run(trialLoadJob, data, owner, (failed) =>
    done(failed ?? (messages.length === 0 ? undefined : new Failure(damaged, messages[0]))),
  );
  if (job instanceof Failure) done(job);
}

/**
 * The two ways in which a snapshot gets to the destination.
 *
 * (1) Normally a job writes a local copy, which is uploaded after the snapshot has ended. The
 *     destination's speed then affects neither memory nor other users of snapshots.
 * (2) If the data directory cannot hold the copy, the job's output is streamed.
 * (3) A Raft leader publishes a snapshot only when its changes are committed.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { RdbWriterOptions } from '../../../../database/persistence/rdb/rdb-writer.ts';
import { saveJob, threadPlan } from '../../../../database/persistence/save-job.ts';
import type {
  SnapshotOutcome,
  SnapshotPurpose,
} from '../../../../database/persistence/snapshot-jobs.ts';
import { pieceMemory, pieceOf, streamJob } from '../../../../database/persistence/stream-job.ts';
import type { BackupHost } from '../host.ts';
import type { Upload } from '../store.ts';
import type { Staging } from './staging.ts';

/** The result of an attempt that should simply be repeated. */
export const cancelled = new Failure('ECANCELED', 'the snapshot was cancelled');
const displaced = new Failure('ENOSPC', 'its local copy was removed to free disk space');

export interface SnapshotUpload {
  readonly format: RdbWriterOptions;
  readonly isUrgent: boolean;
  readonly yieldsTo: (purpose: SnapshotPurpose) => boolean;
  readonly isObsolete: () => boolean;
  /** Receives the size of the stored snapshot. */
  readonly done: Done<number>;
}

interface StagedRoute {
  readonly staging: Staging;
  readonly canStream: boolean;
  readonly putFile: (path: string, done: Done<undefined>) => void;
}

/** See (1). Returns a failure if nothing was started. */
export function stageSnapshot(
  server: BackupHost,
  { canStream, putFile, staging }: StagedRoute,
  upload: SnapshotUpload,
): Failure | undefined {
  const { config, platform, snapshots } = server;
  const { done, format, isUrgent, yieldsTo } = upload;
  const path = staging.begin();
  const plan = {
    directory: platform.host.currentDirectory(),
    temporary: staging.name,
    target: staging.name,
    format,
    syncsOften: config.bool('rdb-save-incremental-fsync'),
  };
  const end: Done<number> = (result) =>
    staging.end(() => done(result instanceof Failure && staging.isReleased ? displaced : result));
  const written = (failed: Failure | undefined): void => {
    if (failed !== undefined) {
      end(failed);
      return;
    }
    platform.disk.stat(path, (stat) => {
      if (stat instanceof Failure) end(stat);
      else putFile(path, (unstored) => end(unstored ?? stat.sizeBytes));
    });
  };
  const unstarted = snapshots.run('backup', {
    kind: { ...saveJob, isUrgent },
    yieldsTo,
    data: ({ databases, freezeAuxiliary, ...shared }) => ({
      ...shared,
      auxiliary: freezeAuxiliary(),
      plan: threadPlan({ ...plan, databases }),
    }),
    done: (outcome) => {
      const error = outcome.is === 'done' ? outcome.reports[0] : undefined;
      if (error === undefined) {
        whenPublishable(server, { ...upload, outcome }, written);
        return;
      }
      staging.avoid();
      end(canStream ? cancelled : new Failure('EIO', String(error)));
    },
  });
  if (unstarted !== undefined) staging.release();
  return unstarted;
}

/** See (2). Returns a failure if nothing was started. */
export function streamSnapshot(
  server: BackupHost,
  file: Upload,
  upload: SnapshotUpload,
): Failure | undefined {
  const { engine, snapshots } = server;
  const { done, format, isUrgent, yieldsTo } = upload;
  const pieces = pieceMemory(engine.keyspace.arena.usedBytes);
  /** The job stops while it is far ahead, which bounds this queue. */
  const queue: Uint8Array[] = [];
  let sizeBytes = 0;
  let isWriting = false;
  let state: 'running' | 'ended' | 'judged' = 'running';
  let failure: Failure | undefined;
  const proceed = (): void => {
    if (isWriting) return;
    const piece = failure === undefined ? queue.shift() : undefined;
    if (piece === undefined) {
      if (state === 'judged') file.end(failure, (failed) => done(failed ?? sizeBytes));
      return;
    }
    isWriting = true;
    sizeBytes += piece.length;
    file.write(piece.slice(), (failed) => {
      isWriting = false;
      failure ??= failed;
      if (state === 'running')
        server.event(() => (failed ? snapshots.cancel() : snapshots.sendToJob(1)));
      proceed();
    });
  };
  return snapshots.run('backup', {
    kind: { ...streamJob, isUrgent },
    yieldsTo,
    data: ({ databases, freezeAuxiliary, ...shared }) => ({
      ...shared,
      auxiliary: freezeAuxiliary(),
      databases: databases.map((roots) => ({ ...roots })),
      format: { ...format },
      pieces,
    }),
    reported: (report) => {
      queue.push(pieceOf(report, pieces));
      proceed();
    },
    done: (outcome) => {
      state = 'ended';
      whenPublishable(server, { ...upload, outcome }, (failed) => {
        state = 'judged';
        failure ??= failed;
        proceed();
      });
    },
  });
}

/** See (3). */
function whenPublishable(
  { engine }: BackupHost,
  { isObsolete, outcome }: SnapshotUpload & { readonly outcome: SnapshotOutcome },
  done: Done<undefined>,
): void {
  const { raft } = engine.gates;
  if (outcome.is === 'failed') done(new Failure('EJOB', outcome.why));
  else if (outcome.is === 'cancelled' || isObsolete()) done(cancelled);
  else if (raft === undefined) done(undefined);
  else raft.whenCommitted((isCommitted) => done(isCommitted ? undefined : cancelled));
}

/**
 * Writes the data set to a temporary file, for a save, an AOF base or a kept copy. If the disk is
 * full, optional files give way and writing continues. A failure's message is the line to log.
 *
 * A job's file is left only if it is complete and synced.
 */
import { RdbFile, type RdbFilePlan, temporaryPath } from '../../persistence/rdb-file.ts';
import { roomRequest, saveJob, threadPlan } from '../../persistence/save-job.ts';
import type { SnapshotPurpose } from '../../persistence/snapshot-jobs.ts';
import { pieceMemory, pieceOf, streamJob } from '../../persistence/stream-job.ts';
import { type Done, Failure, failure } from '../../platform/failure.ts';
import type { Server } from '../server.ts';

/** A unit is one key or a part of a large value. */
const unitsAtOnce = 1000;
export const cancelled: Failure = failure('ECANCELED');

/** Blocks until the file is written. */
export function writeSnapshotNow(
  { directory, engine, platform }: Server,
  plan: RdbFilePlan,
  { isOptional = false, keyDelayUs = 0 } = {},
): Failure | undefined {
  const { arena, auxiliary } = engine.keyspace;
  const bulk = 'version' in plan.format ? { bulk: auxiliary.bulk() } : {};
  const file = new RdbFile(arena, isOptional ? platform.disk : directory.disk, {
    ...plan,
    ...bulk,
  });
  for (let isDone = false; !isDone; ) {
    const { keys } = file;
    isDone = file.step(keyDelayUs >= 1 ? 1 : unitsAtOnce);
    if (keyDelayUs > 0) platform.host.stall(Math.round((file.keys - keys) * keyDelayUs));
  }
  return file.error === undefined ? undefined : new Failure('EIO', file.error);
}

interface SnapshotOrder {
  readonly purpose: SnapshotPurpose;
  readonly plan: RdbFilePlan;
  /** Replaces the budget's response to a full disk, if the file is itself optional. */
  readonly makeRoom?: () => boolean;
}

/** Writes the file in a job. If none can be started, returns why, and does not call `done`. */
export function writeSnapshot(
  server: Server,
  { makeRoom, plan, purpose }: SnapshotOrder,
  done: Done<undefined>,
): Failure | undefined {
  const { directory, snapshots } = server;
  const path = temporaryPath(plan);
  let failed: Failure | undefined;
  return snapshots.run(purpose, {
    kind: saveJob,
    data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
      const auxiliary = 'version' in plan.format ? freezeAuxiliary() : [];
      return { auxiliary, keyDelay, memory, progress, plan: threadPlan(plan), asksForRoom: true };
    },
    reported: (message) => {
      if (message !== roomRequest) failed = new Failure('EIO', String(message));
      else server.event(() => snapshots.sendToJob(makeRoom?.() ?? directory.budget.makeRoom(path)));
    },
    done: (outcome) => {
      if (outcome.is === 'cancelled') failed = cancelled;
      else if (outcome.is === 'failed') failed = new Failure('EIO', outcome.why);
      if (failed !== undefined) directory.disk.unlinkNow(path);
      done(failed);
    },
  });
}

/** Encodes the data set without writing it. `done` receives the size that the file would have. */
export function measureSnapshot(
  { engine, snapshots }: Server,
  { plan, purpose }: SnapshotOrder,
  done: Done<number>,
): void {
  const { databases, format } = threadPlan(plan);
  const pieces = pieceMemory(engine.keyspace.arena.usedBytes);
  let sizeBytes = 0;
  const unstarted = snapshots.run(purpose, {
    kind: streamJob,
    data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
      return {
        auxiliary: freezeAuxiliary(),
        databases,
        format,
        keyDelay,
        memory,
        pieces,
        progress,
      };
    },
    reported: (report) => {
      sizeBytes += pieceOf(report, pieces).length;
      snapshots.sendToJob(1);
    },
    done: (outcome) => {
      if (outcome.is === 'failed') done(new Failure('EIO', outcome.why));
      else done(outcome.is === 'done' ? sizeBytes : cancelled);
    },
  });
  if (unstarted !== undefined) done(unstarted);
}

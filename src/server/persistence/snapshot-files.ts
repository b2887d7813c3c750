/**
 * Writes the data set to a temporary file, for a save, an AOF base or a kept copy. If the disk is
 * full, optional files give way and writing continues. A failure's message is the line to log.
 *
 * A job's file is left only if it is complete and synced.
 */

import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import type { RoomAnswer, Shortage } from '../../database/persistence/directory/file-sink.ts';
import { isOutOfSpace } from '../../database/persistence/directory/publish.ts';
import {
  formOf,
  RdbFile,
  type RdbFilePlan,
  temporaryPath,
} from '../../database/persistence/rdb-file.ts';
import { type RoomRequest, saveJob, threadPlan } from '../../database/persistence/save-job.ts';
import type { SnapshotPurpose } from '../../database/persistence/snapshot-jobs.ts';
import { pieceMemory, pieceOf, streamJob } from '../../database/persistence/stream-job.ts';
import type { Server } from '../server.ts';

/** A unit is one key or a part of a large value. */
const unitsAtOnce = 1000;
export const cancelled: Failure = failure('ECANCELED');

/** Blocks until the file is written. */
export function writeSnapshotNow(
  server: Server,
  plan: RdbFilePlan,
  { isOptional = false, keyDelayUs = 0 } = {},
): Failure | undefined {
  const { directory, engine, platform } = server;
  const { arena, auxiliary } = engine.keyspace;
  const noteSize = sizeNoter(server, plan);
  const { budget } = directory;
  const path = temporaryPath(plan);
  for (;;) {
    let hasNewRoom = false;
    // The data cannot change, so a second attempt replaces an estimate.
    const ask = ({ measured, unwrittenBytes: bytes }: Shortage): RoomAnswer => {
      if (measured === 'some') return 'measure';
      const answer = budget.makeRoomFor(
        path,
        measured === 'all' ? { bytes, isExact: true } : undefined,
      );
      hasNewRoom = answer === 'retry';
      return answer;
    };
    const bulk = 'version' in plan.format ? { bulk: auxiliary.bulk() } : {};
    const askForRoom = isOptional ? undefined : ask;
    const file = new RdbFile(arena, platform.disk, { ...plan, ...bulk, askForRoom });
    // Some file systems cannot even create a file when they are full.
    if (!isOptional && isOutOfSpace(file.openFailure)) hasNewRoom = budget.makeRoom(path);
    for (let isDone = false; !isDone;) {
      const { keys } = file;
      isDone = file.step(keyDelayUs >= 1 ? 1 : unitsAtOnce);
      if (keyDelayUs > 0) platform.host.stall(Math.round((file.keys - keys) * keyDelayUs));
    }
    if (file.error === undefined) {
      noteSize();
      return undefined;
    }
    if (!hasNewRoom) return new Failure('EIO', file.error);
  }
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
  const { usedBytes } = server.engine.keyspace.arena;
  const answer = (request: RoomRequest): RoomAnswer => {
    if (makeRoom !== undefined) return makeRoom() ? 'retry' : 'fail';
    return directory.budget.makeRoomFor(path, lackOf(request, usedBytes));
  };
  const noteSize = sizeNoter(server, plan);
  let failed: Failure | undefined;
  return snapshots.run(purpose, {
    kind: saveJob,
    data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
      const auxiliary = 'version' in plan.format ? freezeAuxiliary() : [];
      return { auxiliary, keyDelay, memory, progress, plan: threadPlan(plan), asksForRoom: true };
    },
    reported: (message) => {
      if (typeof message === 'string') failed = new Failure('EIO', message);
      else server.event(() => snapshots.sendToJob(answer(message as RoomRequest)));
    },
    done: (outcome) => {
      if (outcome.is === 'cancelled') failed = cancelled;
      else if (outcome.is === 'failed') failed = new Failure('EIO', outcome.why);
      if (failed === undefined) noteSize();
      else directory.disk.unlinkNow(path);
      done(failed);
    },
  });
}

/** Called when the snapshot is taken. The result must be called when its file is complete. */
function sizeNoter({ engine, platform }: Server, plan: RdbFilePlan): () => void {
  const written = engine.stats.snapshotSizes.taken(engine.keyspace, formOf(plan.format));
  return () => {
    const stat = platform.disk.statNow(temporaryPath(plan));
    if (!(stat instanceof Failure)) written(stat.sizeBytes);
  };
}

/** Extrapolates the size of an unfinished file from the share of the arena that has been read. */
function lackOf(
  { measured, readBytes, unwrittenBytes, writtenBytes }: RoomRequest,
  usedBytes: number,
) {
  if (measured === 'none') return undefined;
  const isExact = measured === 'all';
  const factor = isExact ? 1 : Math.max(1, usedBytes / Math.max(1, readBytes));
  return { bytes: factor * (writtenBytes + unwrittenBytes) - writtenBytes, isExact };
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

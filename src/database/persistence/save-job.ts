/**
 * The background job that writes a snapshot to a temporary file. On failure it reports a log
 * message. The job does not rename the file. The code that started the job does, because that code
 * may have cancelled the save in the meantime.
 */

import type { Job, JobKind, ThreadData } from '../../common/platform/threads.ts';
import { type FrozenAuxiliary, frozenBulk } from '../../storage/keyspace/auxiliary.ts';
import type { SnapshotMemory } from '../../storage/memory/pages.ts';
import { SnapshotView } from '../../storage/memory/snapshot-view.ts';
import type { RoomAnswer, Shortage } from './directory/file-sink.ts';
import { JobProgress } from './job-progress.ts';
import { KeyPace } from './key-pace.ts';
import { RdbFile, type RdbFilePlan } from './rdb-file.ts';

const syncWaitUs = 500;

/** The report of a job whose disk is full. The owner replies with a `RoomAnswer`. */
export type RoomRequest = Plain<Shortage> & { readonly readBytes: number };

/** Maps an interface to a plain object type, which can be passed to a thread. */
export type Plain<Type> = { readonly [Name in keyof Type]: Type[Name] };

type ThreadPlan = Plain<Omit<RdbFilePlan, 'databases' | 'format'>> & {
  readonly databases: readonly Plain<RdbFilePlan['databases'][number]>[];
  readonly format: Plain<RdbFilePlan['format']>;
};

export interface SaveJobData {
  readonly memory: SnapshotMemory;
  readonly auxiliary?: readonly FrozenAuxiliary[];
  readonly plan: ThreadPlan;
  /** True if the owner answers a `RoomRequest`. */
  readonly asksForRoom?: boolean;
  /** The memory of a `JobProgress`. */
  readonly progress: SharedArrayBuffer;
  /** One int32 that holds `rdb-key-save-delay`; see key-pace.ts. */
  readonly keyDelay: SharedArrayBuffer;
  readonly [name: string]: ThreadData;
}

export const saveJob: JobKind<SaveJobData> = {
  module: 'database/persistence/save-job',
  name: 'saveJob',
  begin(
    { asksForRoom, auxiliary, keyDelay, memory, plan, progress },
    { disk, pause, report },
  ): Job {
    const counters = new JobProgress(progress);
    const bulk = counters.counting(frozenBulk(auxiliary));
    const view = new SnapshotView(memory, { passes: true });
    const ask = (shortage: Shortage): undefined =>
      void report({ ...shortage, readBytes: view.readBytes });
    const askForRoom = asksForRoom === true ? ask : undefined;
    const file = new RdbFile(view, disk, { ...plan, askForRoom, bulk, isJob: true });
    const pace = new KeyPace(keyDelay, pause);
    let isWritten = false;
    return {
      step(units) {
        if (pace.sleepIfDue()) return false;
        if (isWritten) return true;
        if (file.isWaiting) pause(syncWaitUs);
        const keys = file.keys;
        isWritten = file.step(pace.unitsOf(units));
        counters.publish(file.keys, view.readBytes);
        pace.wrote(file.keys - keys);
        if (isWritten && file.error !== undefined) report(file.error);
        return isWritten && !pace.isSlow;
      },
      receive: (answer) => file.resume(answer as RoomAnswer),
      isHurried: () => counters.isHurried,
      release: () => view.release(),
    };
  },
};

/** Copies the plan into a form that can be passed to a thread. */
export function threadPlan(plan: RdbFilePlan): ThreadPlan {
  return {
    ...plan,
    databases: plan.databases.map((roots) => ({ ...roots })),
    format: { ...plan.format },
  };
}

/**
 * Runs long jobs in the background, on shared memory.
 *
 * A job is a state machine: `begin` creates it and `step` does a bounded amount of work. On the
 * real platform a worker thread calls `step` in a loop. In the simulator the same code runs between
 * events, in virtual time. A job must therefore not depend on the clock. It shares nothing with its
 * owner (the code that started it) except the data that is passed to it.
 *
 * (1) A job's messages arrive in order, all before `done`.
 * (2) `done` is called exactly once, after `run` has returned. It gets undefined if the job
 *     finished, that is, if `step` returned true. It gets `ECANCELED` after `cancel`, and `EJOB`
 *     with the error message if the job threw.
 * (3) A SharedArrayBuffer in the data or in a message is shared. Everything else is copied.
 * (4) If no thread can be started, `run` returns the Failure and nothing else happens. It is
 *     `ENOENT` if the process's working directory was deleted, which Node's threads do not survive.
 * (5) Once `done` has run, a cancelled job has no further effects, not even on disk.
 */
import type { Disk, File, OpenHow } from './disk.ts';
import type { Done, Failure } from './failure.ts';

export interface Threads {
  run<Data extends ThreadData>(
    kind: JobKind<Data>,
    data: Data,
    owner: JobOwner,
    done: Done<undefined>,
  ): RunningJob | Failure;
}

/** The values that can be passed to or from a thread. */
export type ThreadData =
  | undefined
  | boolean
  | number
  | string
  | Uint8Array
  | SharedArrayBuffer
  | readonly ThreadData[]
  | { readonly [name: string]: ThreadData };

export interface JobKind<Data extends ThreadData> {
  /**
   * The module that exports this object, relative to `src/` and without its extension:
   * `persistence/save-job`.
   */
  readonly module: string;
  /** The name under which the module exports this object. */
  readonly name: string;
  /**
   * The platform can make a job sleep between steps to give a busy server more CPU time. This flag
   * keeps the job from sleeping. Set it if the server's load comes from processing the job's own
   * messages.
   */
  readonly isAwaited?: boolean;
  /** True if other work is waiting for the job, which then does not sleep either. */
  readonly isUrgent?: boolean;
  begin(data: Data, host: JobHost): Job;
}

/** The platform services available to a job. */
export interface JobHost {
  /** Sends a message to the owner. */
  report(message: ThreadData): void;
  /**
   * A relative path is resolved against the process's current directory at the time of the call.
   */
  readonly disk: JobDisk;
  /** Sleeps for `us` microseconds, either immediately or after the current step. */
  pause(us: number): void;
}

/** A job has its own thread, so its disk calls may block. */
export interface JobDisk
  extends Pick<Disk, 'readAllNow' | 'renameNow' | 'statNow' | 'syncDirectoryNow' | 'unlinkNow'> {
  openNow(path: string, how: OpenHow): JobFile | Failure;
}

/** The callback of `datasync` runs between two steps. */
export type JobFile = Pick<
  File,
  'closeNow' | 'datasync' | 'datasyncNow' | 'readAtNow' | 'syncNow' | 'truncateNow' | 'writeNow'
>;

export interface Job {
  /**
   * Does about `units` units of work, as the job defines them (keys, pages). Returns true when the
   * job is finished.
   */
  step(units: number): boolean;
  /** Receives a message from the owner, between two steps. */
  receive(message: ThreadData): void;
  /** While this returns true, the job is not made to sleep, because clients are waiting for it. */
  isHurried?(): boolean;
  /**
   * Drops the finished job's references to shared memory. Only then can its thread be reused, so
   * the job must also have closed its files.
   */
  release?(): void;
}

export interface JobOwner {
  /** Receives a message from the job. */
  reported(message: ThreadData): void;
}

export interface RunningJob {
  send(message: ThreadData): void;
  /** Ends the job before its next step; `done` follows. Does nothing once the job is done. */
  cancel(): void;
}

/** The `units` argument of `Job.step`: the work that a job does between two checks for messages. */
export const stepUnits = 256;

/**
 * Runs background jobs on a snapshot: a point-in-time view of all databases that another thread
 * reads while the server continues.
 *
 *   run ──▶ the snapshot begins ──▶ the job works ──▶ the snapshot ends ──▶ `done`
 *              └──▶ cancel ──▶ the snapshot ends ──▶ the job stops ─────────┘
 *
 * To avoid needless copies, reads do not update LRU and LFU clocks during a snapshot, and flushed
 * databases are freed only after it ends. Anything that a job reads after cancellation is invalid,
 * so its messages are dropped, and the code that started it discards the output. An optional job,
 * such as a backup, is cancelled when other work asks with `makeWay`.
 *
 * (1) Only one job runs at a time. A cancelled job counts as running until its thread has stopped.
 */
import { assert } from '../../common/base/assert.ts';
import { systemMemory, threadBytes } from '../../common/base/system-memory.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { JobKind, RunningJob, ThreadData, Threads } from '../../common/platform/threads.ts';
import type { FrozenAuxiliary } from '../../storage/keyspace/auxiliary.ts';
import type { DatabaseRoots } from '../../storage/keyspace/key-walk.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { PageCopies, type SnapshotMemory } from '../../storage/memory/pages.ts';
import { JobProgress } from './job-progress.ts';

/** Why a job failed after `cancelForMemory`. */
export const lackOfMemory =
  'The snapshot was cancelled, because writes outran it and memory reached its limit';

export interface SnapshotHost {
  readonly keyspace: Keyspace;
  readonly threads: Threads;
  readonly monotonicUs: () => number;
  /** Is told how long the start of a snapshot has blocked the server. */
  began(us: number): void;
  /** Runs `work` as a separate server event, like the handling of a socket read or a timer. */
  event(work: () => void): void;
  /** Is told when a snapshot begins and ends. */
  readonly pace: {
    readonly isNearLimit: boolean;
    begin(progress: JobProgress, cancellations: number): void;
    end(): void;
  };
}

/** All that a job needs to read the snapshot. */
export interface Snapshot {
  readonly memory: SnapshotMemory;
  readonly databases: readonly DatabaseRoots[];
  /**
   * Auxiliary state is data that is not stored in keys. This function adds the large items of that
   * state, such as the graphs of vector indexes, to the snapshot. These items are written only to
   * RDB files.
   */
  readonly freezeAuxiliary: () => readonly FrozenAuxiliary[];
  /** The memory of a `JobProgress`. */
  readonly progress: SharedArrayBuffer;
  /** `rdb-key-save-delay`, for tests: see key-pace.ts. */
  readonly keyDelay: SharedArrayBuffer;
}

/** What the snapshot is for. */
export type SnapshotPurpose =
  'rdb' | 'aof' | 'replicas' | 'slots' | 'previous' | 'backup' | 'raft' | 'image';

/** How a job ended. For a completed job, `reports` holds the messages that the job sent. */
export type SnapshotOutcome =
  | { readonly is: 'done'; readonly reports: readonly ThreadData[] }
  | { readonly is: 'failed'; readonly why: string }
  | { readonly is: 'cancelled' };

interface Running {
  readonly purpose: SnapshotPurpose;
  readonly startedMs: number;
  readonly keys: number;
  readonly progress: JobProgress;
  readonly reports: ThreadData[];
  readonly yieldsTo: ((purpose: SnapshotPurpose) => boolean) | undefined;
  job: RunningJob | undefined;
  isCancelled: boolean;
  lacksMemory: boolean;
}

/** A job that has ended. The times are Unix milliseconds. */
export interface EndedSnapshot {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly copiedBytes: number;
}

export class SnapshotJobs {
  /** The latest job of each purpose that was not cancelled. */
  readonly latest = new Map<SnapshotPurpose, EndedSnapshot>();
  /** The time it took to start the latest snapshot, and the number of snapshots started. */
  latestBeginUs = 0;
  begun = 0;
  readonly #keyDelay = new SharedArrayBuffer(4);
  readonly #host: SnapshotHost;
  readonly #copies: PageCopies;
  #running: Running | undefined;
  readonly #cancellations = new Map<SnapshotPurpose, number>();
  readonly #whenIdle: (() => void)[] = [];

  constructor(host: SnapshotHost) {
    this.#host = host;
    this.#copies = new PageCopies(host.keyspace.arena);
    host.keyspace.arena.warmUpBarrier(this.#copies);
    // V8 treats a field as a constant until it changes, and then deoptimizes its readers.
    host.keyspace.isKept = true;
    host.keyspace.isKept = false;
  }

  /** The purpose of the running job, or undefined if no job is running. */
  get running(): SnapshotPurpose | undefined {
    return this.#running?.purpose;
  }

  /** When the running job started, in Unix milliseconds. */
  get startedMs(): number | undefined {
    return this.#running?.startedMs;
  }

  /** True if a job is running that other work must simply wait for. */
  get isOccupied(): boolean {
    return this.#running !== undefined && this.#running.yieldsTo === undefined;
  }

  /** Returns true if a job can start now. Otherwise asks the running job to give way. */
  makeWay(purpose: SnapshotPurpose): boolean {
    const running = this.#running;
    if (running?.isCancelled === false && running.yieldsTo?.(purpose) === true) this.cancel();
    return running === undefined;
  }

  /** Returns how many such jobs have run out of memory since one was completed. */
  cancellationsInARow(purpose: SnapshotPurpose): number {
    return this.#cancellations.get(purpose) ?? 0;
  }

  /** The number of keys in the running job's snapshot. */
  get keys(): number {
    return this.#running?.keys ?? 0;
  }

  get keysSeen(): number {
    return this.#running?.progress.keys ?? 0;
  }

  /** Copy-on-write memory of the running or latest snapshot. */
  get copiedBytes(): number {
    return this.#copies.copiedBytes;
  }

  /** Resident memory that the running snapshot can still use for copies. */
  get reusableBytes(): number {
    return this.#copies.reusableBytes;
  }

  /**
   * Starts a job whose input is built by `data`. The caller must ensure that no other job is
   * running. If the thread cannot be created, nothing is started and the failure is returned.
   */
  run<Data extends ThreadData>(
    purpose: SnapshotPurpose,
    {
      data,
      done,
      kind,
      reported,
      threads = this.#host.threads,
      yieldsTo,
    }: {
      readonly kind: JobKind<Data>;
      readonly data: (snapshot: Snapshot) => Data;
      readonly done: (outcome: SnapshotOutcome) => void;
      /** Receives the job's messages as they arrive. If set, `done` does not get the messages. */
      readonly reported?: (message: ThreadData) => void;
      readonly threads?: Threads;
      /** Makes the job optional. If it returns true, the job is cancelled. */
      readonly yieldsTo?: Running['yieldsTo'];
    },
  ): Failure | undefined {
    assert(this.#running === undefined, 'snapshot: only one job runs at a time');
    const { event, keyspace } = this.#host;
    if (!systemMemory.obtains(this.#copies.reservedBytes + threadBytes)) {
      return new Failure('ENOMEM', 'Cannot allocate memory');
    }
    const progress = new JobProgress();
    const running: Running = {
      purpose,
      startedMs: keyspace.nowMs,
      keys: keyspace.databases.reduce((sum, { size }) => sum + size, 0),
      progress,
      reports: [],
      yieldsTo,
      job: undefined,
      isCancelled: false,
      lacksMemory: false,
    };
    this.#running = running;
    const snapshot: Snapshot = {
      memory: this.#begin(running),
      databases: rootsOf(keyspace),
      freezeAuxiliary: () => keyspace.auxiliary.freeze(),
      progress: progress.memory,
      keyDelay: this.#keyDelay,
    };
    const take = reported ?? ((message) => running.reports.push(message));
    const owner = {
      reported: (message: ThreadData) => void (running.isCancelled || take(message)),
    };
    const isUrgent = this.#host.pace.isNearLimit;
    const chosen = isUrgent ? { ...kind, isUrgent } : kind;
    const job = threads.run(chosen, data(snapshot), owner, (result) =>
      event(() => {
        this.#running = undefined;
        if (!running.isCancelled) this.#complete(running);
        if (!running.isCancelled && result === undefined) this.#cancellations.delete(purpose);
        done(outcomeOf(running, result));
        for (const run of this.#whenIdle.splice(0)) run();
      }),
    );
    if (job instanceof Failure) {
      this.#running = undefined;
      this.#end();
      return job;
    }
    running.job = job;
    return undefined;
  }

  /** Sets `rdb-key-save-delay` for all jobs, including a running one. */
  setKeyDelay(directive: number): void {
    Atomics.store(new Int32Array(this.#keyDelay), 0, directive);
  }

  /** Sends a message to the running job. */
  sendToJob(message: ThreadData): void {
    this.#running?.job?.send(message);
  }

  /** Ends the snapshot, if any, at once. `done` is called when the job has stopped. */
  cancel(): void {
    const running = this.#running;
    if (running === undefined) return;
    running.lacksMemory = false;
    if (running.isCancelled) return;
    running.isCancelled = true;
    this.#end();
    running.job?.cancel();
  }

  /** Like `cancel`, but the job fails, so that its owner tries again. */
  cancelForMemory(): void {
    const running = this.#running;
    assert(running?.isCancelled === false, 'snapshot: only an active snapshot lacks memory');
    this.cancel();
    running.lacksMemory = true;
    this.#cancellations.set(running.purpose, this.cancellationsInARow(running.purpose) + 1);
  }

  /** Calls `run` as soon as no job is running, which may be immediately. */
  whenIdle(run: () => void): void {
    if (this.#running === undefined) run();
    else this.#whenIdle.push(run);
  }

  #begin({ progress, purpose }: Running): SnapshotMemory {
    const { keyspace, monotonicUs } = this.#host;
    const startUs = monotonicUs();
    keyspace.isKept = true;
    const memory = this.#copies.begin();
    this.latestBeginUs = monotonicUs() - startUs;
    this.begun++;
    this.#host.began(this.latestBeginUs);
    this.#host.pace.begin(progress, this.cancellationsInARow(purpose));
    return memory;
  }

  #complete({ purpose, startedMs }: Running): void {
    const { copiedBytes } = this;
    this.latest.set(purpose, { startedMs, endedMs: this.#host.keyspace.nowMs, copiedBytes });
    this.#end();
  }

  #end(): void {
    this.#host.pace.end();
    this.#copies.end();
    this.#host.keyspace.auxiliary.thaw();
    this.#host.keyspace.isKept = false;
  }
}

function outcomeOf(running: Running, result: Failure | undefined): SnapshotOutcome {
  if (running.lacksMemory) return { is: 'failed', why: lackOfMemory };
  if (running.isCancelled) return { is: 'cancelled' };
  if (result instanceof Failure) return { is: 'failed', why: result.message };
  return { is: 'done', reports: running.reports };
}

/** Returns the roots of each database: the references through which a job finds its keys. */
export function rootsOf({ databases }: Keyspace): DatabaseRoots[] {
  return databases.map(({ roots }) => roots);
}

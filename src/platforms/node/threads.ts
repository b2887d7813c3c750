/**
 * Implements `Threads` with workers, each of which runs one job at a time (`worker.ts`).
 *
 * (1) If a worker exits without reporting completion, its job fails. A cancelled job also fails,
 *     but only once its thread has exited.
 * (2) A worker that has completed its job and released the job's memory can wait for the next one,
 *     which then needs neither a new thread nor the compiler (docs/decisions/snapshots.md).
 */

import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import { assert } from '../../common/base/assert.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import type { JobOwner, RunningJob, ThreadData, Threads } from '../../common/platform/threads.ts';
import { attempt, failureOf } from './failures.ts';
import { startWorker } from './job-code.ts';
import { threadOptions } from './thread-options.ts';
import { clearTimeout, setTimeout } from './timers.ts';
import { closeGate } from './work-gate.ts';
import { isDirectoryDeleted, type KnownDirectory, knownDirectory } from './working-directory.ts';

export interface JobStart {
  readonly says: 'start';
  readonly module: string;
  readonly name: string;
  readonly isUrgent: boolean;
  readonly data: ThreadData;
  readonly directory: KnownDirectory;
}

export type ToWorker = JobStart | { readonly says: 'message'; readonly message: ThreadData };

export type FromWorker =
  | { readonly says: 'report'; readonly message: ThreadData }
  | { readonly says: 'done' | 'idle' }
  | { readonly says: 'failed'; readonly why: string };

/** The worker's `workerData`. */
export interface WorkerStart {
  /** Deno lets a worker poll only a port that was passed to it. */
  readonly inbox: MessagePort;
  /** The number of jobs that were posted to `inbox`. */
  readonly posted: Int32Array;
  /** See `work-gate.ts`. */
  readonly gate: Int32Array;
  readonly isReusable: boolean;
  readonly isMemoryLimited: boolean;
}

export interface ThreadOptions {
  /** Whether a running job keeps the process alive. */
  readonly keepsProcess: boolean;
  /** How long a worker waits for another job. Workers need `exposeGarbageCollector` for that. */
  readonly idleMs?: number;
}

export function nodeThreads({ idleMs, keepsProcess }: ThreadOptions): Threads {
  let idle: JobThread | undefined;
  let timer: NodeJS.Timeout | undefined;

  function takeIdle(): JobThread | undefined {
    const thread = idle;
    idle = undefined;
    clearTimeout(timer);
    return thread?.isStopped === false ? thread : undefined;
  }

  function keep(thread: JobThread): void {
    takeIdle()?.stop();
    idle = thread;
    timer = setTimeout(() => takeIdle()?.stop(), idleMs);
    timer.unref();
  }

  return {
    run({ isUrgent = false, module, name }, data, owner, done) {
      // A job is often urgent because memory is short, so its thread is not kept.
      const reuses = idleMs !== undefined && !isUrgent && !systemMemory.isLimited;
      // Memory may be too short for a second thread.
      if (!reuses) takeIdle()?.stop();
      const thread = reuses ? (takeIdle() ?? startThread(keep)) : startThread(undefined);
      if (thread instanceof Failure) return thread;
      const start: JobStart = {
        says: 'start',
        module,
        name,
        isUrgent,
        data,
        directory: knownDirectory(),
      };
      return thread.run(start, { owner, done, keepsProcess });
    },
  };
}

type OnIdle = ((thread: JobThread) => void) | undefined;

/** The system, a container limit or Node's permission model can prevent new threads. */
function startThread(onIdle: OnIdle): JobThread | Failure {
  if (isDirectoryDeleted()) return failure('ENOENT');
  const channel = new MessageChannel();
  const thread = attempt(() => new JobThread(channel, onIdle));
  if (!(thread instanceof Failure)) return thread;
  channel.port1.close();
  // Node reports a generic code and puts the system's code in the message.
  return thread.code === 'ERR_WORKER_INIT_FAILED' ? failureOf({ code: thread.message }) : thread;
}

interface Assignment {
  readonly owner: JobOwner;
  readonly done: Done<undefined>;
  readonly keepsProcess: boolean;
}

class JobThread {
  isStopped = false;
  readonly #worker: Worker;
  readonly #outbox: MessagePort;
  readonly #posted = new Int32Array(new SharedArrayBuffer(4));
  readonly #onIdle: OnIdle;
  #job: Assignment | undefined;

  constructor({ port1: outbox, port2: inbox }: MessageChannel, onIdle: OnIdle) {
    const workerData: WorkerStart = {
      inbox,
      posted: this.#posted,
      gate: new Int32Array(new SharedArrayBuffer(4)),
      isReusable: onIdle !== undefined,
      isMemoryLimited: systemMemory.isLimited,
    };
    this.#outbox = outbox;
    this.#onIdle = onIdle;
    this.#worker = startWorker({ ...threadOptions(), workerData, transferList: [inbox] });
    this.#worker.on('message', (message: FromWorker) => this.#received(message));
    this.#worker.on('error', (error: Error) => this.#finish(new Failure('EJOB', error.message)));
    this.#worker.on('exit', () => {
      const early = new Failure('EJOB', 'the thread exited before its job finished');
      closeGate(workerData.gate, () => this.#finish(this.isStopped ? failure('ECANCELED') : early));
    });
  }

  run(start: JobStart, job: Assignment): RunningJob {
    assert(this.#job === undefined, 'threads: a worker runs one job at a time');
    this.#job = job;
    if (job.keepsProcess) this.#worker.ref();
    else this.#worker.unref();
    this.#post(start);
    Atomics.add(this.#posted, 0, 1);
    Atomics.notify(this.#posted, 0);
    return {
      send: (message) => {
        if (this.#job === job) this.#post({ says: 'message', message });
      },
      cancel: () => {
        if (this.#job === job) this.stop();
      },
    };
  }

  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.#worker.terminate();
    this.#outbox.close();
  }

  #post(message: ToWorker): void {
    if (!this.isStopped) this.#outbox.postMessage(message);
  }

  #received(message: FromWorker): void {
    if (message.says === 'report') this.#job?.owner.reported(message.message);
    else if (message.says === 'failed') this.#finish(new Failure('EJOB', message.why));
    else if (message.says === 'done') this.#finish(undefined);
    else if (message.says === 'idle' && !this.isStopped) this.#onIdle?.(this);
  }

  #finish(result: Failure | undefined): void {
    const job = this.#job;
    this.#job = undefined;
    if (result === undefined && this.#onIdle !== undefined) this.#worker.unref();
    else this.stop();
    job?.done(result);
  }
}

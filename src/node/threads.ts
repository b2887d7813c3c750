/**
 * Implements `Threads` with one worker per job. The worker imports the job's module and runs the
 * job step by step until it is done (`worker.ts`).
 *
 * If a worker exits without reporting completion, its job fails. A cancelled job also fails, but
 * only once its thread has exited.
 */

import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import { systemMemory } from '../base/system-memory.ts';
import { type Done, Failure, failure } from '../platform/failure.ts';
import type { JobOwner, RunningJob, ThreadData, Threads } from '../platform/threads.ts';
import { attempt, failureOf } from './failures.ts';
import { startWorker } from './job-code.ts';
import { threadLimits } from './thread-limits.ts';

/** A message from the worker. */
export type FromWorker =
  | { readonly says: 'report'; readonly message: ThreadData }
  | { readonly says: 'done' }
  | { readonly says: 'failed'; readonly why: string };

/** The worker's `workerData`. */
export interface WorkerStart {
  readonly module: string;
  readonly name: string;
  readonly data: ThreadData;
  /** The job's message port. Deno lets a worker poll only a port that was passed to it. */
  readonly inbox: MessagePort;
  /** Whether the job runs at a low priority. */
  readonly stepsBack?: boolean;
  readonly isMemoryLimited: boolean;
}

export function nodeThreads(keepsProcess = true): Threads {
  return {
    run(kind, data, owner, done) {
      const { port1: outbox, port2: inbox } = new MessageChannel();
      const { isUrgent, module, name } = kind;
      const start: WorkerStart = {
        module,
        name,
        data,
        inbox,
        stepsBack: isUrgent !== true,
        isMemoryLimited: systemMemory.isLimited,
      };
      // The system, a container limit or Node's permission model can prevent new threads.
      const worker = attempt(() =>
        startWorker({ ...threadLimits(), workerData: start, transferList: [inbox] }),
      );
      if (worker instanceof Failure) {
        outbox.close();
        return namedAgain(worker);
      }
      const job = follow(worker, outbox, owner, done);
      // Must come after `follow`, because adding a message listener undoes `unref`.
      if (!keepsProcess) worker.unref();
      return job;
    },
  };
}

/**
 * Returns the failure with the system's error code. If a thread cannot be created, Node reports a
 * generic code and puts the system's code in the message.
 */
function namedAgain(failed: Failure): Failure {
  return failed.code === 'ERR_WORKER_INIT_FAILED' ? failureOf({ code: failed.message }) : failed;
}

function follow(
  worker: Worker,
  outbox: MessagePort,
  owner: JobOwner,
  done: Done<undefined>,
): RunningJob {
  let isRunning = true;
  let whyEnded = new Failure('EJOB', 'the thread exited before its job finished');

  function finish(result: Failure | undefined): void {
    if (!isRunning) return;
    isRunning = false;
    outbox.close();
    worker.terminate();
    done(result);
  }

  worker.on('message', (message: FromWorker) => {
    if (!isRunning) return;
    if (message.says === 'report') owner.reported(message.message);
    else if (message.says === 'failed') finish(new Failure('EJOB', message.why));
    else finish(undefined);
  });
  worker.on('error', (error) => finish(new Failure('EJOB', error.message)));
  worker.on('exit', () => finish(whyEnded));
  return {
    send: (message) => outbox.postMessage(message),
    cancel: () => {
      whyEnded = failure('ECANCELED');
      worker.terminate();
    },
  };
}

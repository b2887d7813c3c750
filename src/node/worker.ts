/**
 * The entry point of a worker thread. It imports the job's module and runs the job step by step.
 * Between steps it checks for messages from the job's owner (the code that started the job).
 */
import { fstat } from 'node:fs';
import {
  type MessagePort,
  parentPort,
  receiveMessageOnPort,
  workerData,
} from 'node:worker_threads';
import { systemMemory } from '../base/system-memory.ts';
import { type JobHost, type JobKind, stepUnits, type ThreadData } from '../platform/threads.ts';
import { nodeClock } from './clock.ts';
import { cpuYielder, lowerThreadPriority } from './cpu-yielder.ts';
import { nodeDisk } from './disk.ts';
import { heldFiles, noHeldFiles } from './held-files.ts';
import { importJob } from './job-code.ts';
import { installNativeCopy } from './native-copy.ts';
import type { FromWorker, WorkerStart } from './threads.ts';
import { setImmediate } from './timers.ts';
import { onWindows, processDirectory } from './working-directory.ts';

function post(what: FromWorker): void {
  parentPort?.postMessage(what);
}

const clock = new Int32Array(new SharedArrayBuffer(4));

/** A long wait for a locked file is acceptable, because it blocks only this thread. */
const heldMs = 10_000;

/** How often the event loop runs, for the callbacks of disk calls. */
const turnMs = 1;

const host: JobHost = {
  report: (message) => post({ says: 'report', message }),
  disk: nodeDisk(processDirectory, onWindows ? heldFiles(nodeClock(), heldMs) : noHeldFiles),
  pause: (us) => void Atomics.wait(clock, 0, 0, us / 1000),
};

async function work(start: WorkerStart): Promise<void> {
  // The main thread measures the memory. Here, it matters only that there is a limit.
  if (start.isMemoryLimited) systemMemory.use({ freeBytes: () => Number.MAX_VALUE, collect() {} });
  const kind = (await importJob(start.module))[start.name] as JobKind<ThreadData>;
  installNativeCopy();
  // The first asynchronous call starts the process's thread pool, which inherits the priority.
  fstat(0, () => {});
  if (start.stepsBack === true) lowerThreadPriority();
  const job = kind.begin(start.data, host);
  const way = kind.isUrgent === true ? undefined : cpuYielder(kind.isAwaited === true);
  let turnedMs = 0;
  do {
    const nowMs = performance.now();
    if (nowMs - turnedMs >= turnMs) {
      turnedMs = nowMs;
      await new Promise<void>((resolve) => setImmediate(resolve));
    }
    deliverAll(start.inbox, (message) => job.receive(message));
    const sleepUs = way?.sleepUs(nowMs) ?? 0;
    if (sleepUs > 0) host.pause(sleepUs);
  } while (!job.step(stepUnits));
  post({ says: 'done' });
}

function deliverAll(inbox: MessagePort, deliver: (message: ThreadData) => void): void {
  for (;;) {
    const found = receiveMessageOnPort(inbox);
    if (found === undefined) return;
    deliver(found.message as ThreadData);
  }
}

work(workerData as WorkerStart).catch((error: unknown) =>
  post({ says: 'failed', why: error instanceof Error ? error.message : String(error) }),
);

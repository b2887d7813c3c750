/**
 * The entry point of a worker thread. It imports each job's module and runs the job step by step.
 * Between steps it checks for messages from the job's owner (the code that started the job).
 */
import {
  type MessagePort,
  parentPort,
  receiveMessageOnPort,
  workerData,
} from 'node:worker_threads';
import { assert } from '../../common/base/assert.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import {
  type Job,
  type JobHost,
  type JobKind,
  stepUnits,
  type ThreadData,
} from '../../common/platform/threads.ts';
import { nodeClock } from './clock.ts';
import { type CpuYielder, cpuYielder } from './cpu-yielder.ts';
import { nodeDisk } from './disk.ts';
import { heldFiles, noHeldFiles } from './held-files.ts';
import { importJob } from './job-code.ts';
import {
  collectDeadBuffers,
  releaseJobMemory,
  type SharedBuffers,
  sharedBuffersIn,
} from './job-memory.ts';
import { installNativeCopy } from './native-copy.ts';
import type { FromWorker, JobStart, ToWorker, WorkerStart } from './threads.ts';
import { setImmediate } from './timers.ts';
import { behindGate } from './work-gate.ts';
import { directoryKnownAs, onWindows } from './working-directory.ts';

function post(what: FromWorker): void {
  parentPort?.postMessage(what);
}

const clock = new Int32Array(new SharedArrayBuffer(4));

/** A long wait for a locked file is acceptable, because it blocks only this thread. */
const heldMs = 10_000;

/** How often the event loop runs, for the callbacks of disk calls. */
const turnMs = 1;

/** Not every runtime can terminate a thread while it waits. */
const waitMs = 1000;

/** V8 would discard the compiled code together with the last objects that it was made for. */
let latestJob: Job;

const host: Omit<JobHost, 'disk'> = {
  report: (message) => post({ says: 'report', message }),
  pause: (us) => void Atomics.wait(clock, 0, 0, us / 1000),
};

async function work({
  gate,
  inbox,
  isMemoryLimited,
  isReusable,
  posted,
}: WorkerStart): Promise<void> {
  // The main thread measures the memory. Here, it matters only that there is a limit.
  if (isMemoryLimited) systemMemory.use({ freeBytes: () => Number.MAX_VALUE, collect() {} });
  installNativeCopy();
  for (let jobs = 0; ; jobs++) {
    while (Atomics.load(posted, 0) === jobs) {
      behindGate(gate, () => Atomics.wait(posted, 0, jobs, waitMs));
    }
    const buffers = await runNextJob(inbox, gate);
    post({ says: 'done' });
    if (!isReusable || !(await releaseJobMemory(latestJob, buffers))) return;
    post({ says: 'idle' });
  }
}

async function runNextJob(inbox: MessagePort, gate: Int32Array): Promise<SharedBuffers> {
  const { data, directory, isUrgent, module, name } = nextStart(inbox);
  const kind = (await importJob(module))[name] as JobKind<ThreadData>;
  const held = onWindows ? heldFiles(nodeClock(), heldMs) : noHeldFiles;
  const disk = nodeDisk(directoryKnownAs(directory), held);
  latestJob = behindGate(gate, () => kind.begin(data, { ...host, disk }));
  const yielder = isUrgent ? undefined : cpuYielder(kind.isAwaited === true);
  while (!behindGate(gate, () => runTurn(latestJob, inbox, yielder))) {
    collectDeadBuffers();
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
  return sharedBuffersIn(data);
}

/** Skips the messages that came too late for the previous job. */
function nextStart(inbox: MessagePort): JobStart {
  for (;;) {
    const next = receive(inbox);
    assert(next !== undefined, 'worker: a job is posted before it is counted');
    if (next.says === 'start') return next;
  }
}

/** Returns true if the job has finished. */
function runTurn(job: Job, inbox: MessagePort, yielder: CpuYielder | undefined): boolean {
  const startMs = performance.now();
  for (let nowMs = startMs; nowMs - startMs < turnMs; nowMs = performance.now()) {
    for (let next = receive(inbox); next?.says === 'message'; next = receive(inbox)) {
      job.receive(next.message);
    }
    const sleepUs = yielder?.sleepUs(nowMs) ?? 0;
    if (sleepUs > 0 && job.isHurried?.() !== true) host.pause(sleepUs);
    if (job.step(stepUnits)) return true;
  }
  return false;
}

function receive(inbox: MessagePort): ToWorker | undefined {
  return receiveMessageOnPort(inbox)?.message;
}

work(workerData as WorkerStart).catch((error: unknown) =>
  post({ says: 'failed', why: error instanceof Error ? error.message : String(error) }),
);

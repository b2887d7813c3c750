/**
 * Finds out whether the process that listened on a Unix socket is gone. Only a refused connection
 * or a missing file proves that. The kernel accepts connections for a paused process, and reports
 * EAGAIN once that process's backlog is full.
 */
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';
import { attemptVoid } from '../failures.ts';
import { threadOptions } from '../thread-options.ts';

const abandonedCodes = ['ECONNREFUSED', 'ENOENT'];
/** A thread can take more than 10 s to start on an overloaded host. A timeout counts as alive. */
const threadTimeoutMs = 60_000;
const verdicts = { none: 0, alive: 1, abandoned: 2 } as const;

export function isAbandoned(address: string, done: (isAbandoned: boolean) => void): void {
  const socket = connect(address, () => {
    socket.destroy();
    done(false);
  });
  socket.once('error', ({ code }: NodeJS.ErrnoException) => {
    done(abandonedCodes.includes(code ?? ''));
  });
}

const probeProgram = `
  import { connect } from 'node:net';
  import { workerData } from 'node:worker_threads';
  const { address, abandonedCodes, verdict, verdicts } = workerData;
  const report = (found) => {
    Atomics.store(verdict, 0, found);
    Atomics.notify(verdict, 0);
    socket.destroy();
  };
  const socket = connect(address, () => report(verdicts.alive));
  socket.once('error', ({ code }) => {
    report(abandonedCodes.includes(code) ? verdicts.abandoned : verdicts.alive);
  });`;

/** Node reports the result of `connect` only through the event loop, so another thread connects. */
export function isAbandonedNow(address: string): boolean {
  const verdict = new Int32Array(new SharedArrayBuffer(4));
  attemptVoid(() => {
    const url = new URL(`data:text/javascript,${encodeURIComponent(probeProgram)}`);
    const workerData = { address, abandonedCodes, verdict, verdicts };
    // Next.js takes the argument of `new Worker` for a file, and would trace the whole package.
    const worker: Worker = Reflect.construct(Worker, [url, { workerData, ...threadOptions() }]);
    worker.on('error', () => {}).unref();
    Atomics.wait(verdict, 0, verdicts.none, threadTimeoutMs);
  });
  return Atomics.load(verdict, 0) === verdicts.abandoned;
}

/**
 * Makes a background thread yield to command processing on machines with few CPUs.
 *
 * The thread keeps its normal priority, because a lower one would starve it on a busy host. With
 * two CPUs, when a local client wakes the server, Linux moves the server to the client's CPU. The
 * server and the client then share one CPU, while the background thread has the second CPU to
 * itself.
 *
 * When a CPU becomes idle, even briefly, the kernel gives it a task that is waiting for another
 * CPU. The background thread therefore sleeps briefly between steps while the rest of the process
 * is busy. This lets the server or the client move to the background thread's CPU. A fully loaded
 * server then keeps 90% of its throughput instead of 67%, but the background job takes twice as
 * long.
 *
 * Even a lightly loaded server can be queued behind the background thread until the scheduler's
 * next tick, which takes up to 4 ms. Less frequent sleeps limit that delay.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { Failure } from '../../common/platform/failure.ts';
import { attempt } from './failures.ts';

/** With more CPUs than this, the client, the server and the background thread each have a CPU. */
const cpusMax = 2;
/** The rest of the process is busy when it runs for more than this share of the time. */
const busyShare = 0.5;
/** The main thread is serving clients when it runs for more than this share of the time. */
const servingShare = 0.08;
const servingRunMs = 0.3;
const measuredMs = 50;
/** The requested length of a sleep. The actual sleep lasts about 70 µs. */
const shortUs = 20;

/** Cumulative CPU time in milliseconds. */
export interface CpuTimes {
  readonly process: number;
  readonly main: number;
  readonly thread: number;
}

export class CpuYielder {
  readonly #read: () => CpuTimes;
  #sinceMs: number;
  #since: CpuTimes;
  /** How long the thread may run without a sleep. */
  #runMs = servingRunMs;
  #sleptMs: number;

  constructor(nowMs: number, since: CpuTimes, read: () => CpuTimes) {
    this.#read = read;
    this.#sinceMs = nowMs;
    this.#sleptMs = nowMs;
    this.#since = since;
  }

  /** Returns how long to sleep before the step that starts at `nowMs`. */
  sleepUs(nowMs: number): number {
    if (nowMs - this.#sinceMs >= measuredMs) this.#measure(nowMs);
    if (nowMs - this.#sleptMs < this.#runMs) return 0;
    this.#sleptMs = nowMs;
    return shortUs;
  }

  #measure(nowMs: number): void {
    const elapsedMs = nowMs - this.#sinceMs;
    const times = this.#read();
    const others = times.process - this.#since.process - (times.thread - this.#since.thread);
    if (times.main - this.#since.main <= servingShare * elapsedMs) this.#runMs = Infinity;
    else this.#runMs = servingRunMs;
    if (others > busyShare * elapsedMs) this.#runMs = 0;
    this.#sinceMs = nowMs;
    this.#since = times;
  }
}

/**
 * Returns a throttle for the calling thread, or undefined if it needs none. `isAwaited` means that
 * the server is busy with the messages that this thread's job sends to it. Such a job is not
 * throttled.
 */
export function cpuYielder(isAwaited: boolean): CpuYielder | undefined {
  if (process.platform !== 'linux') return undefined;
  if (isAwaited || availableParallelism() > cpusMax) return undefined;
  const times = attempt(cpuTimes);
  if (times instanceof Failure) return undefined;
  return new CpuYielder(performance.now(), times, cpuTimes);
}

/** Throws if the kernel does not report per-thread CPU time, as in gVisor. */
function cpuTimes(): CpuTimes {
  const { system, user } = process.cpuUsage();
  const msOf = (task: string): number =>
    Number.parseInt(readFileSync(`/proc/${task}/schedstat`, 'latin1'), 10) / 1e6;
  return { process: (system + user) / 1000, main: msOf('self'), thread: msOf('thread-self') };
}

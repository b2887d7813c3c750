/**
 * Reads the CPU time of all threads of a process, precisely enough for a single command. Linux
 * updates the time of a running thread only once per scheduler tick, so the clock waits until every
 * thread sleeps. A reading therefore includes the background work that the command started.
 */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { parseCpuSeconds } from '../harness/process-stats.ts';

const waitMsMax = 2000;
const buffer = Buffer.alloc(64);

export class CpuClock {
  readonly #states: readonly number[];
  readonly #times: readonly number[];

  /** Covers the threads that exist now. */
  constructor(pid: number) {
    const ids = new Set([`${pid}`, ...readdirSync(`/proc/${pid}/task`)]);
    const threads = [...ids].map((id) => `/proc/${pid}/task/${id}`);
    this.#states = threads.map((thread) => openSync(`${thread}/stat`, 'r'));
    this.#times = threads.map((thread) => openSync(`${thread}/schedstat`, 'r'));
  }

  readUs(): number {
    const endMs = performance.now() + waitMsMax;
    for (const file of this.#states) {
      while (textOf(file).includes(') R ') && performance.now() < endMs);
    }
    return this.#times.reduce((sum, file) => sum + parseCpuSeconds(textOf(file)), 0) * 1e6;
  }

  mainThreadUs(): number {
    return parseCpuSeconds(textOf(this.#times[0])) * 1e6;
  }

  close(): void {
    for (const file of [...this.#states, ...this.#times]) closeSync(file);
  }
}

function textOf(file: number): string {
  return buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
}

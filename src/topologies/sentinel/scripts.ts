/**
 * The queue of the user's notification and client reconfiguration scripts, which Sentinel runs as
 * child processes. Up to `runningMax` scripts run concurrently.
 *
 *   scheduled ──▶ running ──▶ done
 *       ▲            │
 *       └────────────┘ exit code 1 or a signal: retry with exponential backoff
 *
 * The server calls `ended` when a process exits. A script that runs for too long is killed.
 */
import type { State } from './state.ts';

const queueMax = 256;
const runningMax = 16;
const triesMax = 10;
/** The signal that Redis reports for a script that could not be started. */
const notStartedSignal = 99;

export interface ScriptJob {
  readonly id: number;
  readonly args: readonly string[];
  tries: number;
  /** The start time if the script is running, otherwise the earliest time at which it may start. */
  atMs: number;
  isRunning: boolean;
  pid: number;
}

/**
 * How a script ended. `signal` is 0 for a normal exit. The whole value is undefined if the script
 * could not be started.
 */
export type ScriptEnd = { readonly code: number; readonly signal: number } | undefined;

export class Scripts {
  readonly #state: State;
  #jobs: ScriptJob[] = [];
  #lastId = 0;

  constructor(state: State) {
    this.#state = state;
  }

  get jobs(): readonly ScriptJob[] {
    return this.#jobs;
  }

  get runningCount(): number {
    return this.#jobs.filter(({ isRunning }) => isRunning).length;
  }

  add(args: readonly string[]): void {
    const id = ++this.#lastId;
    this.#jobs.push({ id, args, tries: 0, atMs: 0, isRunning: false, pid: 0 });
    if (this.#jobs.length <= queueMax) return;
    const oldest = this.#jobs.findIndex(({ isRunning }) => !isRunning);
    if (oldest >= 0) this.#jobs.splice(oldest, 1);
  }

  tick(): void {
    const { nowMs, periods } = this.#state;
    let running = this.runningCount;
    for (const job of this.#jobs) {
      if (job.isRunning) {
        if (nowMs - job.atMs <= periods.scriptRuntimeMaxMs) continue;
        this.#state.emitEvent('warning', '-script-timeout', undefined, `${job.args[0]} ${job.pid}`);
        this.#state.act({ do: 'kill', id: job.id });
      } else if (running < runningMax && job.atMs <= nowMs) {
        running++;
        job.isRunning = true;
        job.atMs = nowMs;
        job.tries++;
        this.#state.act({ do: 'run', id: job.id, args: job.args });
      }
    }
  }

  started(id: number, pid: number): void {
    const job = this.#jobs.find((each) => each.id === id);
    if (job === undefined) return;
    job.pid = pid;
    this.#state.emitEvent('debug', '+script-child', undefined, String(pid));
  }

  ended(id: number, end: ScriptEnd): void {
    const job = this.#jobs.find((each) => each.id === id);
    if (job === undefined) return;
    const { nowMs, periods } = this.#state;
    const { code, signal } = end ?? { code: 0, signal: notStartedSignal };
    if (end !== undefined) {
      this.#state.emitEvent('debug', '-script-child', undefined, `${job.pid} ${code} ${signal}`);
    }
    job.isRunning = false;
    job.pid = 0;
    if ((signal !== 0 || code === 1) && job.tries < triesMax) {
      job.atMs = nowMs + periods.scriptRetryDelayMs * 2 ** (job.tries - 1);
      return;
    }
    if (signal !== 0 || code !== 0) {
      const text = `${job.args[0]} ${signal} ${code}`;
      this.#state.emitEvent('warning', '-script-error', undefined, text);
    }
    this.#jobs = this.#jobs.filter((each) => each !== job);
  }
}

/**
 * Runs one server's callbacks on the browser's event loop.
 *
 * (1) `soon` callbacks run in order, in a promise job, so a request and its reply need no task.
 * (2) After `turnMsMax` without a return to the browser, the remaining callbacks wait for the next
 *     task. The page can therefore draw and handle input during a long load or a loop of calls.
 * (3) After `stop`, no callback runs and no timer refers to the server.
 */
import { type Clock, delayMsMax } from '../../common/platform/clock.ts';
import { nextTask } from './tasks.ts';

const turnMsMax = 12;

export class EventLoop implements Clock {
  /** If this is set, the wall clock stands at that time. Timers still run. */
  fixedMs: number | undefined;
  readonly #failed: (error: unknown) => void;
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  #calls: (() => void)[] = [];
  #isDue = false;
  /** When callbacks first ran since the browser last had control. */
  #turnStartMs: number | undefined;
  #isStopped = false;

  /** `failed` receives an exception of a callback. */
  constructor(failed: (error: unknown) => void, fixedMs?: number) {
    this.#failed = failed;
    this.fixedMs = fixedMs;
  }

  readonly nowMs = (): number => this.fixedMs ?? Date.now();
  readonly monotonicUs = (): number => Math.floor(performance.now() * 1000);
  readonly utcOffsetMs = (atMs: number): number => -new Date(atMs).getTimezoneOffset() * 60_000;

  readonly after: Clock['after'] = (delayMs, run) => {
    if (this.#isStopped) return { cancel() {} };
    const fire = (): void => {
      this.#timers.delete(timer);
      this.#run(run);
    };
    // Browsers round the delay down.
    const timer = setTimeout(fire, Math.min(Math.ceil(delayMs), delayMsMax));
    this.#timers.add(timer);
    return {
      cancel: () => {
        clearTimeout(timer);
        this.#timers.delete(timer);
      },
    };
  };

  readonly soon = (run: () => void): void => {
    if (this.#isStopped) return;
    this.#calls.push(run);
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(this.#drain);
  };

  stop(): void {
    this.#isStopped = true;
    this.#calls = [];
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }

  readonly #drain = (): void => {
    if (this.#turnStartMs === undefined) {
      this.#turnStartMs = performance.now();
      nextTask(() => (this.#turnStartMs = undefined));
    }
    while (this.#calls.length > 0) {
      if (performance.now() - this.#turnStartMs > turnMsMax) {
        nextTask(this.#drain);
        return;
      }
      for (const run of this.#calls.splice(0)) this.#run(run);
    }
    this.#isDue = false;
  };

  #run(run: () => void): void {
    if (this.#isStopped) return;
    try {
      run();
    } catch (error) {
      this.#failed(error);
    }
  }
}

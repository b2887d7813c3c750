/**
 * Replaces `src/platforms/node/timers.ts` in a browser (`scripts/bundle/browser.ts`). Timers have
 * the methods of Node's, although no timer keeps a page alive.
 */
import { nextTask, yieldToBrowser } from '../tasks.ts';

interface Timer {
  readonly id: ReturnType<typeof globalThis.setTimeout>;
  ref(): Timer;
  unref(): Timer;
}

export function setTimeout(run: () => void, delayMs: number): Timer {
  const id = globalThis.setTimeout(run, delayMs);
  const timer = { id, ref: (): Timer => timer, unref: (): Timer => timer };
  return timer;
}

export function clearTimeout(timer: Timer | undefined): void {
  globalThis.clearTimeout(timer?.id);
}

/** These two use no timer, so a test's fake timers cannot hold them back. */
export function setImmediate(run: () => void): void {
  nextTask(run);
}

export function queueMicrotask(run: () => void): void {
  void Promise.resolve().then(run);
}

export function afterPromiseJobs(): Promise<void> {
  return yieldToBrowser();
}

export function monotonicMs(): number {
  return performance.now();
}

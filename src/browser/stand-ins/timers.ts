/**
 * Replaces `src/node/timers.ts` in a browser (`scripts/bundle/browser.ts`). Timers have the methods
 * of Node's, although no timer keeps a page alive.
 */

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

export function setImmediate(run: () => void): Timer {
  return setTimeout(run, 0);
}

export function monotonicMs(): number {
  return performance.now();
}

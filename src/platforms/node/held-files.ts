/**
 * Retries file operations on Windows, where a file cannot be replaced, removed or opened while
 * another program has locked it. Virus scanners, indexers and backup tools briefly lock every file
 * that changes.
 */
import type { Clock } from '../../common/platform/clock.ts';
import { type Done, Failure } from '../../common/platform/failure.ts';

const pauseMs = 10;
const timeoutMs = 10_000;
/**
 * The timeout for synchronous retries, which block the server. Blocking is better than a failed
 * save, after which the server would refuse writes.
 */
const syncTimeoutMs = 3000;

export interface HeldFiles {
  readonly opening: Retries;
  /** Retries for removing a file, or for replacing it by a rename. */
  readonly replacing: Retries;
}

export interface Retries {
  /** Repeats `call` while the file is locked, up to a timeout. `done` receives the last result. */
  retry<Result>(call: (done: Done<Result>) => void, done: Done<Result>): void;
  retryNow<Result>(call: () => Result | Failure): Result | Failure;
}

const once: Retries = {
  retry: (call, done) => call(done),
  retryNow: (call) => call(),
};

export const noHeldFiles: HeldFiles = { opening: once, replacing: once };

/** `nowMs` is not the current time, but the timeout for synchronous calls (`retryNow`). */
export function heldFiles(clock: Clock, nowMs = syncTimeoutMs): HeldFiles {
  return {
    opening: retries(clock, nowMs, ['EBUSY']),
    // On Windows, EACCES and EPERM can be either temporary or permanent.
    replacing: retries(clock, nowMs, ['EBUSY', 'EACCES', 'EPERM']),
  };
}

function retries(clock: Clock, syncTimeoutMs: number, codes: readonly string[]): Retries {
  const isHeld = (result: unknown): boolean =>
    result instanceof Failure && codes.includes(result.code);
  const atMs = (): number => clock.monotonicUs() / 1000;
  return {
    retry(call, done) {
      const endMs = atMs() + timeoutMs;
      const begin = (): void =>
        call((result) => {
          if (isHeld(result) && atMs() < endMs) clock.after(pauseMs, begin);
          else done(result);
        });
      begin();
    },
    retryNow(call) {
      const endMs = atMs() + syncTimeoutMs;
      for (;;) {
        const result = call();
        if (!isHeld(result) || atMs() >= endMs) return result;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
      }
    },
  };
}

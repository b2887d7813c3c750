/**
 * Connects the queue of the in-process transport to Node's event loop. An application that works
 * between its commands must not starve its own timers, so the queue runs for a slice of time and
 * then waits for the event loop.
 *
 * (1) A test may start commands, wait for `setImmediate` or `setTimeout(0)`, and expect them to
 *     have finished. The queue therefore gets a new slice before either of these fires.
 * (2) Under fake timers there is no slice. They cannot starve, and the replies that a test sees
 *     after it has advanced them must not depend on the machine's speed.
 */
import { RunQueue } from '../in-process/run-queue.ts';
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from './timers.ts';

/** Long enough for the commands of (1), even while their code is cold. */
const sliceMs = 50;

/** The slice does not end while `mustContinue` returns true. */
export function slicedQueue(mustContinue: () => boolean): RunQueue {
  let endMs = 0;
  const renew = (): void => {
    endMs = monotonicMs() + sliceMs;
    queue.resume();
  };
  const nextIteration = (run: () => void): void => {
    endMs = monotonicMs() + sliceMs;
    const timer = setTimeout(renew, 1);
    setImmediate(() => {
      clearTimeout(timer);
      run();
    });
  };
  const queue = new RunQueue(nextIteration, () => monotonicMs() >= endMs && !mustContinue());
  return queue;
}

/** See (2). Recognizes Sinon's fake timers, which Jest and Vitest use. */
export function hasFakeTimers(scope: object): boolean {
  return Reflect.get(scope, 'setTimeout')?.clock !== undefined;
}

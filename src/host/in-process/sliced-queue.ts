/**
 * Connects the queue of the in-process transport to Node's event loop. A worker that computes
 * between its commands must not starve its own timers, so the queue runs for a slice of time and
 * then waits for the event loop.
 *
 * (1) A test may start a command, wait for `process.nextTick` or a few promise jobs, and expect the
 *     reply. Runners also run many tests in one iteration of the loop, so elapsed time says little.
 *     A slice therefore ends only before a request for a job, in a loop of them, and while a timer
 *     is pending. Jest and Vitest have timers of their own, so each test there gets a new slice.
 * (2) A test may also wait for `setImmediate` or `setTimeout(0)`. The queue gets a new slice before
 *     either of these fires.
 * (3) Under fake timers there is no slice. They cannot starve, and the replies that a test sees
 *     after it has advanced them must not depend on the machine's speed.
 */

import {
  clearTimeout,
  isNative,
  monotonicMs,
  setImmediate,
  setTimeout,
} from '../../platforms/node/timers.ts';
import { RunQueue } from './run-queue.ts';

const sliceMs = 45;
/** The clock is read before a command's first round, and not between its rounds. */
const roundsPerCheck = 4;
/** A step is the time from one request for a job to the next. This much of it does not count. */
const freeStepMs = 1;
/** The most that one step counts, unless the previous slice was used up. */
const stepMsMax = sliceMs / 3;

/** `scope` returns the test's global object. `isBetweenJobs` is asked before each request. */
export function slicedQueue(scope: () => object, isBetweenJobs: () => boolean): RunQueue {
  let usedMs = 0;
  let checkedMs = 0;
  let wasUsedUp = false;
  let test: unknown;
  const beginSlice = (): void => {
    wasUsedUp = usedMs >= sliceMs;
    usedMs = 0;
    checkedMs = monotonicMs();
  };
  const count = (stepMs: number): void => {
    const current = currentTest(scope());
    if (current !== test || hasFakeTimers(scope())) {
      test = current;
      usedMs = 0;
      wasUsedUp = false;
    } else usedMs += wasUsedUp ? stepMs : Math.min(stepMs, stepMsMax);
  };
  const isTimeUp = (round: number): boolean => {
    if (round % roundsPerCheck !== 0 || !isBetweenJobs()) return false;
    const nowMs = monotonicMs();
    if (nowMs - checkedMs > freeStepMs) count(nowMs - checkedMs - freeStepMs);
    checkedMs = nowMs;
    if (usedMs >= sliceMs && !process.getActiveResourcesInfo?.().includes('Timeout')) usedMs = 0;
    return usedMs >= sliceMs;
  };
  const renew = (): void => {
    beginSlice();
    queue.resume();
  };
  const nextIteration = (run: () => void): void => {
    beginSlice();
    const timer = setTimeout(renew, 1).unref();
    setImmediate(() => {
      clearTimeout(timer);
      run();
    });
  };
  const queue = new RunQueue(nextIteration, isTimeUp);
  return queue;
}

/** Returns the name of the running test under Jest or Vitest. */
function currentTest(scope: object): unknown {
  const expect = Reflect.get(scope, 'expect') ?? Reflect.get(scope, Symbol.for('expect-global'));
  // A client can outlive its test file. Jest has then replaced the method by a getter that warns.
  const getState = Object.getOwnPropertyDescriptor(expect ?? {}, 'getState')?.value;
  return getState?.()?.currentTestName;
}

/** Recognizes a fake `Date`, and the fake `setTimeout` of Sinon, Jest and Vitest. */
function hasFakeTimers(scope: object): boolean {
  const timer = Reflect.get(scope, 'setTimeout');
  const now: unknown = Reflect.get(scope, 'Date')?.now;
  const isDateFake = typeof now === 'function' && !isNative(now as () => number);
  return isDateFake || timer?.clock !== undefined || timer?.mock !== undefined;
}

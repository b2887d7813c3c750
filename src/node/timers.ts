/**
 * Node's clocks and timers, captured when this module loads. Fake timers that a test installs later
 * (Vitest, Jest, Sinon) therefore do not affect the server.
 *
 * (1) `Date` may already be fake, as with Jest's `fakeTimers.enableGlobally`, which applies before
 *     any module loads. In that case the real `Date` is taken from a new VM context.
 */
import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import { runInNewContext } from 'node:vm';

// These are copied to constants, because bundled code would look up an import on every call.
export const setTimeout = timers.setTimeout;
export const clearTimeout = timers.clearTimeout;
export const setInterval = timers.setInterval;
export const clearInterval = timers.clearInterval;
export const setImmediate = timers.setImmediate;

/** The system's `Date`; see (1). */
export const SystemDate: DateConstructor = isNative(Date.now) ? Date : runInNewContext('Date');
export const dateNow = SystemDate.now;

const { now } = performance;

/** Returns the monotonic time in milliseconds. */
export function monotonicMs(): number {
  return now.call(performance);
}

/** Returns true if the function is built into the engine. */
function isNative(f: () => number): boolean {
  return Function.prototype.toString.call(f).includes('[native code]');
}

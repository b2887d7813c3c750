/**
 * Node's clocks and timers, captured when this module loads. Fake timers that a test installs later
 * (Vitest, Jest, Sinon) therefore do not affect the server.
 *
 * (1) `Date` may already be fake, as with Jest's `fakeTimers.enableGlobally`, which applies before
 *     any module loads. In that case the real `Date` is taken from a new VM context.
 * (2) The timers may already be replaced too, because a server's code is loaded on first use. Sinon
 *     keeps the originals. `node:test` does not, so others are made from parts that it leaves
 *     alone.
 */
import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import { scheduler } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { delayMsMax, type Timer } from '../../common/platform/clock.ts';

/** `node:test` installs bound methods of its class. */
const real = /^bound #/.test(
  timers.setTimeout.name + timers.setImmediate.name + timers.setInterval.name,
)
  ? unmocked()
  : timers;

// These are copied to constants, because bundled code would look up an import on every call.
export const setTimeout = original(real.setTimeout, '_setTimeout');
export const clearTimeout = original(real.clearTimeout, '_clearTimeout');
export const setInterval = original(real.setInterval, '_setInterval');
export const clearInterval = original(real.clearInterval, '_clearInterval');
export const setImmediate = original(real.setImmediate, '_setImmediate');
export const nextTick = original(process.nextTick, '_nextTick');

/** Jest replaces the global function. An exception becomes an unhandled rejection. */
export function queueMicrotask(run: () => void): void {
  void Promise.resolve().then(run);
}

/** Like `setImmediate`, which Next.js replaces with one that does not wait for the event loop. */
export const nextIteration: (run: () => void) => void =
  setImmediate.name === 'setImmediate' || !scheduler?.yield ? setImmediate : afterYield;

function afterYield(run: () => void): void {
  void scheduler.yield().then(run);
}

/** Resolves when no other promise job is left, and before any timer or I/O. */
export async function afterPromiseJobs(): Promise<void> {
  // Outside a promise job, the tick would come first.
  await undefined;
  await new Promise((resolve) => {
    nextTick(resolve);
    // `nextTick` may have been a mock when this module was loaded.
    setImmediate(resolve);
  });
}

/** Starts a timer that does not keep the process alive. */
export function backgroundTimer(delayMs: number, run: () => void): Timer {
  const timer = setTimeout(run, Math.min(delayMs, delayMsMax)).unref();
  return { cancel: () => clearTimeout(timer) };
}

/** The system's `Date`; see (1). */
export const SystemDate: DateConstructor = isNative(Date.now) ? Date : runInNewContext('Date');
export const dateNow = SystemDate.now;

const { now } = performance;

/** Returns the monotonic time in milliseconds. */
export function monotonicMs(): number {
  return now.call(performance);
}

const hrtime = original(process.hrtime, '_hrtime');
const [originSeconds] = hrtime();

/**
 * Returns the monotonic time in whole microseconds, from another origin than `monotonicMs`. It is
 * read for every command.
 */
export function monotonicUs(): number {
  const time = hrtime();
  return (time[0] - originSeconds) * 1_000_000 + ((time[1] / 1000) | 0);
}

/** Returns true if a `now` function is built into the engine. */
export function isNative(f: () => number): boolean {
  // A bound function has the same source text.
  return f.name === 'now' && Function.prototype.toString.call(f).includes('[native code]');
}

/** Sinon's fake timers, which Vitest uses, may be installed already. They keep the originals. */
function original<Found extends object>(found: Found, keptAs: string): Found {
  return (found as { clock?: Record<string, Found> }).clock?.[keptAs] ?? found;
}

/** See (2). The idle timer of a socket is a real one, and leads to the class of all timers. */
function unmocked(): typeof timers {
  const socket = new (process.getBuiltinModule('node:net').Socket)().setTimeout(delayMsMax);
  const values = Object.getOwnPropertySymbols(socket).map((key) => Reflect.get(socket, key));
  const Timeout = values.find((value) => value?.constructor?.name === 'Timeout').constructor;
  socket.setTimeout(0);
  const starter =
    (repeats: boolean) =>
    (run: () => void, delayMs: number, ...args: unknown[]) =>
      new Timeout(run, delayMs, args, repeats, true).refresh();
  const clear = (timer?: NodeJS.Timeout): void => void timer?.close();
  return {
    setTimeout: starter(false),
    setInterval: starter(true),
    clearTimeout: clear,
    clearInterval: clear,
    setImmediate: (run: (...args: unknown[]) => void, ...args: unknown[]) =>
      afterYield(() => run(...args)),
  } as unknown as typeof timers;
}

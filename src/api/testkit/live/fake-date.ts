/**
 * Reads a `Date.now` that a test has replaced, without disturbing the test. A mock may count its
 * calls or return a scripted sequence, and those values are meant for the application.
 */
import { dateNow } from '../../../platforms/node/timers.ts';

interface Replacement {
  (): unknown;
  /** Jest's and Vitest's mocks. The function that it returns can be called without a trace. */
  readonly getMockImplementation?: () => Replacement | undefined;
  /** Sinon's stubs: the results of `onCall`. */
  readonly behaviors?: readonly unknown[];
}

/** Source text that moves on with each call, as in `() => times.shift()` or `() => (ms += 10)`. */
const stepping = /\+\+|--|[+-]=|\.(?:shift|pop|next)\(/;
/** Comments, and the counters that Istanbul inserts to measure coverage. */
const inert = /\/\/.*|\/\*[\s\S]*?\*\/|\bcov_\w+(?:\(\))?\.\w(?:\[\d+\])+\+\+/g;
const verdicts = new WeakMap<Replacement, boolean>();

/** If `date.now` is scripted or returns no time, returns the time of the clock beneath it. */
export function readFakeDate(date: DateConstructor): number {
  const outer = date.now as Replacement | undefined;
  const now = outer?.getMockImplementation ? outer.getMockImplementation() : outer;
  const ms = now === undefined || isScripted(now) ? Number.NaN : Number(now.call(date));
  if (ms >= 0 && ms <= Number.MAX_SAFE_INTEGER) return Math.floor(ms);
  const beneathMs = (date as { clock?: { now?: unknown } }).clock?.now;
  return typeof beneathMs === 'number' && beneathMs >= 0 ? Math.floor(beneathMs) : dateNow();
}

function isScripted(now: Replacement): boolean {
  if (!verdicts.has(now)) {
    verdicts.set(now, stepping.test(Function.prototype.toString.call(now).replace(inert, '')));
  }
  return verdicts.get(now) === true || (now.behaviors?.length ?? 0) > 0;
}

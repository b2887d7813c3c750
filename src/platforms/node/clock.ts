/** Implements `Clock` with Node's timers and the system's wall and monotonic clocks. */
import { type Clock, delayMsMax } from '../../common/platform/clock.ts';
import { clearTimeout, dateNow, monotonicUs, SystemDate, setTimeout } from './timers.ts';
import { Turn } from './turn.ts';

/**
 * The `turn` object runs the `soon` callbacks at the end of each event loop iteration. The
 * platform's `Network` uses the same object. If `keepsProcess` is true, timers keep the process
 * alive.
 */
export function nodeClock(turn = new Turn(), keepsProcess = true): Clock {
  return {
    nowMs: dateNow,
    monotonicUs,
    utcOffsetMs: (atMs) => -new SystemDate(atMs).getTimezoneOffset() * 60_000,
    after(delayMs, run) {
      // Node's timers can fire up to 1 ms early, and fire at once if the delay exceeds
      // `delayMsMax`.
      const timer = setTimeout(run, Math.min(delayMs + 1, delayMsMax));
      if (!keepsProcess) timer.unref();
      return { cancel: () => clearTimeout(timer) };
    },
    soon: (run) => turn.soon(run),
  };
}

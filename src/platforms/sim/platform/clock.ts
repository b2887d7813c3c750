/** The simulated `Clock`: virtual time plus the machine's clock skew. */
import { assert } from '../../../common/base/assert.ts';
import { type Clock, delayMsMax } from '../../../common/platform/clock.ts';
import type { SimProcess } from '../machine.ts';

/**
 * The minimum delay of a timer. Without it, a loop of zero-delay timers would keep virtual time
 * from advancing.
 */
const delayUsMin = 1;

export function simClock(simProcess: SimProcess): Clock {
  const { machine } = simProcess;
  const { world } = machine;
  return {
    nowMs: () => world.wallMs + Math.floor(simProcess.blockedUs / 1000) + machine.clockSkewMs,
    monotonicUs: () => Math.floor(world.nowUs + simProcess.blockedUs),
    utcOffsetMs: () => 0,
    after(delayMs, run) {
      assert(
        delayMs >= 0 && delayMs <= delayMsMax,
        'clock: a delay is in the range 0 … delayMsMax',
      );
      // An event that came due during a pause has left the queue, but can still be cancelled.
      let isCancelled = false;
      const event = simProcess.after(Math.max(delayUsMin, Math.ceil(delayMs * 1000)), () => {
        if (isCancelled) return;
        world.note(machine.name, 'timer', delayMs);
        run();
      });
      return {
        cancel: () => {
          isCancelled = true;
          event.run = undefined;
        },
      };
    },
    soon(run) {
      // Runs after the events that are already due, as in an event loop.
      simProcess.after(world.turnUs, run);
    },
  };
}

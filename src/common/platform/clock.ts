/**
 * The interface for time and timers. An event is one call from the platform into the server, for
 * example when bytes arrive or a timer fires.
 *
 * (1) `nowMs` is the wall clock and can jump; `monotonicUs` never goes back. In the simulator,
 *     neither advances during an event.
 * (2) Timers run in the order of their due times. Timers with the same due time run in the order in
 *     which they were started.
 * (3) Callbacks passed to `soon` run once, in order, after the current event and before the
 *     platform waits for the next event. If such a callback calls `soon`, the new callback runs in
 *     the next round of `soon` callbacks.
 * (4) A callback never runs synchronously inside the call that scheduled it.
 */
export interface Clock {
  /** Wall clock: whole milliseconds since 1970. */
  nowMs(): number;

  /** Whole microseconds since an arbitrary point in time. */
  monotonicUs(): number;

  /** Returns the offset of local time from UTC at the given time. */
  utcOffsetMs(atMs: number): number;

  /** Calls `run` once, after at least `delayMs`. Requires 0 <= delayMs <= `delayMsMax`. */
  after(delayMs: number, run: () => void): Timer;

  soon(run: () => void): void;
}

export interface Timer {
  /** Prevents the timer from running. Does nothing if it has already run or been cancelled. */
  cancel(): void;
}

/** The largest 31-bit number of milliseconds, just under 25 days. */
export const delayMsMax = 0x7fff_ffff;

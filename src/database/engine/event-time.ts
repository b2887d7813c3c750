/**
 * The time that commands see, which is frozen while a command runs. The wall clock is read at the
 * start of an event, such as the arrival of input or a timer firing. As the event's commands run,
 * the elapsed time is measured with the monotonic clock and added to that reading. Later events in
 * the same event loop iteration can reuse the reading (`continueTurn`).
 */
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import type { Stopwatch } from './stats/stopwatch.ts';

export class EventTime {
  /** True if the platform's wall clock stands still, so that no elapsed time may be added to it. */
  isStopped = false;
  readonly #keyspace: Keyspace;
  readonly #stopwatch: Stopwatch;
  readonly #monotonicUs: () => number;
  /** Unix microseconds at which the running script began. */
  #scriptUs = 0;
  #scriptHeldUntilUs = Infinity;
  #readMs = 0;
  #readUs = 0;
  /** The last result of `wallUs`. */
  #lastWallUs = 0;

  constructor(keyspace: Keyspace, stopwatch: Stopwatch, monotonicUs: () => number) {
    this.#keyspace = keyspace;
    this.#stopwatch = stopwatch;
    this.#monotonicUs = monotonicUs;
  }

  /** Sets the wall-clock and monotonic times at the start of an event. */
  is(nowMs: number, us: number): void {
    this.#readMs = nowMs;
    this.#readUs = us;
    this.#stopwatch.startAt(us);
    this.#keyspace.setTime(nowMs);
  }

  /** Starts another event in the same event loop iteration, without reading the wall clock. */
  continueTurn(us: number): void {
    this.#stopwatch.startAt(us);
    this.pass(us);
  }

  /** Advances the keyspace time for the next command if a millisecond or more has passed. */
  pass(us: number): void {
    const passedUs = us - this.#readUs;
    if (passedUs >= 1000 && !this.isStopped) {
      this.#keyspace.setTime(this.#readMs + Math.floor(passedUs / 1000));
    }
  }

  /**
   * Freezes the result of TIME for a script until the monotonic time `untilUs`, at which the script
   * counts as busy. After `untilUs`, TIME advances again, so that a script that polls TIME in a
   * loop can finish.
   */
  holdForScript(wallUs: number, untilUs: number): void {
    this.#scriptUs = wallUs;
    this.#scriptHeldUntilUs = untilUs;
  }

  /** Returns the result of TIME for the running script. */
  scriptUs(): number {
    const us = this.#monotonicUs();
    return us < this.#scriptHeldUntilUs ? this.#scriptUs : this.wallUs(us);
  }

  /**
   * Returns the Unix time in microseconds at the monotonic time `atUs`, as TIME reports it: the
   * last wall-clock reading plus the time elapsed since.
   */
  wallUs(atUs: number = this.#monotonicUs()): number {
    const us = this.#readMs * 1000 + atUs - this.#readUs;
    // Two events can fall in the same millisecond; do not let the time go backwards.
    const isBehind = us < this.#lastWallUs && us > this.#lastWallUs - 1000;
    if (!isBehind) this.#lastWallUs = us;
    return this.#lastWallUs;
  }
}

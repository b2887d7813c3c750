/**
 * Runs the work at the end of a turn, which is one iteration of the event loop. `Clock.soon` and
 * the network share one `Turn` object.
 *
 *     events ──▶ input from I/O threads ──▶ `soon` callbacks ──▶ output to I/O threads
 *
 * (1) `soon` callbacks run in order, after all ready events. A callback that is added by another
 *     `soon` callback waits for the next turn.
 * (2) If one callback throws, the others still run.
 * (3) Each callback is a plain `setImmediate` if neither I/O threads nor direct sockets (socket I/O
 *     by direct system calls) are in use.
 */
import { setImmediate } from './timers.ts';

type Call = () => void;

/** The network's hooks for exchanging data with other threads. They are called in each turn. */
export interface Exchange {
  /** Signals that this thread is running and needs no wake-up. */
  awake(): void;
  receive(): void;
  /** Sends pending output. Returns true if another turn is needed. */
  send(): boolean;
}

const nothing: Call = () => {};

export class Turn {
  /** Undefined if there are no other threads. */
  exchange: Exchange | undefined;
  /**
   * If true, `soon` puts its callbacks in a queue even if there is no `exchange`. Must be true to
   * use `runNow`.
   */
  queuesCalls = false;
  #waiting: Call[] = [];
  #count = 0;
  /**
   * The previous turn's array, which the next turn reuses. It is never truncated, because setting
   * an array's length takes 100 ns.
   */
  #spare: Call[] = [];
  #isDue = false;

  soon(run: Call): void {
    if (this.exchange === undefined && !this.queuesCalls) {
      setImmediate(run);
      return;
    }
    this.#waiting[this.#count++] = run;
    if (!this.#isDue) this.endsSoon();
  }

  /** Schedules the end-of-turn work, unless it is already scheduled. */
  endsSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.exchange?.awake();
    setImmediate(this.#end);
  }

  /**
   * Calls `events`, then runs the end-of-turn work at once, unless that work was already scheduled.
   * Returns true if no end-of-turn work remains scheduled.
   */
  runNow(events: Call): boolean {
    if (this.#isDue) {
      events();
      return false;
    }
    this.#isDue = true;
    this.exchange?.awake();
    try {
      events();
    } finally {
      this.#end();
    }
    return !this.#isDue;
  }

  readonly #end = (): void => {
    const { exchange } = this;
    exchange?.receive();
    const calls = this.#waiting;
    const count = this.#count;
    this.#waiting = this.#spare;
    this.#spare = calls;
    this.#count = 0;
    let i = 0;
    try {
      while (i < count) {
        const run = calls[i];
        calls[i++] = nothing;
        run();
      }
    } finally {
      for (; i < count; i++) setImmediate(calls[i]);
      const isMore = exchange?.send() === true;
      this.#isDue = false;
      if (isMore || this.#count > 0) this.endsSoon();
    }
  };
}

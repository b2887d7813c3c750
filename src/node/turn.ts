/**
 * The work at the end of an event loop turn, shared by `Clock.soon` and the network.
 *
 *     events ──▶ input from I/O threads ──▶ `soon` callbacks ──▶ output to I/O threads
 *
 * (1) `soon` callbacks run in order, after all ready events. Callbacks that are added while they
 *     run wait for the next turn.
 * (2) If one callback throws, the others still run.
 * (3) Without I/O threads and direct sockets, each callback is a plain `setImmediate`.
 */
import { setImmediate } from './timers.ts';

type Call = () => void;

/** The network's exchange with other threads in each turn. */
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
  /** Must be set before `runNow` is used. */
  queuesCalls = false;
  #waiting: Call[] = [];
  #count = 0;
  /** The previous turn's array, reused because setting an array's length takes 100 ns. */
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

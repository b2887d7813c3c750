/**
 * Times commands for statistics. Reading the clock costs about as much as a small command (45 ns).
 * Consecutive small commands within one event, such as the arrival of client input, are therefore
 * timed as a group. All other commands are timed individually. To settle a group is to read the
 * clock and divide the elapsed time evenly among the group's commands.
 *
 * (1) Every microsecond of command time is counted exactly once.
 * (2) A group is settled before its statistics can be observed: before an individually timed
 *     command, and at the end of the event.
 */
import type { Command } from '../command.ts';

/** The clock is read after this many commands. */
const groupMax = 16;

/** Receives the time per call for `calls` calls of a command. */
export type Settled = (commandId: number, shareUs: number, calls: number) => void;

export class Stopwatch {
  readonly #readUs: () => number;
  readonly #settled: Settled;
  /** The group's commands, run-length encoded. */
  readonly #ids = new Int32Array(groupMax);
  readonly #calls = new Int32Array(groupMax);
  #rows = 0;
  #pending = 0;
  #lastUs = 0;

  constructor(readUs: () => number, settled: Settled) {
    this.#readUs = readUs;
    this.#settled = settled;
  }

  /** The latest reading of the clock. */
  get lastUs(): number {
    return this.#lastUs;
  }

  /** Starts a new group. Time before `us` is not charged to any command. */
  startAt(us: number): void {
    this.#rows = 0;
    this.#pending = 0;
    this.#lastUs = us;
  }

  /** Adds `calls` calls to the group. If the group is then full, settles it and returns true. */
  ran(command: Command, calls: number): boolean {
    const { id } = command;
    const latest = this.#rows - 1;
    if (latest >= 0 && this.#ids[latest] === id) {
      this.#calls[latest] += calls;
    } else {
      this.#ids[this.#rows] = id;
      this.#calls[this.#rows++] = calls;
    }
    this.#pending += calls;
    if (this.#pending < groupMax) return false;
    this.settle();
    return true;
  }

  /** Divides the time since the last reading among the group's commands. */
  settle(): void {
    if (this.#pending === 0) return;
    const us = this.#readUs();
    const shareUs = (us - this.#lastUs) / this.#pending;
    for (let row = 0; row < this.#rows; row++) {
      this.#settled(this.#ids[row], shareUs, this.#calls[row]);
    }
    this.startAt(us);
  }

  /** Starts timing a single command. Returns the current time. */
  beginSingle(): number {
    if (this.#pending === 0) this.#lastUs = this.#readUs();
    else this.settle();
    return this.#lastUs;
  }

  /** Stops timing a single command. Returns the current time. */
  endSingle(): number {
    this.#lastUs = this.#readUs();
    return this.#lastUs;
  }
}

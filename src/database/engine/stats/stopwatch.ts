/**
 * Reads the monotonic clock before and after commands. The latest reading is kept for code that
 * needs only the approximate time, because a reading costs about as much as a small command.
 *
 * Every command is timed, including those in scripts and transactions. No flag can tell which ones
 * are short: ZPOPMIN may pop a million members, and GET may free a huge key that has expired.
 */
export class Stopwatch {
  readonly #readUs: () => number;
  #lastUs = 0;

  constructor(readUs: () => number) {
    this.#readUs = readUs;
  }

  /** The latest reading of the clock. */
  get lastUs(): number {
    return this.#lastUs;
  }

  /** Takes the reading with which an event begins. */
  startAt(us: number): void {
    this.#lastUs = us;
  }

  read(): number {
    this.#lastUs = this.#readUs();
    return this.#lastUs;
  }
}

/**
 * Applies `rdb-key-save-delay`, which tests use to slow down background jobs that write keys. The
 * setting is in shared memory, so changing it also affects running jobs.
 *
 * A job sleeps for at most `sleepUs` at a time, so that it quickly notices a changed setting.
 */
const sleepUs = 10_000;

/** Returns the delay per key in microseconds. A negative setting, -n, means 1 µs per n keys. */
export function keyDelayUs(directive: number): number {
  return directive < 0 ? -1 / directive : directive;
}

export class KeyPace {
  readonly #directive: Int32Array;
  readonly #pause: (us: number) => void;
  #owedUs = 0;

  /** `directive` holds the value of `rdb-key-save-delay` as one int32. */
  constructor(directive: SharedArrayBuffer, pause: (us: number) => void) {
    this.#directive = new Int32Array(directive);
    this.#pause = pause;
  }

  /** Returns how many of the requested `units` of work to do before checking the delay again. */
  unitsOf(units: number): number {
    return this.#delayUs >= 1 ? 1 : units;
  }

  get isSlow(): boolean {
    return this.#delayUs > 0;
  }

  wrote(keys: number): void {
    this.#owedUs += keys * this.#delayUs;
  }

  /** Sleeps for all or part of the accumulated delay. Returns false if no delay is due. */
  sleepIfDue(): boolean {
    if (!this.isSlow) this.#owedUs = 0;
    if (this.#owedUs <= 0) return false;
    const us = Math.min(this.#owedUs, sleepUs);
    this.#owedUs -= us;
    this.#pause(us);
    return true;
  }

  get #delayUs(): number {
    return keyDelayUs(Atomics.load(this.#directive, 0));
  }
}

/**
 * Throttles a job that writes keys according to `rdb-key-save-delay`, which tests use. The value is
 * in shared memory, so a change also affects running jobs.
 *
 * (1) A job sleeps for at most `sleepUs` at a time, so that it notices a change quickly.
 */
const sleepUs = 10_000;

/** Returns the delay per key in microseconds. A negative directive -n means 1 µs per n keys. */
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

  /** Returns how many units of work to do before checking the delay again. */
  unitsOf(units: number): number {
    return this.#delayUs >= 1 ? 1 : units;
  }

  get isSlow(): boolean {
    return this.#delayUs > 0;
  }

  wrote(keys: number): void {
    this.#owedUs += keys * this.#delayUs;
  }

  /** Sleeps briefly if a delay is outstanding. Returns false if there is none. */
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

/** Measures how long a destination has left all requests unanswered. */
import type { Clock } from '../../../../common/platform/clock.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';

export class Silence {
  readonly #clock: Clock;
  #pending = 0;
  #sinceUs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get ms(): number {
    return this.#sinceUs === undefined ? 0 : (this.#clock.monotonicUs() - this.#sinceUs) / 1000;
  }

  /** Counts a request until the returned callback is called. A timeout is not a response. */
  awaiting<Result>(done: Done<Result>): Done<Result> {
    this.#pending++;
    this.#sinceUs ??= this.#clock.monotonicUs();
    return (result) => {
      this.#pending--;
      if (!isUnanswered(result)) this.end();
      done(result);
    };
  }

  end(): void {
    this.#sinceUs = this.#pending > 0 ? this.#clock.monotonicUs() : undefined;
  }
}

export function isUnanswered(result: unknown): boolean {
  return result instanceof Failure && ['ETIMEDOUT', 'ECANCELED'].includes(result.code);
}

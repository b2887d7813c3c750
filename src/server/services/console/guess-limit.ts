/**
 * Rate-limits password guessing. After a few consecutive failures, an address has to wait before
 * its next attempt. The wait doubles with each further failure.
 *
 * (1) Memory is bounded: the address whose last failure is oldest is dropped first.
 */
const freeGuesses = 5;
const lockoutSecondsMax = 60;
const addressesMax = 1024;

interface Guesses {
  readonly count: number;
  readonly nextMs: number;
}

export class GuessLimit {
  readonly #wrong = new Map<string, Guesses>();

  /** Returns the seconds until this address may try again, or 0. */
  waitSeconds(address: string, nowMs: number): number {
    const { nextMs } = this.#wrong.get(address) ?? { nextMs: 0 };
    return Math.max(0, Math.ceil((nextMs - nowMs) / 1000));
  }

  wrong(address: string, nowMs: number): void {
    const count = (this.#wrong.get(address)?.count ?? 0) + 1;
    const lockoutSeconds =
      count < freeGuesses ? 0 : Math.min(lockoutSecondsMax, 2 ** Math.min(30, count - freeGuesses));
    this.#wrong.delete(address);
    this.#wrong.set(address, { count, nextMs: nowMs + lockoutSeconds * 1000 });
    if (this.#wrong.size <= addressesMax) return;
    const [oldest] = this.#wrong.keys();
    this.#wrong.delete(oldest);
  }

  right(address: string): void {
    this.#wrong.delete(address);
  }
}

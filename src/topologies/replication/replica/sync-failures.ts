/**
 * Tracks why a replica cannot use what its primary sends, and when to try again.
 *
 *   the RDB payload fails to load    retry immediately, then after 1, 2, 4 … 300 s
 *   a command cannot be run          stall, and request a full sync after 1, 2, 4 … 300 s
 *
 * (1) Without the backoff, repeated full syncs would take up time that the primary needs for its
 *     clients. A successful sync does not reset the backoff of stalls, because the primary may soon
 *     send the same command again.
 * (2) After either kind of failure, a replica has incomplete data and must not be promoted.
 */
const firstPauseMs = 1000;
const pauseMsMax = 300_000;
/** A stall that comes this long after the previous one starts a new backoff. */
const unrelatedStallMs = 2 * pauseMsMax;

export class SyncFailures {
  /** The reason for the last failure, or undefined if there is none. */
  reason: string | undefined;
  /** True from a command that cannot be run until a sync has succeeded. */
  isStalled = false;
  /** The number of consecutive failed full syncs. */
  #copies = 0;
  #stalls = 0;
  #stalledMs = 0;
  #nextMs = 0;

  /** Records a payload that could not be loaded. */
  fullSyncFailed(reason: string, nowMs: number): void {
    this.reason = reason;
    this.#nextMs = nowMs + (this.#copies === 0 ? 0 : pauseMs(this.#copies - 1));
    this.#copies++;
  }

  /** Records a command that could not be run. */
  stall(reason: string, nowMs: number): void {
    if (nowMs - this.#stalledMs > unrelatedStallMs) this.#stalls = 0;
    this.reason = reason;
    this.isStalled = true;
    this.#stalledMs = nowMs;
    this.#nextMs = nowMs + pauseMs(this.#stalls++);
  }

  /** Resets the state after a success or for a manual retry. */
  clear(): void {
    this.reason = undefined;
    this.isStalled = false;
    this.#copies = 0;
    this.#nextMs = 0;
  }

  /** Returns the time until the next attempt. */
  waitMs(nowMs: number): number {
    const waitMs = Math.max(0, this.#nextMs - nowMs);
    // A wait above the maximum backoff means that the clock was set back.
    return waitMs > pauseMsMax ? 0 : waitMs;
  }
}

function pauseMs(doublings: number): number {
  return Math.min(firstPauseMs * 2 ** doublings, pauseMsMax);
}

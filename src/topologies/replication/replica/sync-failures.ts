/**
 * Tracks why a replica cannot use what its primary sends, and when to try again.
 *
 *   the RDB payload fails to load    retry immediately, then after 1, 2, 4 … 300 s
 *   a command cannot be run          stop replicating until an operator intervenes
 *
 * (1) Without the backoff, repeated full syncs would take up time that the primary needs for its
 *     clients.
 * (2) After either kind of failure, a replica has incomplete data and must not be promoted.
 */
const firstPauseMs = 1000;
const pauseMsMax = 300_000;

export class SyncFailures {
  /** The reason for the last failure, or undefined if there is none. */
  reason: string | undefined;
  /** The number of consecutive failed full syncs. */
  #copies = 0;
  #nextMs = 0;

  /** Records a payload that could not be loaded. */
  fullSyncFailed(reason: string, nowMs: number): void {
    this.reason = reason;
    const doublings = this.#copies++ - 1;
    const pauseMs = doublings < 0 ? 0 : Math.min(firstPauseMs * 2 ** doublings, pauseMsMax);
    this.#nextMs = nowMs + pauseMs;
  }

  /** Stops replication at the command after `offset`. Returns the log message. */
  stop(reason: string, offset: number): string {
    this.reason = reason;
    this.#nextMs = Number.POSITIVE_INFINITY;
    return (
      `Replication stopped at offset ${offset}, before a command that this server cannot ` +
      `execute: ${reason}. Run REPLICAOF with the same address to force a full sync, or set ` +
      'propagation-error-behavior to ignore to skip the command and continue.'
    );
  }

  /** Resets the state after a success or for a manual retry. */
  clear(): void {
    this.reason = undefined;
    this.#copies = 0;
    this.#nextMs = 0;
  }

  /** True if there will be no automatic retry. */
  get isFinal(): boolean {
    return this.#nextMs === Number.POSITIVE_INFINITY;
  }

  /** Returns the time until the next attempt. */
  waitMs(nowMs: number): number {
    const waitMs = Math.max(0, this.#nextMs - nowMs);
    // A wait above the maximum backoff means that the clock was set back.
    return waitMs > pauseMsMax && !this.isFinal ? 0 : waitMs;
  }
}

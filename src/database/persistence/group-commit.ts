/**
 * Group commit: decides how long to collect changes that share one fsync. This file calls that
 * period a turn. It can span several event loop iterations.
 *
 * One fsync takes as much time as many requests do, so it should cover as many requests as
 * possible. Clients that just got a reply usually send their next request at once, but the event
 * loop may go idle before all of those requests arrive. A turn therefore continues in two cases:
 *
 * - The last event loop iteration brought new events. This extends the turn by up to `roundsMax`
 *   iterations.
 * - There are no new events, but the number of clients waiting for the fsync is below the number
 *   that got a reply in the previous turn. The wait for more clients is limited to 1/8 of the
 *   previous turn's fsync time. If there is only one client, this case never applies.
 */

const roundsMax = 20;
const shareOfSync = 1 / 8;
/** Upper bound on the wait, because the event loop spins during it. */
const quietUsMax = 500;

export class GroupCommit {
  #rounds = 0;
  #eventsBefore = 0;
  /** When the idle period began, or -1 if the last iteration brought events. */
  #quietFromUs = -1;
  /**
   * The number of clients that got a reply in the last turn that wrote to the AOF, and how long the
   * next turn may wait without new events.
   */
  #answered = 0;
  #quietUs = 0;

  /**
   * Returns true if the turn should continue. `events` is the total number of events so far, and
   * `waiting` is the number of clients that are waiting for the fsync.
   */
  shouldContinue(events: number, waiting: number, nowUs: number): boolean {
    const hasHappened = events !== this.#eventsBefore;
    this.#eventsBefore = events;
    if (hasHappened) {
      this.#quietFromUs = -1;
      return this.#rounds++ < roundsMax;
    }
    if (waiting >= this.#answered) return false;
    if (this.#quietFromUs < 0) this.#quietFromUs = nowUs;
    return nowUs - this.#quietFromUs < this.#quietUs;
  }

  /** Ends a turn that replied to `answered` clients after a write and fsync of `us` µs. */
  ends(answered: number, us: number): void {
    this.#rounds = 0;
    this.#quietFromUs = -1;
    this.#answered = answered;
    this.#quietUs = Math.min(us * shareOfSync, quietUsMax);
  }
}

/**
 * Group commit: decides how long to collect changes that share one fsync. That period is called a
 * turn, and it can span several event loop iterations.
 *
 * One fsync takes as much time as many requests do, so it should cover as many requests as
 * possible. Clients that just got a reply usually send again at once, but the event loop may go
 * idle before all of them have. A turn therefore continues:
 *
 * (1) while each event loop iteration brings new events, for up to `roundsMax` iterations;
 * (2) without new events, as long as the number of waiting clients is below the number that the
 *     previous turn replied to. This wait is limited to 1/8 of that turn's fsync time. A single
 *     client never waits.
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
   * The number of clients that the last writing turn replied to, and how long the next turn may
   * wait without new events.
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

/**
 * Decides when a member campaigns next. The election timeout grows with the measured latency, and
 * the wait grows with each vote that yields no leader.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { CoreState } from './leadership.ts';

const heartbeatsPerTimeout = 10;
/** Each vote that yields no leader doubles the time for the next, at most this often. */
const doublingsMax = 3;

/** The measured times of the slowest link and the slowest disk. */
export interface Latency {
  readonly roundTripMs: number;
  readonly syncMs: number;
}

export class ElectionTimer {
  latency: Latency = { roundTripMs: 0, syncMs: 0 };
  campaignAtMs = 0;
  readonly #state: CoreState;
  readonly #random: Prng;
  #electionTimeoutMs = 0;
  /** The votes that this member has cast since it last knew a leader. */
  #votesCast = 0;

  constructor(state: CoreState, random: Prng) {
    this.#state = state;
    this.#random = random;
  }

  /** The time from a request to a reply that depends on the disk. A save takes two fsyncs. */
  get exchangeMs(): number {
    return this.latency.roundTripMs + 2 * this.latency.syncMs;
  }

  /**
   * The configured timeout, or the time for a save and a beacon's TLS connection if that is more.
   */
  get electionTimeoutMs(): number {
    const { roundTripMs, syncMs } = this.latency;
    return Math.max(this.#electionTimeoutMs, Math.ceil(4 * roundTripMs + 3 * syncMs));
  }

  set electionTimeoutMs(ms: number) {
    this.#electionTimeoutMs = ms;
    this.#state.heartbeatMs = ms / heartbeatsPerTimeout;
  }

  /** Backs off, because an election may take longer than any member has measured. */
  awaitOutcome(least: number, most: number): void {
    const factor = 2 ** Math.min(this.#votesCast++, doublingsMax);
    this.waitFor(factor * least, factor * most);
  }

  /** Schedules the next campaign at a random time in a range of election timeouts. */
  waitFor(least: number, most: number): void {
    const share = least + (most - least) * this.#random.float();
    this.campaignAtMs = this.#state.nowMs + share * this.electionTimeoutMs;
  }

  leaderFound(): void {
    this.#votesCast = 0;
  }
}

/**
 * Measures the round-trip time to each member and this member's fsyncs. Timeouts grow with them.
 *
 * (1) Each figure is the minimum of recent samples, so one stall does not delay the next failover.
 * (2) Each figure has a limit, beyond which a link or a disk counts as failed and not as slow.
 * (3) The samples of an idle group are old, so a slow save during an election counts at once. It
 *     may have been a single stall, so it counts only for as long as that election should take.
 */
import type { Latency } from '../core/election-timer.ts';
import type { Channel } from './channel.ts';
import type { MessageOf } from './messages.ts';

const roundTripSamples = 8;
const syncSamples = 3;
const latencyMsMax = 1000;
/** See (3). */
const syncsPerElection = 8;

type Timing = Pick<MessageOf<'ping'>, 'echoMs' | 'sentMs' | 'syncMs'>;

interface Measured {
  /** The peer's clock minus this one's, as of the arrival of its latest ping. */
  readonly offsetMs: number;
  readonly syncMs: number;
  readonly roundTripsMs: readonly number[];
  readonly tick: number;
}

export class Latencies {
  readonly #nowMs: () => number;
  readonly #channels = new WeakMap<Channel, Measured>();
  readonly #syncsMs = [0];
  /** See (3). */
  #election = { syncMs: 0, untilMs: 0 };

  constructor(monotonicUs: () => number) {
    this.#nowMs = () => Math.floor(monotonicUs() / 1000);
  }

  /** Called after a write to the log. */
  synced(tookMs: number): void {
    this.#election.syncMs = Math.min(this.#election.syncMs, tookMs);
    this.#syncsMs.push(tookMs);
    if (this.#syncsMs.length > syncSamples) this.#syncsMs.shift();
  }

  /** A save takes two fsyncs. */
  saved(tookMs: number, isElection: boolean): void {
    const syncMs = Math.min(tookMs / 2, latencyMsMax);
    this.synced(syncMs);
    if (isElection) this.#election = { syncMs, untilMs: this.#nowMs() + syncsPerElection * syncMs };
  }

  get #syncMs(): number {
    const { syncMs, untilMs } = this.#election;
    return Math.floor(Math.max(Math.min(...this.#syncsMs), this.#nowMs() < untilMs ? syncMs : 0));
  }

  timingFor(channel: Channel): Timing {
    const sentMs = this.#nowMs();
    const offsetMs = this.#channels.get(channel)?.offsetMs ?? -sentMs;
    return { sentMs, echoMs: sentMs + offsetMs, syncMs: this.#syncMs };
  }

  /** Pings that arrive in the same `tick` were queued, and count as one. */
  pinged(channel: Channel, { echoMs, sentMs, syncMs }: Timing, tick: number): void {
    const nowMs = this.#nowMs();
    const before = this.#channels.get(channel);
    const sample = echoMs > 0 && before?.tick !== tick ? [Math.max(0, nowMs - echoMs)] : [];
    const roundTripsMs = [...(before?.roundTripsMs ?? []), ...sample].slice(-roundTripSamples);
    this.#channels.set(channel, { offsetMs: sentMs - nowMs, syncMs, roundTripsMs, tick });
  }

  /**
   * Takes the channels of each member. Bulk data may delay one of them, so the faster one counts.
   */
  slowest(members: readonly (readonly Channel[])[]): Latency {
    let [roundTripMs, syncMs] = [0, this.#syncMs];
    for (const channels of members) {
      let fastestMs = Number.POSITIVE_INFINITY;
      for (const channel of channels) {
        const measured = this.#channels.get(channel);
        fastestMs = Math.min(fastestMs, ...(measured?.roundTripsMs ?? []));
        syncMs = Math.max(syncMs, measured?.syncMs ?? 0);
      }
      if (Number.isFinite(fastestMs)) roundTripMs = Math.max(roundTripMs, fastestMs);
    }
    return {
      roundTripMs: Math.min(roundTripMs, latencyMsMax),
      syncMs: Math.min(syncMs, latencyMsMax),
    };
  }
}

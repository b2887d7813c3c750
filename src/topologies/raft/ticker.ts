/**
 * Schedules Raft's tick. An idle member ticks less often, and so sends fewer heartbeats, because
 * waking up is most of its cost.
 *
 * (1) Time in which this process was stalled does not count toward timeouts, because the messages
 *     that arrived meanwhile have not been read yet.
 * (2) Any activity restores the short period at the end of its turn.
 * (3) An idle follower ticks when a heartbeat arrives. That saves a wake-up, and its election
 *     timeout counts from the right moment. If the heartbeat is overdue, the short period returns.
 */
import type { Timer } from '../../common/platform/clock.ts';
import type { LocalMember } from './local-member.ts';

const tickMs = 20;
const idleTickMsMax = 180;
const heartbeatsPerIdleTick = 3;
/** See (3). */
const overdueHeartbeats = 4;
/** A follower's idle tick may be this much shorter or longer, to coincide with a heartbeat. */
const followerSlack = 1.5;
const idleAfterMs = 500;

export interface TickerHost extends LocalMember {
  /** A number that changes with all work, or undefined while the member waits for something. */
  readonly activity: number | undefined;
}

export class Ticker {
  readonly #raft: TickerHost;
  readonly #run: (elapsedMs: number) => void;
  #timer: Timer | undefined;
  #tickedUs = 0;
  #heartbeatUs = 0;
  #periodMs = tickMs;
  #isResting = false;
  #activity: number | undefined;
  #idleMs = 0;

  constructor(raft: TickerHost, run: (elapsedMs: number) => void) {
    this.#raft = raft;
    this.#run = run;
  }

  /** True if the member has had no work for a while, up to this moment. */
  get isIdle(): boolean {
    return this.#isResting && this.#raft.activity === this.#activity;
  }

  start(): void {
    this.#tickedUs = this.#raft.host.engine.monotonicUs();
    this.#schedule(0);
  }

  /** See (2). */
  afterFlush(): void {
    if (!this.#isResting || this.isIdle) return;
    const { consensus, host } = this.#raft;
    this.#isResting = false;
    // The voters campaign in turn, counting from the loss of the leader and not from the last tick.
    if (consensus.leader === undefined) this.#tickedUs = host.engine.monotonicUs();
    this.#timer?.cancel();
    this.#schedule(tickMs);
  }

  /** Call before a follower handles its leader's entries or heartbeat; see (3). */
  heartbeat(): void {
    this.#heartbeatUs = this.#raft.host.engine.monotonicUs();
    const sinceMs = (this.#heartbeatUs - this.#tickedUs) / 1000;
    if (!this.#isResting || sinceMs < this.#idleTickMs / followerSlack) return;
    this.#timer?.cancel();
    this.#tick();
  }

  get #idleTickMs(): number {
    return Math.min(heartbeatsPerIdleTick * this.#raft.consensus.heartbeatMs, idleTickMsMax);
  }

  #schedule(delayMs: number): void {
    const { beacon, clock } = this.#raft.host.platform;
    this.#timer = clock.after(delayMs, this.#tick);
    beacon?.checkIn(delayMs);
  }

  readonly #tick = (): void => {
    const { consensus, host } = this.#raft;
    const nowUs = host.engine.monotonicUs();
    const elapsedMs = Math.min((nowUs - this.#tickedUs) / 1000, this.#periodMs + 2 * tickMs);
    this.#tickedUs = nowUs;
    this.#isResting = false;
    this.#run(elapsedMs);
    const { activity } = this.#raft;
    const isSame = activity !== undefined && activity === this.#activity;
    this.#activity = activity;
    this.#idleMs = isSame ? this.#idleMs + elapsedMs : 0;
    const isFollower = consensus.role === 'follower';
    const isOverdue = nowUs - this.#heartbeatUs > 1000 * overdueHeartbeats * consensus.heartbeatMs;
    this.#isResting = this.#idleMs >= idleAfterMs && !(isFollower && isOverdue);
    const restMs = Math.ceil((isFollower ? followerSlack : 1) * this.#idleTickMs);
    this.#periodMs = this.#isResting ? restMs : tickMs;
    this.#schedule(this.#periodMs);
  };
}

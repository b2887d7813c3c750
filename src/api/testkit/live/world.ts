/**
 * The clock and network that the nodes of a group share. Time can be advanced without waiting:
 *
 *   move to the next timer ──▶ run it ──▶ deliver the messages that it caused ──▶ ...
 *
 * (1) No timer runs until all messages between nodes have arrived. A reply therefore takes no
 *     virtual time, and a healthy node never appears to have failed.
 * (2) Time advances timer by timer for at most `steppedMs`, which is long enough for anything that
 *     the nodes do automatically. If the caller asks for a longer duration, the time of day jumps
 *     over the remainder. The jump expires keys and times out blocking commands, but does not
 *     trigger failure detection.
 * (3) `passUntil` moves only the monotonic clock, which failure detection uses. The time of day
 *     does not change, so keys do not expire early.
 */
import { nodeClock } from '../../../platforms/node/clock.ts';
import { monotonicMs, setImmediate, setTimeout } from '../../../platforms/node/timers.ts';
import { Turn } from '../../../platforms/node/turn.ts';
import type { Runtime } from '../../../server/runtime.ts';
import { Server } from '../../../server/server.ts';
import { EventLog } from '../groups/timeline.ts';
import { LinkedDate } from '../linked-date.ts';
import { WorldClock } from '../test-clock.ts';
import type { MemoryTransport } from './memory-transport.ts';
import { Time } from './time.ts';
import { Wires } from './wires.ts';

const steppedMs = 60_000;
/**
 * After a jump, time advances timer by timer for this long, so that the servers can delete expired
 * keys.
 */
const steppedAfterMs = 1000;
/** Clients are considered idle after this many event loop turns without traffic. */
const quietTurns = 2;
/** The most event loop turns to wait for clients that never become idle. */
const exchangeTurnsMax = 50;
/** After this many event loop turns, a wait sleeps between turns so that other threads can run. */
const busyTurnsMax = 100;
/** How often a condition is checked while there is no traffic. */
const checkIntervalUs = 50_000;
/**
 * The longest real time to wait for a background job. After that, virtual time advances even though
 * the job is still running.
 */
const settleMsMax = 10_000;
/**
 * A replica normally reconnects within a second. If it takes longer than this limit, `passUntil`
 * lets the time of day advance too.
 */
const reconnectUsMax = 2_000_000;

export class World {
  readonly time: Time;
  readonly wires: Wires;
  /** Set if the world's only server opens no socket. */
  readonly memory: MemoryTransport | undefined;
  readonly clock = new WorldClock(this);
  readonly date = new LinkedDate();
  readonly events = new EventLog();
  /** Callbacks through which servers record changes of the clock in their event logs. */
  readonly clockListeners = new Set<(event: string) => void>();
  /** The running nodes. */
  readonly nodes = new Set<Runtime>();
  /** Serializes the calls that advance time. */
  #passing: Promise<void> = Promise.resolve();
  /** True while time is being advanced. */
  isPassing = false;
  /** True if the user has frozen the clock. */
  #isFrozen = false;

  constructor(keepsProcess: boolean, memory?: MemoryTransport) {
    this.memory = memory;
    this.time = new Time(memory?.clock ?? nodeClock(new Turn(), keepsProcess));
    this.wires = new Wires(this.time);
  }

  /**
   * Advances all nodes by `ms`, as fast as possible. The time of day moves one extra millisecond,
   * because a key is still valid during the millisecond of its expiry time.
   */
  pass(ms: number): Promise<void> {
    return this.#alone(async () => {
      this.time.setDay(this.time.nowMs() + 1);
      const steps = Math.min(ms, steppedMs);
      await this.#step(steps);
      if (ms === steps) return;
      const lastMs = Math.min(ms - steps, steppedAfterMs);
      this.setDay(this.time.nowMs() + ms - steps - lastMs);
      await this.#step(lastMs);
    });
  }

  /** Sets the time of day without moving the monotonic clock. */
  setDay(ms: number): void {
    this.time.setDay(ms);
    for (const node of this.nodes) {
      if (node instanceof Server) node.event(() => node.replication.wallClockChanged());
    }
  }

  /**
   * Advances time until `isTrue` returns true. Returns false if that does not happen within
   * `msMax`. See (3).
   *
   * The delay before a full sync and the backoff after a failed sync are measured by the time of
   * day. While a replica waits for either, the time of day must therefore advance too. The time of
   * day is set back before the returned promise resolves.
   */
  passUntil(isTrue: () => boolean, msMax: number, isSyncPending: () => boolean): Promise<boolean> {
    return this.#alone(async () => {
      const { time } = this;
      let pendingSinceUs: number | undefined;
      let ranUs = 0;
      const moveTo = (us: number): void => {
        const nowUs = time.monotonicUs();
        pendingSinceUs = isSyncPending() ? (pendingSinceUs ?? nowUs) : undefined;
        const holdsDay = nowUs - (pendingSinceUs ?? nowUs) < reconnectUsMax;
        if (!holdsDay) ranUs += us - nowUs;
        this.events.stamp(this.nodes, time.skippedMs);
        time.moveTo(us, holdsDay);
      };
      const hasHappened = await this.#step(msMax, isTrue, moveTo);
      const ranMs = Math.round(ranUs / 1000);
      if (ranMs > 0) {
        this.events.stamp(this.nodes, time.skippedMs);
        time.skippedMs += ranMs;
        this.setDay(time.nowMs() - ranMs);
      }
      return hasHappened;
    });
  }

  /** Resolves when all earlier calls that advance time have finished and no data is in flight. */
  async idle(): Promise<void> {
    await this.#passing;
    await this.#settle();
  }

  freeze(): void {
    this.#isFrozen = true;
    this.time.stop();
  }

  resume(): void {
    this.#isFrozen = false;
    if (!this.isPassing) this.time.resume(false);
  }

  async #alone<Result>(work: () => Promise<Result>): Promise<Result> {
    const before = this.#passing;
    const { promise, resolve: done } = Promise.withResolvers<void>();
    this.#passing = promise;
    await before;
    const { time } = this;
    this.isPassing = true;
    time.stop();
    try {
      return await work();
    } finally {
      this.isPassing = false;
      if (!this.#isFrozen) time.resume(true);
      done();
    }
  }

  /**
   * Runs timers until `isTrue` returns true or `ms` has passed. Returns the last result of
   * `isTrue`.
   */
  async #step(
    ms: number,
    isTrue: () => boolean = () => false,
    moveTo = (us: number): void => this.time.moveTo(us),
  ): Promise<boolean> {
    const { time, wires } = this;
    await this.#settle();
    const endUs = time.monotonicUs() + ms * 1000;
    let { events } = wires;
    let checkUs = 0;
    while (time.nextUs <= endUs) {
      if (time.monotonicUs() >= checkUs) {
        if (isTrue()) return true;
        checkUs = time.monotonicUs() + checkIntervalUs;
      }
      moveTo(Math.max(time.nextUs, time.monotonicUs()));
      if (events === wires.events && wires.pending === 0) continue;
      await this.#settle();
      ({ events } = wires);
      checkUs = 0;
    }
    moveTo(endUs);
    await this.#settle();
    return isTrue();
  }

  /** Resolves when no data is in flight; see (1). */
  async #settle(): Promise<void> {
    const { wires } = this;
    const startMs = monotonicMs();
    let { events } = wires;
    let quiet = 0;
    for (let turns = 1; ; turns++) {
      await new Promise<void>((resolve) => setImmediate(resolve));
      quiet = events === wires.events ? quiet + 1 : 0;
      ({ events } = wires);
      if (wires.isQuiet && (quiet >= quietTurns || turns >= exchangeTurnsMax)) return;
      if (turns < busyTurnsMax) continue;
      if (monotonicMs() - startMs > settleMsMax) return;
      await new Promise<void>((resolve) => setTimeout(resolve, 1));
    }
  }
}

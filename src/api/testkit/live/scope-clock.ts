/**
 * The time source of a server that is reached only in memory. It reads the `Date` of a test's
 * global object, so the test runner's fake timers move the server's clock.
 *
 * (1) An idle server has no timer and does not read `Date`. Its due timers run when the next
 *     request arrives. It therefore never delays the exit of the process, `runAllTimers` ends, and
 *     the server of a finished test file can be garbage collected.
 * (2) The timeout of a blocked command or of CLIENT PAUSE is a timer of the test's global object. A
 *     fake timer fires when the test advances it, and a real one keeps the process alive. The wait
 *     then ends even if `Date` has stood still or gone back, unless the server's clock is frozen.
 * (3) While clients wait for the server's own timers, those run on real time too, whatever happens
 *     to the fake timers.
 * (4) Under a fake `Date`, no time passes during a request, and keys expire at their deadline
 *     instead of a millisecond later. Advancing by exactly a TTL then expires the key.
 * (5) While a subscriber or a client-side cache must learn of expiries, the earliest one has a fake
 *     timer. On real time a subscriber keeps the process alive, but only if that expiry is near.
 */

import { delayMsMax, type Timer } from '../../../common/platform/clock.ts';
import {
  backgroundTimer,
  clearTimeout,
  dateNow,
  isNative,
  monotonicMs,
  setImmediate,
  setTimeout,
} from '../../../platforms/node/timers.ts';
import type { Server } from '../../../server/server.ts';
import { indexedAt } from '../../../storage/values/timed-root.ts';
import { type DateScope, unlinked } from '../linked-date.ts';
import { readFakeDate } from './fake-date.ts';
import type { Time, TimeSource } from './time.ts';
import type { NetworkHost } from './wires.ts';

export interface TimerScope extends DateScope {
  readonly setTimeout: (run: () => void, delayMs: number) => unknown;
  readonly clearTimeout: (timer: never) => void;
}

/** A wait with a deadline; see (2). */
interface Wait {
  readonly atMs: number;
  isOver(): boolean;
  timeOut(): void;
}

interface WaitTimer {
  cancel(): void;
  /** Continues on real time if the timer was fake, and the fake timers have been uninstalled. */
  check(): void;
}

/** Time passes again after this long in one request, so that an endless script counts as busy. */
const holdUsMax = 1_000_000;
/** Keeps the monotonic clock a safe integer when tests jump between distant dates. */
const jumpMsMax = 86_400_000;
/** A real timer can fire up to this long before `Date` reaches its time. */
const earlyMsMax = 2;
const retriesMax = 3;
/** An expiry is near within this time, which is the default timeout of a Jest or Vitest test. */
const nearMsMax = 5000;
/** A database with more expiring keys is not searched for its earliest expiry. */
const searchedKeysMax = 1000;

export class ScopeClock implements TimeSource {
  #scope: TimerScope;
  #time: Time | undefined;
  #server: Server | undefined;
  #place: NetworkHost | undefined;
  /** `Time` has one alarm at a time. */
  #alarm: { readonly dueUs: number; readonly run: () => void } | undefined;
  #realTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #waits = new Map<Wait, WaitTimer>();
  /** The fake timer of the earliest expiry. It stays here after it has fired. */
  #expiry:
    | { readonly atMs: number; readonly set: unknown; readonly cancel: () => void }
    | undefined;
  #isReviewDue = false;
  /** The last `Date.now` function that was seen, and whether it is fake. */
  #now: unknown;
  #isFake = false;
  #seenMs = 0;
  /** How far the fake `Date` was ahead of the real one. */
  #offsetMs = 0;
  #aheadUs = 0;
  #heldUs: number | undefined;

  constructor(scope: TimerScope) {
    this.#scope = scope;
  }

  followedBy(time: Time): void {
    this.#time = time;
  }

  /** Uses the `Date` and the timers of `scope` from now on. */
  follow(scope: TimerScope): void {
    this.#scope = scope;
  }

  /** Must be called after each start of the server. */
  attach(server: Server, place: NetworkHost): void {
    this.#server = server;
    this.#place = place;
    const { engine } = server;
    engine.deadlineSet.add((atMs) => {
      const { session } = engine.context;
      const { blocked } = session;
      this.#await(server, {
        atMs,
        isOver: () => blocked === undefined || session.blocked !== blocked,
        // The other kind of deadline is a time of day at which the command runs again.
        timeOut: () => atMs === blocked?.deadlineMs && engine.unblock(session, undefined),
      });
    });
    let latest: object | undefined;
    engine.pause.clientPauseChanged.add((period) => {
      latest = period;
      if (period === undefined) return;
      const isOver = (): boolean => latest !== period || engine.pause.untilMs === 0;
      const timeOut = (): void => engine.unpause('client');
      // Only a paused command keeps the process alive; see (3).
      unref(this.#await(server, { atMs: period.untilMs, isOver, timeOut }));
    });
  }

  nowMs(): number {
    if (!this.#isFake && this.#scope.Date.now === this.#now) return dateNow();
    const date = unlinked(this.#scope.Date);
    const { now } = date;
    if (now !== this.#now) {
      this.#now = now;
      // A mock of the whole class may lack the function.
      this.#isFake = typeof now === 'function' && !isNative(now);
    }
    return this.#isFake ? readFakeDate(date) : dateNow();
  }

  monotonicUs(): number {
    const us = Math.floor(monotonicMs() * 1000) + this.#aheadUs;
    return this.#heldUs === undefined ? us : Math.max(this.#heldUs, us - holdUsMax);
  }

  after(delayMs: number, run: () => void): Timer {
    const alarm = { dueUs: this.monotonicUs() + delayMs * 1000, run };
    this.#alarm = alarm;
    this.#reviewSoon();
    return {
      cancel: () => {
        if (this.#alarm === alarm) this.#alarm = undefined;
      },
    };
  }

  wakes(): void {
    const ms = this.nowMs();
    const engine = this.#server?.engine;
    const notifies = this.#isFake && (engine?.notifyFlags !== 0 || engine.tracking.isOn);
    // The promise job runs after the request, and before its caller can advance the timers.
    if (notifies || this.#expiry !== undefined) void Promise.resolve().then(this.#watchExpiry);
    // Requests of one turn share a reading of the clock, so it is not moved between them.
    if (ms === this.#seenMs && this.#isReviewDue && this.#isFake === (this.#heldUs !== undefined)) {
      return;
    }
    const offsetMs = this.#isFake ? ms - dateNow() : 0;
    this.#aheadUs += Math.min(Math.max(0, offsetMs - this.#offsetMs), jumpMsMax) * 1000;
    this.#offsetMs = offsetMs;
    const hasJumped = this.#isFake && ms > this.#seenMs;
    this.#seenMs = ms;
    this.#heldUs = undefined;
    const us = this.monotonicUs();
    if (this.#isFake) this.#heldUs = us;
    if (this.#server) this.#server.engine.keyspace.expiryLeadMs = this.#isFake ? 1 : 0;
    this.#reviewSoon();
    if (hasJumped) this.#expireKeys();
    const alarm = this.#alarm;
    if (alarm === undefined || alarm.dueUs > us) return;
    this.#alarm = undefined;
    alarm.run();
  }

  /** DBSIZE would count the keys that have just expired, until the next tick. */
  #expireKeys(): void {
    const server = this.#server;
    if (server === undefined || this.#place?.isPaused === true) return;
    const { gates, isLoading } = server.engine;
    if (gates.busy === undefined && !isLoading) server.event(() => server.backgroundWork.expire());
  }

  /** Returns the scope's timer; see (2). */
  #await(server: Server, wait: Wait, retries = 0): unknown {
    const { clock } = server.platform;
    const end = (): void => {
      this.wakes();
      server.event(() => {
        if (!wait.isOver() && this.#time?.stands !== true) wait.timeOut();
        server.engine.expireWaits();
      });
    };
    const fire = (): void => {
      if (!this.#waits.has(wait)) return;
      const leftMs = wait.atMs - clock.nowMs();
      const isEarly = leftMs > 0 && leftMs <= earlyMsMax && retries < retriesMax;
      if (isEarly) this.#await(server, wait, retries + 1);
      else clock.soon(end);
    };
    const delayMs = Math.max(0, wait.atMs - clock.nowMs());
    // A longer wait than a timer supports ends by the time of day alone.
    const run = delayMs > delayMsMax ? (): void => {} : fire;
    const { cancel, timer } = this.#setTimer(delayMs, run);
    const wasFake = this.#isFake;
    let substitute: Timer | undefined;
    this.#waits.set(wait, {
      cancel: () => {
        cancel();
        substitute?.cancel();
      },
      check: () => {
        if (wasFake && !this.#isFake) substitute ??= backgroundTimer(delayMs, run);
      },
    });
    return timer;
  }

  /** See (5). */
  readonly #watchExpiry = (): void => {
    const server = this.#server;
    const atMs = this.#isFake && server ? awaitedExpiryMs(server) : Number.POSITIVE_INFINITY;
    const set = this.#scope.setTimeout;
    if (this.#expiry?.atMs === atMs && this.#expiry.set === set) return;
    this.#expiry?.cancel();
    this.#expiry = undefined;
    if (server === undefined || atMs === Number.POSITIVE_INFINITY) return;
    const { clock } = server.platform;
    const fire = (): void => clock.soon(() => this.wakes());
    const { cancel, timer } = this.#setTimer(atMs - clock.nowMs(), fire);
    // The timer is real if the test has replaced only `Date`.
    unref(timer);
    this.#expiry = { atMs, set, cancel };
  };

  /** True if the client that connects from `port` waits for the reply to a blocked command. */
  isBlocked(port: number | undefined): boolean {
    const sessions = this.#server?.engine.sessions.values() ?? [];
    return [...sessions].some(
      ({ blocked, carrier }) => blocked !== undefined && carrier.remoteAddress.endsWith(`:${port}`),
    );
  }

  /** Starts a timer of the test's global object, for a client. */
  scopeTimer(delayMs: number, run: () => void): Timer {
    // Finds out whether the timers have become fake since the last request.
    this.nowMs();
    return this.#setTimer(delayMs, run);
  }

  #setTimer(delayMs: number, fire: () => void): { timer: unknown; cancel: () => void } {
    const scope = this.#scope;
    const { clearTimeout: clear, setTimeout: set } = scope;
    const wasFake = this.#isFake;
    const timer = set.call(scope, fire, Math.min(Math.max(0, delayMs), delayMsMax));
    const cancel = (): void => {
      // Fake timers that have been uninstalled since must not be touched.
      if (!wasFake || scope.clearTimeout === clear) clear.call(scope, timer as never);
    };
    return { timer, cancel };
  }

  #reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    setImmediate(this.#review);
  }

  /** Decides whether the alarm needs a real timer; see (1) and (3). */
  readonly #review = (): void => {
    this.#isReviewDue = false;
    clearTimeout(this.#realTimer);
    const server = this.#server;
    if (server === undefined) return;
    const { engine } = server;
    for (const [wait, timer] of this.#waits) {
      if (wait.isOver()) {
        timer.cancel();
        this.#waits.delete(wait);
      } else timer.check();
    }
    if (this.#alarm === undefined) return;
    const isAwaited =
      (this.#place?.delaying.size ?? 0) > 0 ||
      engine.waits.count() > 0 ||
      engine.gates.busy !== undefined ||
      engine.isLoading ||
      (!this.#isFake && hasSubscriber(server) && isNear(awaitedExpiryMs(server), server));
    if (!isAwaited && !mayNotify(server) && this.#waits.size === 0) return;
    const delayMs = Math.ceil((this.#alarm.dueUs - this.monotonicUs()) / 1000);
    this.#realTimer = setTimeout(this.#poll, Math.min(Math.max(1, delayMs), delayMsMax));
    if (!isAwaited) this.#realTimer.unref();
  };

  /** If a review is due, the timer may no longer be needed, and the test file may have ended. */
  readonly #poll = (): void => {
    if (!this.#isReviewDue) this.wakes();
  };

  /** Called when the server has stopped. */
  detach(): void {
    this.#server = undefined;
    this.#watchExpiry();
    clearTimeout(this.#realTimer);
    for (const timer of this.#waits.values()) timer.cancel();
    this.#waits.clear();
  }
}

function unref(timer: unknown): void {
  (timer as { unref?: () => void } | undefined)?.unref?.();
}

function hasSubscriber({ engine }: Server): boolean {
  return engine.notifyFlags !== 0 && !engine.pubsub.isQuiet;
}

/** True if a client may have to be notified of a key or a hash field that expires. */
function mayNotify(server: Server): boolean {
  const { keyspace, tracking } = server.engine;
  return (
    (hasSubscriber(server) || tracking.isOn) &&
    keyspace.databases.some(
      (db) => db.expiringSize > 0 || db.nextTimedHash(Number.POSITIVE_INFINITY) !== 0,
    )
  );
}

/** Returns the earliest expiry of which a client may have to be notified, or Infinity. */
function awaitedExpiryMs(server: Server): number {
  const { arena, databases } = server.engine.keyspace;
  let ms = Number.POSITIVE_INFINITY;
  for (const db of mayNotify(server) ? databases : []) {
    const isSearched = db.expiringSize > 0 && db.expiringSize <= searchedKeysMax;
    if (isSearched) ms = Math.min(ms, db.traversal.earliestExpiryMs());
    const hashRef = db.nextTimedHash(ms);
    if (hashRef !== 0) ms = indexedAt(arena, hashRef);
  }
  return ms;
}

/** A past expiry stops being near too, because a paused server or a replica keeps the key. */
function isNear(atMs: number, { platform }: Server): boolean {
  return Number.isFinite(atMs) && Math.abs(atMs - platform.clock.nowMs()) <= nearMsMax;
}

/** The real clock and timers, for a server that fake timers must not affect. */
export const systemScope: TimerScope = {
  // A test can replace the `now` of the system's `Date`.
  Date: { now: dateNow } as DateConstructor,
  setTimeout,
  clearTimeout,
};

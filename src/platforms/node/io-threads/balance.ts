/**
 * Moves connections between the main thread and the I/O threads as the load changes. Under light
 * load the main thread serves the connections itself, which gives lower latency. When the main
 * thread is busy, a few connections move to I/O threads at each periodic load check. They move back
 * after the main thread has been idle for a while.
 *
 * (1) The load check runs at the end of an event loop iteration, so it does not wake an idle
 *     server. The exception is `whenBusy`, which checks the load with a timer until the I/O threads
 *     are started.
 */
import { threadTimes } from '../direct/lead-time.ts';
import { clearInterval, setInterval } from '../timers.ts';
import type { IoThread } from './io-thread.ts';
import type { RoamingConnection } from './roaming-connection.ts';

const checkIntervalMs = 50;
/** This many consecutive busy checks indicate sustained load. */
const busyChecks = 10;
/** Thresholds for the main thread's event loop utilization. */
const busyShare = 0.7;
const idleShare = 0.2;
/** Connections move back after this many consecutive idle checks. */
const idleChecks = 40;
/** With fewer connections than this, I/O threads bring no gain. */
const connectionsMin = 8;
/** Each move takes up to 1 ms. */
const movesPerCheck = 16;

const forgetsMin = 64;

export class Balance {
  readonly #connections = new Set<RoamingConnection>();
  /** Closed connections are purged when the set reaches this size. */
  #forgetsAt = forgetsMin;
  #checkedMs = 0;
  #last = threadTimes();
  #idleCheckCount = 0;

  add(connection: RoamingConnection): void {
    this.#connections.add(connection);
    if (this.#connections.size < this.#forgetsAt) return;
    for (const old of this.#connections) if (old.isOver) this.#connections.delete(old);
    this.#forgetsAt = Math.max(forgetsMin, 2 * this.#connections.size);
  }

  /** Calls `run` once, when the main thread has been under sustained load. */
  whenBusy(run: () => void): void {
    let looks = 0;
    const timer = setInterval(() => {
      looks = this.#isBusy(this.#share()) ? looks + 1 : 0;
      if (looks < busyChecks) return;
      clearInterval(timer);
      run();
    }, checkIntervalMs);
    timer.unref();
  }

  /** Checks the load and moves connections. Called at the end of each event loop iteration. */
  check(nowMs: number, ioThreads: readonly IoThread[]): void {
    if (nowMs - this.#checkedMs < checkIntervalMs) return;
    this.#checkedMs = nowMs;
    const share = this.#share();
    this.#idleCheckCount = share < idleShare ? this.#idleCheckCount + 1 : 0;
    if (this.#isBusy(share)) this.spread(ioThreads);
    else if (this.#idleCheckCount > idleChecks) this.gather();
  }

  /** Returns the event loop utilization since the previous call. */
  #share(): number {
    const now = threadTimes();
    const activeMs = now.active - this.#last.active;
    const idleMs = now.idle - this.#last.idle;
    this.#last = now;
    return activeMs / (activeMs + idleMs);
  }

  #isBusy(share: number): boolean {
    return share > busyShare && this.#connections.size >= connectionsMin;
  }

  /** Moves up to `movesMax` connections, each to the I/O thread that has the fewest connections. */
  spread(ioThreads: readonly IoThread[], movesMax = movesPerCheck): void {
    let moves = 0;
    for (const connection of this.#connections) {
      const ioThread = leastOf(ioThreads);
      if (moves === movesMax || ioThread === undefined) return;
      if (connection.thread === 0 && connection.moveTo(ioThread)) moves++;
    }
  }

  /** Moves up to `movesMax` connections back to the main thread. */
  gather(movesMax = movesPerCheck): void {
    let moves = 0;
    for (const connection of this.#connections) {
      if (moves === movesMax) return;
      if (connection.thread === 0) continue;
      connection.moveHome();
      moves++;
    }
  }
}

/** Returns the thread with the fewest connections. */
export function leastOf(ioThreads: readonly IoThread[]): IoThread | undefined {
  let least: IoThread | undefined;
  for (const ioThread of ioThreads) {
    if (least === undefined || ioThread.connections < least.connections) least = ioThread;
  }
  return least;
}

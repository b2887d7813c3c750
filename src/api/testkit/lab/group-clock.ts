/**
 * The test clock of a group of simulated servers. It wraps the clocks of the servers' machines so
 * that a test can freeze those clocks or set the time of day.
 *
 * (1) Until a test changes the test clock, each server sees its machine's clock unchanged.
 * (2) While the test clock is frozen, server timers that are not yet due do not run. The network
 *     and the application keep running.
 * (3) `advance` runs the whole simulation for at most 61 s. If the requested duration is longer,
 *     the servers' time of day jumps forward by the remainder.
 */

import type { Clock, Timer } from '../../../common/platform/clock.ts';
import type { TestClock } from '../index.ts';
import { addMethodHints } from '../method-hints.ts';
import { dayMs, milliseconds } from '../test-clock.ts';
import type { Run } from './run.ts';

const steppedMs = 60_000;
/** How long the simulation runs after a time jump, so that the servers can delete expired keys. */
const steppedAfterMs = 1000;

export class GroupClock implements TestClock {
  readonly #run: Run;
  /** Notifies the servers that the time of day was set. */
  readonly #wallClockChanged: () => void;
  /** The offset that is added to the time of day. */
  #aheadMs = 0;
  /** The total time spent frozen, up to the last resume. */
  #frozenAtUs = 0;
  /** The time at which the clock was frozen; undefined while it runs. */
  #stopsUs: number | undefined;
  #isFrozen = false;
  /** Timers that are postponed because the machine's clock fired them during a freeze. */
  #held: (() => void)[] = [];
  /** Serializes calls to `advance`. */
  #passing: Promise<void> = Promise.resolve();
  #isPassing = false;

  constructor(run: Run, wallClockChanged: () => void) {
    this.#run = run;
    this.#wallClockChanged = wallClockChanged;
  }

  /** Copies the time of day from `other`, and freezes if `other` is frozen. */
  beginAs(other: GroupClock): void {
    this.#aheadMs += other.nowMs() - this.nowMs();
    if (other.#isFrozen) this.freeze();
  }

  /**
   * Wraps one server's clock. `set` and the jumps of `advance` change that server's time of day
   * only if `isSet` is true.
   */
  clockOf(real: Clock, isSet: boolean): Clock {
    const monotonicUs = (): number => real.monotonicUs() - this.#behindUs;
    return {
      monotonicUs,
      nowMs: () => {
        const us = real.monotonicUs();
        const behindMs = Math.floor(us / 1000) - Math.floor((us - this.#behindUs) / 1000);
        return real.nowMs() - behindMs + (isSet ? this.#aheadMs : 0);
      },
      utcOffsetMs: (atMs) => real.utcOffsetMs(atMs),
      soon: (run) => real.soon(run),
      after: (delayMs, run) => this.#after(real, delayMs, run),
    };
  }

  get #behindUs(): number {
    if (this.#stopsUs === undefined) return this.#frozenAtUs;
    return this.#frozenAtUs + this.#run.world.nowUs - this.#stopsUs;
  }

  #after(real: Clock, delayMs: number, run: () => void): Timer {
    const dueUs = this.#run.world.nowUs - this.#behindUs + delayMs * 1000;
    const frozenAtUs = this.#behindUs;
    let isCancelled = false;
    const due = (): void => {
      if (isCancelled) return;
      // If the test clock has not been frozen since the timer started, the timer is due as soon as
      // the machine's clock fires it, even if the machine's clock rounded the delay.
      const isDue = this.#behindUs === frozenAtUs;
      const leftUs = isDue ? 0 : dueUs - (this.#run.world.nowUs - this.#behindUs);
      if (leftUs <= 0) run();
      else if (this.#stopsUs !== undefined) this.#held.push(due);
      else timer = real.after(leftUs / 1000, due);
    };
    let timer = real.after(delayMs, due);
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  nowMs(): number {
    const { nowUs, wallMs } = this.#run.world;
    return (
      wallMs +
      this.#aheadMs +
      Math.floor((nowUs - this.#behindUs) / 1000) -
      Math.floor(nowUs / 1000)
    );
  }

  now(): Date {
    return new Date(this.nowMs());
  }

  set(time: Date | number | string): void {
    this.#setDay(dayMs(time));
  }

  #setDay(ms: number): void {
    this.#aheadMs += ms - this.nowMs();
    this.#wallClockChanged();
  }

  freeze(): void {
    this.#isFrozen = true;
    if (!this.#isPassing) this.#stop();
  }

  resume(): void {
    this.#isFrozen = false;
    this.#proceed();
  }

  reset(): void {
    if (this.#run.dateClock === this) this.#run.dateClock = undefined;
    this.resume();
    this.#setDay(this.#run.world.wallMs);
  }

  #stop(): void {
    this.#stopsUs ??= this.#run.world.nowUs;
  }

  #proceed(): void {
    this.#frozenAtUs = this.#behindUs;
    this.#stopsUs = undefined;
    const held = this.#held;
    this.#held = [];
    for (const due of held) due();
  }

  async advance(duration: number | string): Promise<void> {
    const ms = milliseconds('advance', duration);
    const before = this.#passing;
    this.#passing = before.then(() => this.#pass(ms));
    await this.#passing;
  }

  async travel(duration: number | string): Promise<void> {
    const ms = milliseconds('travel', duration);
    this.#run.dateClock = this;
    await this.advance(ms);
  }

  async #pass(ms: number): Promise<void> {
    this.#isPassing = true;
    this.#proceed();
    // Add 1 ms, because a key is still valid during the millisecond of its expiry time.
    this.#aheadMs++;
    const steps = Math.min(ms, steppedMs);
    await this.#run.pass(steps);
    if (ms > steps) {
      const lastMs = Math.min(ms - steps, steppedAfterMs);
      this.#setDay(this.nowMs() + ms - steps - lastMs);
      await this.#run.pass(lastMs);
    }
    this.#isPassing = false;
    if (this.#isFrozen) this.#stop();
  }
}

addMethodHints(GroupClock, 'ofClocks');

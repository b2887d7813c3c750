/** Tests the clock that a group of nodes shares, on top of a clock that the test controls. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../../common/platform/clock.ts';
import { Time } from './time.ts';

const startMs = 1_000_000;

/** A clock that runs its timers when the test advances it. */
class HandClock implements Clock {
  #us = 0;
  #timers: { readonly dueUs: number; readonly run: () => void }[] = [];

  nowMs = (): number => startMs + Math.floor(this.#us / 1000);
  monotonicUs = (): number => this.#us;
  utcOffsetMs = (): number => 0;
  soon = (): void => {};

  after(delayMs: number, run: () => void) {
    const timer = { dueUs: this.#us + delayMs * 1000, run };
    this.#timers.push(timer);
    const cancel = (): void => {
      this.#timers = this.#timers.filter((each) => each !== timer);
    };
    return { cancel };
  }

  get timerCount(): number {
    return this.#timers.length;
  }

  /** With `isBusy`, due timers run late and all at once. */
  pass(ms: number, isBusy = false): void {
    const endUs = this.#us + ms * 1000;
    for (;;) {
      const [next] = this.#timers.toSorted((one, other) => one.dueUs - other.dueUs);
      if (next === undefined || next.dueUs > endUs) break;
      this.#us = isBusy ? endUs : Math.max(this.#us, next.dueUs);
      this.#timers = this.#timers.filter((each) => each !== next);
      next.run();
    }
    this.#us = endUs;
  }
}

test('timers run in the order of their due times, and those that are cancelled do not', () => {
  const real = new HandClock();
  const time = new Time(real);
  const ran: string[] = [];
  const timers = [300, 100, 200, 100].map((ms, i) => time.after(ms, () => ran.push(`${ms} ${i}`)));
  timers[2].cancel();
  real.pass(150);
  assert.deepEqual(ran, ['100 1', '100 3']);
  timers[0].cancel();
  assert.equal(real.timerCount, 0);
});

test('while time is frozen only due timers run, and it resumes from there', () => {
  const real = new HandClock();
  const time = new Time(real);
  let ran = 0;
  time.after(100, () => ran++);
  real.pass(50);
  time.stop();
  time.after(0, () => ran++);
  real.pass(1000);
  assert.deepEqual([ran, time.nowMs(), time.monotonicUs()], [1, startMs + 50, 50_000]);
  time.resume(false);
  real.pass(49);
  assert.equal(ran, 1);
  real.pass(1);
  assert.deepEqual([ran, time.nowMs()], [2, startMs + 100]);
});

test('setting the time of day leaves the monotonic clock unchanged', () => {
  const real = new HandClock();
  const time = new Time(real);
  const evenDay = time.evenDay();
  time.setDay(5_000_000);
  real.pass(10);
  assert.deepEqual([time.nowMs(), evenDay()], [5_000_010, startMs + 10]);
  assert.equal(time.monotonicUs(), 10_000);
});

test('a pause of the process is not seen by its nodes', () => {
  const real = new HandClock();
  const time = new Time(real);
  time.hidesPauses = true;
  const ticks: number[] = [];
  const tick = (): void => {
    ticks.push(time.monotonicUs() / 1000);
    time.after(100, tick);
  };
  time.after(100, tick);
  real.pass(200);
  real.pass(60_000, true);
  assert.equal(ticks.length, 3);
  assert.ok(ticks[2] - ticks[1] <= 250, `${ticks}`);
  assert.equal(time.nowMs(), startMs + 60_200);
});

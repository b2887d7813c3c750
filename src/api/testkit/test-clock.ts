/** The test clock of a server or a group of servers, and the parsing of durations and dates. */

import { delayMsMax } from '../../common/platform/clock.ts';
import { held } from '../../platforms/node/held.ts';
import type { TestClock } from './index.ts';
import type { World } from './live/world.ts';
import { addMethodHints } from './method-hints.ts';

const units: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['sec', 1000],
  ['second', 1000],
  ['m', 60_000],
  ['min', 60_000],
  ['minute', 60_000],
  ['h', 3_600_000],
  ['hour', 3_600_000],
  ['d', 86_400_000],
  ['day', 86_400_000],
  ['w', 604_800_000],
  ['week', 604_800_000],
]);
const part = /([\d.]+)\s*([a-z]+)/gi;
/** The largest time that a `Date` can represent. */
const dateMsMax = 8.64e15;

/** Converts a duration such as `90`, `'90 s'` or `'1 hour 30 minutes'` to milliseconds. */
export function milliseconds(name: string, duration: number | string): number {
  const ms = typeof duration === 'string' ? sumOf(duration) : duration;
  if (ms >= 0 && ms <= dateMsMax) return ms;
  const example = "a number of milliseconds or a string such as '30 days'";
  const given = typeof duration === 'string' ? JSON.stringify(duration) : String(duration);
  throw new TypeError(`${name} must be given ${example}, got ${given}`);
}

/**
 * Parses the argument of a node's `delay` method. The duration must not exceed the longest delay
 * that a timer supports.
 */
export function delayMs(duration: number | string): number {
  const ms = milliseconds('delay', duration);
  if (ms > delayMsMax) throw new TypeError(`delay must be at most ${delayMsMax} ms, got ${ms}`);
  return ms;
}

function sumOf(text: string): number {
  if (text.replace(part, '').trim() !== '' || text.trim() === '') return Number.NaN;
  let sum = 0;
  for (const [, count, unit] of text.matchAll(part)) {
    const name = unit.toLowerCase();
    sum += Number(count) * (units.get(name) ?? units.get(name.replace(/s$/, '')) ?? Number.NaN);
  }
  return sum;
}

/** Converts the argument of `set` to Unix time in milliseconds. */
export function dayMs(time: Date | number | string): number {
  const ms = new Date(time).getTime();
  if (ms >= 0) return ms;
  throw new TypeError(`set: expected a date in or after 1970, got ${time}`);
}

export class WorldClock implements TestClock {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  now(): Date {
    return new Date(this.#world.time.nowMs());
  }

  freeze(): void {
    this.#note('clock frozen');
    this.#world.freeze();
  }

  resume(): void {
    this.#note('clock resumed');
    this.#world.resume();
  }

  set(time: Date | number | string): void {
    this.#world.setDay(dayMs(time));
    this.#note(`clock set to ${this.now().toISOString()}`);
  }

  async advance(duration: number | string): Promise<void> {
    await this.#pass(milliseconds('advance', duration));
  }

  async travel(duration: number | string): Promise<void> {
    const ms = milliseconds('travel', duration);
    this.#world.date.link(this.#world.time.nowMs);
    await this.#pass(ms);
  }

  reset(): void {
    this.#world.date.unlink();
    this.#world.resume();
    this.#world.setDay(this.#world.time.realMs);
  }

  #pass(ms: number): Promise<void> {
    this.#note(`clock advanced by ${ms} ms`);
    return held(this.#world.pass(ms));
  }

  #note(event: string): void {
    for (const listener of this.#world.clockListeners) listener(event);
  }
}

addMethodHints(WorldClock, 'ofClocks');

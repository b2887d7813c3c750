/**
 * Exact arithmetic on timestamps and durations, which have 63 bits. Timestamps in milliseconds fit
 * in a double, so the slower bigint is used only for larger values, such as nanoseconds.
 *
 * (1) A `Time` is a number if it is a safe integer, and a bigint otherwise. Therefore `===`, `<`
 *     and `>` compare any two `Time` values exactly.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';

export type Time = number | bigint;

/** The end of a range without an upper bound. It can be compared, but not used in arithmetic. */
export const endless = Number.POSITIVE_INFINITY;
export const timeMax = 2n ** 63n - 1n;

const halfRange = 2 ** 32;
/** A time is a safe integer if the value of its high 32 bits is below this limit. */
const safeHighEnd = 2 ** 21;

export function timeOf(value: bigint): Time {
  const rounded = Number(value);
  return Number.isSafeInteger(rounded) ? rounded : value;
}

/** Combines the low and the high 32 bits of an unsigned 64-bit integer into a `Time`. */
export function joinTime(low: number, high: number): Time {
  if (high >>> 0 < safeHighEnd) return high * halfRange + (low >>> 0);
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

export function lowOf(time: Time): number {
  return typeof time === 'number' ? time | 0 : Number(BigInt.asIntN(32, time));
}

export function highOf(time: Time): number {
  if (typeof time === 'number') return Math.floor(time / halfRange) | 0;
  return Number(BigInt.asIntN(32, time >> 32n));
}

export function timeAt(view: View, ref: number, word: number): Time {
  return joinTime(view.i32(ref, word), view.i32(ref, word + 1));
}

export function setTimeAt(arena: Arena, ref: number, word: number, time: Time): void {
  arena.setI32(ref, word, lowOf(time));
  arena.setI32(ref, word + 1, highOf(time));
}

export function plus(a: Time, b: Time): Time {
  if (typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(a + b)) return a + b;
  return timeOf(BigInt(a) + BigInt(b));
}

export function minus(a: Time, b: Time): Time {
  if (typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(a - b)) return a - b;
  return timeOf(BigInt(a) - BigInt(b));
}

/** `to - from` as a double. */
export function span(from: Time, to: Time): number {
  return Number(minus(to, from));
}

export function earlier(a: Time, b: Time): Time {
  return a < b ? a : b;
}

export function later(a: Time, b: Time): Time {
  return a > b ? a : b;
}

export function half(duration: Time): Time {
  return typeof duration === 'number' ? Math.floor(duration / 2) : timeOf(duration / 2n);
}

/** Divides time into buckets of `duration`, one of which starts at `alignment`. */
export interface Grid {
  readonly duration: Time;
  readonly alignment: Time;
}

/** The start of the bucket that contains `time`. It is negative if the bucket starts before 0. */
export function bucketStart(time: Time, { alignment, duration }: Grid): Time {
  const offset = minus(time, alignment);
  const rest =
    typeof offset === 'number' && typeof duration === 'number'
      ? offset % duration
      : timeOf(BigInt(offset) % BigInt(duration));
  return minus(time, rest < 0 ? plus(rest, duration) : rest);
}

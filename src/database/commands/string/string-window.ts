/** Resolves the start and end indexes of GETRANGE, BITCOUNT and BITPOS. */
import type { Args } from '../../engine/args.ts';

/**
 * Returns true if the indexes at arguments `index` and `index + 1` are both negative and the start
 * is after the end, which gives an empty range. This needs its own check, because indexes before
 * the start of the string are clamped to 0, and two such indexes would select the first byte.
 */
export function isBackwards(args: Args, index: number): boolean {
  const first = args.integer(index);
  const last = args.integer(index + 1);
  if (first >= 0 || last >= 0) return false;
  if (first !== last || Number.isSafeInteger(first)) return first > last;
  return args.int64(index) > args.int64(index + 1);
}

/** Resolves the start index. A negative index counts from the end. The result is at least 0. */
export function windowStart(index: number, length: number): number {
  return Math.max(0, index < 0 ? index + length : index);
}

/** Resolves the inclusive end index. Returns -1 for an empty string. */
export function windowEnd(index: number, length: number): number {
  return Math.min(windowStart(index, length), length - 1);
}

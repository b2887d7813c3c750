/**
 * Parses strings and numbers as the C library does, because Redis reads directive values that way.
 * A string ends at its first NUL; `strtoll` skips whitespace, accepts a sign and stops after the
 * digits. All strings are Latin-1.
 */
import { asciiLower, isWhitespace } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { parseInt64 } from '../../../common/base/number.ts';
import { int64Max } from './directive.ts';

const int64Min = -int64Max - 1n;
const uint64Max = 2n * int64Max + 1n;

/** Returns the string up to its first NUL. */
export function untilNul(text: string): string {
  const nul = text.indexOf('\0');
  return nul < 0 ? text : text.slice(0, nul);
}

/**
 * Parses the whole string like `strtoll`. Returns undefined if anything follows the digits, and 0
 * for an empty string.
 */
export function parseLoose(text: string, base: 8 | 10): bigint | undefined {
  const all = untilNul(text);
  let at = 0;
  while (at < all.length && isWhitespace(all[at])) at++;
  const isNegative = all[at] === '-';
  if (isNegative || all[at] === '+') at++;
  const from = at;
  let value = 0n;
  for (; at < all.length; at++) {
    const digit = all.charCodeAt(at) - 0x30;
    if (digit < 0 || digit >= base) break;
    value = value * BigInt(base) + BigInt(digit);
  }
  if (at < all.length || (at === from && all.length > 0)) return undefined;
  return clampInt64(isNegative ? -value : value);
}

function clampInt64(value: bigint): bigint {
  if (value > int64Max) return int64Max;
  return value < int64Min ? int64Min : value;
}

/** Returns true if `parseLoose` may have clamped the number to 64 bits. */
export function isClamped(value: bigint): boolean {
  return value === int64Max || value === int64Min;
}

/** Parses an integer without whitespace, plus sign or leading zeros, or returns undefined. */
export function parseStrict(text: string): bigint | undefined {
  return parseInt64(latin1Bytes(text), 0, text.length);
}

const memoryUnits: ReadonlyMap<string, bigint> = new Map([
  ['', 1n],
  ['b', 1n],
  ['k', 1_000n],
  ['kb', 1_024n],
  ['m', 1_000_000n],
  ['mb', 1_024n ** 2n],
  ['g', 1_000_000_000n],
  ['gb', 1_024n ** 3n],
]);

const memoryDigitsMax = 127;

/**
 * Parses a byte count with an optional unit, or returns undefined. As in Redis, a number that
 * exceeds 64 bits is clamped, but its product with the unit wraps around. A string without digits
 * means 0.
 */
export function parseMemory(text: string): bigint | undefined {
  const all = untilNul(text);
  let at = 0;
  while (at < all.length && all[at] >= '0' && all[at] <= '9') at++;
  const unit = memoryUnits.get(asciiLower(all.slice(at)));
  if (unit === undefined || at > memoryDigitsMax) return undefined;
  const digits = BigInt(all.slice(0, at));
  return BigInt.asUintN(64, (digits > uint64Max ? uint64Max : digits) * unit);
}

/** Formats a byte count with the largest of gb, mb and kb that divides it exactly. */
export function formatMemory(bytes: bigint): string {
  if (bytes === 0n) return '0';
  if (bytes % 1_024n ** 3n === 0n) return `${bytes / 1_024n ** 3n}gb`;
  if (bytes % 1_024n ** 2n === 0n) return `${bytes / 1_024n ** 2n}mb`;
  return bytes % 1_024n === 0n ? `${bytes / 1_024n}kb` : `${bytes}`;
}

/**
 * Parses and formats numbers in byte ranges, and represents an int64 as two halves.
 *
 * Commands use 64-bit integers, but JavaScript numbers are exact only up to 2^53 - 1. There are
 * therefore three parsers:
 *
 *   parseSafeInteger    exact or NaN; no allocation; tried first by hot commands
 *   parseIntegerLossy   the whole int64 range, rounded beyond 2^53; for counts and indexes
 *   parseInt64          the whole range exactly, as a BigInt; for everything else
 *
 * All three accept the strict syntax of Redis's string2ll: an optional '-', then digits without
 * leading zeros (except "0" itself); no '+', no space, no "-0".
 *
 * Doubles are parsed like C's strtod and formatted like Redis; `grisu.ts` explains why that differs
 * from JavaScript.
 *
 * A stored int64 consists of two int32 halves, `lo` and `hi`. In two's complement, the value that
 * the halves represent is hi * 2^32 + (lo as unsigned). Functions that take halves accept `lo`
 * signed or unsigned.
 */
import { asciiLower } from './ascii.ts';
import { latin1, writeLatin1 } from './bytes.ts';
import {
  doubleFormat,
  hexDigit,
  parseExponent,
  parseHexFloat,
  roundToFormat,
  toDouble,
} from './digits/binary-float.ts';
import { exactTens, quickDigits, quotientOfDigits, roundedDigits } from './digits/double-digits.ts';
import { formatGeneral } from './digits/general-text.ts';
import { shortDigits, shortDigitsMax } from './digits/grisu.ts';

const minus = 0x2d;
const zero = 0x30;
const twoTo32 = 0x1_0000_0000;
const billion = 1_000_000_000;

/**
 * The maximum number of bytes that `writeInteger` and `writeInt64` write, which is the length of
 * "-9223372036854775808". The same maximum applies to `writeBigint` if its value is an int64.
 */
export const integerBytesMax = 20;

/**
 * Parses an integer. Returns NaN if the bytes are not an integer, or if the value is outside
 * ±(2^53 - 1).
 * @hot
 */
export function parseSafeInteger(bytes: Uint8Array, start: number, end: number): number {
  const negative = end - start > 1 && bytes[start] === minus;
  let at = negative ? start + 1 : start;
  const digits = end - at;
  if (digits <= 0 || digits > 16) return Number.NaN;
  const first = bytes[at++] - zero;
  if (first < 1 || first > 9) return first === 0 && end - start === 1 ? 0 : Number.NaN;
  let value = first;
  const smallEnd = digits > 9 ? at + 8 : end;
  for (; at < smallEnd; at++) {
    const digit = bytes[at] - zero;
    if (digit >>> 0 > 9) return Number.NaN;
    value = (Math.imul(value, 10) + digit) | 0;
  }
  // A 16-digit value may be rounded, but rounding is monotonic, so the range check still works.
  let wide = value;
  for (; at < end; at++) {
    const digit = bytes[at] - zero;
    if (digit >>> 0 > 9) return Number.NaN;
    wide = wide * 10 + digit;
  }
  if (wide > Number.MAX_SAFE_INTEGER) return Number.NaN;
  return negative ? -wide : wide;
}

/**
 * The result of `scanInt64`: abs(value) = scanned[0] * 10^9 + scanned[1]. An array is used because
 * V8 would allocate a heap object for each double stored in a module variable.
 */
const scanned = new Float64Array(2);

function digitsValue(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = bytes[at] - zero;
    if (digit >>> 0 > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return value;
}

/** Returns true if the range is an int64, and stores its magnitude in `scanned`. */
function scanInt64(bytes: Uint8Array, start: number, end: number): boolean {
  const negative = end - start > 1 && bytes[start] === minus;
  const from = negative ? start + 1 : start;
  const digits = end - from;
  if (digits <= 0 || digits > 19) return false;
  if (bytes[from] === zero && end - start > 1) return false;
  const cut = digits > 9 ? end - 9 : from;
  const upper = digitsValue(bytes, from, cut);
  const lower = digitsValue(bytes, cut, end);
  if (Number.isNaN(upper) || Number.isNaN(lower)) return false;
  scanned[0] = upper;
  scanned[1] = lower;
  if (upper !== 9_223_372_036) return upper < 9_223_372_036;
  return lower <= (negative ? 854_775_808 : 854_775_807);
}

export function isInt64(bytes: Uint8Array, start: number, end: number): boolean {
  return scanInt64(bytes, start, end);
}

/** Parses an int64. Returns undefined if the bytes are not a valid int64. */
export function parseInt64(bytes: Uint8Array, start: number, end: number): bigint | undefined {
  if (!scanInt64(bytes, start, end)) return undefined;
  const magnitude = BigInt(scanned[0]) * 1_000_000_000n + BigInt(scanned[1]);
  return bytes[start] === minus ? -magnitude : magnitude;
}

/** Like `parseSafeInteger`, but accepts any int64 and rounds it to the nearest double. */
export function parseIntegerLossy(bytes: Uint8Array, start: number, end: number): number {
  const exact = parseSafeInteger(bytes, start, end);
  if (!Number.isNaN(exact) || !scanInt64(bytes, start, end)) return exact;
  // Convert through BigInt, because combining the two parts in `scanned` as doubles would round
  // twice.
  return Number(parseInt64(bytes, start, end));
}

/** The low half of a safe integer. */
export function loOf(value: number): number {
  return value | 0;
}

/** The high half of a safe integer. */
export function hiOf(value: number): number {
  return Math.floor(value / twoTo32) | 0;
}

/**
 * Combines the halves into one number. The result is exact if `isSafeInt64(lo, hi)` is true, and
 * may be rounded otherwise.
 */
export function joinInt64(lo: number, hi: number): number {
  return hi * twoTo32 + (lo >>> 0);
}

/** Returns true if the halves represent an integer within ±(2^53 - 1). */
export function isSafeInt64(lo: number, hi: number): boolean {
  if (hi < -0x20_0000 || hi > 0x1f_ffff) return false;
  return hi !== -0x20_0000 || lo !== 0;
}

export function bigintOf(lo: number, hi: number): bigint {
  return (BigInt(hi) << 32n) | BigInt(lo >>> 0);
}

/** The low half of an int64. */
export function loOfBigint(value: bigint): number {
  return Number(BigInt.asIntN(32, value));
}

/** The high half of an int64. */
export function hiOfBigint(value: bigint): number {
  return Number(BigInt.asIntN(32, value >> 32n));
}

/** Returns the number of decimal digits of 0 <= value < 2^31. */
function digitsOfSmall(value: number): number {
  if (value < 10_000) {
    if (value < 100) return value < 10 ? 1 : 2;
    return value < 1000 ? 3 : 4;
  }
  if (value < 100_000_000) {
    if (value < 1_000_000) return value < 100_000 ? 5 : 6;
    return value < 10_000_000 ? 7 : 8;
  }
  return value < billion ? 9 : 10;
}

/**
 * Writes 0 <= value < 2^31 so that its last digit is at `end - 1`. Returns the position of its
 * first digit.
 */
function writeSmallBefore(value: number, target: Uint8Array, end: number): number {
  let left = value | 0;
  let at = end;
  do {
    const tenth = (left / 10) | 0;
    target[--at] = zero + (left - tenth * 10);
    left = tenth;
  } while (left !== 0);
  return at;
}

/** Writes 0 <= value < 10^9 as exactly nine digits. */
function writeNineDigits(value: number, target: Uint8Array, at: number): number {
  const begin = writeSmallBefore(value, target, at + 9);
  for (let i = at; i < begin; i++) target[i] = zero;
  return at + 9;
}

function writeMagnitude(value: number, target: Uint8Array, at: number): number {
  if (value <= 0x7fff_ffff) {
    const end = at + digitsOfSmall(value);
    writeSmallBefore(value, target, end);
    return end;
  }
  const upper = Math.floor(value / billion);
  return writeNineDigits(value - upper * billion, target, writeMagnitude(upper, target, at));
}

/**
 * Writes a safe integer in decimal (-0 as "0"), using at most 17 bytes. Returns the position after
 * the last byte written.
 * @hot
 */
export function writeInteger(value: number, target: Uint8Array, at: number): number {
  if (value >= 0) return writeMagnitude(value, target, at);
  target[at] = minus;
  return writeMagnitude(-value, target, at + 1);
}

/** Returns the number of bytes that `writeInteger` writes for the value. */
export function integerLength(value: number): number {
  let left = Math.abs(value);
  let length = value < 0 ? 1 : 0;
  while (left > 0x7fff_ffff) {
    left = Math.floor(left / billion);
    length += 9;
  }
  return length + digitsOfSmall(left);
}

export function writeBigint(value: bigint, target: Uint8Array, at: number): number {
  return writeLatin1(value.toString(), target, at);
}

/** Writes an int64 given as halves; returns the position after it. */
export function writeInt64(lo: number, hi: number, target: Uint8Array, at: number): number {
  if (isSafeInt64(lo, hi)) return writeInteger(joinInt64(lo, hi), target, at);
  const negative = hi < 0;
  if (negative) target[at] = minus;
  // The magnitude as unsigned halves. They can also hold 2^63, the magnitude of -2^63.
  const low = (negative ? -lo : lo) >>> 0;
  const high = (negative ? (low === 0 ? -hi : ~hi) : hi) >>> 0;
  // Long division by 10^9 in steps of 16 bits, so that each partial dividend stays below 2^53.
  const highQuotient = Math.floor(high / billion);
  const middle = (high % billion) * 0x1_0000 + (low >>> 16);
  const middleQuotient = Math.floor(middle / billion);
  const last = (middle % billion) * 0x1_0000 + (low & 0xffff);
  const lastQuotient = Math.floor(last / billion);
  const upper = highQuotient * twoTo32 + middleQuotient * 0x1_0000 + lastQuotient;
  return writeNineDigits(
    last % billion,
    target,
    writeMagnitude(upper, target, negative ? at + 1 : at),
  );
}

const plus = 0x2b;
const point = 0x2e;
/** A double holds any integer with this many digits. */
const exactDigitsMax = 15;
/** The most further digits that `quotientOfDigits` accepts. */
const tailDigitsMax = 4;

/** Compares the range with a lower-case word, ignoring case. */
function isWord(bytes: Uint8Array, start: number, end: number, word: string): boolean {
  if (end - start !== word.length) return false;
  for (let i = 0; i < word.length; i++) {
    if ((bytes[start + i] | 0x20) !== word.charCodeAt(i)) return false;
  }
  return true;
}

/** Parses a decimal number without a sign. Returns NaN if it is invalid. */
function parseUnsignedDecimal(bytes: Uint8Array, start: number, end: number): number {
  let mantissa = 0;
  let tail = 0;
  let significant = 0;
  let digits = 0;
  let fractionDigits = 0;
  let hasPoint = false;
  let at = start;
  for (; at < end; at++) {
    const digit = bytes[at] - zero;
    if (digit >>> 0 > 9) {
      if (bytes[at] !== point || hasPoint) break;
      hasPoint = true;
      continue;
    }
    digits++;
    if (hasPoint) fractionDigits++;
    if (digit !== 0 || significant !== 0) significant++;
    if (significant <= exactDigitsMax) mantissa = mantissa * 10 + digit;
    else tail = tail * 10 + digit;
  }
  if (digits === 0) return Number.NaN;
  let power = 0;
  if (at < end) {
    if ((bytes[at] | 0x20) !== 0x65) return Number.NaN;
    power = parseExponent(bytes, at + 1, end);
    if (Number.isNaN(power)) return Number.NaN;
  }
  power -= fractionDigits;
  // Both operands are exact, so the multiplication or division is the only rounding step.
  if (significant <= exactDigitsMax) {
    if (power >= 0 && power <= 22) return mantissa * exactTens[power];
    if (power < 0 && power >= -22) return mantissa / exactTens[-power];
  } else if (significant <= exactDigitsMax + tailDigitsMax && power <= 0 && power >= -22) {
    const scale = exactTens[significant - exactDigitsMax];
    // `-power` would be -0 for an integer, and V8 would deoptimize this function again and again.
    const value = quotientOfDigits(mantissa, scale, tail, exactTens[Math.abs(power)]);
    if (!Number.isNaN(value)) return value;
  }
  return Number(latin1(bytes, start, end));
}

function parseUnsignedDouble(bytes: Uint8Array, start: number, end: number): number {
  const isHex = end - start > 1 && bytes[start] === zero && (bytes[start + 1] | 0x20) === 0x78;
  if (isHex) {
    const exact = parseHexFloat(bytes, start + 2, end);
    if (exact === undefined) return Number.NaN;
    const rounded = roundToFormat(exact, doubleFormat);
    return rounded === undefined ? Number.POSITIVE_INFINITY : toDouble(rounded);
  }
  if (isWord(bytes, start, end, 'inf') || isWord(bytes, start, end, 'infinity')) {
    return Number.POSITIVE_INFINITY;
  }
  return parseUnsignedDecimal(bytes, start, end);
}

function afterSign(bytes: Uint8Array, start: number, end: number): number {
  return start < end && (bytes[start] === minus || bytes[start] === plus) ? start + 1 : start;
}

/** Parses the whole range like C's strtod. Returns NaN for invalid input and for "nan". */
function parseWhole(bytes: Uint8Array, start: number, end: number): number {
  const from = afterSign(bytes, start, end);
  const magnitude = parseUnsignedDouble(bytes, from, end);
  return from > start && bytes[start] === minus ? -magnitude : magnitude;
}

/** Returns true if a zero or infinite result is an underflow or overflow (ERANGE in C). */
function isOutOfRange(value: number, bytes: Uint8Array, start: number, end: number): boolean {
  const from = afterSign(bytes, start, end);
  if (value !== 0) return bytes[from] === point || hexDigit(bytes[from]) >= 0;
  const isHex = end - from > 1 && (bytes[from + 1] | 0x20) === 0x78;
  const exponentMark = isHex ? 0x70 : 0x65;
  for (let at = isHex ? from + 2 : from; at < end; at++) {
    if ((bytes[at] | 0x20) === exponentMark) return false;
    if (bytes[at] !== zero && bytes[at] !== point) return true;
  }
  return false;
}

/**
 * Parses a double as Redis parses scores: C's decimal or hexadecimal notation, or an infinity, with
 * nothing before or after it. Returns undefined for invalid input, NaN, overflow and underflow.
 */
export function parseDouble(bytes: Uint8Array, start: number, end: number): number | undefined {
  const value = parseWhole(bytes, start, end);
  if (Number.isNaN(value)) return undefined;
  if (value !== 0 && Number.isFinite(value)) return value;
  return isOutOfRange(value, bytes, start, end) ? undefined : value;
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}

/**
 * Parses a bound of ZRANGEBYSCORE or a related command. Redis calls strtod and checks only for
 * trailing characters. Leading white space is therefore skipped, a zero byte ends the input,
 * overflow gives infinity, and underflow or empty input gives zero.
 */
export function parseDoubleLoosely(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | undefined {
  let stop = start;
  while (stop < end && bytes[stop] !== 0) stop++;
  if (stop === start) return 0;
  let from = start;
  while (from < stop && isSpace(bytes[from])) from++;
  const value = parseWhole(bytes, from, stop);
  return Number.isNaN(value) ? undefined : value;
}

const digitBytes = new Uint8Array(shortDigitsMax);

/** The most bytes that `writeDouble` writes. */
export const doubleBytesMax = 32;

function writeZeros(count: number, target: Uint8Array, at: number): number {
  for (let i = at; i < at + count; i++) target[i] = zero;
  return at + count;
}

function writeDigits(from: number, to: number, target: Uint8Array, at: number): number {
  let next = at;
  for (let i = from; i < to; i++) target[next++] = digitBytes[i];
  return next;
}

function writeScientific(count: number, exponent: number, target: Uint8Array, at: number): number {
  let next = writeDigits(0, 1, target, at);
  if (count > 1) {
    target[next++] = point;
    next = writeDigits(1, count, target, next);
  }
  target[next++] = 0x65;
  target[next++] = exponent < 0 ? minus : plus;
  return writeInteger(Math.abs(exponent), target, next);
}

/** Writes a positive finite double, in plain or scientific notation depending on its exponent. */
function writePositive(value: number, target: Uint8Array, at: number): number {
  const found = quickDigits(value, digitBytes) || shortDigits(value, digitBytes);
  const count = found & 31;
  const power = found >> 5;
  const exponent = power + count - 1;
  if (power >= 0 && exponent < count + 7) {
    return writeZeros(power, target, writeDigits(0, count, target, at));
  }
  if (power >= 0 || (power <= -7 && Math.abs(exponent) >= 4)) {
    return writeScientific(count, exponent, target, at);
  }
  return writeFraction(count, power, target, at);
}

/** Writes `digitBytes` × 10^power in plain notation. The power is negative. */
function writeFraction(count: number, power: number, target: Uint8Array, at: number): number {
  const whole = count + power;
  if (whole > 0) {
    const next = writeDigits(0, whole, target, at);
    target[next] = point;
    return writeDigits(whole, count, target, next + 1);
  }
  target[at] = zero;
  target[at + 1] = point;
  return writeDigits(0, count, target, writeZeros(-whole, target, at + 2));
}

/** `writeDouble` writes integers up to this magnitude in full, never in scientific notation. */
const plainIntegerMax = 2 ** 62;

/**
 * Writes a double as Redis prints scores, using at most `doubleBytesMax` bytes. Returns the
 * position after the last byte written. @hot
 */
export function writeDouble(value: number, target: Uint8Array, at: number): number {
  if (value === Math.trunc(value) && Math.abs(value) <= plainIntegerMax && value !== 0) {
    if (Number.isSafeInteger(value)) return writeInteger(value, target, at);
    return writeInt64(loOf(value), hiOf(value), target, at);
  }
  return writeShortDouble(value, target, at);
}

/**
 * Writes a double with just enough digits to identify it. Even an integer can come out in
 * scientific notation. `writeDouble` calls this function for the values that it does not write as
 * plain integers. Other callers, such as DEBUG DIGEST, use it for all scores.
 */
export function writeShortDouble(value: number, target: Uint8Array, at: number): number {
  if (value === 0) return writeLatin1(Object.is(value, -0) ? '-0' : '0', target, at);
  if (Number.isNaN(value)) return writeLatin1('nan', target, at);
  let next = at;
  if (value < 0) target[next++] = minus;
  const magnitude = Math.abs(value);
  if (magnitude === Number.POSITIVE_INFINITY) return writeLatin1('inf', target, next);
  return writePositive(magnitude, target, next);
}

/** Like `formatGeneral`, but writes at most `doubleBytesMax` bytes and returns their end. */
export function writeGeneral(value: number, target: Uint8Array, at: number): number {
  if (Number.isSafeInteger(value)) return writeDouble(value, target, at);
  const found = roundedDigits(Math.abs(value), digitBytes);
  if (found === 0) return writeLatin1(formatGeneral(value), target, at);
  target[at] = minus;
  return writeFraction(found & 31, found >> 5, target, value < 0 ? at + 1 : at);
}

const textBytes = new Uint8Array(doubleBytesMax);

/** Like `writeDouble`, but returns a string. */
export function formatDouble(value: number): string {
  return latin1(textBytes, 0, writeDouble(value, textBytes, 0));
}

const memoryUnits: Readonly<Record<string, bigint>> = {
  '': 1n,
  b: 1n,
  k: 1000n,
  kb: 1024n,
  m: 1000n ** 2n,
  mb: 1024n ** 2n,
  g: 1000n ** 3n,
  gb: 1024n ** 3n,
};

const memoryDigitsMax = 127;

/**
 * Parses a memory size from the configuration into bytes: digits, then optionally a
 * case-insensitive unit (b, k, kb, m, mb, g or gb). Returns undefined if the text is invalid. As in
 * Redis, missing digits mean 0, the number saturates at 2^64 - 1, and the product of number and
 * unit wraps at 2^64. Results above 2^53 are rounded.
 */
export function parseMemory(text: string): number | undefined {
  let digits = 0;
  while (digits < text.length && text[digits] >= '0' && text[digits] <= '9') digits++;
  const unit = asciiLower(text.slice(digits));
  if (!Object.hasOwn(memoryUnits, unit) || digits > memoryDigitsMax) return undefined;
  const saturated = 2n ** 64n - 1n;
  const amount = BigInt(text.slice(0, digits) || '0');
  const bounded = amount > saturated ? saturated : amount;
  return Number(BigInt.asUintN(64, bounded * memoryUnits[unit]));
}

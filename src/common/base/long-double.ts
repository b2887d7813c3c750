/**
 * Emulates C's `long double` on x86-64 (x87 extended precision, with a 64-bit mantissa) for
 * INCRBYFLOAT, HINCRBYFLOAT and blocking timeouts: parsing, addition, multiplication and
 * formatting. It uses BigInt, because the results must be exact.
 *
 * (1) Every operation rounds the exact result once, to nearest with ties to even.
 * (2) The sign of zero is not preserved, because it is never printed.
 * (3) There is no NaN. Operations return undefined instead.
 * (4) Input is limited to `longDoubleTextMax` bytes, which bounds the CPU time spent on one number.
 */
import { asciiLower } from './ascii.ts';
import { latin1 } from './bytes.ts';
import {
  type BinaryFloat,
  bitLength,
  extendedFormat,
  hexDigit,
  parseExponent,
  parseHexFloat,
  roundToFormat,
  shiftRounding,
} from './digits/binary-float.ts';

/** sign × mantissa × 2^exponent; an infinite value has 'infinite' true and mantissa 0. */
export interface LongDouble {
  readonly negative: boolean;
  readonly infinite: boolean;
  readonly mantissa: bigint;
  readonly exponent: number;
}

/** Longer input is rejected, because Redis copies it into a NUL-terminated 5 KiB buffer. */
export const longDoubleTextMax = 5 * 1024 - 1;

/** The number of digits printed after the decimal point, before trailing zeros are removed. */
const fractionDigits = 17;

/** The decimal exponent of every representable value is well within this bound. */
const decimalPowerMax = 5000;

const zero: LongDouble = { negative: false, infinite: false, mantissa: 0n, exponent: 0 };
export const zeroLongDouble: LongDouble = zero;
/** The largest finite value. */
export const longDoubleMax: LongDouble = { ...zero, mantissa: 2n ** 64n - 1n, exponent: 16_320 };

const smallPowers = Array.from({ length: fractionDigits + 1 }, (_, i) => 10n ** BigInt(i));

function powerOfTen(power: number): bigint {
  return power < smallPowers.length ? smallPowers[power] : 10n ** BigInt(power);
}

function finite(negative: boolean, value: BinaryFloat): LongDouble | undefined {
  const rounded = roundToFormat(value, extendedFormat);
  return rounded && { negative, infinite: false, ...rounded };
}

interface Decimal {
  readonly digits: bigint;
  /** value = digits × 10^power */
  readonly power: number;
}

function parseDecimal(bytes: Uint8Array, start: number, end: number): Decimal | undefined {
  let at = start;
  let pointAt = -1;
  let value = 0;
  for (; at < end; at++) {
    if (bytes[at] === 0x2e && pointAt < 0) pointAt = at;
    else if ((bytes[at] - 0x30) >>> 0 > 9) break;
    else value = value * 10 + (bytes[at] - 0x30);
  }
  if (at - start === (pointAt < 0 ? 0 : 1)) return undefined;
  let power = 0;
  if (at < end) {
    if ((bytes[at] | 0x20) !== 0x65) return undefined;
    power = parseExponent(bytes, at + 1, end);
    if (Number.isNaN(power)) return undefined;
  }
  const digits = Number.isSafeInteger(value)
    ? BigInt(value)
    : BigInt(latin1(bytes, start, at).replace('.', ''));
  return { digits, power: pointAt < 0 ? power : power - (at - pointAt - 1) };
}

/**
 * Converts a decimal to a binary fraction. The fraction has enough precision that rounding it gives
 * the same result as rounding the exact decimal.
 */
function toBinary(decimal: Decimal): BinaryFloat {
  const { digits, power } = decimal;
  if (power >= 0) return { mantissa: digits * powerOfTen(power), exponent: 0 };
  const divisor = powerOfTen(-power);
  const shift = Math.max(0, bitLength(divisor) - bitLength(digits) + 70);
  const scaled = digits << BigInt(shift);
  const quotient = scaled / divisor;
  // Append a sticky bit, which is 1 if the division left a remainder, so that rounding is correct.
  const sticky = quotient * divisor === scaled ? 0n : 1n;
  return { mantissa: (quotient << 1n) | sticky, exponent: -shift - 1 };
}

function parseUnsigned(bytes: Uint8Array, start: number, end: number): BinaryFloat | undefined {
  if (end - start > 1 && bytes[start] === 0x30 && (bytes[start + 1] | 0x20) === 0x78) {
    return parseHexFloat(bytes, start + 2, end);
  }
  const decimal = parseDecimal(bytes, start, end);
  if (decimal === undefined) return undefined;
  if (decimal.digits === 0n) return { mantissa: 0n, exponent: 0 };
  // Catch values far out of range before computing a huge power of ten.
  const firstPower = decimal.power + (end - start);
  if (firstPower < -decimalPowerMax) return { mantissa: 1n, exponent: -1_000_000 };
  if (decimal.power > decimalPowerMax) return { mantissa: 1n, exponent: 1_000_000 };
  return toBinary(decimal);
}

/**
 * Parses C's decimal or hexadecimal notation, or an infinity, with nothing before or after it.
 * Returns undefined for invalid input, NaN, input longer than `longDoubleTextMax`, overflow and
 * underflow.
 */
export function parseLongDouble(
  bytes: Uint8Array,
  start: number,
  end: number,
): LongDouble | undefined {
  if (end - start > longDoubleTextMax || end === start) return undefined;
  const negative = bytes[start] === 0x2d;
  const from = negative || bytes[start] === 0x2b ? start + 1 : start;
  if (from === end) return undefined;
  if (bytes[from] !== 0x2e && hexDigit(bytes[from]) < 0) {
    const word = asciiLower(latin1(bytes, from, end));
    const isInfinite = word === 'inf' || word === 'infinity';
    return isInfinite ? { ...zero, negative, infinite: true } : undefined;
  }
  const exact = parseUnsigned(bytes, from, end);
  if (exact === undefined) return undefined;
  const parsed = finite(negative, exact);
  const isTooSmall = parsed?.mantissa === 0n && exact.mantissa !== 0n;
  return isTooSmall ? undefined : parsed;
}

/** The same value as a long double. Undefined for NaN. */
export function longDoubleOf(value: number): LongDouble | undefined {
  if (Number.isNaN(value)) return undefined;
  const negative = value < 0;
  const magnitude = Math.abs(value);
  if (magnitude === Number.POSITIVE_INFINITY) return { ...zero, negative, infinite: true };
  let fraction = magnitude;
  let exponent = 0;
  // This is exact: scaling by two only moves the point, and every double is a multiple of 2^-1074.
  while (!Number.isInteger(fraction)) {
    const step = fraction < 1 && exponent > -1000 ? 64 : 1;
    fraction *= 2 ** step;
    exponent -= step;
  }
  return finite(negative, { mantissa: BigInt(fraction), exponent });
}

function signed(value: LongDouble): bigint {
  return value.negative ? -value.mantissa : value.mantissa;
}

export function minusLongDouble(value: LongDouble): LongDouble {
  return { ...value, negative: !value.negative };
}

/** Returns a negative number if a < b, a positive one if a > b, and otherwise 0. */
export function compareLongDouble(a: LongDouble, b: LongDouble): number {
  if (a.infinite || b.infinite) return infiniteSign(a) - infiniteSign(b);
  const exponent = Math.min(a.exponent, b.exponent);
  const one = signed(a) << BigInt(a.exponent - exponent);
  const other = signed(b) << BigInt(b.exponent - exponent);
  return one < other ? -1 : one > other ? 1 : 0;
}

function infiniteSign({ infinite, negative }: LongDouble): number {
  if (!infinite) return 0;
  return negative ? -1 : 1;
}

/** Returns a + b, or undefined if the sum is infinite or NaN. */
export function addLongDouble(a: LongDouble, b: LongDouble): LongDouble | undefined {
  if (a.infinite || b.infinite) return undefined;
  if (a.mantissa === 0n) return b;
  if (b.mantissa === 0n) return a;
  const exponent = Math.min(a.exponent, b.exponent);
  const sum =
    (signed(a) << BigInt(a.exponent - exponent)) + (signed(b) << BigInt(b.exponent - exponent));
  const negative = sum < 0n;
  return finite(negative, { mantissa: negative ? -sum : sum, exponent });
}

/**
 * Returns the ceiling of value × factor, after rounding the product to the format as C does.
 * Returns ±Infinity on overflow.
 */
export function ceilOfProduct(value: LongDouble, factor: number): number {
  const sign = value.negative ? -1 : 1;
  const product = { mantissa: value.mantissa * BigInt(factor), exponent: value.exponent };
  const rounded = value.infinite ? undefined : roundToFormat(product, extendedFormat);
  if (rounded === undefined) return sign * Number.POSITIVE_INFINITY;
  const { mantissa, exponent } = rounded;
  if (exponent >= 0) return sign * Number(mantissa << BigInt(exponent));
  const whole = mantissa >> BigInt(-exponent);
  const isExact = whole << BigInt(-exponent) === mantissa;
  if (value.negative) return 0 - Number(whole);
  return Number(isExact ? whole : whole + 1n);
}

/**
 * Formats the value in Redis's human-readable form: no exponent, and at most 17 digits after the
 * point.
 */
export function formatLongDouble(value: LongDouble): string {
  const { mantissa, exponent, negative } = value;
  const sign = negative ? '-' : '';
  if (value.infinite) return `${sign}inf`;
  if (exponent >= 0) {
    const whole = (mantissa << BigInt(exponent)).toString();
    return whole === '0' ? whole : sign + whole;
  }
  const scaled = shiftRounding(mantissa * powerOfTen(fractionDigits), -exponent);
  const digits = scaled.toString().padStart(fractionDigits + 1, '0');
  const point = digits.length - fractionDigits;
  let end = digits.length;
  while (end > point && digits[end - 1] === '0') end--;
  const whole = digits.slice(0, point);
  if (end === point) return whole === '0' ? whole : sign + whole;
  return `${sign}${whole}.${digits.slice(point, end)}`;
}

const significantDigits = 17;

/** Formats the value like `%.17g`: 17 significant digits, with an exponent if necessary. */
export function formatLongDoubleBriefly(value: LongDouble): string {
  const { exponent, mantissa, negative } = value;
  const sign = negative ? '-' : '';
  if (value.infinite) return `${sign}inf`;
  if (mantissa === 0n) return '0';
  let power = Math.floor((bitLength(mantissa) + exponent - 1) * Math.log10(2));
  let digits = '';
  do {
    digits = scaledDigits(mantissa, exponent, significantDigits - 1 - power).toString();
    power++;
  } while (digits.length > significantDigits);
  power--;
  const short = digits.replace(/0+$/, '');
  if (power < -4 || power >= significantDigits) {
    const fraction = short.length > 1 ? `.${short.slice(1)}` : '';
    const size = String(Math.abs(power)).padStart(2, '0');
    return `${sign}${short[0]}${fraction}e${power < 0 ? '-' : '+'}${size}`;
  }
  if (power < 0) return `${sign}0.${'0'.repeat(-power - 1)}${short}`;
  const whole = short.slice(0, power + 1).padEnd(power + 1, '0');
  return short.length > power + 1 ? `${sign}${whole}.${short.slice(power + 1)}` : sign + whole;
}

/** mantissa × 2^exponent × 10^power, rounded to the nearest, ties to even. */
function scaledDigits(mantissa: bigint, exponent: number, power: number): bigint {
  const above = powerOfTen(Math.max(power, 0)) << BigInt(Math.max(exponent, 0));
  const below = powerOfTen(Math.max(-power, 0)) << BigInt(Math.max(-exponent, 0));
  const product = mantissa * above;
  const quotient = product / below;
  const rest = 2n * (product - quotient * below);
  const isUp = rest > below || (rest === below && (quotient & 1n) === 1n);
  return isUp ? quotient + 1n : quotient;
}

/** Truncates the value towards zero. */
export function truncateLongDouble({ exponent, mantissa, negative }: LongDouble): bigint {
  const whole = exponent >= 0 ? mantissa << BigInt(exponent) : mantissa >> BigInt(-exponent);
  return negative ? -whole : whole;
}

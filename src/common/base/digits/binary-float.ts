/**
 * Exact binary fractions m × 2^e, where m is a BigInt. They are the intermediate form between text
 * and a floating-point format when a double is not precise enough. Only rare code paths use them:
 * hexadecimal notation, and the 64-bit mantissas of `long-double.ts`.
 */

/** mantissa × 2^exponent; the mantissa is not negative. */
export interface BinaryFloat {
  readonly mantissa: bigint;
  readonly exponent: number;
}

/**
 * A floating-point format. `precision` is the width of the mantissa in bits. The exponent limits
 * are bounds on e in m × 2^e, where the mantissa m is an integer.
 */
export interface FloatFormat {
  readonly precision: number;
  /** The exponent of subnormal numbers. */
  readonly exponentMin: number;
  readonly exponentMax: number;
}

export const doubleFormat: FloatFormat = { precision: 53, exponentMin: -1074, exponentMax: 971 };

/** x87 extended precision, the `long double` of C on x86-64. */
export const extendedFormat: FloatFormat = {
  precision: 64,
  exponentMin: -16445,
  exponentMax: 16320,
};

const double = new DataView(new ArrayBuffer(8));

/** Returns the number of significant bits of a non-negative value, which is 0 for 0. */
export function bitLength(value: bigint): number {
  if (value === 0n) return 0;
  const nearest = Number(value);
  if (nearest === Number.POSITIVE_INFINITY) {
    const hex = value.toString(16);
    return hex.length * 4 - Math.clz32(Number.parseInt(hex[0], 16)) + 28;
  }
  double.setFloat64(0, nearest);
  const high = double.getInt32(0);
  const length = (high >>> 20) - 1022;
  // The conversion may have rounded the value up to a power of two.
  const isPower = ((high << 12) | double.getInt32(4)) === 0;
  return isPower && value < nearest ? length - 1 : length;
}

/** value / 2^shift, rounded to the nearest, ties to even. */
export function shiftRounding(value: bigint, shift: number): bigint {
  if (shift <= 0) return value << BigInt(-shift);
  const places = BigInt(shift);
  const quotient = value >> places;
  const remainder = value - (quotient << places);
  const half = 1n << (places - 1n);
  const isUp = remainder > half || (remainder === half && (quotient & 1n) === 1n);
  return isUp ? quotient + 1n : quotient;
}

/** Rounds to the nearest value of the format, with ties to even. Returns undefined on overflow. */
export function roundToFormat(value: BinaryFloat, format: FloatFormat): BinaryFloat | undefined {
  if (value.mantissa === 0n) return { mantissa: 0n, exponent: 0 };
  const length = bitLength(value.mantissa);
  const exponent = Math.max(value.exponent + length - format.precision, format.exponentMin);
  if (exponent > format.exponentMax) return undefined;
  if (exponent - value.exponent > length + 1) return { mantissa: 0n, exponent: 0 };
  const mantissa = shiftRounding(value.mantissa, exponent - value.exponent);
  // Rounding may have carried into an extra bit.
  const carried = exponent > value.exponent && bitLength(mantissa) > format.precision;
  if (carried && exponent === format.exponentMax) return undefined;
  return carried ? { mantissa: mantissa >> 1n, exponent: exponent + 1 } : { mantissa, exponent };
}

/** Converts a value that `roundToFormat` has rounded to `doubleFormat`. */
export function toDouble(value: BinaryFloat): number {
  return Number(value.mantissa) * 2 ** value.exponent;
}

/**
 * The number of hex digits kept when parsing, which is more than any format holds. Further digits
 * only affect the sticky bit, which records whether any dropped digit was nonzero.
 */
const hexDigitsMax = 40;

/**
 * Parsed exponents are clamped to this bound. It is beyond the range of any format, but small
 * enough that adding exponents stays exact.
 */
const exponentBound = 1_000_000_000;

export function hexDigit(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const letter = byte | 0x20;
  return letter >= 0x61 && letter <= 0x66 ? letter - 0x57 : -1;
}

/**
 * Parses the exponent after 'e' or 'p': an optional sign and digits up to the end. Returns NaN if
 * it is invalid. Large values saturate.
 */
export function parseExponent(bytes: Uint8Array, start: number, end: number): number {
  const negative = start < end && bytes[start] === 0x2d;
  const from = negative || (start < end && bytes[start] === 0x2b) ? start + 1 : start;
  if (from >= end) return Number.NaN;
  let value = 0;
  for (let at = from; at < end; at++) {
    const digit = bytes[at] - 0x30;
    if (digit >>> 0 > 9) return Number.NaN;
    value = Math.min(value * 10 + digit, exponentBound);
  }
  return negative ? -value : value;
}

/**
 * Parses what follows "0x" in C's hexadecimal notation: digits with at most one point, then an
 * optional 'p' and a binary exponent. Returns undefined if it is invalid. Digits past
 * `hexDigitsMax` are folded into a sticky bit, which preserves rounding in every format.
 */
export function parseHexFloat(
  bytes: Uint8Array,
  start: number,
  end: number,
): BinaryFloat | undefined {
  let text = '';
  let exponent = 0;
  let digits = 0;
  let hasPoint = false;
  let hasRemainder = false;
  let at = start;
  for (; at < end; at++) {
    const digit = hexDigit(bytes[at]);
    if (digit < 0) {
      if (bytes[at] !== 0x2e || hasPoint) break;
      hasPoint = true;
      continue;
    }
    digits++;
    if (hasPoint) exponent -= 4;
    if (text.length < hexDigitsMax) {
      if (digit !== 0 || text !== '') text += digit.toString(16);
    } else {
      exponent += 4;
      if (digit !== 0) hasRemainder = true;
    }
  }
  if (digits === 0) return undefined;
  let power = 0;
  if (at < end) {
    if ((bytes[at] | 0x20) !== 0x70) return undefined;
    power = parseExponent(bytes, at + 1, end);
    if (Number.isNaN(power)) return undefined;
  }
  const mantissa = (BigInt(`0x0${text}`) << 1n) | (hasRemainder ? 1n : 0n);
  return { mantissa, exponent: exponent - 1 + power };
}

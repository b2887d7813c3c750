/**
 * Fast conversions between doubles of everyday magnitude and their 17 or so decimal digits.
 *
 * A double cannot hold that many digits, but two can: a rounded product plus its rounding error is
 * exactly the product (T. J. Dekker, "A floating-point technique for extending the available
 * precision", 1971).
 *
 * (1) A conversion declines if its result is too close to call. The caller then uses the general
 *     algorithm, so the results never differ from that algorithm's.
 */

/** 10^0 … 10^22: the powers of ten that a double holds exactly. */
export const exactTens: readonly number[] = Array.from({ length: 23 }, (_, power) =>
  Number(`1e${power}`),
);

const zero = 0x30;
const digitCount = 17;
/** The digits are computed as two integers, of which the lower has 8 digits. */
const lowLimit = 1e8;
const splitter = 2 ** 27 + 1;
/** Grisu2 misplaces the ends of its interval by at most 1/256 of the interval's radius. */
const grisuError = 1 / 200;
/** Far more than the relative error of the correction in `quotientOfDigits`. */
const correctionError = 2 ** -40;
const bits = new DataView(new ArrayBuffer(8));

/**
 * Like `shortDigits` (grisu.ts), but returns 0 if it declines. Grisu2 chooses the shortest decimal
 * that rounds to the value, and the nearest one if there are several.
 * @hot 4 times as fast as `shortDigits` (bench/micro/number.ts)
 */
export function quickDigits(value: number, digits: Uint8Array): number {
  // The interval of a power of two is asymmetric, but in this range its exact digits are shortest.
  if (!(value >= 1e-5 && value < 1e15)) return 0;
  const power = scalingPower(value);
  const scale = exactTens[power];
  // Half the distance to the next double. Once scaled, it is between 0.55 and 11.2.
  bits.setInt32(0, (biasedExponent(value) - 53) << 20);
  bits.setInt32(4, 0);
  const radius = bits.getFloat64(0) * scale;
  const high = Math.floor((value * scale) / lowLimit);
  const low = value * scale - high * lowLimit + productError(value, scale);
  for (let unit = 100; unit >= 1; unit /= 10) {
    const nearest = Math.floor(low / unit + 0.5) * unit;
    const distance = Math.abs(nearest - low);
    if (distance > radius + radius * grisuError) continue;
    if (distance > Math.min(radius, unit / 2) - radius * grisuError) return 0;
    return writeScaled(high | 0, nearest | 0, power, digits);
  }
  return 0;
}

/** Like `quickDigits`, but rounds to 17 digits. Declines the values that %g gives an exponent. */
export function roundedDigits(value: number, digits: Uint8Array): number {
  if (!(value >= 1e-4 && value < 1e15)) return 0;
  const power = scalingPower(value);
  const scale = exactTens[power];
  const high = Math.floor((value * scale) / lowLimit);
  const low = value * scale - high * lowLimit + productError(value, scale);
  const nearest = Math.floor(low + 0.5);
  if (Math.abs(nearest - low) > 0.499 || value * scale <= 1e16) return 0;
  return writeScaled(high | 0, nearest | 0, power, digits);
}

/**
 * Writes the first 17 decimals of a fraction, rounded half up, without trailing zeros. The fraction
 * must be a multiple of 2^-53 in [0, 1). Returns the position after the last digit.
 */
export function writeDecimals(fraction: number, target: Uint8Array, at: number): number {
  const high = Math.floor((fraction * 1e17) / lowLimit);
  const low = fraction * 1e17 - high * lowLimit;
  const rest = low - Math.floor(low) + productError(fraction, 1e17);
  return writeTrimmed(high | 0, (Math.floor(low) + Math.floor(rest + 0.5)) | 0, target, at);
}

/**
 * Returns the double that is nearest to (head × headScale + tail) / divisor, or NaN if it declines.
 * All are exact integers, and the dividend is less than 10^19.
 */
export function quotientOfDigits(
  head: number,
  headScale: number,
  tail: number,
  divisor: number,
): number {
  const quotient = (head * headScale) / divisor;
  const remainder = head * headScale - quotient * divisor - productError(quotient, divisor);
  const correction = (remainder + (productError(head, headScale) + tail)) / divisor;
  const result = quotient + correction * (1 + correctionError);
  return result === quotient + correction * (1 - correctionError) ? result : Number.NaN;
}

function biasedExponent(value: number): number {
  bits.setFloat64(0, value);
  return bits.getInt32(0) >>> 20;
}

/** Returns the power of ten that gives the value 17 digits before the point. */
function scalingPower(value: number): number {
  // 1233 / 4096 approximates log10(2).
  const power = digitCount - 1 - (((biasedExponent(value) - 1023) * 1233) >> 12);
  return value * exactTens[power] < 1e17 ? power : power - 1;
}

/** Writes the digits of a value that was scaled by 10^power. Returns what `quickDigits` does. */
function writeScaled(high: number, low: number, power: number, digits: Uint8Array): number {
  const count = writeTrimmed(high, low, digits, 0);
  // Next to a power of ten, there can be 16 or 18 digits.
  return digits[0] === zero ? 0 : (digitCount - count - power) * 32 + count;
}

/** Returns the exact product minus the rounded product. */
function productError(a: number, b: number): number {
  const aHigh = splitter * a - (splitter * a - a);
  const bHigh = splitter * b - (splitter * b - b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow;
}

/**
 * Writes the last 17 digits of high × 10^8 + low, where `low` may be slightly out of range. Returns
 * the position after the last digit that is not zero.
 */
function writeTrimmed(high: number, low: number, target: Uint8Array, at: number): number {
  const carry = low < 0 ? -1 : low >= lowLimit ? 1 : 0;
  let upper = (high + carry) | 0;
  let lower = (low - carry * lowLimit) | 0;
  let end = at + (lower === 0 ? 9 : digitCount);
  for (let i = at + 8; i > at; i--) {
    const upperTenth = (upper / 10) | 0;
    const lowerTenth = (lower / 10) | 0;
    target[i] = zero + upper - 10 * upperTenth;
    target[i + 8] = zero + lower - 10 * lowerTenth;
    upper = upperTenth;
    lower = lowerTenth;
  }
  target[at] = zero + (upper % 10);
  while (end > at && target[end - 1] === zero) end--;
  return end;
}

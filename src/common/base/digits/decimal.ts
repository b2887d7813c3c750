/**
 * Formats doubles like C's printf (%e, %f and %g), rounding the exact value with ties to even.
 * JavaScript's own methods round ties up.
 */

interface Decimal {
  /** Significant digits, without a point. */
  readonly digits: string;
  /** The decimal exponent of the first digit: 0 for 1 to 9.99. */
  readonly exponent: number;
}

const doubles = new Float64Array(1);
const words = new Uint32Array(doubles.buffer);

/** Returns the exact decimal expansion of a positive double. It always has a finite length. */
function exactDecimal(value: number): Decimal {
  doubles[0] = value;
  const biased = (words[1] >>> 20) & 0x7ff;
  const fraction = (BigInt(words[1] & 0xfffff) << 32n) | BigInt(words[0]);
  const mantissa = biased === 0 ? fraction : fraction | (1n << 52n);
  const exponent = (biased === 0 ? 1 : biased) - 1075;
  if (exponent >= 0) {
    const digits = (mantissa << BigInt(exponent)).toString();
    return { digits, exponent: digits.length - 1 };
  }
  const digits = (mantissa * 5n ** BigInt(-exponent)).toString();
  return { digits, exponent: digits.length - 1 + exponent };
}

/** Rounds to `count` significant digits. `count` can be 0 or negative. */
function round({ digits, exponent }: Decimal, count: number): Decimal {
  if (digits.length <= count) return { digits: digits.padEnd(count, '0'), exponent };
  if (count < 0) return { digits: '', exponent };
  const kept = digits.slice(0, count);
  const next = digits.charCodeAt(count) - 48;
  const isHalf = next === 5 && /^0*$/.test(digits.slice(count + 1));
  const isOdd = count > 0 && (digits.charCodeAt(count - 1) & 1) === 1;
  if (next < 5 || (isHalf && !isOdd)) return { digits: kept, exponent };
  const up = (BigInt(`0${kept}`) + 1n).toString().padStart(count, '0');
  return up.length > count
    ? { digits: up.slice(0, Math.max(count, 1)), exponent: exponent + 1 }
    : { digits: up, exponent };
}

function exponentText(exponent: number): string {
  const size = Math.abs(exponent);
  return `e${exponent < 0 ? '-' : '+'}${size < 10 ? '0' : ''}${size}`;
}

function withPoint(whole: string, fraction: string, keepsPoint: boolean): string {
  return fraction === '' && !keepsPoint ? whole : `${whole}.${fraction}`;
}

/**
 * Formats a non-negative number like %e. `keepsPoint` is printf's # flag, which keeps the decimal
 * point even if no digits follow it.
 */
export function formatExponent(value: number, precision: number, keepsPoint: boolean): string {
  if (value === 0) {
    return `${withPoint('0', '0'.repeat(precision), keepsPoint)}e+00`;
  }
  const { digits, exponent } = round(exactDecimal(value), precision + 1);
  return withPoint(digits[0], digits.slice(1), keepsPoint) + exponentText(exponent);
}

/** Formats a non-negative number like %f. */
export function formatFixed(value: number, precision: number, keepsPoint: boolean): string {
  if (value === 0) return withPoint('0', '0'.repeat(precision), keepsPoint);
  const exact = exactDecimal(value);
  const { digits, exponent } = round(exact, exact.exponent + 1 + precision);
  if (digits === '') return withPoint('0', '0'.repeat(precision), keepsPoint);
  if (exponent >= 0) {
    const padded = digits.padEnd(exponent + 1 + precision, '0');
    return withPoint(padded.slice(0, exponent + 1), padded.slice(exponent + 1), keepsPoint);
  }
  const fraction = ('0'.repeat(-exponent - 1) + digits).slice(0, precision);
  return withPoint('0', fraction.padEnd(precision, '0'), keepsPoint);
}

/**
 * Formats a non-negative number like %g. `keepsZeros` is printf's # flag, which keeps trailing
 * zeros.
 */
export function formatGeneral(value: number, precision: number, keepsZeros: boolean): string {
  const count = precision === 0 ? 1 : precision;
  if (value === 0) return keepsZeros ? withPoint('0', '0'.repeat(count - 1), true) : '0';
  const rounded = round(exactDecimal(value), count);
  return placePoint(rounded.digits, rounded.exponent, count, keepsZeros);
}

/** Lays out digits as %g does, dropping trailing zeros unless `keepsZeros` is set. */
export function placePoint(
  digits: string,
  exponent: number,
  count: number,
  keepsZeros: boolean,
): string {
  const isShort = exponent >= -4 && exponent < count;
  const used = keepsZeros ? digits : digits.replace(/0+$/, '');
  if (!isShort) {
    return withPoint(digits[0], used.slice(1), keepsZeros) + exponentText(exponent);
  }
  if (exponent < 0) return withPoint('0', '0'.repeat(-exponent - 1) + used, keepsZeros);
  return withPoint(digits.slice(0, exponent + 1), used.slice(exponent + 1), keepsZeros);
}

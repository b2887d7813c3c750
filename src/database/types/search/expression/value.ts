/**
 * The values of expressions and aggregation rows, with their conversions and their order. Strings
 * are byte strings. `null` is a value, but `undefined` is not: it marks a missing field.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { formatGeneral, placePoint } from '../../../../common/base/digits/decimal.ts';
import { parseDoubleLoosely } from '../../../../common/base/number.ts';

export type Value = string | number | null | readonly Value[];

/** The property values of one record. Each property is assigned an array index, called its slot. */
export type Row = (Value | undefined)[];

const significantDigits = 12;
const numeralBytesMax = 1024;

/** Writes all digits of an integer that fits in 64 bits. Formats other numbers like C's `%.12g`. */
export function numberText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value < 0 ? '-inf' : 'inf';
  if (Number.isInteger(value) && value < 2 ** 63 && value >= -(2 ** 63)) {
    return BigInt(value).toString();
  }
  const sign = value < 0 ? '-' : '';
  const size = Math.abs(value);
  // C rounds ties to even and JavaScript rounds them up, so a possible tie is left to
  // `formatGeneral`, which rounds as C does.
  if (size.toExponential(significantDigits).includes('5e')) {
    return sign + formatGeneral(size, significantDigits, false);
  }
  const [mantissa, exponent] = size.toExponential(significantDigits - 1).split('e');
  return sign + placePoint(mantissa.replace('.', ''), Number(exponent), significantDigits, false);
}

/** Converts a number or a numeric string to a number. Returns undefined for any other value. */
export function numberOf(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string' || value === '' || value.length > numeralBytesMax) return undefined;
  return value.includes('\0') ? undefined : parseDoubleLoosely(latin1Bytes(value), 0, value.length);
}

/** Null and arrays give an empty string. */
export function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? numberText(value) : '';
}

export function isTruthy(value: Value): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

export function isList(value: Value | undefined): value is readonly Value[] {
  return Array.isArray(value);
}

/**
 * Orders two values. Null is the smallest. A string and a number are compared numerically if the
 * string can be parsed as a number. Otherwise they are compared as text. NaN is neither smaller nor
 * larger than any number.
 */
export function compareValues(a: Value, b: Value): number {
  if (typeof a === typeof b && typeof a !== 'object') return order(a, b as typeof a);
  if (a === null || b === null) return Number(b === null) - Number(a === null);
  if (isList(a) && isList(b)) return compareLists(a, b);
  const [x, y] = [numberOf(a), numberOf(b)];
  return x !== undefined && y !== undefined ? order(x, y) : order(textOf(a), textOf(b));
}

function order<T extends string | number>(a: T, b: T): number {
  return a < b ? -1 : Number(a > b);
}

function compareLists(a: readonly Value[], b: readonly Value[]): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const difference = compareValues(a[i], b[i]);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Estimates the heap memory that a value occupies. */
export function valueBytes(value: Value | undefined): number {
  if (typeof value === 'string') return 24 + value.length;
  if (!isList(value)) return 16;
  let bytes = 32;
  for (const element of value) bytes += valueBytes(element);
  return bytes;
}

/**
 * Formats numbers as Lua does (%.14g), and parses them as C's strtod does. Parsing fails unless the
 * whole string is a number.
 */
import { latin1, writeLatin1 } from '../../common/base/bytes.ts';
import { formatGeneral, placePoint } from '../../common/base/digits/decimal.ts';
import { integerLength, writeInteger } from '../../common/base/number.ts';

const precision = 14;
const shortMax = 1e14;
const powersOfTen = Array.from({ length: 18 }, (_, i) => Number(`1e${i}`));
const minus = 45;
const point = 46;
const zero = 48;

/** The longest result of `writeNumber`, such as -1.2345678901234e-308. */
export const numberBytesMax = 21;

const scratch = new Uint8Array(numberBytesMax);

export function numberText(value: number): string {
  if ((value | 0) === value && value !== 0) return `${value}`;
  return latin1(scratch, 0, writeNumber(value, scratch, 0));
}

/** Writes the text that `numberText` would return into `target`. Returns the end position. */
export function writeNumber(value: number, target: Uint8Array, start: number): number {
  if (Number.isNaN(value)) return writeLatin1('-nan', target, start);
  let at = start;
  if (value < 0 || Object.is(value, -0)) target[at++] = minus;
  const size = Math.abs(value);
  if (size < shortMax) {
    if (Number.isInteger(size)) return writeInteger(size, target, at);
    const end = size < 1e-4 ? -1 : writeFixed(size, target, at);
    if (end >= 0) return end;
  }
  return writeLatin1(size === Infinity ? 'inf' : longText(size), target, at);
}

/**
 * Writes a number that has a fractional part. To round the number, it is scaled to a 14-digit
 * integer. The scale factor is exact and the product is off by less than 0.01, so the rounding can
 * be wrong only if the product is within that distance of a tie. In that case the function returns
 * -1, and the caller must use the exact method (`longText`).
 */
function writeFixed(size: number, target: Uint8Array, at: number): number {
  let places = 0;
  while (places < precision + 3 && size * powersOfTen[places] < shortMax / 10) places++;
  const scale = powersOfTen[places];
  const scaled = size * scale;
  const digits = Math.round(scaled);
  if (Math.abs(scaled - digits) > 0.48 || digits >= shortMax) return -1;
  const whole = Math.floor(digits / scale);
  const fraction = digits - whole * scale;
  let end = writeInteger(whole, target, at);
  if (fraction === 0) return end;
  target[end++] = point;
  for (let zeros = places - integerLength(fraction); zeros > 0; zeros--) target[end++] = zero;
  end = writeInteger(fraction, target, end);
  while (target[end - 1] === zero) end--;
  return end;
}

/**
 * Parses `-?digits[.digits]` with at most 15 digits, for which a single division gives the
 * correctly rounded result. Returns NaN for any other text.
 */
export function shortDecimal(text: string, start: number, end: number): number {
  const isNegative = text.charCodeAt(start) === minus;
  const first = isNegative ? start + 1 : start;
  let pointAt = -1;
  let digits = 0;
  if (end - first > 16) return Number.NaN;
  for (let at = first; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code >= zero && code <= zero + 9) digits = digits * 10 + (code - zero);
    else if (code === point && pointAt < 0 && at > first) pointAt = at;
    else return Number.NaN;
  }
  if (end === first || digits >= 1e15) return Number.NaN;
  const size = pointAt < 0 ? digits : digits / powersOfTen[end - pointAt - 1];
  return isNegative ? -size : size;
}

function longText(value: number): string {
  const shortest = value.toExponential();
  const at = shortest.indexOf('e');
  // A value whose last digit is 5 may lie exactly halfway between two 14-digit results. Such a tie
  // needs exact rounding. A value with more than 15 digits cannot be such a tie.
  if (at <= precision + 2 && shortest[at - 1] === '5')
    return formatGeneral(value, precision, false);
  const text = value.toExponential(precision - 1);
  const end = text.indexOf('e');
  const digits = text[0] + text.slice(2, end);
  return placePoint(digits, Number(text.slice(end + 1)), precision, false);
}

const decimalText = /^[ \t\n\v\f\r]*([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)[ \t\n\v\f\r]*$/;
const hexText =
  /^[ \t\n\v\f\r]*([+-]?)0[xX]([\da-fA-F]*)\.?([\da-fA-F]*)(?:[pP]([+-]?\d+))?[ \t\n\v\f\r]*$/;
const wordText = /^[ \t\n\v\f\r]*([+-]?)(?:(inf(?:inity)?)|nan(?:\([\w]*\))?)[ \t\n\v\f\r]*$/i;

/** Parses a number, or returns undefined. As in C, the string ends at a zero byte. */
export function parseNumber(text: string): number | undefined {
  const short = shortDecimal(text, 0, text.length);
  if (!Number.isNaN(short)) return short;
  const zeroAt = text.indexOf('\0');
  const cut = zeroAt < 0 ? text : text.slice(0, zeroAt);
  const decimal = decimalText.exec(cut);
  if (decimal !== null) return Number(decimal[1]);
  const hex = hexText.exec(cut);
  if (hex !== null) return hexNumber(hex);
  const word = wordText.exec(cut);
  if (word === null) return undefined;
  const size = word[2] === undefined ? Number.NaN : Infinity;
  return word[1] === '-' ? -size : size;
}

function hexNumber([, sign, whole, fraction, power]: RegExpExecArray): number | undefined {
  if (whole === '' && fraction === '') return undefined;
  // Number() rounds a long sequence of hex digits only once, as strtod does. Scaling by a power of
  // two is exact.
  const digits = Number(`0x${whole}${fraction}`);
  const size = digits * 2 ** (Number(power ?? 0) - 4 * fraction.length);
  return sign === '-' ? -size : size;
}

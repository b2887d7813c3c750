/**
 * The canonical (normalized) text of floating-point numbers, and the 16-bit and 32-bit formats of
 * float arrays.
 *
 * A float array (JSON.SET … FPHA) holds numbers that were rounded to one of these formats. Each
 * number is stored as the shortest text that identifies it in that format, which is how Redis
 * prints the array. When a single element is read, its exact value is returned instead of that
 * short text. In JSON text that is held outside the arena (the memory that stores keys and values),
 * a float array has a mark. The mark is a byte with the format's number, directly after the opening
 * bracket.
 */

import { latin1 } from '../../../common/base/bytes.ts';
import { parseDouble } from '../../../common/base/number.ts';
import { exponentOf } from '../../../common/base/portable-math/logarithms.ts';
import { fail } from '../../engine/reply-error.ts';
import { chars, isNumberStart, type JsonText, skipString, skipValue } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

/** Arrays of doubles are ordinary arrays, so their format is 0 and has no mark. */
export const floatFormats = { fp64: 0, fp16: 2, bf16: 3, fp32: 4 } as const;

const formatNames = ['F64', '', 'F16', 'BF16', 'F32'];
const fp32DigitsMax = 9;
const fp16Max = 65_504;

export function isFloatMark(byte: number): boolean {
  return byte >= floatFormats.fp16 && byte <= floatFormats.fp32;
}

/** The shortest text of a finite double. It always has a fraction or an exponent. */
export function floatText(value: number): string {
  const size = Math.abs(value);
  if (size === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  if (size < 1e-5 || size >= 1e16) return value.toExponential().replace('+', '');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** The value of a number in canonical text. */
export function numberAt(bytes: Uint8Array, start: number, end: number): number {
  return parseDouble(bytes, start, end) ?? Number(latin1(bytes, start, end));
}

/** Rounds to the nearest number of the format, with ties to even. Overflow gives an infinity. */
export function roundFloat(value: number, format: number): number {
  if (format === floatFormats.fp64 || value === 0) return value;
  if (format === floatFormats.fp32) return Math.fround(value);
  const isHalf = format === floatFormats.fp16;
  const size = Math.abs(value);
  const exponent = Math.max(exponentOf(size), isHalf ? -14 : -126);
  const unit = 2 ** (exponent - (isHalf ? 10 : 7));
  const units = size / unit;
  const nearest = Math.round(units);
  const rounded = (nearest - units === 0.5 && nearest % 2 === 1 ? nearest - 1 : nearest) * unit;
  const isOverflow = isHalf ? rounded > fp16Max : rounded >= 2 ** 128;
  return Math.sign(value) * (isOverflow ? Number.POSITIVE_INFINITY : rounded);
}

/**
 * Returns the text that a float array stores for `value`, which must be finite and exactly
 * representable in `format`.
 */
export function narrowText(value: number, format: number): string {
  const isWhole = format !== floatFormats.fp32 && Number.isInteger(value);
  if (format === floatFormats.fp64 || isWhole || value === 0) return floatText(value);
  // Start at 6 digits for an FP32 number that is not subnormal. If fewer digits identify the
  // number, rounding to 6 gives those digits plus trailing zeros, which `Number` drops.
  const digitsMin = format === floatFormats.fp32 && Math.abs(value) >= 2 ** -126 ? 6 : 1;
  for (let digits = digitsMin; digits <= fp32DigitsMax; digits++) {
    const short = Number(value.toPrecision(digits));
    if (roundFloat(short, format) === value) return floatText(short);
  }
  return floatText(value);
}

/**
 * Turns every array of numbers into a float array. If an array also contains other values, the
 * numbers before the first such value are rounded, but the array stays an ordinary array, as in
 * Redis.
 */
export function withFloatArrays({ bytes, end, start }: JsonText, format: number): JsonText {
  const out = new TextBuffer(end - start);
  let marks = 0;
  for (let at = start; at < end;) {
    if (bytes[at] !== chars.openArray || !isNumberStart(bytes[at + 1])) {
      const next = bytes[at] === chars.quote ? skipString(bytes, at) : at + 1;
      out.append(bytes, at, next);
      at = next;
      continue;
    }
    const arrayAt = out.length;
    const first = at + 1;
    while (bytes[at] !== chars.closeArray && isNumberStart(bytes[at + 1])) {
      at = skipValue(bytes, at + 1, end);
    }
    const stored = bytes[at] === chars.closeArray ? format : floatFormats.fp64;
    out.byte(chars.openArray);
    if (stored !== floatFormats.fp64) out.byte(stored);
    marks += out.length - arrayAt - 1;
    for (let from = first; from < at;) {
      const to = skipValue(bytes, from, end);
      const value = roundFloat(numberAt(bytes, from, to), format);
      if (!Number.isFinite(value)) fail(`value out of range for ${formatNames[format]}`);
      out.ascii(to < at ? `${narrowText(value, stored)},` : narrowText(value, stored));
      from = to + 1;
    }
  }
  return out.take(marks);
}

/** Parses percentiles as C's `strtod` does, and formats them with at most six decimals. */
import { asciiLower, isWhitespace } from '../../../common/base/ascii.ts';

/** Returns the number, which may be infinite, or undefined if the string is invalid. */
export function parsePercentile(text: string): number | undefined {
  if (text === '' || isWhitespace(text[0])) return undefined;
  const isSigned = text[0] === '-' || text[0] === '+';
  const bare = asciiLower(isSigned ? text.slice(1) : text);
  const size = bare === 'inf' || bare === 'infinity' ? Number.POSITIVE_INFINITY : decimal(bare);
  if (size === undefined) return undefined;
  return text[0] === '-' ? -size : size;
}

/**
 * Parses an unsigned decimal number. The syntax is checked first, because `Number` accepts input
 * that `strtod` does not, such as trailing whitespace and 0b1.
 */
function decimal(text: string): number | undefined {
  const mantissaEnd = text.includes('e') ? text.indexOf('e') : text.length;
  const mantissa = text.slice(0, mantissaEnd);
  const exponent = text.slice(mantissaEnd + 1);
  if (mantissaEnd < text.length && !isExponent(exponent)) return undefined;
  const point = mantissa.indexOf('.');
  const digits = point < 0 ? mantissa : mantissa.slice(0, point) + mantissa.slice(point + 1);
  if (!isDigits(digits)) return undefined;
  const value = Number(`${mantissa}e${exponent === '' ? '0' : exponent}`);
  const isTooSmall = value === 0 && !isZeros(digits);
  return Number.isFinite(value) && !isTooSmall ? value : undefined;
}

function isExponent(text: string): boolean {
  return isDigits(text[0] === '-' || text[0] === '+' ? text.slice(1) : text);
}

function isDigits(text: string): boolean {
  for (const letter of text) if (letter < '0' || letter > '9') return false;
  return text !== '';
}

function isZeros(digits: string): boolean {
  for (const digit of digits) if (digit !== '0') return false;
  return true;
}

export function formatPercentile(percentile: number): string {
  const text = percentile.toFixed(6);
  let end = text.length;
  while (text[end - 1] === '0') end--;
  const trimmed = text.slice(0, text[end - 1] === '.' ? end - 1 : end);
  return Object.is(percentile, -0) ? `-${trimmed}` : trimmed;
}

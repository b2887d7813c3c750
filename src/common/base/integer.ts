/**
 * Exact integers of any size. A safe integer is represented as a number, and any other as a bigint.
 */
import { indexOfByte, latin1 } from './bytes.ts';
import { parseSafeInteger } from './number.ts';

export type Integer = number | bigint;

const textBytesMax = 127;
export const uint64Max: bigint = 2n ** 64n - 1n;

export function integerOf(value: bigint): Integer {
  const rounded = Number(value);
  return Number.isSafeInteger(rounded) ? rounded : value;
}

export function addIntegers(one: Integer, other: Integer): Integer {
  if (typeof one === 'number' && typeof other === 'number') {
    const sum = one + other;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return integerOf(BigInt(one) + BigInt(other));
}

/**
 * Parses an unsigned 64-bit integer as leniently as Redis's `string2ull`. Text that is a canonical
 * int64 is accepted unless it is negative. Any other text is parsed by the rules of C's `strtoull`,
 * which accepts leading white space, a sign and leading zeros.
 */
export function readUint64(bytes: Uint8Array, start: number, end: number): Integer | undefined {
  const quick = parseSafeInteger(bytes, start, end);
  if (quick >= 0) return quick;
  if (end - start > textBytesMax) return undefined;
  const nul = indexOfByte(bytes, 0, start, end);
  const value = parseUint64(latin1(bytes, start, nul < 0 ? end : nul));
  return value === undefined ? undefined : integerOf(value);
}

export function parseUint64(text: string): bigint | undefined {
  if (/^-[1-9]\d*$/.test(text) && BigInt(text) >= -(2n ** 63n)) return undefined;
  if (!/^[ \t-\r]*[+-]?\d+$/.test(text)) return undefined;
  const magnitude = BigInt(text.replace(/^.*[^\d]/s, ''));
  if (magnitude > uint64Max) return undefined;
  return text.includes('-') ? BigInt.asUintN(64, -magnitude) : magnitude;
}

/** IDs of stream entries as clients write them: milliseconds and a sequence number, `5-1`. */
import { indexOfByte, latin1, writeLatin1 } from '../../../common/base/bytes.ts';
import { parseUint64 } from '../../../common/base/integer.ts';
import {
  isSafeInt64,
  joinInt64,
  parseSafeInteger,
  writeInteger,
} from '../../../common/base/number.ts';
import type { Id } from '../../structures/id.ts';

/** Maximum length of a formatted ID: two 20-digit numbers and a dash. */
export const idTextBytesMax = 41;
/** Input longer than this is rejected without parsing. */
const parsedBytesMax = 127;

const minus = 0x2d;
const idText = new Uint8Array(idTextBytesMax);

/**
 * The result of `parseStreamId`. `whole` is a complete ID. `open` is `<ms>-*`, whose sequence
 * number is still to be chosen.
 */
export type ParsedId = 'invalid' | 'whole' | 'open';

/**
 * Parses an ID. `-` and `+` are invalid here. If the sequence number is omitted, the parameter
 * `missing` is used instead, where -1 stands for the maximum. Numbers are parsed as leniently as in
 * Redis.
 */
export function parseStreamId(
  bytes: Uint8Array,
  start: number,
  end: number,
  missing: 0 | -1,
  id: Id,
): ParsedId {
  if (end - start > parsedBytesMax) return 'invalid';
  const dash = indexOfByte(bytes, minus, start, end);
  const first = parseSafeInteger(bytes, start, dash < 0 ? end : dash);
  if (first >= 0) {
    id.setFirst(first);
    const second = dash < 0 ? missing : parseSafeInteger(bytes, dash + 1, end);
    if (dash < 0 || second >= 0) {
      id.low = Math.floor(second / 0x1_0000_0000) | 0;
      id.lowLow = second | 0;
      return 'whole';
    }
  }
  return parseOddId(bytes, start, end, missing, id);
}

function parseOddId(
  bytes: Uint8Array,
  start: number,
  end: number,
  missing: 0 | -1,
  id: Id,
): ParsedId {
  const nul = indexOfByte(bytes, 0, start, end);
  const text = latin1(bytes, start, nul < 0 ? end : nul);
  if (text === '-' || text === '+') return 'invalid';
  const dash = text.indexOf('-');
  const first = parseUint64(dash < 0 ? text : text.slice(0, dash));
  if (first === undefined) return 'invalid';
  const secondText = dash < 0 ? undefined : text.slice(dash + 1);
  const isOpen = secondText === '*';
  const second = secondText === undefined || isOpen ? 0n : parseUint64(secondText);
  if (second === undefined) return 'invalid';
  const word = (value: bigint, shift: bigint): number => Number(BigInt.asIntN(32, value >> shift));
  id.set(word(first, 32n), word(first, 0n), word(second, 32n), word(second, 0n));
  if (secondText === undefined) {
    id.low = missing;
    id.lowLow = missing;
  }
  return isOpen ? 'open' : 'whole';
}

/** Returns true if the range is the single character `mark`, such as `-`, `+`, `$`, `>` or `*`. */
export function isMark(bytes: Uint8Array, start: number, end: number, mark: string): boolean {
  if (start === end || bytes[start] !== mark.charCodeAt(0)) return false;
  return end - start === 1 || bytes[start + 1] === 0;
}

/** Like `parseStreamId`, but also accepts `-` and `+` as the minimum and maximum ID. */
export function parseStreamBound(
  bytes: Uint8Array,
  start: number,
  end: number,
  missing: 0 | -1,
  id: Id,
): ParsedId {
  if (start < end && end - start <= parsedBytesMax) {
    if (isMark(bytes, start, end, '-')) {
      id.set(0, 0, 0, 0);
      return 'whole';
    }
    if (isMark(bytes, start, end, '+')) {
      id.setMax();
      return 'whole';
    }
  }
  return parseStreamId(bytes, start, end, missing, id);
}

/** Writes the ID and returns the position after it. */
export function writeStreamId(id: Id, target: Uint8Array, at: number): number {
  const dashAt = writeUint64(id.highLow, id.high, target, at);
  target[dashAt] = minus;
  return writeUint64(id.lowLow, id.low, target, dashAt + 1);
}

function writeUint64(lo: number, hi: number, target: Uint8Array, at: number): number {
  if (hi >= 0 && isSafeInt64(lo, hi)) return writeInteger(joinInt64(lo, hi), target, at);
  const value = (BigInt(hi >>> 0) << 32n) | BigInt(lo >>> 0);
  return writeLatin1(value.toString(), target, at);
}

export function streamIdText(id: Id): string {
  return latin1(idText, 0, writeStreamId(id, idText, 0));
}

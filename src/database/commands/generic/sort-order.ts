/**
 * The ordering used by SORT. An element's weight is the value that the BY pattern finds for it.
 *
 *   numeric        by score, with ties compared as bytes so that the result is deterministic
 *   ALPHA          as NUL-terminated strings in the locale's collation; with STORE, as bytes
 *                  instead, so that all replicas store the same result
 *   ALPHA BY       by weight, compared as for ALPHA; an element without a weight comes first
 *
 * (1) DESC reverses the whole order, including ties.
 * (2) The sort is stable, except when BY is combined with a LIMIT that omits elements. In that case
 *     equal elements end up in the order that Redis's partial sort gives them.
 */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { compareBytes, indexOfByte, latin1 } from '../../../common/base/bytes.ts';
import { parseDouble, parseDoubleLoosely, parseSafeInteger } from '../../../common/base/number.ts';
import type { Collation } from '../../../common/platform/host.ts';
import { temporaryArray } from '../../../storage/memory/temporary-arrays.ts';
import type { ByteList } from '../../../storage/structures/byte-list.ts';
import type { Compare } from '../../../storage/structures/index-sort.ts';
import { bytesKey, indexes, sortedByKeys } from '../../../storage/structures/index-sort.ts';
import { sortPartly } from './sort-partial.ts';

/** What the elements are compared by. Each member has an entry for each element. */
export interface SortKeys {
  /** The elements, or their weights for ALPHA with BY. */
  readonly strings: ByteList;
  /** Compared before the strings. For ALPHA, it is 1 if the element has a weight and 0 if not. */
  readonly scores: Float64Array;
}

/** The limit on the decoded strings that are kept for a collation, and the overhead of each. */
const cachedBytesMax = 16 * 1024 * 1024;
const cachedEntryBytes = 64;

export interface Order {
  /** The collation for ALPHA, or undefined for byte order. */
  readonly collation: Collation | undefined;
  readonly isDescending: boolean;
  readonly isAlpha: boolean;
  readonly hasWeights: boolean;
  readonly isStored: boolean;
  /** The range of positions selected by LIMIT. */
  readonly start: number;
  readonly end: number;
}

/** Returns the indexes of the elements that LIMIT selects, in order. */
export function sortElements({ scores, strings }: SortKeys, order: Order): Uint32Array {
  const { end, hasWeights, start } = order;
  const sign = order.isDescending ? -1 : 1;
  const isText = order.isAlpha && !order.isStored;
  const ends = isText ? textEnds(strings) : undefined;
  const collation = isText ? order.collation : undefined;
  const compareStrings = comparison(strings, ends, collation);
  const compare: Compare = (a, b) => {
    if (scores[a] === scores[b]) return (sign * compareStrings(a, b)) | 0;
    return scores[a] > scores[b] ? sign : -sign;
  };
  if (!hasWeights || end - start === strings.length) {
    const keyOf = (i: number, level: number): number => {
      if (level === 0) return sign * scores[i];
      if (collation !== undefined) return Number.NaN;
      const stringEnd = ends === undefined ? strings.end(i) : ends[i];
      return sign * bytesKey(strings.bytes(i), strings.start(i), stringEnd, level - 1);
    };
    return sortedByKeys(strings.length, { compare, keyOf }, end).subarray(start, end);
  }
  const all = indexes(strings.length);
  sortPartly(all, compare, start, end);
  return all.subarray(start, end);
}

/** Returns where each string ends if it is read as a C string. */
function textEnds(strings: ByteList): Uint32Array {
  const ends = temporaryArray(Uint32Array, strings.length);
  for (let i = 0; i < ends.length; i++) {
    const nul = indexOfByte(strings.bytes(i), 0, strings.start(i), strings.end(i));
    ends[i] = nul < 0 ? strings.end(i) : nul;
  }
  return ends;
}

function comparison(
  strings: ByteList,
  ends: Uint32Array | undefined,
  collation: Collation | undefined,
): Compare {
  if (ends === undefined) return (a, b) => strings.compare(a, b);
  const compareTexts: Compare = (a, b) =>
    compareBytes(
      strings.bytes(a),
      strings.start(a),
      ends[a],
      strings.bytes(b),
      strings.start(b),
      ends[b],
    );
  if (collation === undefined) return compareTexts;
  const textOf = cached((i) => unicodeText(latin1(strings.bytes(i), strings.start(i), ends[i])));
  return (a, b) => Math.sign(collation(textOf(a), textOf(b))) || compareTexts(a, b);
}

function cached(decode: (index: number) => string): (index: number) => string {
  const texts = new Map<number, string>();
  let bytes = 0;
  return (index) => {
    let text = texts.get(index);
    if (text !== undefined) return text;
    if (bytes > cachedBytesMax) {
      texts.clear();
      bytes = 0;
    }
    text = decode(index);
    texts.set(index, text);
    bytes += cachedEntryBytes + text.length;
    return text;
  };
}

/** Parses a score as strtod does. Returns NaN if it is invalid. */
export function scoreOf(bytes: Uint8Array, start: number, end: number): number {
  const integer = parseSafeInteger(bytes, start, end);
  if (!Number.isNaN(integer)) return integer;
  const score = parseDoubleLoosely(bytes, start, end);
  if (score === undefined) return Number.NaN;
  if (score !== 0 && Number.isFinite(score)) return score;
  return isOutOfRange(bytes, start, end) ? Number.NaN : score;
}

/**
 * Returns true if the number underflowed or overflowed. Call it only for input that was parsed as
 * zero or infinity.
 */
function isOutOfRange(bytes: Uint8Array, start: number, end: number): boolean {
  let from = start;
  while (from < end && (bytes[from] === 0x20 || (bytes[from] >= 9 && bytes[from] <= 13))) from++;
  let to = from;
  while (to < end && bytes[to] !== 0) to++;
  return from < to && parseDouble(bytes, from, to) === undefined;
}

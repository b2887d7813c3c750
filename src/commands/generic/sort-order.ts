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
import { unicodeText } from '../../base/byte-text.ts';
import { compareBytes, latin1 } from '../../base/bytes.ts';
import { parseDouble, parseDoubleLoosely } from '../../base/number.ts';
import type { Collation } from '../../platform/host.ts';
import { type Compare, sortPartly } from './sort-partial.ts';

/** An element being sorted, with its own copy of the bytes. */
export interface Sorted {
  readonly bytes: Uint8Array;
  /** The number to sort by. It is used only without ALPHA. */
  score: number;
  /** The value that the BY pattern found. It is used only with ALPHA. */
  weight: Uint8Array | undefined;
}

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

/** Sorts the elements. Only the positions that LIMIT selects are guaranteed to be correct. */
export function sortElements(elements: Sorted[], order: Order): void {
  const { end, hasWeights, isDescending, start } = order;
  const rising = comparison(order);
  const compare: Compare<Sorted> = isDescending ? (a, b) => -rising(a, b) : rising;
  if (hasWeights && (start !== 0 || end !== elements.length)) {
    sortPartly(elements, compare, start, end);
  } else {
    elements.sort(compare);
  }
}

function comparison({ collation, hasWeights, isAlpha, isStored }: Order): Compare<Sorted> {
  if (!isAlpha) return compareScores;
  const compareText = collation === undefined ? compareTexts : collated(collation);
  const compare = isStored ? compareWhole : compareText;
  if (!hasWeights) return (a, b) => compare(a.bytes, b.bytes);
  return (a, b) => {
    if (a.weight !== undefined && b.weight !== undefined) return compare(a.weight, b.weight);
    if (a.weight === b.weight) return 0;
    return a.weight === undefined ? -1 : 1;
  };
}

function compareScores(a: Sorted, b: Sorted): number {
  if (a.score > b.score) return 1;
  if (a.score < b.score) return -1;
  return compareWhole(a.bytes, b.bytes);
}

function compareWhole(a: Uint8Array, b: Uint8Array): number {
  return compareBytes(a, 0, a.length, b, 0, b.length);
}

function compareTexts(a: Uint8Array, b: Uint8Array): number {
  return compareBytes(a, 0, textEnd(a), b, 0, textEnd(b));
}

/** Compares strings by a locale's collation, breaking ties by bytes. */
function collated(collation: Collation): Compare<Uint8Array> {
  const texts = new Map<Uint8Array, string>();
  const textOf = (bytes: Uint8Array): string => {
    let text = texts.get(bytes);
    if (text === undefined) {
      text = unicodeText(latin1(bytes, 0, textEnd(bytes)));
      texts.set(bytes, text);
    }
    return text;
  };
  return (a, b) => collation(textOf(a), textOf(b)) || compareTexts(a, b);
}

function textEnd(bytes: Uint8Array): number {
  const nul = bytes.indexOf(0);
  return nul < 0 ? bytes.length : nul;
}

/** Parses a score as strtod does. Returns NaN if it is invalid. */
export function scoreOf(bytes: Uint8Array, start: number, end: number): number {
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

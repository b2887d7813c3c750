/** Matches terms against prefix, suffix, infix, wildcard and fuzzy patterns. */
import type { TermPattern } from './reader.ts';

/** Results of `TermMatcher.test`. */
export const isMatch = -1;
const isNoMatch = 0;

export interface TermMatcher {
  /** All matches start with this string. */
  readonly prefix: string;
  /**
   * Tests a term, and returns `isMatch`, `isNoMatch` or a positive number n. A positive n means
   * that neither this term nor any other with the same first n bytes matches.
   */
  test(bytes: Uint8Array, start: number, end: number): number;
}

export function matcherOf(pattern: TermPattern): TermMatcher {
  const { text } = pattern;
  const literal = Array.from(text, (letter) => letter.charCodeAt(0));
  switch (pattern.kind) {
    case 'prefix':
      return { prefix: text, test: () => isMatch };
    case 'suffix':
      return {
        prefix: '',
        test: (bytes, start, end) =>
          end - start >= literal.length && isAt(literal, bytes, end - literal.length)
            ? isMatch
            : isNoMatch,
      };
    case 'infix':
      return wildcardMatcher([anyText, ...literal, anyText]);
    case 'wildcard':
      return wildcardMatcher(wildcardParts(text));
    case 'fuzzy':
      return new FuzzyMatcher(Uint8Array.from(literal), pattern.distance);
  }
}

function isAt(literal: readonly number[], bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < literal.length; i++) if (bytes[at + i] !== literal[i]) return false;
  return true;
}

/** A parsed wildcard pattern consists of literal bytes and these two values, for `*` and `?`. */
const anyText = -1;
const anyCharacter = -2;

function wildcardParts(text: string): number[] {
  const parts: number[] = [];
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '?') parts.push(anyCharacter);
    else if (text[i] !== '*')
      parts.push(text.charCodeAt(text[i] === '\\' && i + 1 < text.length ? ++i : i));
    else if (parts.at(-1) !== anyText) parts.push(anyText);
  }
  return parts;
}

function wildcardMatcher(parts: readonly number[]): TermMatcher {
  let prefix = '';
  for (let i = 0; parts[i] >= 0; i++) prefix += String.fromCharCode(parts[i]);
  const test = (bytes: Uint8Array, start: number, end: number): number => {
    let part = 0;
    // After a mismatch, the last `*` takes one more character.
    let retryPart = -1;
    let retryAt = start;
    for (let at = start; at < end;) {
      const wanted = part < parts.length ? parts[part] : 256;
      part++;
      if (wanted === bytes[at]) {
        at++;
      } else if (wanted === anyCharacter) {
        at = afterCharacter(bytes, at, end);
      } else if (wanted === anyText) {
        if (part === parts.length) return isMatch;
        retryPart = part;
        retryAt = at;
      } else if (retryPart < 0) {
        return isNoMatch;
      } else {
        part = retryPart;
        retryAt = afterCharacter(bytes, retryAt, end);
        at = retryAt;
      }
    }
    while (parts[part] === anyText) part++;
    return part === parts.length ? isMatch : isNoMatch;
  };
  return { prefix, test };
}

function afterCharacter(bytes: Uint8Array, start: number, end: number): number {
  let at = start + 1;
  if (bytes[start] >= 0xc0) while (at < end && (bytes[at] & 0xc0) === 0x80) at++;
  return at;
}

/** Packs the UTF-8 bytes of a character into a number that identifies the character. */
function characterOf(bytes: Uint8Array, start: number, end: number): number {
  let character = 0;
  for (let at = start; at < end; at++) character = (character << 8) | bytes[at];
  return character;
}

/**
 * Matches terms whose Levenshtein distance from the pattern is within a limit. Only a band around
 * the diagonal of the distance matrix is computed, because all values outside it exceed the limit.
 */
class FuzzyMatcher implements TermMatcher {
  readonly prefix = '';
  readonly #wanted: number[] = [];
  readonly #distance: number;
  readonly #row: Int32Array;

  constructor(text: Uint8Array, distance: number) {
    for (let at = 0, next = 0; at < text.length; at = next) {
      next = afterCharacter(text, at, text.length);
      this.#wanted.push(characterOf(text, at, next));
    }
    this.#distance = distance;
    this.#row = new Int32Array(this.#wanted.length + 1);
  }

  test(bytes: Uint8Array, start: number, end: number): number {
    const wanted = this.#wanted;
    const distance = this.#distance;
    const row = this.#row;
    const tooFar = distance + 1;
    for (let i = Math.min(wanted.length, distance); i >= 0; i--) row[i] = i;
    let length = 0;
    let wasNear = false;
    for (let at = start; at < end;) {
      const next = afterCharacter(bytes, at, end);
      const character = characterOf(bytes, at, next);
      at = next;
      wasNear = this.#isNear(length);
      length++;
      if (length > wanted.length + distance) return at - start;
      const first = Math.max(1, length - distance);
      const last = Math.min(wanted.length, length + distance);
      if (last === length + distance) row[last] = tooFar;
      let diagonal = row[first - 1];
      row[first - 1] = first === 1 ? length : tooFar;
      let best = row[first - 1];
      for (let i = first; i <= last; i++) {
        const replaced = diagonal + (wanted[i - 1] === character ? 0 : 1);
        diagonal = row[i];
        row[i] = Math.min(replaced, diagonal + 1, row[i - 1] + 1);
        best = Math.min(best, row[i]);
      }
      if (best > distance) return at - start;
    }
    // As in Redis, a term also matches if dropping its last character brings it within the
    // distance. Swapping the last two characters therefore counts as one edit.
    return wasNear || this.#isNear(length) ? isMatch : isNoMatch;
  }

  /** True if the first `length` characters of the term are within the distance of the pattern. */
  #isNear(length: number): boolean {
    const last = this.#wanted.length;
    return last <= length + this.#distance && this.#row[last] <= this.#distance;
  }
}

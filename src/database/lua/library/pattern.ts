/**
 * A backtracking matcher for Lua patterns. The pattern is not compiled but interpreted while
 * matching, so a malformed pattern is detected at exactly the same point as in PUC Lua.
 *
 * As in C, the pattern ends at its first zero byte, and reading past the end of a string gives
 * zero.
 *
 * The matcher does not recurse, because a pattern can have any number of items. It records each
 * choice that it may have to revise, and each change to the captures after it, on the *trail*.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { LuaError } from '../error.ts';
import { type Heap, objectBytes } from '../heap.ts';
import { internalized, type LuaValue } from '../value.ts';

const capturesMax = 32;
/** Special lengths for an unfinished capture and for a position capture. */
const unfinished = -1;
const position = -2;

/** Matching is aborted after this many steps, because some patterns take exponential time. */
const stepsMax = 200_000_000;

const percent = 0x25;
const open = 0x28;
const close = 0x29;
const star = 0x2a;
const plus = 0x2b;
const minus = 0x2d;
const dot = 0x2e;
const question = 0x3f;
const bracket = 0x5b;
const closingBracket = 0x5d;
const caret = 0x5e;
const dollar = 0x24;

/** One bit per character class, keyed by the class's letter. */
const classBits: Readonly<Record<string, number>> = {
  a: 1,
  c: 2,
  d: 4,
  l: 8,
  p: 16,
  s: 32,
  u: 64,
  w: 128,
  x: 256,
  z: 512,
};
const classes = new Uint16Array(256);
const classTests: Readonly<Record<string, RegExp>> = {
  a: /[A-Za-z]/,
  c: /[^ -~\x80-\xff]/,
  d: /\d/,
  l: /[a-z]/,
  p: /[!-/:-@[-`{-~]/,
  s: /[\t-\r ]/,
  u: /[A-Z]/,
  w: /[A-Za-z\d]/,
  x: /[\dA-Fa-f]/,
  z: /\0/,
};
for (const [letter, test] of Object.entries(classTests)) {
  for (let code = 0; code < 256; code++) {
    if (test.test(String.fromCharCode(code))) classes[code] |= classBits[letter];
  }
}
const bitOfCode = new Uint16Array(256);
for (const [letter, bit] of Object.entries(classBits)) {
  bitOfCode[letter.charCodeAt(0)] = bit;
  bitOfCode[asciiUpper(letter).charCodeAt(0)] = bit;
}

/** Whether an item that begins with this character is a set, or stands for the character. */
const isPlainItem = Uint8Array.from({ length: 256 }, (_, code) =>
  Number(![0, open, close, dot, dollar, percent].includes(code)),
);

/** The matcher reads up to this far beyond the end of a pattern. */
const padding = 4;
/** V8 would store a longer array as a dictionary. */
const lengthMax = 2 ** 25 - padding;
const recentPatternsMax = 256;
const recentLengthMax = 256;
/** An array is read several times faster than a string. */
const recentPatterns = new Map<string, readonly number[]>();

function codesOf(pattern: string, heap: Heap): readonly number[] {
  const zeroAt = pattern.indexOf('\0');
  const length = zeroAt < 0 ? pattern.length : zeroAt;
  if (length > lengthMax) throw LuaError.runtime('pattern too complex');
  heap.reserve(length * objectBytes.slot);
  const codes = new Array<number>(length + padding).fill(0);
  for (let i = 0; i < length; i++) codes[i] = pattern.charCodeAt(i);
  if (pattern.length > recentLengthMax) return codes;
  if (recentPatterns.size === recentPatternsMax) recentPatterns.clear();
  // The pattern may be a slice of a large string, which the cache must not keep alive.
  recentPatterns.set(internalized(pattern), codes);
  return codes;
}

/**
 * The kinds of entries on the trail. An entry has four numbers, of which the first is its kind.
 *
 *   greedy   the end of the repetition, the index of the next item, the lowest possible end
 *   lazy     the end of the repetition, the index of the next item, the index of the item
 *   opened   nothing
 *   closed   the index of the capture
 */
const greedy = 0;
const lazy = 1;
const opened = 2;
const closed = 3;
const entryWidth = 4;
/** All matchers can share this trail, because a match runs no Lua code. */
const sharedTrail = new Array<number>(64 * entryWidth).fill(0);

export class Matcher {
  readonly #text: string;
  readonly #heap: Heap;
  /** The pattern, followed by zeros. */
  readonly #pattern: readonly number[];
  readonly #length: number;
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];
  #level = 0;
  #steps = 0;
  #trail = sharedTrail;
  #trailLength = 0;

  constructor(text: string, pattern: string, heap: Heap) {
    this.#text = text;
    this.#heap = heap;
    this.#pattern = recentPatterns.get(pattern) ?? codesOf(pattern, heap);
    this.#length = this.#pattern.length - padding;
  }

  get isAnchored(): boolean {
    return this.#pattern[0] === caret;
  }

  /** Returns the first index from `start` on at which the pattern's first item could match. */
  skip(start: number): number {
    const pattern = this.#pattern;
    const p = pattern[0] === open ? 1 : 0;
    const code = pattern[p];
    const isClass = code === percent ? bitOfCode[pattern[p + 1]] !== 0 : isPlainItem[code] !== 0;
    if (!isClass) return start;
    const end = this.#classEnd(p);
    const suffix = pattern[end];
    if (suffix === star || suffix === minus || suffix === question) return start;
    return this.#span(start, p, end, false);
  }

  /** Returns the end of the run of characters that all match an item, or that all do not. */
  #span(start: number, p: number, end: number, matches: boolean): number {
    const text = this.#text;
    const letter = this.#pattern[p] === percent ? this.#pattern[p + 1] : 0;
    const bit = bitOfCode[letter];
    let at = start;
    if (bit === 0) {
      while (at < text.length && this.#singleMatch(text.charCodeAt(at), p, end) === matches) at++;
    } else {
      const wanted = letter >= 0x61 === matches ? bit : 0;
      while (at < text.length && (classes[text.charCodeAt(at)] & bit) === wanted) at++;
    }
    this.#steps += at - start;
    return at;
  }

  /**
   * Matches the text from index `at` against the pattern from index `from`. Returns the end of the
   * match in the text, or -1.
   */
  match(at: number, from: number): number {
    this.#level = 0;
    this.#trailLength = 0;
    let end = this.#advance(at, from);
    while (end < 0 && this.#trailLength > 0) end = this.#backtrack();
    return end;
  }

  whole(from: number, to: number): string {
    return this.#heap.part(this.#text, from, to);
  }

  /** Returns all captures, or the whole match if the pattern has none. */
  captures(matchStart: number, matchEnd: number): LuaValue[] {
    if (this.#level === 0) return [this.whole(matchStart, matchEnd)];
    return this.onlyCaptures();
  }

  onlyCaptures(): LuaValue[] {
    const captures = new Array<LuaValue>(this.#level);
    for (let i = 0; i < this.#level; i++) captures[i] = this.#captured(i);
    return captures;
  }

  /** Returns one capture. If the pattern has no captures, capture 0 is the whole match. */
  capture(index: number, matchStart: number, matchEnd: number): LuaValue {
    if (index < this.#level) return this.#captured(index);
    if (index === 0) return this.whole(matchStart, matchEnd);
    throw LuaError.runtime('invalid capture index');
  }

  #captured(index: number): LuaValue {
    const start = this.#starts[index];
    const length = this.#lengths[index];
    if (length === unfinished) throw LuaError.runtime('unfinished capture');
    return length === position ? start + 1 : this.whole(start, start + length);
  }

  /** Matches the rest of the pattern with the first choice for each item. Returns the end or -1. */
  #advance(start: number, from: number): number {
    const text = this.#text;
    const pattern = this.#pattern;
    let at = start;
    let p = from;
    for (;;) {
      if (++this.#steps > stepsMax) throw LuaError.runtime('pattern too complex');
      if (p >= this.#length) return at;
      const code = pattern[p];
      if (code === open) {
        const isPosition = pattern[p + 1] === close;
        this.#open(at, isPosition ? position : unfinished);
        p += isPosition ? 2 : 1;
        continue;
      }
      if (code === close) {
        this.#close(at);
        p++;
        continue;
      }
      if (code === dollar && p + 1 === this.#length) return at === text.length ? at : -1;
      if (code === percent) {
        const next = this.#pattern[p + 1];
        if (next === 0x62 || next === 0x66 || (classes[next] & classBits.d) !== 0) {
          const special = this.#special(at, p, next);
          if (special < 0) return -1;
          at = special;
          p = next === 0x62 ? p + 4 : next === 0x66 ? this.#classEnd(p + 2) : p + 2;
          continue;
        }
      }
      const end = this.#classEnd(p);
      const suffix = this.#pattern[end];
      if (suffix === minus) this.#record(lazy, at, end + 1, p);
      else if (suffix === star || suffix === plus) {
        const lowest = suffix === plus ? at + 1 : at;
        at = this.#span(at, p, end, true);
        if (at < lowest) return -1;
        if (at > lowest) this.#record(greedy, at, end + 1, lowest);
      } else {
        const isMatch = at < text.length && this.#singleMatch(text.charCodeAt(at), p, end);
        if (suffix !== question) {
          if (!isMatch) return -1;
          at++;
          p = end;
          continue;
        }
        if (isMatch) this.#record(greedy, ++at, end + 1, at - 1);
      }
      p = end + 1;
    }
  }

  /** Revises the last entry of the trail. Returns the end of a match that this leads to, or -1. */
  #backtrack(): number {
    const trail = this.#trail;
    const entry = this.#trailLength - entryWidth;
    const kind = trail[entry];
    const at = trail[entry + 1];
    const next = trail[entry + 2];
    if (kind === greedy) {
      if (--trail[entry + 1] === trail[entry + 3]) this.#trailLength = entry;
      return this.#advance(at - 1, next);
    }
    if (kind === lazy) {
      const text = this.#text;
      if (at < text.length && this.#singleMatch(text.charCodeAt(at), trail[entry + 3], next - 1)) {
        return this.#advance(++trail[entry + 1], next);
      }
    } else if (kind === opened) this.#level--;
    else this.#lengths[at] = unfinished;
    this.#trailLength = entry;
    return -1;
  }

  #record(kind: number, first: number, second: number, third: number): void {
    const entry = this.#trailLength;
    if (entry === this.#trail.length) this.#growTrail();
    const trail = this.#trail;
    trail[entry] = kind;
    trail[entry + 1] = first;
    trail[entry + 2] = second;
    trail[entry + 3] = third;
    this.#trailLength = entry + entryWidth;
  }

  #growTrail(): void {
    const trail = this.#trail;
    if (trail.length > lengthMax / 2) throw LuaError.runtime('pattern too complex');
    this.#heap.reserve(2 * trail.length * objectBytes.slot);
    this.#trail = trail.concat(trail);
  }

  /** Matches `%b`, `%f` or a back reference such as `%1`. Returns the next position, or -1. */
  #special(at: number, p: number, kind: number): number {
    if (kind === 0x62) return this.#balance(at, p + 2);
    if (kind !== 0x66) return this.#backReference(at, kind);
    if (this.#pattern[p + 2] !== bracket)
      throw LuaError.runtime("missing '[' after '%f' in pattern");
    const end = this.#classEnd(p + 2);
    const text = this.#text;
    const before = at === 0 ? 0 : text.charCodeAt(at - 1);
    const code = at < text.length ? text.charCodeAt(at) : 0;
    const isFrontier =
      !this.#isInSet(before, p + 2, end - 1) && this.#isInSet(code, p + 2, end - 1);
    return isFrontier ? at : -1;
  }

  /** Returns the end of the character class that begins at `p`, such as `a`, `%d` or `[a-z]`. */
  #classEnd(p: number): number {
    const code = this.#pattern[p];
    if (code === percent) {
      if (p + 1 >= this.#length) {
        throw LuaError.runtime("malformed pattern (ends with '%')");
      }
      return p + 2;
    }
    if (code !== bracket) return p + 1;
    let at = p + 1;
    if (this.#pattern[at] === caret) at++;
    do {
      if (at >= this.#length) throw LuaError.runtime("malformed pattern (missing ']')");
      if (this.#pattern[at++] === percent && at < this.#length) at++;
    } while (this.#pattern[at] !== closingBracket);
    return at + 1;
  }

  #singleMatch(code: number, p: number, end: number): boolean {
    const item = this.#pattern[p];
    if (item === dot) return true;
    if (item === percent) return isInClass(code, this.#pattern[p + 1]);
    return item === bracket ? this.#isInSet(code, p, end - 1) : item === code;
  }

  /** Tests `code` against the set that begins at `p`. `end` is the index of the closing bracket. */
  #isInSet(code: number, p: number, end: number): boolean {
    const pattern = this.#pattern;
    const isNegated = pattern[p + 1] === caret;
    let at = isNegated ? p + 2 : p + 1;
    for (; at < end; at++) {
      const item = pattern[at];
      if (item === percent) {
        if (isInClass(code, this.#pattern[++at])) return !isNegated;
      } else if (pattern[at + 1] === minus && at + 2 < end) {
        at += 2;
        if (item <= code && code <= pattern[at]) return !isNegated;
      } else if (item === code) return !isNegated;
    }
    return isNegated;
  }

  #balance(at: number, p: number): number {
    const text = this.#text;
    const opening = this.#pattern[p];
    const closing = this.#pattern[p + 1];
    if (p + 1 >= this.#length) throw LuaError.runtime('unbalanced pattern');
    if (at >= text.length || text.charCodeAt(at) !== opening) return -1;
    let depth = 1;
    for (let i = at + 1; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code === closing) {
        if (--depth === 0) return i + 1;
      } else if (code === opening) depth++;
    }
    return -1;
  }

  #open(at: number, length: number): void {
    const level = this.#level;
    if (level >= capturesMax) throw LuaError.runtime('too many captures');
    this.#starts[level] = at;
    this.#lengths[level] = length;
    this.#level = level + 1;
    if (this.#trailLength > 0) this.#record(opened, 0, 0, 0);
  }

  #close(at: number): void {
    let level = this.#level - 1;
    while (level >= 0 && this.#lengths[level] !== unfinished) level--;
    if (level < 0) throw LuaError.runtime('invalid pattern capture');
    this.#lengths[level] = at - this.#starts[level];
    if (this.#trailLength > 0) this.#record(closed, level, 0, 0);
  }

  /** Matches a back reference to an earlier capture. */
  #backReference(at: number, digit: number): number {
    const index = digit - 0x31;
    if (index < 0 || index >= this.#level || this.#lengths[index] === unfinished) {
      throw LuaError.runtime('invalid capture index');
    }
    const length = this.#lengths[index];
    // A back reference to a position capture never matches, because PUC Lua treats the length of
    // such a capture as larger than any string.
    if (length < 0) return -1;
    const captured = this.#text.substr(this.#starts[index], length);
    return this.#text.startsWith(captured, at) ? at + length : -1;
  }
}

function isInClass(code: number, letter: number): boolean {
  const bit = bitOfCode[letter];
  if (bit === 0) return letter === code;
  const isLower = letter >= 0x61;
  return ((classes[code] & bit) !== 0) === isLower;
}

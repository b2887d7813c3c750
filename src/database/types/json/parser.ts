/**
 * Validates JSON text and converts it to canonical text, which has no whitespace and only one
 * spelling for each number and string (text.ts). Syntax errors use the same messages as Redis.
 *
 * The input is copied once and followed by a NUL byte, which no token can contain, so the scanning
 * loops need no bounds checks. Most clients send text that is already canonical, and such text is
 * validated without a second copy. For other text, the parts that are canonical are copied to an
 * output buffer, and the remaining parts are rewritten.
 */

import { latin1, sourceView } from '../../../common/base/bytes.ts';
import { sequenceBytes, utf8Of } from '../../../common/base/characters.ts';
import { hexDigit } from '../../../common/base/digits/binary-float.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { fail } from '../../engine/reply-error.ts';
import { floatText, isFloatMark } from './floats.ts';
import { depthMax, documentBytesMax, limitErrors, loadedDepthMax } from './limits.ts';
import { MemberNames } from './member-names.ts';
import { encodeByte, type JsonText, notUtf8, unescapedByte } from './text.ts';
import { reusedBytes, TextBuffer } from './text-buffer.ts';

export interface ParsedText extends JsonText {
  /** The deepest nesting of arrays and objects; 0 for a scalar. */
  readonly depth: number;
}

const quote = 0x22;
const comma = 0x2c;
const minus = 0x2d;
const point = 0x2e;
const zero = 0x30;
const colon = 0x3a;
const openArray = 0x5b;
const backslash = 0x5c;
const closeArray = 0x5d;
const openObject = 0x7b;
const closeObject = 0x7d;
const space = 0x20;
/** Strings are scanned 4 bytes at a time, so the input buffer needs padding after its end. */
const paddingBytes = 8;
/** A decimal number with at most this many digits is already the shortest text for its double. */
const exactDigitsMax = 15;
/** Integers with at most this many digits fit in 64 bits. */
const safeDigitsMax = 18;

export class JsonParser {
  readonly #input = new TextBuffer(reusedBytes);
  readonly #output = new TextBuffer(reusedBytes);
  readonly #names: MemberNames;
  #bytes = this.#input.bytes;
  #view = sourceView(this.#bytes);
  #end = 0;
  /** The input before this position has been written to the output. */
  #flushed = 0;
  #depth = 0;
  #depthMax = depthMax;
  #allowsMarks = false;
  #errorPrefix = '';

  constructor(hasher: Hasher) {
    this.#names = new MemberNames(hasher);
  }

  /** The result is valid until the next call. Throws a reply error if the text is invalid. */
  parse(text: Pick<JsonText, 'bytes' | 'end' | 'start'>, errorPrefix = ''): ParsedText {
    this.#depthMax = depthMax;
    this.#allowsMarks = false;
    this.#errorPrefix = errorPrefix;
    return this.#parse(text);
  }

  /**
   * Like `parse`, but for text from a file. In such text, a float array can have a mark: a byte
   * after the opening bracket that gives the float format (floats.ts). `text.marks` counts the
   * marks. If it is not 0, the parser accepts marks, but does not check that the marked arrays are
   * valid float arrays.
   */
  parseLoaded(text: JsonText): JsonText {
    this.#depthMax = loadedDepthMax;
    this.#allowsMarks = text.marks > 0;
    this.#errorPrefix = '';
    return { ...this.#parse(text), marks: text.marks };
  }

  #parse({ bytes, end, start }: Pick<JsonText, 'bytes' | 'end' | 'start'>): ParsedText {
    if (end - start > documentBytesMax) fail(limitErrors.document);
    const input = this.#input;
    input.reserve(end - start + 2 * paddingBytes);
    input.append(bytes, start, end);
    input.byte(0);
    this.#use(input.bytes);
    this.#end = end - start;
    this.#flushed = 0;
    this.#depth = 0;
    try {
      const at = this.#skipSpace(this.#value(0, 0));
      if (at < this.#end) this.#fail('trailing characters', at);
      const text = this.#canonical(at);
      if (text.length > documentBytesMax) fail(limitErrors.document);
      return { bytes: text.bytes, start: 0, end: text.length, marks: 0, depth: this.#depth };
    } finally {
      this.#use(input.reset().bytes);
      this.#output.reset();
      this.#names.reset();
    }
  }

  #use(bytes: Uint8Array): void {
    if (bytes === this.#bytes) return;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
  }

  /** Returns the buffer that holds the canonical text of the input before `at`. */
  #canonical(at: number): TextBuffer {
    if (this.#flushed > 0) return this.#replace(at, at);
    this.#input.length = at;
    return this.#input;
  }

  /**
   * Omits the input range [from, to) from the output. Returns the output buffer, to which the
   * caller appends any replacement.
   */
  #replace(from: number, to: number): TextBuffer {
    this.#output.append(this.#bytes, this.#flushed, from);
    this.#flushed = to;
    return this.#output;
  }

  #skipSpace(start: number): number {
    const bytes = this.#bytes;
    let at = start;
    for (let byte = bytes[at]; byte === space || byte === 10 || byte === 13 || byte === 9;) {
      byte = bytes[++at];
    }
    if (at > start) this.#replace(start, at);
    return at;
  }

  #value(start: number, depth: number): number {
    const at = this.#bytes[start] <= space ? this.#skipSpace(start) : start;
    const byte = this.#bytes[at];
    if (byte === quote) return this.#string(at);
    if (byte === minus || isDigit(byte)) return this.#number(at);
    if (byte === openObject || byte === openArray) {
      if (depth >= this.#depthMax) this.#fail('recursion limit exceeded', at);
      if (depth >= this.#depth) this.#depth = depth + 1;
      return byte === openArray ? this.#array(at, depth + 1) : this.#object(at, depth + 1);
    }
    if (byte === 0x74) return this.#word(at, 'true');
    if (byte === 0x66) return this.#word(at, 'false');
    if (byte === 0x6e) return this.#word(at, 'null');
    return this.#fail('expected value', at, 'a value');
  }

  #word(at: number, word: string): number {
    for (let i = 1; i < word.length; i++) {
      if (this.#bytes[at + i] !== word.charCodeAt(i))
        this.#fail('expected ident', at + i, 'a value');
    }
    return at + word.length;
  }

  #array(start: number, depth: number): number {
    const bytes = this.#bytes;
    const isMarked = this.#allowsMarks && isFloatMark(bytes[start + 1]);
    let at = this.#skipSpace(isMarked ? start + 2 : start + 1);
    if (bytes[at] === closeArray) return at + 1;
    if (at === this.#end) this.#fail('', at, 'a list');
    for (;;) {
      at = this.#value(at, depth);
      if (bytes[at] <= space) at = this.#skipSpace(at);
      if (bytes[at] === closeArray) return at + 1;
      if (bytes[at] !== comma) this.#fail('expected `,` or `]`', at, 'a list');
      if (bytes[++at] <= space) at = this.#skipSpace(at);
      if (bytes[at] === closeArray) this.#fail('trailing comma', at);
    }
  }

  #object(start: number, depth: number): number {
    const bytes = this.#bytes;
    const names = this.#names;
    const firstName = names.count;
    let at = this.#skipSpace(start + 1);
    if (bytes[at] === closeObject) return at + 1;
    for (;;) {
      if (bytes[at] !== quote) this.#fail('key must be a string', at, 'an object');
      const nameAt = this.#outputAt(at);
      at = this.#string(at);
      names.add(nameAt, this.#outputAt(at));
      if (bytes[at] <= space) at = this.#skipSpace(at);
      if (bytes[at] !== colon) this.#fail('expected `:`', at, 'an object');
      at = this.#value(at + 1, depth);
      if (bytes[at] <= space) at = this.#skipSpace(at);
      if (bytes[at] === closeObject) break;
      if (bytes[at] !== comma) this.#fail('expected `,` or `}`', at, 'an object');
      if (bytes[++at] <= space) at = this.#skipSpace(at);
      if (bytes[at] === closeObject) this.#fail('trailing comma', at);
    }
    if (names.hasRepeats(this.#canonical(at).bytes, firstName)) {
      names.removeRepeats(this.#replace(at, at), firstName);
    }
    names.count = firstName;
    return at + 1;
  }

  #outputAt(at: number): number {
    return this.#output.length + at - this.#flushed;
  }

  #string(start: number): number {
    const bytes = this.#bytes;
    const view = this.#view;
    for (let at = start + 1; ;) {
      // Tests 4 bytes at once. The lowest set bit of `special` lies in the first byte that is a
      // quote or a backslash, or whose value is below 32 or above 127.
      const word = view.getInt32(at, true);
      const quotes = ((word ^ 0x22222222) - 0x01010101) | 0;
      const backslashes = ((word ^ 0x5c5c5c5c) - 0x01010101) | 0;
      const special = (word | (word - 0x20202020) | quotes | backslashes) & 0x80808080;
      if (special === 0) {
        at += 4;
        continue;
      }
      at += (31 - Math.clz32(special & -special)) >>> 3;
      const byte = bytes[at];
      if (byte === quote) return at + 1;
      if (byte === backslash) {
        at = this.#escape(at);
      } else if (byte < space) {
        const problem = 'control character (\\u0000-\\u001F) found while parsing a string';
        this.#fail(problem, at, 'a string');
      } else {
        at += sequenceBytes(bytes, at) || fail(notUtf8);
      }
    }
  }

  #escape(at: number): number {
    const letter = this.#bytes[at + 1];
    if (unescapedByte(letter) >= 0) return at + 2;
    if (letter === 0x2f) {
      this.#replace(at, at + 1);
      return at + 2;
    }
    if (letter !== 0x75) this.#fail('invalid escape', at + 1, 'a string');
    let code = this.#hex(at + 2);
    let end = at + 6;
    if (code >= 0xd800 && code < 0xe000) {
      const lone = 'lone leading surrogate in hex escape';
      if (code >= 0xdc00) this.#fail(lone, end - 1);
      if (this.#bytes[end] !== backslash || this.#bytes[end + 1] !== 0x75) {
        this.#fail('unexpected end of hex escape', end, 'a string');
      }
      const low = this.#hex(end + 2);
      end += 6;
      if (low < 0xdc00 || low >= 0xe000) this.#fail(lone, end - 1);
      code = 0x10000 + ((code - 0xd800) << 10) + low - 0xdc00;
    }
    const output = this.#replace(at, end);
    if (code < 0x80) encodeByte(code, output);
    else output.ascii(utf8Of(code));
    return end;
  }

  #hex(start: number): number {
    let code = 0;
    for (let at = start; at < start + 4; at++) {
      const digit = hexDigit(this.#bytes[at]);
      if (digit < 0) this.#fail('invalid escape', at, 'a string');
      code = 16 * code + digit;
    }
    return code;
  }

  #number(start: number): number {
    const bytes = this.#bytes;
    const first = bytes[start] === minus ? start + 1 : start;
    let at = this.#digits(first);
    const isBelowOne = bytes[first] === zero;
    if (isBelowOne && at > first + 1) this.#fail('invalid number', first + 1);
    if (bytes[at] === point) {
      const pointAt = at;
      at = this.#digits(at + 1);
      const isShortest =
        at - first - 1 <= exactDigitsMax &&
        (bytes[at - 1] !== zero || at === pointAt + 2) &&
        !(isBelowOne && hasFiveZeros(bytes, pointAt + 1));
      if (isShortest && (bytes[at] | space) !== 0x65) return at;
    } else if ((bytes[at] | space) !== 0x65 && !(isBelowOne && first > start)) {
      if (at - first <= safeDigitsMax || fits64Bits(bytes, start, at)) return at;
    }
    if ((bytes[at] | space) === 0x65) {
      at = this.#digits(bytes[at + 1] === minus || bytes[at + 1] === 0x2b ? at + 2 : at + 1);
    }
    const value = Number(latin1(bytes, start, at));
    if (!Number.isFinite(value)) this.#fail('number out of range', at - 1);
    this.#replace(start, at).ascii(floatText(value));
    return at;
  }

  #digits(start: number): number {
    const bytes = this.#bytes;
    let at = start;
    while (isDigit(bytes[at])) at++;
    return at > start ? at : this.#fail('invalid number', at, 'a value');
  }

  /**
   * Throws a syntax error. If the input ends at `at`, the message is "EOF while parsing" followed
   * by `unfinished`. Otherwise the message is `problem`.
   */
  #fail(problem: string, at: number, unfinished = ''): never {
    const end = Math.min(at + 1, this.#end);
    let line = 1;
    let lineAt = 0;
    for (let i = 0; i < end; i++) {
      if (this.#bytes[i] !== 10) continue;
      line++;
      lineAt = i + 1;
    }
    const message = at >= this.#end ? `EOF while parsing ${unfinished}` : problem;
    return fail(`${this.#errorPrefix}${message} at line ${line} column ${end - lineAt}`);
  }
}

function isDigit(byte: number): boolean {
  return byte >= zero && byte <= 0x39;
}

/** Detects a fraction below 0.00001. Canonical text writes such numbers with an exponent. */
function hasFiveZeros(bytes: Uint8Array, start: number): boolean {
  for (let at = start; at < start + 5; at++) if (bytes[at] !== zero) return false;
  return true;
}

/** Returns true if the integer fits in an int64 or a uint64. */
function fits64Bits(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > 20) return false;
  const value = BigInt(latin1(bytes, start, end));
  return value >= -(2n ** 63n) && value < 2n ** 64n;
}

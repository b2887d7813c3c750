/**
 * Reads canonical JSON text, the form in which documents are stored. The
 * text has been validated by the parser, so nothing here checks it.
 *
 * Canonical text has no whitespace and no repeated member names, and every number and string has
 * one spelling. Equal strings therefore have equal bytes. Control characters are always escaped,
 * which leaves those byte values free for two internal uses. The first is a link, which refers to a
 * value in another block (layout.ts). The second is a float array mark, which gives the
 * floating-point format of an array (floats.ts).
 */

import { sequenceBytes } from '../../../common/base/characters.ts';
import { hexDigit } from '../../../common/base/digits/binary-float.ts';
import type { TextBuffer } from './text-buffer.ts';

export const chars = {
  quote: 0x22,
  comma: 0x2c,
  colon: 0x3a,
  backslash: 0x5c,
  openArray: 0x5b,
  closeArray: 0x5d,
  openObject: 0x7b,
  closeObject: 0x7d,
} as const;

/**
 * Canonical text outside the arena (the memory that holds the keyspace). The text is either one
 * value, or a list of values with a comma after each.
 */
export interface JsonText {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The number of float array marks in the text. */
  readonly marks: number;
}

// These constants duplicate `chars`, because V8 loads an exported constant on every use.
const quote = 0x22;
const comma = 0x2c;
const backslash = 0x5c;
/** Brackets and braces differ only in this bit. */
const braceBit = 0x20;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const letterU = 0x75;

/** The characters with a short escape, and the letter of each. */
const escaped = '"\\\b\f\n\r\t';
const escapeLetters = '"\\bfnrt';

/** Returns the position after the string that starts at `start`. */
export function skipString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; ; at++) {
    const byte = bytes[at];
    if (byte === quote) return at + 1;
    if (byte === backslash) at++;
  }
}

/** Returns the position after the value or link at `start`. The value must end by `limit`. */
export function skipValue(bytes: Uint8Array, start: number, limit: number): number {
  const first = bytes[start];
  if (first === quote) return skipString(bytes, start);
  let at = start + 1;
  if ((first | braceBit) !== openBrace) {
    while (at < limit && bytes[at] !== comma && (bytes[at] | braceBit) !== closeBrace) at++;
    return at;
  }
  for (let depth = 1; depth > 0;) {
    const byte = bytes[at];
    if (byte === quote) {
      at = skipString(bytes, at);
      continue;
    }
    if ((byte | braceBit) === openBrace) depth++;
    else if ((byte | braceBit) === closeBrace) depth--;
    at++;
  }
  return at;
}

export function isContainerStart(byte: number): boolean {
  return (byte | braceBit) === openBrace;
}

export function isNumberStart(byte: number): boolean {
  return byte === 0x2d || (byte >= 0x30 && byte <= 0x39);
}

/** Returns true if the number in [start, end) has neither a fraction nor an exponent. */
export function isIntegerText(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start + 1; at < end; at++) if (bytes[at] < 0x30 || bytes[at] > 0x39) return false;
  return true;
}

/** Returns the UTF-8 content of the string in [start, end). It may be a view of `bytes`. */
export function decodeString(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const content = bytes.subarray(start + 1, end - 1);
  if (!content.includes(backslash)) return content;
  const decoded = new Uint8Array(content.length);
  let length = 0;
  for (let at = 0; at < content.length; at++) {
    let byte = content[at];
    if (byte === backslash && content[++at] === letterU) {
      at += 4;
      byte = 16 * hexDigit(content[at - 1]) + hexDigit(content[at]);
    } else if (byte === backslash) {
      byte = unescapedByte(content[at]);
    }
    decoded[length++] = byte;
  }
  return decoded.subarray(0, length);
}

/** The character that a backslash followed by `letter` stands for, or -1. */
export function unescapedByte(letter: number): number {
  const index = escapeLetters.indexOf(String.fromCharCode(letter));
  return index < 0 ? -1 : escaped.charCodeAt(index);
}

/** Appends UTF-8 content as a canonical string. */
export function encodeString(content: Uint8Array, out: TextBuffer): void {
  out.byte(quote);
  for (const byte of content) encodeByte(byte, out);
  out.byte(quote);
}

export function encodeByte(byte: number, out: TextBuffer): void {
  if (byte >= 0x20 && byte !== quote && byte !== backslash) {
    out.byte(byte);
    return;
  }
  const index = escaped.indexOf(String.fromCharCode(byte));
  out.ascii(index < 0 ? `\\u${byte.toString(16).padStart(4, '0')}` : `\\${escapeLetters[index]}`);
}

export function isUtf8(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length;) {
    const length = bytes[at] < 0x80 ? 1 : sequenceBytes(bytes, at);
    if (length === 0) return false;
    at += length;
  }
  return true;
}

export const notUtf8 = "Couldn't parse as UTF-8 string";

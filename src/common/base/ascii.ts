/**
 * ASCII-only case conversion and white space handling for byte strings, which have one character
 * per byte. JavaScript's `toLowerCase`, `trim` and `\s` would treat the bytes as Latin-1. For
 * example, they change É to é, and they strip the byte 0xA0, which is the last byte of à, Š and Р
 * in UTF-8. Redis uses the C functions, which handle only ASCII.
 */

const whitespace = ' \t\n\v\f\r';

/** True if the text is pure ASCII, for which JavaScript's faster built-in functions are correct. */
const isPlain = (text: string): boolean => !/[^\0-\x7f]/.test(text);

export function asciiLower(text: string): string {
  let at = 0;
  while (at < text.length && (text.charCodeAt(at) < 0x41 || text.charCodeAt(at) > 0x5a)) at++;
  if (at === text.length) return text;
  return isPlain(text)
    ? text.toLowerCase()
    : replaced(text, /[A-Z]+/g, (letters) => letters.toLowerCase());
}

export function asciiUpper(text: string): string {
  return isPlain(text)
    ? text.toUpperCase()
    : replaced(text, /[a-z]+/g, (letters) => letters.toUpperCase());
}

const pieceLength = 64 * 1024;

/** Works in pieces, because `replace` keeps all matches on the heap until it has finished. */
function replaced(text: string, pattern: RegExp, convert: (letters: string) => string): string {
  let result = '';
  for (let at = 0; at < text.length; at += pieceLength) {
    result += text.slice(at, at + pieceLength).replace(pattern, convert);
  }
  return result;
}

/** `isspace` of the C locale. */
export function isWhitespace(letter: string): boolean {
  return letter === ' ' || (letter >= '\t' && letter <= '\r');
}

/** Trims the characters in `letters` from both ends. By default it trims white space. */
export function trimEnds(text: string, letters: string = whitespace): string {
  let from = 0;
  let end = text.length;
  while (from < end && letters.includes(text[from])) from++;
  while (end > from && letters.includes(text[end - 1])) end--;
  return text.slice(from, end);
}

/** Splits at white space. Returns an empty array if the text contains only white space. */
export function splitOnWhitespace(text: string): string[] {
  return text.split(/[ \t-\r]+/).filter((word) => word !== '');
}

/**
 * Splits text into words as Redis does: at spaces, tabs and ASCII punctuation other than `_`. A
 * backslash makes the next character part of the word. Control characters, including line breaks,
 * are removed from words and do not separate them.
 */

import { byteText, isUnicode, unicodeText } from '../../../../common/base/byte-text.ts';
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import type { Token } from './analysis.ts';
import { foldCase } from './case-folding.ts';
import type { Language } from './languages.ts';

const plain = 0;
const separator = 1;
/** Bytes that `normalize` must handle. */
const special = 2;
const backslash = 92;

const classes = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (/[ \t!-/:-@[\]^`{-~]/.test(String.fromCharCode(byte))) return separator;
  return byte < 32 || byte > 126 || byte === backslash || (byte >= 65 && byte <= 90)
    ? special
    : plain;
});

/** Calls `visit` for each word, including stop words. */
export function tokenize(text: string, language: Language, visit: (token: Token) => void): void {
  for (let at = 0; at < text.length; at++) {
    const start = at;
    let seen = plain;
    for (; at < text.length; at++) {
      const byte = text.charCodeAt(at);
      if (classes[byte] === separator) break;
      seen |= classes[byte];
      if (byte === backslash && at + 1 < text.length) at++;
    }
    if (at === start) continue;
    const word = text.slice(start, at);
    if (language === 'chinese' && hasChinese(word)) {
      segment(word, start, visit);
      continue;
    }
    const term = seen === plain ? word : normalize(word);
    if (term !== '') visit({ term, start, end: at });
  }
}

/** True if the text is UTF-8 with characters from the range that includes Chinese. */
export function hasChinese(text: string): boolean {
  return /[\xe3-\xef]/.test(text) && isUnicode(text);
}

function normalize(word: string): string {
  const isClean = !/[^ -[\]-~\x80-\xff]/.test(word);
  return foldCase(isClean ? word : cleaned(word));
}

/** Removes escapes and control characters. `replace` would keep every match on the heap. */
function cleaned(word: string): string {
  const bytes = latin1Bytes(word);
  let end = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    const isKept = byte === backslash ? bytes[at + 1] === backslash : byte >= 32 && byte !== 127;
    if (isKept) bytes[end++] = byte;
    if (isKept && byte === backslash) at++;
  }
  return latin1(bytes, 0, end);
}

let segmenter: Intl.Segmenter | undefined;

/**
 * Text is segmented in pieces, because the segmenter's running time grows faster than the length of
 * its input.
 */
const segmentedPiece = /.{1,512}/gsu;

/** Chinese has no spaces, so words are found with the dictionary of the JavaScript runtime. */
function segment(run: string, runStart: number, visit: (token: Token) => void): void {
  segmenter ??= new Intl.Segmenter('zh', { granularity: 'word' });
  let start = runStart;
  for (const [piece] of unicodeText(run).matchAll(segmentedPiece)) {
    for (const { isWordLike, segment: letters } of segmenter.segment(piece)) {
      const word = byteText(letters);
      if (isWordLike) visit({ term: normalize(word), start, end: start + word.length });
      start += word.length;
    }
  }
}

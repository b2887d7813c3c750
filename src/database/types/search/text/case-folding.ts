/** Case folding of terms, tags and sortable values. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { byteText, isUnicode, unicodeText } from '../../../../common/base/byte-text.ts';

const nonAscii = /[\x80-\xff]/;

/** Converts UTF-8 to lower case. In text that is not UTF-8, only ASCII letters are converted. */
export function foldCase(text: string): string {
  if (!nonAscii.test(text)) return text.toLowerCase();
  if (!isUnicode(text)) return asciiLower(text);
  // Replace Σ first, because `toLowerCase` would turn it into ς at the end of a word and into σ
  // elsewhere.
  return byteText(unicodeText(text).replaceAll('Σ', 'σ').toLowerCase());
}

/** Like `foldCase`, but also expands some letters, so that ß, for example, sorts like ss. */
export function foldForSorting(text: string): string {
  if (!nonAscii.test(text) || !isUnicode(text)) return foldCase(text);
  return foldCase(
    byteText(
      unicodeText(text).replace(/[^ı]+/g, (part) => part.replaceAll('ẞ', 'ß').toUpperCase()),
    ),
  );
}

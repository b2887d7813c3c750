/** Chooses the stemmer of a language. If a language has no stemmer, each word is its own stem. */
import { stem as english } from 'porter2';
import { byteText, isUnicode, unicodeText } from '../../../../common/base/byte-text.ts';
import type { Language } from './languages.ts';
import { stemmers } from './stemmers.ts';

/**
 * Longer words are not stemmed. They are not natural language, and some stemmers take quadratic
 * time.
 */
const wordBytesMax = 128;

export function stemOf(term: string, language: Language): string {
  if (term.length > wordBytesMax || !isUnicode(term)) return term;
  const stem = language === 'english' ? english : stemmers[language];
  return stem === undefined ? term : byteText(stem(unicodeText(term)));
}

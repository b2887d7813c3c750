/** The languages of documents and queries. */
import { asciiLower } from '../../../../common/base/ascii.ts';

/** The position of a language in this list is the number that represents it in RDB files. */
export const languages = [
  'english',
  'arabic',
  'basque',
  'catalan',
  'chinese',
  'danish',
  'dutch',
  'finnish',
  'french',
  'german',
  'greek',
  'hindi',
  'hungarian',
  'italian',
  'indonesian',
  'irish',
  'lithuanian',
  'nepali',
  'norwegian',
  'portuguese',
  'romanian',
  'russian',
  'spanish',
  'swedish',
  'tamil',
  'turkish',
  'armenian',
  'serbian',
  'yiddish',
  'tagalog',
  'malay',
] as const;

export type Language = (typeof languages)[number];

/**
 * The language of an index that does not name one. It also replaces a language that only a newer
 * Redis knows, so that such an index never prevents loading or replicating the data.
 */
export const defaultLanguage: Language = 'english';

/** Ignores case. */
export function languageNamed(name: string): Language | undefined {
  const lower = asciiLower(name);
  return languages.find((language) => language === lower);
}

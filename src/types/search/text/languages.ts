/** The languages of documents and queries. */
import { asciiLower } from '../../../base/ascii.ts';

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
] as const;

export type Language = (typeof languages)[number];

/** Ignores case. */
export function languageNamed(name: string): Language | undefined {
  const lower = asciiLower(name);
  return languages.find((language) => language === lower);
}

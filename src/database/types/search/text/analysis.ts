/**
 * The text analysis that indexing and queries share.
 *
 * A word is indexed under its case-folded form and under derived terms, which have the same
 * position as the word. A derived term starts with a marker character: `+` before a stem, `<`
 * before a phonetic code, and `~` before the ID of a synonym group. A query finds related words by
 * looking up the same derived terms.
 */
import type { Meter } from '../index/reader.ts';
import type { Language } from './languages.ts';

export const stemMarker = '+';
export const phoneticMarker = '<';
export const synonymMarker = '~';

export interface Token {
  /** Unescaped and case-folded. */
  readonly term: string;
  /** The byte offsets of the token in the text. */
  readonly start: number;
  readonly end: number;
}

/** The text analysis of one index. All `term` arguments must be case-folded. */
export interface Analyzer {
  isStopWord(term: string): boolean;
  /** The stem without its marker. It may equal the term. Ignores `search-min-stem-len`. */
  stem(term: string, language: Language): string;
  /** The primary phonetic code without its marker, or '' if the term has none. */
  phoneticCode(term: string): string;
  /** The IDs of the term's synonym groups, without their markers. */
  synonymGroups(term: string): readonly string[];
  /** The terms of those groups, including `term` itself. */
  synonymsOf(term: string, meter: Meter): string[];
}

/** The text analysis of one index. */
import { doubleMetaphone } from 'double-metaphone';
import { unicodeText } from '../../../../common/base/byte-text.ts';
import type { Meter } from '../index/reader.ts';
import type { Analyzer } from './analysis.ts';
import type { Language } from './languages.ts';
import { stemOf } from './stemming.ts';
import type { Synonyms } from './synonyms.ts';

const defaultStopWords: ReadonlySet<string> = new Set(
  (
    'a an and are as at be but by for if in into is it no not of on or such that the their then ' +
    'there these they this to was will with'
  ).split(' '),
);

const phoneticCodeLengthMax = 4;
/**
 * The phonetic code is computed from at most this many bytes of a word, because only the first
 * letters determine the code.
 */
const phoneticWordBytesMax = 64;

export class IndexAnalyzer implements Analyzer {
  readonly #stopWords: ReadonlySet<string>;
  readonly #synonyms: Synonyms;

  constructor(stopWords: readonly string[] | undefined, synonyms: Synonyms) {
    this.#stopWords = stopWords === undefined ? defaultStopWords : new Set(stopWords);
    this.#synonyms = synonyms;
  }

  isStopWord(term: string): boolean {
    return this.#stopWords.has(term);
  }

  stem(term: string, language: Language): string {
    return stemOf(term, language);
  }

  phoneticCode(term: string): string {
    const [primary] = doubleMetaphone(unicodeText(term.slice(0, phoneticWordBytesMax)));
    return primary.slice(0, phoneticCodeLengthMax);
  }

  synonymGroups(term: string): readonly string[] {
    return this.#synonyms.groupsOf(term);
  }

  synonymsOf(term: string, meter: Meter): string[] {
    const wanted = new Set(this.synonymGroups(term));
    const found: string[] = [];
    for (const [other, groups] of wanted.size === 0 ? [] : this.#synonyms.groups) {
      meter.spend(groups.length);
      if (groups.some((group) => wanted.has(group))) found.push(other);
    }
    return found;
  }
}

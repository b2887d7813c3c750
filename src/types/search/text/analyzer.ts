/** The text analysis of one index. */
import { doubleMetaphone } from 'double-metaphone';
import { unicodeText } from '../../../base/byte-text.ts';
import type { Analyzer, Token } from './analysis.ts';
import type { Language } from './languages.ts';
import { stemOf } from './stemming.ts';
import type { Synonyms } from './synonyms.ts';
import { tokenize } from './tokenizer.ts';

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

  tokens(text: string, language: Language): Token[] {
    const tokens: Token[] = [];
    tokenize(text, language, (token) => {
      if (!this.isStopWord(token.term)) tokens.push(token);
    });
    return tokens;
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
}

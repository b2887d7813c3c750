/** Parses the arguments of FT.CREATE. */
import { asciiUpper } from '../../../base/ascii.ts';
import { fail } from '../../../engine/reply-error.ts';
import { Expression } from '../expression/expression.ts';
import { foldCase } from '../text/case-folding.ts';
import { languageNamed } from '../text/languages.ts';
import type { IndexDefinition } from './definition.ts';
import { withFields } from './field-parser.ts';
import { doubleOf, type Words } from './words.ts';

type Draft = { -readonly [Name in keyof IndexDefinition]: IndexDefinition[Name] };

const stopWordsMax = 1024;
const prefixesMax = 1_000_000;

export function parseDefinition(name: string, words: Words): IndexDefinition {
  const draft: Draft = {
    name,
    keyType: 'HASH',
    prefixes: [],
    filter: undefined,
    language: 'english',
    languageField: undefined,
    score: 1,
    scoreField: undefined,
    payloadField: undefined,
    hasPositions: true,
    hasHighlights: true,
    hasFieldMasks: true,
    hasFrequencies: true,
    isWide: false,
    skipsInitialScan: false,
    indexesAll: false,
    idleSecondsMax: undefined,
    stopWords: undefined,
    fields: [],
  };
  while (!words.take('SCHEMA')) {
    if (words.isAtEnd) fail('No schema found');
    if (!takeRule(words, draft) && !takeOption(words, draft)) {
      fail(`Unknown argument \`${words.next()}\``);
    }
  }
  if (words.isAtEnd) fail('Fields arguments are missing');
  if (draft.prefixes.length > prefixesMax) fail(`An index is limited to ${prefixesMax} prefixes`);
  if (draft.prefixes.length === 0) draft.prefixes = [''];
  if (!draft.hasPositions) draft.hasHighlights = false;
  return withFields(draft, words);
}

/**
 * Consumes one of the options that select the keys to index or give a document's language, score or
 * payload. Returns false if none is next.
 */
function takeRule(words: Words, draft: Draft): boolean {
  if (words.take('ON')) draft.keyType = keyTypeOf(words.text('ON'));
  else if (words.take('PREFIX')) draft.prefixes = words.list('PREFIX');
  else if (words.take('FILTER')) draft.filter = checkedFilter(words.text('FILTER'));
  else if (words.take('LANGUAGE')) {
    draft.language = languageNamed(words.text('LANGUAGE')) ?? fail('Invalid language');
  } else if (words.take('SCORE')) draft.score = scoreOf(words.text('SCORE'));
  else if (words.take('LANGUAGE_FIELD')) draft.languageField = words.text('LANGUAGE_FIELD');
  else if (words.take('SCORE_FIELD')) draft.scoreField = words.text('SCORE_FIELD');
  else if (words.take('PAYLOAD_FIELD')) draft.payloadField = words.text('PAYLOAD_FIELD');
  else return false;
  return true;
}

function takeOption(words: Words, draft: Draft): boolean {
  if (words.take('NOOFFSETS')) draft.hasPositions = false;
  else if (words.take('NOHL')) draft.hasHighlights = false;
  else if (words.take('NOFIELDS')) draft.hasFieldMasks = false;
  else if (words.take('NOFREQS')) draft.hasFrequencies = false;
  else if (words.take('MAXTEXTFIELDS')) draft.isWide = true;
  else if (words.take('SKIPINITIALSCAN')) draft.skipsInitialScan = true;
  else if (words.take('TEMPORARY')) draft.idleSecondsMax = words.integer('TEMPORARY', 0, 2 ** 42);
  else if (words.take('STOPWORDS')) draft.stopWords = stopWordsOf(words.list('STOPWORDS'));
  else if (words.take('INDEXALL')) draft.indexesAll = isEnabled(words.text('INDEXALL'));
  else return words.take('ASYNC');
  return true;
}

function keyTypeOf(word: string): 'HASH' | 'JSON' {
  const type = asciiUpper(word);
  return type === 'HASH' || type === 'JSON' ? type : fail(`Invalid rule type: ${word}`);
}

function checkedFilter(text: string): string {
  new Expression(text);
  return text;
}

function scoreOf(word: string): number {
  const score = doubleOf(word) ?? -1;
  return score >= 0 && score <= 1 ? score : fail('Invalid score');
}

function stopWordsOf(words: readonly string[]): string[] {
  if (words.length > stopWordsMax) fail(`An index is limited to ${stopWordsMax} stop words`);
  return [...new Set(words.map(foldCase))];
}

function isEnabled(word: string): boolean {
  const choice = asciiUpper(word);
  if (choice === 'ENABLE' || choice === 'DISABLE') return choice === 'ENABLE';
  return fail('Invalid argument for `INDEXALL`, use ENABLE/DISABLE');
}

/** Parses the arguments of FT.CREATE. */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import { refuse } from '../errors.ts';
import { Expression } from '../expression/expression.ts';
import { foldCase } from '../text/case-folding.ts';
import { defaultLanguage, languageNamed } from '../text/languages.ts';
import type { IndexDefinition } from './definition.ts';
import { withFields } from './field-parser.ts';
import { doubleOf, type Words } from './words.ts';

type Draft = { -readonly [Name in keyof IndexDefinition]: IndexDefinition[Name] };

const stopWordsMax = 1024;
const prefixesMax = 1_000_000;

/** `isReplayed` is true if the command comes from the AOF or a primary. */
export function parseDefinition(name: string, words: Words, isReplayed = false): IndexDefinition {
  const draft: Draft = {
    name,
    keyType: 'HASH',
    prefixes: [],
    filter: undefined,
    language: defaultLanguage,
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
    if (words.isAtEnd) refuse('PARSE_ARGS', 'No schema found');
    if (!takeRule(words, draft, isReplayed) && !takeOption(words, draft)) {
      refuse('ARG_UNRECOGNIZED', `Unknown argument \`${words.next()}\``);
    }
  }
  if (words.isAtEnd) refuse('PARSE_ARGS', 'Fields arguments are missing');
  if (draft.prefixes.length > prefixesMax)
    refuse('LIMIT_OVER', `An index is limited to ${prefixesMax} prefixes`);
  if (draft.prefixes.length === 0) draft.prefixes = [''];
  if (!draft.hasPositions) draft.hasHighlights = false;
  return withFields(draft, words);
}

/**
 * Consumes one of the options that select the keys to index or give a document's language, score or
 * payload. Returns false if none is next.
 */
function takeRule(words: Words, draft: Draft, isReplayed: boolean): boolean {
  if (words.take('ON')) draft.keyType = keyTypeOf(words.text('ON'));
  else if (words.take('PREFIX')) draft.prefixes = words.list('PREFIX');
  else if (words.take('FILTER')) draft.filter = checkedFilter(words.text('FILTER'));
  else if (words.take('LANGUAGE')) {
    const language = languageNamed(words.text('LANGUAGE'));
    draft.language =
      language ?? (isReplayed ? defaultLanguage : refuse('ADD_ARGS', 'Invalid language'));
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
  else return words.take('ASYNC') || words.take('NOSCOREIDX');
  return true;
}

function keyTypeOf(word: string): 'HASH' | 'JSON' {
  const type = asciiUpper(word);
  return type === 'HASH' || type === 'JSON'
    ? type
    : refuse('ADD_ARGS', `Invalid rule type: ${word}`);
}

function checkedFilter(text: string): string {
  new Expression(text);
  return text;
}

function scoreOf(word: string): number {
  const score = doubleOf(word) ?? -1;
  return score >= 0 && score <= 1 ? score : refuse('ADD_ARGS', 'Invalid score');
}

function stopWordsOf(words: readonly string[]): string[] {
  if (words.length > stopWordsMax)
    refuse('LIMIT_OVER', `An index is limited to ${stopWordsMax} stop words`);
  return [...new Set(words.map(foldCase))];
}

function isEnabled(word: string): boolean {
  const choice = asciiUpper(word);
  if (choice === 'ENABLE' || choice === 'DISABLE') return choice === 'ENABLE';
  return refuse('ADD_ARGS', 'Invalid argument for `INDEXALL`, use ENABLE/DISABLE');
}

/** The commands that recreate an index, for an AOF without an RDB preamble. */
import { formatDouble } from '../../../../common/base/number.ts';
import type { Field, IndexDefinition, VectorField } from '../schema/definition.ts';
import type { StoredIndex } from './index-writer.ts';

/**
 * Options by keyword. Each is written as the keyword and its value. For true, only the keyword is
 * written. For false and undefined, nothing is written.
 */
type Options = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

const fieldOption =
  /^(?:WEIGHT|NOSTEM|PHONETIC|SEPARATOR|CASESENSITIVE|WITHSUFFIXTRIE|INDEX\w+|SORTABLE|UNF|NOINDEX)$/i;

export function commandsFor({ aliases, definition, synonyms }: StoredIndex): string[][] {
  const { name } = definition;
  const commands = creationCommands(definition);
  for (const [term, groups] of synonyms.groups) {
    for (const group of groups)
      commands.push(['FT.SYNUPDATE', name, group, 'SKIPINITIALSCAN', term]);
  }
  for (const alias of aliases) commands.push(['FT._ALIASADDIFNX', alias, name]);
  return commands;
}

export function creationCommands(definition: IndexDefinition): string[][] {
  const { fields, name } = definition;
  const commands = [['FT._CREATEIFNX', name, ...optionWords(definition), 'SCHEMA']];
  for (const field of fields) {
    // If a field's path looks like a field option, such as SORTABLE, it would be parsed as an
    // option of the previous field. Such a field therefore starts a new command.
    if (field.number > 0 && fieldOption.test(field.path)) {
      commands.push(['FT._ALTERIFNX', name, 'SCHEMA', 'ADD']);
    }
    commands[commands.length - 1].push(...fieldWords(field));
  }
  return commands;
}

export function optionWords(definition: IndexDefinition): string[] {
  return wordsOf({
    ON: definition.keyType,
    PREFIX: definition.prefixes,
    FILTER: definition.filter,
    LANGUAGE: definition.language,
    LANGUAGE_FIELD: definition.languageField,
    SCORE: definition.score,
    SCORE_FIELD: definition.scoreField,
    PAYLOAD_FIELD: definition.payloadField,
    NOOFFSETS: !definition.hasPositions,
    NOHL: !definition.hasHighlights,
    NOFIELDS: !definition.hasFieldMasks,
    NOFREQS: !definition.hasFrequencies,
    MAXTEXTFIELDS: definition.isWide,
    SKIPINITIALSCAN: definition.skipsInitialScan,
    INDEXALL: definition.indexesAll && 'ENABLE',
    TEMPORARY: definition.idleSecondsMax,
    STOPWORDS: definition.stopWords,
  });
}

export function fieldWords(field: Field): string[] {
  const flags = wordsOf({
    WITHSUFFIXTRIE: field.hasSuffixTrie,
    INDEXEMPTY: field.indexesEmpty,
    INDEXMISSING: field.indexesMissing,
    SORTABLE: field.isSortable,
    UNF: field.isSortable && field.isUnnormalized,
    NOINDEX: !field.isIndexed,
  });
  return [field.path, 'AS', field.name, field.type, ...typeWords(field), ...flags];
}

function typeWords(field: Field): string[] {
  switch (field.type) {
    case 'TEXT':
      return wordsOf({
        WEIGHT: field.weight,
        NOSTEM: !field.isStemmed,
        PHONETIC: field.isPhonetic && 'dm:en',
      });
    case 'TAG':
      return wordsOf({
        SEPARATOR: field.separator || undefined,
        CASESENSITIVE: field.isCaseSensitive,
      });
    case 'GEOSHAPE':
      return [field.coordinates];
    case 'VECTOR':
      return wordsOf({ [field.algorithm]: vectorWords(field) });
    default:
      return [];
  }
}

function vectorWords(field: VectorField): string[] {
  const { efConstruction, efRuntime, epsilon, m } = field;
  const graph = { M: m, EF_CONSTRUCTION: efConstruction, EF_RUNTIME: efRuntime, EPSILON: epsilon };
  return wordsOf({
    TYPE: field.elementType,
    DIM: field.dimensions,
    DISTANCE_METRIC: field.metric,
    ...(field.algorithm === 'HNSW' ? graph : {}),
  });
}

function wordsOf(options: Options): string[] {
  return Object.entries(options).flatMap(([keyword, value]) => {
    if (value === undefined || typeof value === 'boolean') return value ? [keyword] : [];
    if (typeof value === 'object') return [keyword, String(value.length), ...value];
    return [keyword, typeof value === 'number' ? formatDouble(value) : value];
  });
}

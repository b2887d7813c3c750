/**
 * Writes index definitions as the RDB auxiliary data of the module type `ft_index0`
 * (docs/formats/search.md).
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import {
  distanceMetrics,
  elementTypes,
  type Field,
  type IndexDefinition,
  type VectorField,
} from '../schema/definition.ts';
import { languages } from '../text/languages.ts';
import type { Synonyms } from '../text/synonyms.ts';
import {
  algorithms,
  elementBytes,
  fieldFlags,
  fieldTypes,
  indexFlags,
  tagFlags,
} from './format.ts';

export interface StoredIndex {
  readonly definition: IndexDefinition;
  readonly aliases: Set<string>;
  readonly synonyms: Synonyms;
}

/** Redis's default for the initial capacity and the block size of a vector index. */
const vectorBlock = 1024;

class Output {
  readonly items: ModuleItem[] = [];

  integers(...values: (number | boolean)[]): void {
    for (const value of values) this.items.push(BigInt.asUintN(64, BigInt(value)));
  }

  name(text: string): void {
    this.items.push(latin1Bytes(`${text}\0`));
  }

  names(texts: readonly string[]): void {
    this.integers(texts.length);
    for (const text of texts) this.name(text);
  }

  optionalName(text: string | undefined): void {
    this.integers(text !== undefined);
    if (text !== undefined) this.name(text);
  }
}

export function writeIndexes(indexes: readonly StoredIndex[]): ModuleItem[] {
  const output = new Output();
  output.integers(indexes.length);
  for (const index of indexes) writeIndex(output, index);
  return output.items;
}

function writeIndex(output: Output, index: StoredIndex): void {
  const { aliases, definition, synonyms } = index;
  const { fields, idleSecondsMax = -1, stopWords } = definition;
  output.name(definition.name);
  output.integers(flagsOf(index), fields.length);
  let sortables = 0;
  for (const field of fields) writeField(output, field, field.isSortable ? sortables++ : -1);
  output.name(definition.keyType);
  output.names(definition.prefixes);
  output.optionalName(definition.filter);
  output.optionalName(definition.languageField);
  output.optionalName(definition.scoreField);
  output.optionalName(definition.payloadField);
  output.items.push(definition.score);
  output.integers(languages.indexOf(definition.language), definition.indexesAll);
  if (stopWords !== undefined) output.integers(stopWords.length);
  for (const word of stopWords ?? []) output.items.push(latin1Bytes(word));
  if (synonyms.groups.size > 0) output.integers(synonyms.groups.size);
  for (const [term, groups] of synonyms.groups) {
    output.name(term);
    output.names(groups);
  }
  output.integers(idleSecondsMax * 1000);
  output.names([...aliases]);
}

function flagsOf({ definition, synonyms }: StoredIndex): number {
  const { fields } = definition;
  return maskOf(indexFlags, {
    positions: definition.hasPositions,
    fieldMasks: definition.hasFieldMasks,
    stopWords: definition.stopWords !== undefined,
    frequencies: definition.hasFrequencies,
    highlights: definition.hasHighlights,
    wide: definition.isWide,
    synonyms: synonyms.groups.size > 0,
    temporary: definition.idleSecondsMax !== undefined,
    phonetic: fields.some((field) => field.type === 'TEXT' && field.isPhonetic),
    skipsScan: definition.skipsInitialScan,
    fieldAlias: fields.some(({ name, path }) => name !== path),
    vector: fields.some(({ type }) => type === 'VECTOR'),
    suffixTrie: fields.some(({ hasSuffixTrie, type }) => hasSuffixTrie && type === 'TEXT'),
    shape: fields.some(({ type }) => type === 'GEOSHAPE'),
    nonEmpty: fields.some(({ indexesEmpty, type }) => !indexesEmpty && /TEXT|TAG/.test(type)),
  });
}

function writeField(output: Output, field: Field, sortSlot: number): void {
  output.name(field.name);
  output.optionalName(field.path === field.name ? undefined : field.path);
  const flags = maskOf(fieldFlags, {
    sortable: field.isSortable,
    noStem: field.type === 'TEXT' && !field.isStemmed,
    noIndex: !field.isIndexed,
    phonetic: field.type === 'TEXT' && field.isPhonetic,
    unnormalized: field.isUnnormalized,
    suffixTrie: field.hasSuffixTrie,
    empty: field.indexesEmpty,
    missing: field.indexesMissing,
  });
  output.integers(fieldTypes[field.type], flags, sortSlot);
  if (field.type === 'TEXT') {
    output.integers(field.textNumber & 0xffff);
    output.items.push(field.weight);
  } else if (field.type === 'TAG') {
    output.integers(maskOf(tagFlags, { caseSensitive: field.isCaseSensitive, defaults: true }));
    output.items.push(latin1Bytes(field.separator || '\0'));
  } else if (field.type === 'GEOSHAPE') {
    output.integers(field.coordinates === 'SPHERICAL');
  } else if (field.type === 'VECTOR') {
    writeVector(output, field);
  }
}

function writeVector(output: Output, field: VectorField): void {
  const { dimensions, elementType } = field;
  const isFlat = field.algorithm === 'FLAT';
  output.integers(dimensions * elementBytes[elementType]);
  output.integers(...(isFlat ? [algorithms.flat] : [algorithms.tiered, algorithms.hnsw, 0]));
  output.integers(elementTypes.indexOf(elementType), dimensions);
  output.integers(distanceMetrics.indexOf(field.metric), field.isMulti, vectorBlock);
  output.integers(...(isFlat ? [vectorBlock] : [field.m, field.efConstruction, field.efRuntime]));
}

function maskOf<Name extends string>(
  bits: Record<Name, number>,
  set: Record<Name, boolean>,
): number {
  return (Object.keys(bits) as Name[]).reduce(
    (mask, name) => (set[name] ? mask | bits[name] : mask),
    0,
  );
}

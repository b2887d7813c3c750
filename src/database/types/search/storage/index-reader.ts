/**
 * Reads index definitions from the RDB auxiliary data of the module type `ft_index0`
 * (docs/formats/search.md). It accepts only definitions that FT.CREATE could have created.
 */
import { latin1, textBytesMax } from '../../../../common/base/bytes.ts';
import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import { Expression } from '../expression/expression.ts';
import { pathKind } from '../index/json-source.ts';
import {
  dimensionsMax,
  distanceMetrics,
  elementTypes,
  type Field,
  type FieldBase,
  fieldsMax,
  hnswDefaults,
  type IndexDefinition,
  textFieldsMax,
  type VectorField,
} from '../schema/definition.ts';
import { defaultLanguage, languages } from '../text/languages.ts';
import { Synonyms } from '../text/synonyms.ts';
import {
  algorithms,
  elementBytes,
  fieldFlags,
  fieldTypes,
  indexFlags,
  tagFlags,
  versions,
} from './format.ts';
import type { StoredIndex } from './index-writer.ts';

class Input {
  readonly version: number;
  readonly #items: readonly ModuleItem[];
  #at = 0;

  constructor(items: readonly ModuleItem[], version: number) {
    this.#items = items;
    this.version = version;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#items.length;
  }

  integer(min = -Infinity, max = Infinity): number {
    const item = this.#items[this.#at++];
    const value = typeof item === 'bigint' ? Number(BigInt.asIntN(64, item)) : Number.NaN;
    return value >= min && value <= max ? value : this.#invalid();
  }

  flag(): boolean {
    return this.integer() !== 0;
  }

  choice<Choice>(choices: readonly Choice[]): Choice {
    return choices[this.integer(0, choices.length - 1)];
  }

  double(): number {
    const item = this.#items[this.#at++];
    return typeof item === 'number' && !Number.isNaN(item) ? item : this.#invalid();
  }

  text(): string {
    const item = this.#items[this.#at++];
    const isText = item instanceof Uint8Array && item.length <= textBytesMax + 1;
    return isText ? latin1(item, 0, item.length) : this.#invalid();
  }

  name(): string {
    const text = this.text();
    return text.endsWith('\0') ? text.slice(0, -1) : text;
  }

  optionalName(): string | undefined {
    return this.flag() ? this.name() : undefined;
  }

  list<Element>(read: () => Element, lengthMax = this.#items.length): Element[] {
    return Array.from({ length: this.integer(0, lengthMax) }, read);
  }

  /** Skips the integers and doubles before the next string. */
  skipNumbers(): void {
    while (!this.isAtEnd && !(this.#items[this.#at] instanceof Uint8Array)) this.#at++;
  }

  #invalid(): never {
    return fail(`item ${this.#at} of the index definitions is invalid`);
  }
}

/** Returns the indexes, or an error message if the items are invalid. */
export function readIndexes(items: readonly ModuleItem[], version: number): StoredIndex[] | string {
  if (version < versions.oldest) return `indexes of version ${version} are not supported`;
  const input = new Input(items, version);
  try {
    const indexes = items.length === 0 ? [] : input.list(() => readIndex(input));
    if (!input.isAtEnd) fail('there is data after the index definitions');
    checkDistinct(indexes.map(({ definition }) => definition.name));
    return indexes;
  } catch (error) {
    if (error instanceof ReplyError) return error.text;
    throw error;
  }
}

function readIndex(input: Input): StoredIndex {
  const name = input.name();
  const flags = input.integer();
  const has = (flag: keyof typeof indexFlags): boolean => (flags & indexFlags[flag]) !== 0;
  const fields = readFields(input);
  const rule = readRule(input);
  for (const { path } of rule.keyType === 'JSON' ? fields : []) {
    if (pathKind(path) === 'invalid') fail(`index '${name}' has an invalid JSON path`);
  }
  const stopWords = has('stopWords') ? input.list(() => input.text()) : undefined;
  const synonyms = new Synonyms();
  if (has('synonyms')) {
    input.list(() => {
      const term = input.name();
      for (const group of input.list(() => input.name())) synonyms.add(term, group);
    });
  }
  const idleMs = input.integer();
  const definition: IndexDefinition = {
    name,
    ...rule,
    hasPositions: has('positions'),
    hasHighlights: has('highlights') && has('positions'),
    hasFieldMasks: has('fieldMasks'),
    hasFrequencies: has('frequencies'),
    isWide: has('wide'),
    skipsInitialScan: has('skipsScan'),
    idleSecondsMax:
      has('temporary') && idleMs >= 0 ? Math.min(Math.ceil(idleMs / 1000), 2 ** 42) : undefined,
    stopWords,
    fields,
  };
  return { definition, synonyms, aliases: new Set(input.list(() => input.name())) };
}

function readRule(input: Input) {
  const keyType = input.name();
  if (keyType !== 'HASH' && keyType !== 'JSON') fail('an index has an unknown key type');
  const prefixes = input.list(() => input.name());
  const filter = input.optionalName();
  if (filter !== undefined) new Expression(filter);
  return {
    keyType,
    prefixes: prefixes.length === 0 ? [''] : prefixes,
    filter,
    languageField: input.optionalName(),
    scoreField: input.optionalName(),
    payloadField: input.optionalName(),
    score: Math.min(1, Math.max(0, input.double())),
    language: languages[input.integer()] ?? defaultLanguage,
    indexesAll: input.version >= versions.indexAll && input.flag(),
  } as const;
}

function readFields(input: Input): Field[] {
  let count = 0;
  let texts = 0;
  const fields = input.list(() => {
    const field = readField(input, count++);
    return field.type === 'TEXT' && field.isIndexed ? { ...field, textNumber: texts++ } : field;
  }, fieldsMax);
  if (count === 0) fail('an index has no fields');
  if (texts > textFieldsMax) fail('an index has too many TEXT fields');
  checkDistinct(fields.map(({ name }) => name));
  return fields;
}

function readField(input: Input, number: number): Field {
  const name = input.name();
  const path = (input.version >= versions.paths ? input.optionalName() : undefined) ?? name;
  const type = input.integer();
  const flags = input.integer();
  const has = (flag: keyof typeof fieldFlags): boolean => (flags & fieldFlags[flag]) !== 0;
  const hasTerms = type === fieldTypes.TEXT || type === fieldTypes.TAG;
  const isVector = type === fieldTypes.VECTOR;
  input.integer();
  const common: FieldBase = {
    name,
    path,
    number,
    isSortable: has('sortable') && !isVector,
    isUnnormalized: has('unnormalized'),
    isIndexed: !has('noIndex') || isVector,
    indexesEmpty: has('empty') && hasTerms,
    indexesMissing: has('missing') && !has('noIndex'),
    hasSuffixTrie: has('suffixTrie') && hasTerms,
  };
  switch (type) {
    case fieldTypes.TEXT: {
      input.integer();
      const options = { isStemmed: !has('noStem'), isPhonetic: has('phonetic') };
      return { type: 'TEXT', ...common, ...options, textNumber: -1, weight: input.double() };
    }
    case fieldTypes.TAG: {
      const isCaseSensitive = (input.integer() & tagFlags.caseSensitive) !== 0;
      return { type: 'TAG', ...common, isCaseSensitive, separator: input.name().slice(0, 1) };
    }
    case fieldTypes.NUMERIC:
      return { type: 'NUMERIC', ...common };
    case fieldTypes.GEO:
      return { type: 'GEO', ...common };
    case fieldTypes.GEOSHAPE:
      return { type: 'GEOSHAPE', ...common, coordinates: input.flag() ? 'SPHERICAL' : 'FLAT' };
    case fieldTypes.VECTOR:
      return readVector(input, common);
    default:
      return fail(`field '${name}' has an unknown type`);
  }
}

function readVector(input: Input, common: FieldBase): VectorField {
  const { version } = input;
  const bytes = version >= versions.vectorSizes ? input.integer() : undefined;
  let algorithm = input.integer();
  if (algorithm === algorithms.tiered) {
    algorithm = input.integer();
    input.integer();
  }
  const isVamana = algorithm === algorithms.vamana && version >= versions.vamana;
  if (algorithm !== algorithms.flat && algorithm !== algorithms.hnsw && !isVamana) {
    fail(`field '${common.name}' uses an unknown vector algorithm`);
  }
  const field = {
    type: 'VECTOR',
    ...common,
    ...hnswDefaults,
    elementType: input.choice(elementTypes),
    dimensions: input.integer(1, dimensionsMax),
    metric: input.choice(distanceMetrics),
    isMulti: version >= versions.multiVectors && input.flag(),
  } as const;
  if (isVamana) {
    // The layout of SVS-VAMANA is not documented. We assume that it starts like the layouts of the
    // other algorithms, and check that assumption against the stored vector size. The tuning
    // parameters are then skipped up to the next string, which is a field name or the key type.
    if (bytes !== field.dimensions * elementBytes[field.elementType]) {
      fail(`field '${common.name}' has an unknown layout of SVS-VAMANA`);
    }
    input.skipNumbers();
    return { ...field, algorithm: 'HNSW' };
  }
  // Older versions also store the initial capacity and, for FLAT, the block size. Both are skipped.
  const hasCapacity = version < versions.epsilon;
  if (hasCapacity) input.integer();
  if (algorithm === algorithms.flat) {
    if (hasCapacity) input.integer();
    return { ...field, algorithm: 'FLAT' };
  }
  const positive = (): number => Math.min(input.integer(1), 2 ** 31 - 1);
  const graph = { m: positive(), efConstruction: positive(), efRuntime: positive() };
  const epsilon = hasCapacity ? field.epsilon : Math.max(0, input.double());
  // Reranking and compression only tune the search. The vectors themselves are in the keys.
  if (version >= versions.rerank) input.integer();
  if (version >= versions.compression) {
    input.integer();
    input.integer();
  }
  return { ...field, ...graph, epsilon, algorithm: 'HNSW' };
}

function checkDistinct(names: readonly string[]): void {
  if (new Set(names).size < names.length) fail('two indexes or fields have the same name');
}

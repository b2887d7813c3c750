/**
 * The definition of an index: what FT.CREATE and FT.ALTER declare, and what RDB files store.
 *
 * All strings in search are byte strings, with one character per byte (base/byte-text.ts).
 */
import type { Language } from '../text/languages.ts';

export const fieldsMax = 1024;
export const textFieldsMax = 128;
/** An index with more TEXT fields than this has `isWide` set. */
export const narrowTextFieldsMax = 32;
export const dimensionsMax = 65_536;

export interface IndexDefinition {
  readonly name: string;
  readonly keyType: 'HASH' | 'JSON';
  /** Never empty: an index on all keys has the prefix ''. */
  readonly prefixes: readonly string[];
  readonly filter: string | undefined;
  readonly language: Language;
  readonly languageField: string | undefined;
  readonly score: number;
  readonly scoreField: string | undefined;
  readonly payloadField: string | undefined;
  /** False with NOOFFSETS. */
  readonly hasPositions: boolean;
  /** False with NOHL or NOOFFSETS. */
  readonly hasHighlights: boolean;
  /** False with NOFIELDS. */
  readonly hasFieldMasks: boolean;
  /** False with NOFREQS. */
  readonly hasFrequencies: boolean;
  /** True with MAXTEXTFIELDS, or if the index has more than 32 TEXT fields. */
  readonly isWide: boolean;
  readonly skipsInitialScan: boolean;
  /**
   * True with INDEXALL ENABLE. The option has no effect, and is stored only for compatibility with
   * Redis.
   */
  readonly indexesAll: boolean;
  /** The idle time after which a TEMPORARY index is dropped; undefined for other indexes. */
  readonly idleSecondsMax: number | undefined;
  /** Undefined if the index uses the default stop words. */
  readonly stopWords: readonly string[] | undefined;
  readonly fields: readonly Field[];
}

export type Field = TextField | TagField | NumericField | GeoField | ShapeField | VectorField;

export interface FieldBase {
  /** The name in queries: the alias after AS, or else the path. */
  readonly name: string;
  /** The hash field or JSON path. */
  readonly path: string;
  /** The position in `IndexDefinition.fields`. */
  readonly number: number;
  readonly isSortable: boolean;
  /** UNF: the sortable value keeps its case. */
  readonly isUnnormalized: boolean;
  /** False with NOINDEX. */
  readonly isIndexed: boolean;
  readonly indexesEmpty: boolean;
  readonly indexesMissing: boolean;
  /**
   * True with WITHSUFFIXTRIE. The option is stored only for compatibility with Redis, because
   * suffix queries work without it.
   */
  readonly hasSuffixTrie: boolean;
}

export interface TextField extends FieldBase {
  readonly type: 'TEXT';
  /**
   * The number of the field's bit, from 0 to 127, in the masks that record which fields of a
   * document contain a term. It is -1 with NOINDEX.
   */
  readonly textNumber: number;
  readonly weight: number;
  /** False with NOSTEM. */
  readonly isStemmed: boolean;
  readonly isPhonetic: boolean;
}

export interface TagField extends FieldBase {
  readonly type: 'TAG';
  /** One character, or '' if values are not split (the default for JSON). */
  readonly separator: string;
  readonly isCaseSensitive: boolean;
}

export interface NumericField extends FieldBase {
  readonly type: 'NUMERIC';
}

export interface GeoField extends FieldBase {
  readonly type: 'GEO';
}

export interface ShapeField extends FieldBase {
  readonly type: 'GEOSHAPE';
  readonly coordinates: 'FLAT' | 'SPHERICAL';
}

/** In these two lists, the position of a name is the number that represents it in RDB files. */
export const elementTypes = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'] as const;
export const distanceMetrics = ['L2', 'IP', 'COSINE'] as const;
export type ElementType = (typeof elementTypes)[number];
export type DistanceMetric = (typeof distanceMetrics)[number];

export const hnswDefaults = { m: 16, efConstruction: 200, efRuntime: 10, epsilon: 0.01 };

export interface VectorField extends FieldBase {
  readonly type: 'VECTOR';
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly elementType: ElementType;
  readonly dimensions: number;
  readonly metric: DistanceMetric;
  /** True if the JSON path can match several vectors. */
  readonly isMulti: boolean;
  /** The HNSW parameters. In a FLAT field, they have their default values. */
  readonly m: number;
  readonly efConstruction: number;
  readonly efRuntime: number;
  readonly epsilon: number;
}

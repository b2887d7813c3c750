/** The constants of Redis's format for index definitions (docs/formats/search.md). */

export const versions = {
  oldest: 17,
  paths: 18,
  vectorSizes: 20,
  multiVectors: 21,
  /** The format version that Redis 8.0 uses. Starling writes this version. */
  indexAll: 24,
  epsilon: 25,
  vamana: 25,
  rerank: 27,
  compression: 28,
  /** Version 29 adds an item only to indexes on disk, which open-source Redis does not have. */
  newest: 29,
} as const;

export const indexFlags = {
  positions: 0x1,
  fieldMasks: 0x2,
  stopWords: 0x8,
  frequencies: 0x10,
  highlights: 0x40,
  wide: 0x80,
  synonyms: 0x100,
  temporary: 0x200,
  phonetic: 0x400,
  skipsScan: 0x1000,
  fieldAlias: 0x4000,
  vector: 0x8000,
  suffixTrie: 0x10000,
  shape: 0x40000,
  nonEmpty: 0x80000,
} as const;

export const fieldTypes = {
  TEXT: 1,
  NUMERIC: 2,
  GEO: 4,
  TAG: 8,
  VECTOR: 16,
  GEOSHAPE: 32,
} as const;

export const fieldFlags = {
  sortable: 0x1,
  noStem: 0x2,
  noIndex: 0x4,
  phonetic: 0x8,
  unnormalized: 0x20,
  suffixTrie: 0x40,
  empty: 0x100,
  missing: 0x200,
} as const;

export const tagFlags = { caseSensitive: 0x1, defaults: 0x6 } as const;

export const elementBytes = { FLOAT32: 4, FLOAT64: 8, BFLOAT16: 2, FLOAT16: 2, INT8: 1, UINT8: 1 };

/**
 * The numbers of the vector algorithms. In Redis, a tiered index wraps an index that uses one of
 * the other algorithms, and buffers vectors before they are added to that inner index.
 */
export const algorithms = { flat: 0, hnsw: 1, tiered: 2, vamana: 3 } as const;

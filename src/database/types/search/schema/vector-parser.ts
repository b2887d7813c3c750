/**
 * Parses the algorithm and the parameters of a VECTOR field. A field that is declared as SVS-VAMANA
 * becomes an HNSW field with the corresponding parameters. The compression options of SVS-VAMANA
 * have no effect.
 */
import { refuse } from '../errors.ts';
import {
  dimensionsMax,
  distanceMetrics,
  elementTypes,
  type FieldBase,
  hnswDefaults,
  type VectorField,
} from './definition.ts';
import { badArgument, doubleOf, type Words } from './words.ts';

type Parameters = Omit<VectorField, keyof FieldBase | 'isMulti' | 'type'>;
type Draft = { -readonly [Name in keyof Parameters]?: Parameters[Name] };
type Compression = { isRequested: boolean; hasThreshold: boolean };

const int32Max = 2 ** 31 - 1;
const vamana = 'SVS-VAMANA';
const compressions = ['LVQ8', 'LVQ4', 'LVQ4X4', 'LVQ4X8', 'LEANVEC4X8', 'LEANVEC8X8'];

export function parseVector(words: Words): Parameters {
  const algorithm = words.choice('vector similarity algorithm', ['FLAT', 'HNSW', vamana]);
  const count = words.integer('vector similarity number of parameters');
  if (count % 2 !== 0) {
    refuse(
      'PARSE_ARGS',
      `Bad number of arguments for vector similarity index: got ${count} but expected even ` +
        'number as algorithm parameters (should be submitted as named arguments)',
    );
  }
  const draft: Draft = {};
  const compression = { isRequested: false, hasThreshold: false };
  for (let read = 0; read < count; read += 2) {
    if (words.isAtEnd) refuse('PARSE_ARGS', `Expected ${count} parameters but got ${read}`);
    parseParameter(words, algorithm, draft, compression);
  }
  if (compression.hasThreshold && !compression.isRequested) {
    refuse('PARSE_ARGS', 'TRAINING_THRESHOLD is irrelevant when compression was not requested');
  }
  const absent = (name: string): never =>
    refuse(
      'PARSE_ARGS',
      `Missing mandatory parameter: cannot create ${algorithm} index without ` +
        `specifying ${name} argument`,
    );
  return {
    ...hnswDefaults,
    ...draft,
    algorithm: algorithm === 'FLAT' ? 'FLAT' : 'HNSW',
    elementType: draft.elementType ?? absent('TYPE'),
    dimensions: draft.dimensions ?? absent('DIM'),
    metric: draft.metric ?? absent('DISTANCE_METRIC'),
  };
}

function parseParameter(
  words: Words,
  algorithm: string,
  draft: Draft,
  compression: Compression,
): void {
  let what = '';
  const takes = (name: string, only = algorithm): boolean => {
    what = `vector similarity ${algorithm} index \`${name}\``;
    return only === algorithm && words.take(name);
  };
  if (takes('TYPE')) draft.elementType = words.choice(what, elementTypes);
  else if (takes('DIM')) draft.dimensions = words.integer(what, 1, dimensionsMax);
  else if (takes('DISTANCE_METRIC')) draft.metric = words.choice(what, distanceMetrics);
  else if (takes('INITIAL_CAP') || takes('BLOCK_SIZE', 'FLAT')) words.integer(what);
  else if (takes('M', 'HNSW')) draft.m = words.integer(what, 1, int32Max);
  else if (takes('EF_CONSTRUCTION', 'HNSW'))
    draft.efConstruction = words.integer(what, 1, int32Max);
  else if (takes('EF_RUNTIME', 'HNSW')) draft.efRuntime = words.integer(what, 1, int32Max);
  else if (algorithm !== 'FLAT' && takes('EPSILON')) draft.epsilon = parseEpsilon(words, what);
  else if (takes('GRAPH_MAX_DEGREE', vamana)) {
    // Layer 0 of an HNSW graph has up to 2 × M links per node.
    draft.m = Math.ceil(words.integer(what, 1, int32Max) / 2);
  } else if (takes('CONSTRUCTION_WINDOW_SIZE', vamana)) {
    draft.efConstruction = words.integer(what, 1, int32Max);
  } else if (takes('SEARCH_WINDOW_SIZE', vamana)) {
    draft.efRuntime = words.integer(what, 1, int32Max);
  } else if (takes('COMPRESSION', vamana)) {
    words.choice(what, compressions);
    compression.isRequested = true;
  } else if (takes('TRAINING_THRESHOLD', vamana)) {
    words.integer(what);
    compression.hasThreshold = true;
  } else if (takes('REDUCE', vamana)) words.integer(what);
  else refuse('PARSE_ARGS', `Bad arguments for algorithm ${algorithm}: ${words.next()}`);
}

function parseEpsilon(words: Words, what: string): number {
  const epsilon = doubleOf(words.text(what)) ?? badArgument(what, 'malformed');
  return epsilon < 0 ? badArgument(what, 'outOfRange') : epsilon;
}

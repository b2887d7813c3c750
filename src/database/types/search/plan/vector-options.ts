/**
 * Validates the vector clauses of a query: their options, and the names of the properties under
 * which they return distances.
 */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import { type ErrorCode, refuse } from '../errors.ts';
import type { IndexReader } from '../index/reader.ts';
import { yieldsMax } from '../query/limits.ts';
import { integerOf, numberOf } from '../query/numbers.ts';
import { shown } from '../query/token-stream.ts';
import { type QueryNode, type VectorNode, walk } from '../query/tree.ts';
import type { VectorField } from '../schema/definition.ts';

export interface VectorOptions {
  efRuntime?: number;
  epsilon?: number;
  isExact?: boolean;
}

/**
 * Query options for SVS-VAMANA fields. They have no effect, because such fields are indexed with
 * HNSW instead.
 */
const ignoredOptions = new Set(['USE_SEARCH_HISTORY', 'SEARCH_BUFFER_CAPACITY']);

/** The vector clauses that return their distance as a property, in the order of the query. */
export function yieldingNodes(index: IndexReader, root: QueryNode): VectorNode[] {
  const nodes = new Map<string, VectorNode>();
  walk(root, (node) => {
    if ((node.kind !== 'knn' && node.kind !== 'vectorRange') || node.alias === undefined) return;
    const property = `Property \`${shown(node.alias)}\``;
    if (index.field(node.alias) !== undefined)
      refuse('INDEX_EXISTS', `${property} already exists in schema`);
    if (nodes.has(node.alias)) refuse('FIELD_DUP', `${property} specified more than once`);
    nodes.set(node.alias, node);
    if (nodes.size > yieldsMax)
      refuse('LIMIT_OVER', `Query yields more than ${yieldsMax} distances`);
  });
  return [...nodes.values()];
}

/**
 * Parses the options of a vector clause. BATCH_SIZE and SHARD_K_RATIO are validated but ignored,
 * because the index chooses its own search strategy.
 */
export function vectorOptions(node: VectorNode, field: VectorField, isFiltered: boolean) {
  const options: VectorOptions = {};
  const seen = new Set<string>();
  const isKnn = node.kind === 'knn';
  for (const [written, value] of node.options) {
    const name = asciiUpper(written);
    if (seen.has(name)) invalid('PARAM_DUP', 'Parameter was specified twice');
    seen.add(name);
    if (name === 'EF_RUNTIME' || name === 'SEARCH_WINDOW_SIZE') {
      if (field.algorithm !== 'HNSW' || !isKnn) invalid('OPTION_INVALID', 'Invalid option');
      options.efRuntime = positive(integerOf(value));
    } else if (name === 'EPSILON') {
      if (field.algorithm !== 'HNSW') invalid('OPTION_INVALID', 'Invalid option');
      if (isKnn)
        invalid('RANGE_ATTR_NON_RANGE', 'range query attributes were sent for a non-range query');
      options.epsilon = positive(numberOf(value));
    } else if (name === 'HYBRID_POLICY' || name === 'BATCH_SIZE') {
      if (!isKnn || !isFiltered) {
        invalid(
          'HYBRID_ATTR_NON_HYBRID',
          'hybrid query attributes were sent for a non-hybrid query',
        );
      }
      if (name === 'BATCH_SIZE') positive(integerOf(value));
      else options.isExact = isBruteForce(asciiUpper(value));
    } else if (name === 'SHARD_K_RATIO') positive(numberOf(value));
    else if (field.algorithm !== 'HNSW' || !ignoredOptions.has(name))
      invalid('OPTION_INVALID', 'Invalid option');
  }
  if (options.isExact && seen.has('BATCH_SIZE')) {
    invalid('ADHOC_BATCH_SIZE_IRRELEVANT', "'batch size' is irrelevant for the selected policy");
  }
  return options;
}

function isBruteForce(policy: string): boolean {
  if (policy !== 'ADHOC_BF' && policy !== 'BATCHES')
    invalid('HYBRID_POLICY_BAD', 'invalid hybrid policy was given');
  return policy === 'ADHOC_BF';
}

function positive(value: number): number {
  return value > 0 ? value : invalid('VALUE_BAD', 'Invalid value was given');
}

function invalid(code: ErrorCode, reason: string): never {
  return refuse(code, `${reason} (Error parsing vector similarity parameters)`);
}

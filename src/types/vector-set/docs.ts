/** COMMAND DOCS entries for the vector set commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { vectorSetRows } from './rows.ts';

export const vectorSetDocs: DocsOf<typeof vectorSetRows> = {
  vadd: {
    summary: 'Add an element to a vector set, or update its vector',
    complexity: 'O(log(N)), N = elements',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'dim', type: 'integer', token: 'REDUCE', optional: true },
      {
        name: 'format',
        type: 'oneof',
        arguments: [
          { name: 'fp32', type: 'pure-token', token: 'FP32' },
          { name: 'num', type: 'integer', token: 'VALUES' },
        ],
      },
      { name: 'vector', type: 'string' },
      { name: 'element', type: 'string' },
      { name: 'cas', type: 'pure-token', token: 'CAS', optional: true },
      {
        name: 'quant_type',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'noquant', type: 'pure-token', token: 'NOQUANT' },
          { name: 'q8', type: 'pure-token', token: 'Q8' },
          { name: 'bin', type: 'pure-token', token: 'BIN' },
        ],
      },
      { name: 'build-exploration-factor', type: 'integer', token: 'EF', optional: true },
      { name: 'attributes', type: 'string', token: 'SETATTR', optional: true },
      { name: 'numlinks', type: 'integer', token: 'M', optional: true },
    ],
  },
  vcard: {
    summary: 'Return the number of elements in a vector set',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  vdim: {
    summary: 'Return the dimension of the vectors in a vector set',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  vemb: {
    summary: 'Return the vector of an element',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
      { name: 'raw', type: 'pure-token', token: 'RAW', optional: true },
    ],
  },
  vgetattr: {
    summary: 'Return the attributes of an element',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
    ],
  },
  vinfo: {
    summary: 'Return information about a vector set',
    complexity: 'O(1)',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  vismember: {
    summary: 'Check whether an element exists in a vector set',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
    ],
  },
  vlinks: {
    summary: 'Return the neighbours of an element in each layer of the HNSW graph',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
      { name: 'withscores', type: 'pure-token', token: 'WITHSCORES', optional: true },
    ],
  },
  vrandmember: {
    summary: 'Return random elements of a vector set',
    complexity: 'O(N), N = elements chosen',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'count', type: 'integer', optional: true },
    ],
  },
  vrange: {
    summary: 'Return the elements in a lexicographical range',
    complexity: 'O(log(N)+M), N = size of the set, M = elements returned',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'start', type: 'string' },
      { name: 'end', type: 'string' },
      { name: 'count', type: 'integer', optional: true },
    ],
  },
  vrem: {
    summary: 'Remove an element from a vector set',
    complexity: 'O(log(N)), N = elements',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
    ],
  },
  vsetattr: {
    summary: 'Set or remove the attributes of an element',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string' },
      { name: 'json', type: 'string' },
    ],
  },
  vsim: {
    summary: 'Return the elements most similar to a vector or to another element',
    complexity: 'O(log(N)), N = elements',
    history: [['8.2.0', 'option WITHATTRIBS']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'format',
        type: 'oneof',
        arguments: [
          { name: 'ele', type: 'pure-token', token: 'ELE' },
          { name: 'fp32', type: 'pure-token', token: 'FP32' },
          { name: 'num', type: 'integer', token: 'VALUES' },
        ],
      },
      { name: 'vector_or_element', type: 'string' },
      { name: 'withscores', type: 'pure-token', token: 'WITHSCORES', optional: true },
      { name: 'withattribs', type: 'pure-token', token: 'WITHATTRIBS', optional: true },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      { name: 'max_distance', type: 'double', token: 'EPSILON', optional: true },
      { name: 'search-exploration-factor', type: 'integer', token: 'EF', optional: true },
      { name: 'expression', type: 'string', token: 'FILTER', optional: true },
      { name: 'max-filtering-effort', type: 'integer', token: 'FILTER-EF', optional: true },
      { name: 'truth', type: 'pure-token', token: 'TRUTH', optional: true },
      { name: 'nothread', type: 'pure-token', token: 'NOTHREAD', optional: true },
    ],
  },
};

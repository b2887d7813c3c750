/** COMMAND DOCS entries for the vector set commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  double,
  flag,
  integer,
  key,
  oneOf,
  option,
  optional,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { vectorSetRows } from './rows.ts';

export const vectorSetDocs: DocsOf<typeof vectorSetRows> = {
  vadd: {
    summary: 'Add an element to a vector set, or update its vector',
    complexity: 'O(log(N)), N = elements',
    arguments: [
      key(),
      option('REDUCE', integer('dim')),
      oneOf('format', 'FP32', after('VALUES', integer('num'))),
      string('vector'),
      string('element'),
      flag('CAS'),
      optional(oneOf('quant_type', 'NOQUANT', 'Q8', 'BIN')),
      option('EF', integer('build-exploration-factor')),
      option('SETATTR', string('attributes')),
      option('M', integer('numlinks')),
    ],
  },
  vcard: {
    summary: 'Return the number of elements in a vector set',
    complexity: 'O(1)',
    arguments: [key()],
  },
  vdim: {
    summary: 'Return the dimension of the vectors in a vector set',
    complexity: 'O(1)',
    arguments: [key()],
  },
  vemb: {
    summary: 'Return the vector of an element',
    complexity: 'O(1)',
    arguments: [key(), string('element'), flag('RAW')],
  },
  vgetattr: {
    summary: 'Return the attributes of an element',
    complexity: 'O(1)',
    arguments: [key(), string('element')],
  },
  vinfo: {
    summary: 'Return information about a vector set',
    complexity: 'O(1)',
    arguments: [key()],
  },
  vismember: {
    summary: 'Check whether an element exists in a vector set',
    complexity: 'O(1)',
    arguments: [key(), string('element')],
  },
  vlinks: {
    summary: 'Return the neighbours of an element in each layer of the HNSW graph',
    complexity: 'O(1)',
    arguments: [key(), string('element'), flag('WITHSCORES')],
  },
  vrandmember: {
    summary: 'Return random elements of a vector set',
    complexity: 'O(N), N = elements chosen',
    arguments: [key(), optional(integer('count'))],
  },
  vrange: {
    summary: 'Return the elements in a lexicographical range',
    complexity: 'O(log(N)+M), N = size of the set, M = elements returned',
    arguments: [key(), string('start'), string('end'), optional(integer('count'))],
  },
  vrem: {
    summary: 'Remove an element from a vector set',
    complexity: 'O(log(N)), N = elements',
    arguments: [key(), string('element')],
  },
  vsetattr: {
    summary: 'Set or remove the attributes of an element',
    complexity: 'O(1)',
    arguments: [key(), string('element'), string('json')],
  },
  vsim: {
    summary: 'Return the elements most similar to a vector or to another element',
    complexity: 'O(log(N)), N = elements',
    history: [['8.2.0', 'option WITHATTRIBS']],
    arguments: [
      key(),
      oneOf('format', 'ELE', 'FP32', after('VALUES', integer('num'))),
      string('vector_or_element'),
      flag('WITHSCORES'),
      flag('WITHATTRIBS'),
      option('COUNT', integer('count')),
      option('EPSILON', double('max_distance')),
      option('EF', integer('search-exploration-factor')),
      option('FILTER', string('expression')),
      option('FILTER-EF', integer('max-filtering-effort')),
      flag('TRUTH'),
      flag('NOTHREAD'),
    ],
  },
};

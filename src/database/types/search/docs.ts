/** COMMAND DOCS entries for the search commands (FT.*). */
import type { ArgumentDoc, DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  double,
  integer,
  key,
  literal,
  literals,
  multiple,
  oneOf,
  option,
  optional,
  repeated,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { searchRows } from './rows.ts';

const count = integer('count');

/** An optional keyword that several arguments follow. */
function clause(token: string, ...parts: ArgumentDoc[]): ArgumentDoc {
  return option(token, block(token, ...parts));
}

/** A clause with a count and that many strings. */
function list(token: string, name: string): ArgumentDoc {
  return clause(token, count, multiple(string(name)));
}

const index = string('index');
const query = string('query');
const dialect = option('DIALECT', integer('dialect'));
const limit = clause('LIMIT', integer('offset'), count);
const queryOptions = [
  option('TIMEOUT', integer('milliseconds')),
  list('PARAMS', 'name-or-value'),
  dialect,
];
const fields = multiple(
  block(
    'field',
    string('path'),
    option('AS', string('name')),
    oneOf('type', ...literals('TEXT TAG NUMERIC GEO GEOSHAPE VECTOR')),
    optional(multiple(string('option'))),
  ),
);
const pipeline = [
  list('LOAD', 'field'),
  clause(
    'GROUPBY',
    count,
    multiple(string('property')),
    repeated(
      clause(
        'REDUCE',
        string('function'),
        count,
        multiple(string('argument')),
        option('AS', string('name')),
      ),
    ),
  ),
  list('SORTBY', 'property'),
  clause('APPLY', string('expression'), after('AS', string('name'))),
  option('FILTER', string('expression')),
  limit,
];
const replicated = {
  summary: 'Repeat on a replica a change that its primary made to search indexes or dictionaries',
};

export const searchDocs: DocsOf<typeof searchRows> = {
  'ft.create': {
    summary: 'Create an index on hashes or JSON documents',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [
      index,
      option('ON', oneOf('key-type', ...literals('HASH JSON'))),
      list('PREFIX', 'prefix'),
      option('FILTER', string('expression')),
      option('LANGUAGE', string('language')),
      option('LANGUAGE_FIELD', string('language-field')),
      option('SCORE', double('score')),
      option('SCORE_FIELD', string('score-field')),
      option('PAYLOAD_FIELD', string('payload-field')),
      option('TEMPORARY', integer('seconds')),
      list('STOPWORDS', 'word'),
      ...literals('MAXTEXTFIELDS NOOFFSETS NOHL NOFIELDS NOFREQS SKIPINITIALSCAN').map(optional),
      literal('SCHEMA'),
      fields,
    ],
  },
  'ft.alter': {
    summary: 'Add fields to an index',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [
      index,
      optional(literal('SKIPINITIALSCAN')),
      literal('SCHEMA'),
      literal('ADD'),
      fields,
    ],
  },
  'ft.dropindex': {
    summary: 'Drop an index, and optionally its documents',
    complexity: 'O(1), or O(N) with DD, N = documents',
    arguments: [index, optional(literal('DD'))],
  },
  'ft.info': {
    summary: 'Describe an index, or list the documents that could not be indexed',
    complexity: 'O(1)',
    arguments: [index, optional(literal('FAILURES'))],
  },
  'ft._list': { summary: 'List the indexes of the database', complexity: 'O(N), N = indexes' },
  'ft.config': {
    summary: 'Get or set a search configuration option',
    complexity: 'O(1)',
    arguments: [
      oneOf('action', ...literals('GET SET')),
      string('option'),
      optional(string('value')),
    ],
  },
  'ft.aliasadd': {
    summary: 'Add an alias for an index',
    complexity: 'O(1)',
    arguments: [string('alias'), index],
  },
  'ft.aliasupdate': {
    summary: 'Add an alias for an index, or point an existing alias to another index',
    complexity: 'O(1)',
    arguments: [string('alias'), index],
  },
  'ft.aliasdel': { summary: 'Remove an alias', complexity: 'O(1)', arguments: [string('alias')] },
  'ft.aliaslist': {
    summary: 'List the aliases of an index',
    complexity: 'O(N), N = aliases',
    arguments: [index],
  },
  'ft.search': {
    summary: 'Return the documents that match a query',
    complexity: 'O(N), N = matches',
    arguments: [
      index,
      query,
      ...literals('NOCONTENT VERBATIM WITHSCORES WITHPAYLOADS WITHSORTKEYS').map(optional),
      ...literals('SUMMARIZE HIGHLIGHT INORDER EXPLAINSCORE').map(optional),
      list('INKEYS', 'key'),
      list('INFIELDS', 'field'),
      list('RETURN', 'field'),
      option('SLOP', integer('slop')),
      option('LANGUAGE', string('language')),
      option('SCORER', string('scorer')),
      clause('SORTBY', string('field'), optional(oneOf('order', ...literals('ASC DESC')))),
      limit,
      ...queryOptions,
    ],
  },
  'ft.aggregate': {
    summary: 'Group, transform and sort the documents that match a query',
    complexity: 'O(N), N = matches',
    arguments: [
      index,
      query,
      optional(literal('VERBATIM')),
      optional(literal('ADDSCORES')),
      ...pipeline,
      clause(
        'WITHCURSOR',
        option('COUNT', integer('count')),
        option('MAXIDLE', integer('milliseconds')),
      ),
      ...queryOptions,
    ],
  },
  'ft.hybrid': {
    summary: 'Combine the rankings of a text query and a vector query',
    complexity: 'O(N), N = matches',
    arguments: [
      index,
      after('SEARCH', query),
      after('VSIM', string('field')),
      string('vector'),
      list('KNN', 'argument'),
      list('RANGE', 'argument'),
      clause(
        'COMBINE',
        oneOf('method', ...literals('RRF LINEAR')),
        count,
        multiple(string('argument')),
      ),
      ...pipeline,
      ...queryOptions,
    ],
  },
  'ft.cursor': {
    summary: 'Read more results from an FT.AGGREGATE cursor, or delete the cursor',
    complexity: 'O(N), N = rows read',
    arguments: [
      oneOf('action', ...literals('READ DEL')),
      index,
      integer('cursor'),
      option('COUNT', integer('count')),
    ],
  },
  'ft.explain': {
    summary: 'Return the plan of a query',
    complexity: 'O(1)',
    arguments: [index, query, dialect],
  },
  'ft.explaincli': {
    summary: 'Return the plan of a query as an array of lines',
    complexity: 'O(1)',
    arguments: [index, query, dialect],
  },
  'ft.profile': {
    summary: 'Run a query and return its results with an execution profile',
    complexity: 'O(N), N = matches',
    arguments: [
      index,
      oneOf('command', ...literals('SEARCH AGGREGATE HYBRID')),
      optional(literal('LIMITED')),
      after('QUERY', query),
    ],
  },
  'ft.spellcheck': {
    summary: 'Suggest corrections for the words of a query',
    complexity: 'O(N), N = terms',
    arguments: [
      index,
      query,
      option('DISTANCE', integer('distance')),
      clause('TERMS', oneOf('mode', ...literals('INCLUDE EXCLUDE')), string('dictionary')),
      dialect,
    ],
  },
  'ft.tagvals': {
    summary: 'List the values of a TAG field',
    complexity: 'O(N), N = values',
    arguments: [index, string('field')],
  },
  'ft.synupdate': {
    summary: 'Add terms to a synonym group',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [
      index,
      string('group'),
      optional(literal('SKIPINITIALSCAN')),
      multiple(string('term')),
    ],
  },
  'ft.syndump': {
    summary: 'List the synonyms of an index',
    complexity: 'O(N), N = terms',
    arguments: [index],
  },
  'ft.dictadd': {
    summary: 'Add terms to a spelling dictionary',
    complexity: 'O(1) for each term',
    arguments: [string('dictionary'), multiple(string('term'))],
  },
  'ft.dictdel': {
    summary: 'Remove terms from a spelling dictionary',
    complexity: 'O(1) for each term',
    arguments: [string('dictionary'), multiple(string('term'))],
  },
  'ft.dictdump': {
    summary: 'List the terms of a spelling dictionary',
    complexity: 'O(N), N = terms',
    arguments: [string('dictionary')],
  },
  'ft.sugadd': {
    summary: 'Add a string to an autocomplete dictionary',
    complexity: 'O(log(N)), N = suggestions',
    arguments: [
      key(),
      string('string'),
      double('score'),
      optional(literal('INCR')),
      option('PAYLOAD', string('payload')),
    ],
  },
  'ft.sugdel': {
    summary: 'Remove a string from an autocomplete dictionary',
    complexity: 'O(log(N)), N = suggestions',
    arguments: [key(), string('string')],
  },
  'ft.sugget': {
    summary: 'Return the best autocomplete suggestions for a prefix',
    complexity: 'Usually O(M log(N)), M = suggestions returned, N = all suggestions',
    arguments: [
      key(),
      string('prefix'),
      ...literals('FUZZY WITHSCORES WITHPAYLOADS').map(optional),
      option('MAX', integer('count')),
    ],
  },
  'ft.suglen': {
    summary: 'Return the number of strings in an autocomplete dictionary',
    complexity: 'O(1)',
    arguments: [key()],
  },
  'ft.add': {
    summary: 'Store a document as a hash and add the document to an index',
    complexity: 'O(N), N = fields',
    arguments: [
      index,
      key(),
      double('score'),
      optional(literal('REPLACE')),
      optional(literal('PARTIAL')),
      option('LANGUAGE', string('language')),
      option('PAYLOAD', string('payload')),
      option('IF', string('expression')),
      literal('FIELDS'),
      multiple(string('field-or-value')),
    ],
  },
  'ft.del': {
    summary: 'Delete a document',
    complexity: 'O(1)',
    arguments: [index, key(), optional(literal('DD'))],
  },
  'ft.get': {
    summary: 'Return the fields of a document',
    complexity: 'O(N), N = fields',
    arguments: [index, key()],
  },
  'ft.mget': {
    summary: 'Return the fields of several documents',
    complexity: 'O(N), N = fields',
    arguments: [index, multiple(string('key'))],
  },
  'ft.drop': {
    summary: 'Drop an index and its documents',
    complexity: 'O(N), N = documents',
    arguments: [index, optional(literal('KEEPDOCS'))],
  },
  'ft.synadd': { summary: 'No longer supported', complexity: 'O(1)' },
  'ft._sync': { summary: 'Copy index definitions between cluster nodes' },
  'ft._createifnx': replicated,
  'ft._alterifnx': replicated,
  'ft._dropindexifx': replicated,
  'ft._dropifx': replicated,
  'ft._aliasaddifnx': replicated,
  'ft._aliasdelifx': replicated,
  'ft._restoreifnx': replicated,
  '_ft._restoreifnx': replicated,
  '_ft._createifnx': replicated,
  '_ft._alterifnx': replicated,
  '_ft._dropindexifx': replicated,
  '_ft._dropifx': replicated,
  '_ft._aliasaddifnx': replicated,
  '_ft._aliasdelifx': replicated,
  '_ft.aliasupdate': replicated,
  '_ft.synupdate': replicated,
  '_ft.dictadd': replicated,
  '_ft.dictdel': replicated,
};

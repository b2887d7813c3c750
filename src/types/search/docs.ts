/** COMMAND DOCS entries for the search commands (FT.*). */
import type { ArgumentDoc, ArgumentType, DocsOf } from '../../engine/command-doc.ts';
import type { searchRows } from './rows.ts';

const text = (name: string): ArgumentDoc => ({ name, type: 'string' });
const texts = (name: string): ArgumentDoc => ({ name, type: 'string', multiple: true });
const keyword = (token: string): ArgumentDoc => ({ name: token, type: 'pure-token', token });
const flag = (token: string): ArgumentDoc => ({ ...keyword(token), optional: true });
const option = (token: string, name: string, type: ArgumentType = 'string'): ArgumentDoc => ({
  name,
  type,
  token,
  optional: true,
});
const choice = (name: string, ...tokens: string[]): ArgumentDoc => ({
  name,
  type: 'oneof',
  arguments: tokens.map(keyword),
});
const block = (token: string, ...parts: ArgumentDoc[]): ArgumentDoc => ({
  name: token,
  type: 'block',
  token,
  optional: true,
  arguments: parts,
});
const count: ArgumentDoc = { name: 'count', type: 'integer' };
const list = (token: string, name: string): ArgumentDoc => block(token, count, texts(name));

const index = text('index');
const query = text('query');
const key: ArgumentDoc = { name: 'key', type: 'key', keySpec: 0 };
const dialect = option('DIALECT', 'dialect', 'integer');
const limit = block('LIMIT', { name: 'offset', type: 'integer' }, count);
const queryOptions = [
  option('TIMEOUT', 'milliseconds', 'integer'),
  list('PARAMS', 'name-or-value'),
  dialect,
];
const fields: ArgumentDoc = {
  name: 'field',
  type: 'block',
  multiple: true,
  arguments: [
    text('path'),
    option('AS', 'name'),
    choice('type', 'TEXT', 'TAG', 'NUMERIC', 'GEO', 'GEOSHAPE', 'VECTOR'),
    { ...texts('option'), optional: true },
  ],
};
const pipeline = [
  list('LOAD', 'field'),
  block('GROUPBY', count, texts('property'), {
    ...block('REDUCE', text('function'), count, texts('argument'), option('AS', 'name')),
    multiple: true,
    multipleToken: true,
  }),
  list('SORTBY', 'property'),
  block('APPLY', text('expression'), { ...text('name'), token: 'AS' }),
  option('FILTER', 'expression'),
  limit,
] as const;
const replicated = {
  summary: 'Repeat on a replica a change that its primary made to search indexes or dictionaries',
};

export const searchDocs: DocsOf<typeof searchRows> = {
  'ft.create': {
    summary: 'Create an index on hashes or JSON documents',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [
      index,
      { ...choice('key-type', 'HASH', 'JSON'), token: 'ON', optional: true },
      list('PREFIX', 'prefix'),
      option('FILTER', 'expression'),
      option('LANGUAGE', 'language'),
      option('LANGUAGE_FIELD', 'language-field'),
      option('SCORE', 'score', 'double'),
      option('SCORE_FIELD', 'score-field'),
      option('PAYLOAD_FIELD', 'payload-field'),
      option('TEMPORARY', 'seconds', 'integer'),
      list('STOPWORDS', 'word'),
      ...['MAXTEXTFIELDS', 'NOOFFSETS', 'NOHL', 'NOFIELDS', 'NOFREQS', 'SKIPINITIALSCAN'].map(flag),
      keyword('SCHEMA'),
      fields,
    ],
  },
  'ft.alter': {
    summary: 'Add fields to an index',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [index, flag('SKIPINITIALSCAN'), keyword('SCHEMA'), keyword('ADD'), fields],
  },
  'ft.dropindex': {
    summary: 'Drop an index, and optionally its documents',
    complexity: 'O(1), or O(N) with DD, N = documents',
    arguments: [index, flag('DD')],
  },
  'ft.info': {
    summary: 'Describe an index, or list the documents that could not be indexed',
    complexity: 'O(1)',
    arguments: [index, flag('FAILURES')],
  },
  'ft._list': { summary: 'List the indexes of the database', complexity: 'O(N), N = indexes' },
  'ft.config': {
    summary: 'Get or set a search configuration option',
    complexity: 'O(1)',
    arguments: [
      choice('action', 'GET', 'SET'),
      text('option'),
      { ...text('value'), optional: true },
    ],
  },
  'ft.aliasadd': {
    summary: 'Add an alias for an index',
    complexity: 'O(1)',
    arguments: [text('alias'), index],
  },
  'ft.aliasupdate': {
    summary: 'Add an alias for an index, or point an existing alias to another index',
    complexity: 'O(1)',
    arguments: [text('alias'), index],
  },
  'ft.aliasdel': { summary: 'Remove an alias', complexity: 'O(1)', arguments: [text('alias')] },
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
      ...[
        'NOCONTENT',
        'VERBATIM',
        'WITHSCORES',
        'WITHPAYLOADS',
        'WITHSORTKEYS',
        'SUMMARIZE',
        'HIGHLIGHT',
        'INORDER',
        'EXPLAINSCORE',
      ].map(flag),
      list('INKEYS', 'key'),
      list('INFIELDS', 'field'),
      list('RETURN', 'field'),
      option('SLOP', 'slop', 'integer'),
      option('LANGUAGE', 'language'),
      option('SCORER', 'scorer'),
      block('SORTBY', text('field'), { ...choice('order', 'ASC', 'DESC'), optional: true }),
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
      flag('VERBATIM'),
      flag('ADDSCORES'),
      ...pipeline,
      block(
        'WITHCURSOR',
        option('COUNT', 'count', 'integer'),
        option('MAXIDLE', 'milliseconds', 'integer'),
      ),
      ...queryOptions,
    ],
  },
  'ft.hybrid': {
    summary: 'Combine the rankings of a text query and a vector query',
    complexity: 'O(N), N = matches',
    arguments: [
      index,
      { ...query, token: 'SEARCH' },
      { ...text('field'), token: 'VSIM' },
      text('vector'),
      list('KNN', 'argument'),
      list('RANGE', 'argument'),
      block('COMBINE', choice('method', 'RRF', 'LINEAR'), count, texts('argument')),
      ...pipeline,
      ...queryOptions,
    ],
  },
  'ft.cursor': {
    summary: 'Read more results from an FT.AGGREGATE cursor, or delete the cursor',
    complexity: 'O(N), N = rows read',
    arguments: [
      choice('action', 'READ', 'DEL'),
      index,
      { name: 'cursor', type: 'integer' },
      option('COUNT', 'count', 'integer'),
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
      choice('command', 'SEARCH', 'AGGREGATE', 'HYBRID'),
      flag('LIMITED'),
      { ...query, token: 'QUERY' },
    ],
  },
  'ft.spellcheck': {
    summary: 'Suggest corrections for the words of a query',
    complexity: 'O(N), N = terms',
    arguments: [
      index,
      query,
      option('DISTANCE', 'distance', 'integer'),
      block('TERMS', choice('mode', 'INCLUDE', 'EXCLUDE'), text('dictionary')),
      dialect,
    ],
  },
  'ft.tagvals': {
    summary: 'List the values of a TAG field',
    complexity: 'O(N), N = values',
    arguments: [index, text('field')],
  },
  'ft.synupdate': {
    summary: 'Add terms to a synonym group',
    complexity: 'O(1); existing keys are indexed in the background',
    arguments: [index, text('group'), flag('SKIPINITIALSCAN'), texts('term')],
  },
  'ft.syndump': {
    summary: 'List the synonyms of an index',
    complexity: 'O(N), N = terms',
    arguments: [index],
  },
  'ft.dictadd': {
    summary: 'Add terms to a spelling dictionary',
    complexity: 'O(1) for each term',
    arguments: [text('dictionary'), texts('term')],
  },
  'ft.dictdel': {
    summary: 'Remove terms from a spelling dictionary',
    complexity: 'O(1) for each term',
    arguments: [text('dictionary'), texts('term')],
  },
  'ft.dictdump': {
    summary: 'List the terms of a spelling dictionary',
    complexity: 'O(N), N = terms',
    arguments: [text('dictionary')],
  },
  'ft.sugadd': {
    summary: 'Add a string to an autocomplete dictionary',
    complexity: 'O(log(N)), N = suggestions',
    arguments: [
      key,
      text('string'),
      { name: 'score', type: 'double' },
      flag('INCR'),
      option('PAYLOAD', 'payload'),
    ],
  },
  'ft.sugdel': {
    summary: 'Remove a string from an autocomplete dictionary',
    complexity: 'O(log(N)), N = suggestions',
    arguments: [key, text('string')],
  },
  'ft.sugget': {
    summary: 'Return the best autocomplete suggestions for a prefix',
    complexity: 'O(N), N = suggestions with the prefix',
    arguments: [
      key,
      text('prefix'),
      ...['FUZZY', 'WITHSCORES', 'WITHPAYLOADS'].map(flag),
      option('MAX', 'count', 'integer'),
    ],
  },
  'ft.suglen': {
    summary: 'Return the number of strings in an autocomplete dictionary',
    complexity: 'O(1)',
    arguments: [key],
  },
  'ft.add': {
    summary: 'Store a document as a hash and add the document to an index',
    complexity: 'O(N), N = fields',
    arguments: [
      index,
      key,
      { name: 'score', type: 'double' },
      flag('REPLACE'),
      flag('PARTIAL'),
      option('LANGUAGE', 'language'),
      option('PAYLOAD', 'payload'),
      option('IF', 'expression'),
      keyword('FIELDS'),
      texts('field-or-value'),
    ],
  },
  'ft.del': {
    summary: 'Delete a document',
    complexity: 'O(1)',
    arguments: [index, key, flag('DD')],
  },
  'ft.get': {
    summary: 'Return the fields of a document',
    complexity: 'O(N), N = fields',
    arguments: [index, key],
  },
  'ft.mget': {
    summary: 'Return the fields of several documents',
    complexity: 'O(N), N = fields',
    arguments: [index, texts('key')],
  },
  'ft.drop': {
    summary: 'Drop an index and its documents',
    complexity: 'O(N), N = documents',
    arguments: [index, flag('KEEPDOCS')],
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

/** FT.INFO: the definition, statistics and indexing failures of an index. */

import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Args } from '../../../engine/args.ts';
import type { Context } from '../../../engine/context.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { cursorsOf } from '../aggregate/cursors.ts';
import { searchError } from '../errors.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { FailureCount } from '../index/failures.ts';
import type { FieldStore } from '../index/field-store.ts';
import { endId } from '../index/reader.ts';
import type { SearchIndex } from '../index/search-index.ts';
import type { Field, IndexDefinition } from '../schema/definition.ts';
import { searchSettings } from '../settings.ts';
import { entryOf, immediateKeysMax } from './access.ts';
import { buildRoom } from './build-room.ts';
import type { IndexEntry } from './catalog.ts';
import { indexerOf } from './indexer.ts';
import { coversIndex, includesKey } from './permissions.ts';

/**
 * A part of the reply, as plain data that shards can exchange. A string is written as a RESP simple
 * string, and a number as a RESP integer.
 */
export type Item = string | number | readonly Item[] | Pairs;
/**
 * A map in the reply. Entries whose value is undefined are omitted. As a special case, an object
 * with the key `$double` is written as a double, and one with the key `$bulk` as a bulk string.
 */
export interface Pairs {
  readonly [name: string]: Item | undefined;
}

const double = ($double: number): Item => ({ $double });
const bulk = ($bulk: string): Item => ({ $bulk });
const megabytes = (bytes: number): Item => double(bytes / 2 ** 20);

/** FT.INFO index [FAILURES] */
export function info(ctx: Context): void {
  const { args, reply } = ctx;
  const isList = listsFailures(args);
  const entry = entryOf(ctx, args.text(1));
  const index = indexerOf(ctx.engine).complete(entry, immediateKeysMax) ?? entry.content!;
  if (isList) {
    writeItem(reply, failuresOf(ctx, index));
    return;
  }
  const attributes = attributesOf(entry.definition, reply.resp);
  writeItem(reply, { ...describe(ctx, entry, index), attributes });
}

export function listsFailures(args: Args): boolean {
  const isList = args.count === 3 && args.is(2, 'failures');
  return args.count > 2 && !isList ? fail(wrongArity('FT.INFO')) : isList;
}

export function failuresOf(ctx: QueryContext, { failures }: SearchIndex): Item[] {
  return [...failures.listed.values()]
    .filter(({ key }) => includesKey(ctx, key))
    .reverse()
    .map(({ field, key, reason }) => ({
      key: bulk(key),
      attribute: bulk(field),
      error: bulk(reason),
    }));
}

/**
 * Writes `name` as a simple string, as Redis does. A name that contains a line break is written as
 * a bulk string instead.
 */
export function replyName(reply: ReplyWriter, name: string): void {
  if (/[\r\n]/.test(name)) reply.bulkText(name);
  else reply.simple(name);
}

export function writeItem(reply: ReplyWriter, item: Item): void {
  if (typeof item === 'string') replyName(reply, item);
  else if (typeof item === 'number') reply.integer(item);
  else if ('$double' in item) reply.double(item.$double as number);
  else if ('$bulk' in item) reply.bulkText(item.$bulk as string);
  else if (Array.isArray(item)) {
    reply.array(item.length);
    for (const element of item) writeItem(reply, element);
  } else {
    const items = flattened(item as Pairs);
    reply.map(items.length / 2);
    for (const element of items) writeItem(reply, element);
  }
}

function flattened(pairs: Pairs): Item[] {
  return Object.entries(pairs).flatMap(([name, item]) => (item === undefined ? [] : [name, item]));
}

/**
 * Builds the reply of FT.INFO. The caller must fill in `attributes`, because the structure of that
 * field differs between RESP2 and RESP3.
 */
export function describe(ctx: QueryContext, entry: IndexEntry, index: SearchIndex): Pairs {
  const { definition, scan } = entry;
  const { dialects, failures } = index;
  // Statistics and errors depend on the values of all documents.
  const isCovered = coversIndex(ctx, definition);
  const shown = (pairs: Pairs): Pairs => (isCovered ? pairs : zeroed(pairs));
  const readable = isCovered
    ? []
    : [...failures.listed.values()].filter(({ key }) => includesKey(ctx, key));
  const failed = (field?: Field): FailureCount => {
    if (isCovered) return field === undefined ? failures.total : failures.of(field);
    const own = readable.filter((one) => field === undefined || one.field === field.name);
    return { count: own.length, last: own.at(-1) };
  };
  const status = buildRoom(ctx.engine, entry) === 'stopped' ? 'OOM failure' : 'OK';
  const progress = scan === undefined ? 1 : Math.min(0.99, scan.visited / Math.max(1, ctx.db.size));
  return {
    index_name: definition.name,
    index_options: optionsOf(definition),
    index_definition: ruleOf(definition),
    attributes: [],
    ...shown(sizesOf(index)),
    num_docs: isCovered ? index.documents.count : includedCount(ctx, index),
    hash_indexing_failures: failed().count,
    total_indexing_time: double(isCovered ? entry.indexingUs / 1000 : 0),
    indexing: scan === undefined ? 0 : 1,
    percent_indexed: double(progress),
    number_of_uses: entry.uses,
    cleaning: 0,
    gc_stats: definition.idleSecondsMax === undefined ? shown(gcStatsOf(index)) : undefined,
    cursor_stats: {
      global_idle: cursorsOf(ctx.keyspace).count(),
      global_total: cursorsOf(ctx.keyspace).count(),
      index_capacity: searchSettings(ctx).cursorsPerIndexMax,
      index_total: cursorsOf(ctx.keyspace).count(index),
    },
    stopwords_list: definition.stopWords?.map(bulk),
    dialect_stats: Object.fromEntries(
      [1, 2, 3, 4].map((n) => [`dialect_${n}`, (dialects >> n) & 1]),
    ),
    'Index Errors': { ...errorsOf(failed()), 'background indexing status': status },
    'field statistics': index.stores.map(({ field, index: own }) => ({
      identifier: field.path,
      attribute: field.name,
      'Index Errors': errorsOf(failed(field)),
      ...(field.type === 'VECTOR'
        ? shown({ memory: own!.bytes, marked_deleted: own!.markedCount })
        : {}),
    })),
  };
}

/** The number of documents that a query can return. */
export function includedCount(ctx: QueryContext, index: SearchIndex): number {
  const { documents } = index;
  let count = 0;
  for (const cursor = documents.all(); cursor.next() !== endId;) {
    if (includesKey(ctx, documents.key(documents.slotOf(cursor.id)))) count++;
  }
  return count;
}

function zeroed(numbers: Pairs): Pairs {
  return Object.fromEntries(
    Object.entries(numbers).map(([name, item]) => [name, typeof item === 'number' ? 0 : double(0)]),
  );
}

function optionsOf(definition: IndexDefinition): string[] {
  return namesOf({
    NOFREQS: !definition.hasFrequencies,
    NOFIELDS: !definition.hasFieldMasks,
    NOOFFSETS: !definition.hasPositions,
    NOHL: !definition.hasHighlights,
    MAXTEXTFIELDS: definition.isWide,
  });
}

function ruleOf(definition: IndexDefinition): Pairs {
  const { language, score } = definition;
  return {
    key_type: definition.keyType,
    prefixes: definition.prefixes,
    filter: definition.filter,
    default_language: language === 'english' ? undefined : language,
    language_field: definition.languageField,
    default_score: score === 0 ? undefined : double(score),
    score_field: definition.scoreField,
    payload_field: definition.payloadField,
    indexes_all: String(definition.indexesAll),
  };
}

export function attributesOf({ fields }: IndexDefinition, resp: number): Item {
  return fields.map((field) => attributeOf(field, resp));
}

function attributeOf(field: Field, resp: number): Item {
  const pairs = {
    identifier: field.path,
    attribute: field.name,
    type: field.type,
    ...parametersOf(field),
  };
  const flags = namesOf({
    CASESENSITIVE: field.type === 'TAG' && field.isCaseSensitive,
    SORTABLE: field.isSortable,
    UNF: field.isUnnormalized,
    NOSTEM: field.type === 'TEXT' && !field.isStemmed,
    NOINDEX: !field.isIndexed,
    WITHSUFFIXTRIE: field.hasSuffixTrie,
    INDEXEMPTY: field.indexesEmpty,
    INDEXMISSING: field.indexesMissing,
  });
  return resp === 2 ? [...flattened(pairs), ...flags] : { ...pairs, flags };
}

function parametersOf(field: Field): Pairs {
  if (field.type === 'TEXT') return { WEIGHT: double(field.weight) };
  if (field.type === 'TAG') return { SEPARATOR: field.separator };
  if (field.type === 'GEOSHAPE') return { coord_system: field.coordinates };
  if (field.type !== 'VECTOR') return {};
  return {
    algorithm: field.algorithm,
    data_type: field.elementType,
    dim: field.dimensions,
    distance_metric: field.metric,
    ...(field.algorithm === 'HNSW' ? { M: field.m, ef_construction: field.efConstruction } : {}),
  };
}

/**
 * Keys, terms, postings and positions share one memory pool, whose size is reported as
 * `inverted_sz_mb`.
 */
function sizesOf({ bytes, documents, pool, stores, terms }: SearchIndex): Pairs {
  const sum = (part: (store: FieldStore) => number | undefined): number =>
    stores.reduce((total, store) => total + (part(store) ?? 0), 0);
  const bytesOf = (type: Field['type']): number =>
    sum(({ field, index }) => (field.type === type ? index?.bytes : 0));
  const records = terms.postingCount + sum(({ tags }) => tags?.postingCount);
  return {
    num_docs: documents.count,
    max_doc_id: documents.lastId,
    num_terms: terms.termCount,
    num_records: records,
    inverted_sz_mb: megabytes(pool.usedBytes),
    vector_index_sz_mb: megabytes(bytesOf('VECTOR')),
    total_inverted_index_blocks: 0,
    offset_vectors_sz_mb: megabytes(0),
    doc_table_size_mb: megabytes(documents.bytes),
    sortable_values_size_mb: megabytes(sum((one) => (one.sortTexts ?? one.numbers)?.bytes)),
    key_table_size_mb: megabytes(0),
    tag_overhead_sz_mb: megabytes(sum(({ tags }) => tags?.bytes)),
    text_overhead_sz_mb: megabytes(terms.bytes),
    total_index_memory_sz_mb: megabytes(bytes),
    geoshapes_sz_mb: megabytes(bytesOf('GEOSHAPE')),
    records_per_doc_avg: double(records / documents.count),
    bytes_per_record_avg: double(records === 0 ? Number.NaN : pool.usedBytes / records),
    offsets_per_term_avg: double(Number.NaN),
    offset_bits_per_record_avg: double(Number.NaN),
  };
}

function gcStatsOf({ sweeper }: SearchIndex): Pairs {
  return {
    bytes_collected: double(0),
    total_ms_run: double(0),
    total_cycles: double(sweeper.cycles),
    average_cycle_time_ms: double(Number.NaN),
    last_run_time_ms: double(0),
    gc_numeric_trees_missed: double(0),
    gc_blocks_denied: double(0),
  };
}

function errorsOf({ count, last }: FailureCount): Pairs {
  return {
    'indexing failures': count,
    'last indexing error': last === undefined ? 'N/A' : searchError(last.code, last.reason).text,
    'last indexing error key': bulk(last?.key ?? 'N/A'),
  };
}

function namesOf(flags: Readonly<Record<string, boolean>>): string[] {
  return Object.keys(flags).filter((name) => flags[name]);
}

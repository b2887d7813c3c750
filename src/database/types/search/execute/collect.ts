/**
 * The second step of FT.SEARCH, between parsing and replying: runs the request on one index and
 * returns a row for each selected document. Rows are plain data without references into the index,
 * so the rows of several shards can be merged by score or sort key.
 */
import { refuse } from '../errors.ts';
import { numberText } from '../expression/value.ts';
import type { IndexReader, StoredDocument } from '../index/reader.ts';
import { checkSize } from '../query/limits.ts';
import { shown } from '../query/token-stream.ts';
import { findHits, highlighted, summarized } from './excerpts.ts';
import { checkExpansion } from './expanded.ts';
import { FieldReader, type FieldValue } from './fields.ts';
import type { HeapMeter } from './heap-meter.ts';
import type { Query } from './query.ts';
import { type SortKey, TopByNumber, TopByText } from './ranking.ts';
import type { SearchRequest } from './request.ts';
import type { Explanation } from './scoring.ts';

export interface ResultRow {
  readonly key: string;
  /** 0 if the request neither ranks by score nor asks for scores. */
  readonly score: number;
  readonly explanation: Explanation | undefined;
  readonly sortKey: SortKey;
  readonly payload: string | undefined;
  readonly fields: readonly (readonly [name: string, value: FieldValue])[];
}

export interface SearchResult {
  /** The number of matches. */
  readonly total: number;
  /** The matches that LIMIT selects, in reply order. */
  readonly rows: readonly ResultRow[];
  readonly warnings: readonly string[];
}

/** A result whose rows may be read from the index while they are iterated, which is done once. */
export interface StreamedResult extends Omit<SearchResult, 'rows'> {
  readonly rows: Iterable<ResultRow> & { readonly length: number };
}

/** A selected match, with the details that only the query's iterators (matcher.ts) can supply. */
interface Match {
  readonly id: number;
  score: number;
  explanation?: Explanation;
  /** The inverse document frequency (IDF) of each term that matched. */
  terms?: ReadonlyMap<string, number>;
}

/** An estimate of the memory that a row or a field takes besides its strings. */
const overheadBytes = 64;
/** The cost of reading a key, in the units of work that `Deadline.spend` counts. */
const loadUnits = 32;
/** The name under which RETURN and SORTBY refer to a document's key. */
const keyField = '__key';

export function collectRows(
  index: IndexReader,
  query: Query,
  request: SearchRequest,
): SearchResult {
  return new Collector(index, query, request).collect();
}

/** Holds only one row at a time, unless a timeout may shorten the result or it is profiled. */
export function streamRows(
  index: IndexReader,
  query: Query,
  request: SearchRequest,
): StreamedResult {
  const collector = new Collector(index, query, request);
  return query.deadline.allowsPartial || request.options.isProfiled
    ? collector.collect()
    : collector.stream();
}

class Collector {
  readonly #index: IndexReader;
  readonly #query: Query;
  readonly #request: SearchRequest;
  readonly #reader: FieldReader;
  readonly #hasExcerpts: boolean;
  #bytes = 0;
  /** Unlike `#bytes`, this leaves out the rows that were streamed. */
  #heldBytes = 0;
  readonly #heap: HeapMeter;

  constructor(index: IndexReader, query: Query, request: SearchRequest) {
    this.#index = index;
    this.#heap = query.deadline.newHeapMeter();
    this.#query = query;
    this.#request = request;
    this.#reader = new FieldReader(index, request.options, query.deadline);
    this.#hasExcerpts = (request.highlighting ?? request.summarizing) !== undefined;
  }

  collect(): SearchResult {
    const query = this.#query;
    this.#check();
    const matches = this.#select().slice(this.#request.offset);
    const total = query.count;
    const rows: ResultRow[] = [];
    // Selecting the matches may have used up the timeout. A partial result is useless without its
    // rows, so reading the rows gets a new full timeout.
    if (query.deadline.allowsPartial) query.deadline.restart();
    try {
      this.#describe(matches);
      for (const match of matches) rows.push(this.#row(match));
    } catch (error) {
      query.deadline.tolerate(error);
    }
    return { total, rows, warnings: query.warnings };
  }

  stream(): StreamedResult {
    this.#check();
    const matches = this.#select().slice(this.#request.offset);
    const total = this.#query.count;
    this.#describe(matches);
    const rows = { length: matches.length, [Symbol.iterator]: () => this.#rows(matches) };
    return { total, rows, warnings: this.#query.warnings };
  }

  *#rows(matches: readonly Match[]): Generator<ResultRow> {
    for (const match of matches) {
      const before = this.#heldBytes;
      yield this.#row(match);
      this.#heldBytes = before;
    }
  }

  #check(): void {
    const index = this.#index;
    const { highlighting, options, sortBy, summarizing } = this.#request;
    const isJson = index.definition.keyType === 'JSON';
    const isKnown = (name: string) =>
      index.field(name) ?? (name === keyField || this.#query.yields.includes(name));
    if (sortBy !== undefined && !isKnown(sortBy.field)) {
      refuse('PROP_NOT_FOUND', `Property \`${shown(sortBy.field)}\` not loaded nor in schema`);
    }
    checkExpansion(index.definition, options);
    if (!this.#hasExcerpts) return;
    if (isJson) refuse('QUERY_BAD', 'HIGHLIGHT/SUMMARIZE is not supported with JSON indexes');
    if (!index.definition.hasHighlights) {
      refuse(
        'QUERY_BAD',
        'Cannot use HIGHLIGHT/SUMMARIZE because NOOFSETS was specified at index level',
      );
    }
    for (const name of [...(highlighting?.fields ?? []), ...(summarizing?.fields ?? [])]) {
      if (index.field(name) === undefined)
        refuse('PROP_NOT_FOUND', `No such property \`${shown(name)}\``);
    }
  }

  /** Returns the matches in reply order, from the first one to the end of the LIMIT range. */
  #select(): Match[] {
    const query = this.#query;
    const { count, offset, sortBy } = this.#request;
    if (count === 0) {
      while (query.next());
      return [];
    }
    if (sortBy === undefined) {
      const top = new TopByNumber(offset + count, false);
      this.#drive(() => {
        while (query.next()) top.offer(query.id, query.score());
      });
      return top.drain().map(({ id, rank }) => ({ id, score: rank }));
    }
    const isDistance = query.yields.includes(sortBy.field);
    const isNumber = isDistance || this.#index.field(sortBy.field)?.type === 'NUMERIC';
    const sorted = isNumber ? this.#byNumber(sortBy) : this.#byText(sortBy);
    return sorted.map(({ id }) => ({ id, score: 0 }));
  }

  #drive(loop: () => void): void {
    try {
      loop();
    } catch (error) {
      this.#query.deadline.tolerate(error);
    }
  }

  #byNumber({ field, isDescending }: { field: string; isDescending: boolean }) {
    const query = this.#query;
    const keyOf = this.#sortKeys(field);
    const top = new TopByNumber(this.#request.offset + this.#request.count, isDescending);
    while (query.next()) {
      const key = keyOf(query.id, query.slot);
      const rank = typeof key === 'number' ? (isDescending ? key : -key) : Number.NaN;
      top.offer(query.id, Number.isNaN(rank) ? -Infinity : Math.max(rank, -Number.MAX_VALUE));
    }
    return top.drain();
  }

  #byText({ field, isDescending }: { field: string; isDescending: boolean }) {
    const query = this.#query;
    const keyOf = this.#sortKeys(field);
    const heap = query.deadline.newHeapMeter();
    const top = new TopByText(this.#request.offset + this.#request.count, isDescending);
    this.#drive(() => {
      while (query.next()) {
        const key = keyOf(query.id, query.slot);
        top.offer(query.id, key);
        checkSize(top.bytes);
        heap.check(top.bytes);
        query.deadline.spend(loadUnits + (typeof key === 'string' ? key.length >> 5 : 0));
      }
    });
    return top.drain();
  }

  #sortKeys(name: string): (id: number, slot: number) => SortKey {
    const field = this.#index.field(name);
    if (field !== undefined) return (_id, slot) => this.#reader.sortKey(field, slot);
    const number = this.#query.yields.indexOf(name);
    if (number < 0) return (_id, slot) => this.#index.documents.key(slot);
    return (id) => this.#query.distance(number, id);
  }

  /**
   * Adds the scores, score explanations and matched terms that the reply needs but ranking did not
   * compute. Computing them for the selected matches only is cheaper than computing them for all
   * matches.
   */
  #describe(matches: Match[]): void {
    const query = this.#query;
    const { explainsScores, hasContent, sortBy, withScores } = this.#request;
    const needsTerms = this.#hasExcerpts && hasContent;
    if (!(needsTerms || explainsScores || (withScores && sortBy !== undefined))) return;
    query.revisit(matches, (match) => {
      const terms = needsTerms ? query.termMatchers() : [];
      match.score = query.score();
      if (explainsScores) match.explanation = query.explainScore();
      this.#count(terms.length * overheadBytes + explanationBytes(match.explanation ?? ''));
      if (needsTerms) match.terms = new Map(terms.map(({ text, idf }) => [text, idf]));
    });
  }

  #count(bytes: number): void {
    this.#bytes += bytes + overheadBytes;
    checkSize(this.#bytes);
    // A row that is held also keeps its match, its arrays and the headers of its strings.
    this.#heldBytes += bytes + 2 * overheadBytes;
    this.#heap.check(this.#heldBytes);
    this.#query.deadline.spend(4 + (bytes >> 5));
  }

  #row(match: Match): ResultRow {
    const index = this.#index;
    const { hasContent, sortBy, withPayloads } = this.#request;
    const slot = index.documents.slotOf(match.id);
    const key = index.documents.key(slot);
    const sortKey = sortBy && this.#sortKeys(sortBy.field)(match.id, slot);
    const document = hasContent || withPayloads ? index.load(slot) : undefined;
    const payload = withPayloads ? document?.payload : undefined;
    this.#count(
      key.length + (payload?.length ?? 0) + (typeof sortKey === 'string' ? sortKey.length : 0),
    );
    const fields = document && hasContent ? this.#fields(match, slot, document) : [];
    return { key, score: match.score, explanation: match.explanation, sortKey, payload, fields };
  }

  #fields(match: Match, slot: number, document: StoredDocument): ResultRow['fields'] {
    const query = this.#query;
    const { returned, sortBy } = this.#request;
    const fields: [string, FieldValue][] = [];
    const add = (name: string, source: string, value: FieldValue | undefined) => {
      const text = value && match.terms ? this.#excerpt(source, value, match, document) : value;
      this.#count(name.length + (text?.length ?? 0));
      if (text !== undefined) fields.push([name, text]);
    };
    // As in Redis, vector distances come first, followed by the sort field if it is returned.
    for (const [number, source] of query.yields.entries()) {
      const distance = query.distance(number, match.id);
      if (distance === undefined) continue;
      query.deadline.spend(returned?.length ?? 1);
      const names = returned?.filter((field) => field.source === source) ?? [{ name: source }];
      for (const { name } of names) add(name, source, numberText(distance));
    }
    const sorted = sortBy && this.#index.field(sortBy.field) ? sortBy.field : undefined;
    const stored = (source: string) =>
      source === keyField ? this.#key(slot) : this.#reader.value(document, slot, source);
    if (returned === undefined) {
      const sortValue = sorted === undefined ? undefined : stored(sorted);
      if (sorted !== undefined) add(sorted, sorted, sortValue);
      for (const [name, value] of this.#reader.entries(document)) {
        const isAdded = (name === sorted && sortValue !== undefined) || query.yields.includes(name);
        if (!isAdded) add(name, name, value);
      }
      return fields;
    }
    for (const { name, source } of returned) if (name === sorted) add(name, source, stored(source));
    for (const { name, source } of returned) {
      if (name !== sorted && !query.yields.includes(source)) add(name, source, stored(source));
    }
    return fields;
  }

  #key(slot: number): string {
    const key = this.#index.documents.key(slot);
    return this.#request.options.format === 'EXPAND' ? JSON.stringify(key) : key;
  }

  #excerpt(source: string, text: string, match: Match, { language }: StoredDocument): string {
    const { analyzer, definition } = this.#index;
    const field =
      this.#index.field(source) ?? definition.fields.find(({ path }) => path === source);
    const request = this.#request;
    // If only one of HIGHLIGHT and SUMMARIZE has FIELDS, the other uses the same fields.
    const listed = request.highlighting?.fields ?? request.summarizing?.fields;
    const pick = <Option extends { fields?: readonly string[] }>(option: Option | undefined) =>
      ((option?.fields ?? listed)?.includes(field?.name ?? source) ?? true) ? option : undefined;
    this.#query.deadline.spend(listed?.length ?? 1);
    const tags = pick(request.highlighting);
    const summarizing = pick(request.summarizing);
    if (field?.type !== 'TEXT' || (tags ?? summarizing) === undefined) return text;
    const { deadline } = this.#query;
    const hits = findHits(text, match.terms ?? new Map(), { analyzer, deadline, language });
    if (summarizing !== undefined) return summarized(text, hits, { summarizing, tags });
    return tags === undefined ? text : highlighted(text, hits, tags);
  }
}

function explanationBytes(explanation: Explanation): number {
  if (typeof explanation === 'string') return overheadBytes + explanation.length;
  const [line, parts] = explanation;
  return parts.reduce((sum, part) => sum + explanationBytes(part), explanationBytes(line));
}

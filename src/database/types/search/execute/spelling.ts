/**
 * FT.SPELLCHECK: for each word of a query that no document contains, suggests similar indexed terms
 * and dictionary entries. Deleted documents and documents that the user is not allowed to read are
 * ignored, so a suggestion never reveals their words.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { endId, type IdCursor, type IndexReader } from '../index/reader.ts';
import { isMatch, matcherOf } from '../index/term-patterns.ts';
import { parseFor, textFields } from '../plan/expansion.ts';
import { integerAt, keywordAt } from '../query/arguments.ts';
import { postingListsMax } from '../query/limits.ts';
import { shown } from '../query/token-stream.ts';
import { type TermNode, walk } from '../query/tree.ts';
import { foldCase } from '../text/case-folding.ts';
import { Deadline } from './deadline.ts';
import type { QueryOptions } from './options.ts';
import { readableSlots } from './query.ts';
import type { QueryContext } from './query-context.ts';

type Dictionary = ReadonlySet<string>;

export interface SpellingRequest {
  readonly query: string;
  readonly options: QueryOptions;
  readonly included: Dictionary[];
  readonly excluded: Dictionary[];
  distance: number;
  /** Set by FULLSCOREINFO. Each score is then a count of documents, not a fraction of them. */
  hasCounts: boolean;
}

interface Correction {
  readonly word: string;
  /** Each term with the number of documents that contain it, the most frequent first. */
  readonly suggestions: readonly (readonly [term: string, count: number])[];
}

export interface SpellingResult {
  readonly documentCount: number;
  readonly corrections: readonly Correction[];
}

const distanceMax = 4;
const suggestionsMax = 1_000_000;

/** Unknown arguments are ignored, as in Redis. */
export function parseSpelling(
  { args }: Context,
  options: QueryOptions,
  dictionaryNamed: (name: string) => Dictionary | undefined,
): SpellingRequest {
  const query = args.text(2);
  const request: SpellingRequest = {
    query,
    options,
    included: [],
    excluded: [],
    distance: 1,
    hasCounts: false,
  };
  for (let at = 3; at < args.count;) {
    const option = keywordAt(args, at);
    if (option === 'DISTANCE') {
      if (at + 1 >= args.count) fail('DISTANCE arg is given but no DISTANCE comes after');
      request.distance = integerAt(args, at + 1);
      if (!(request.distance >= 1 && request.distance <= distanceMax)) {
        fail(`bad distance given, distance must be a natural number between 1 to ${distanceMax}`);
      }
      at += 2;
    } else if (option === 'TERMS') {
      if (at + 2 >= args.count) fail('TERM arg is given but no TERM params comes after');
      const mode = keywordAt(args, at + 1);
      if (mode !== 'INCLUDE' && mode !== 'EXCLUDE') {
        fail('bad format, exlude/include operation was not given');
      }
      const name = args.text(at + 2);
      const dictionary =
        dictionaryNamed(name) ?? refuse('QUERY_BAD', `Dict does not exist: ${shown(name)}`);
      (mode === 'INCLUDE' ? request.included : request.excluded).push(dictionary);
      at += 3;
    } else {
      request.hasCounts ||= option === 'FULLSCOREINFO';
      at = Math.max(at + 1, options.parse(args, at));
    }
  }
  return request;
}

export function checkSpelling(
  ctx: QueryContext,
  index: IndexReader,
  request: SpellingRequest,
): SpellingResult {
  const { documents, terms } = index;
  const { distance, excluded, included, options } = request;
  const words: TermNode[] = [];
  const deadline = new Deadline(ctx.engine, options.timeoutMs, false);
  const root = parseFor(index, request.query, { options, deadline, usesSynonyms: false });
  walk(root, (node) => node.kind === 'term' && words.push(node));
  const isReadable = readableSlots(ctx, index, deadline);
  const countOf = (cursor: IdCursor | undefined, limit = endId) => {
    let count = 0;
    while (cursor !== undefined && count < limit && cursor.next() !== endId) {
      deadline.spend(1);
      const slot = documents.slotOf(cursor.id);
      if (slot >= 0 && (isReadable?.(slot) ?? true)) count++;
    }
    return count;
  };
  const corrections: Correction[] = [];
  let suggestionCount = 0;
  for (const node of words) {
    const word = foldCase(node.text);
    if (word === '' || countOf(terms.postings(word), 1) > 0) continue;
    if (
      excluded.some(
        (dictionary) => entriesNear(dictionary, { word, distance: 0 }, deadline).length > 0,
      )
    )
      continue;
    deadline.check();
    const fields = node.fields && textFields(index, node.fields);
    const frequency = (term: string) =>
      countOf(terms.postings(term, fields, deadline), 1) === 0 ? 0 : countOf(terms.postings(term));
    const indexed = terms.expand({ kind: 'fuzzy', text: word, distance }, postingListsMax + 1, {
      spend: (units) => deadline.spend(units),
      accepts: isReadable && ((term) => countOf(terms.postings(term), 1) > 0),
    });
    if (indexed.length > postingListsMax)
      refuse('LIMIT_OVER', `Query expands to more than ${postingListsMax} terms`);
    const counts = new Map(
      indexed.map((term) => [term, frequency(term)] as const).filter(([, count]) => count > 0),
    );
    for (const dictionary of included) {
      for (const entry of entriesNear(dictionary, { word, distance }, deadline)) {
        if (!counts.has(foldCase(entry))) counts.set(entry, 0);
      }
    }
    suggestionCount += counts.size;
    if (suggestionCount > suggestionsMax)
      refuse('LIMIT_OVER', `Result has more than ${suggestionsMax} suggestions`);
    corrections.push({ word, suggestions: [...counts].sort((a, b) => b[1] - a[1]) });
  }
  return { corrections, documentCount: isReadable ? countOf(documents.all()) : documents.count };
}

/** Dictionaries preserve the case of their entries, but this search is case-insensitive. */
function entriesNear(
  dictionary: Dictionary,
  { word, distance }: { word: string; distance: number },
  deadline: Deadline,
): string[] {
  const matcher = matcherOf({ kind: 'fuzzy', text: word, distance });
  deadline.spend(word.length);
  return [...dictionary].filter((entry) => {
    deadline.spend(entry.length);
    const bytes = latin1Bytes(foldCase(entry));
    return matcher.test(bytes, 0, bytes.length) === isMatch;
  });
}

export function replySpelling(
  reply: ReplyWriter,
  result: SpellingResult,
  hasCounts: boolean,
): void {
  const { corrections, documentCount } = result;
  const isMap = reply.resp === 3;
  if (isMap) reply.map(hasCounts ? 2 : 1);
  else reply.array(corrections.length + Number(hasCounts));
  if (hasCounts) {
    if (isMap) reply.simple('total_docs');
    reply.integer(documentCount);
  }
  if (isMap) {
    reply.simple('results');
    reply.map(corrections.length);
  }
  for (const { word, suggestions } of corrections) {
    if (!isMap) {
      reply.array(3);
      reply.simple('TERM');
    }
    reply.bulkText(word);
    reply.array(suggestions.length);
    for (const [term, count] of suggestions) {
      reply.map(1);
      if (isMap) reply.bulkText(term);
      reply.double(hasCounts || count === 0 ? count : count / documentCount);
      if (!isMap) reply.bulkText(term);
    }
  }
}

/** The first step of FT.SEARCH: parses its arguments. This step does not access the index. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import type { Args } from '../../../engine/args.ts';
import { refuse } from '../errors.ts';
import { integerAt, keywordAt, listArgument } from '../query/arguments.ts';
import { boundOf, checkedCircle, isDistanceUnit, rangeOf } from '../query/field-clauses.ts';
import { numberOf } from '../query/numbers.ts';
import { shown } from '../query/token-stream.ts';
import type { QueryNode } from '../query/tree.ts';
import { QueryOptions, type QuerySettings } from './options.ts';

export interface ReturnedField {
  /** A field of the schema, the name of a vector distance, a hash field or a JSON path. */
  readonly source: string;
  readonly name: string;
}

export interface Highlighting {
  /** Undefined for all fields. */
  fields?: readonly string[];
  open: string;
  close: string;
}

export interface Summarizing {
  fields?: readonly string[];
  fragments: number;
  /** The number of words around the matches of a fragment. */
  words: number;
  separator: string;
}

export interface SearchRequest {
  readonly query: string;
  readonly options: QueryOptions;
  offset: number;
  count: number;
  hasContent: boolean;
  withScores: boolean;
  explainsScores: boolean;
  withPayloads: boolean;
  withSortKeys: boolean;
  sortBy?: { readonly field: string; readonly isDescending: boolean };
  /** Undefined for all fields. */
  returned?: readonly ReturnedField[];
  highlighting?: Highlighting;
  summarizing?: Summarizing;
}

const countDefault = 10;
const aggregateSteps = ['GROUPBY', 'APPLY', 'REDUCE', 'WITHCURSOR'];

/** The query is the argument at `queryAt`, and the options follow it. */
export function parseSearch(args: Args, queryAt: number, settings: QuerySettings): SearchRequest {
  const request: SearchRequest = {
    query: args.text(queryAt),
    options: new QueryOptions(settings),
    offset: 0,
    count: Math.min(countDefault, settings.searchResultsMax),
    hasContent: true,
    withScores: false,
    explainsScores: false,
    withPayloads: false,
    withSortKeys: false,
  };
  for (let at = queryAt + 1; at < args.count;) {
    let next = request.options.parse(args, at);
    if (next === at)
      next = parseFlag(request, keywordAt(args, at)) ? at + 1 : parseOption(request, args, at);
    if (next === at) {
      refuse(
        'ARG_UNRECOGNIZED',
        `Unknown argument \`${shown(args.text(at))}\` at position ${at - queryAt} for <main>`,
      );
    }
    at = next;
  }
  if (request.explainsScores && !request.withScores) {
    refuse('PARSE_ARGS', 'EXPLAINSCORE must be accompanied with WITHSCORES');
  }
  if (request.returned?.length === 0) request.hasContent = false;
  return request;
}

function parseFlag(request: SearchRequest, option: string): boolean {
  if (option === 'NOCONTENT') request.hasContent = false;
  else if (option === 'WITHSCORES') request.withScores = true;
  else if (option === 'EXPLAINSCORE') request.explainsScores = true;
  else if (option === 'WITHPAYLOADS') request.withPayloads = true;
  else if (option === 'WITHSORTKEYS') request.withSortKeys = true;
  else if (option === 'ADDSCORES') refuse('PARSE_ARGS', 'ADDSCORES is not supported on FT.SEARCH');
  else if (aggregateSteps.includes(option)) {
    refuse(
      'QUERY_BAD',
      `option \`${option}\` is mutually exclusive with simple (i.e. search) options`,
    );
  }
  // The number of matches is always exact, so WITHCOUNT and WITHOUTCOUNT have no effect.
  else return option === 'WITHCOUNT' || option === 'WITHOUTCOUNT';
  return true;
}

/** Returns the position after the option, or `at` if the option is unknown. */
function parseOption(request: SearchRequest, args: Args, at: number): number {
  switch (keywordAt(args, at)) {
    case 'LIMIT':
      parseLimit(request, args, at + 1);
      return at + 3;
    case 'SORTBY':
      return parseSort(request, args, at + 1);
    case 'RETURN': {
      const list = listArgument(args, at + 1, 'RETURN');
      request.returned = returnedFields(list);
      return at + 2 + list.length;
    }
    case 'LOAD':
      // LOAD belongs to FT.AGGREGATE. Redis accepts it in FT.SEARCH, but still returns all fields.
      return (
        at + 2 + (keywordAt(args, at + 1) === '*' ? 0 : listArgument(args, at + 1, 'LOAD').length)
      );
    case 'FILTER':
      if (at + 3 >= args.count) refuse('PARSE_ARGS', 'FILTER requires 3 arguments');
      request.options.filters.push(
        rangeOf(args.text(at + 1), boundOf(args.text(at + 2)), boundOf(args.text(at + 3))),
      );
      return at + 4;
    case 'GEOFILTER':
      request.options.filters.push(geoFilter(args, at + 1));
      return at + 6;
    case 'HIGHLIGHT':
      return parseHighlight(request, args, at + 1);
    case 'SUMMARIZE':
      return parseSummarize(request, args, at + 1);
    default:
      return at;
  }
}

function parseLimit(request: SearchRequest, args: Args, at: number): void {
  if (at + 1 >= args.count) refuse('PARSE_ARGS', 'LIMIT requires two arguments');
  const offset = integerAt(args, at);
  const count = integerAt(args, at + 1);
  const { searchResultsMax } = request.options.settings;
  if (!(offset >= 0 && count >= 0)) refuse('PARSE_ARGS', 'LIMIT needs two numeric arguments');
  if (count === 0 && offset !== 0)
    refuse('LIMIT_OVER', 'The `offset` of the LIMIT must be 0 when `num` is 0');
  if (count > searchResultsMax)
    refuse('LIMIT_OVER', `LIMIT exceeds maximum of ${searchResultsMax}`);
  if (offset > searchResultsMax)
    refuse('LIMIT_OVER', `OFFSET exceeds maximum of ${searchResultsMax}`);
  request.offset = offset;
  request.count = Math.min(count, searchResultsMax - offset);
}

function parseSort(request: SearchRequest, args: Args, at: number): number {
  if (request.sortBy !== undefined) refuse('PARSE_ARGS', 'Multiple SORTBY steps are not allowed');
  if (at >= args.count) refuse('PARSE_ARGS', 'Bad SORTBY arguments');
  const direction = keywordAt(args, at + 1);
  request.sortBy = { field: args.text(at), isDescending: direction === 'DESC' };
  return direction === 'ASC' || direction === 'DESC' ? at + 2 : at + 1;
}

/** If several fields have the same name, only the first is returned. */
function returnedFields(list: readonly string[]): ReturnedField[] {
  const fields = new Map<string, ReturnedField>();
  for (let i = 0; i < list.length; i++) {
    const source = list[i];
    let name = source;
    if (list[i + 1]?.length === 2 && asciiLower(list[i + 1]) === 'as') {
      i += 2;
      name = list[i] ?? refuse('PARSE_ARGS', 'RETURN path AS name - must be accompanied with NAME');
    }
    if (!fields.has(name)) fields.set(name, { source, name });
  }
  return [...fields.values()];
}

function geoFilter(args: Args, at: number): QueryNode {
  if (at + 4 >= args.count) refuse('PARSE_ARGS', 'GEOFILTER requires 5 arguments');
  const [longitude, latitude, radius] = ['lon', 'lat', 'radius'].map((name, i) => {
    const value = numberOf(args.text(at + 1 + i));
    if (!Number.isNaN(value)) return value;
    return refuse(
      'PARSE_ARGS',
      `Bad arguments for <${name}>: Could not convert argument to expected type`,
    );
  });
  const unit = asciiLower(args.text(at + 4));
  if (!isDistanceUnit(unit))
    refuse('PARSE_ARGS', `Unknown distance unit ${shown(args.text(at + 4))}`);
  return checkedCircle({ kind: 'geo', field: args.text(at), longitude, latitude, radius, unit });
}

/** Parses `FIELDS count field...` if it starts at `at`, and returns the position after it. */
function parseFields(target: Highlighting | Summarizing, args: Args, at: number): number {
  if (keywordAt(args, at) !== 'FIELDS') return at;
  const count = integerAt(args, at + 1);
  if (!(count >= 0 && at + 1 + count < args.count)) return Number.NaN;
  if (count > 0) target.fields = [...new Set(listArgument(args, at + 1, 'FIELDS'))];
  return at + 2 + count;
}

function parseHighlight(request: SearchRequest, args: Args, first: number): number {
  const highlighting: Highlighting = { open: '<b>', close: '</b>' };
  let at = parseFields(highlighting, args, first);
  const hasTags = keywordAt(args, at) === 'TAGS';
  if (Number.isNaN(at) || (hasTags && at + 2 >= args.count))
    refuse('PARSE_ARGS', 'Bad arguments for HIGHLIGHT');
  if (hasTags) {
    highlighting.open = args.text(at + 1);
    highlighting.close = args.text(at + 2);
    at += 3;
  }
  request.highlighting = highlighting;
  return at;
}

function parseSummarize(request: SearchRequest, args: Args, first: number): number {
  const bad = () => refuse('PARSE_ARGS', 'Bad arguments for SUMMARIZE');
  const summarizing: Summarizing = { fragments: 3, words: 20, separator: '... ' };
  let at = parseFields(summarizing, args, first);
  if (Number.isNaN(at)) bad();
  for (; ; at += 2) {
    const option = keywordAt(args, at);
    const count = integerAt(args, at + 1);
    if (option === 'FRAGS') summarizing.fragments = count >= 0 ? count : bad();
    else if (option === 'LEN') summarizing.words = count >= 0 ? count : bad();
    else if (option !== 'SEPARATOR') break;
    else summarizing.separator = at + 1 < args.count ? args.text(at + 1) : bad();
  }
  request.summarizing = summarizing;
  return at;
}

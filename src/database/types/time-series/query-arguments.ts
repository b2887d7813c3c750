/** Parses TS.MGET, TS.MRANGE and TS.MREVRANGE. */
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { type Aggregator, aggregatorNamed } from './accumulator.ts';
import { findWord, refuse, refuseArity } from './command-support.ts';
import { type Matcher, parseFilter } from './label-filter.ts';
import { parseRange, type RangeQuery } from './range-arguments.ts';

/** The labels to include in the reply: all (WITHLABELS), or the named ones (SELECTED_LABELS). */
export type LabelChoice = 'all' | readonly string[];

export interface MultiGetQuery {
  readonly matchers: readonly Matcher[];
  readonly labels: LabelChoice;
  readonly includesLatest: boolean;
}

export interface MultiRangeQuery {
  readonly matchers: readonly Matcher[];
  readonly labels: LabelChoice;
  readonly range: RangeQuery;
  readonly grouping: Grouping | undefined;
}

export interface Grouping {
  readonly label: string;
  readonly reducer: Aggregator;
}

const selectedLabelsMax = 50;
/** Any of these options ends the list of label names that follows SELECTED_LABELS. */
const keywords = [
  'aggregation',
  'align',
  'count',
  'filter_by_ts',
  'filter_by_value',
  'groupby',
  'reduce',
  'withlabels',
];

export function parseMultiGet(ctx: Context): MultiGetQuery {
  const { args } = ctx;
  const filterAt = findWord(args, 'filter', 1);
  if (filterAt < 0) refuseArity(ctx);
  return {
    labels: parseLabelChoice(args, 1, filterAt),
    matchers: parseFilter(args, filterAt + 1, args.count),
    includesLatest: findWord(args, 'latest', 1, filterAt) >= 0,
  };
}

export function parseMultiRange(ctx: Context, isReverse: boolean): MultiRangeQuery {
  const { args } = ctx;
  const filterAt = findWord(args, 'filter', 3);
  const range = parseRange(ctx, { at: 1, end: filterAt < 0 ? args.count : filterAt, isReverse });
  if (filterAt < 0) refuse('missing FILTER argument');
  const labels = parseLabelChoice(args, 3, filterAt);
  const groupAt = findWord(args, 'groupby', 3);
  if (groupAt >= 0 && groupAt < filterAt) refuse('GROUPBY should always come after filter');
  const filterEnd = groupAt < 0 ? args.count : groupAt;
  if (filterEnd === filterAt + 1) refuse('missing labels for filter argument');
  const matchers = parseFilter(args, filterAt + 1, filterEnd);
  const grouping = groupAt < 0 ? undefined : parseGrouping(ctx, groupAt);
  if (grouping !== undefined && (range.aggregation?.aggregators.length ?? 0) > 1) {
    refuse('GROUPBY is not allowed when multiple aggregators are specified');
  }
  return { matchers, labels, range, grouping };
}

function parseGrouping(ctx: Context, at: number): Grouping {
  const { args } = ctx;
  if (args.count !== at + 4 || !args.is(at + 2, 'reduce')) refuseArity(ctx);
  const reducer = aggregatorNamed(args.word(at + 3));
  if (reducer === undefined || reducer === 'first' || reducer === 'last' || reducer === 'twa') {
    refuse('Invalid reducer type');
  }
  return { label: args.text(at + 1), reducer };
}

function parseLabelChoice(args: Args, from: number, end: number): LabelChoice {
  const wantsAll = findWord(args, 'withlabels', from, end) >= 0;
  const at = findWord(args, 'selected_labels', from, end);
  if (at < 0) return wantsAll ? 'all' : [];
  const names: string[] = [];
  for (let i = at + 1; i < end && !keywords.some((word) => args.is(i, word)); i++) {
    if (names.push(args.text(i)) > selectedLabelsMax) refuse('reached max size for SELECT_LABELS');
  }
  if (names.length === 0) refuse('SELECT_LABELS should have at least 1 parameter');
  if (wantsAll) refuse('cannot accept WITHLABELS and SELECT_LABELS together');
  return names;
}

/** Parses the options that TS.RANGE, TS.MRANGE and their reverse forms have in common. */
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { type Aggregator, aggregatorNamed } from './accumulator.ts';
import {
  doubleAt,
  findWord,
  integerAt,
  refuse,
  refuseArity,
  timeArgument,
  timeRangeAt,
} from './command-support.ts';
import type { TimeRange } from './series.ts';
import { type Grid, half, type Time } from './time.ts';

export interface RangeQuery extends TimeRange {
  readonly isReverse: boolean;
  readonly includesLatest: boolean;
  readonly count: number;
  readonly times: ReadonlySet<Time> | undefined;
  readonly values: { readonly min: number; readonly max: number } | undefined;
  readonly aggregation: Aggregation | undefined;
}

export interface Aggregation extends Grid {
  readonly aggregators: readonly Aggregator[];
  /** Added to the start of a bucket to give its reported timestamp. */
  readonly offset: Time;
  readonly reportsEmpty: boolean;
}

/**
 * `at` is the index of the argument with the range's start time. The options end before the
 * argument at index `end`.
 */
export interface RangeSyntax {
  readonly at: number;
  readonly end: number;
  readonly isReverse: boolean;
}

type Find = (word: string) => number;

const aggregatorsMax = 16;
/** FILTER_BY_TS uses at most this many timestamps and ignores the rest, as in Redis. */
const filterTimesMax = 128;

export function parseRange(ctx: Context, { at, end, isReverse }: RangeSyntax): RangeQuery {
  const { args } = ctx;
  const find: Find = (word) => {
    const found = findWord(args, word, at + 2, end);
    const isAggregator = word === 'count' && found > 0 && args.is(found - 1, 'aggregation');
    return isAggregator ? findWord(args, word, found + 1, end) : found;
  };
  const range = timeRangeAt(args, at);
  return {
    ...range,
    isReverse,
    includesLatest: find('latest') >= 0,
    count: parseCount(args, find('count')),
    aggregation: parseAggregation(ctx, find, at),
    values: parseValueFilter(args, find('filter_by_value')),
    times: parseTimeFilter(args, find('filter_by_ts')),
  };
}

/** Parses the aggregators and the bucket duration. `at` is the index of the word AGGREGATION. */
export function parseBuckets(
  args: Args,
  at: number,
): Pick<Aggregation, 'aggregators' | 'duration'> {
  const duration = integerAt(args, at + 2) ?? refuse("Couldn't parse AGGREGATION");
  const aggregators = args
    .word(at + 1)
    .split(',', aggregatorsMax + 1)
    .map((name) => {
      if (name === '') refuse('Empty aggregation type in list');
      return aggregatorNamed(name) ?? refuse('Unknown aggregation type');
    });
  if (aggregators.length > aggregatorsMax) refuse('Too many aggregation types');
  if (duration <= 0) refuse('bucketDuration must be greater than zero');
  return { aggregators, duration };
}

function parseCount(args: Args, at: number): number {
  if (at < 0) return Number.POSITIVE_INFINITY;
  if (at + 1 === args.count) refuse('COUNT argument is missing');
  const count = integerAt(args, at + 1) ?? refuse("Couldn't parse COUNT");
  return count > 0 ? Number(count) : refuse('Invalid COUNT value');
}

function parseAggregation(ctx: Context, find: Find, rangeAt: number): Aggregation | undefined {
  const at = find('aggregation');
  const alignAt = find('align');
  if (at < 0) {
    if (alignAt < 0) return undefined;
    if (alignAt + 1 === ctx.args.count) refuseArity(ctx);
    refuse('ALIGN parameter can only be used with AGGREGATION');
  }
  const { aggregators, duration } = parseBuckets(ctx.args, at);
  const emptyAt = find('empty');
  if (emptyAt >= 0 && emptyAt !== at + 3 && emptyAt !== at + 5) {
    refuse('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
  }
  const offsetAt = find('buckettimestamp');
  if (offsetAt >= 0 && offsetAt !== at + 3 && offsetAt !== at + 4) {
    refuse('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
  }
  return {
    aggregators,
    duration,
    reportsEmpty: emptyAt >= 0,
    offset: offsetAt < 0 ? 0 : parseOffset(ctx, offsetAt + 1, duration),
    alignment: alignAt < 0 ? 0 : parseAlignment(ctx, alignAt + 1, rangeAt),
  };
}

function parseOffset(ctx: Context, index: number, duration: Time): Time {
  const { args } = ctx;
  if (index === args.count) refuseArity(ctx);
  if (args.is(index, 'start') || args.is(index, '-')) return 0;
  if (args.is(index, 'end') || args.is(index, '+')) return duration;
  if (args.is(index, 'mid') || args.is(index, '~')) return half(duration);
  return refuse('unknown BUCKETTIMESTAMP parameter');
}

function parseAlignment(ctx: Context, index: number, rangeAt: number): Time {
  const { args } = ctx;
  if (index === args.count) refuseArity(ctx);
  if (args.is(index, 'start') || args.is(index, '-')) {
    const from = timeArgument(args, rangeAt);
    return from ?? refuse('start alignment can only be used with explicit start timestamp');
  }
  if (args.is(index, 'end') || args.is(index, '+')) {
    const to = timeArgument(args, rangeAt + 1);
    return to ?? refuse('end alignment can only be used with explicit end timestamp');
  }
  return timeArgument(args, index) ?? refuse('unknown ALIGN parameter');
}

function parseValueFilter(args: Args, at: number): RangeQuery['values'] {
  if (at < 0) return undefined;
  if (at + 2 >= args.count) refuse('FILTER_BY_VALUE one or more arguments are missing');
  return {
    min: doubleAt(args, at + 1) ?? refuse("Couldn't parse MIN"),
    max: doubleAt(args, at + 2) ?? refuse("Couldn't parse MAX"),
  };
}

function parseTimeFilter(args: Args, at: number): Set<Time> | undefined {
  if (at < 0) return undefined;
  const times = new Set<Time>();
  for (let i = 1; i <= filterTimesMax; i++) {
    const time = timeArgument(args, at + i);
    if (time === undefined) break;
    times.add(time);
  }
  return times.size > 0 ? times : refuse('FILTER_BY_TS one or more arguments are missing');
}

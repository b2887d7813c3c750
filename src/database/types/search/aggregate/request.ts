/** Parses the arguments of FT.AGGREGATE. */
import type { Args } from '../../../engine/args.ts';
import { fail } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { QueryOptions } from '../execute/options.ts';
import { integerArgument, keywordAt } from '../query/arguments.ts';
import { shown } from '../query/token-stream.ts';
import type { SearchSettings } from '../settings.ts';
import { type Step, StepParser } from './steps.ts';

export interface AggregateRequest {
  readonly text: string;
  readonly options: QueryOptions;
  readonly steps: readonly Step[];
  /** ADDSCORES: each row has its document's score in the property `__score`. */
  readonly addsScores: boolean;
  readonly withScores: boolean;
  readonly hasContent: boolean;
  /** True if the total in the reply must be exact. All rows are then read despite LIMIT. */
  readonly countsAll: boolean;
  readonly cursor: CursorRequest | undefined;
}

export interface CursorRequest {
  pageRows: number;
  idleMsMax: number;
}

/** The number of rows that SORTBY returns without MAX or LIMIT. */
const sortedRowsDefault = 10;
const pageRowsDefault = 1000;
const flagNames = ['ADDSCORES', 'NOCONTENT', 'WITHCOUNT', 'WITHOUTCOUNT', 'WITHSCORES'];

export function parseAggregate(
  args: Args,
  queryAt: number,
  settings: SearchSettings,
): AggregateRequest {
  const options = new QueryOptions(settings);
  const parser = new StepParser('aggregate');
  const flags = new Set<string>();
  let cursor: CursorRequest | undefined;
  for (let at = queryAt + 1; at < args.count;) {
    const option = keywordAt(args, at);
    let next = Math.max(parser.parse(args, at), options.parse(args, at));
    if (flagNames.includes(option)) {
      flags.add(option);
      next++;
    } else if (option === 'WITHCURSOR') [cursor, next] = parseCursor(args, at + 1, settings);
    if (['RETURN', 'HIGHLIGHT', 'SUMMARIZE'].includes(option)) {
      refuse('PARSE_ARGS', `${option} is not supported on FT.AGGREGATE`);
    }
    if (next === at) {
      refuse(
        'ARG_UNRECOGNIZED',
        `Unknown argument \`${shown(args.text(at))}\` at position ${at - queryAt} for <main>`,
      );
    }
    at = next;
  }
  const arrangements = parser.steps.filter((step) => step.kind === 'arrange');
  for (const step of arrangements) {
    if (step.keys.length > 0)
      step.limit ??= Math.min(sortedRowsDefault, settings.aggregateResultsMax);
  }
  checkLimits(parser.steps, settings);
  return {
    text: args.text(queryAt),
    options,
    steps: parser.steps,
    addsScores: flags.has('ADDSCORES'),
    withScores: flags.has('WITHSCORES'),
    hasContent: !flags.has('NOCONTENT'),
    countsAll: flags.has('WITHCOUNT') || arrangements.some(({ limit }) => limit === 0),
    cursor,
  };
}

export function checkLimits(steps: readonly Step[], { aggregateResultsMax }: SearchSettings): void {
  for (const step of steps) {
    if (step.kind !== 'arrange') continue;
    if (step.offset > aggregateResultsMax)
      refuse('LIMIT_OVER', `OFFSET exceeds maximum of ${aggregateResultsMax}`);
    if ((step.limit ?? 0) > aggregateResultsMax) {
      refuse('LIMIT_OVER', `LIMIT exceeds maximum of ${aggregateResultsMax}`);
    }
  }
}

/** Parses the options after WITHCURSOR. Returns them and the index of the next argument. */
export function parseCursor(
  args: Args,
  from: number,
  { cursorIdleMsMax }: SearchSettings,
): [CursorRequest, number] {
  const cursor = { pageRows: pageRowsDefault, idleMsMax: cursorIdleMsMax };
  for (let at = from; ; at += 2) {
    const option = keywordAt(args, at);
    if (option !== 'COUNT' && option !== 'MAXIDLE') return [cursor, at];
    const value = integerArgument(args, at + 1, option);
    if (value < 1)
      refuse('PARSE_ARGS', `Bad arguments for ${option}: Value is outside acceptable bounds`);
    if (option === 'COUNT') cursor.pageRows = value;
    else cursor.idleMsMax = Math.min(value, cursorIdleMsMax);
  }
}

export function enableProfile(request: Pick<AggregateRequest, 'cursor' | 'options'>): void {
  if (request.cursor !== undefined) fail('FT.PROFILE does not support cursor');
  request.options.isProfiled = true;
}

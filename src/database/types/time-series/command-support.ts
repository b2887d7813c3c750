/** Helpers for the time series commands: errors, key lookup and the parsing of simple arguments. */
import { parseDouble, parseInt64 } from '../../../common/base/number.ts';
import { typeOf } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { checkAccess } from '../key-access.ts';
import type { TimeRange } from './series.ts';
import type { TimeSeriesStore } from './store.ts';
import { timeSeriesTag } from './tag.ts';
import { endless, type Time, timeOf } from './time.ts';

export function errorText(message: string): string {
  return `ERR TSDB: ${message}`;
}

export function refuse(message: string): never {
  return fail(errorText(message));
}

export function refuseArity(ctx: Context): never {
  return fail(wrongArity(ctx.command.name));
}

/**
 * The fields of a `Context` that a query uses. A query cannot rely on the other fields, because in
 * a cluster the query may run after its command handler has returned.
 */
export type QueryContext = Pick<Context, 'db' | 'keyspace'>;

export function storeOf({ keyspace }: QueryContext): TimeSeriesStore {
  return keyspace.values.store(timeSeriesTag);
}

/**
 * Looks up the key in argument `index` and returns its record, the block of memory that holds the
 * key. The command fails unless the key exists and holds a time series.
 */
export function seriesToRead(ctx: Context, index: number): number {
  checkAccess(ctx, index, access.read);
  return existing(ctx, ctx.read(index));
}

export function seriesToWrite(ctx: Context, index: number): number {
  checkAccess(ctx, index, access.write);
  return existing(ctx, ctx.write(index));
}

export function existing(ctx: Context, ref: number): number {
  if (ref === 0) refuse('the key does not exist');
  if (typeOf(ctx.keyspace.arena, ref) !== timeSeriesTag) fail(`ERR ${replyErrors.wrongType}`);
  return ref;
}

/**
 * Returns the index of the first argument in [from, end) that equals `word`, or -1. Redis also
 * finds each time series option by searching the arguments, and ignores unknown arguments.
 */
export function findWord(args: Args, word: string, from: number, end = args.count): number {
  for (let i = from; i < end; i++) if (args.is(i, word)) return i;
  return -1;
}

/** Parses a signed 64-bit integer. Returns undefined if the argument is missing or invalid. */
export function integerAt(args: Args, index: number): Time | undefined {
  if (index >= args.count) return undefined;
  const safe = args.safeInteger(index);
  if (!Number.isNaN(safe)) return safe;
  const exact = parseInt64(args.bytes, args.start(index), args.end(index));
  return exact === undefined ? undefined : timeOf(exact);
}

/** Like `integerAt`, but a negative number is also invalid. */
export function timeArgument(args: Args, index: number): Time | undefined {
  const time = integerAt(args, index);
  return time === undefined || time < 0 ? undefined : time;
}

export function doubleAt(args: Args, index: number): number | undefined {
  if (index >= args.count) return undefined;
  return parseDouble(args.bytes, args.start(index), args.end(index));
}

/** Parses a time range: its start is argument `index`, and its end is the next argument. */
export function timeRangeAt(args: Args, index: number): TimeRange {
  const from = args.is(index, '-') ? 0 : timeArgument(args, index);
  const to = args.is(index + 1, '+') ? endless : timeArgument(args, index + 1);
  return { from: from ?? refuse('wrong fromTimestamp'), to: to ?? refuse('wrong toTimestamp') };
}

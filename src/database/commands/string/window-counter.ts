/**
 * INCREX atomically increments a bounded counter and sets its expiry, so that a fixed-window rate
 * limiter needs only one command.
 *
 * (1) An integer is held as a JavaScript number if that is exact. Otherwise it is held as a bigint.
 * (2) The result is propagated as SET, because older servers do not support INCREX and a replica
 *     might round a floating-point sum differently.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { addIntegers, type Integer } from '../../../common/base/integer.ts';
import {
  addLongDouble,
  compareLongDouble,
  formatLongDouble,
  type LongDouble,
  longDoubleMax,
  minusLongDouble,
  parseLongDouble,
  zeroLongDouble,
} from '../../../common/base/long-double.ts';
import {
  hiOf,
  hiOfBigint,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
} from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { expires, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { optionFlags, readExpiry, setExpiry } from './string-options.ts';

const { ex, exAt, persist, px, pxAt } = optionFlags;
const byInteger = 1 << 16;
const byFloat = 1 << 17;
const lower = 1 << 18;
const upper = 1 << 19;
const saturates = 1 << 20;
/** ENX: set the expiry only if the key has none. */
const onlyNew = 1 << 21;
const anyTime = ex | px | exAt | pxAt;
const anyExpiry = anyTime | persist;

const options = [
  { word: 'byint', flag: byInteger, excludes: byInteger | byFloat },
  { word: 'byfloat', flag: byFloat, excludes: byInteger | byFloat },
  { word: 'lbound', flag: lower, excludes: lower },
  { word: 'ubound', flag: upper, excludes: upper },
  { word: 'saturate', flag: saturates, excludes: saturates },
  { word: 'enx', flag: onlyNew, excludes: onlyNew | persist },
  { word: 'persist', flag: persist, excludes: anyExpiry | onlyNew },
  { word: 'ex', flag: ex, excludes: anyExpiry },
  { word: 'px', flag: px, excludes: anyExpiry },
  { word: 'exat', flag: exAt, excludes: anyExpiry },
  { word: 'pxat', flag: pxAt, excludes: anyExpiry },
] as const;
const withValue = byInteger | byFloat | lower | upper | anyTime;

const crossedBounds = "ERR LBOUND can't be greater than UBOUND";
const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;
const lowest = minusLongDouble(longDoubleMax);
const element = new Element();

/** The parsed options. Fields ending in `At` are argument indexes, or 0 for an absent option. */
interface Options {
  flags: number;
  integerStep: Integer;
  floatStep: LongDouble;
  lowerAt: number;
  upperAt: number;
  timeAt: number;
}

/**
 * INCREX key [BYINT increment | BYFLOAT increment] [LBOUND bound] [UBOUND bound] [SATURATE]
 * [EX s | PX ms | EXAT s | PXAT ms | PERSIST] [ENX]
 */
export function increx(ctx: Context): void {
  const asked = readOptions(ctx.args);
  if ((asked.flags & byFloat) !== 0) countFloat(ctx, asked);
  else countInteger(ctx, asked);
}

function readOptions(args: Args): Options {
  const asked = {
    flags: 0,
    integerStep: 1 as Integer,
    floatStep: zeroLongDouble,
    lowerAt: 0,
    upperAt: 0,
    timeAt: 0,
  };
  for (let i = 2; i < args.count; i++) {
    const { excludes, flag } =
      options.find(({ word }) => args.is(i, word)) ?? fail(replyErrors.syntax);
    const takesValue = (flag & withValue) !== 0;
    const isComplete = !takesValue || i + 1 < args.count;
    if ((asked.flags & excludes) !== 0 || !isComplete) fail(replyErrors.syntax);
    asked.flags |= flag;
    if (takesValue) readValue(args, ++i, flag, asked);
  }
  return asked;
}

function readValue(args: Args, index: number, flag: number, asked: Options): void {
  if (flag === byInteger) asked.integerStep = integerAt(args, index, 'Increment');
  else if (flag === byFloat) {
    asked.floatStep = floatAt(args, index, 'Increment');
    if (asked.floatStep.infinite) fail('ERR BYFLOAT increment cannot be Infinity');
  } else if (flag === lower) asked.lowerAt = index;
  else if (flag === upper) asked.upperAt = index;
  else asked.timeAt = index;
}

function integerAt(args: Args, index: number, what: string): Integer {
  const value = args.safeInteger(index);
  if (!Number.isNaN(value)) return value;
  return args.int64(index, `ERR ${what} is not an integer or out of range`);
}

function floatAt(args: Args, index: number, what: string): LongDouble {
  const value = parseLongDouble(args.bytes, args.start(index), args.end(index));
  return value ?? fail(`ERR ${what} is not a valid float`);
}

/**
 * Returns the expiry time, or 0 if none was given. The expiry is parsed after the other options, so
 * that errors in those options take precedence.
 */
function expiryAt(ctx: Context, { flags, timeAt }: Options): Integer {
  if ((flags & onlyNew) !== 0 && timeAt === 0) fail('ERR ENX flag requires an expiration');
  return timeAt === 0 ? 0 : readExpiry(ctx, timeAt, flags);
}

function countInteger(ctx: Context, asked: Options): void {
  const { args, db, keyspace, reply } = ctx;
  const { lowerAt, upperAt } = asked;
  const least = lowerAt === 0 ? int64Min : integerAt(args, lowerAt, 'LBOUND');
  const most = upperAt === 0 ? int64Max : integerAt(args, upperAt, 'UBOUND');
  if (least > most) fail(crossedBounds);
  const expiryMs = expiryAt(ctx, asked);
  const ref = ctx.writeType(1, types.string);
  if (ref !== 0) keyspace.records.readString(ref, element);
  const value = ref === 0 ? 0 : integerOf(element);
  let sum = addIntegers(value, asked.integerStep);
  const isOutside = sum < least || sum > most;
  const isRefused = isOutside && (asked.flags & saturates) === 0;
  if (isRefused) sum = value;
  else if (isOutside) sum = sum < least ? least : most;
  const change = addIntegers(sum, -value);
  if (change < int64Min || change > int64Max) fail('ERR applied increment would overflow');
  reply.array(2);
  for (const number of [sum, change]) {
    if (typeof number === 'number') reply.integer(number);
    else reply.bigint(number);
  }
  if (isRefused || isOver(ctx, ref, asked, expiryMs)) return;
  const lo = typeof sum === 'number' ? loOf(sum) : loOfBigint(sum);
  const hi = typeof sum === 'number' ? hiOf(sum) : hiOfBigint(sum);
  const stored =
    ref === 0
      ? db.addInteger(args.bytes, args.start(1), args.end(1), lo, hi)
      : db.setInteger(ref, lo, hi);
  finish(ctx, stored, asked, { event: 'incrby', expiryMs, text: String(sum) });
}

function integerOf({ bytes, end, start }: Element): Integer {
  const value = parseSafeInteger(bytes, start, end);
  if (!Number.isNaN(value)) return value;
  return parseInt64(bytes, start, end) ?? fail(replyErrors.notInteger);
}

function countFloat(ctx: Context, asked: Options): void {
  const { args, db, keyspace, reply } = ctx;
  const { floatStep, lowerAt, upperAt } = asked;
  const least = lowerAt === 0 ? lowest : floatAt(args, lowerAt, 'LBOUND');
  const most = upperAt === 0 ? longDoubleMax : floatAt(args, upperAt, 'UBOUND');
  if (compareLongDouble(least, most) > 0) fail(crossedBounds);
  const expiryMs = expiryAt(ctx, asked);
  const ref = ctx.writeType(1, types.string);
  if (ref !== 0) keyspace.records.readString(ref, element);
  const { bytes, end, start } = element;
  const own = ref === 0 ? zeroLongDouble : parseLongDouble(bytes, start, end);
  const value = own ?? fail(replyErrors.notFloat);
  if (value.infinite) fail('ERR value cannot be Infinity');
  // A sum that overflows becomes infinite, with the sign of the increment.
  let sum = addLongDouble(value, floatStep) ?? { ...floatStep, infinite: true };
  const isBelow = compareLongDouble(sum, least) < 0;
  const isOutside = isBelow || sum.infinite || compareLongDouble(sum, most) > 0;
  const isRefused = isOutside && (asked.flags & saturates) === 0;
  if (isRefused) sum = value;
  else if (isOutside) sum = isBelow || (sum.infinite && sum.negative) ? least : most;
  const change =
    addLongDouble(sum, minusLongDouble(value)) ?? fail('ERR applied increment would be Infinity');
  const text = formatLongDouble(sum);
  reply.array(2);
  reply.bigNumber(text, true);
  reply.bigNumber(formatLongDouble(change), true);
  if (isRefused || isOver(ctx, ref, asked, expiryMs)) return;
  // Store the sum as a string even if it is an integer, as INCRBYFLOAT does.
  const target =
    ref === 0 ? db.addString(args.bytes, args.start(1), args.end(1), args.bytes, 0, 0) : ref;
  const stored = db.setText(target, latin1Bytes(text), 0, text.length);
  finish(ctx, stored, asked, { event: 'incrbyfloat', expiryMs, text });
}

/**
 * Returns true if the command should set an expiry. With ENX, it does so only if the key has no
 * expiry yet.
 */
function takesTime({ keyspace }: Context, ref: number, { flags, timeAt }: Options): boolean {
  if (timeAt === 0) return false;
  return (flags & onlyNew) === 0 || ref === 0 || !expires(keyspace.arena, ref);
}

/**
 * Returns true if the expiry to be set is already in the past and this server deletes such keys
 * immediately (`deletesPast`). In that case, also deletes the key if it exists.
 */
function isOver(ctx: Context, ref: number, asked: Options, expiryMs: Integer): boolean {
  const { keyspace } = ctx;
  if (!takesTime(ctx, ref, asked) || expiryMs > ctx.nowMs || !keyspace.deletesPast) return false;
  keyspace.expiredKeys++;
  if (ref !== 0) {
    const { lazyExpire } = keyspace.settings;
    keyspace.remove(ctx.db, ref, lazyExpire);
    ctx.changed(1, eventClasses.generic, 'del');
    if (ctx.isFed) ctx.propagateAs(lazyExpire ? 'UNLINK' : 'DEL', ctx.args.slice(1));
  }
  return true;
}

interface Counted {
  readonly event: 'incrby' | 'incrbyfloat';
  readonly expiryMs: Integer;
  readonly text: string;
}

/** Updates the key's expiry after the sum is stored, then signals and propagates the change. */
function finish(
  ctx: Context,
  ref: number,
  asked: Options,
  { event, expiryMs, text }: Counted,
): void {
  const setsTime = takesTime(ctx, ref, asked);
  const endsTime = (asked.flags & persist) !== 0;
  const hadTime = expires(ctx.keyspace.arena, ref);
  if (setsTime) setExpiry(ctx, ref, expiryMs);
  else if (endsTime && hadTime) ctx.db.clearExpiry(ref);
  ctx.changed(1, eventClasses.string, event);
  if (setsTime) ctx.notify(1, eventClasses.generic, 'expire');
  else if (endsTime && hadTime) ctx.notify(1, eventClasses.generic, 'persist');
  if (!ctx.isFed) return;
  const expiry = setsTime ? ['PXAT', String(expiryMs)] : endsTime ? [] : ['KEEPTTL'];
  ctx.propagateAs('SET', ctx.args.slice(1), text, ...expiry);
}

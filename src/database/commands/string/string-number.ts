/**
 * INCR and related commands. Integers are stored in binary, so an increment updates eight bytes in
 * place. Only sums beyond 2^53 use BigInt.
 */
import { latin1Bytes, writeLatin1 } from '../../../common/base/bytes.ts';
import {
  addLongDouble,
  formatLongDouble,
  longDoubleTextMax,
  parseLongDouble,
} from '../../../common/base/long-double.ts';
import { hiOf, hiOfBigint, loOf, loOfBigint, parseInt64 } from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;

const element = new Element();
const sumBytes = new Uint8Array(longDoubleTextMax);

/** INCR key */
export function incr(ctx: Context): void {
  count(ctx, 1);
}

/** DECR key */
export function decr(ctx: Context): void {
  count(ctx, -1);
}

/** INCRBY key increment */
export function incrby(ctx: Context): void {
  const increment = ctx.args.safeInteger(2);
  if (Number.isNaN(increment)) countExactly(ctx, ctx.args.int64(2));
  else count(ctx, increment);
}

/** DECRBY key decrement */
export function decrby(ctx: Context): void {
  const decrement = ctx.args.safeInteger(2);
  if (!Number.isNaN(decrement)) {
    count(ctx, -decrement);
    return;
  }
  const exact = ctx.args.int64(2);
  if (exact === int64Min) fail('ERR decrement would overflow');
  countExactly(ctx, -exact);
}

/** Adds `increment`, which must be a safe integer, to the value of the key at argument 1. */
function count(ctx: Context, increment: number): void {
  const ref = ctx.writeType(1, types.string);
  const { arena, records } = ctx.keyspace;
  if (ref === 0 || encodingOf(arena, ref) === encodings.int) {
    const value = ref === 0 ? 0 : records.integer(ref);
    const sum = value + increment;
    if (Number.isSafeInteger(value) && Number.isSafeInteger(sum)) {
      store(ctx, ref, loOf(sum), hiOf(sum));
      ctx.reply.integer(sum);
      return;
    }
  }
  addExactly(ctx, ref, BigInt(increment));
}

function countExactly(ctx: Context, increment: bigint): void {
  addExactly(ctx, ctx.writeType(1, types.string), increment);
}

function addExactly(ctx: Context, ref: number, increment: bigint): void {
  ctx.keyspace.records.readString(ref, element);
  const { bytes, start, end } = element;
  const value = ref === 0 ? 0n : parseInt64(bytes, start, end);
  const sum = (value ?? fail(replyErrors.notInteger)) + increment;
  if (sum < int64Min || sum > int64Max) fail(replyErrors.overflow);
  store(ctx, ref, loOfBigint(sum), hiOfBigint(sum));
  ctx.reply.bigint(sum);
}

/**
 * Stores an int64, given as two 32-bit halves, in the key at argument 1. Creates the key if `ref`
 * is 0.
 */
function store(ctx: Context, ref: number, lo: number, hi: number): void {
  const { args, db } = ctx;
  if (ref === 0) db.addInteger(args.bytes, args.start(1), args.end(1), lo, hi);
  else db.setInteger(ref, lo, hi);
  ctx.changed(1, eventClasses.string, 'incrby');
}

/** INCRBYFLOAT key increment */
export function incrbyfloat(ctx: Context): void {
  const { args, db, keyspace } = ctx;
  const ref = ctx.writeType(1, types.string);
  keyspace.records.readString(ref, element);
  const value = ref === 0 ? zero : parseLongDouble(element.bytes, element.start, element.end);
  const increment = parseLongDouble(args.bytes, args.start(2), args.end(2));
  const sum = addLongDouble(
    value ?? fail(replyErrors.notFloat),
    increment ?? fail(replyErrors.notFloat),
  );
  const text = formatLongDouble(sum ?? fail(replyErrors.nanOrInfinity));
  // Store the sum as a string even if it is an integer, because OBJECT ENCODING shows the
  // difference.
  const { bytes } = args;
  const target = ref === 0 ? db.addString(bytes, args.start(1), args.end(1), bytes, 0, 0) : ref;
  db.setText(target, sumBytes, 0, writeLatin1(text, sumBytes, 0));
  ctx.changed(1, eventClasses.string, 'incrbyfloat');
  ctx.reply.bulkText(text);
  // Propagate the sum instead of the increment, because a replica may round differently.
  if (ctx.isFed) ctx.propagateAs('SET', args.slice(1), text, 'KEEPTTL');
}

const zero = parseLongDouble(latin1Bytes('0'), 0, 1);

/**
 * ZPOPMIN, ZPOPMAX, ZMPOP and their blocking variants.
 *
 * All are propagated as ZPOPMIN or ZPOPMAX on the key that was popped from.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { encodingOf, encodings, typeOf, types } from '../../../storage/values/value.ts';
import type { Zsets } from '../../../storage/values/zset/zset.ts';
import { memberScore } from '../../../storage/values/zset/zset-member.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { RequestBatch } from '../../engine/request-batch.ts';
import { timeoutArgument } from '../timeout-argument.ts';
import { deleteIfEmpty } from './sorted-set-changes.ts';

/** The reply format: one flat array, or a nested array for each member-score pair. */
type Shape = 'flat' | 'nested';

/** ZPOPMIN key [count] */
export function zpopmin(ctx: Context): void {
  popOne(ctx, false);
}

/** ZPOPMAX key [count] */
export function zpopmax(ctx: Context): void {
  popOne(ctx, true);
}

function popOne(ctx: Context, isMax: boolean): void {
  const { args, keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  if (args.count > 3) fail(replyErrors.syntax);
  const hasCount = args.count === 3;
  const count = hasCount ? countArgument(ctx, 2, 0, replyErrors.notPositive) : 1;
  const ref = ctx.writeType(1, types.zset);
  const members = ref === 0 ? 0 : Math.min(count, zsets.length(ref));
  const isNested = hasCount && reply.resp === 3;
  reply.array(isNested ? members : 2 * members);
  if (members > 0) pop(ctx, 1, ref, isMax, members, isNested ? 'nested' : 'flat');
}

/** ZMPOP numkeys key [key ...] <MIN | MAX> [COUNT count] */
export function zmpop(ctx: Context): void {
  const { keyspace, reply } = ctx;
  readMany(ctx, 1);
  const key = firstFound(ctx, 2, many.keys);
  if (key < 0) {
    reply.nullArray();
    return;
  }
  const ref = ctx.writeType(key, types.zset);
  popMany(ctx, key, ref, Math.min(many.count, keyspace.values.zsets.length(ref)));
}

/** BZPOPMIN key [key ...] timeout */
export function bzpopmin(ctx: Context): void {
  popOrWait(ctx, false);
}

/** BZPOPMAX key [key ...] timeout */
export function bzpopmax(ctx: Context): void {
  popOrWait(ctx, true);
}

function popOrWait(ctx: Context, isMax: boolean): void {
  const { args, reply } = ctx;
  const timeoutMs = timeoutArgument(ctx, args.count - 1);
  const key = firstFound(ctx, 1, args.count - 2);
  if (key < 0) {
    wait(ctx, 1, args.count - 2, timeoutMs);
    return;
  }
  const ref = ctx.writeType(key, types.zset);
  reply.array(3);
  reply.bulk(args.bytes, args.start(key), args.end(key));
  pop(ctx, key, ref, isMax, 1, 'flat');
  if (ctx.isFed) ctx.propagateAs(isMax ? 'ZPOPMAX' : 'ZPOPMIN', args.copy(key));
}

/** BZMPOP timeout numkeys key [key ...] <MIN | MAX> [COUNT count] */
export function bzmpop(ctx: Context): void {
  readMany(ctx, 2);
  const timeoutMs = timeoutArgument(ctx, 1);
  const key = firstFound(ctx, 3, many.keys);
  if (key < 0) {
    wait(ctx, 3, many.keys, timeoutMs);
    return;
  }
  const ref = ctx.writeType(key, types.zset);
  popMany(ctx, key, ref, Math.min(many.count, ctx.keyspace.values.zsets.length(ref)));
}

function wait(ctx: Context, firstKey: number, keys: number, timeoutMs: number): void {
  const lastKey = firstKey + keys - 1;
  ctx.block({ type: types.zset, firstKey, lastKey, timeoutMs, denied: 'nullArray' });
}

/** The parsed arguments of ZMPOP and BZMPOP. */
const many = { keys: 0, isMax: false, count: 1 };

/** Parses `numkeys` at argument `at` and the options after the keys. */
function readMany(ctx: Context, at: number): void {
  const { args } = ctx;
  const keys = countArgument(ctx, at, 1, 'ERR numkeys should be greater than 0');
  const where = at + keys + 1;
  if (where >= args.count) fail(replyErrors.syntax);
  many.keys = keys;
  many.isMax = args.is(where, 'max');
  if (!many.isMax && !args.is(where, 'min')) fail(replyErrors.syntax);
  many.count = 1;
  if (args.count === where + 1) return;
  if (args.count === where + 2 || !args.is(where + 1, 'count')) fail(replyErrors.syntax);
  many.count = countArgument(ctx, where + 2, 1, 'ERR count should be greater than 0');
  if (args.count > where + 3) fail(replyErrors.syntax);
}

/** Parses an integer argument. Throws `error` if it is not an integer or is less than `min`. */
function countArgument({ args }: Context, index: number, min: number, error: string): number {
  const value = args.integer(index, error);
  return value < min ? fail(error) : value;
}

/**
 * Checks the key arguments at the indexes [from, from + keys). Returns the argument index of the
 * first key that exists, or -1.
 */
function firstFound(ctx: Context, from: number, keys: number): number {
  for (let i = from; i < from + keys; i++) if (ctx.writeType(i, types.zset) !== 0) return i;
  return -1;
}

/** Pops members and writes the reply for ZMPOP and BZMPOP. That reply includes the key name. */
function popMany(ctx: Context, key: number, ref: number, members: number): void {
  const { args, reply } = ctx;
  const { isMax } = many;
  reply.array(2);
  reply.bulk(args.bytes, args.start(key), args.end(key));
  reply.array(members);
  pop(ctx, key, ref, isMax, members, 'nested');
  if (ctx.isFed) ctx.propagateAs(isMax ? 'ZPOPMAX' : 'ZPOPMIN', args.copy(key), members);
}

/** Runs consecutive pipelined `ZPOPMIN key` requests for the same key as one batch. */
export function zpopminBatch(ctx: Context, _: RequestBatch, __: number, count: number): number {
  return popBatch(ctx, count, false);
}

/** Runs consecutive pipelined `ZPOPMAX key` requests for the same key as one batch. */
export function zpopmaxBatch(ctx: Context, _: RequestBatch, __: number, count: number): number {
  return popBatch(ctx, count, true);
}

/**
 * Runs up to `count` pipelined pops at once and returns how many it ran. It never pops the only
 * remaining member, because that would delete the key.
 */
function popBatch(ctx: Context, count: number, isMax: boolean): number {
  const { arena, values } = ctx.keyspace;
  const ref = ctx.args.count === 2 ? ctx.write(1) : 0;
  if (ref === 0 || typeOf(arena, ref) !== types.zset) return 0;
  const members = Math.min(count, values.zsets.length(ref) - 1);
  if (members === 0) return 0;
  let taken = replyOutermost(ctx, ref, isMax, members, 'nested');
  // The client is over its output limit. Without batching, only the first pop would have run.
  if (ctx.reply.isOverflown) taken = 1;
  takeOutermost(ctx, ref, isMax, taken);
  popped(ctx, 1, isMax, taken);
  return taken;
}

/**
 * Removes `members` members and writes them to the reply. Starts at the highest score if `isMax` is
 * true, and at the lowest score otherwise.
 */
function pop(
  ctx: Context,
  key: number,
  ref: number,
  isMax: boolean,
  members: number,
  shape: Shape,
): void {
  for (let left = members; left > 0;) {
    const found = replyOutermost(ctx, ref, isMax, left, shape);
    takeOutermost(ctx, ref, isMax, found);
    left -= found;
  }
  popped(ctx, key, isMax, members);
  deleteIfEmpty(ctx, key, ref);
}

function popped(ctx: Context, key: number, isMax: boolean, members: number): void {
  ctx.changed(key, eventClasses.zset, isMax ? 'zpopmax' : 'zpopmin');
  ctx.dirty(members - 1);
}

/**
 * Writes up to `members` of the highest or lowest members to the reply. Returns how many it wrote.
 */
function replyOutermost(
  { keyspace, reply }: Context,
  ref: number,
  isMax: boolean,
  members: number,
  shape: Shape,
): number {
  const { arena } = keyspace;
  const { zsets } = keyspace.values;
  if (encodingOf(arena, ref) === encodings.listpack) {
    replySmall(reply, zsets, ref, isMax, members, shape);
    return members;
  }
  const { ends } = zsets;
  const found = ends.find(ref, isMax, members);
  for (let i = 0; i < found; i++) {
    const record = ends.records[i];
    const start = arena.base(record) + keyAt(arena, record);
    if (shape === 'nested') reply.array(2);
    reply.bulk(arena.bytes(record), start, start + keyLength(arena, record));
    reply.double(memberScore(arena, record));
  }
  return found;
}

function replySmall(
  reply: ReplyWriter,
  zsets: Zsets,
  ref: number,
  isMax: boolean,
  members: number,
  shape: Shape,
): void {
  const { cursor } = zsets;
  const { member } = cursor;
  cursor.seek(ref, isMax ? zsets.length(ref) - 1 : 0);
  for (let left = members; left > 0;) {
    if (shape === 'nested') reply.array(2);
    reply.bulk(member.bytes, member.start, member.end);
    reply.double(cursor.score());
    if (--left === 0) break;
    if (isMax) cursor.previous();
    else cursor.next();
  }
}

/** Removes the members that `replyOutermost` just wrote. */
function takeOutermost({ keyspace }: Context, ref: number, isMax: boolean, taken: number): void {
  const { zsets } = keyspace.values;
  if (encodingOf(keyspace.arena, ref) !== encodings.listpack) zsets.ends.take(ref, isMax, taken);
  else zsets.removeRange(ref, isMax ? zsets.length(ref) - taken : 0, taken);
}

/**
 * List commands that push, read or modify elements. Pops are in list-pop.ts, moves in list-move.ts
 * and blocking commands in list-blocking.ts.
 *
 * A client that receives keyspace events on its command connection can see whether a command's
 * reply or its event comes first. Each command therefore sends the two in the same order as Redis.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { ListpackSearch } from '../../../storage/structures/listpack-search.ts';
import { listLength } from '../../../storage/values/list.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { RequestBatch } from '../../engine/request-batch.ts';
import { blmove, blmovem, blmpop, blpop, brpop, brpoplpush } from './list-blocking.ts';
import { addList, lengthened, shortened, touched } from './list-changes.ts';
import { lmove, lmovem, rpoplpush } from './list-move.ts';
import { lmpop, lpop, lpopBatch, rpop, rpopBatch } from './list-pop.ts';
import { lpos } from './list-position.ts';
import { readRange } from './list-range.ts';
import { listRows } from './rows.ts';

const element = new Element();
const search = new ListpackSearch();

/** LPUSH key element [element ...] */
function lpush(ctx: Context): void {
  push(ctx, true, false);
}

/** RPUSH key element [element ...] */
function rpush(ctx: Context): void {
  push(ctx, false, false);
}

/** LPUSHX key element [element ...] */
function lpushx(ctx: Context): void {
  push(ctx, true, true);
}

/** RPUSHX key element [element ...] */
function rpushx(ctx: Context): void {
  push(ctx, false, true);
}

function push(ctx: Context, isHead: boolean, needsList: boolean): void {
  const { args, keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  const { bytes, count } = args;
  let ref = ctx.writeType(1, types.list);
  if (ref === 0 && needsList) {
    reply.integer(0);
    return;
  }
  const isNew = ref === 0;
  if (ref === 0) ref = addList(ctx, 1);
  let total = 0;
  for (let i = 2; i < count; i++) total += args.length(i);
  lists.grow(ref, total, count - 2);
  if (isNew && !isHead && count > 3) lists.reserve(ref, bytes, args.bounds, 2, count);
  if (isHead)
    for (let i = 2; i < count; i++) lists.pushHead(ref, bytes, args.start(i), args.end(i));
  else for (let i = 2; i < count; i++) lists.pushTail(ref, bytes, args.start(i), args.end(i));
  reply.integer(listLength(keyspace.arena, ref));
  ctx.changed(1, eventClasses.list, isHead ? 'lpush' : 'rpush');
  ctx.dirty(count - 3);
  lengthened(ctx, 1);
}

/** Runs consecutive pipelined `LPUSH key element` requests for the same key as one operation. */
function lpushBatch(ctx: Context, batch: RequestBatch, first: number, count: number): number {
  return pushBatch(ctx, batch, first, count, true);
}

/** Runs consecutive pipelined `RPUSH key element` requests for the same key as one operation. */
function rpushBatch(ctx: Context, batch: RequestBatch, first: number, count: number): number {
  return pushBatch(ctx, batch, first, count, false);
}

function pushBatch(
  ctx: Context,
  batch: RequestBatch,
  first: number,
  count: number,
  isHead: boolean,
): number {
  const { keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const { lists } = values;
  const { bytes } = batch;
  const ref = ctx.args.count === 3 ? ctx.write(1) : 0;
  if (ref === 0 || typeOf(arena, ref) !== types.list) return 0;
  let length = listLength(arena, ref);
  for (let i = first; i < first + count; i++) {
    const start = batch.bounds[i][4];
    const end = batch.bounds[i][5];
    lists.grow(ref, end - start, 1);
    if (isHead) lists.pushHead(ref, bytes, start, end);
    else lists.pushTail(ref, bytes, start, end);
    reply.integer(++length);
  }
  ctx.changed(1, eventClasses.list, isHead ? 'lpush' : 'rpush');
  ctx.dirty(count - 1);
  lengthened(ctx, 1);
  return count;
}

/** LLEN key */
function llen(ctx: Context): void {
  const ref = ctx.readType(1, types.list);
  ctx.reply.integer(ref === 0 ? 0 : listLength(ctx.keyspace.arena, ref));
}

/** LINDEX key index */
function lindex(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const ref = ctx.readType(1, types.list);
  if (ref !== 0 && keyspace.values.lists.readAt(ref, args.integer(2), element)) {
    reply.bulk(element.bytes, element.start, element.end);
  } else {
    reply.nullBulk();
  }
}

/** LSET key index element */
function lset(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  const ref = ctx.writeType(1, types.list);
  if (ref === 0) fail(replyErrors.noSuchKey);
  const index = indexArgument(ctx, 2);
  lists.grow(ref, args.length(3), 1);
  if (!lists.replaceAt(ref, index, args.bytes, args.start(3), args.end(3))) {
    fail(replyErrors.indexOutOfRange);
  }
  reply.ok();
  ctx.changed(1, eventClasses.list, 'lset');
  lists.shrink(ref);
}

/**
 * Parses LSET's index. Older servers used only its low 32 bits, and propagated the command if that
 * succeeded, so a primary's stream or an AOF is still read that way.
 */
function indexArgument({ args, session }: Context, index: number): number {
  const value = args.integer(index);
  if (value !== (value | 0) && !session.repeats) fail(replyErrors.indexOutOfRange);
  if (Number.isSafeInteger(value)) return value | 0;
  return Number(BigInt.asIntN(32, args.int64(index)));
}

/** LINSERT key <BEFORE | AFTER> pivot element */
function linsert(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  const { bytes } = args;
  const isAfter = args.is(2, 'after');
  if (!isAfter && !args.is(2, 'before')) fail(replyErrors.syntax);
  const ref = ctx.writeType(1, types.list);
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  lists.grow(ref, args.length(4), 1);
  search.begin(bytes, args.start(3), args.end(3));
  lists.walk(ref, 0, true);
  if (!lists.find(search, Number.POSITIVE_INFINITY)) {
    reply.integer(-1);
    return;
  }
  lists.insert(bytes, args.start(4), args.end(4), isAfter);
  ctx.changed(1, eventClasses.list, 'linsert');
  lengthened(ctx, 1);
  reply.integer(listLength(keyspace.arena, ref));
}

/** LREM key count element */
function lrem(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  const wanted = args.integer(2);
  const ref = ctx.writeType(1, types.list);
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  const isForward = wanted >= 0;
  const most = wanted === 0 ? Number.POSITIVE_INFINITY : Math.abs(wanted);
  search.begin(args.bytes, args.start(3), args.end(3));
  const count = lists.removeMatches(ref, search, most, isForward);
  if (count > 0) {
    touched(ctx, 1);
    ctx.notify(1, eventClasses.list, 'lrem');
    shortened(ctx, 1, ref);
    ctx.dirty(count);
  }
  reply.integer(count);
}

/** LRANGE key start stop */
function lrange(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const start = args.integer(2);
  const stop = args.integer(3);
  const ref = ctx.readType(1, types.list);
  const length = ref === 0 ? 0 : listLength(keyspace.arena, ref);
  const first = Math.max(start < 0 ? length + start : start, 0);
  const last = Math.min(stop < 0 ? length + stop : stop, length - 1);
  if (first > last) reply.array(0);
  else readRange(ctx, ref, first, last - first + 1);
}

/** LTRIM key start stop */
function ltrim(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  const start = args.integer(2);
  const stop = args.integer(3);
  const ref = ctx.writeType(1, types.list);
  if (ref === 0) {
    reply.ok();
    return;
  }
  const length = listLength(keyspace.arena, ref);
  const first = Math.max(start < 0 ? length + start : start, 0);
  const last = Math.min(stop < 0 ? length + stop : stop, length - 1);
  const isEmptied = first > last;
  const before = isEmptied ? length : first;
  const behind = isEmptied ? 0 : length - 1 - last;
  lists.removeRange(ref, 0, before);
  lists.removeRange(ref, -behind, behind);
  ctx.notify(1, eventClasses.list, 'ltrim');
  shortened(ctx, 1, ref);
  touched(ctx, 1);
  ctx.dirty(before + behind);
  reply.ok();
}

export const listCommands: readonly CommandDefinition[] = family(
  listRows,
  {
    blmove,
    blmovem,
    blmpop,
    blpop,
    brpop,
    brpoplpush,
    lindex,
    linsert,
    llen,
    lmove,
    lmovem,
    lmpop,
    lpop,
    lpos,
    lpush,
    lpushx,
    lrange,
    lrem,
    lset,
    ltrim,
    rpop,
    rpoplpush,
    rpush,
    rpushx,
  },
  { lpop: lpopBatch, lpush: lpushBatch, rpop: rpopBatch, rpush: rpushBatch },
);

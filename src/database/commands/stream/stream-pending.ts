/** XPENDING: entries that a group has delivered but that have not been acknowledged. */

import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import {
  groupWords,
  isKeeper,
  isReleased,
  pendingCount,
} from '../../../storage/values/stream/stream-groups.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { countArgument, interval, readIntervalEnd, readIntervalStart } from './stream-arguments.ts';
import { findConsumer, groupArgument, replyDeliveries } from './stream-consumer.ts';
import { replyId } from './stream-reply.ts';

const id = new Id();
const name = new Element();

/** XPENDING key group [[IDLE min-idle-time] start end count [consumer]] */
export function xpending(ctx: Context): void {
  const { args } = ctx;
  if (args.count === 3) {
    summarize(ctx, groupArgument(ctx));
    return;
  }
  if (args.count < 6 || args.count > 9) fail(replyErrors.syntax);
  const hasIdle = args.is(3, 'idle');
  const idleMs = hasIdle ? args.integer(4) : 0;
  if (hasIdle && args.count < 8) fail(replyErrors.syntax);
  const startAt = hasIdle ? 5 : 3;
  const count = countArgument(args, startAt + 2);
  readIntervalStart(args, startAt);
  readIntervalEnd(args, startAt + 1);
  const group = groupArgument(ctx);
  const isOfOne = startAt + 3 < args.count;
  const consumer = isOfOne ? findConsumer(ctx, group, startAt + 3) : 0;
  if (isOfOne && consumer === 0) ctx.reply.array(0);
  else list(ctx, group, consumer, { count, idleMs });
}

interface ListOptions {
  readonly count: number;
  readonly idleMs: number;
}

/**
 * Lists the pending entries of `consumer` within `interval`. If `consumer` is 0, lists those of the
 * whole group.
 */
function list(
  { keyspace, nowMs, reply }: Context,
  group: number,
  consumer: number,
  { count, idleMs }: ListOptions,
): void {
  const { arena } = keyspace;
  const { groups } = keyspace.values.streams;
  const cursor = new IdCursor(arena);
  const tree = arena.i32(consumer === 0 ? group : consumer, groupWords.pending);
  const mark = reply.deferArray();
  let replied = 0;
  for (let isMore = cursor.seek(tree, interval.start); isMore; isMore = cursor.next()) {
    if (replied === count || cursor.readId(id).compare(interval.end) > 0) break;
    const owner = groups.findPending(group, id);
    const isFree = isReleased(arena, owner, groups.deliveredMs);
    const passedMs = nowMs - groups.deliveredMs;
    if (!isFree && idleMs !== 0 && passedMs < idleMs) continue;
    reply.array(4);
    replyId(reply, id);
    readName(arena, owner, name);
    reply.bulk(name.bytes, name.start, name.end);
    reply.integer(isFree ? -1 : Math.max(0, passedMs));
    replyDeliveries(reply, groups.deliveries);
    replied++;
  }
  reply.closeArray(mark, replied);
}

/** Replies with the pending count, the lowest and highest IDs, and the count per consumer. */
function summarize({ keyspace, reply }: Context, group: number): void {
  const { arena } = keyspace;
  const pending = pendingCount(arena, group);
  reply.array(4);
  reply.integer(pending);
  if (pending === 0) {
    reply.nullBulk();
    reply.nullBulk();
    reply.nullArray();
    return;
  }
  const cursor = new IdCursor(arena);
  const tree = arena.i32(group, groupWords.pending);
  cursor.first(tree);
  replyId(reply, cursor.readId(id));
  cursor.last(tree);
  replyId(reply, cursor.readId(id));
  const consumers = arena.i32(group, groupWords.consumers);
  const mark = reply.deferArray();
  let replied = 0;
  for (let i = 0; i < blockCount(arena, consumers); i++) {
    const consumer = blockIn(arena, consumers, i);
    const own = pendingCount(arena, consumer);
    if (own === 0 || isKeeper(arena, consumer)) continue;
    reply.array(2);
    readName(arena, consumer, name);
    reply.bulk(name.bytes, name.start, name.end);
    reply.bulkInteger(own);
    replied++;
  }
  reply.closeArray(mark, replied);
}

/**
 * XCLAIM and XAUTOCLAIM transfer pending entries to another consumer, typically after the consumer
 * that owns them has failed. A pending entry that has been deleted from the stream is not
 * transferred, but is removed from the pending list.
 */

import { Id } from '../../../storage/structures/id.ts';
import { IdList } from '../../../storage/structures/id-list.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import {
  consumerWords,
  groupWords,
  isKeeper,
  releasedMax,
} from '../../../storage/values/stream/stream-groups.ts';
import { parseStreamId, streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt, setIdAt } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, typeOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { idArgument, interval, readIntervalStart } from './stream-arguments.ts';
import {
  createConsumer,
  findConsumer,
  groupIn,
  noGroup,
  propagateClaim,
  propagateGroupId,
  shown,
} from './stream-consumer.ts';
import { replyEntry, replyId } from './stream-reply.ts';

/** XAUTOCLAIM scans at most COUNT times this many pending entries. */
const attemptsPerClaim = 10;
const claimsDefault = 100;
/** The maximum COUNT. The total size of this many IDs, at 16 bytes each, still fits in an int64. */
const claimsMax = Math.floor(2 ** 63 / 16) - 1;

/** The parameters of the current claim. Every command reuses this object. */
const claim = {
  key: 1,
  groupAt: 2,
  ref: 0,
  group: 0,
  consumer: 0,
  idleMs: 0,
  /** JUSTID: reply with IDs only, and do not increment the delivery count. */
  isBare: false,
  deliveredMs: 0,
  /** The value of RETRYCOUNT. If negative, the delivery count is incremented instead of set. */
  deliveries: -1,
  /** FORCE: also claim entries that are not pending. */
  isForced: false,
};

const id = new Id();
const other = new Id();

/** Starts a claim for the consumer at argument 3, creating the consumer if needed. */
function begin(ctx: Context, ref: number, group: number): void {
  const { args, keyspace, nowMs, session } = ctx;
  const { groups } = keyspace.values.streams;
  claim.ref = ref;
  claim.group = group;
  if (session.repeats && args.length(3) === 0 && claim.deliveredMs < releasedMax) {
    // A primary or the AOF represents an entry released by XNACK as an XCLAIM with an empty
    // consumer name. In place of a delivery time, that XCLAIM carries the entry's position in the
    // queue of released entries. A hidden consumer, the keeper, owns such entries.
    claim.consumer = groups.keeper(group);
    return;
  }
  claim.consumer = findConsumer(ctx, group, 3) || createConsumer(ctx, group, 3, 1);
  groups.setTime(claim.consumer, consumerWords.seen, nowMs);
}

/**
 * XCLAIM key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds]
 * [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]
 */
export function xclaim(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena } = keyspace;
  const ref = ctx.readType(1, types.stream);
  const group = groupIn(ctx, ref, 2) || noGroup(ctx, '');
  claim.idleMs = Math.max(0, args.integer(4, 'ERR Invalid min-idle-time argument for XCLAIM'));
  let idsEnd = 5;
  while (idsEnd < args.count && isId(ctx, idsEnd)) idsEnd++;
  readClaimOptions(ctx, idsEnd);
  let movesLastId = other.compare(idAt(arena, group, groupWords.lastId, id)) > 0;
  if (movesLastId) setIdAt(arena, group, groupWords.lastId, other);
  begin(ctx, ref, group);
  const mark = reply.deferArray();
  let replied = 0;
  for (let i = 5; i < idsEnd; i++) {
    const outcome = claimOne(ctx, idArgument(args, i, id));
    if (outcome === 'claimed') {
      replyClaimed(ctx, id);
      replied++;
      movesLastId = false;
    }
  }
  if (movesLastId) {
    propagateGroupId(ctx, claim);
    ctx.dirty(1);
  }
  reply.closeArray(mark, replied);
  ctx.propagateNothing();
}

function isId({ args }: Context, index: number): boolean {
  const parsed = parseStreamId(args.bytes, args.start(index), args.end(index), 0, id);
  return parsed === 'whole';
}

/** Parses the XCLAIM options into `claim`, and LASTID into `other`. */
function readClaimOptions({ args, nowMs, session }: Context, from: number): void {
  Object.assign(claim, { isBare: false, isForced: false, deliveries: -1 });
  other.set(0, 0, 0, 0);
  let deliveredMs = -1;
  const number = (index: number, option: string): number =>
    args.integer(index, `ERR Invalid ${option} option argument for XCLAIM`);
  for (let i = from; i < args.count; i++) {
    const hasMore = i + 1 < args.count;
    if (args.is(i, 'force')) claim.isForced = true;
    else if (args.is(i, 'justid')) claim.isBare = true;
    else if (hasMore && args.is(i, 'idle')) deliveredMs = nowMs - number(++i, 'IDLE');
    else if (hasMore && args.is(i, 'time')) deliveredMs = number(++i, 'TIME');
    else if (hasMore && args.is(i, 'retrycount')) claim.deliveries = number(++i, 'RETRYCOUNT');
    else if (hasMore && args.is(i, 'lastid')) idArgument(args, ++i, other);
    else fail(`ERR Unrecognized XCLAIM option '${shown(args, i)}'`);
  }
  // A time in the future means that a clock is wrong, so use the current time. A propagated time
  // is kept, because this server's clock may be behind the primary's.
  const isFuture = deliveredMs > nowMs && !session.repeats;
  claim.deliveredMs = deliveredMs < 0 || isFuture ? nowMs : deliveredMs;
}

/** Claims one entry. Returns `gone` if it was pending but has been deleted from the stream. */
function claimOne(ctx: Context, entryId: Id): 'claimed' | 'gone' | 'left' {
  const { keyspace, nowMs } = ctx;
  const { streams } = keyspace.values;
  const { groups } = streams;
  const { consumer, group } = claim;
  const owner = groups.findPending(group, entryId);
  if (!streams.has(claim.ref, entryId)) {
    if (owner === 0) return 'left';
    if (!isKeeper(keyspace.arena, owner)) {
      propagateClaim(ctx, claim, owner, entryId, groups.deliveredMs, groups.deliveries);
    } else if (ctx.isFed) {
      // An XCLAIM would create the hidden consumer as a visible one on Redis.
      ctx.propagateAs('XACK', ctx.args.slice(1), ctx.args.slice(2), streamIdText(entryId));
    }
    groups.acknowledge(group, entryId);
    ctx.dirty(1);
    return 'gone';
  }
  if (owner === 0 && !claim.isForced) return 'left';
  if (owner !== 0 && claim.idleMs > 0 && nowMs - groups.deliveredMs < claim.idleMs) return 'left';
  const had = owner === 0 ? 1 : groups.deliveries;
  const counted = claim.isBare ? had : had + 1;
  const deliveries = claim.deliveries >= 0 ? claim.deliveries : counted;
  groups.assign(group, consumer, entryId, claim.deliveredMs, deliveries);
  groups.setTime(consumer, consumerWords.active, nowMs);
  propagateClaim(ctx, claim, consumer, entryId, claim.deliveredMs, deliveries);
  ctx.dirty(1);
  return 'claimed';
}

function replyClaimed({ keyspace, reply }: Context, entryId: Id): void {
  if (claim.isBare) {
    replyId(reply, entryId);
    return;
  }
  const { cursor } = keyspace.values.streams;
  cursor.begin(rootOf(keyspace.arena, claim.ref), entryId, entryId, true);
  if (cursor.next()) replyEntry(reply, cursor);
}

/** XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID] */
export function xautoclaim(ctx: Context): void {
  const { args, keyspace, nowMs } = ctx;
  const ref = ctx.read(1);
  const idleMs = args.integer(4, 'ERR Invalid min-idle-time argument for XAUTOCLAIM');
  readIntervalStart(args, 5);
  let count = claimsDefault;
  let isBare = false;
  for (let i = 6; i < args.count; i++) {
    if (i + 1 < args.count && args.is(i, 'count')) {
      count = args.integerIn(++i, 1, claimsMax, 'ERR COUNT must be > 0');
    } else if (args.is(i, 'justid')) isBare = true;
    else fail(replyErrors.syntax);
  }
  if (ref !== 0 && typeOf(keyspace.arena, ref) !== types.stream) fail(replyErrors.wrongType);
  Object.assign(claim, { idleMs: Math.max(0, idleMs), isBare, isForced: false, deliveries: -1 });
  claim.deliveredMs = nowMs;
  begin(ctx, ref, groupIn(ctx, ref, 2) || noGroup(ctx, ''));
  claimMany(ctx, count);
  ctx.propagateNothing();
}

/**
 * Claims up to `count` entries. Replies with the next cursor, the claimed entries, and the IDs of
 * pending entries that were found to be deleted.
 */
function claimMany(ctx: Context, count: number): void {
  const { keyspace, reply } = ctx;
  const { arena } = keyspace;
  const tree = arena.i32(claim.group, groupWords.pending);
  const cursor = new IdCursor(arena);
  const claimed = new IdList();
  const gone = new IdList();
  let isMore = cursor.seek(tree, interval.start);
  for (let looks = count * attemptsPerClaim; isMore && looks > 0; looks--) {
    if (claimed.length + gone.length === count) break;
    const outcome = claimOne(ctx, cursor.readId(id));
    if (outcome === 'claimed') claimed.push(id);
    if (outcome === 'gone') {
      gone.push(id);
      isMore = cursor.seek(tree, id);
    } else {
      isMore = cursor.next();
    }
  }
  reply.array(3);
  replyId(reply, isMore ? cursor.readId(id) : id.set(0, 0, 0, 0));
  reply.array(claimed.length);
  for (const entryId of claimed) replyClaimed(ctx, entryId);
  reply.array(gone.length);
  for (const entryId of gone) replyId(reply, entryId);
}

/**
 * Delivers entries to a consumer for XREADGROUP. The consumer gets either new entries, which are
 * added to its pending list, or the entries that are already in that list. With CLAIM, idle pending
 * entries of any consumer are delivered before the new entries. Each entry in the reply then
 * includes its idle time and previous delivery count.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdList } from '../../../storage/structures/id-list.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { greatestId, streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { readOrdered } from '../../../storage/values/stream/stream-deliveries.ts';
import { consumerWords, groupWords } from '../../../storage/values/stream/stream-groups.ts';
import { hasDeletedFrom, readsUpTo } from '../../../storage/values/stream/stream-reads.ts';
import {
  idAt,
  incrementAt,
  int64At,
  setIdAt,
  setInt64At,
} from '../../../storage/values/stream/stream-words.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { propagateClaim, propagateGroupId, replyDeliveries } from './stream-consumer.ts';
import { type EntryLimit, hasRoom, replyEntry, replyId } from './stream-reply.ts';

/** The parameters of the current delivery. Every command reuses this object. */
export const delivery = {
  /** Indexes of the key and group arguments. */
  key: 0,
  groupAt: 0,
  group: 0,
  consumer: 0,
  /** Redeliver the consumer's pending entries. */
  isHistory: false,
  /** NOACK: entries do not become pending. */
  isFinal: false,
  /** The entries that CLAIM takes over; undefined without CLAIM. */
  claimed: undefined as IdList | undefined,
  /** True if the stream has entries that the group has not read. */
  hasNew: false,
};

const lastId = new Id();
const firstId = new Id();
const pendingId = new Id();
/** CLAIM adds two elements to each entry: the idle time and the delivery count. */
const claimFacts = 2;

/**
 * The minimum time between checks for idle entries while a client is blocked with CLAIM. Polling is
 * necessary, because nothing signals that an entry has become pending.
 */
const checkIntervalMs = 100;

/** The entries that can be claimed now, and when to check again. */
export interface Claimable {
  readonly ids: IdList;
  /** Unix milliseconds. */
  readonly nextMs: number;
}

/** Finds up to `count` entries (0 for all) that have been idle for `idleMs`, oldest first. */
export function findClaimable(
  { keyspace, nowMs }: Context,
  ref: number,
  group: number,
  { count, idleMs }: { readonly count: number; readonly idleMs: number },
): Claimable {
  const { arena } = keyspace;
  const { streams } = keyspace.values;
  const ids = new IdList();
  const order = new IdCursor(arena);
  let isMore = order.first(streams.groups.orderOf(group));
  for (; isMore; isMore = order.next()) {
    const id = readOrdered(order, new Id());
    // Deleted entries stay pending until they are acknowledged.
    if (!streams.has(ref, id)) continue;
    const deliveredMs = order.readId(pendingId).first;
    if (nowMs - deliveredMs < idleMs) return { ids, nextMs: deliveredMs + idleMs };
    ids.push(id);
    if (ids.length === count) break;
  }
  return { ids, nextMs: nowMs + Math.max(idleMs, checkIntervalMs) };
}

/** Replies with the entries from `start` onward, and returns their number. */
export function deliver(ctx: Context, ref: number, start: Id, limit: EntryLimit): number {
  return (delivery.isHistory ? repeatPending : deliverNew)(ctx, ref, start, limit);
}

function deliverNew(ctx: Context, ref: number, start: Id, limit: EntryLimit): number {
  const { keyspace, nowMs, reply } = ctx;
  const { arena } = keyspace;
  const { cursor, groups } = keyspace.values.streams;
  const { consumer, group, isFinal } = delivery;
  const root = rootOf(arena, ref);
  const mark = reply.deferArray();
  const claims = delivery.claimed !== undefined;
  let replied = 0;
  let hasMoved = false;
  for (const id of delivery.claimed ?? []) {
    if (hasRoom(reply, limit, replied) && takeOver(ctx, root, id)) replied++;
  }
  cursor.begin(root, start, greatestId, true);
  while (delivery.hasNew && hasRoom(reply, limit, replied) && cursor.next()) {
    const { id } = cursor;
    if (id.compare(idAt(arena, group, groupWords.lastId, lastId)) > 0) {
      countRead(ctx, root, id);
      setIdAt(arena, group, groupWords.lastId, id);
      hasMoved = true;
    }
    replyEntry(reply, cursor, claims ? claimFacts : 0);
    if (claims) replyClaimFacts(reply, 0, 0);
    replied++;
    if (isFinal) continue;
    groups.assign(group, consumer, id, nowMs, 1);
    groups.setTime(consumer, consumerWords.active, nowMs);
    propagateClaim(ctx, delivery, consumer, id, nowMs, 1);
  }
  if (hasMoved) propagateGroupId(ctx, delivery);
  reply.closeArray(mark, replied);
  return replied;
}

/** Claims a pending entry and writes it to the reply. Returns false if it was deleted. */
function takeOver(ctx: Context, root: number, id: Id): boolean {
  const { keyspace, nowMs, reply } = ctx;
  const { cursor, groups } = keyspace.values.streams;
  const { consumer, group } = delivery;
  cursor.begin(root, id, id, true);
  if (!cursor.next()) return false;
  replyEntry(reply, cursor, claimFacts);
  groups.findPending(group, id);
  const { deliveries } = groups;
  replyClaimFacts(reply, nowMs - (groups.isFoundReleased ? 0 : groups.deliveredMs), deliveries);
  groups.assign(group, consumer, id, nowMs, deliveries + 1);
  groups.setTime(consumer, consumerWords.active, nowMs);
  propagateClaim(ctx, delivery, consumer, id, nowMs, deliveries + 1);
  return true;
}

function replyClaimFacts(reply: ReplyWriter, idleMs: number, deliveries: number): void {
  reply.integer(idleMs);
  replyDeliveries(reply, deliveries);
}

/** Updates the group's `entries-read` counter for the entry with this ID. */
function countRead({ keyspace }: Context, root: number, id: Id): void {
  const { arena } = keyspace;
  const { group } = delivery;
  const word = groupWords.entriesRead;
  const isKnown = (arena.i32(group, word) & arena.i32(group, word + 1)) !== -1;
  // Entries that were trimmed or deleted before the group reached them count as read.
  idAt(arena, group, groupWords.lastId, lastId);
  const isTrimmed = lastId.compare(idAt(arena, root, streamWords.firstId, firstId)) < 0;
  if (isKnown && !isTrimmed && !hasDeletedFrom(arena, root, lastId)) {
    incrementAt(arena, group, word);
  } else if (int64At(arena, root, streamWords.entriesAdded) !== 0n) {
    setInt64At(arena, group, word, readsUpTo(arena, root, id));
  }
}

/** Redelivers pending entries. Deleted entries are returned without fields. */
function repeatPending(ctx: Context, ref: number, start: Id, limit: EntryLimit): number {
  const { keyspace, nowMs, reply } = ctx;
  const { arena } = keyspace;
  const { cursor, groups } = keyspace.values.streams;
  const { consumer, group } = delivery;
  const pending = new IdCursor(arena);
  const root = rootOf(arena, ref);
  const mark = reply.deferArray();
  let replied = 0;
  let isMore = pending.seek(arena.i32(consumer, consumerWords.pending), start);
  for (; isMore && hasRoom(reply, limit, replied); isMore = pending.next()) {
    pending.readId(pendingId);
    cursor.begin(root, pendingId, pendingId, true);
    if (cursor.next()) {
      replyEntry(reply, cursor);
      groups.deliverAgain(group, pendingId, nowMs);
      groups.findPending(group, pendingId);
      propagateClaim(ctx, delivery, consumer, pendingId, nowMs, groups.deliveries);
    } else {
      reply.array(2);
      replyId(reply, pendingId);
      reply.nullArray();
    }
    replied++;
  }
  reply.closeArray(mark, replied);
  return replied;
}

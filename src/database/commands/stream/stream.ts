/**
 * Stream commands that add, trim, delete and read entries. An empty stream is not deleted, because
 * it must remember its last ID.
 *
 * XADD is propagated with the generated ID. Approximate trimming (`~`) is propagated as exact
 * trimming to the length or ID that it actually reached.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Id } from '../../../storage/structures/id.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { encodings, rootOf, typeOf, types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import type { RequestBatch } from '../../engine/request-batch.ts';
import { streamRows } from './rows.ts';
import {
  AddOptions,
  countArgument,
  idArgument,
  interval,
  readIntervalEnd,
  readIntervalStart,
} from './stream-arguments.ts';
import { xautoclaim, xclaim } from './stream-claim.ts';
import { groupHandlers, xack } from './stream-groups.ts';
import { infoHandlers } from './stream-info.ts';
import { xpending } from './stream-pending.ts';
import { isKnown, messageOf, remember, xcfgset, xidmprecord } from './stream-production.ts';
import { xread, xreadgroup } from './stream-read.ts';
import { trimWith, xackdel, xdelex } from './stream-references.ts';
import { xnack } from './stream-release.ts';
import { EntriesReply, replyId } from './stream-reply.ts';

/** The maximum size of one entry. */
const entryBytesMax = 2 ** 30;

const star = 0x2a;

const options = new AddOptions();
const lastId = new Id();
const newId = new Id();

// Writing.

/**
 * XADD key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [IDMPAUTO producer | IDMP producer message]
 * [<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> field value ...
 */
function xadd(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { streams } = keyspace.values;
  options.parse(ctx, true);
  const first = options.idAt + 1;
  const count = args.count - first;
  if (count < 2 || (count & 1) === 1) fail(wrongArity('xadd'));
  if (options.chooses === 'nothing' && options.id.isZero) {
    fail('ERR The ID specified in XADD must be greater than 0-0');
  }
  let ref = ctx.writeType(1, types.stream);
  if (ref === 0 && !options.createsKey) {
    reply.nullBulk();
    return;
  }
  const { messageAt, producerAt } = options;
  const message = producerAt === 0 ? undefined : messageOf(args, producerAt, messageAt, first);
  if (message !== undefined && options.chooses === 'id') {
    // A Redis primary replaces `*` with the generated ID when it propagates an idempotent XADD,
    // unless the message was a duplicate. A replicated XADD that still has `*` is therefore a
    // duplicate. Skip it, even if this server no longer remembers the original message.
    if ((ref !== 0 && isKnown(ctx, ref, message, newId)) || ctx.session.repeats) {
      replyId(reply, newId);
      return;
    }
  }
  if (ref === 0) lastId.set(0, 0, 0, 0);
  else streams.lastId(ref, lastId);
  chooseId(ctx);
  if (args.end(args.count - 1) - args.start(first) > entryBytesMax) checkBytes(ctx, first);
  const isNew = ref === 0;
  if (ref === 0) ref = createStream(ctx, 1);
  streams.append(ref, newId, args.bytes, args.bounds, first, count >> 1);
  replyId(reply, newId);
  ctx.changed(1, eventClasses.stream, 'xadd');
  const { references, trim } = options;
  const isSelective = references !== undefined && references !== 'keepref';
  if (isSelective && ctx.isFed) {
    RequestBuilder.of('XADD', args.slice(1), streamIdText(newId))
      .addRange(args, first)
      .propagate(ctx);
  }
  if (trim.by !== 'none') {
    const trimmed = isSelective ? trimWith(ctx, ref, trim, references) : streams.trim(ref, trim);
    if (trimmed > 0) ctx.notify(1, eventClasses.stream, 'xtrim');
  }
  if (!isSelective && ctx.isFed) propagate(ctx, ref, true);
  if (message !== undefined) remember(ctx, ref, message, newId);
  if (!isNew) ctx.gained(1);
}

/** Runs consecutive pipelined `XADD key * field value ...` requests for one key as a batch. */
function xaddBatch(ctx: Context, batch: RequestBatch, first: number, count: number): number {
  const { args, keyspace, reply } = ctx;
  const { streams } = keyspace.values;
  // Do not batch if commands are propagated, because each must be rewritten with its generated ID.
  if (ctx.isFed || args.count < 5 || (args.count & 1) === 0) return 0;
  const ref = ctx.write(1);
  if (ref === 0 || typeOf(keyspace.arena, ref) !== types.stream) return 0;
  const { bytes } = batch;
  const pairs = (args.count - 3) >> 1;
  streams.lastId(ref, lastId);
  newId.setFirst(ctx.nowMs);
  let added = 0;
  for (; added < count; added++) {
    const bounds = batch.bounds[first + added];
    const isPlain = bounds[5] - bounds[4] === 1 && bytes[bounds[4]] === star;
    if (!isPlain || bounds[2 * args.count - 1] - bounds[6] > entryBytesMax) break;
    if (newId.compare(lastId) <= 0 && !newId.copy(lastId).increment()) break;
    streams.append(ref, newId, bytes, bounds, 3, pairs);
    replyId(reply, newId);
    lastId.copy(newId);
  }
  if (added === 0) return 0;
  ctx.changed(1, eventClasses.stream, 'xadd');
  ctx.dirty(added - 1);
  ctx.gained(1);
  return added;
}

/** Creates a stream for the key at argument `index` and returns a reference to it. */
export function createStream({ args, db, keyspace }: Context, index: number): number {
  return db.addCollection(
    args.bytes,
    args.start(index),
    args.end(index),
    types.stream,
    encodings.stream,
    keyspace.values.streams.create(),
  );
}

/** Sets `newId` to the ID of the new entry, which must be greater than `lastId`. */
function chooseId({ nowMs }: Context): void {
  if (lastId.isMax) {
    fail('ERR The stream has exhausted the last possible ID, unable to add more items');
  }
  if (options.chooses === 'id') {
    newId.setFirst(nowMs);
    if (newId.compare(lastId) <= 0) newId.copy(lastId).increment();
    return;
  }
  newId.copy(options.id);
  const isSameTime = newId.high === lastId.high && newId.highLow === lastId.highLow;
  if (options.chooses === 'sequence' && isSameTime) {
    const isLast = (lastId.low & lastId.lowLow) === -1;
    newId.copy(lastId);
    if (!isLast) newId.increment();
  }
  if (newId.compare(lastId) <= 0) {
    fail('ERR The ID specified in XADD is equal or smaller than the target stream top item');
  }
}

function checkBytes({ args }: Context, first: number): void {
  let bytes = 0;
  for (let i = first; i < args.count; i++) bytes += args.length(i);
  if (bytes > entryBytesMax) fail('ERR Elements are too large to be stored');
}

/**
 * Propagates XADD or XTRIM, with `*` replaced by the generated ID and approximate trimming replaced
 * by the equivalent exact trimming. Omits the options that older Redis versions do not support.
 */
function propagate(ctx: Context, ref: number, isAdd: boolean): void {
  const { args, keyspace } = ctx;
  const { streams } = keyspace.values;
  const { boundAt, idAt, messageAt, producerAt, referencesAt, trim } = options;
  const isRewritten = trim.by !== 'none' && trim.isRough;
  const hasNewOptions = producerAt > 0 || referencesAt > 0;
  if (!isRewritten && !hasNewOptions && (!isAdd || options.chooses === 'nothing')) return;
  let bound = '';
  if (isRewritten && trim.by === 'length') bound = String(streams.length(ref));
  else if (isRewritten) {
    bound = streamIdText(streams.edge(ref, true, lastId, true) ? lastId : lastId.setMax());
  }
  const isNewOption = (i: number): boolean =>
    (referencesAt > 0 && i === referencesAt) ||
    (producerAt > 0 && i >= producerAt - 1 && i <= Math.max(producerAt, messageAt));
  const request = RequestBuilder.of();
  for (let i = 0; i < args.count; i++) {
    if (isAdd && i === idAt) request.add(streamIdText(newId));
    else if (isRewritten && i === boundAt - 1) request.add('=');
    else if (isRewritten && i === boundAt) request.add(bound);
    else if (!isNewOption(i)) request.addArgument(args, i);
  }
  request.propagate(ctx);
}

/** XTRIM key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED] */
function xtrim(ctx: Context): void {
  const { keyspace, reply } = ctx;
  options.parse(ctx, false);
  const ref = ctx.writeType(1, types.stream);
  const { references, trim } = options;
  const isSelective = references !== undefined && references !== 'keepref';
  let trimmed = 0;
  if (ref !== 0 && isSelective) trimmed = trimWith(ctx, ref, trim, references);
  else if (ref !== 0) trimmed = keyspace.values.streams.trim(ref, trim);
  if (trimmed > 0) {
    ctx.changed(1, eventClasses.stream, 'xtrim');
    ctx.dirty(trimmed - 1);
    if (ctx.isFed && !isSelective) propagate(ctx, ref, false);
  }
  reply.integer(trimmed);
}

/** XDEL key id [id ...] */
function xdel(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const ref = ctx.writeType(1, types.stream);
  let deleted = 0;
  if (ref !== 0) {
    for (let i = 2; i < args.count; i++) idArgument(args, i, newId);
    for (let i = 2; i < args.count; i++) {
      if (keyspace.values.streams.delete(ref, idArgument(args, i, newId))) deleted++;
    }
  }
  if (deleted > 0) {
    ctx.changed(1, eventClasses.stream, 'xdel');
    ctx.dirty(deleted - 1);
  }
  reply.integer(deleted);
}

/** XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id] */
function xsetid(ctx: Context): void {
  const { args, keyspace, reply, session } = ctx;
  const { streams } = keyspace.values;
  const id = idArgument(args, 2, new Id());
  const deletedId = new Id();
  let entriesAdded = -1n;
  for (let i = 3; i < args.count; i += 2) {
    const hasMore = i + 1 < args.count;
    if (hasMore && args.is(i, 'entriesadded')) {
      entriesAdded = args.int64(i + 1);
      if (entriesAdded < 0n) fail('ERR entries_added must be positive');
    } else if (hasMore && args.is(i, 'maxdeletedid')) {
      if (id.compare(idArgument(args, i + 1, deletedId)) < 0) {
        fail('ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id');
      }
    } else {
      fail(replyErrors.syntax);
    }
  }
  const ref = ctx.writeType(1, types.stream);
  if (ref === 0) fail(replyErrors.noSuchKey);
  // Redis 7.0 allows an ID below `max-deleted-entry-id`, so accept one from a primary or the AOF.
  if (!session.repeats && id.compare(streams.greatestDeleted(ref, lastId)) < 0) {
    fail('ERR The ID specified in XSETID is smaller than current max_deleted_entry_id');
  }
  if (streams.edge(ref, false, lastId)) {
    if (id.compare(lastId) < 0) {
      fail('ERR The ID specified in XSETID is smaller than the target stream top item');
    }
    if (entriesAdded >= 0n && streams.length(ref) > entriesAdded) {
      fail('ERR The entries_added specified in XSETID is smaller than the target stream length');
    }
  }
  streams.setLastId(ref, id, entriesAdded, deletedId);
  reply.ok();
  ctx.dirty(1);
  ctx.notify(1, eventClasses.stream, 'xsetid');
}

// Reading.

/** XLEN key */
function xlen(ctx: Context): void {
  const ref = ctx.readType(1, types.stream);
  ctx.reply.integer(ref === 0 ? 0 : ctx.keyspace.values.streams.length(ref));
}

/** XRANGE key start end [COUNT count] */
function xrange(ctx: Context): void {
  range(ctx, true);
}

/** XREVRANGE key end start [COUNT count] */
function xrevrange(ctx: Context): void {
  range(ctx, false);
}

function range(ctx: Context, isForward: boolean): void {
  const { args, keyspace, reply } = ctx;
  readIntervalStart(args, isForward ? 2 : 3);
  readIntervalEnd(args, isForward ? 3 : 2);
  let count = -1;
  for (let i = 4; i < args.count; i += 2) {
    if (i + 1 === args.count || !args.is(i, 'count')) fail(replyErrors.syntax);
    count = countArgument(args, i + 1);
  }
  const ref = ctx.readType(1, types.stream);
  if (ref === 0) {
    reply.array(0);
    return;
  }
  if (count === 0) {
    reply.nullArray();
    return;
  }
  const { reads } = ctx.engine;
  const cursor = reads.cursors.stream;
  cursor.begin(rootOf(keyspace.arena, ref), interval.start, interval.end, isForward);
  const entries = new EntriesReply(reply, cursor, { count: Math.max(count, 0), replyLength: 0 });
  if (entries.step(reply, reads.stepElements)) return;
  reads.continue([ref], (output) => entries.step(output, reads.stepElements));
}

const handlers = {
  xack,
  xackdel,
  xadd,
  xautoclaim,
  xcfgset,
  xclaim,
  xdel,
  xdelex,
  xgroup: groupHandlers,
  xidmprecord,
  xinfo: infoHandlers,
  xlen,
  xnack,
  xpending,
  xrange,
  xread,
  xreadgroup,
  xrevrange,
  xsetid,
  xtrim,
};

export const streamCommands = family(streamRows, handlers, { xadd: xaddBatch });

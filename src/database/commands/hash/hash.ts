/**
 * Hash commands. A missing key is treated as an empty hash, and the key is deleted when its last
 * field is removed. A command creates a hash only after all checks that could make it fail.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { headerBytes } from '../../../storage/structures/listpack.ts';
import type { HashCursor } from '../../../storage/values/hash-cursor.ts';
import { isListpack } from '../../../storage/values/timed-root.ts';
import { encodingOf, encodings, rootOf, types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { type LongReads, stepBytes } from '../../engine/scheduling/long-reads.ts';
import { liveFields } from '../element-arguments.ts';
import { notifyFields } from '../element-events.ts';
import { timeCommands } from '../element-times.ts';
import { beginScanReply, scanCursor, scanElements, scanOptions } from '../generic/scan.ts';
import { replyElement } from '../reply-element.ts';
import { replyEntries, replyFilled } from '../reply-elements.ts';
import { hashKind, hashToFill, replyValue, setPairs } from './hash-fields.ts';
import { himportHandlers } from './hash-import.ts';
import { hincrby, hincrbyfloat } from './hash-number.ts';
import { hrandfield } from './hash-random.ts';
import { hgetdel, hgetex, hsetex } from './hash-timed-values.ts';
import { hashRows } from './rows.ts';

// Writing.

/** HSET key field value [field value ...] */
function hset(ctx: Context): void {
  ctx.reply.integer(setPairs(ctx));
}

/** HMSET key field value [field value ...] */
function hmset(ctx: Context): void {
  setPairs(ctx);
  ctx.reply.ok();
}

/** HSETNX key field value */
function hsetnx(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { hashes } = keyspace.values;
  const { bytes } = args;
  const had = liveFields(ctx, ctx.writeType(1, types.hash), 2, 3);
  if (had !== 0 && hashes.has(had, bytes, args.start(2), args.end(2))) {
    reply.integer(0);
    return;
  }
  const ref = hashToFill(ctx, had, 2);
  hashes.set(ref, bytes, args.start(2), args.end(2), bytes, args.start(3), args.end(3));
  ctx.changed(1, eventClasses.hash, 'hset');
  notifyFields(ctx, 'hset', [2]);
  reply.integer(1);
}

/** HDEL key field [field ...] */
function hdel(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const { hashes } = keyspace.values;
  const ref = ctx.writeType(1, types.hash);
  const notified: number[] = [];
  let deleted = 0;
  let left = ref === 0 ? 0 : hashes.count(ref);
  hashes.beginBatch(ref, args.count - 2);
  for (let i = 2; i < args.count && left > 0; i++) {
    if (!hashes.delete(ref, args.bytes, args.start(i), args.end(i))) continue;
    deleted++;
    left--;
    if (ctx.engine.notifiesFieldEvents) notified.push(i);
  }
  hashes.endBatch(ref);
  if (deleted > 0) {
    if (left === 0) db.delete(ref);
    else db.fieldsChanged(ref);
    ctx.changed(1, eventClasses.hash, 'hdel');
    notifyFields(ctx, 'hdel', notified);
    if (left === 0) ctx.notify(1, eventClasses.generic, 'del');
    ctx.dirty(deleted - 1);
  }
  reply.integer(deleted);
}

// Reading.

/** HGET key field */
function hget(ctx: Context): void {
  replyValue(ctx, liveFields(ctx, ctx.readType(1, types.hash), 2, 3), 2);
}

/** HMGET key field [field ...] */
function hmget(ctx: Context): void {
  const { args, reply } = ctx;
  const ref = liveFields(ctx, ctx.readType(1, types.hash), 2, args.count);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) replyValue(ctx, ref, i);
}

/** HEXISTS key field */
function hexists(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const ref = liveFields(ctx, ctx.readType(1, types.hash), 2, 3);
  const { hashes } = keyspace.values;
  const isThere = ref !== 0 && hashes.has(ref, args.bytes, args.start(2), args.end(2));
  reply.integer(isThere ? 1 : 0);
}

/** HSTRLEN key field */
function hstrlen(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const ref = liveFields(ctx, ctx.readType(1, types.hash), 2, 3);
  const { hashes } = keyspace.values;
  const isThere = ref !== 0 && hashes.get(ref, args.bytes, args.start(2), args.end(2));
  reply.integer(isThere ? hashes.value.length : 0);
}

/** HLEN key */
function hlen(ctx: Context): void {
  const ref = ctx.readType(1, types.hash);
  ctx.reply.integer(ref === 0 ? 0 : ctx.keyspace.values.hashes.count(ref));
}

/** HGETALL key */
function hgetall(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const ref = ctx.readType(1, types.hash);
  if (ref === 0) {
    reply.map(0);
    return;
  }
  const { arena } = keyspace;
  const { hashes } = keyspace.values;
  const fields = hashes.visible(ref);
  reply.map(fields);
  if (encodingOf(arena, ref) === encodings.listpack) {
    replyEntries(reply, arena, rootOf(arena, ref), headerBytes, 2 * fields);
    return;
  }
  if (encodingOf(arena, ref) === encodings.form) {
    replyFilled(reply, arena, rootOf(arena, ref), fields);
    return;
  }
  replyParts(ctx, ref, 'both');
}

type Part = 'fields' | 'values' | 'both';

function replyParts({ engine, keyspace, reply }: Context, ref: number, part: Part): void {
  const { reads } = engine;
  const cursor = reads.cursors.hash;
  cursor.begin(ref);
  // The names of a small hash may be shared with other keys, which the read does not hold.
  if (isListpack(keyspace.arena, ref)) while (!writeParts(reply, cursor, part, reads.stepElements));
  else if (!writeParts(reply, cursor, part, reads.stepElements)) continueParts(reads, ref, part);
}

function continueParts(reads: LongReads, ref: number, part: Part): void {
  const cursor = reads.cursors.hash;
  reads.continue([ref], (reply) => writeParts(reply, cursor, part, reads.stepElements));
}

/** Returns true at the end of the hash. */
function writeParts(reply: ReplyWriter, cursor: HashCursor, part: Part, most: number): boolean {
  const { field, value } = cursor;
  const lengthMax = reply.length + stepBytes;
  for (let left = most; left > 0 && reply.length < lengthMax; left--) {
    if (!cursor.next()) return true;
    if (part !== 'values') reply.bulk(field.bytes, field.start, field.end);
    if (part !== 'fields') reply.bulk(value.bytes, value.start, value.end);
  }
  return false;
}

/** HKEYS key */
function hkeys(ctx: Context): void {
  replyHalf(ctx, 'fields');
}

/** HVALS key */
function hvals(ctx: Context): void {
  replyHalf(ctx, 'values');
}

/** Replies with all fields or all values. */
function replyHalf(ctx: Context, part: Part): void {
  const { keyspace, reply } = ctx;
  const ref = ctx.readType(1, types.hash);
  if (ref === 0) {
    reply.array(0);
    return;
  }
  reply.array(keyspace.values.hashes.visible(ref));
  replyParts(ctx, ref, part);
}

/** HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES] */
function hscan(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const cursor = scanCursor(ctx, 2);
  const ref = ctx.readType(1, types.hash);
  if (ref === 0) {
    reply.closeArray(beginScanReply(ctx, 0), 0);
    return;
  }
  scanOptions.parse(args, 3, 'novalues');
  if (isListpack(keyspace.arena, ref)) scanAll(ctx, ref);
  else scanStep(ctx, ref, cursor);
}

function scanAll(ctx: Context, ref: number): void {
  const { keyspace, reply } = ctx;
  const { cursor } = keyspace.values.hashes;
  const mark = beginScanReply(ctx, 0);
  let replied = 0;
  cursor.begin(ref);
  while (cursor.next()) replied += scanned(ctx);
  reply.closeArray(mark, replied);
}

function scanStep(ctx: Context, ref: number, from: number): void {
  const cursor = ctx.engine.reads.cursors.hash;
  scanElements(ctx, ref, from, (reply, record) => {
    cursor.atRecord(record);
    replyElement(reply, cursor.value);
  });
}

/**
 * Writes the field at the hash cursor if it passes the MATCH filter, followed by its value unless
 * NOVALUES was given. Returns the number of reply elements written.
 */
function scanned({ keyspace, reply }: Context): number {
  const { field, value } = keyspace.values.hashes.cursor;
  if (!scanOptions.matches(field.bytes, field.start, field.end)) return 0;
  replyElement(reply, field);
  if (scanOptions.isNamesOnly) return 1;
  replyElement(reply, value);
  return 2;
}

const times = timeCommands(hashKind);

export const hashCommands = family(hashRows, {
  hdel,
  hexists,
  hexpire: times.expire,
  hexpireat: times.expireat,
  hexpiretime: times.expiretime,
  hget,
  hgetall,
  hgetdel,
  hgetex,
  himport: himportHandlers,
  hincrby,
  hincrbyfloat,
  hkeys,
  hlen,
  hmget,
  hmset,
  hpersist: times.persist,
  hpexpire: times.pexpire,
  hpexpireat: times.pexpireat,
  hpexpiretime: times.pexpiretime,
  hpttl: times.pttl,
  hrandfield,
  hscan,
  hset,
  hsetex,
  hsetnx,
  hstrlen,
  httl: times.ttl,
  hvals,
});

/**
 * Set commands. A missing key is treated as an empty set. The key is created when its first member
 * is added, and deleted when its last member is removed. Operations on several sets are in
 * set-algebra.ts and set-intersection.ts.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { headerBytes } from '../../../storage/structures/listpack.ts';
import { noTime } from '../../../storage/values/hash.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import { encodingOf, encodings, rootOf, typeOf, types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { liveFields } from '../element-arguments.ts';
import { timeCommands } from '../element-times.ts';
import { beginScanReply, scanCursor, scanElements, scanOptions } from '../generic/scan.ts';
import { replyElement } from '../reply-element.ts';
import { replyEntries } from '../reply-elements.ts';
import { reserveTable } from '../reserved-table.ts';
import { moveTime } from './carried-times.ts';
import { newSet } from './new-set.ts';
import { setRows } from './rows.ts';
import { sdiff, sdiffcard, sdiffstore, sunion, sunioncard, sunionstore } from './set-algebra.ts';
import { sinter, sintercard, sinterstore } from './set-intersection.ts';
import { spop, srandmember } from './set-random.ts';
import { replyMembers } from './set-reads.ts';
import { saddex, setKind } from './set-times.ts';

// Writing.

/** SADD key member [member ...] */
function sadd(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { sets } = keyspace.values;
  let ref = liveFields(ctx, ctx.writeType(1, types.set), 2, args.count);
  if (ref === 0) ref = newSet(ctx, 1, 2, args.count - 2);
  else sets.prepare(ref, args.count - 2);
  const reserved = reserveTable(keyspace, ref, args.count - 2);
  let added = 0;
  for (let i = 2; i < args.count; i++) {
    if (sets.add(ref, args.bytes, args.start(i), args.end(i))) added++;
  }
  if (reserved !== 0) keyspace.tables.trim(reserved);
  if (added > 0) {
    ctx.changed(1, eventClasses.set, 'sadd');
    ctx.dirty(added - 1);
  }
  reply.integer(added);
}

/** SREM key member [member ...] */
function srem(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const { sets } = keyspace.values;
  const ref = liveFields(ctx, ctx.writeType(1, types.set), 2, args.count);
  let removed = 0;
  let left = ref === 0 ? 0 : sets.count(ref);
  sets.timed.beginBatch(ref, args.count - 2);
  for (let i = 2; i < args.count && left > 0; i++) {
    if (!sets.remove(ref, args.bytes, args.start(i), args.end(i))) continue;
    removed++;
    left--;
  }
  sets.timed.endBatch(ref);
  if (removed > 0) {
    if (left === 0) db.delete(ref);
    else db.fieldsChanged(ref);
    ctx.changed(1, eventClasses.set, 'srem');
    if (left === 0) ctx.notify(1, eventClasses.generic, 'del');
    ctx.dirty(removed - 1);
  }
  reply.integer(removed);
}

/** SMOVE source destination member. The member loses its TTL. */
function smove(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const { bytes } = args;
  const from = ctx.write(1);
  const to = ctx.write(2);
  if (from === 0) {
    reply.integer(0);
    return;
  }
  if (typeOf(arena, from) !== types.set) fail(replyErrors.wrongType);
  if (to !== 0 && typeOf(arena, to) !== types.set) fail(replyErrors.wrongType);
  if (from === to) {
    reply.integer(values.sets.has(from, bytes, args.start(3), args.end(3)) ? 1 : 0);
    return;
  }
  const source = liveFields(ctx, from, 3, 4);
  const atMs =
    source !== 0 && hasTimes(arena, source)
      ? values.memberTimes.timeOf(source, bytes, args.start(3), args.end(3))
      : noTime;
  if (source === 0 || !values.sets.remove(source, bytes, args.start(3), args.end(3))) {
    reply.integer(0);
    return;
  }
  moved(ctx, source, liveFields(ctx, to, 3, 4), atMs);
  reply.integer(1);
}

/**
 * Completes SMOVE after the member has been removed from the source set. `to` is 0 if the
 * destination key does not exist. `atMs` is the expiry time that the member had.
 */
function moved(ctx: Context, from: number, to: number, atMs: number): void {
  const { args, db, keyspace } = ctx;
  const { sets } = keyspace.values;
  const isEmpty = sets.count(from) === 0;
  if (isEmpty) db.delete(from);
  else db.fieldsChanged(from);
  ctx.changed(1, eventClasses.set, 'srem');
  if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  const target = to === 0 ? newSet(ctx, 2, 3, 1) : to;
  const isAdded = sets.add(target, args.bytes, args.start(3), args.end(3));
  const isTimeChanged = moveTime(ctx, target, atMs);
  if (isAdded) ctx.changed(2, eventClasses.set, 'sadd');
  else if (isTimeChanged)
    ctx.changed(2, eventClasses.set, atMs === noTime ? 'spersist' : 'sexpire');
}

// Reading.

/** SISMEMBER key member */
function sismember(ctx: Context): void {
  ctx.reply.integer(isMember(ctx, ctx.readType(1, types.set), 2) ? 1 : 0);
}

/** SMISMEMBER key member [member ...] */
function smismember(ctx: Context): void {
  const { args, reply } = ctx;
  const ref = ctx.readType(1, types.set);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) reply.integer(isMember(ctx, ref, i) ? 1 : 0);
}

/** Returns true if argument `index` is a member of the set. `ref` is 0 for a missing key. */
function isMember({ args, keyspace }: Context, ref: number, index: number): boolean {
  if (ref === 0) return false;
  return keyspace.values.sets.has(ref, args.bytes, args.start(index), args.end(index));
}

/** SCARD key */
function scard(ctx: Context): void {
  const ref = ctx.readType(1, types.set);
  ctx.reply.integer(ref === 0 ? 0 : ctx.keyspace.values.sets.count(ref));
}

/** SMEMBERS key */
function smembers(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const ref = ctx.readType(1, types.set);
  if (ref === 0) {
    reply.set(0);
    return;
  }
  const { arena } = keyspace;
  const { sets } = keyspace.values;
  const members = sets.visible(ref);
  reply.set(members);
  if (encodingOf(arena, ref) === encodings.listpack) {
    replyEntries(reply, arena, rootOf(arena, ref), headerBytes, members);
    return;
  }
  replyMembers(ctx, ref);
}

/** SSCAN key cursor [MATCH pattern] [COUNT count] */
function sscan(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const cursor = scanCursor(ctx, 2);
  const ref = ctx.readType(1, types.set);
  if (ref === 0) {
    reply.closeArray(beginScanReply(ctx, 0), 0);
    return;
  }
  scanOptions.parse(args, 3, 'match');
  const encoding = encodingOf(keyspace.arena, ref);
  if (encoding === encodings.intset || encoding === encodings.listpack) scanAll(ctx, ref);
  else scanElements(ctx, ref, cursor);
}

function scanAll(ctx: Context, ref: number): void {
  const { keyspace, reply } = ctx;
  const { cursor } = keyspace.values.sets;
  const mark = beginScanReply(ctx, 0);
  let replied = 0;
  cursor.begin(ref);
  while (cursor.next()) if (scanned(ctx)) replied++;
  reply.closeArray(mark, replied);
}

/** Writes the member at the set cursor and returns true, unless MATCH filters it out. */
function scanned({ keyspace, reply }: Context): boolean {
  const { member } = keyspace.values.sets.cursor;
  if (!scanOptions.matches(member.bytes, member.start, member.end)) return false;
  replyElement(reply, member);
  return true;
}

const times = timeCommands(setKind);

export const setCommands = family(setRows, {
  sadd,
  saddex,
  scard,
  sdiff,
  sdiffcard,
  sdiffstore,
  sinter,
  sintercard,
  sinterstore,
  sismember,
  smembers,
  smismember,
  smove,
  spop,
  srandmember,
  srem,
  sscan,
  sunion,
  sunioncard,
  sunionstore,
  sexpire: times.expire,
  sexpireat: times.expireat,
  sexpiretime: times.expiretime,
  spersist: times.persist,
  spexpire: times.pexpire,
  spexpireat: times.pexpireat,
  spexpiretime: times.pexpiretime,
  spttl: times.pttl,
  sttl: times.ttl,
});

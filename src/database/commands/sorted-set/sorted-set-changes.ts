/** Helpers shared by the sorted set commands, for replying, storing and deleting. */

import { assert } from '../../../common/base/assert.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import type { ZsetCursor } from '../../../storage/values/zset/zset-cursor.ts';
import type { Context } from '../../engine/context.ts';
import { stepBytes } from '../../engine/scheduling/long-reads.ts';
import { replyKeys } from '../reply-elements.ts';

/** Returns true if each member-score pair is sent as a nested array, which is the case in RESP3. */
export function nestsPairs(reply: ReplyWriter): boolean {
  return reply.resp === 3;
}

/** Writes the array header for `members` members, with or without scores. */
export function beginMembers(reply: ReplyWriter, members: number, withScores: boolean): void {
  reply.array(withScores && !nestsPairs(reply) ? 2 * members : members);
}

/** Writes the member at the cursor, with or without its score. */
export function replyMember(reply: ReplyWriter, cursor: ZsetCursor, withScore: boolean): void {
  const { member } = cursor;
  if (withScore && nestsPairs(reply)) reply.array(2);
  reply.bulk(member.bytes, member.start, member.end);
  if (withScore) reply.double(cursor.score());
}

/**
 * Writes up to `most` members of the large sorted set that the cursor has entered, one leaf at a
 * time. Returns their number, which is lower if they are long.
 */
export function writeLarge(
  reply: ReplyWriter,
  arena: Arena,
  cursor: ZsetCursor,
  most: number,
  { isReverse, withScores }: { readonly isReverse: boolean; readonly withScores: boolean },
): number {
  const { records, scores } = cursor;
  const lengthMax = reply.length + stepBytes;
  let written = 0;
  while (written < most && reply.length < lengthMax) {
    const taken = cursor.take(most - written, !isReverse);
    assert(taken > 0, 'sorted set: a range has as many members as were counted');
    if (withScores) replyScored(reply, arena, records, scores, taken);
    else replyKeys(reply, arena, records, taken);
    written += taken;
  }
  return written;
}

/**
 * Writes the first `count` members in `records`, each with its score from `scores`. A record is the
 * block of memory that holds a member's name.
 */
function replyScored(
  reply: ReplyWriter,
  arena: Arena,
  records: Int32Array,
  scores: Float64Array,
  count: number,
): void {
  const isNested = nestsPairs(reply);
  for (let i = 0; i < count; i++) {
    const record = records[i];
    const start = arena.base(record) + keyAt(arena, record);
    if (isNested) reply.array(2);
    reply.bulk(arena.bytes(record), start, start + keyLength(arena, record));
    reply.double(scores[i]);
  }
}

/** Deletes the key at argument `index` if its sorted set is empty. */
export function deleteIfEmpty(ctx: Context, index: number, ref: number): void {
  if (ctx.keyspace.values.zsets.length(ref) > 0) return;
  ctx.db.delete(ref);
  ctx.notify(index, eventClasses.generic, 'del');
}

/**
 * Stores the sorted set `ref`, which is not in any database yet, under the key at argument `index`.
 * If the set is empty, the key is deleted instead. Replies with the number of members.
 */
export function store(ctx: Context, index: number, ref: number, event: string): void {
  const { args, db, keyspace, reply } = ctx;
  const { values } = keyspace;
  const members = values.zsets.length(ref);
  const { bytes } = args;
  const start = args.start(index);
  const end = args.end(index);
  if (members === 0) {
    values.free(ref);
    deleteTarget(ctx, index);
  } else {
    const had = keyspace.write(db, bytes, start, end);
    if (had === 0) {
      db.add(ref);
    } else {
      db.replace(keyspace.hasher.hash(bytes, start, end), had, ref, false);
      keyspace.free(had, keyspace.settings.lazyServerDel);
    }
    ctx.changed(index, eventClasses.zset, event);
  }
  reply.integer(members);
}

function deleteTarget(ctx: Context, index: number): void {
  const { args, db, keyspace } = ctx;
  const had = db.find(args.bytes, args.start(index), args.end(index));
  if (had === 0) return;
  keyspace.remove(db, had, keyspace.settings.lazyServerDel);
  ctx.changed(index, eventClasses.generic, 'del');
}

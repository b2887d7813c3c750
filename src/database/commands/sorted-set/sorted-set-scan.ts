/** ZRANDMEMBER and ZSCAN, which return members in no particular order. */
import { doubleBytesMax, writeGeneral } from '../../../common/base/number.ts';
import { Element } from '../../../storage/structures/element.ts';
import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import { memberScore } from '../../../storage/values/zset/zset-member.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { beginScanReply, scanCursor, scanElements, scanOptions } from '../generic/scan.ts';
import { beginMembers, replyMember } from './sorted-set-changes.ts';

/**
 * If ZRANDMEMBER's count is above 1 and the set has fewer than count × `membersPerDraw` members,
 * the command scans the whole set.
 */
const membersPerDraw = 3;

const countMax = 2n ** 63n - 1n;
const countOutOfRange = `ERR value is out of range, value must between -${countMax} and ${countMax}`;

/** ZRANDMEMBER key [count [WITHSCORES]] */
export function zrandmember(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  if (args.count > 2) {
    replyMany(ctx);
    return;
  }
  const { zsets } = keyspace.values;
  const ref = ctx.readType(1, types.zset);
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  zsets.cursor.seek(ref, keyspace.random.below(zsets.length(ref)));
  replyMember(reply, zsets.cursor, false);
}

function replyMany(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  const exact = args.int64(2);
  if (exact < -countMax) fail(countOutOfRange);
  const withScores = args.count > 3;
  if (args.count > 4 || (withScores && !args.is(3, 'withscores'))) fail(replyErrors.syntax);
  if (withScores && (exact < -countMax / 2n || exact > countMax / 2n)) {
    fail(replyErrors.outOfRange);
  }
  const wanted = Number(exact);
  const ref = ctx.readType(1, types.zset);
  if (ref === 0 || wanted === 0) {
    reply.array(0);
    return;
  }
  const members = zsets.length(ref);
  if (wanted < 0 || wanted === 1) replyDraws(ctx, ref, Math.abs(wanted), withScores);
  else if (wanted >= members) replyAll(ctx, ref, members, withScores);
  else if (wanted * membersPerDraw > members) replySample(ctx, ref, wanted, withScores);
  else replyDifferent(ctx, ref, wanted, withScores);
}

/** Replies with `wanted` members, drawn with replacement. */
function replyDraws(ctx: Context, ref: number, wanted: number, withScores: boolean): void {
  const { keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  const members = zsets.length(ref);
  beginMembers(reply, wanted, withScores);
  for (let left = wanted; left > 0 && !reply.isOverflown; left--) {
    zsets.cursor.seek(ref, keyspace.random.below(members));
    replyMember(reply, zsets.cursor, withScores);
  }
}

/** Replies with all members, highest first. */
function replyAll(ctx: Context, ref: number, members: number, withScores: boolean): void {
  const { keyspace, reply } = ctx;
  const { cursor } = keyspace.values.zsets;
  beginMembers(reply, members, withScores);
  for (let isThere = cursor.seek(ref, members - 1); isThere; isThere = cursor.previous()) {
    replyMember(reply, cursor, withScores);
  }
}

/**
 * Replies with `wanted` distinct members, sampled in one scan. Used if `wanted` is a large share of
 * the set.
 */
function replySample(ctx: Context, ref: number, wanted: number, withScores: boolean): void {
  const { keyspace, reply } = ctx;
  const { cursor } = keyspace.values.zsets;
  let left = wanted;
  let ahead = keyspace.values.zsets.length(ref);
  beginMembers(reply, wanted, withScores);
  for (let isThere = cursor.seek(ref, 0); isThere && left > 0; isThere = cursor.next()) {
    // Selection sampling: each remaining member is equally likely to be chosen.
    if (keyspace.random.below(ahead--) >= left) continue;
    replyMember(reply, cursor, withScores);
    left--;
  }
}

/**
 * Replies with `wanted` distinct members, drawn at random. Used if `wanted` is a small share of the
 * set.
 */
function replyDifferent(ctx: Context, ref: number, wanted: number, withScores: boolean): void {
  const { keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  const members = zsets.length(ref);
  const drawn = new Set<number>();
  beginMembers(reply, wanted, withScores);
  while (drawn.size < wanted) {
    const rank = keyspace.random.below(members);
    if (drawn.has(rank)) continue;
    drawn.add(rank);
    zsets.cursor.seek(ref, rank);
    replyMember(reply, zsets.cursor, withScores);
  }
}

const storedScore = new Element();
const scoreText = new Uint8Array(doubleBytesMax);

/** ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES] */
export function zscan(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const cursor = scanCursor(ctx, 2);
  const ref = ctx.readType(1, types.zset);
  if (ref === 0) {
    reply.closeArray(beginScanReply(ctx, 0), 0);
    return;
  }
  scanOptions.parse(args, 3, 'noscores');
  if (encodingOf(keyspace.arena, ref) === encodings.listpack) replySmall(ctx, ref);
  else replyStep(ctx, ref, cursor);
}

/** Replies with all matching members of a listpack. Scores are sent as stored, not reformatted. */
function replySmall(ctx: Context, ref: number): void {
  const { keyspace, reply } = ctx;
  const { cursor } = keyspace.values.zsets;
  const { member } = cursor;
  const mark = beginScanReply(ctx, 0);
  let replied = 0;
  for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
    if (!scanOptions.matches(member.bytes, member.start, member.end)) continue;
    reply.bulk(member.bytes, member.start, member.end);
    replied++;
    if (scanOptions.isNamesOnly) continue;
    cursor.readScore(storedScore);
    reply.bulk(storedScore.bytes, storedScore.start, storedScore.end);
    replied++;
  }
  reply.closeArray(mark, replied);
}

/** Replies with one ZSCAN iteration over the hash table of a large sorted set. */
function replyStep(ctx: Context, ref: number, cursor: number): void {
  const { arena } = ctx.keyspace;
  scanElements(ctx, ref, cursor, (reply, record) => {
    reply.bulk(scoreText, 0, writeGeneral(memberScore(arena, record), scoreText, 0));
  });
}

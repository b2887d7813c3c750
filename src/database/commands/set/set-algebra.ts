/**
 * SUNION, SDIFF and their STORE and CARD variants. A result that will be stored is built in a
 * temporary set first, because the destination may be one of the sources. The temporary set starts
 * as an intset and changes its encoding as it grows, like any other set.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { unionRecords } from '../../../storage/structures/table.ts';
import { encodingOf, encodings, rootOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyElement } from '../reply-element.ts';
import { carryTimes, propagateTimes } from './carried-times.ts';
import { temporarySet } from './new-set.ts';
import { replyOperation } from './set-reads.ts';
import { liveSet } from './set-times.ts';

const fewSetsMax = 8;
/** A smaller result may be an intset, whose members Redis returns in ascending order. */
const smallMembersMax = 512;

/**
 * Returns the records (keyspace entries) of the sets at arguments [from, to), with 0 for each
 * missing key.
 */
export function setsAt(ctx: Context, from: number, to: number): number[] {
  const refs: number[] = [];
  for (let i = from; i < to; i++) refs.push(liveSet(ctx, ctx.readType(i, types.set)));
  return refs;
}

/** SUNION key [key ...] */
export function sunion(ctx: Context): void {
  const refs = setsAt(ctx, 1, ctx.args.count).filter((ref) => ref !== 0);
  if ((refs.length === 1 && !mayRepeat(ctx, refs[0])) || areFewAndLarge(ctx, refs)) {
    replyOperation(ctx, 'union', bySize(ctx, refs));
    return;
  }
  const result = unionOf(ctx, refs);
  replySet(ctx, result);
  ctx.keyspace.values.free(result);
}

/** SUNIONSTORE destination key [key ...] */
export function sunionstore(ctx: Context): void {
  const refs = setsAt(ctx, 2, ctx.args.count).filter((ref) => ref !== 0);
  storeSet(ctx, unionOf(ctx, refs), refs);
}

/** SDIFF key [key ...] */
export function sdiff(ctx: Context): void {
  const [first, ...others] = setsAt(ctx, 1, ctx.args.count);
  if (first === 0 || others.includes(first)) {
    ctx.reply.set(0);
  } else if (
    !mayRepeat(ctx, first) &&
    (isWorthAsking(ctx, first, others) || areFewAndLarge(ctx, [first, ...others]))
  ) {
    replyOperation(ctx, 'difference', [first, ...bySize(ctx, others)]);
  } else {
    const result = differenceOf(ctx, first, others);
    replySet(ctx, result);
    ctx.keyspace.values.free(result);
  }
}

/** SDIFFSTORE destination key [key ...] */
export function sdiffstore(ctx: Context): void {
  const [first, ...others] = setsAt(ctx, 2, ctx.args.count);
  storeSet(ctx, differenceOf(ctx, first, others), [first]);
}

/** SUNIONCARD numkeys key [key ...] [APPROX] [LIMIT limit]. The count is always exact. */
export function sunioncard(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const { sets } = keyspace.values;
  const { cursor } = sets;
  const { end, limit } = readCardOptions(ctx, true);
  const refs = bySize(ctx, setsAt(ctx, 2, end));
  if (areFewAndLarge(ctx, refs)) {
    replyOperation(ctx, 'union', refs, limit);
    return;
  }
  const seen = temporarySet(keyspace, encodings.table);
  const expected = Math.min(limit, unionRecords(refs.map((ref) => sets.count(ref))));
  keyspace.tables.reserve(rootOf(keyspace.arena, seen), expected);
  let count = 0;
  for (const ref of refs) {
    cursor.begin(ref);
    while (count < limit && cursor.next()) if (sets.addCurrent(seen, expected)) count++;
  }
  keyspace.values.free(seen);
  reply.integer(count);
}

/** SDIFFCARD numkeys key [key ...] [LIMIT limit] */
export function sdiffcard(ctx: Context): void {
  const { end, limit } = readCardOptions(ctx, false);
  const [first, ...others] = setsAt(ctx, 2, end);
  if (first === 0 || others.includes(first)) ctx.reply.integer(0);
  else replyOperation(ctx, 'difference', [first, ...bySize(ctx, others)], limit);
}

/** Returns true if lookups in all the sets cost less than a temporary set. */
function areFewAndLarge({ keyspace }: Context, refs: readonly number[]): boolean {
  const isTable = (ref: number): boolean => encodingOf(keyspace.arena, ref) === encodings.table;
  const isLarge = (ref: number): boolean =>
    ref !== 0 && isTable(ref) && keyspace.values.sets.count(ref) > smallMembersMax;
  return refs.length <= fewSetsMax && refs.some(isLarge);
}

/** Parses `numkeys key [key ...] [LIMIT limit]`. The keys are the arguments [2, end). */
export function readCardOptions(
  { args }: Context,
  takesApprox: boolean,
): { readonly end: number; readonly limit: number } {
  const most = Number.POSITIVE_INFINITY;
  const end = 2 + args.integerIn(1, 1, most, 'ERR numkeys should be greater than 0');
  if (end > args.count) fail("ERR Number of keys can't be greater than number of args");
  let limit = 0;
  for (let i = end; i < args.count; i++) {
    if (takesApprox && args.is(i, 'approx')) continue;
    if (!args.is(i, 'limit') || i + 1 === args.count) fail(replyErrors.syntax);
    limit = args.integerIn(++i, 0, most, "ERR LIMIT can't be negative");
  }
  return { end, limit: limit === 0 ? most : limit };
}

/**
 * Returns true if the set might contain duplicate members. A listpack loaded by RESTORE can contain
 * duplicates, unless `sanitize-dump-payload` made RESTORE check it. Results must still contain each
 * member only once.
 */
function mayRepeat({ keyspace }: Context, ref: number): boolean {
  return encodingOf(keyspace.arena, ref) === encodings.listpack;
}

/** Replies with all members. */
function replySet({ keyspace, reply }: Context, ref: number): void {
  const { sets } = keyspace.values;
  const { cursor } = sets;
  reply.set(sets.visible(ref));
  cursor.begin(ref);
  while (cursor.next()) replyElement(reply, cursor.member);
}

/**
 * Stores a temporary set under the key at argument 1 and replies with the set's size. If the set is
 * empty, the key is deleted instead. The members keep the TTLs that they have in `sources`.
 */
export function storeSet(ctx: Context, result: number, sources: readonly number[]): void {
  const { args, db, keyspace, reply } = ctx;
  const { bytes } = args;
  const count = keyspace.values.sets.count(result);
  if (count > 0) {
    keyspace.values.sets.trim(result);
    const carried = carryTimes(ctx, result, sources);
    keyspace.put(db, keyspace.records.rename(result, bytes, args.start(1), args.end(1)));
    ctx.changed(1, eventClasses.set, ctx.command.name);
    propagateTimes(ctx, 1, carried);
  } else {
    keyspace.values.free(result);
    deleteDestination(ctx);
  }
  reply.integer(count);
}

/** Deletes the key at argument 1 if it exists, even if it has expired. */
export function deleteDestination(ctx: Context): void {
  const { args, db, keyspace } = ctx;
  const had = db.find(args.bytes, args.start(1), args.end(1));
  if (had === 0) return;
  keyspace.remove(db, had, keyspace.settings.lazyServerDel);
  ctx.changed(1, eventClasses.generic, 'del');
}

function unionOf({ keyspace }: Context, refs: readonly number[]): number {
  const { sets } = keyspace.values;
  const { cursor } = sets;
  const result = temporarySet(keyspace, encodings.intset);
  const expected = unionRecords(refs.map((ref) => sets.count(ref)));
  for (const ref of refs) {
    cursor.begin(ref);
    while (cursor.next()) sets.addCurrent(result, expected);
  }
  return result;
}

function differenceOf(ctx: Context, first: number, others: readonly number[]): number {
  const { keyspace } = ctx;
  if (first === 0 || others.includes(first)) return temporarySet(keyspace, encodings.intset);
  if (!isWorthAsking(ctx, first, others)) return differenceByRemoval(ctx, first, others);
  const { sets } = keyspace.values;
  const { cursor } = sets;
  const result = temporarySet(keyspace, encodings.intset);
  const expected = sets.count(first);
  const asked = bySize(ctx, others);
  cursor.begin(first);
  while (cursor.next()) if (!isInAny(ctx, asked)) sets.addCurrent(result, expected);
  return result;
}

/**
 * Chooses between the two algorithms for a difference. One looks up each member of the first set in
 * the other sets. The other copies the first set and removes the members of the other sets from the
 * copy. Returns true if the lookups are cheaper.
 */
function isWorthAsking({ keyspace }: Context, first: number, others: readonly number[]): boolean {
  const { sets } = keyspace.values;
  const size = sets.count(first);
  let asked = size;
  let removed = size;
  for (const ref of others) {
    if (ref === 0) continue;
    asked += size;
    removed += sets.count(ref);
  }
  return Math.floor(asked / 2) <= removed;
}

/**
 * Returns the sets that exist, sorted largest first, because a larger set is more likely to contain
 * a given member.
 */
function bySize({ keyspace }: Context, refs: readonly number[]): number[] {
  const { sets } = keyspace.values;
  return refs.filter((ref) => ref !== 0).sort((a, b) => sets.count(b) - sets.count(a));
}

/** Returns true if the member at the cursor is in any of the sets. */
function isInAny({ keyspace }: Context, refs: readonly number[]): boolean {
  const { sets } = keyspace.values;
  for (const ref of refs) if (sets.hasCurrent(ref)) return true;
  return false;
}

function differenceByRemoval(ctx: Context, first: number, others: readonly number[]): number {
  const { sets } = ctx.keyspace.values;
  const { cursor } = sets;
  const result = unionOf(ctx, [first]);
  for (const ref of others) {
    if (ref === 0) continue;
    cursor.begin(ref);
    while (cursor.next()) {
      const { bytes, start, end } = cursor.member;
      sets.remove(result, bytes, start, end);
    }
    if (sets.count(result) === 0) break;
  }
  return result;
}

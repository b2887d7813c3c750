/**
 * ZMOVE, BZMOVE and ZMOVEMEMBER, which move members with their scores from the sorted set at
 * argument 1 to the one at argument 2.
 *
 * (1) A score overwrites the member's score in the destination.
 * (2) The reply lists member-score pairs. It is a null array if nothing moves, which includes the
 *     case that both keys are the same.
 */

import { isInt64 } from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { requireOnReplicas } from '../../engine/gates/replica-support.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { FieldRange } from '../element-arguments.ts';
import { timeoutArgument } from '../timeout-argument.ts';
import { readScoreRange, scoreRange } from './sorted-set-arguments.ts';
import { deleteIfEmpty } from './sorted-set-changes.ts';

const unlimited = Number.POSITIVE_INFINITY;
const countMismatch = 'ERR The `num-members` parameter must match the number of arguments';

const conditions = ['nx', 'xx'] as const;
type Condition = (typeof conditions)[number];

/** ZMOVE source destination <MIN | MAX | BYSCORE min max> [COUNT count] */
export function zmove(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  if (!args.is(3, 'byscore')) {
    if (moveEnd(ctx, isMaxAt(ctx), countAt(ctx, 4, 1)) === 0) reply.nullArray();
    return;
  }
  if (args.count < 6) fail(replyErrors.syntax);
  readScoreRange(args, 4, 5);
  const count = countAt(ctx, 6, unlimited);
  const move = Move.begin(ctx);
  if (move === undefined) {
    reply.nullArray();
    return;
  }
  zsets.rangeByScore(move.source, scoreRange);
  const { end, first } = zsets;
  for (let left = Math.min(count, end - first); left > 0; left--) move.rank(first);
  move.end('zrem');
}

/** BZMOVE source destination <MIN | MAX> timeout [COUNT count] */
export function bzmove(ctx: Context): void {
  const { args, reply } = ctx;
  const isMax = isMaxAt(ctx);
  const timeoutMs = timeoutArgument(ctx, 4);
  const count = countAt(ctx, 5, 1);
  if (ctx.writeType(1, types.zset) === 0 && args.longText(1) !== args.longText(2)) {
    ctx.block({ type: types.zset, firstKey: 1, lastKey: 1, timeoutMs, denied: 'nullArray' });
    return;
  }
  const moved = moveEnd(ctx, isMax, count);
  if (moved === 0) reply.nullArray();
  else if (ctx.isFed) {
    ctx.propagateAs('ZMOVE', args.copy(1), args.copy(2), args.copy(3), 'COUNT', moved);
  }
}

/** ZMOVEMEMBER source destination [NX | XX] MEMBERS count member [member ...] */
export function zmovemember(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  const { condition, end, first } = readMembers(ctx);
  const move = Move.begin(ctx);
  if (move === undefined) {
    reply.nullArray();
    return;
  }
  for (let i = first; i < end; i++) {
    const member = args.slice(i);
    const isThere = move.target !== 0 && zsets.find(move.target, member, 0, member.length);
    if (condition !== undefined && isThere !== (condition === 'xx')) continue;
    if (zsets.find(move.source, member, 0, member.length)) move.member(member, zsets.score);
  }
  move.end('zrem');
}

/**
 * Parses the members and the condition, which may precede or follow them. Starling 0.2.0 had no
 * MEMBERS keyword, so a count may also stand alone at argument 3. Redis refuses that form.
 */
function readMembers({ args }: Context): FieldRange & { readonly condition?: Condition } {
  let members: FieldRange | undefined;
  let condition: Condition | undefined;
  for (let i = 3; i < args.count; i++) {
    const word = conditions.find((one) => args.is(i, one));
    if (word !== undefined) {
      if (condition === word) fail(replyErrors.syntax);
      if (condition !== undefined)
        fail('ERR XX and NX options at the same time are not compatible');
      condition = word;
      continue;
    }
    const hasKeyword = args.is(i, 'members') && i + 1 < args.count;
    const isBareCount = i === 3 && isInt64(args.bytes, args.start(i), args.end(i));
    if (members !== undefined || !(hasKeyword || isBareCount)) fail(replyErrors.syntax);
    const first = i + (hasKeyword ? 2 : 1);
    const error = 'ERR Number of members must be a positive integer';
    members = { first, end: first + args.integerIn(first - 1, 1, unlimited, error) };
    if (members.end > args.count) fail(hasKeyword ? countMismatch : replyErrors.syntax);
    i = members.end - 1;
  }
  return { ...(members ?? fail(replyErrors.syntax)), ...(condition && { condition }) };
}

/** Moves the lowest or highest members. Returns their number. If that is 0, there is no reply. */
function moveEnd(ctx: Context, isMax: boolean, count: number): number {
  const move = Move.begin(ctx);
  if (move === undefined) return 0;
  const length = ctx.keyspace.values.zsets.length(move.source);
  const moved = Math.min(count, length);
  for (let i = 1; i <= moved; i++) move.rank(isMax ? length - i : 0);
  move.end(isMax ? 'zpopmax' : 'zpopmin');
  return moved;
}

function isMaxAt({ args }: Context): boolean {
  return args.is(3, 'max') || (!args.is(3, 'min') && fail(replyErrors.syntax));
}

/** Parses the optional `COUNT count` that ends the request at argument `at`. */
function countAt({ args }: Context, at: number, byDefault: number): number {
  if (args.count === at) return byDefault;
  if (args.count !== at + 2 || !args.is(at, 'count')) fail(replyErrors.syntax);
  return args.integerIn(at + 1, 1, unlimited, 'ERR count should be greater than 0');
}

/** Moves members one at a time and writes the reply. */
class Move {
  readonly source: number;
  /** 0 until the destination exists. */
  target: number;
  readonly #ctx: Context;
  #mark = 0;
  #moved = 0;
  #isTargetChanged = false;

  private constructor(ctx: Context, source: number, target: number) {
    this.#ctx = ctx;
    this.source = source;
    this.target = target;
  }

  /** Returns undefined if the source is missing or is also the destination. */
  static begin(ctx: Context): Move | undefined {
    const source = ctx.writeType(1, types.zset);
    const target = source === 0 ? 0 : ctx.writeType(2, types.zset);
    if (source === target) return undefined;
    requireOnReplicas(ctx, ctx.command.name === 'zmovemember' ? 'zmovemember' : 'zmove');
    return new Move(ctx, source, target);
  }

  get isEmpty(): boolean {
    return this.#moved === 0;
  }

  rank(rank: number): void {
    const { zsets } = this.#ctx.keyspace.values;
    const { cursor } = zsets;
    cursor.seek(this.source, rank);
    const { bytes, end, start } = cursor.member;
    const member = bytes.slice(start, end);
    const score = cursor.score();
    zsets.removeRange(this.source, rank, 1);
    this.#add(member, score);
  }

  member(member: Uint8Array, score: number): void {
    this.#ctx.keyspace.values.zsets.remove(this.source, member, 0, member.length);
    this.#add(member, score);
  }

  #add(member: Uint8Array, score: number): void {
    const { args, db, keyspace, reply } = this.#ctx;
    const { zsets } = keyspace.values;
    if (this.target === 0) {
      const encoding = zsets.encodingFor(1, member.length);
      const root = zsets.create(encoding);
      this.target = db.addCollection(
        args.bytes,
        args.start(2),
        args.end(2),
        types.zset,
        encoding,
        root,
      );
    }
    const outcome = zsets.put(this.target, score, 0, member, 0, member.length);
    this.#isTargetChanged ||= outcome === 'added' || outcome === 'updated';
    if (this.#moved++ === 0) this.#mark = reply.deferArray();
    reply.array(2);
    reply.bulk(member, 0, member.length);
    reply.double(score);
  }

  /** Completes the reply and reports the changes. `event` is the event of the source. */
  end(event: string): void {
    const ctx = this.#ctx;
    if (this.#moved === 0) {
      ctx.reply.nullArray();
      return;
    }
    ctx.reply.closeArray(this.#mark, this.#moved);
    ctx.changed(1, eventClasses.zset, event);
    ctx.dirty(this.#moved - 1);
    deleteIfEmpty(ctx, 1, this.source);
    if (this.#isTargetChanged) ctx.changed(2, eventClasses.zset, 'zadd');
  }
}

/**
 * Range queries on sorted sets: ZRANGE, the deprecated commands that it replaces, and ZRANGESTORE.
 *
 * Every query is resolved to an ascending range of ranks. Indexes map to ranks directly, whereas
 * BYSCORE and BYLEX need a search for each bound. LIMIT then counts from the lowest rank in the
 * range, or from the highest if the query is reversed.
 */

import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import type { Zsets } from '../../../storage/values/zset/zset.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { propagateValue } from '../propagate-value.ts';
import { lexRange, readLexRange, readScoreRange, scoreRange } from './sorted-set-arguments.ts';
import { beginMembers, replyMember, store, writeLarge } from './sorted-set-changes.ts';

type RangeKind = 'rank' | 'score' | 'lex';

/** The parsed query of the running command. */
const query = {
  kind: 'rank' as RangeKind,
  isReverse: false,
  withScores: false,
  offset: 0,
  /** Negative means no limit. */
  limit: -1,
  start: 0,
  stop: 0,
};

/** ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES] */
export function zrange(ctx: Context): void {
  replyRange(ctx, undefined, undefined);
}

/** ZREVRANGE key start stop [WITHSCORES] */
export function zrevrange(ctx: Context): void {
  replyRange(ctx, 'rank', true);
}

/** ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count] */
export function zrangebyscore(ctx: Context): void {
  replyRange(ctx, 'score', false);
}

/** ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count] */
export function zrevrangebyscore(ctx: Context): void {
  replyRange(ctx, 'score', true);
}

/** ZRANGEBYLEX key min max [LIMIT offset count] */
export function zrangebylex(ctx: Context): void {
  replyRange(ctx, 'lex', false);
}

/** ZREVRANGEBYLEX key max min [LIMIT offset count] */
export function zrevrangebylex(ctx: Context): void {
  replyRange(ctx, 'lex', true);
}

function replyRange(
  ctx: Context,
  kind: RangeKind | undefined,
  isReverse: boolean | undefined,
): void {
  const { keyspace, reply } = ctx;
  const { zsets } = keyspace.values;
  const { cursor } = zsets;
  readQuery(ctx, 1, kind, isReverse);
  const ref = ctx.readType(1, types.zset);
  if (ref === 0) {
    reply.array(0);
    return;
  }
  resolve(zsets, ref);
  const { withScores } = query;
  const members = zsets.end - zsets.first;
  beginMembers(reply, members, withScores);
  if (members > 0 && encodingOf(keyspace.arena, ref) !== encodings.listpack) {
    const { cursors, stepElements } = ctx.engine.reads;
    cursors.zset.enter(ref, query.isReverse ? zsets.end - 1 : zsets.first);
    const written = writeLarge(
      reply,
      keyspace.arena,
      cursors.zset,
      Math.min(members, stepElements),
      query,
    );
    if (written < members) continueRange(ctx, ref, members - written);
    return;
  }
  if (query.isReverse) {
    if (members > 0) cursor.seek(ref, zsets.end - 1);
    for (let left = members; left > 0;) {
      replyMember(reply, cursor, withScores);
      if (--left > 0) cursor.previous();
    }
  } else {
    if (members > 0) cursor.seek(ref, zsets.first);
    for (let left = members; left > 0;) {
      replyMember(reply, cursor, withScores);
      if (--left > 0) cursor.next();
    }
  }
}

function continueRange(
  { engine: { reads }, keyspace }: Context,
  ref: number,
  members: number,
): void {
  const cursor = reads.cursors.zset;
  const form = { ...query };
  let left = members;
  reads.continue([ref], (reply) => {
    left -= writeLarge(reply, keyspace.arena, cursor, Math.min(left, reads.stepElements), form);
    return left === 0;
  });
}

/** ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] */
export function zrangestore(ctx: Context): void {
  const { args, keyspace } = ctx;
  const { records, zsets } = keyspace.values;
  readQuery(ctx, 2, undefined, undefined);
  const ref = ctx.readType(2, types.zset);
  const small = encodings.listpack;
  const root = zsets.create(small);
  const start = args.start(1);
  const end = args.end(1);
  const stored = records.createCollection(args.bytes, start, end, types.zset, small, root);
  let isRepeatable = true;
  if (ref !== 0) {
    resolve(zsets, ref);
    isRepeatable = query.kind !== 'lex' || zsets.hasOneScore(ref);
    // Redis presizes the result only for ranges by rank. Presizing can give the result the skiplist
    // encoding before any member is added. Clients can see the difference, because a listpack
    // stores a score of -0 as 0.
    if (query.kind === 'rank') zsets.expect(stored, zsets.end - zsets.first);
    zsets.copyRange(stored, ref, zsets.first, zsets.end);
  }
  store(ctx, 1, stored, 'zrangestore');
  if (ctx.isFed && !isRepeatable) propagateValue(ctx, 1);
}

/**
 * Fills `query` from the arguments that follow the key. `key` is the key's argument index. `kind`
 * and `isReverse` are undefined for ZRANGE and ZRANGESTORE, where the options BYSCORE, BYLEX and
 * REV decide them.
 */
function readQuery(
  ctx: Context,
  key: number,
  kind: RangeKind | undefined,
  isReverse: boolean | undefined,
): void {
  const { args } = ctx;
  query.kind = kind ?? 'rank';
  query.isReverse = isReverse ?? false;
  query.withScores = false;
  query.offset = 0;
  query.limit = -1;
  if (args.count > key + 3) readOptions(ctx, key + 3, kind, isReverse);
  if (query.limit !== -1 && query.kind === 'rank') {
    fail('ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX');
  }
  if (query.withScores && query.kind === 'lex') {
    fail('ERR syntax error, WITHSCORES not supported in combination with BYLEX');
  }
  readBounds(ctx, key);
}

function readOptions(
  { args }: Context,
  from: number,
  kind: RangeKind | undefined,
  isReverse: boolean | undefined,
): void {
  const isStore = from === 5;
  let isKindOpen = kind === undefined;
  for (let i = from; i < args.count; i++) {
    if (!isStore && args.is(i, 'withscores')) {
      query.withScores = true;
    } else if (args.is(i, 'limit') && i + 2 < args.count) {
      query.offset = args.integer(i + 1);
      query.limit = args.integer(i + 2);
      i += 2;
    } else if (isReverse === undefined && !query.isReverse && args.is(i, 'rev')) {
      query.isReverse = true;
    } else if (isKindOpen && args.is(i, 'bylex')) {
      query.kind = 'lex';
      isKindOpen = false;
    } else if (isKindOpen && args.is(i, 'byscore')) {
      query.kind = 'score';
      isKindOpen = false;
    } else {
      fail(replyErrors.syntax);
    }
  }
}

function readBounds({ args }: Context, key: number): void {
  const { isReverse } = query;
  switch (query.kind) {
    case 'rank':
      query.start = args.integer(key + 1);
      query.stop = args.integer(key + 2);
      return;
    // In a reverse query by score or lex, the maximum argument comes before the minimum.
    case 'score':
      readScoreRange(args, isReverse ? key + 2 : key + 1, isReverse ? key + 1 : key + 2);
      return;
    default:
      readLexRange(args, isReverse ? key + 2 : key + 1, isReverse ? key + 1 : key + 2);
  }
}

/** Resolves the query to a range of ranks, and stores it in `zsets.first` and `zsets.end`. */
function resolve(zsets: Zsets, ref: number): void {
  const { isReverse, kind, limit, offset } = query;
  if (kind === 'rank') {
    rankRange(zsets, ref, query.start, query.stop);
    if (isReverse) {
      const members = zsets.length(ref);
      const { first } = zsets;
      zsets.first = members - zsets.end;
      zsets.end = members - first;
    }
    return;
  }
  if (kind === 'score') zsets.rangeByScore(ref, scoreRange);
  else zsets.rangeByLex(ref, lexRange, isReverse);
  const members = Math.max(0, zsets.end - zsets.first);
  // A negative offset skips all members.
  const skipped = offset < 0 ? members : Math.min(offset, members) | 0;
  const taken = limit < 0 ? members - skipped : Math.min(limit, members - skipped) | 0;
  if (isReverse) {
    zsets.end -= skipped;
    zsets.first = zsets.end - taken;
  } else {
    zsets.first += skipped;
    zsets.end = zsets.first + taken;
  }
}

/** Sets `zsets.first` and `zsets.end` from inclusive ranks. Negative ranks count from the end. */
export function rankRange(zsets: Zsets, ref: number, start: number, stop: number): void {
  const members = zsets.length(ref);
  const first = Math.max(0, start < 0 ? members + start : start);
  const last = Math.min(members - 1, stop < 0 ? members + stop : stop);
  const isEmpty = first > last;
  // A rank that V8 stores as a double would deoptimize the code of trees and of the arena.
  zsets.first = isEmpty ? 0 : first | 0;
  zsets.end = isEmpty ? 0 : (last + 1) | 0;
}

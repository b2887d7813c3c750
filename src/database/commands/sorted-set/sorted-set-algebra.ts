/**
 * ZUNION, ZINTER, ZDIFF, their STORE variants and ZINTERCARD. A plain set is treated as a sorted
 * set whose scores are all 1.
 *
 * (1) Except in ZDIFF, inputs are processed from smallest to largest. This determines the order in
 *     which scores are added, and therefore the rounding.
 * (2) A product or sum that is NaN counts as 0.
 * (3) The AGGREGATE option is SUM, MIN, MAX or COUNT. COUNT ignores the scores and sums the
 *     weights. Redis supports COUNT only in 8.8, so a STORE command that uses COUNT is not
 *     propagated itself. Its result is propagated as ZADD instead.
 */

import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { unionRecords } from '../../../storage/structures/table.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeapForObjects } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { propagateValue } from '../propagate-value.ts';
import { beginMembers, store, writeLarge } from './sorted-set-changes.ts';
import { type Source, sourceAt, Walk } from './sorted-set-sources.ts';

/** The heap that an input key takes. */
const sourceBytes = 160;

type Operation = 'union' | 'inter' | 'diff';
type Aggregate = (sum: number, score: number) => number;

interface Request {
  readonly sources: Source[];
  aggregate: Aggregate;
  /** AGGREGATE COUNT: every score is treated as 1. */
  counts: boolean;
  withScores: boolean;
  /** 0 means no limit. */
  limit: number;
}

/** ZUNION numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE aggregate] [WITHSCORES] */
export function zunion(ctx: Context): void {
  replyResult(ctx, 'union');
}

/** ZINTER numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE aggregate] [WITHSCORES] */
export function zinter(ctx: Context): void {
  replyResult(ctx, 'inter');
}

/** ZDIFF numkeys key [key ...] [WITHSCORES] */
export function zdiff(ctx: Context): void {
  replyResult(ctx, 'diff');
}

/** ZUNIONSTORE dst numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE aggregate] */
export function zunionstore(ctx: Context): void {
  storeResult(ctx, 'union', 'zunionstore');
}

/** ZINTERSTORE dst numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE aggregate] */
export function zinterstore(ctx: Context): void {
  storeResult(ctx, 'inter', 'zinterstore');
}

/** ZDIFFSTORE dst numkeys key [key ...] */
export function zdiffstore(ctx: Context): void {
  storeResult(ctx, 'diff', 'zdiffstore');
}

/** ZINTERCARD numkeys key [key ...] [LIMIT limit] */
export function zintercard(ctx: Context): void {
  const { keyspace } = ctx;
  const { limit, sources } = read(ctx, 1, 'inter', 'card');
  sortSources(sources);
  const [first] = sources;
  const others = sources.filter((other) => other.ref !== first.ref);
  const most = limit === 0 ? first.members : Math.min(limit, first.members);
  let members = others.length === 0 ? most : 0;
  const walk = new Walk(keyspace, first);
  const isIn = (other: Source): boolean => walk.isIn(other);
  while (members < most && walk.next()) if (others.every(isIn)) members++;
  ctx.reply.integer(members);
}

function replyResult(ctx: Context, operation: Operation): void {
  const { keyspace, reply } = ctx;
  const { values } = keyspace;
  const { cursor } = values.zsets;
  const request = read(ctx, 1, operation, 'reply');
  build(keyspace, operation, request);
  const ref = values.zsetBuilder.finish(ctx.args.bytes, 0, 0);
  const members = values.zsets.length(ref);
  beginMembers(reply, members, request.withScores);
  cursor.enter(ref, 0);
  const form = { isReverse: false, withScores: request.withScores };
  for (let left = members; left > 0;) left -= writeLarge(reply, keyspace.arena, cursor, left, form);
  keyspace.free(ref, keyspace.settings.lazyServerDel);
}

function storeResult(ctx: Context, operation: Operation, event: string): void {
  const { args, keyspace } = ctx;
  const { values } = keyspace;
  const request = read(ctx, 2, operation, 'store');
  build(keyspace, operation, request);
  const ref = values.zsetBuilder.finish(args.bytes, args.start(1), args.end(1));
  values.zsets.convertToSmall(ref);
  store(ctx, 1, ref, event);
  if (request.counts && ctx.isFed) propagateValue(ctx, 1);
}

// Arguments.

/** Parses all arguments, starting with `numkeys` at index `at`. */
function read(
  ctx: Context,
  at: number,
  operation: Operation,
  purpose: 'reply' | 'store' | 'card',
): Request {
  const { args, command } = ctx;
  const keys = args.integer(at);
  if (keys < 1) fail(`ERR at least 1 input key is needed for '${command.name}' command`);
  if (keys > args.count - (at + 1)) fail(replyErrors.syntax);
  requireHeapForObjects(ctx, keys, sourceBytes);
  const sources: Source[] = [];
  for (let i = at + 1; i <= at + keys; i++) sources.push(sourceAt(ctx, i));
  const request: Request = {
    sources,
    aggregate: sum,
    counts: false,
    withScores: false,
    limit: 0,
  };
  const takesWeights = operation !== 'diff' && purpose !== 'card';
  for (let i = at + keys + 1; i < args.count;) {
    const left = args.count - i;
    if (takesWeights && left > keys && args.is(i, 'weights')) {
      for (const source of sources) source.weight = args.double(++i, notWeight);
      i++;
    } else if (takesWeights && left >= 2 && args.is(i, 'aggregate')) {
      request.counts = args.is(i + 1, 'count');
      request.aggregate = request.counts ? sum : aggregateAt(ctx, i + 1);
      i += 2;
    } else if (purpose === 'reply' && args.is(i, 'withscores')) {
      request.withScores = true;
      i++;
    } else if (purpose === 'card' && left >= 2 && args.is(i, 'limit')) {
      request.limit = limitAt(ctx, i + 1);
      i += 2;
    } else {
      fail(replyErrors.syntax);
    }
  }
  return request;
}

const notWeight = 'ERR weight value is not a float';
const negativeLimit = "ERR LIMIT can't be negative";

function limitAt({ args }: Context, index: number): number {
  const limit = args.integer(index, negativeLimit);
  return limit < 0 ? fail(negativeLimit) : limit;
}

function aggregateAt({ args }: Context, index: number): Aggregate {
  if (args.is(index, 'sum')) return sum;
  if (args.is(index, 'min')) return min;
  return args.is(index, 'max') ? max : fail(replyErrors.syntax);
}

function sum(a: number, b: number): number {
  const both = a + b;
  return Number.isNaN(both) ? 0 : both;
}

// Unlike Math.min and Math.max, `min` and `max` return `a` if `b` is NaN.

function min(a: number, b: number): number {
  if (b < a) return b;
  return a;
}

function max(a: number, b: number): number {
  if (b > a) return b;
  return a;
}

function sortSources(sources: Source[]): void {
  sources.sort((a, b) => a.members - b.members);
}

function weighted(score: number, weight: number): number {
  const product = score * weight;
  return Number.isNaN(product) ? 0 : product;
}

// Operations.

/** Computes the result of the operation and leaves it in `values.zsetBuilder`. */
function build(keyspace: Keyspace, operation: Operation, request: Request): void {
  if (operation === 'union') unite(keyspace, request);
  else if (operation === 'inter') intersect(keyspace, request);
  else subtract(keyspace, request.sources);
}

function unite(keyspace: Keyspace, { aggregate, counts, sources }: Request): void {
  const builder = keyspace.values.zsetBuilder;
  sortSources(sources);
  builder.begin(unionRecords(sources.map((source) => source.members)));
  for (const source of sources) {
    const walk = new Walk(keyspace, source);
    const { member } = walk;
    while (walk.next()) {
      const score = weighted(counts ? 1 : walk.score(), source.weight);
      const hash = walk.hash();
      if (builder.find(hash, member)) builder.setScore(aggregate(builder.score, score));
      else builder.add(hash, member, score);
    }
  }
}

function intersect(keyspace: Keyspace, { aggregate, counts, sources }: Request): void {
  sortSources(sources);
  const [first, ...others] = sources;
  const builder = keyspace.values.zsetBuilder;
  builder.begin(first.members);
  const walk = new Walk(keyspace, first);
  while (walk.next()) {
    const own = counts ? 1 : walk.score();
    let score = weighted(own, first.weight);
    let isEverywhere = true;
    for (const other of others) {
      const isSame = other.ref === first.ref;
      isEverywhere = isSame || walk.isIn(other);
      if (!isEverywhere) break;
      // Do not use `weighted` here. If the product is NaN, SUM must give 0, while MIN and MAX must
      // ignore the product.
      score = aggregate(score, (isSame || counts ? own : walk.foundScore) * other.weight);
    }
    if (isEverywhere) builder.add(walk.hash(), walk.member, score);
  }
}

/**
 * Finds the members of the first source that are in none of the other sources. Like Redis's
 * zsetChooseDiffAlgorithm, it chooses the cheaper of two algorithms, `askOthers` and `takeOut`.
 */
function subtract(keyspace: Keyspace, sources: Source[]): void {
  const [first, ...others] = sources;
  const isEmpty = first.members === 0 || others.some((other) => other.ref === first.ref);
  keyspace.values.zsetBuilder.begin(isEmpty ? 0 : first.members);
  if (isEmpty) return;
  const total = sources.reduce((members, source) => members + source.members, 0);
  if (Math.floor((first.members * sources.length) / 2) <= total) askOthers(keyspace, first, others);
  else takeOut(keyspace, first, others);
}

function askOthers(keyspace: Keyspace, first: Source, others: Source[]): void {
  // Check larger sources first, since they are more likely to contain a member.
  others.sort((a, b) => b.members - a.members);
  const walk = new Walk(keyspace, first);
  while (walk.next()) {
    if (others.some((other) => walk.isIn(other))) continue;
    keyspace.values.zsetBuilder.add(walk.hash(), walk.member, walk.score());
  }
}

function takeOut(keyspace: Keyspace, first: Source, others: Source[]): void {
  const builder = keyspace.values.zsetBuilder;
  const all = new Walk(keyspace, first);
  while (all.next()) builder.add(all.hash(), all.member, all.score());
  for (const other of others) {
    const walk = new Walk(keyspace, other);
    while (builder.count > 0 && walk.next()) {
      if (builder.find(walk.hash(), walk.member)) builder.remove();
    }
  }
}

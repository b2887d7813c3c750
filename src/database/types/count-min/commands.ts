/** The count-min sketch commands (CMS.*). */

import { hiOf, hiOfBigint, loOf, loOfBigint } from '../../../common/base/number.ts';
import { log2 } from '../../../common/base/portable-math/logarithms.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { withKeyAccess } from '../key-access.ts';
import {
  addKey,
  changed,
  failArity,
  findWord,
  requireMemory,
  requireRoot,
} from '../probabilistic/command-support.ts';
import { depthMax, sketchBytesMax } from '../probabilistic/layout.ts';
import { countMinRows } from './rows.ts';
import {
  type CountMinStore,
  cellBytes,
  cellSizes,
  counterMax,
  countMinFields,
  usualCellBytes,
} from './store.ts';
import { countMinTag } from './tag.ts';

export const countMinCommands = family(countMinRows, {
  'cms.incrby': incrementBy,
  'cms.info': info,
  'cms.initbydim': initByDimensions,
  'cms.initbyprob': initByProbability,
  'cms.merge': merge,
  'cms.query': query,
}).map(withKeyAccess);

const noKey = 'CMS: key does not exist';
const keyExists = 'CMS: key already exists';

function storeOf(ctx: Context): CountMinStore {
  return ctx.keyspace.values.store(countMinTag);
}

/** CMS.INITBYDIM key width depth [CELL_SIZE bytes] */
function initByDimensions(ctx: Context): void {
  const { args } = ctx;
  checkNew(ctx);
  const width = args.integerIn(2, 1, Number.POSITIVE_INFINITY, 'CMS: invalid width');
  create(ctx, width, args.integerIn(3, 1, Number.POSITIVE_INFINITY, 'CMS: invalid depth'));
}

/** CMS.INITBYPROB key error probability [CELL_SIZE bytes] */
function initByProbability(ctx: Context): void {
  checkNew(ctx);
  const fraction = (index: number, error: string): number => {
    const value = ctx.args.double(index, error);
    return value > 0 && value < 1 ? value : fail(error);
  };
  const width = Math.ceil(2 / fraction(2, 'CMS: invalid overestimation value'));
  create(ctx, width, Math.ceil(-log2(fraction(3, 'CMS: invalid prob value'))));
}

function checkNew(ctx: Context): void {
  if (ctx.args.count !== 4 && ctx.args.count !== 6) failArity(ctx);
  if (ctx.write(1) !== 0) fail(keyExists);
}

function cellSizeOption({ args }: Context): number {
  if (args.count === 4) return usualCellBytes;
  if (!args.is(4, 'cell_size')) fail('CMS: unknown argument');
  const error = 'CMS: CELL_SIZE must be 1, 2, 4 or 8';
  const size = args.integer(5, error);
  return cellSizes.includes(size) ? size : fail(error);
}

function create(ctx: Context, width: number, depth: number): void {
  const size = cellSizeOption(ctx);
  const bytes = width * depth * size;
  if (bytes > sketchBytesMax || depth > depthMax) {
    fail('CMS: the sketch would exceed the limit of 500 MiB or 65536 rows');
  }
  requireMemory(ctx, bytes);
  const store = storeOf(ctx);
  const root = store.createRoot([width, depth, 0, 0, size - usualCellBytes]);
  addKey(ctx, countMinTag, store.addPart(root, bytes));
  changed(ctx);
  ctx.reply.ok();
}

/** CMS.INCRBY key item increment [item increment ...] */
function incrementBy(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count % 2 === 1) failArity(ctx);
  const root = requireRoot(ctx, ctx.writeType(1, countMinTag), noKey);
  for (let i = 3; i < args.count; i += 2) args.integer(i, 'CMS: Cannot parse number');
  const isUsual = cellBytes(ctx.keyspace.arena, root) === usualCellBytes;
  const store = storeOf(ctx);
  reply.array(args.count / 2 - 1);
  for (let i = 3; i < args.count; i += 2) {
    const increment = args.integer(i);
    if (!isUsual || increment < 0) {
      const estimate = store.change(root, args, i - 1, args.int64(i));
      if (estimate !== undefined) reply.bigint(estimate);
      else reply.error(`CMS: INCRBY ${increment < 0 ? 'underflow' : 'overflow'}`);
      continue;
    }
    if (Number.isSafeInteger(increment)) store.addToTotal(root, loOf(increment), hiOf(increment));
    else store.addToTotal(root, loOfBigint(args.int64(i)), hiOfBigint(args.int64(i)));
    const count = store.count(root, args, i - 1, increment);
    if (count === counterMax) reply.error('CMS: INCRBY overflow');
    else reply.integer(count);
  }
  changed(ctx);
}

/** CMS.QUERY key item ... */
function query(ctx: Context): void {
  const { args, reply } = ctx;
  const root = requireRoot(ctx, ctx.readType(1, countMinTag), noKey);
  reply.array(args.count - 2);
  const store = storeOf(ctx);
  const isUsual = cellBytes(ctx.keyspace.arena, root) === usualCellBytes;
  for (let i = 2; i < args.count; i++) {
    if (isUsual) reply.integer(store.count(root, args, i, 0));
    else reply.bigint(store.change(root, args, i, 0n) ?? 0n);
  }
}

/** CMS.MERGE destination numkeys source ... [WEIGHTS weight ...] */
function merge(ctx: Context): void {
  const { args, keyspace } = ctx;
  const count = args.integer(2, 'CMS: invalid numkeys');
  if (count <= 0) fail('CMS: Number of keys must be positive');
  const end = 3 + count;
  const isWeighted = args.count === end + 1 + count && args.is(end, 'weights');
  if (!isWeighted && args.count !== end) {
    const hasKeyword = findWord(ctx, 'weights', 3) >= 0;
    fail(hasKeyword ? 'CMS: wrong number of keys/weights' : 'CMS: wrong number of keys');
  }
  const root = requireRoot(ctx, ctx.writeType(1, countMinTag), noKey);
  const weights = new Map<number, bigint>();
  for (let i = 3; i < end; i++) {
    const weight = isWeighted ? args.int64(i + count + 1, 'CMS: invalid weight value') : 1n;
    const source = requireRoot(ctx, ctx.readType(i, countMinTag), noKey);
    for (const field of [countMinFields.width, countMinFields.depth]) {
      if (keyspace.arena.f64(source, field) !== keyspace.arena.f64(root, field)) {
        fail('CMS: width/depth is not equal');
      }
    }
    if (cellBytes(keyspace.arena, source) !== cellBytes(keyspace.arena, root)) {
      fail('CMS: cell size is not equal');
    }
    weights.set(source, (weights.get(source) ?? 0n) + weight);
  }
  if (!storeOf(ctx).merge(root, weights)) fail('CMS: MERGE overflow');
  changed(ctx);
  ctx.reply.ok();
}

/** CMS.INFO key */
function info(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const root = requireRoot(ctx, ctx.readType(1, countMinTag), noKey);
  const size = cellBytes(keyspace.arena, root);
  // Redis 8.8 has no cell size, so its reply is kept for the sketches that it can have.
  reply.map(size === usualCellBytes ? 3 : 4);
  for (const name of ['width', 'depth'] as const) {
    reply.simple(name);
    reply.integer(keyspace.arena.f64(root, countMinFields[name]));
  }
  reply.simple('count');
  reply.bigint(storeOf(ctx).total(root));
  if (size === usualCellBytes) return;
  reply.simple('cell_size');
  reply.integer(size);
}

/** The TOPK commands. */
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { withKeyAccess } from '../key-access.ts';
import {
  addKey,
  changed,
  failArity,
  requireMemory,
  requireRoot,
} from '../probabilistic/command-support.ts';
import { bytesOfSketch, isWithinLimits, itemOf, limitsText, topKFields } from './layout.ts';
import { topKRows } from './rows.ts';
import type { TopKStore } from './store.ts';
import { topKTag } from './tag.ts';

export const topKCommands = family(topKRows, {
  'topk.add': add,
  'topk.count': count,
  'topk.incrby': incrementBy,
  'topk.info': info,
  'topk.list': list,
  'topk.query': query,
  'topk.reserve': reserve,
}).map(withKeyAccess);

const defaults = { width: 8, depth: 7, decay: 0.9 } as const;
const incrementMax = 100_000;
const noKey = 'TopK: key does not exist';
const badDecay = "TopK: invalid decay value. must be '<= 1' & '> 0'";
/** Redis's message has 28 spaces in the middle, so this one does too. */
const badIncrement = [
  'TopK: increment must be an integer greater or equal to 0',
  'and smaller or equal to 100,000',
].join(' '.repeat(28));

function storeOf(ctx: Context): TopKStore {
  return ctx.keyspace.values.store(topKTag);
}

function readRoot(ctx: Context): number {
  return requireRoot(ctx, ctx.readType(1, topKTag), noKey);
}

/** TOPK.RESERVE key topk [width depth decay] */
function reserve(ctx: Context): void {
  const { args } = ctx;
  if (args.count !== 3 && args.count !== 6) failArity(ctx);
  if (ctx.write(1) !== 0) fail('TopK: key already exists');
  const size = (index: number, name: string): number =>
    args.integerIn(index, 1, 0xffff_ffff, `TopK: invalid ${name}`);
  const k = size(2, 'k');
  const { decay, depth, width } =
    args.count === 3
      ? defaults
      : { width: size(3, 'width'), depth: size(4, 'depth'), decay: args.double(5, badDecay) };
  if (decay <= 0 || decay > 1) fail(badDecay);
  if (!isWithinLimits(k, width, depth)) fail(`TopK: the sketch would exceed ${limitsText}`);
  requireMemory(ctx, bytesOfSketch(k, width, depth));
  addKey(ctx, topKTag, storeOf(ctx).create(k, width, depth, decay));
  changed(ctx);
  ctx.reply.ok();
}

/** TOPK.ADD key item ... */
function add(ctx: Context): void {
  const root = requireRoot(ctx, ctx.writeType(1, topKTag), noKey);
  ctx.reply.array(ctx.args.count - 2);
  for (let i = 2; i < ctx.args.count; i++) addItem(ctx, root, i, 1);
  changed(ctx);
}

/**
 * TOPK.INCRBY key item increment ...
 *
 * As in Redis, an invalid increment causes its item and all later items to be skipped.
 */
function incrementBy(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count % 2 === 1) failArity(ctx);
  const root = requireRoot(ctx, ctx.writeType(1, topKTag), noKey);
  reply.array(args.count / 2 - 1);
  let isValid = true;
  for (let i = 2; i < args.count; i += 2) {
    const increment = args.safeInteger(i + 1);
    isValid &&= increment >= 0 && increment <= incrementMax;
    if (isValid) addItem(ctx, root, i, increment);
    else reply.error(badIncrement);
  }
  changed(ctx);
}

function addItem(ctx: Context, root: number, index: number, increment: number): void {
  const displaced = storeOf(ctx).add(root, ctx.args.slice(index), increment);
  if (displaced === undefined) ctx.reply.nullBulk();
  else ctx.reply.bulk(displaced, 0, displaced.length);
}

/** TOPK.QUERY key item ... */
function query(ctx: Context): void {
  const { args, reply } = ctx;
  const root = readRoot(ctx);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) reply.boolean(storeOf(ctx).find(root, args.slice(i)) >= 0);
}

/** TOPK.COUNT key item ... */
function count(ctx: Context): void {
  const { args, reply } = ctx;
  const root = readRoot(ctx);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) reply.integer(storeOf(ctx).estimate(root, args.slice(i)));
}

/** TOPK.LIST key [WITHCOUNT] */
function list(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  if (args.count > 3) failArity(ctx);
  const hasCounts = args.count === 3;
  if (hasCounts && !args.is(2, 'withcount')) fail('WITHCOUNT keyword expected');
  const root = readRoot(ctx);
  const listed = storeOf(ctx).list(root);
  reply.array(listed.length * (hasCounts ? 2 : 1));
  for (const each of listed) {
    const item = itemOf(keyspace.arena, root, each.entry)!;
    reply.bulk(item, 0, item.length);
    if (hasCounts) reply.integer(each.count);
  }
}

/** TOPK.INFO key */
function info(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const root = readRoot(ctx);
  reply.map(4);
  for (const name of ['k', 'width', 'depth'] as const) {
    reply.simple(name);
    reply.integer(keyspace.arena.f64(root, topKFields[name]));
  }
  reply.simple('decay');
  reply.double(keyspace.arena.f64(root, topKFields.decay));
}

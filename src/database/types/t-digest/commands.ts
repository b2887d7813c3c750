/** The TDIGEST commands. */

import { rootOf } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { withKeyAccess } from '../key-access.ts';
import {
  addKey,
  changed,
  failArity,
  findWord,
  replyFacts,
  requireRoot,
} from '../probabilistic/command-support.ts';
import { firstPart, partLength } from '../probabilistic/layout.ts';
import { Centroids, capacityOf } from './centroids.ts';
import { Estimator } from './estimator.ts';
import { tDigestRows } from './rows.ts';
import { centroidBytes, compressionMax, type TDigestStore, tDigestFields } from './store.ts';
import { tDigestTag } from './tag.ts';

export const tDigestCommands = family(tDigestRows, {
  'tdigest.add': add,
  'tdigest.byrank': (ctx) => byRank(ctx, false),
  'tdigest.byrevrank': (ctx) => byRank(ctx, true),
  'tdigest.cdf': cdf,
  'tdigest.create': create,
  'tdigest.info': info,
  'tdigest.max': (ctx) => extreme(ctx, tDigestFields.max),
  'tdigest.merge': merge,
  'tdigest.min': (ctx) => extreme(ctx, tDigestFields.min),
  'tdigest.quantile': quantile,
  'tdigest.rank': (ctx) => rank(ctx, false),
  'tdigest.reset': reset,
  'tdigest.revrank': (ctx) => rank(ctx, true),
  'tdigest.trimmed_mean': trimmedMean,
}).map(withKeyAccess);

const defaultCompression = 100;
const prefix = 'ERR T-Digest:';
const noKey = `${prefix} key does not exist`;
const wrongKeyword = `${prefix} wrong keyword`;
const overflow = `${prefix} overflow detected`;

function storeOf(ctx: Context): TDigestStore {
  return ctx.keyspace.values.store(tDigestTag);
}

function readRoot(ctx: Context, index = 1): number {
  return requireRoot(ctx, ctx.readType(index, tDigestTag), noKey);
}

/** Parses the arguments after the key. */
function numbers({ args }: Context, parse: (index: number) => number): number[] {
  return Array.from({ length: args.count - 2 }, (_, i) => parse(i + 2));
}

function readCompression({ args }: Context, index: number): number {
  const compression = args.integer(index, `${prefix} error parsing compression parameter`);
  if (compression <= 0) fail(`${prefix} compression parameter needs to be a positive integer`);
  if (compression > compressionMax)
    fail(`${prefix} compression exceeds the limit of ${compressionMax}`);
  return compression;
}

/** Stores the digest in the existing key `ref`, or in a new key if `ref` is 0, and replies OK. */
function finish(ctx: Context, ref: number, digest: Centroids): void {
  const store = storeOf(ctx);
  if (!Number.isSafeInteger(digest.total)) fail(overflow);
  if (ref === 0) addKey(ctx, tDigestTag, store.create(digest));
  else store.save(rootOf(store.arena, ref), digest);
  changed(ctx);
  ctx.reply.ok();
}

/** TDIGEST.CREATE key [COMPRESSION compression] */
function create(ctx: Context): void {
  const { args } = ctx;
  if (args.count !== 2 && args.count !== 4) failArity(ctx);
  if (ctx.writeType(1, tDigestTag) !== 0) fail(`${prefix} key already exists`);
  if (args.count === 4 && !args.is(2, 'compression')) fail(wrongKeyword);
  finish(ctx, 0, new Centroids(args.count === 4 ? readCompression(ctx, 3) : defaultCompression));
}

/** TDIGEST.RESET key */
function reset(ctx: Context): void {
  const ref = ctx.writeType(1, tDigestTag);
  const root = requireRoot(ctx, ref, noKey);
  finish(ctx, ref, new Centroids(ctx.keyspace.arena.f64(root, tDigestFields.compression)));
}

/** TDIGEST.ADD key value ... */
function add(ctx: Context): void {
  const ref = ctx.writeType(1, tDigestTag);
  const digest = storeOf(ctx).load(requireRoot(ctx, ref, noKey));
  const values = numbers(ctx, (i) => {
    const value = ctx.args.double(i, `${prefix} error parsing val parameter`);
    return Number.isFinite(value)
      ? value
      : fail(`${prefix} val parameter needs to be a finite number`);
  });
  digest.addValues(new Float64Array(values));
  finish(ctx, ref, digest);
}

/** TDIGEST.MERGE destination numkeys source ... [COMPRESSION compression] [OVERRIDE] */
function merge(ctx: Context): void {
  const { args } = ctx;
  const store = storeOf(ctx);
  const count = args.integer(2, `${prefix} error parsing numkeys`);
  if (count <= 0) fail(`${prefix} numkeys needs to be a positive integer`);
  const end = 3 + count;
  if (end > args.count) failArity(ctx);
  const at = findWord(ctx, 'compression', end);
  if (at === args.count - 1) failArity(ctx);
  const given = at < 0 ? undefined : readCompression(ctx, at + 1);
  const overrides = findWord(ctx, 'override', end) >= 0;
  if (end < args.count && at < 0 && !overrides) fail(wrongKeyword);
  const ref = ctx.writeType(1, tDigestTag);
  const sources = Array.from({ length: count }, (_, i) => readRoot(ctx, 3 + i));
  const kept = ref === 0 || overrides ? [] : [rootOf(store.arena, ref)];
  const inherited = (kept.length > 0 ? kept : sources).reduce(
    (most, root) => Math.max(most, store.arena.f64(root, tDigestFields.compression)),
    0,
  );
  const digest = new Centroids(given ?? inherited);
  for (const root of [...kept, ...sources]) digest.merge(store.load(root));
  finish(ctx, ref, digest);
}

/** TDIGEST.MIN key, and TDIGEST.MAX */
function extreme(ctx: Context, field: number): void {
  const { arena } = ctx.keyspace;
  const root = readRoot(ctx);
  ctx.reply.double(
    arena.f64(root, tDigestFields.total) === 0 ? Number.NaN : arena.f64(root, field),
  );
}

/** Replies with an estimate for each input, or with NaN if the digest is empty. */
function replyEstimates(
  { reply }: Context,
  digest: Centroids,
  inputs: readonly number[],
  estimate: (estimator: Estimator, input: number) => number,
): void {
  const estimator = new Estimator(digest);
  reply.array(inputs.length);
  for (const input of inputs)
    reply.double(digest.total === 0 ? Number.NaN : estimate(estimator, input));
}

/** TDIGEST.QUANTILE key quantile ... */
function quantile(ctx: Context): void {
  const digest = storeOf(ctx).load(readRoot(ctx));
  const quantiles = numbers(ctx, (i) => {
    const value = ctx.args.double(i, `${prefix} error parsing quantile`);
    return value >= 0 && value <= 1 ? value : fail(`${prefix} quantile should be in [0,1]`);
  });
  replyEstimates(ctx, digest, quantiles, (estimator, q) => estimator.valueAt(q * digest.total));
}

/** TDIGEST.CDF key value ... */
function cdf(ctx: Context): void {
  const digest = storeOf(ctx).load(readRoot(ctx));
  const values = numbers(ctx, (i) => ctx.args.double(i, `${prefix} error parsing cdf`));
  replyEstimates(ctx, digest, values, (estimator, value) => estimator.rankOf(value) / digest.total);
}

/**
 * Reproduces the rounding error that Redis gets by converting a rank to a quantile and back, so
 * that the replies are the same.
 */
function rounded(position: number, total: number): number {
  return (position / total) * total;
}

/** TDIGEST.BYRANK key rank ..., and TDIGEST.BYREVRANK */
function byRank(ctx: Context, isReversed: boolean): void {
  const digest = storeOf(ctx).load(readRoot(ctx));
  const { max, total } = digest;
  const ranks = numbers(ctx, (i) => {
    const value = ctx.args.integer(i, `${prefix} error parsing rank`);
    return value >= 0 ? value : fail(`${prefix} rank needs to be non negative`);
  });
  replyEstimates(ctx, digest, ranks, (estimator, wanted) => {
    if (wanted >= total) return isReversed ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
    if (isReversed && wanted === 0) return max;
    return estimator.valueAt(rounded(isReversed ? total - 1 - wanted : wanted, total));
  });
}

/** TDIGEST.RANK key value ..., and TDIGEST.REVRANK. Both round halves down. */
function rank(ctx: Context, isReversed: boolean): void {
  const { args, reply } = ctx;
  const digest = storeOf(ctx).load(readRoot(ctx));
  const { max, min, total } = digest;
  const values = numbers(ctx, (i) => args.double(i, `${prefix} error parsing value`));
  const estimator = new Estimator(digest);
  reply.array(values.length);
  for (const value of values) {
    if (total === 0) reply.integer(-2);
    else if (isReversed ? value > max : value < min) reply.integer(-1);
    else {
      const below = rounded(estimator.rankOf(value), total);
      reply.integer(isReversed ? total - Math.round(below) : Math.max(0, Math.ceil(below - 0.5)));
    }
  }
}

/** TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile */
function trimmedMean(ctx: Context): void {
  const { args } = ctx;
  const digest = storeOf(ctx).load(readRoot(ctx));
  const low = args.double(2, `${prefix} error parsing low_cut_percentile`);
  const high = args.double(3, `${prefix} error parsing high_cut_percentile`);
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1) {
    fail(`${prefix} low_cut_percentile and high_cut_percentile should be in [0,1]`);
  }
  if (low >= high) fail(`${prefix} low_cut_percentile should be lower than high_cut_percentile`);
  ctx.reply.double(digest.total === 0 ? Number.NaN : new Estimator(digest).trimmedMean(low, high));
}

/** TDIGEST.INFO key */
function info(ctx: Context): void {
  const { arena } = ctx.keyspace;
  const ref = ctx.readType(1, tDigestTag);
  const root = requireRoot(ctx, ref, noKey);
  const compression = arena.f64(root, tDigestFields.compression);
  const total = arena.f64(root, tDigestFields.total);
  replyFacts(ctx.reply, [
    ['Compression', compression],
    ['Capacity', capacityOf(compression)],
    ['Merged nodes', partLength(arena, root, firstPart) / centroidBytes],
    ['Unmerged nodes', 0],
    ['Merged weight', total],
    ['Unmerged weight', 0],
    ['Observations', total],
    ['Total compressions', arena.f64(root, tDigestFields.passes)],
    ['Memory usage', storeOf(ctx).bytesUsed(ref)],
  ]);
}

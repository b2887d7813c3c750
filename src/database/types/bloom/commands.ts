/** The Bloom filter commands (BF.*). */

import { rootOf, setRoot } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import { probabilisticDirectives } from '../../engine/config/directives/probabilistic.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { withKeyAccess } from '../key-access.ts';
import { chunkAfter, headerIterator, replyChunk, storeChunk } from '../probabilistic/chunks.ts';
import {
  addKey,
  changed,
  exceedsMemory,
  failArity,
  filterErrors,
  findWord,
  propagateArguments,
  replyFacts,
  requireMemory,
  requireRoot,
  rootIfType,
} from '../probabilistic/command-support.ts';
import { filterBytesMax, partCount, totalLength } from '../probabilistic/layout.ts';
import { canAppend, decodeHeader, encodeHeader, type Header, subFiltersOf } from './formats.ts';
import { bloomRows } from './rows.ts';
import { type BloomStore, bloomFields, bloomOptions, hashItem, planSubFilter } from './store.ts';
import { bloomTag } from './tag.ts';

export const bloomCommands = family(bloomRows, {
  'bf.add': add,
  'bf.card': card,
  'bf.debug': debug,
  'bf.exists': exists,
  'bf.info': info,
  'bf.insert': insert,
  'bf.loadchunk': loadChunk,
  'bf.madd': (ctx) => addItems(ctx, 2, settingsOf(ctx)),
  'bf.mexists': existsEach,
  'bf.reserve': reserve,
  'bf.scandump': scanDump,
}).map(withKeyAccess);

const capacityMax = probabilisticDirectives['bf-initial-size'].max;
const expansionMax = probabilisticDirectives['bf-expansion-factor'].max;
/** A requested error rate above this limit is lowered to the limit. */
const errorRateMax = 0.25;
const badData = 'ERR received bad data';

interface Settings {
  errorRate: number;
  capacity: number;
  expansion: number;
  isNonScaling: boolean;
}

function storeOf(ctx: Context): BloomStore {
  return ctx.keyspace.values.store(bloomTag);
}

function settingsOf({ engine: { config } }: Context): Settings {
  return {
    errorRate: Number(config.text('bf-error-rate')),
    capacity: config.integer('bf-initial-size'),
    expansion: config.integer('bf-expansion-factor'),
    isNonScaling: false,
  };
}

/** BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING] */
function reserve(ctx: Context): void {
  const { args } = ctx;
  if (args.count > 7) failArity(ctx);
  const settings = settingsOf(ctx);
  settings.errorRate = args.double(2, 'ERR bad error rate');
  if (settings.errorRate <= 0 || settings.errorRate >= 1) {
    fail('ERR error rate must be in the range (0.000000, 1.000000)');
  }
  settings.capacity = args.integer(3, 'ERR bad capacity');
  if (settings.capacity < 1 || settings.capacity > capacityMax) {
    fail(`ERR capacity must be in the range [1, ${capacityMax}]`);
  }
  settings.isNonScaling = findWord(ctx, 'nonscaling', 4) >= 0;
  const at = findWord(ctx, 'expansion', 4);
  if (at === args.count - 1) fail('ERR no expansion');
  if (at >= 0) {
    settings.expansion = args.integer(at + 1, 'ERR bad expansion');
    if (settings.expansion < 0 || settings.expansion > expansionMax) {
      fail(`ERR expansion must be in the range [0, ${expansionMax}]`);
    }
    if (settings.isNonScaling && settings.expansion > 0) fail('Nonscaling filters cannot expand');
  }
  if (ctx.writeType(1, bloomTag) !== 0) fail(filterErrors.exists);
  create(ctx, settings);
  changed(ctx);
  ctx.reply.ok();
}

/**
 * Creates the key and returns its record. The new filter is propagated as BF.LOADCHUNK with its
 * header, because a replica or a restarted server may be configured with other defaults.
 */
function create(ctx: Context, settings: Settings): number {
  const { capacity, expansion } = settings;
  const isNonScaling = settings.isNonScaling || expansion === 0;
  const errorRate = Math.min(settings.errorRate, errorRateMax);
  // Successive sub-filters get 1/2, 1/4, … of the requested error rate, so that the sum of their
  // rates stays within the requested rate.
  const first = planSubFilter(capacity, isNonScaling ? errorRate : errorRate / 2);
  const options =
    bloomOptions.exactSize | bloomOptions.hash64 | (isNonScaling ? bloomOptions.nonScaling : 0);
  const ref = createFrom(ctx, { items: 0, count: 1, options, expansion, subFilters: [first] });
  if (ctx.isFed) {
    const { arena } = ctx.keyspace;
    ctx.propagateAs(
      'BF.LOADCHUNK',
      ctx.args.slice(1),
      headerIterator,
      encodeHeader(arena, rootOf(arena, ref)),
    );
  }
  return ref;
}

function createFrom(ctx: Context, { expansion, items, options, subFilters }: Header): number {
  const bytes = subFilters.reduce((sum, { bits }) => sum + bits / 8, 0);
  if (bytes > filterBytesMax) fail(filterErrors.tooLarge);
  requireMemory(ctx, bytes);
  const store = storeOf(ctx);
  let root = store.create(items, options, expansion);
  for (const filter of subFilters) root = store.addSubFilter(root, filter);
  return addKey(ctx, bloomTag, root);
}

/** BF.ADD key item */
function add(ctx: Context): void {
  const found = ctx.writeType(1, bloomTag);
  const outcome = addItem(ctx, found === 0 ? create(ctx, settingsOf(ctx)) : found, 2);
  if (typeof outcome === 'string') fail(outcome);
  if (found === 0) propagateArguments(ctx, 3);
  changed(ctx);
  ctx.reply.boolean(outcome);
}

/** BF.INSERT key [CAPACITY n] [ERROR rate] [EXPANSION n] [NOCREATE] [NONSCALING] ITEMS item ... */
function insert(ctx: Context): void {
  const { args } = ctx;
  const settings = settingsOf(ctx);
  let creates = true;
  let at = 2;
  const value = (): number => (++at < args.count ? at : failArity(ctx));
  for (; at < args.count && !args.is(at, 'items'); at++) {
    if (args.is(at, 'nocreate')) creates = false;
    else if (args.is(at, 'nonscaling')) settings.isNonScaling = true;
    else if (args.is(at, 'capacity')) {
      settings.capacity = args.integerIn(value(), 1, capacityMax, 'Bad capacity');
    } else if (args.is(at, 'expansion')) {
      settings.expansion = args.integerIn(value(), 0, expansionMax, 'Bad expansion');
    } else if (args.is(at, 'error')) {
      settings.errorRate = args.double(value(), 'Bad error rate');
      if (settings.errorRate <= 0 || settings.errorRate >= 1) fail('Bad error rate');
    } else fail(filterErrors.unknownArgument);
  }
  addItems(ctx, value(), creates ? settings : undefined);
}

/**
 * Adds the items in the arguments from index `first` on. If an item is refused, its error is the
 * last element of the reply and the remaining items are skipped.
 */
function addItems(ctx: Context, first: number, settings: Settings | undefined): void {
  const { args, reply } = ctx;
  const found = ctx.writeType(1, bloomTag);
  const ref = found === 0 ? create(ctx, settings ?? fail(filterErrors.notFound)) : found;
  const mark = reply.deferArray();
  let at = first;
  for (; at < args.count; at++) {
    const outcome = addItem(ctx, ref, at);
    if (typeof outcome === 'string') {
      reply.error(outcome);
      break;
    }
    reply.boolean(outcome);
  }
  reply.closeArray(mark, Math.min(at + 1, args.count) - first);
  if (at === first) return;
  if (at < args.count || found === 0) propagateArguments(ctx, at);
  changed(ctx);
}

/**
 * Adds the item in argument `index`. Returns true if the item was new, false if it seems to be
 * present already, or an error message.
 */
function addItem(ctx: Context, ref: number, index: number): boolean | string {
  const { args } = ctx;
  const store = storeOf(ctx);
  hashItem(args.bytes, args.start(index), args.end(index));
  const outcome = store.add(rootOf(store.arena, ref));
  if (outcome !== 'full') return outcome === 'added';
  return grow(ctx, ref) ?? store.add(rootOf(store.arena, ref)) === 'added';
}

/** Appends a sub-filter, or returns an error. */
function grow(ctx: Context, ref: number): string | undefined {
  const store = storeOf(ctx);
  const { arena } = store;
  const root = rootOf(arena, ref);
  if (!store.isScaling(root)) return 'ERR non scaling filter is full';
  const next = store.nextSubFilter(root);
  if (!canAppend(partCount(arena, root), next)) return 'ERR problem inserting into filter';
  if (totalLength(arena, root) + next.bits / 8 > filterBytesMax) return filterErrors.tooLarge;
  if (exceedsMemory(ctx, next.bits / 8)) return replyErrors.oom;
  setRoot(arena, ref, store.addSubFilter(root, next));
  return undefined;
}

/** BF.EXISTS key item */
function exists(ctx: Context): void {
  ctx.reply.boolean(has(ctx, rootIfType(ctx, bloomTag), 2));
}

/** BF.MEXISTS key item ... */
function existsEach(ctx: Context): void {
  const root = rootIfType(ctx, bloomTag);
  ctx.reply.array(ctx.args.count - 2);
  for (let i = 2; i < ctx.args.count; i++) ctx.reply.boolean(has(ctx, root, i));
}

function has(ctx: Context, root: number, index: number): boolean {
  if (root === 0) return false;
  const { args } = ctx;
  hashItem(args.bytes, args.start(index), args.end(index));
  return storeOf(ctx).has(root);
}

/** BF.CARD key */
function card(ctx: Context): void {
  const { arena } = ctx.keyspace;
  const ref = ctx.readType(1, bloomTag);
  ctx.reply.integer(ref === 0 ? 0 : arena.f64(rootOf(arena, ref), bloomFields.items));
}

/** BF.INFO key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION] */
function info(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count > 3) failArity(ctx);
  const ref = ctx.readType(1, bloomTag);
  const root = requireRoot(ctx, ref, filterErrors.notFound);
  const store = storeOf(ctx);
  const { arena } = store;
  const subFilters = subFiltersOf(arena, root);
  const capacity = subFilters.reduce((sum, filter) => sum + filter.capacity, 0);
  const facts = [
    ['Capacity', Math.min(capacity, Number.MAX_SAFE_INTEGER)],
    ['Size', store.bytesUsed(ref)],
    ['Number of filters', subFilters.length],
    ['Number of items inserted', arena.f64(root, bloomFields.items)],
    ['Expansion rate', store.isScaling(root) ? arena.f64(root, bloomFields.expansion) : undefined],
  ] as const;
  if (args.count === 2) {
    replyFacts(reply, facts);
    return;
  }
  const index = ['capacity', 'size', 'filters', 'items', 'expansion'].findIndex((word) =>
    args.is(2, word),
  );
  const fact = facts[index] ?? fail('Invalid information value');
  if (reply.resp === 3) {
    replyFacts(reply, [fact]);
    return;
  }
  reply.array(1);
  if (fact[1] === undefined) reply.nullBulk();
  else reply.integer(fact[1]);
}

/** BF.DEBUG key */
function debug(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const root = requireRoot(ctx, ctx.readType(1, bloomTag), filterErrors.notFound);
  const subFilters = subFiltersOf(keyspace.arena, root);
  reply.array(1 + subFilters.length);
  reply.bulkText(`size:${keyspace.arena.f64(root, bloomFields.items)}`);
  for (const { bits, capacity, errorRate, hashes, items } of subFilters) {
    reply.bulkText(
      `bytes:${bits / 8} bits:${bits} hashes:${hashes} hashwidth:64 capacity:${capacity} ` +
        `size:${items} ratio:${formatRate(errorRate)}`,
    );
  }
}

/** Like C's `%g`, for a number between 0 and 1. */
function formatRate(rate: number): string {
  const [mantissa, exponent] = rate.toExponential(5).split('e-');
  if (exponent === undefined || Number(exponent) <= 4) return String(Number(rate.toPrecision(6)));
  return `${Number(mantissa)}e-${exponent.padStart(2, '0')}`;
}

/** BF.SCANDUMP key iterator */
function scanDump(ctx: Context): void {
  const root = requireRoot(ctx, ctx.readType(1, bloomTag), filterErrors.notFound);
  const iterator = ctx.args.integer(2, 'Second argument must be numeric');
  if (iterator === 0) {
    replyChunk(ctx.reply, headerIterator, encodeHeader(ctx.keyspace.arena, root));
    return;
  }
  const chunk = chunkAfter(storeOf(ctx), root, iterator);
  if (chunk === undefined) replyChunk(ctx.reply, 0, new Uint8Array(0));
  else replyChunk(ctx.reply, iterator + chunk.length, chunk);
}

/** BF.LOADCHUNK key iterator data */
function loadChunk(ctx: Context): void {
  const iterator = ctx.args.integer(2, 'ERR Second argument must be numeric');
  const bytes = ctx.args.slice(3);
  const ref = ctx.writeType(1, bloomTag);
  if (ref === 0 && iterator === headerIterator) {
    createFrom(ctx, decodeHeader(bytes) ?? fail(badData));
  } else {
    const root = requireRoot(ctx, ref, filterErrors.notFound);
    if (iterator < Math.max(1, bytes.length)) fail(badData);
    const outcome = storeChunk(storeOf(ctx), root, { bytes, iterator });
    if (outcome === 'outside') fail('ERR invalid offset - no link found');
    if (outcome === 'tooLong') fail('ERR invalid chunk - Too big for current filter');
  }
  changed(ctx);
  ctx.reply.ok();
}

/** The cuckoo filter commands (CF.*). */
import { asciiLower } from '../../../common/base/ascii.ts';
import { rootOf, setRoot, typeOf } from '../../../storage/values/value.ts';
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
import {
  decodeHeader,
  encodeHeader,
  type Header,
  headerOf,
  subFiltersMax,
  totalBytes,
} from './formats.ts';
import { cuckooRows } from './rows.ts';
import { type CuckooStore, cuckooFields, subFilterBytes } from './store.ts';
import { cuckooTag } from './tag.ts';

export const cuckooCommands = family(cuckooRows, {
  'cf.add': (ctx) => add(ctx, false),
  'cf.addnx': (ctx) => add(ctx, true),
  'cf.compact': compact,
  'cf.count': count,
  'cf.debug': debug,
  'cf.del': remove,
  'cf.exists': (ctx) => ctx.reply.boolean(has(ctx, rootIfType(ctx, cuckooTag), 2)),
  'cf.info': info,
  'cf.insert': (ctx) => insert(ctx, false),
  'cf.insertnx': (ctx) => insert(ctx, true),
  'cf.loadchunk': loadChunk,
  'cf.mexists': existsEach,
  'cf.reserve': reserve,
  'cf.scandump': scanDump,
}).map(withKeyAccess);

const capacityMax = probabilisticDirectives['cf-initial-size'].max;
const settingNames = [
  'cf-initial-size',
  'cf-bucket-size',
  'cf-max-iterations',
  'cf-expansion-factor',
] as const;
/**
 * As in Redis, `cf-max-expansions` is checked only before a command, so one command can exceed it.
 * Such a command stops growing the filter at this many sub-filters, because adding each further
 * item would require a search of all of them.
 */
const subFiltersPerCommandMax = 1024;
const noMoreExpansions = 'Maximum expansions reached';
const invalidPosition = 'Invalid position';

/** The possible results of adding an item, with the values that CF.INSERTNX replies with. */
const added = 1;
const present = 0;
const full = -1;

interface Settings {
  capacity: number;
  bucketSize: number;
  iterationsMax: number;
  expansion: number;
}

function storeOf(ctx: Context): CuckooStore {
  return ctx.keyspace.values.store(cuckooTag);
}

function settingsOf({ engine }: Context): Settings {
  const [capacity, bucketSize, iterationsMax, expansion] = settingNames.map((name) =>
    engine.config.integer(name),
  );
  return { capacity, bucketSize, iterationsMax, expansion };
}

/** CF.RESERVE key capacity [BUCKETSIZE size] [MAXITERATIONS count] [EXPANSION factor] */
function reserve(ctx: Context): void {
  const { args, engine } = ctx;
  if (args.count % 2 === 0) failArity(ctx);
  const option = (word: string, directive: (typeof settingNames)[number]): number => {
    const at = findWord(ctx, asciiLower(word), 3) + 1;
    if (at === 0) return engine.config.integer(directive);
    const { max, min } = probabilisticDirectives[directive];
    const unreadable = `Couldn't parse ${word}`;
    const value = at < args.count ? args.integer(at, unreadable) : fail(unreadable);
    if (value < min || value > max) fail(`${word}: value must be in the range [${min}, ${max}]`);
    return value;
  };
  const settings = {
    capacity: args.integer(2, 'Bad capacity'),
    iterationsMax: option('MAXITERATIONS', 'cf-max-iterations'),
    bucketSize: option('BUCKETSIZE', 'cf-bucket-size'),
    expansion: option('EXPANSION', 'cf-expansion-factor'),
  };
  if (settings.capacity < 2 * settings.bucketSize || settings.capacity > capacityMax) {
    fail(`Capacity must be in the range [2 * BUCKETSIZE, ${capacityMax}]`);
  }
  if (ctx.writeType(1, cuckooTag) !== 0) fail(filterErrors.exists);
  create(ctx, settings);
  changed(ctx);
  ctx.reply.ok();
}

/** The least power of two that is not below `value`, or 0 for 0. */
function roundUp(value: number): number {
  return value <= 1 ? value : 2 ** (32 - Math.clz32(value - 1));
}

/**
 * Creates the key and returns its record (the memory block that stores the key). The creation is
 * propagated as a CF.LOADCHUNK command that carries the filter's header, because a replica or a
 * restarted server may be configured with other defaults.
 */
function create(
  ctx: Context,
  { bucketSize, capacity, expansion, iterationsMax }: Settings,
): number {
  const buckets = roundUp(Math.max(1, Math.floor(capacity / bucketSize)));
  const shape = { buckets, bucketSize, iterationsMax, expansion: roundUp(expansion) };
  const ref = createFrom(ctx, { ...shape, subFilters: 1, items: 0, deletes: 0 });
  if (ctx.isFed) {
    const { arena } = ctx.keyspace;
    const header = encodeHeader(arena, rootOf(arena, ref));
    ctx.propagateAs('CF.LOADCHUNK', ctx.args.slice(1), headerIterator, header);
  }
  return ref;
}

function createFrom(ctx: Context, header: Header): number {
  const bytes = totalBytes(header);
  if (bytes > filterBytesMax) fail(filterErrors.tooLarge);
  requireMemory(ctx, bytes);
  const store = storeOf(ctx);
  let root = store.create(header);
  for (let i = 0; i < header.subFilters; i++) root = store.addPart(root, subFilterBytes(header, i));
  return addKey(ctx, cuckooTag, root);
}

/**
 * Returns the record of the key to add items to. `found` is the key's existing record, or 0 if the
 * key must be created. Fails if the filter has reached `cf-max-expansions`.
 */
function prepare(ctx: Context, found: number, settings: Settings | undefined): number {
  const { engine, keyspace, session } = ctx;
  const ref = found === 0 ? create(ctx, settings ?? settingsOf(ctx)) : found;
  const subFilters = partCount(keyspace.arena, rootOf(keyspace.arena, ref));
  const isAtLimit = !session.repeats && subFilters >= engine.config.integer('cf-max-expansions');
  if (found === 0 && isAtLimit) changed(ctx);
  return isAtLimit ? fail(noMoreExpansions) : ref;
}

/** CF.ADD key item, and CF.ADDNX */
function add(ctx: Context, isUnique: boolean): void {
  const found = ctx.writeType(1, cuckooTag);
  const outcome = addItem(ctx, prepare(ctx, found, undefined), 2, isUnique);
  if (typeof outcome === 'string') fail(outcome);
  if (outcome === full) fail('Filter is full');
  if (found === 0) propagateArguments(ctx, 3);
  changed(ctx);
  ctx.reply.boolean(outcome === added);
}

/** CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item ..., and CF.INSERTNX */
function insert(ctx: Context, isUnique: boolean): void {
  const { args, reply } = ctx;
  const settings = settingsOf(ctx);
  let creates = true;
  let at = 2;
  const value = (): number => (++at < args.count ? at : failArity(ctx));
  for (; at < args.count && !args.is(at, 'items'); at++) {
    if (args.is(at, 'nocreate')) creates = false;
    else if (args.is(at, 'capacity')) {
      settings.capacity = args.integer(value(), 'Bad capacity');
      // A command from the primary or the AOF passed this check when it first ran, possibly with a
      // different bucket size.
      const capacityMin = ctx.session.repeats ? 1 : 2 * settings.bucketSize;
      if (settings.capacity < capacityMin || settings.capacity > capacityMax) {
        fail(`Capacity must be in the range [cf-bucket-size * 2, ${capacityMax}]`);
      }
    } else fail(filterErrors.unknownArgument);
  }
  const first = value();
  const found = ctx.writeType(1, cuckooTag);
  if (found === 0 && !creates) fail(filterErrors.notFound);
  const ref = prepare(ctx, found, settings);
  reply.array(args.count - first);
  for (; at < args.count; at++) {
    const outcome = addItem(ctx, ref, at, isUnique);
    if (typeof outcome === 'string') {
      for (let rest = at; rest < args.count; rest++) reply.error(outcome);
      break;
    }
    if (isUnique || reply.resp === 2) reply.integer(outcome);
    else reply.boolean(outcome === added);
  }
  if (at === first) return;
  if (at < args.count || found === 0) propagateArguments(ctx, at);
  changed(ctx);
}

/** Returns `added`, `present`, `full`, or the reason why the filter could not grow. */
function addItem(ctx: Context, ref: number, index: number, isUnique: boolean): number | string {
  const store = storeFor(ctx, index);
  const { arena } = store;
  const root = rootOf(arena, ref);
  if (isUnique && store.has(root)) return present;
  if (store.add(root)) return added;
  if (arena.f64(root, cuckooFields.expansion) === 0) return full;
  const header = headerOf(arena, root);
  const allowed = Math.max(subFiltersPerCommandMax, ctx.engine.config.integer('cf-max-expansions'));
  if (header.subFilters >= (ctx.session.repeats ? subFiltersMax : allowed)) return noMoreExpansions;
  const bytes = subFilterBytes(header, header.subFilters);
  if (totalLength(arena, root) + bytes > filterBytesMax) return filterErrors.tooLarge;
  if (exceedsMemory(ctx, bytes)) return replyErrors.oom;
  setRoot(arena, ref, store.addPart(root, bytes));
  store.add(rootOf(arena, ref));
  return added;
}

/** Hashes the item in argument `index` and returns the store, ready to operate on that item. */
function storeFor(ctx: Context, index: number): CuckooStore {
  const { args } = ctx;
  const store = storeOf(ctx);
  store.hashItem(args.bytes, args.start(index), args.end(index));
  return store;
}

function has(ctx: Context, root: number, index: number): boolean {
  return root !== 0 && storeFor(ctx, index).has(root);
}

/** CF.MEXISTS key item ... */
function existsEach(ctx: Context): void {
  const root = rootIfType(ctx, cuckooTag);
  ctx.reply.array(ctx.args.count - 2);
  for (let i = 2; i < ctx.args.count; i++) ctx.reply.boolean(has(ctx, root, i));
}

/** CF.COUNT key item */
function count(ctx: Context): void {
  const root = rootIfType(ctx, cuckooTag);
  ctx.reply.integer(root === 0 ? 0 : storeFor(ctx, 2).count(root));
}

/**
 * Returns the filter's root block for writing. Fails with `error` both for a missing key and for a
 * key of another type.
 */
function rootToChange(ctx: Context, error: string): number {
  const { arena } = ctx.keyspace;
  const ref = ctx.write(1);
  return ref !== 0 && typeOf(arena, ref) === cuckooTag ? rootOf(arena, ref) : fail(error);
}

/** CF.DEL key item */
function remove(ctx: Context): void {
  const root = rootToChange(ctx, 'Not found');
  const isDeleted = storeFor(ctx, 2).delete(root);
  changed(ctx);
  ctx.reply.boolean(isDeleted);
}

/** CF.COMPACT key */
function compact(ctx: Context): void {
  if (ctx.args.count !== 2) failArity(ctx);
  // The command lacks the `write` flag, so the usual check for read-only replicas does not apply.
  if (ctx.engine.config.replicaOf() !== undefined && !ctx.session.repeats) {
    fail("READONLY You can't write against a read only replica.");
  }
  storeOf(ctx).compact(rootToChange(ctx, 'Cuckoo filter was not found'), true);
  changed(ctx);
  ctx.reply.ok();
}

/** CF.INFO key */
function info(ctx: Context): void {
  const ref = ctx.readType(1, cuckooTag);
  const header = headerOf(ctx.keyspace.arena, requireRoot(ctx, ref, filterErrors.notFound));
  replyFacts(ctx.reply, [
    ['Size', storeOf(ctx).bytesUsed(ref)],
    ['Number of buckets', header.buckets],
    ['Number of filters', header.subFilters],
    ['Number of items inserted', header.items],
    ['Number of items deleted', header.deletes],
    ['Bucket size', header.bucketSize],
    ['Expansion rate', header.expansion],
    ['Max iterations', header.iterationsMax],
  ]);
}

/** CF.DEBUG key */
function debug(ctx: Context): void {
  const root = requireRoot(ctx, ctx.readType(1, cuckooTag), filterErrors.notFound);
  const { bucketSize, buckets, deletes, expansion, items, iterationsMax, subFilters } = headerOf(
    ctx.keyspace.arena,
    root,
  );
  ctx.reply.bulkText(
    `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deletes} ` +
      `filters:${subFilters} max_iterations:${iterationsMax} expansion:${expansion}`,
  );
}

/** CF.SCANDUMP key iterator. As in Redis, an empty filter has no chunks. */
function scanDump(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const iterator = args.integerIn(2, 0, Number.POSITIVE_INFINITY, invalidPosition);
  const root = requireRoot(ctx, ctx.readType(1, cuckooTag), filterErrors.notFound);
  if (keyspace.arena.f64(root, cuckooFields.items) === 0) replyChunk(reply, 0);
  else if (iterator === 0) replyChunk(reply, headerIterator, encodeHeader(keyspace.arena, root));
  else {
    const chunk = chunkAfter(storeOf(ctx), root, iterator);
    replyChunk(reply, chunk === undefined ? 0 : iterator + chunk.length, chunk);
  }
}

/** CF.LOADCHUNK key iterator data */
function loadChunk(ctx: Context): void {
  const iterator = ctx.args.integer(2, invalidPosition);
  if (iterator === 0) fail(invalidPosition);
  const bytes = ctx.args.slice(3);
  const ref = ctx.writeType(1, cuckooTag);
  if (iterator === headerIterator) {
    if (ref !== 0) fail(filterErrors.exists);
    createFrom(ctx, decodeHeader(bytes) ?? fail('Invalid header'));
  } else {
    const root = requireRoot(ctx, ref, filterErrors.notFound);
    if (storeChunk(storeOf(ctx), root, { bytes, iterator }) !== 'stored')
      fail("Couldn't load chunk!");
  }
  changed(ctx);
  ctx.reply.ok();
}

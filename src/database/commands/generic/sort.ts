/**
 * SORT: orders the elements of a list, set or sorted set, and returns them or the values that the
 * GET patterns find for them. An element's weight is the value that the BY pattern finds.
 *
 *   parse ──▶ load ──▶ weigh (BY) ──▶ order ──▶ LIMIT ──▶ reply, or store as a list (STORE)
 *                      └─ BY without `*`: a list or sorted set keeps its order
 *
 * (1) Elements are copied before any other key is looked up, because a lookup may delete keys.
 * (2) The error for a non-numeric weight is reported only after all lookups, as in Redis.
 * (3) A stored result is propagated as a value unless it is a plain numeric sort. Patterns hide
 *     expired hash fields, ALPHA depends on the locale, and a set's order decides between ties.
 */

import { keySlot, patternSlot } from '../../../common/base/crc16.ts';
import { systemMemory } from '../../../common/base/system-memory.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { temporaryArray } from '../../../storage/memory/temporary-arrays.ts';
import { ByteList } from '../../../storage/structures/byte-list.ts';
import { Element } from '../../../storage/structures/element.ts';
import { indexes, sortBytesPerItem } from '../../../storage/structures/index-sort.ts';
import { listLength } from '../../../storage/values/list.ts';
import { encodings, typeOf, types } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import { requireRoom } from '../../engine/allocation-guard.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeapForObjects } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { lengthened } from '../list/list-changes.ts';
import { propagateValue } from '../propagate-value.ts';
import { liveSet } from '../set/set-times.ts';
import { scoreOf, sortElements } from './sort-order.ts';
import { SortPattern } from './sort-pattern.ts';

/** The heap that a GET pattern takes. */
const patternBytes = 128;

interface SortOptions {
  isDescending: boolean;
  isAlpha: boolean;
  skip: number;
  /** The count given with LIMIT. A negative count means no limit. */
  limit: number;
  by: SortPattern | undefined;
  /** True if sorting is disabled, because at least one BY pattern has no `*`. */
  keepsOrder: boolean;
  /** Index of the STORE key argument, or 0. */
  storeAt: number;
  readonly gets: SortPattern[];
}

interface Range {
  readonly start: number;
  readonly end: number;
}

/** Strings, and the indexes of those that are in the result, in order. */
interface Selection {
  readonly strings: ByteList;
  readonly order: Uint32Array;
}

/** An element's score and the end of its text, and what sorting it takes. */
const sortBytesPerElement = 12 + sortBytesPerItem;

/**
 * Lists created by STORE use this value for `list-max-listpack-size` instead of the configured
 * value. See structures/quicklist-limits.ts.
 */
const storedFill = -2;

/** The element that is being loaded, or what a pattern has found for one. */
const found = new Element();

/** SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC | DESC] [ALPHA] [STORE key] */
export function sort(ctx: Context): void {
  run(ctx, parse(ctx, true));
}

/** SORT_RO takes the same arguments as SORT, except for STORE. */
export function sortReadOnly(ctx: Context): void {
  run(ctx, parse(ctx, false));
}

function parse(ctx: Context, mayStore: boolean): SortOptions {
  const { args } = ctx;
  const options: SortOptions = {
    isDescending: false,
    isAlpha: false,
    skip: 0,
    limit: -1,
    by: undefined,
    keepsOrder: false,
    storeAt: 0,
    gets: [],
  };
  for (let i = 2; i < args.count;) i += parseOption(ctx, i, options, mayStore);
  return options;
}

/** Parses the option at `i` and returns the number of arguments consumed. */
function parseOption(ctx: Context, i: number, options: SortOptions, mayStore: boolean): number {
  const { args } = ctx;
  const left = args.count - i - 1;
  if (args.is(i, 'asc') || args.is(i, 'desc')) {
    options.isDescending = args.is(i, 'desc');
    return 1;
  }
  if (args.is(i, 'alpha')) {
    options.isAlpha = true;
    return 1;
  }
  if (args.is(i, 'limit') && left >= 2) {
    options.skip = args.integer(i + 1);
    options.limit = args.integer(i + 2);
    return 3;
  }
  if (left === 0) fail(replyErrors.syntax);
  if (mayStore && args.is(i, 'store')) options.storeAt = i + 1;
  else if (args.is(i, 'by')) {
    options.by = new SortPattern(args, i + 1);
    options.keepsOrder ||= !options.by.hasStar;
    if (options.by.hasStar) checkForeignKeys(ctx, 'BY', i + 1);
  } else if (args.is(i, 'get')) {
    checkForeignKeys(ctx, 'GET', i + 1);
    if (options.gets.length === 0) requireHeapForObjects(ctx, args.count >> 1, patternBytes);
    options.gets.push(new SortPattern(args, i + 1));
  } else fail(replyErrors.syntax);
  return 2;
}

/**
 * Checks that the BY or GET pattern at argument `pattern` is allowed. A pattern can name any key,
 * so the user needs read access to all keys. In a cluster, the pattern must have a hash tag that
 * maps to the slot of the key being sorted.
 */
function checkForeignKeys(ctx: Context, option: string, pattern: number): void {
  const { args, command, db, engine, session } = ctx;
  if (engine.isClusterMode && !args.is(pattern, '#')) {
    const { bytes } = args;
    const slot = patternSlot(bytes, args.start(pattern), args.end(pattern));
    if (slot !== keySlot(bytes, args.start(1), args.end(1))) {
      fail(
        `ERR ${option} option of SORT denied in Cluster mode when keys formed by the pattern may ` +
          'be in different slots.',
      );
    }
  }
  const { user } = session;
  if (user === undefined || user.isFree) return;
  const databases = engine.acl.placeIn(db.index);
  if (user.hasFullAccess(command, args, access.read, databases)) return;
  fail(`ERR ${option} option of SORT denied due to insufficient ACL permissions.`);
}

function run(ctx: Context, options: SortOptions): void {
  const { arena, values } = ctx.keyspace;
  const stored = ctx.read(1);
  const ref = stored !== 0 && typeOf(arena, stored) === types.set ? liveSet(ctx, stored) : stored;
  const type = ref === 0 ? types.list : typeOf(arena, ref);
  if (type !== types.list && type !== types.set && type !== types.zset) {
    fail(replyErrors.wrongType);
  }
  if (options.keepsOrder && type === types.set && (options.storeAt !== 0 || ctx.session.isScript)) {
    // A set is unordered, but stored results and script results must be deterministic.
    options.keepsOrder = false;
    options.isAlpha = true;
    options.by = undefined;
  }
  const { by, isAlpha, keepsOrder } = options;
  // Like Redis, convert a small sorted set to the large encoding and leave it that way.
  if (type === types.zset) values.zsets.convertToLarge(ref);
  const count = ref === 0 ? 0 : countOf(ctx, ref);
  const range = rangeOf(count, options);
  let elements: Selection;
  if (keepsOrder && type !== types.set) {
    elements = allOf(loadRange(ctx, ref, range, options.isDescending));
  } else {
    const strings =
      type === types.set ? loadSet(ctx, ref) : loadRange(ctx, ref, { start: 0, end: count }, false);
    const order = keepsOrder
      ? indexes(strings.length).subarray(range.start, range.end)
      : orderOf(ctx, strings, options, range);
    elements = { strings, order };
  }
  if (options.storeAt === 0) {
    replyAll(ctx, elements, options.gets);
    return;
  }
  const { dirty } = ctx.engine.stats;
  storeAll(ctx, elements, options);
  const isRepeatable = !isAlpha && by === undefined && options.gets.length === 0;
  const hasChanged = ctx.engine.stats.dirty > dirty;
  if (ctx.isFed && hasChanged && !isRepeatable) propagateValue(ctx, options.storeAt);
}

/** Returns the positions [start, end) that LIMIT selects from `count` elements. */
function rangeOf(count: number, { limit, skip }: SortOptions): Range {
  const start = Math.min(Math.max(skip, 0), count);
  const end = limit < 0 ? count : Math.min(count, start + limit);
  return { start, end };
}

// Loading.

function countOf({ keyspace }: Context, ref: number): number {
  const { arena, values } = keyspace;
  switch (typeOf(arena, ref)) {
    case types.list:
      return listLength(arena, ref);
    case types.set:
      return values.sets.visible(ref);
    default:
      return values.zsets.length(ref);
  }
}

function loadSet(ctx: Context, ref: number): ByteList {
  const elements = new ByteList(countOf(ctx, ref), obtain);
  const { cursor } = ctx.keyspace.values.sets;
  cursor.begin(ref);
  while (cursor.next()) push(elements, cursor.member);
  return elements;
}

/**
 * Loads positions [start, end) of a list or sorted set. With `isFromEnd`, positions are counted
 * backwards from the last element.
 */
function loadRange(ctx: Context, ref: number, { start, end }: Range, isFromEnd: boolean): ByteList {
  const { arena, values } = ctx.keyspace;
  const elements = new ByteList(end - start, obtain);
  if (start >= end) return elements;
  const first = isFromEnd ? countOf(ctx, ref) - 1 - start : start;
  if (typeOf(arena, ref) === types.list) {
    values.lists.walk(ref, first, !isFromEnd);
    while (elements.length < end - start && values.lists.next()) {
      values.lists.read(found);
      push(elements, found);
    }
    return elements;
  }
  const { cursor } = values.zsets;
  let isMore = cursor.seek(ref, first);
  while (isMore && elements.length < end - start) {
    push(elements, cursor.member);
    isMore = isFromEnd ? cursor.previous() : cursor.next();
  }
  return elements;
}

function push(strings: ByteList, { bytes, end, start }: Element): void {
  strings.push(bytes, start, end);
}

function read(strings: ByteList, index: number, into: Element): Element {
  into.setString(strings.bytes(index), strings.start(index), strings.end(index));
  return into;
}

function allOf(strings: ByteList): Selection {
  return { strings, order: indexes(strings.length) };
}

/** The copies can far exceed the data, because a pattern can name one value any number of times. */
function obtain(bytes: number): void {
  if (!systemMemory.obtains(bytes)) fail(replyErrors.noMemory);
}

// Ordering.

function orderOf(
  ctx: Context,
  elements: ByteList,
  options: SortOptions,
  range: Range,
): Uint32Array {
  const { by, isAlpha } = options;
  obtain(sortBytesPerElement * elements.length);
  const scores = temporaryArray(Float64Array, elements.length);
  const weights = isAlpha && by !== undefined ? new ByteList(elements.length, obtain) : undefined;
  let isNumeric = true;
  for (let i = 0; i < elements.length; i++) {
    if (by === undefined) {
      scores[i] = isAlpha ? 1 : scoreOf(elements.bytes(i), elements.start(i), elements.end(i));
    } else {
      const hasWeight = by.look(ctx, read(elements, i, found));
      weights?.push(found.bytes, found.start, hasWeight ? found.end : found.start);
      if (hasWeight) scores[i] = isAlpha ? 1 : scoreOf(found.bytes, found.start, found.end);
    }
    if (Number.isNaN(scores[i])) isNumeric = false;
  }
  if (!isNumeric) fail("ERR One or more scores can't be converted into double");
  const keys = { scores, strings: weights ?? elements };
  return sortElements(keys, {
    collation: ctx.keyspace.settings.collation,
    isDescending: options.isDescending,
    isAlpha,
    hasWeights: by !== undefined,
    isStored: options.storeAt !== 0,
    start: range.start,
    end: range.end,
  });
}

// The result.

function replyAll(ctx: Context, { order, strings }: Selection, gets: readonly SortPattern[]): void {
  const { reply } = ctx;
  reply.array(order.length * Math.max(1, gets.length));
  if (gets.length === 0) {
    order.forEach((i) => {
      reply.bulk(strings.bytes(i), strings.start(i), strings.end(i));
    });
    return;
  }
  for (const i of order) {
    for (const get of gets) {
      if (get.look(ctx, read(strings, i, found))) reply.bulk(found.bytes, found.start, found.end);
      else reply.nullBulk();
    }
  }
}

function storeAll(ctx: Context, elements: Selection, options: SortOptions): void {
  const { args, db, keyspace, reply } = ctx;
  const { storeAt } = options;
  const start = args.start(storeAt);
  const end = args.end(storeAt);
  const results = resultsOf(ctx, elements, options.gets);
  const { order, strings } = results;
  if (order.length > 0) {
    if (systemMemory.isLimited) {
      const bytes = order.reduce((sum, i) => sum + strings.end(i) - strings.start(i), 0);
      requireRoom(ctx, bytes);
    }
    keyspace.put(db, listOf(ctx, storeAt, results));
    ctx.changed(storeAt, eventClasses.list, 'sortstore');
    ctx.dirty(order.length - 1);
    lengthened(ctx, storeAt);
  } else {
    const had = db.find(args.bytes, start, end);
    if (had !== 0) {
      keyspace.remove(db, had, keyspace.settings.lazyServerDel);
      ctx.changed(storeAt, eventClasses.generic, 'del');
    }
  }
  reply.integer(order.length);
}

function resultsOf(ctx: Context, elements: Selection, gets: readonly SortPattern[]): Selection {
  if (gets.length === 0) return elements;
  const results = new ByteList(elements.order.length, obtain);
  for (const i of elements.order) {
    for (const get of gets) {
      const exists = get.look(ctx, read(elements.strings, i, found));
      results.push(found.bytes, found.start, exists ? found.end : found.start);
    }
  }
  return allOf(results);
}

/**
 * Creates a list of the selected strings for the key at argument `index`. Returns the list's record
 * (its keyspace entry), which has not been added to a database yet.
 */
function listOf(ctx: Context, index: number, { order, strings }: Selection): number {
  const { args, keyspace } = ctx;
  const { lists, quicklists } = keyspace.values;
  // Like Redis, build a quicklist and only afterwards convert it to a listpack if it fits in one.
  // This gives the same node boundaries as in Redis.
  const root = quicklists.create(storedFill);
  const start = args.start(index);
  const end = args.end(index);
  const { quicklist } = encodings;
  const ref = keyspace.records.createCollection(
    args.bytes,
    start,
    end,
    types.list,
    quicklist,
    root,
  );
  for (const i of order) lists.pushTail(ref, strings.bytes(i), strings.start(i), strings.end(i));
  lists.fit(ref);
  return ref;
}

/**
 * GEOSEARCH and GEOSEARCHSTORE, and the deprecated GEORADIUS and GEORADIUSBYMEMBER.
 *
 * All of them share one option parser. A `Form` describes how one command's syntax differs from the
 * others. A search scans the ranges of scores (geohashes) that cover the search area, and tests the
 * position of each member in those ranges.
 */

import { indexes, sortedByKeys } from '../../../storage/structures/index-sort.ts';
import {
  distanceWithin,
  GeoPoint,
  polygonOf,
  Reach,
  readScore,
  type Shape,
  scoreRanges,
} from '../../../storage/values/geohash.ts';
import { types } from '../../../storage/values/value.ts';
import { ScoreRange } from '../../../storage/values/zset/zset-range.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeapForObjects } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { sortPartly } from '../generic/sort-partial.ts';
import { propagateValue } from '../propagate-value.ts';
import { store } from '../sorted-set/sorted-set-changes.ts';
import { findMember, readPoint, replyDistance, replyPoint, unitMeters } from './geo-arguments.ts';

/** The heap that a vertex of a polygon takes. */
const cornerBytes = 160;

interface Form {
  readonly isSearch: boolean;
  /** True if the command accepts the options `STORE key` and `STOREDIST key`. */
  readonly mayStore: boolean;
  /** Index of the source key argument. */
  readonly source: number;
}

/** The matching members. Their names are fetched with `ZsetCursor.recall` when needed. */
interface Found {
  readonly bookmarks: number[];
  readonly scores: number[];
  readonly meters: number[];
}

interface Results extends Found {
  /** The indexes of the members to return, in order. */
  readonly order: Uint32Array;
}

const search: Form = { isSearch: true, mayStore: false, source: 1 };
const searchStore: Form = { isSearch: true, mayStore: false, source: 2 };
const radius: Form = { isSearch: false, mayStore: true, source: 1 };
const radiusRo: Form = { isSearch: false, mayStore: false, source: 1 };

const notDecoded = 'ERR could not decode requested zset member';
const center = new GeoPoint();
const place = new GeoPoint();
const range = new ScoreRange();
range.isMaxExcluded = true;

/** The parsed options of a search. */
class Query {
  center: 'none' | 'member' | 'place' = 'none';
  shape: 'none' | 'circle' | 'box' | 'polygon' = 'none';
  corners: readonly GeoPoint[] = [];
  /** The dimensions are in the request's unit. Multiplying them by `unit` gives metres. */
  radius = 0;
  width = 0;
  height = 0;
  unit = 1;
  withCoordinates = false;
  withDistance = false;
  withHash = false;
  order: 'none' | 'near' | 'far' = 'none';
  count = 0;
  isAny = false;
  /** Index of the destination key argument, or 0. */
  target = 0;
  storesDistance = false;
}

/**
 * GEOSEARCH key FROMMEMBER m | FROMLONLAT lon lat BYRADIUS r unit | BYBOX w h unit [options]
 * GEOSEARCH key BYPOLYGON corners lon lat lon lat lon lat [lon lat …] [options]
 */
export function geosearch(ctx: Context): void {
  run(ctx, search, ctx.readType(1, types.zset), new Query(), 2);
}

/** GEOSEARCHSTORE destination source [the arguments of GEOSEARCH after the key] [STOREDIST] */
export function geosearchstore(ctx: Context): void {
  const query = new Query();
  query.target = 1;
  run(ctx, searchStore, ctx.readType(2, types.zset), query, 3);
}

/** GEORADIUS key longitude latitude radius unit [options] [STORE key | STOREDIST key] */
export function georadius(ctx: Context): void {
  aroundCoordinates(ctx, radius);
}

/** GEORADIUS_RO key longitude latitude radius unit [options] */
export function georadiusRo(ctx: Context): void {
  aroundCoordinates(ctx, radiusRo);
}

function aroundCoordinates(ctx: Context, form: Form): void {
  const ref = ctx.readType(1, types.zset);
  const query = new Query();
  readPoint(ctx.args, 2, center);
  readRadius(ctx, 4, query);
  run(ctx, form, ref, query, 6);
}

/** GEORADIUSBYMEMBER key member radius unit [options] [STORE key | STOREDIST key] */
export function georadiusbymember(ctx: Context): void {
  aroundMember(ctx, radius);
}

/** GEORADIUSBYMEMBER_RO key member radius unit [options] */
export function georadiusbymemberRo(ctx: Context): void {
  aroundMember(ctx, radiusRo);
}

function aroundMember(ctx: Context, form: Form): void {
  const ref = ctx.readType(1, types.zset);
  const query = new Query();
  if (ref !== 0) {
    if (!findMember(ctx, ref, 2, center)) fail(notDecoded);
    readRadius(ctx, 3, query);
  }
  run(ctx, form, ref, query, 5);
}

function readRadius({ args }: Context, index: number, query: Query): void {
  query.radius = args.double(index, 'ERR need numeric radius');
  if (query.radius < 0) fail('ERR radius cannot be negative');
  query.unit = unitMeters(args, index + 1);
  query.shape = 'circle';
}

function readBox({ args }: Context, index: number, query: Query): void {
  query.width = args.double(index, 'ERR need numeric width');
  query.height = args.double(index + 1, 'ERR need numeric height');
  if (query.width < 0 || query.height < 0) fail('ERR height or width cannot be negative');
  query.unit = unitMeters(args, index + 2);
  query.shape = 'box';
}

/** Parses the vertex count and the vertices. Returns the number of arguments consumed. */
function readPolygon(ctx: Context, index: number, query: Query): number {
  const { args } = ctx;
  const count = args.integer(index, 'ERR invalid number of vertices');
  if (count < 3 || count > (args.count - index - 1) / 2) {
    fail('ERR GEOSEARCH BYPOLYGON must have at least 3 vertices');
  }
  requireHeapForObjects(ctx, count, cornerBytes);
  query.corners = Array.from({ length: count }, (_, i) => {
    const corner = new GeoPoint();
    readPoint(args, index + 1 + 2 * i, corner);
    return corner;
  });
  query.shape = 'polygon';
  return 1 + 2 * count;
}

/** Parses the options starting at argument `first`, and runs the search. */
function run(ctx: Context, form: Form, ref: number, query: Query, first: number): void {
  const { args, reply } = ctx;
  for (let i = first; i < args.count;) {
    const read = readOption(ctx, form, ref, query, i);
    if (read === 0) fail(replyErrors.syntax);
    i += read;
  }
  check(ctx, form, query);
  if (ref === 0) {
    if (query.target === 0) reply.array(0);
    else storeFound(ctx, form, query, { bookmarks: [], scores: [], meters: [], order: indexes(0) });
    return;
  }
  if (query.count > 0 && query.order === 'none' && !query.isAny) query.order = 'near';
  const found = find(ctx, ref, shapeOf(query), query.isAny ? query.count : 0);
  const results = { ...found, order: orderOf(found, query) };
  if (query.target === 0) replyFound(ctx, query, results);
  else storeFound(ctx, form, query, results);
}

/** Parses one option. Returns the number of arguments consumed, or 0 if it is unknown. */
function readOption(ctx: Context, form: Form, ref: number, query: Query, i: number): number {
  const { args } = ctx;
  const left = args.count - 1 - i;
  if (args.is(i, 'withdist')) query.withDistance = true;
  else if (args.is(i, 'withhash')) query.withHash = true;
  else if (args.is(i, 'withcoord')) query.withCoordinates = true;
  else if (args.is(i, 'any')) query.isAny = true;
  else if (args.is(i, 'asc')) query.order = 'near';
  else if (args.is(i, 'desc')) query.order = 'far';
  else if (args.is(i, 'count') && left >= 1) {
    query.count = args.integer(i + 1);
    if (query.count <= 0) fail('ERR COUNT must be > 0');
    return 2;
  } else if (form.mayStore && left >= 1 && (args.is(i, 'store') || args.is(i, 'storedist'))) {
    query.target = i + 1;
    query.storesDistance = args.is(i, 'storedist');
    return 2;
  } else if (form === searchStore && args.is(i, 'storedist')) query.storesDistance = true;
  else return form.isSearch ? readShape(ctx, ref, query, i) : 0;
  return 1;
}

/** Parses a centre or shape option, which only GEOSEARCH and GEOSEARCHSTORE accept. */
function readShape(ctx: Context, ref: number, query: Query, i: number): number {
  const { args } = ctx;
  const left = args.count - 1 - i;
  if (query.shape === 'polygon') return 0;
  if (args.is(i, 'bypolygon') && left >= 2 && query.shape === 'none' && query.center === 'none') {
    return 1 + readPolygon(ctx, i + 1, query);
  }
  if (args.is(i, 'frommember') && left >= 1 && query.center !== 'place') {
    if (ref !== 0 && !findMember(ctx, ref, i + 1, center)) fail(notDecoded);
    query.center = 'member';
    return 2;
  }
  if (args.is(i, 'fromlonlat') && left >= 2 && query.center !== 'member') {
    readPoint(args, i + 1, center);
    query.center = 'place';
    return 3;
  }
  if (args.is(i, 'byradius') && left >= 2 && query.shape !== 'box') {
    readRadius(ctx, i + 1, query);
    return 3;
  }
  if (args.is(i, 'bybox') && left >= 3 && query.shape !== 'circle') {
    readBox(ctx, i + 1, query);
    return 4;
  }
  return 0;
}

/** Rejects incompatible options. */
function check({ args }: Context, form: Form, query: Query): void {
  if (query.target !== 0 && (query.withDistance || query.withHash || query.withCoordinates)) {
    const what = form.isSearch ? 'GEOSEARCHSTORE' : 'STORE option in GEORADIUS';
    fail(`ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`);
  }
  if (form.isSearch && query.center === 'none' && query.shape !== 'polygon') {
    const name = untilNul(args.text(0));
    fail(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`);
  }
  if (form.isSearch && query.shape === 'none') {
    const name = untilNul(args.text(0));
    fail(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`);
  }
  if (query.isAny && query.count === 0) fail('ERR the ANY argument requires COUNT argument');
}

function shapeOf({ shape, unit, ...query }: Query): Shape {
  if (shape === 'polygon') return polygonOf(query.corners);
  const isBox = shape === 'box';
  const halves = (query.width / 2) * (query.width / 2) + (query.height / 2) * (query.height / 2);
  return {
    center,
    isBox,
    radius: (isBox ? Math.sqrt(halves) : query.radius) * unit,
    width: query.width * unit,
    height: query.height * unit,
  };
}

/** Returns up to `limit` members that lie within the shape. A `limit` of 0 means no limit. */
function find({ keyspace }: Context, ref: number, shape: Shape, limit: number): Found {
  const { zsets } = keyspace.values;
  const { cursor } = zsets;
  const found: Found = { bookmarks: [], scores: [], meters: [] };
  const ranges = scoreRanges(shape);
  const reach = new Reach(shape);
  for (let i = 0; i < ranges.length; i += 2) {
    range.min = ranges[i];
    range.max = ranges[i + 1];
    zsets.rangeByScore(ref, range);
    const { end, first } = zsets;
    let rank = first;
    for (let isThere = first < end && cursor.seekScore(ref, first); isThere;) {
      const score = cursor.score();
      if (reach.mayHold(score)) {
        readScore(score, place);
        const meters = distanceWithin(shape, place);
        if (meters >= 0) {
          found.scores.push(score);
          found.meters.push(meters);
          if (found.bookmarks.push(cursor.bookmark()) === limit) return found;
        }
      }
      isThere = ++rank < end && cursor.nextScore();
    }
  }
  return found;
}

function orderOf({ meters }: Found, { count, order }: Query): Uint32Array {
  const wanted = count === 0 ? meters.length : Math.min(count, meters.length);
  if (order === 'none') return indexes(wanted);
  const sign = order === 'near' ? 1 : -1;
  const compare = (a: number, b: number): number => Math.sign(sign * (meters[a] - meters[b])) | 0;
  const keyOf = (i: number, level: number): number => (level === 0 ? sign * meters[i] : Number.NaN);
  if (wanted === meters.length) return sortedByKeys(wanted, { compare, keyOf });
  const all = indexes(meters.length);
  sortPartly(all, compare, 0, wanted);
  return all.subarray(0, wanted);
}

function replyFound(
  { keyspace, reply }: Context,
  query: Query,
  { meters, order, bookmarks, scores }: Results,
): void {
  const { cursor } = keyspace.values.zsets;
  const { member } = cursor;
  const { withCoordinates, withDistance, withHash } = query;
  const parts = 1 + Number(withCoordinates) + Number(withDistance) + Number(withHash);
  reply.array(order.length);
  for (const i of order) {
    if (parts > 1) reply.array(parts);
    cursor.recall(bookmarks[i]);
    reply.bulk(member.bytes, member.start, member.end);
    if (withDistance) replyDistance(reply, meters[i] / query.unit);
    if (withHash) reply.integer(Math.trunc(scores[i]));
    if (withCoordinates) {
      readScore(scores[i], place);
      replyPoint(reply, place);
    }
  }
}

/** Stores the results in the destination key. */
function storeFound(
  ctx: Context,
  form: Form,
  query: Query,
  { meters, order, bookmarks, scores }: Results,
): void {
  const { args, keyspace } = ctx;
  const { zsetBuilder, zsets } = keyspace.values;
  const { cursor } = zsets;
  const { member } = cursor;
  const { storesDistance, target, unit } = query;
  zsetBuilder.begin(order.length);
  for (const i of order) {
    cursor.recall(bookmarks[i]);
    const hash = keyspace.hasher.hash(member.bytes, member.start, member.end);
    if (zsetBuilder.find(hash, member)) continue;
    zsetBuilder.add(hash, member, storesDistance ? meters[i] / unit : scores[i]);
  }
  const stored = zsetBuilder.finish(args.bytes, args.start(target), args.end(target));
  zsets.convertToSmall(stored);
  store(ctx, target, stored, form.isSearch ? 'geosearchstore' : 'georadiusstore');
  // Exact replicas must agree on the last bit of a distance, but JavaScript runtimes
  // round trigonometric functions differently. Redis replicas know no polygons.
  const needsResult = ctx.engine.mode.hasExactReplicas || query.shape === 'polygon';
  if (ctx.isFed && needsResult) propagateValue(ctx, target);
  if (order.length > 1) ctx.dirty(order.length - 1);
}

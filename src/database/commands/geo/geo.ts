/**
 * The geo commands work on sorted sets whose scores are geohashes (values/geohash.ts). Searches are
 * in geo-search.ts.
 */

import { distance, GeoPoint, scoreOf } from '../../../storage/values/geohash.ts';
import { types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { zadd } from '../sorted-set/sorted-set.ts';
import {
  findMember,
  readPoint,
  replyDistance,
  replyGeohash,
  replyPoint,
  unitMeters,
} from './geo-arguments.ts';
import {
  georadius,
  georadiusbymember,
  georadiusbymemberRo,
  georadiusRo,
  geosearch,
  geosearchstore,
} from './geo-search.ts';
import { geoRows } from './rows.ts';

const point = new GeoPoint();
const other = new GeoPoint();

export const geoCommands = family(geoRows, {
  geoadd,
  geodist,
  geohash,
  geopos,
  georadius,
  georadius_ro: georadiusRo,
  georadiusbymember,
  georadiusbymember_ro: georadiusbymemberRo,
  geosearch,
  geosearchstore,
});

/** GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...] */
function geoadd(ctx: Context): void {
  const { args, engine } = ctx;
  let first = 2;
  let isNew = false;
  let isOld = false;
  for (; first < args.count; first++) {
    if (args.is(first, 'nx')) isNew = true;
    else if (args.is(first, 'xx')) isOld = true;
    else if (!args.is(first, 'ch')) break;
  }
  if ((args.count - first) % 3 !== 0 || (isNew && isOld)) fail(replyErrors.syntax);
  const request = RequestBuilder.of('zadd').addRange(args, 1, first);
  for (let i = first; i < args.count; i += 3) {
    readPoint(args, i, point);
    const score = scoreOf(point.longitude, point.latitude);
    request.add(score).addArgument(args, i + 2);
  }
  const { dirty } = engine.stats;
  args.during(request, () => zadd(ctx));
  if (engine.stats.dirty > dirty && ctx.isFed) request.propagate(ctx);
  else request.release();
}

/** GEOPOS key [member ...] */
function geopos(ctx: Context): void {
  const { args, reply } = ctx;
  const ref = ctx.readType(1, types.zset);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    if (findMember(ctx, ref, i, point)) replyPoint(reply, point);
    else reply.nullArray();
  }
}

/** GEOHASH key [member ...] */
function geohash(ctx: Context): void {
  const { args, reply } = ctx;
  const ref = ctx.readType(1, types.zset);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    if (findMember(ctx, ref, i, point)) replyGeohash(reply, point);
    else reply.nullBulk();
  }
}

/** GEODIST key member1 member2 [M | KM | FT | MI] */
function geodist(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count > 5) fail(replyErrors.syntax);
  const meters = args.count === 5 ? unitMeters(args, 4) : 1;
  const ref = ctx.readType(1, types.zset);
  if (findMember(ctx, ref, 2, point) && findMember(ctx, ref, 3, other)) {
    replyDistance(reply, distance(point, other) / meters);
  } else {
    reply.nullBulk();
  }
}

/** Parsing and formatting of coordinates, units and distances for the geo commands. */
import { latin1Bytes } from '../../base/bytes.ts';
import { formatFixed } from '../../base/decimal.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import type { ReplyWriter } from '../../resp/reply-writer.ts';
import { type GeoPoint, latitudeMax, longitudeMax, readScore } from '../../values/geohash.ts';

/** Parses arguments `index` (longitude) and `index + 1` (latitude) into `point`. */
export function readPoint(args: Args, index: number, point: GeoPoint): void {
  const longitude = args.double(index);
  const latitude = args.double(index + 1);
  if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) {
    const pair = `${sixDigits(longitude)},${sixDigits(latitude)}`;
    fail(`ERR invalid longitude,latitude pair ${pair}`);
  }
  point.longitude = longitude;
  point.latitude = latitude;
}

/** Formats like `%f`. */
function sixDigits(value: number): string {
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  return sign + (Number.isFinite(value) ? formatFixed(Math.abs(value), 6, false) : 'inf');
}

/**
 * Looks up the member named by argument `index` and stores its position in `point`. Returns false
 * if the member does not exist.
 */
export function findMember(ctx: Context, ref: number, index: number, point: GeoPoint): boolean {
  const { args, keyspace } = ctx;
  const { zsets } = keyspace.values;
  if (ref === 0 || !zsets.find(ref, args.bytes, args.start(index), args.end(index))) return false;
  readScore(zsets.score, point);
  return true;
}

/** Returns the length in metres of the unit at argument `index`. */
export function unitMeters(args: Args, index: number): number {
  if (args.is(index, 'm')) return 1;
  if (args.is(index, 'km')) return 1000;
  if (args.is(index, 'ft')) return 0.3048;
  if (args.is(index, 'mi')) return 1609.34;
  return fail('ERR unsupported unit provided. please use M, KM, FT, MI');
}

/** Replies with the distance rounded to four decimals. Ties are rounded to even. */
export function replyDistance(reply: ReplyWriter, distance: number): void {
  const scaled = distance * 10_000;
  const down = Math.floor(scaled);
  const isUp = scaled - down > 0.5 || (scaled - down === 0.5 && down % 2 === 1);
  const digits = String(isUp ? down + 1 : down).padStart(5, '0');
  reply.bulkText(`${digits.slice(0, -4)}.${digits.slice(-4)}`);
}

export function replyPoint(reply: ReplyWriter, point: GeoPoint): void {
  reply.array(2);
  replyDegrees(reply, point.longitude);
  replyDegrees(reply, point.latitude);
}

/** Replies with up to 17 decimals, instead of the shortest representation. */
function replyDegrees(reply: ReplyWriter, degrees: number): void {
  const trimmed = degrees.toFixed(17).replace(/\.?0+$/, '');
  const text = trimmed === '-0' ? '0' : trimmed;
  if (reply.resp === 2) {
    reply.bulkText(text);
    return;
  }
  const line = latin1Bytes(`,${text}\r\n`);
  reply.raw(line, 0, line.length);
}

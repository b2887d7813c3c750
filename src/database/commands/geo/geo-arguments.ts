/** Parsing and formatting of coordinates, units and distances for the geo commands. */
import { writeLatin1 } from '../../../common/base/bytes.ts';
import { formatFixed } from '../../../common/base/digits/decimal.ts';
import { writeDecimals } from '../../../common/base/digits/double-digits.ts';
import { writeInteger } from '../../../common/base/number.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import {
  type GeoPoint,
  latitudeMax,
  longitudeMax,
  readScore,
  writeGeohash,
} from '../../../storage/values/geohash.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';

const comma = 0x2c;
const minus = 0x2d;
const decimalPoint = 0x2e;
/** Holds one formatted value. */
const text = new Uint8Array(32);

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
  const rounded = isUp ? down + 1 : down;
  const whole = Math.floor(rounded / 10_000);
  const pointAt = writeInteger(whole, text, 0);
  // A leading 1 keeps the zeros after it, and the point then replaces it.
  const end = writeInteger(10_000 + rounded - whole * 10_000, text, pointAt);
  text[pointAt] = decimalPoint;
  reply.bulk(text, 0, end);
}

export function replyGeohash(reply: ReplyWriter, point: GeoPoint): void {
  reply.bulk(text, 0, writeGeohash(point, text));
}

export function replyPoint(reply: ReplyWriter, point: GeoPoint): void {
  reply.array(2);
  replyDegrees(reply, point.longitude);
  replyDegrees(reply, point.latitude);
}

/** Replies with up to 17 decimals, instead of the shortest representation. */
function replyDegrees(reply: ReplyWriter, degrees: number): void {
  const whole = Math.floor(Math.abs(degrees));
  // The text starts with the type of a RESP3 double.
  text[0] = comma;
  text[1] = minus;
  const pointAt = writeInteger(whole, text, degrees < 0 ? 2 : 1);
  text[pointAt] = decimalPoint;
  const decimalsEnd = writeDecimals(Math.abs(degrees) - whole, text, pointAt + 1);
  const end = decimalsEnd === pointAt + 1 ? pointAt : decimalsEnd;
  if (reply.resp === 2) reply.bulk(text, 1, end);
  else reply.raw(text, 0, writeLatin1('\r\n', text, end));
}

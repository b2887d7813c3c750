/** HINCRBY and HINCRBYFLOAT. HINCRBY uses BigInt only for numbers beyond 2^53. */
import { writeLatin1 } from '../../../common/base/bytes.ts';
import {
  addLongDouble,
  formatLongDouble,
  type LongDouble,
  longDoubleOf,
  longDoubleTextMax,
  parseLongDouble,
} from '../../../common/base/long-double.ts';
import {
  hiOf,
  hiOfBigint,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
  writeInt64,
} from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { noTime } from '../../../storage/values/hash.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { liveFields } from '../element-arguments.ts';
import { notifyFields } from '../element-events.ts';
import { propagateTime } from '../element-times.ts';
import { hashKind } from './hash-fields.ts';

const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;

const digits = new Uint8Array(longDoubleTextMax);

/** HINCRBY key field increment */
export function hincrby(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const increment = args.safeInteger(3);
  const exactIncrement = Number.isNaN(increment) ? args.int64(3) : 0n;
  const ref = liveFields(ctx, ctx.writeType(1, types.hash), 2, 3);
  const { hashes } = keyspace.values;
  const isThere = ref !== 0 && hashes.get(ref, args.bytes, args.start(2), args.end(2));
  const { bytes, start, end } = hashes.value;
  const value = isThere ? parseSafeInteger(bytes, start, end) : 0;
  const sum = value + increment;
  if (Number.isSafeInteger(sum)) {
    store(ctx, ref, digits, writeInt64(loOf(sum), hiOf(sum), digits, 0), 'hincrby');
    reply.integer(sum);
    return;
  }
  const exactValue = isThere ? parseInt64(bytes, start, end) : 0n;
  const exactSum =
    (exactValue ?? fail(replyErrors.hashNotInteger)) +
    (Number.isNaN(increment) ? exactIncrement : BigInt(increment));
  if (exactSum < int64Min || exactSum > int64Max) fail(replyErrors.overflow);
  const length = writeInt64(loOfBigint(exactSum), hiOfBigint(exactSum), digits, 0);
  store(ctx, ref, digits, length, 'hincrby');
  reply.bigint(exactSum);
}

/** HINCRBYFLOAT key field increment */
export function hincrbyfloat(ctx: Context): void {
  const { args, reply } = ctx;
  const increment = parseLongDouble(args.bytes, args.start(3), args.end(3));
  if (increment === undefined) fail(replyErrors.notFloat);
  if (increment.infinite) fail('ERR value is NaN or Infinity');
  const ref = liveFields(ctx, ctx.writeType(1, types.hash), 2, 3);
  const sum = addLongDouble(floatValue(ctx, ref), increment);
  const text = formatLongDouble(sum ?? fail(replyErrors.nanOrInfinity));
  store(ctx, ref, digits, writeLatin1(text, digits, 0), 'hincrbyfloat');
  reply.bulkText(text);
  // Propagate the sum instead of the increment, because a replica may round differently.
  if (!ctx.isFed) return;
  ctx.propagateAs('HSET', args.slice(1), args.slice(2), text);
  const { hashes } = ctx.keyspace.values;
  const atMs = ref === 0 ? noTime : hashes.timeOf(ref, args.bytes, args.start(2), args.end(2));
  if (atMs >= 0) propagateTime(ctx, hashKind, atMs, [2]);
}

function floatValue({ args, keyspace }: Context, ref: number): LongDouble {
  const { hashes } = keyspace.values;
  const isThere = ref !== 0 && hashes.get(ref, args.bytes, args.start(2), args.end(2));
  const { bytes, start, end } = hashes.value;
  const value = isThere ? parseLongDouble(bytes, start, end) : longDoubleOf(0);
  return value ?? fail(replyErrors.hashNotFloat);
}

/**
 * Stores text[0, length) in the hash field that argument 2 names. `had` refers to the existing
 * hash. If `had` is 0, a new hash is created.
 */
function store(
  ctx: Context,
  had: number,
  text: Uint8Array,
  length: number,
  event: 'hincrby' | 'hincrbyfloat',
): void {
  const { args, db, keyspace } = ctx;
  const { hashes } = keyspace.values;
  const { bytes } = args;
  const { hash } = types;
  const ref =
    had === 0
      ? db.addCollection(
          bytes,
          args.start(1),
          args.end(1),
          hash,
          encodings.listpack,
          hashes.create(),
        )
      : had;
  hashes.set(ref, bytes, args.start(2), args.end(2), text, 0, length, true);
  ctx.changed(1, eventClasses.hash, event);
  notifyFields(ctx, event, [2]);
}

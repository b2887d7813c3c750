/** Parses the timeout of blocking commands: fractional seconds, read as a C long double. */
import { ceilOfProduct, parseLongDouble } from '../../common/base/long-double.ts';
import type { Context } from '../engine/context.ts';
import { fail, replyErrors } from '../engine/reply-error.ts';

const int64Limit = 2 ** 63;

/** Returns milliseconds, rounded up. 0 means no timeout. */
export function timeoutArgument({ args, nowMs }: Context, index: number): number {
  const seconds =
    parseLongDouble(args.bytes, args.start(index), args.end(index)) ??
    fail(replyErrors.timeoutNotFloat);
  const timeoutMs = ceilOfProduct(seconds, 1000);
  if (timeoutMs >= int64Limit) fail(replyErrors.timeoutOutOfRange);
  if (timeoutMs < 0) fail(replyErrors.timeoutNegative);
  if (timeoutMs > int64Limit - nowMs) fail(replyErrors.timeoutOutOfRange);
  return timeoutMs;
}

/** Parses the bit offset argument of bitmap commands. */
import { parseIntegerLossy } from '../../../common/base/number.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { longestString } from '../string/longest-string.ts';

const hash = 0x23;

/**
 * Parses a bit offset, which must lie within the maximum string length. The syntax `#n` means the
 * offset `n * width`, and is not accepted if `width` is 0.
 */
export function bitOffset(ctx: Context, index: number, width: number): number {
  const { args } = ctx;
  const start = args.start(index);
  const isField = width > 0 && args.length(index) > 0 && args.bytes[start] === hash;
  const given = parseIntegerLossy(args.bytes, isField ? start + 1 : start, args.end(index));
  const offset = isField ? given * width : given;
  const isValid = offset >= 0 && Math.floor(offset / 8) < longestString(ctx);
  return isValid ? offset : fail(replyErrors.bitOffset);
}

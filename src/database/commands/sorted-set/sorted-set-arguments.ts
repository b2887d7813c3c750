/**
 * Parses the score ranges and lexicographic ranges of sorted set commands into two shared objects,
 * `scoreRange` and `lexRange`. A parsed range is valid until the command handler returns.
 */
import { parseDoubleLoosely } from '../../../common/base/number.ts';
import { type LexBound, LexRange, ScoreRange } from '../../../storage/values/zset/zset-range.ts';
import type { Args } from '../../engine/args.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

const openBracket = 0x28;
const squareBracket = 0x5b;
const plus = 0x2b;
const minus = 0x2d;

/** The result of the last `readScoreRange`. */
export const scoreRange = new ScoreRange();
/** The result of the last `readLexRange`. */
export const lexRange = new LexRange();

/** Parses bounds such as `1.5`, `(1.5` and `-inf`. */
export function readScoreRange(args: Args, minIndex: number, maxIndex: number): void {
  scoreRange.min = scoreBound(args, minIndex);
  scoreRange.isMinExcluded = isExcluded(args, minIndex);
  scoreRange.max = scoreBound(args, maxIndex);
  scoreRange.isMaxExcluded = isExcluded(args, maxIndex);
}

function isExcluded(args: Args, index: number): boolean {
  return args.length(index) > 0 && args.bytes[args.start(index)] === openBracket;
}

function scoreBound(args: Args, index: number): number {
  const start = args.start(index) + (isExcluded(args, index) ? 1 : 0);
  return parseDoubleLoosely(args.bytes, start, args.end(index)) ?? fail(replyErrors.notFloatRange);
}

/** Parses bounds such as `-`, `+`, `[a` and `(a`. */
export function readLexRange(args: Args, minIndex: number, maxIndex: number): void {
  readLexBound(args, minIndex, lexRange.min);
  readLexBound(args, maxIndex, lexRange.max);
}

function readLexBound(args: Args, index: number, bound: LexBound): void {
  const { bytes } = args;
  const start = args.start(index);
  const end = args.end(index);
  const sign = start === end ? 0 : bytes[start];
  if (sign === openBracket || sign === squareBracket) {
    bound.set(bytes, start + 1, end, sign === openBracket);
    return;
  }
  // Redis checks only the first two bytes. It therefore accepts a `+` or `-` that is followed by a
  // NUL, whatever comes after the NUL.
  const isAlone = end - start === 1 || bytes[start + 1] === 0;
  if ((sign !== plus && sign !== minus) || !isAlone) fail(replyErrors.notLexRange);
  bound.setInfinite(sign === plus ? 1 : -1);
}

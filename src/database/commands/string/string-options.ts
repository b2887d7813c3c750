/**
 * The expiry and condition options shared by SET, MSETEX and GETEX.
 *
 * Options may appear in any order. If one is repeated, the last occurrence wins. Each option
 * excludes certain others.
 */
import { hiOfBigint, loOfBigint } from '../../../common/base/number.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

/** Bits of `StringOptions.flags`. */
export const optionFlags = {
  nx: 1 << 0,
  xx: 1 << 1,
  get: 1 << 2,
  keepTtl: 1 << 3,
  persist: 1 << 4,
  /** The expiry as seconds or milliseconds from now, or as Unix seconds or milliseconds. */
  ex: 1 << 5,
  px: 1 << 6,
  exAt: 1 << 7,
  pxAt: 1 << 8,
  /** Conditions that compare the option's argument with the current value or with its digest. */
  ifEqual: 1 << 9,
  ifNotEqual: 1 << 10,
  ifDigestEqual: 1 << 11,
  ifDigestNotEqual: 1 << 12,
} as const;

const { ex, exAt, get, keepTtl, nx, persist, px, pxAt, xx } = optionFlags;
const { ifDigestEqual, ifDigestNotEqual, ifEqual, ifNotEqual } = optionFlags;
/** The conditions that depend on the value. */
export const valueConditions = ifEqual | ifNotEqual | ifDigestEqual | ifDigestNotEqual;
const anyCondition = nx | xx | valueConditions;
const anyTime = ex | px | exAt | pxAt;
const anyExpiry = anyTime | keepTtl | persist;

interface Option {
  readonly word: string;
  readonly flag: number;
  /** Flags of the options that must not precede this one. */
  readonly excludes: number;
}

const times: readonly Option[] = [
  { word: 'ex', flag: ex, excludes: anyExpiry & ~ex },
  { word: 'px', flag: px, excludes: anyExpiry & ~px },
  { word: 'exat', flag: exAt, excludes: anyExpiry & ~exAt },
  { word: 'pxat', flag: pxAt, excludes: anyExpiry & ~pxAt },
];

function condition(word: string, flag: number): Option {
  return { word, flag, excludes: anyCondition & ~flag };
}

export const msetExOptions: readonly Option[] = [
  ...times,
  condition('nx', nx),
  condition('xx', xx),
  { word: 'keepttl', flag: keepTtl, excludes: anyTime },
];

/**
 * A replicated MSETEX can have several expiry options, because the primary rewrites only one of
 * them to PXAT. The PXAT option then overrides the others.
 */
export const replicatedMsetExOptions: readonly Option[] = msetExOptions.map((option) =>
  (option.flag & anyTime) === 0 ? option : { ...option, excludes: keepTtl },
);

const valueConditionOptions: readonly Option[] = [
  condition('ifeq', ifEqual),
  condition('ifne', ifNotEqual),
  condition('ifdeq', ifDigestEqual),
  condition('ifdne', ifDigestNotEqual),
];

export const setOptions: readonly Option[] = [
  ...msetExOptions,
  { word: 'get', flag: get, excludes: 0 },
  ...valueConditionOptions,
];

/**
 * Redis 8.8 lets NX or XX follow a condition such as IFEQ, and propagates that SET unchanged. A
 * replicated SET must therefore accept NX or XX after such a condition.
 */
export const replicatedSetOptions: readonly Option[] = setOptions.map((option) =>
  (option.flag & (nx | xx)) === 0 ? option : { ...option, excludes: (nx | xx) & ~option.flag },
);

export const getExOptions: readonly Option[] = [
  ...times,
  { word: 'persist', flag: persist, excludes: anyTime },
];

/**
 * A time argument up to this value gives an expiry that is exact as a double, even after seconds
 * are converted to milliseconds. Larger values are rare.
 */
const quickTimeMax = 4e12;
const int64Max = 2n ** 63n - 1n;

/** The parsed options of the running command. One instance is reused for every command. */
export class StringOptions {
  flags = 0;
  /** Index of the expiry time argument, or 0. */
  timeIndex = 0;
  /** Index of the argument to compare the current value with, or 0. */
  matchIndex = 0;

  /** Parses the arguments starting at `first`. */
  read(args: Args, first: number, known: readonly Option[]): void {
    this.flags = 0;
    this.timeIndex = 0;
    this.matchIndex = 0;
    for (let i = first; i < args.count; i++) {
      const option = this.#find(args, i, known);
      if ((this.flags & pxAt) !== 0 && (option.flag & anyTime & ~pxAt) !== 0) {
        i++;
        continue;
      }
      if (option.flag === pxAt) this.flags &= ~anyTime;
      this.flags |= option.flag;
      if ((option.flag & anyTime) !== 0) this.timeIndex = ++i;
      else if ((option.flag & valueConditions) !== 0) this.matchIndex = ++i;
    }
  }

  #find(args: Args, index: number, known: readonly Option[]): Option {
    for (const option of known) {
      if (!args.is(index, option.word)) continue;
      const takesMore = (option.flag & (anyTime | valueConditions)) !== 0;
      const isComplete = !takesMore || index + 1 < args.count;
      return (this.flags & option.excludes) === 0 && isComplete ? option : fail(replyErrors.syntax);
    }
    return fail(replyErrors.syntax);
  }
}

/**
 * Parses argument `index` as the EX, PX, EXAT or PXAT value that `flags` indicates. Returns the
 * expiry in Unix milliseconds, as a bigint if a double might not represent it exactly.
 */
export function readExpiry(ctx: Context, index: number, flags: number): number | bigint {
  const time = ctx.args.safeInteger(index);
  const startMs = (flags & (ex | px)) !== 0 ? ctx.nowMs : 0;
  const inSeconds = (flags & (ex | exAt)) !== 0;
  if (time > 0 && time <= quickTimeMax) return (inSeconds ? time * 1000 : time) + startMs;
  const exact = ctx.args.int64(index) * (inSeconds ? 1000n : 1n) + BigInt(startMs);
  if (ctx.args.int64(index) <= 0n || exact > int64Max) {
    return fail(`ERR invalid expire time in '${ctx.command.name}' command`);
  }
  return exact;
}

/** Sets the expiry of the key that `ref` refers to. */
export function setExpiry({ db }: Context, ref: number, atMs: number | bigint): void {
  if (typeof atMs === 'number') db.setExpiry(ref, atMs);
  else db.setExpiryHalves(ref, loOfBigint(atMs), hiOfBigint(atMs));
}

/**
 * AROP: sums, compares or counts the elements in a range of an array. Numeric operations skip
 * elements that are not numbers.
 *
 * (1) Arithmetic uses `long double`, as in Redis. Plain decimals such as 12.5, which are the common
 *     case, are summed exactly, and only their total is rounded.
 */
import { bytesEqual, latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import {
  addLongDouble,
  compareLongDouble,
  formatLongDoubleBriefly,
  type LongDouble,
  parseLongDouble,
  truncateLongDouble,
  zeroLongDouble,
} from '../../../common/base/long-double.ts';
import { bigintOf, hiOf, hiOfBigint, loOf, loOfBigint } from '../../../common/base/number.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import { indexAt, readArray } from './command-support.ts';
import { ArrayCursor } from './cursor.ts';
import { DecimalRun } from './decimal-run.ts';
import { writeDecimal } from './layout.ts';

/** An operation on numbers. `take` gets the elements that are not plain decimals. */
interface Reduction {
  takeDecimals(run: DecimalRun): void;
  take(element: Element): void;
  reply(reply: ReplyWriter): void;
}

/** Reads the range at the cursor, and replies. */
type Operation = (cursor: ArrayCursor, reply: ReplyWriter) => void;

const fractionMax = 15;
const element = new Element();
const run = new DecimalRun();
const decimalText = new Uint8Array(32);
const powers = Array.from({ length: fractionMax + 1 }, (_, power) => 10 ** power);

/** AROP key start end (SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED) */
export function arop(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const from = indexAt(args, 2);
  const to = indexAt(args, 3);
  const operation = operationAt(ctx);
  const root = readArray(ctx);
  const cursor = new ArrayCursor(keyspace.arena);
  if (root !== 0) cursor.begin(root, from, to);
  operation(cursor, reply);
}

const operations: Readonly<Record<string, Operation>> = {
  sum: reducing(() => new Sum()),
  min: reducing(() => new Extreme(-1)),
  max: reducing(() => new Extreme(1)),
  and: reducing(() => new Bits((one, other) => one & other)),
  or: reducing(() => new Bits((one, other) => one | other)),
  xor: reducing(() => new Bits((one, other) => one ^ other)),
  used: (cursor, reply) => reply.integer(cursor.countRest()),
};

function operationAt({ args }: Context): Operation {
  if (args.is(4, 'match')) {
    if (args.count !== 6) fail('ERR MATCH requires a value argument');
    return (cursor, reply) => reply.integer(countMatches(cursor, args));
  }
  const name = Object.keys(operations).find((word) => args.is(4, word));
  if (name === undefined) return fail('ERR unknown operation');
  return args.count === 5 ? operations[name] : fail(wrongArity('arop'));
}

function countMatches(cursor: ArrayCursor, args: Args): number {
  let count = 0;
  while (cursor.next()) {
    cursor.read(element);
    const { bytes, end, start } = element;
    if (bytesEqual(bytes, start, end, args.bytes, args.start(5), args.end(5))) count++;
  }
  return count;
}

function reducing(create: () => Reduction): Operation {
  return (cursor, reply) => {
    const reduction = create();
    while (cursor.next()) {
      if (cursor.readDecimals(run)) {
        reduction.takeDecimals(run);
      } else {
        cursor.read(element);
        reduction.take(element);
      }
    }
    reduction.reply(reply);
  };
}

class Sum implements Reduction {
  /**
   * The plain decimals add up to (`#carried` + `#digits`) × 10^-`#fraction`. `#digits` takes as
   * much of the sum as a safe integer can.
   */
  #digits = 0;
  #carried = 0n;
  #fraction = 0;
  /** The sum of the numbers that are not plain decimals. */
  #others: LongDouble | undefined = zeroLongDouble;
  #isAny = false;

  takeDecimals({ count, digits, fractions }: DecimalRun): void {
    this.#isAny = true;
    for (let i = 0; i < count;) {
      const fraction = fractions[i];
      // Each number is below 2^51, so this sum stays exact.
      let sum = 0;
      while (i < count && fractions[i] === fraction && Math.abs(sum) < 2 ** 52) sum += digits[i++];
      if (fraction > this.#fraction) this.#refine(fraction);
      this.#add(sum, powers[this.#fraction - fraction]);
    }
  }

  #add(digits: number, scale: number): void {
    const scaled = digits * scale;
    if (Math.abs(this.#digits) + Math.abs(scaled) < 2 ** 53) {
      this.#digits += scaled;
    } else {
      this.#carried += BigInt(this.#digits) + BigInt(digits) * BigInt(scale);
      this.#digits = 0;
    }
  }

  /** Increases the number of fraction digits. */
  #refine(fraction: number): void {
    const digits = this.#digits;
    const scale = powers[fraction - this.#fraction];
    this.#fraction = fraction;
    this.#carried *= BigInt(scale);
    this.#digits = 0;
    this.#add(digits, scale);
  }

  take({ bytes, end, start }: Element): void {
    const value = parseLongDouble(bytes, start, end);
    if (value === undefined) return;
    this.#isAny = true;
    this.#others = this.#others && plus(this.#others, value);
  }

  reply(reply: ReplyWriter): void {
    if (!this.#isAny) {
      reply.nullBulk();
    } else if (this.#carried === 0n && this.#others === zeroLongDouble) {
      reply.bulkText(formatDecimal(this.#digits, this.#fraction));
    } else {
      const exact = longDoubleFrom(this.#carried + BigInt(this.#digits), this.#fraction);
      const sum = this.#others && plus(this.#others, exact);
      reply.bulkText(sum === undefined ? '-nan' : formatLongDoubleBriefly(sum));
    }
  }
}

function longDoubleFrom(digits: number | bigint, fraction: number): LongDouble {
  const text = latin1Bytes(`${digits}e-${fraction}`);
  return parseLongDouble(text, 0, text.length) ?? zeroLongDouble;
}

/**
 * Formats a decimal like its `long double`. A safe integer has at most 16 digits, so rounding to 17
 * reproduces them. Only a small number, which gets an exponent, needs the conversion.
 */
function formatDecimal(digits: number, fraction: number): string {
  if (fraction > 0 && digits % 10 === 0) return formatDecimal(digits / 10, fraction - 1);
  if (fraction > 4 && Math.abs(digits) < powers[fraction - 4]) {
    return formatLongDoubleBriefly(longDoubleFrom(digits, fraction));
  }
  return latin1(decimalText, 0, writeDecimal(digits, fraction, decimalText));
}

/** Adds two numbers. Overflow gives infinity, and opposite infinities give undefined. */
function plus(one: LongDouble, other: LongDouble): LongDouble | undefined {
  if (!one.infinite && !other.infinite) {
    return addLongDouble(one, other) ?? { ...one, infinite: true, mantissa: 0n };
  }
  if (one.infinite && other.infinite && one.negative !== other.negative) return undefined;
  return one.infinite ? one : other;
}

/** Finds the minimum (sign -1) or maximum (sign 1). */
class Extreme implements Reduction {
  readonly #sign: 1 | -1;
  /** The best plain decimal, and its value as a double. */
  #digits = 0;
  #fraction = 0;
  #about = Number.NaN;
  /** The best of the numbers that are not plain decimals. */
  #other: LongDouble | undefined;

  constructor(sign: 1 | -1) {
    this.#sign = sign;
  }

  takeDecimals({ count, digits, fractions }: DecimalRun): void {
    for (let i = 0; i < count; i++) {
      const about = digits[i] / powers[fractions[i]];
      // The digits are below 2^51, so different decimals have different doubles.
      if (this.#sign * about <= this.#sign * this.#about) continue;
      this.#digits = digits[i];
      this.#fraction = fractions[i];
      this.#about = about;
    }
  }

  take({ bytes, end, start }: Element): void {
    const value = parseLongDouble(bytes, start, end);
    if (value !== undefined) this.#other = this.#better(value, this.#other);
  }

  #better(value: LongDouble, best: LongDouble | undefined): LongDouble {
    return best && this.#sign * compareLongDouble(value, best) <= 0 ? best : value;
  }

  reply(reply: ReplyWriter): void {
    const other = this.#other;
    if (Number.isNaN(this.#about)) {
      if (other === undefined) reply.nullBulk();
      else reply.bulkText(formatLongDoubleBriefly(other));
    } else if (other === undefined) {
      reply.bulkText(formatDecimal(this.#digits, this.#fraction));
    } else {
      const best = this.#better(longDoubleFrom(this.#digits, this.#fraction), other);
      reply.bulkText(formatLongDoubleBriefly(best));
    }
  }
}

/** Bitwise operations. Fractional values are truncated. */
class Bits implements Reduction {
  readonly #combine: (one: number, other: number) => number;
  #lo = 0;
  #hi = 0;
  #isAny = false;

  constructor(combine: (one: number, other: number) => number) {
    this.#combine = combine;
  }

  takeDecimals({ count, digits, fractions }: DecimalRun): void {
    for (let i = 0; i < count; i++) {
      const whole = Math.trunc(digits[i] / powers[fractions[i]]);
      this.#add(loOf(whole), hiOf(whole));
    }
  }

  take({ bytes, end, start }: Element): void {
    const value = parseLongDouble(bytes, start, end);
    if (value === undefined || value.infinite) return;
    const whole = truncateLongDouble(value);
    if (BigInt.asIntN(64, whole) === whole) this.#add(loOfBigint(whole), hiOfBigint(whole));
  }

  #add(lo: number, hi: number): void {
    this.#lo = this.#isAny ? this.#combine(this.#lo, lo) : lo;
    this.#hi = this.#isAny ? this.#combine(this.#hi, hi) : hi;
    this.#isAny = true;
  }

  reply(reply: ReplyWriter): void {
    if (this.#isAny) reply.bigint(bigintOf(this.#lo, this.#hi));
    else reply.nullBulk();
  }
}

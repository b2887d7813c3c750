/**
 * AROP: sums, compares or counts the elements in a range of an array. Numeric operations skip
 * elements that are not numbers.
 *
 * (1) Arithmetic uses `long double`, as in Redis. Plain decimals such as 12.5, which are the common
 *     case, are summed exactly, and only their total is rounded.
 */
import { bytesEqual, latin1Bytes } from '../../base/bytes.ts';
import {
  addLongDouble,
  compareLongDouble,
  formatLongDoubleBriefly,
  type LongDouble,
  parseLongDouble,
  truncateLongDouble,
  zeroLongDouble,
} from '../../base/long-double.ts';
import { bigintOf, hiOf, hiOfBigint, loOf, loOfBigint } from '../../base/number.ts';
import type { Context } from '../../engine/context.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import type { ReplyWriter } from '../../resp/reply-writer.ts';
import { Element } from '../../structures/element.ts';
import { indexAt, readArray } from './command-support.ts';
import { ArrayCursor } from './cursor.ts';
import { type Decimal, readDecimal } from './layout.ts';

interface Operation {
  take(element: Element): void;
  reply(reply: ReplyWriter): void;
}

const fractionMax = 15;
const element = new Element();
const decimal: Decimal = { digits: 0, fraction: 0 };
const powers = Array.from({ length: fractionMax + 1 }, (_, power) => 10 ** power);

/** AROP key start end (SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED) */
export function arop(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const from = indexAt(args, 2);
  const to = indexAt(args, 3);
  const operation = operationAt(ctx);
  const root = readArray(ctx);
  if (root !== 0) {
    const cursor = new ArrayCursor(keyspace.arena);
    cursor.begin(root, from, to);
    while (cursor.next()) {
      cursor.read(element);
      operation.take(element);
    }
  }
  operation.reply(reply);
}

const operations: Readonly<Record<string, () => Operation>> = {
  sum: () => new Sum(),
  min: () => new Extreme(-1),
  max: () => new Extreme(1),
  and: () => new Bits((one, other) => one & other),
  or: () => new Bits((one, other) => one | other),
  xor: () => new Bits((one, other) => one ^ other),
  used: () => new Count(() => true),
};

function operationAt({ args }: Context): Operation {
  if (args.is(4, 'match')) {
    if (args.count !== 6) fail('ERR MATCH requires a value argument');
    return new Count(({ bytes, end, start }) =>
      bytesEqual(bytes, start, end, args.bytes, args.start(5), args.end(5)),
    );
  }
  const name = Object.keys(operations).find((word) => args.is(4, word));
  if (name === undefined) return fail('ERR unknown operation');
  return args.count === 5 ? operations[name]() : fail(wrongArity('arop'));
}

class Count implements Operation {
  readonly #fits: (element: Element) => boolean;
  #count = 0;

  constructor(fits: (element: Element) => boolean) {
    this.#fits = fits;
  }

  take(taken: Element): void {
    if (this.#fits(taken)) this.#count++;
  }

  reply(reply: ReplyWriter): void {
    reply.integer(this.#count);
  }
}

class Sum implements Operation {
  /**
   * The sums of the plain decimals, indexed by the number of fraction digits. Each decimal is added
   * as an integer, with its decimal point removed. If an addition would take a sum beyond 2^53, the
   * sum so far is first moved to `#carried`.
   */
  readonly #sums = new Float64Array(fractionMax + 1);
  readonly #carried = new Array<bigint>(fractionMax + 1).fill(0n);
  /** The sum of the numbers that are not plain decimals. */
  #others: LongDouble | undefined = zeroLongDouble;
  #isAny = false;

  take({ bytes, end, start }: Element): void {
    if (readDecimal(bytes, start, end, decimal)) {
      const { digits, fraction } = decimal;
      const sum = this.#sums[fraction] + digits;
      this.#isAny = true;
      if (Number.isSafeInteger(sum)) {
        this.#sums[fraction] = sum;
        return;
      }
      this.#carried[fraction] += BigInt(this.#sums[fraction]);
      this.#sums[fraction] = digits;
      return;
    }
    const value = parseLongDouble(bytes, start, end);
    if (value === undefined) return;
    this.#isAny = true;
    this.#others = this.#others && plus(this.#others, value);
  }

  reply(reply: ReplyWriter): void {
    if (!this.#isAny) {
      reply.nullBulk();
      return;
    }
    let digits = 0n;
    this.#carried.forEach((carried, fraction) => {
      digits += (carried + BigInt(this.#sums[fraction])) * BigInt(powers[fractionMax - fraction]);
    });
    const text = latin1Bytes(`${digits}e-${fractionMax}`);
    const exact = parseLongDouble(text, 0, text.length) ?? zeroLongDouble;
    const sum = this.#others && plus(this.#others, exact);
    reply.bulkText(sum === undefined ? '-nan' : formatLongDoubleBriefly(sum));
  }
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
class Extreme implements Operation {
  readonly #sign: 1 | -1;
  #best: LongDouble | undefined;
  /**
   * `#best` as a double, or NaN if `#best` is not a plain decimal. A cheap comparison with this
   * double rejects most candidates.
   */
  #about = Number.NaN;

  constructor(sign: 1 | -1) {
    this.#sign = sign;
  }

  take({ bytes, end, start }: Element): void {
    const isDecimal = readDecimal(bytes, start, end, decimal);
    const about = isDecimal ? decimal.digits / powers[decimal.fraction] : Number.NaN;
    if (this.#sign * about < this.#sign * this.#about) return;
    // Every integer that `readDecimal` accepts is exact as a double. If the doubles are equal
    // integers, the candidate therefore equals `#best`.
    if (about === this.#about && Number.isInteger(about)) return;
    const value = parseLongDouble(bytes, start, end);
    if (value === undefined) return;
    if (this.#best && this.#sign * compareLongDouble(value, this.#best) <= 0) return;
    this.#best = value;
    this.#about = about;
  }

  reply(reply: ReplyWriter): void {
    if (this.#best === undefined) reply.nullBulk();
    else reply.bulkText(formatLongDoubleBriefly(this.#best));
  }
}

/** Bitwise operations. Fractional values are truncated. */
class Bits implements Operation {
  readonly #combine: (one: number, other: number) => number;
  #lo = 0;
  #hi = 0;
  #isAny = false;

  constructor(combine: (one: number, other: number) => number) {
    this.#combine = combine;
  }

  take({ bytes, end, start }: Element): void {
    if (readDecimal(bytes, start, end, decimal)) {
      const whole = Math.trunc(decimal.digits / powers[decimal.fraction]);
      this.#add(loOf(whole), hiOf(whole));
      return;
    }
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

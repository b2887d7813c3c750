/**
 * A power that is the same on every platform, for values that are stored. The last bit of `**`
 * depends on the CPU and on the version of Node.js. This one is computed in fixed point and rounded
 * to the nearest double, which glibc's `pow` nearly always returns too.
 */
import { doubleFormat, roundToFormat, shiftRounding } from '../digits/binary-float.ts';
import { exponentOf, log2, scaled } from './logarithms.ts';

const fractionBits = 160;
/** Rounding these off first makes a result exact that lies halfway between two doubles. */
const inexactBits = 64;
const point = BigInt(fractionBits);
const one = 1n << point;
const ln2 = fixedLog(2n * one);

/** Both numbers must be finite. */
export function power(base: number, exponent: number): number {
  if (exponent === 0 || base === 1) return 1;
  if (base < 0 && !Number.isInteger(exponent)) return Number.NaN;
  if (base < 0 || Object.is(base, -0)) {
    return (Math.abs(exponent % 2) === 1 ? -1 : 1) * power(-base, exponent);
  }
  const doublings = Math.floor(exponent * log2(base));
  if (Math.abs(doublings) > 1100) return doublings > 0 ? Infinity : 0;
  const k = exponentOf(base);
  const logarithm = BigInt(k) * ln2 + fixedLog(fixed(scaled(base, -k)));
  const rest = ((fixed(exponent) * logarithm) >> point) - BigInt(doublings) * ln2;
  let sum = 0n;
  for (let term = one, n = 1n; term !== 0n; term = ((term * rest) >> point) / n++) sum += term;
  const mantissa = shiftRounding(sum, inexactBits);
  const exact = { mantissa, exponent: doublings - fractionBits + inexactBits };
  const rounded = roundToFormat(exact, doubleFormat);
  return rounded === undefined ? Infinity : scaled(Number(rounded.mantissa), rounded.exponent);
}

function fixed(x: number): bigint {
  return BigInt(Math.round(scaled(x, fractionBits)));
}

/** ln x = 2 atanh((x - 1) / (x + 1)), for x from 1 to 2. */
function fixedLog(x: bigint): bigint {
  const ratio = ((x - one) << point) / (x + one);
  const square = (ratio * ratio) >> point;
  let sum = 0n;
  for (let term = ratio, n = 1n; term > 0n; term = (term * square) >> point, n += 2n) {
    sum += term / n;
  }
  return 2n * sum;
}

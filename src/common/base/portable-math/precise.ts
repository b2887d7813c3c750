/**
 * Powers, exponentials and logarithms that nearly always equal those of glibc, and so those of
 * Redis on Linux. V8's own can be wrong in the last bit.
 *
 * Like glibc, these functions compute about 68 bits and round once. An intermediate value is the
 * sum of two doubles, a *high* and a much smaller *low* part. `power.ts` rounds correctly in every
 * case, but is a hundred times as slow.
 */
import { exponentOf, exp as roughExp, log as roughLog, scaled } from './logarithms.ts';
import { power as slowPower } from './power.ts';

/** The exponential of a larger magnitude is too close to overflow or underflow for two doubles. */
const exponentMax = 700;
/** Beyond this magnitude, the exponential is infinite or zero. */
const finiteMax = 750;

/** ln 2 in two parts. The high part has 32 bits, so its product with a small integer is exact. */
const ln2High = 0.6931471803691238;
const ln2Low = 1.9082149292705877e-10;
/** log10 2 in two parts. */
const log2High = 0.30102999566361177;
const log2Low = 3.694239077158931e-13;

/** The steps between two powers of two. */
const stepBits = 6;
const steps = 1 << stepBits;
/** 2^(i / steps) in two parts. */
const highs = new Float64Array(steps);
const lows = new Float64Array(steps);
/** 2^(i - scaleBias). */
const scaleBias = 1022;
const scales = Float64Array.from({ length: 2046 }, (_, i) => scaled(1, i - scaleBias));
/**
 * The low part of the last result of `logarithm`, the two parts of that of `excess`, and the two
 * parts of its argument. V8 would allocate each fraction that is passed to a function this large.
 */
const parts = new Float64Array(5);

// Multiply by the 64th root of 2 repeatedly. The root comes from taking square roots, each
// corrected by one step of Newton's method.
{
  let [rootHigh, rootLow] = [2, 0];
  for (let i = 1; i < steps; i *= 2) {
    const root = Math.sqrt(rootHigh);
    rootLow = (rootHigh - root * root - productError(root, root) + rootLow) / (2 * root);
    rootHigh = root;
  }
  highs[0] = 1;
  for (let i = 1; i < steps; i++) {
    const high = highs[i - 1] * rootHigh;
    const low =
      productError(highs[i - 1], rootHigh) + highs[i - 1] * rootLow + lows[i - 1] * rootHigh;
    highs[i] = high + low;
    lows[i] = sumError(high, low);
  }
}

/** C's `pow`. */
export function pow(base: number, exponent: number): number {
  if (exponent === 2) return base * base;
  if (base === 1 || (base === -1 && Math.abs(exponent) === Infinity)) return 1;
  const size = Math.abs(base);
  const isInteger = Number.isInteger(exponent);
  const isSpecial = size === 0 || !Number.isFinite(base) || !Number.isFinite(exponent);
  if (isSpecial || size === 1 || (base < 0 && !isInteger)) return base ** exponent;
  if (isInteger && exponent >= 0 && exponent < 64 && Number.isInteger(base)) {
    const exact = integerPower(base, exponent);
    if (Number.isSafeInteger(exact)) return exact;
  }
  const sign = base < 0 && exponent % 2 !== 0 ? -1 : 1;
  const logHigh = logarithm(size);
  const high = exponent * logHigh;
  if (Math.abs(high) > finiteMax) return high > 0 ? sign * Infinity : sign * 0;
  if (Math.abs(high) > exponentMax) return slowPower(base, exponent);
  return sign * exponential(high, productError(exponent, logHigh) + exponent * parts[0]);
}

export function exp(x: number): number {
  return Math.abs(x) <= exponentMax ? exponential(x, 0) : roughExp(x);
}

export function log(x: number): number {
  return x > 0 && x < Infinity ? logarithm(x) : roughLog(x);
}

/** glibc's result is not the nearest double, so this function takes the same steps as glibc. */
export function log10(x: number): number {
  if (!(x > 0 && x < Infinity)) return roughLog(x);
  const twos = exponentOf(x) + (x < 1 ? 1 : 0);
  return twos * log2Low + Math.LOG10E * logarithm(scaled(x, -twos)) + twos * log2High;
}

function integerPower(base: number, exponent: number): number {
  let result = 1;
  for (let rest = exponent, square = base; rest > 0; rest >>= 1, square *= square) {
    if ((rest & 1) === 1) result *= square;
  }
  return result;
}

/** Returns e^(high + low). */
function exponential(high: number, low: number): number {
  parts[3] = high;
  parts[4] = low;
  const count = excess();
  const power = highs[count & (steps - 1)];
  const rounded = power + parts[1] + (sumError(power, parts[1]) + parts[2]);
  return rounded * scales[scaleBias + (count >> stepBits)];
}

/** Returns ln x, and leaves its low part in `parts`. It corrects an estimate by Newton's method. */
function logarithm(x: number): number {
  const estimate = estimatedLog(x);
  parts[3] = estimate;
  parts[4] = 0;
  const count = excess();
  const mantissa = reduced(x, count >> stepBits);
  const error = (mantissa - highs[count & (steps - 1)] - parts[1] - parts[2]) / mantissa;
  const correction = error + (error * error) / 2;
  parts[0] = sumError(estimate, correction);
  return estimate + correction;
}

/** Returns ln x to about 34 bits, from the series of the inverse hyperbolic tangent. */
function estimatedLog(x: number): number {
  const twos = exponentOf(x * Math.SQRT2);
  const mantissa = reduced(x, twos);
  const s = (mantissa - 1) / (mantissa + 1);
  const z = s * s;
  const series = 2 + z * (2 / 3 + z * (2 / 5 + z * (2 / 7 + z * (2 / 9 + z * (2 / 11)))));
  return twos * Math.LN2 + s * series;
}

/** Returns x / 2^twos. */
function reduced(x: number, twos: number): number {
  return Math.abs(twos) < scaleBias ? x * scales[scaleBias - twos] : scaled(x, -twos);
}

/**
 * Returns the count for which 2^(count / steps) is nearest to e^x, where x is in `parts`. Leaves in
 * `parts` by how much e^x exceeds the high part of that power, after both have been divided by the
 * whole powers of two.
 */
function excess(): number {
  const high = parts[3];
  const low = parts[4];
  const count = Math.floor(high * (steps / Math.LN2) + 0.5) | 0;
  const coarse = high - count * (ln2High / steps);
  const fine = low - count * (ln2Low / steps);
  const r = coarse + fine;
  // The Taylor series of e^r - 1. Only its first two terms need a low part.
  const half = (r * r) / 2;
  const rest = half * r * (1 / 3 + r * (1 / 12 + r * (1 / 60 + r * (1 / 360 + r / 2520))));
  const seriesHigh = r + half;
  const seriesLow =
    sumError(r, half) + productError(r, r) / 2 + rest + sumError(coarse, fine) * (1 + r);
  const step = count & (steps - 1);
  parts[1] = highs[step] * seriesHigh;
  parts[2] =
    productError(highs[step], seriesHigh) +
    highs[step] * seriesLow +
    lows[step] * (1 + seriesHigh + seriesLow);
  return count;
}

/** Returns exactly what rounding drops from `a + b` (Knuth). */
function sumError(a: number, b: number): number {
  const sum = a + b;
  const part = sum - a;
  return a - (sum - part) + (b - part);
}

/** Returns exactly what rounding drops from `a * b` (Dekker). */
function productError(a: number, b: number): number {
  const aHigh = upperHalf(a);
  const bHigh = upperHalf(b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow;
}

/** Rounds to 26 bits, so that the product of two such numbers is exact. */
function upperHalf(x: number): number {
  const shifted = x * 134_217_729;
  return shifted - (shifted - x);
}

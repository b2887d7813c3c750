/**
 * Logarithms and exponentials that are the same on every platform, for values that are stored.
 * Those of `Math` are compiled C, whose last bit depends on whether the CPU fuses a multiplication
 * with an addition. JavaScript's own operators never do.
 *
 * (1) The approximations and their order of operations are those of fdlibm, with which stored
 *     logs were computed. They must replay to the same values, so do not rearrange the operations.
 *     The copyright notice of fdlibm is in `scripts/bundle/notices.ts`.
 */

const view = new DataView(new ArrayBuffer(8));
/** ln 2 in two parts. A product of the first and an exponent is exact. */
const ln2High = 0.6931471803691238;
const ln2Low = 1.9082149292705877e-10;
const logTerms = [
  0.6666666666666735, 0.3999999999940942, 0.2857142874366239, 0.22222198432149784,
  0.1818357216161805, 0.15313837699209373, 0.14798198605116586,
];
const expTerms = [
  0.16666666666666602, -0.0027777777777015593, 6.613756321437934e-5, -1.6533902205465252e-6,
  4.1381367970572385e-8,
];
const expm1Terms = [
  -0.03333333333333313, 0.0015873015872548146, -7.93650757867488e-5, 4.008217827329362e-6,
  -2.0109921818362437e-7,
];
/** The first 20 fraction bits of the square root of 2. */
const rootBits = 0x6a09e;

export function log(x: number): number {
  if (!(x > 0 && x < Infinity)) return x === 0 ? -Infinity : x < 0 ? Number.NaN : x;
  const exponent = exponentOf(x);
  const bits = highWord(scaled(x, -exponent)) & 0xfffff;
  const k = exponent + (bits >= rootBits - 2 ? 1 : 0);
  const f = scaled(x, -k) - 1;
  if (bits === 0 || bits >= 0xffffe) return joined(k, f, f * f * (0.5 - (1 / 3) * f) - k * ln2Low);
  const s = f / (2 + f);
  const z = s * s;
  const w = z * z;
  const tail = z * polynomial(logTerms, w, 6, 2) + w * polynomial(logTerms, w, 5, 2);
  if (bits < 0x6147a || bits > 0x6b851) return joined(k, f, s * (f - tail) - k * ln2Low);
  const half = 0.5 * f * f;
  return joined(k, f, half - (s * (half + tail) + k * ln2Low));
}

/** ln(1 + x) */
export function log1p(x: number): number {
  if (!(x > -1 && x < Infinity)) return log(1 + x);
  if (Math.abs(x) < 2 ** -29) return x - x * x * 0.5;
  let k = 0;
  let f = x;
  let low = 0;
  if (highWord(x) >= (x > 0 ? 0x3fda827a : 0x3fd2bec5)) {
    const sum = x < 2 ** 53 ? 1 + x : x;
    const lost = sum === x ? 0 : sum >= 2 ? 1 - (sum - x) : x - (sum - 1);
    const bits = highWord(sum) & 0xfffff;
    k = exponentOf(sum) + (bits >= rootBits ? 1 : 0);
    f = scaled(sum, -k) - 1;
    low = k === 0 ? 0 : k * ln2Low + lost / sum;
    if (bits === 0 || bits > 0xffffc) return joined(k, f, 0.5 * f * f * (1 - (2 / 3) * f) - low);
  }
  const half = 0.5 * f * f;
  const s = f / (2 + f);
  return joined(k, f, half - (s * (half + s * s * polynomial(logTerms, s * s, 6, 1)) + low));
}

/** Exact for powers of 2. Otherwise (1) holds only after rounding to an integer. */
export function log2(x: number): number {
  const k = Math.round(log(x) * Math.LOG2E);
  return Number.isFinite(k) ? k + log(scaled(x, -k)) * Math.LOG2E : k;
}

export function exp(x: number): number {
  if (Math.abs(x) > 746) return x > 0 ? Infinity : 0;
  if (Math.abs(x) < 2 ** -28) return 1 + x;
  if (x === 1) return Math.E;
  const k = doublingsOf(x);
  const high = x - k * ln2High;
  const r = high - k * ln2Low;
  const c = r - r * r * polynomial(expTerms, r * r, 4, 1);
  return scaled(1 - (k * ln2Low - (r * c) / (2 - c) - high), k);
}

/** e^x - 1 */
export function expm1(x: number): number {
  if (x > 710 || x < -39) return x > 0 ? Infinity : -1;
  if (Math.abs(x) < 2 ** -54) return x;
  const k = doublingsOf(x);
  const high = x - k * ln2High;
  const r = high - k * ln2Low;
  const lost = high - r - k * ln2Low;
  const half = r * (0.5 * r);
  const series = 1 + half * polynomial(expm1Terms, half, 4, 1);
  const t = 3 - series * (0.5 * r);
  const excess = r * (half * ((series - t) / (6 - r * t)) - lost) - lost - half;
  if (k === 0) return r - excess;
  if (k === -1) return 0.5 * (r - excess) - 0.5;
  if (k === 1) return r < -0.25 ? -2 * (excess - (r + 0.5)) : 1 + 2 * (r - excess);
  if (k < 0 || k > 56) return scaled(1 - (excess - r), k) - 1;
  const one = powerOfTwo(-k);
  return scaled(k < 20 ? 1 - one - (excess - r) : r - (excess + one) + 1, k);
}

/** The binary exponent of a positive finite number. */
export function exponentOf(x: number): number {
  const biased = highWord(x) >> 20;
  return biased === 0 ? (highWord(x * 2 ** 54) >> 20) - 1077 : biased - 1023;
}

/** x × 2^k, in two steps because 2^k may not be a double. */
export function scaled(x: number, k: number): number {
  return x * powerOfTwo(k >> 1) * powerOfTwo(k - (k >> 1));
}

function powerOfTwo(k: number): number {
  view.setInt32(0, (k + 1023) << 20);
  view.setInt32(4, 0);
  return view.getFloat64(0);
}

/** The exponent and the first 20 fraction bits. */
function highWord(x: number): number {
  view.setFloat64(0, x);
  return view.getInt32(0) & 0x7fffffff;
}

/** The multiple of ln 2 that is nearest to x. */
function doublingsOf(x: number): number {
  if (highWord(x) <= 0x3fd62e42) return 0;
  return Math.trunc(Math.LOG2E * x + (x < 0 ? -0.5 : 0.5));
}

/** ln(2^k × (1 + f)), given the amount by which its two leading terms are too large. */
function joined(k: number, f: number, excess: number): number {
  return k * ln2High - (excess - f);
}

/** Horner's method on every `step`th term, from `last` down. */
function polynomial(terms: readonly number[], x: number, last: number, step: number): number {
  let sum = 0;
  for (let i = last; i >= 0; i -= step) sum = terms[i] + x * sum;
  return sum;
}

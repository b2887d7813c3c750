/**
 * Unseeded XXH3 (Yann Collet): 64 bits for DIGEST, 128 bits for XADD with IDMPAUTO.
 *
 * Inputs of up to 240 bytes need only a few multiplications, which use BigInt. Longer inputs are
 * processed in 64-byte stripes, using eight 64-bit accumulators. Each accumulator is stored as two
 * 32-bit halves, because creating a BigInt for each word would dominate the running time.
 */

import { assert } from './assert.ts';
import { type Kernels, kernelsFor } from './kernels/kernels.ts';

/** The algorithm's default "secret", which is a public set of mixing constants. */
const secret = Uint8Array.from(
  (
    'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f' +
    'cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c' +
    '3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
    'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364' +
    'eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e' +
    '2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e'
  )
    .match(/../g)
    ?.map((pair) => Number.parseInt(pair, 16)) ?? [],
);

const prime32 = { 1: 0x9e3779b1n, 2: 0x85ebca77n, 3: 0xc2b2ae3dn } as const;
const prime64 = {
  1: 0x9e3779b185ebca87n,
  2: 0xc2b2ae3d27d4eb4fn,
  3: 0x165667b19e3779f9n,
  4: 0x85ebca77c2b2ae63n,
  5: 0x27d4eb2f165667c5n,
} as const;
const avalancheFactor = 0x165667919e3779f9n;
const shortFactor = 0x9fb21c651e98df25n;

const shortMax = 16;
const middleMax = 128;
const mixedMax = 240;
const stripeBytes = 64;
const stripesPerBlock = 16;
const blockBytes = stripeBytes * stripesPerBlock;
/** Offsets into the secret for the last stripe, the scrambling and the final merge. */
const lastStripeSecret = 121;
const scrambleSecret = 128;
const mergeSecret = 11;
const highMergeSecret = 117;

/** Returns the unsigned 64-bit hash of bytes[start, end). */
export function xxh3(bytes: Uint8Array, start: number, end: number): bigint {
  const length = end - start;
  const input = (at: number): bigint => word(bytes, start + at);
  if (length > mixedMax) {
    accumulate(bytes, start, end);
    return merged(BigInt(length) * prime64[1], mergeSecret);
  }
  if (length > shortMax) return mixedHash(input, length);
  if (length > 8) {
    const low = input(0) ^ word(secret, 24) ^ word(secret, 32);
    const high = input(length - 8) ^ word(secret, 40) ^ word(secret, 48);
    return avalanche(BigInt(length) + swapped(low) + high + folded(low, high));
  }
  if (length >= 4) {
    const first = BigInt(half(bytes, start) >>> 0);
    const last = BigInt(half(bytes, end - 4) >>> 0);
    return shortMix((last + (first << 32n)) ^ word(secret, 8) ^ word(secret, 16), length);
  }
  if (length === 0) return oldAvalanche(word(secret, 56) ^ word(secret, 64));
  const combined =
    (bytes[start] << 16) | (bytes[start + (length >> 1)] << 24) | bytes[end - 1] | (length << 8);
  const flip = half(secret, 0) ^ half(secret, 4);
  return oldAvalanche(BigInt((combined ^ flip) >>> 0));
}

/** Returns the 64-bit hash of an input of 17 to 240 bytes. */
function mixedHash(input: (at: number) => bigint, length: number): bigint {
  const mixed = (at: number, secretAt: number): bigint =>
    folded(input(at) ^ word(secret, secretAt), input(at + 8) ^ word(secret, secretAt + 8));
  let sum = BigInt(length) * prime64[1];
  if (length <= middleMax) {
    for (let pair = (length - 1) >> 5; pair >= 0; pair--) {
      sum += mixed(pair * 16, pair * 32) + mixed(length - 16 * (pair + 1), pair * 32 + 16);
    }
    return avalanche(sum);
  }
  for (let i = 0; i < 8; i++) sum += mixed(i * 16, i * 16);
  sum = avalanche(sum);
  for (let i = 8; i < length >> 4; i++) sum += mixed(i * 16, (i - 8) * 16 + 3);
  return avalanche(sum + mixed(length - 16, 119));
}

type Halves = readonly [low: bigint, high: bigint];

/**
 * Returns the low and high half of the 128-bit hash of bytes[0, length). They are valid until the
 * next hash or checksum. The length must be at least 4.
 */
export function xxh128(bytes: Uint8Array, length: number): BigUint64Array {
  // BigInt arithmetic is so slow that a kernel pays at any length.
  const kernels = length > 8 && length <= middleMax ? withSecret(Infinity) : undefined;
  if (kernels === undefined) return BigUint64Array.from(hash128(bytes.subarray(0, length)));
  const { input } = kernels;
  for (let i = 0; i < length; i++) input[i] = bytes[i];
  if (length <= shortMax) kernels.exports.shortHash128(length);
  else kernels.exports.mixedHash128(length);
  return kernels.longState;
}

function withSecret(length: number): Kernels | undefined {
  const kernels = kernelsFor(length);
  if (kernels?.secret[0] === 0) kernels.secret.set(secret);
  return kernels;
}

function hash128(bytes: Uint8Array): Halves {
  const { length } = bytes;
  assert(length >= 4, 'xxh128: at least 4 bytes');
  const size = BigInt(length);
  if (length > mixedMax) {
    accumulate(bytes, 0, length);
    return [merged(size * prime64[1], mergeSecret), merged(~(size * prime64[2]), highMergeSecret)];
  }
  if (length > shortMax) return mixedHash128(bytes);
  if (length > 8) {
    const last = word(bytes, length - 8);
    const product = (word(bytes, 0) ^ last ^ word(secret, 32) ^ word(secret, 40)) * prime64[1];
    const keyed = last ^ word(secret, 48) ^ word(secret, 56);
    const high = cut((product >> 64n) + keyed + (keyed & 0xffff_ffffn) * (prime32[2] - 1n));
    const result = (cut(product + ((size - 1n) << 54n)) ^ swapped(high)) * prime64[2];
    return [avalanche(result), avalanche((result >> 64n) + high * prime64[2])];
  }
  const input = BigInt(half(bytes, 0) >>> 0) + (BigInt(half(bytes, length - 4) >>> 0) << 32n);
  const product = (input ^ word(secret, 16) ^ word(secret, 24)) * (prime64[1] + (size << 2n));
  const high = cut((product >> 64n) + (product << 1n));
  const once = cut(product) ^ (high >> 3n);
  const twice = cut((once ^ (once >> 35n)) * shortFactor);
  return [twice ^ (twice >> 28n), avalanche(high)];
}

/** Returns the 128-bit hash of an input of 17 to 240 bytes. */
function mixedHash128(bytes: Uint8Array): Halves {
  const { length } = bytes;
  let low = BigInt(length) * prime64[1];
  let high = 0n;
  const mixed = (at: number, secretAt: number): bigint =>
    folded(
      word(bytes, at) ^ word(secret, secretAt),
      word(bytes, at + 8) ^ word(secret, secretAt + 8),
    );
  const mix = (one: number, other: number, secretAt: number): void => {
    low = cut((low + mixed(one, secretAt)) ^ (word(bytes, other) + word(bytes, other + 8)));
    high = cut((high + mixed(other, secretAt + 16)) ^ (word(bytes, one) + word(bytes, one + 8)));
  };
  if (length <= middleMax) {
    for (let i = (length - 1) >> 5; i >= 0; i--) mix(16 * i, length - 16 * (i + 1), 32 * i);
  } else {
    for (let i = 0; i < 4; i++) mix(32 * i, 32 * i + 16, 32 * i);
    low = avalanche(low);
    high = avalanche(high);
    for (let i = 4; i < length >> 5; i++) mix(32 * i, 32 * i + 16, 32 * (i - 4) + 3);
    mix(length - 16, length - 32, 103);
  }
  const upper = low * prime64[1] + high * prime64[4] + BigInt(length) * prime64[2];
  return [avalanche(low + high), cut(-avalanche(upper))];
}

/** The eight accumulators, each as a low and a high half. */
const sums = new Int32Array(16);
const startSums = [
  ...[prime32[3], prime64[1], prime64[2], prime64[3]],
  ...[prime64[4], prime32[2], prime64[5], prime32[1]],
].flatMap((sum) => [Number(BigInt.asIntN(32, sum)), Number(BigInt.asIntN(32, sum >> 32n))]);

function accumulate(bytes: Uint8Array, start: number, end: number): void {
  sums.set(startSums);
  let at = start;
  const kernels = withSecret(end - start);
  if (kernels !== undefined) {
    at = end - 1 - ((end - 1 - start) % stripeBytes);
    kernels.state.set(sums);
    kernels.run(kernels.exports.xxh3, bytes, start, at);
    sums.set(kernels.state.subarray(0, sums.length));
  }
  for (const last = end - 1 - blockBytes; at <= last; at += blockBytes) {
    for (let i = 0; i < stripesPerBlock; i++) addStripe(bytes, at + i * stripeBytes, i * 8);
    scramble();
  }
  for (let i = 0; at < end - stripeBytes; at += stripeBytes, i++) addStripe(bytes, at, i * 8);
  addStripe(bytes, end - stripeBytes, lastStripeSecret);
}

function merged(initial: bigint, firstSecretAt: number): bigint {
  let result = initial;
  for (let i = 0; i < 4; i++) {
    const secretAt = firstSecretAt + i * 16;
    result += folded(
      sumAt(i * 2) ^ word(secret, secretAt),
      sumAt(i * 2 + 1) ^ word(secret, secretAt + 8),
    );
  }
  return avalanche(result);
}

/**
 * Accumulates a 64-byte stripe, which has one 64-bit word for each accumulator. Word i is added to
 * the neighbouring accumulator, i ^ 1. The word is then XORed with the secret, and the product of
 * the two halves of the result is added to accumulator i.
 */
function addStripe(bytes: Uint8Array, at: number, secretAt: number): void {
  for (let i = 0; i < 16; i += 2, at += 8, secretAt += 8) {
    const lo = half(bytes, at);
    const hi = half(bytes, at + 4);
    add(i ^ 2, lo, hi);
    const a = lo ^ half(secret, secretAt);
    const b = hi ^ half(secret, secretAt + 4);
    add(i, Math.imul(a, b), productHi(a, b));
  }
}

function scramble(): void {
  const factor = Number(prime32[1]) | 0;
  for (let i = 0; i < 16; i += 2) {
    const secretAt = scrambleSecret + i * 4;
    const lo = sums[i] ^ (sums[i + 1] >>> 15) ^ half(secret, secretAt);
    const hi = sums[i + 1] ^ half(secret, secretAt + 4);
    sums[i] = Math.imul(lo, factor);
    sums[i + 1] = productHi(lo, factor) + Math.imul(hi, factor);
  }
}

/** Adds a 64-bit number to the accumulator whose halves start at `index`. */
function add(index: number, lo: number, hi: number): void {
  const sum = (sums[index] + lo) | 0;
  const carry = sum >>> 0 < lo >>> 0 ? 1 : 0;
  sums[index] = sum;
  sums[index + 1] = sums[index + 1] + hi + carry;
}

/**
 * Returns the high 32 bits of the product of two uint32 values, computed from their 16-bit halves.
 */
function productHi(a: number, b: number): number {
  const aLow = a & 0xffff;
  const aHigh = a >>> 16;
  const bLow = b & 0xffff;
  const bHigh = b >>> 16;
  const lowHigh = Math.imul(aLow, bHigh) >>> 0;
  const middle =
    (Math.imul(aHigh, bLow) >>> 0) + (Math.imul(aLow, bLow) >>> 16) + (lowHigh & 0xffff);
  return (Math.imul(aHigh, bHigh) + (lowHigh >>> 16) + Math.floor(middle / 0x10000)) | 0;
}

function sumAt(index: number): bigint {
  return joined(sums[index * 2], sums[index * 2 + 1]);
}

function half(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
}

function word(bytes: Uint8Array, at: number): bigint {
  return joined(half(bytes, at), half(bytes, at + 4));
}

/** Converts through memory, which creates one BigInt where shifts would create four. */
const cell = new DataView(new ArrayBuffer(8));

function joined(lo: number, hi: number): bigint {
  cell.setInt32(0, lo, true);
  cell.setInt32(4, hi, true);
  return cell.getBigUint64(0, true);
}

function cut(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

/** Returns the XOR of the two halves of the 128-bit product. */
function folded(a: bigint, b: bigint): bigint {
  const product = a * b;
  return cut(product) ^ (product >> 64n);
}

function swapped(value: bigint): bigint {
  cell.setBigUint64(0, value, true);
  return cell.getBigUint64(0, false);
}

function rotated(value: bigint, bits: bigint): bigint {
  return cut(value << bits) | (value >> (64n - bits));
}

function avalanche(value: bigint): bigint {
  const sum = cut(value);
  const product = cut((sum ^ (sum >> 37n)) * avalancheFactor);
  return product ^ (product >> 32n);
}

/** The XXH64 avalanche, used for inputs of up to 3 bytes. */
function oldAvalanche(value: bigint): bigint {
  const once = cut((value ^ (value >> 33n)) * prime64[2]);
  const twice = cut((once ^ (once >> 29n)) * prime64[3]);
  return twice ^ (twice >> 32n);
}

function shortMix(value: bigint, length: number): bigint {
  const once = cut((value ^ rotated(value, 49n) ^ rotated(value, 24n)) * shortFactor);
  const twice = cut((once ^ ((once >> 35n) + BigInt(length))) * shortFactor);
  return twice ^ (twice >> 28n);
}

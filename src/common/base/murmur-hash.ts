/**
 * MurmurHash64A, the 64-bit MurmurHash2 (Austin Appleby), with little-endian words. It computes in
 * 32-bit halves, because creating a BigInt for each word would dominate the time.
 */

/** The multiplier, 0xc6a4a7935bd1e995. */
const factorLo = 0x5bd1e995;
const factorHi = 0xc6a4a793 | 0;

/** The low and high halves of the most recent hash. */
export const murmurHalves = new Int32Array(2);

/**
 * Stores the hash of bytes[start, end) in `murmurHalves`. The 64-bit seed is passed as two 32-bit
 * halves.
 * @hot (bench/micro/murmur-hash.ts)
 */
export function murmurHash(
  bytes: Uint8Array,
  start: number,
  end: number,
  seedLo: number,
  seedHi = 0,
): void {
  const length = end - start;
  let lo = seedLo ^ Math.imul(length, factorLo);
  let hi = seedHi ^ (carryOf(length) + Math.imul(length, factorHi));
  const wordsEnd = end - (length & 7);
  let at = start;
  for (; at < wordsEnd; at += 8) {
    let wordLo = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
    let wordHi =
      bytes[at + 4] | (bytes[at + 5] << 8) | (bytes[at + 6] << 16) | (bytes[at + 7] << 24);
    wordHi = productHi(wordLo, wordHi);
    wordLo = Math.imul(wordLo, factorLo) ^ (wordHi >>> 15);
    wordHi = productHi(wordLo, wordHi);
    hi ^= wordHi;
    lo ^= Math.imul(wordLo, factorLo);
    hi = productHi(lo, hi);
    lo = Math.imul(lo, factorLo);
  }
  if (at < end) {
    for (let shift = 0; at < end; at++, shift += 8) {
      if (shift < 32) lo ^= bytes[at] << shift;
      else hi ^= bytes[at] << (shift - 32);
    }
    hi = productHi(lo, hi);
    lo = Math.imul(lo, factorLo);
  }
  lo ^= hi >>> 15;
  hi = productHi(lo, hi);
  lo = Math.imul(lo, factorLo);
  murmurHalves[0] = lo ^ (hi >>> 15);
  murmurHalves[1] = hi;
}

/** Multiplies the 64-bit number (hi, lo) by the multiplier, modulo 2^64. Returns the high half. */
function productHi(lo: number, hi: number): number {
  return (carryOf(lo) + Math.imul(hi, factorLo) + Math.imul(lo, factorHi)) | 0;
}

/**
 * Multiplies `value` (uint32) by `factorLo` in 16-bit parts. Returns the high 32 bits of the
 * product.
 */
function carryOf(value: number): number {
  const low = value & 0xffff;
  const high = value >>> 16;
  const lowLow = Math.imul(low, 0xe995);
  const lowHigh = Math.imul(low, 0x5bd1);
  const highLow = Math.imul(high, 0xe995);
  const middle = (lowLow >>> 16) + (lowHigh & 0xffff) + (highLow & 0xffff);
  const highHigh = Math.imul(high, 0x5bd1);
  return (highHigh + (lowHigh >>> 16) + (highLow >>> 16) + (middle >>> 16)) | 0;
}

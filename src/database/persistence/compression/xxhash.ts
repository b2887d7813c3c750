/**
 * Incremental XXH32 and XXH64 with a seed of 0, the checksums of LZ4 and Zstandard frames. Both
 * consume the input in stripes of four lanes.
 */

/** Collects the input into whole stripes. */
abstract class StripedHash {
  protected totalBytes = 0;
  /** Holds the bytes after the last whole stripe. */
  protected readonly rest: DataView;
  readonly #restBytes: Uint8Array;

  constructor(stripeBytes: number) {
    this.#restBytes = new Uint8Array(stripeBytes);
    this.rest = new DataView(this.#restBytes.buffer);
  }

  update(bytes: Uint8Array): this {
    const stripeBytes = this.#restBytes.length;
    const had = this.totalBytes % stripeBytes;
    const taken = had === 0 ? 0 : Math.min(stripeBytes - had, bytes.length);
    this.totalBytes += bytes.length;
    this.#restBytes.set(bytes.subarray(0, taken), had);
    if (had + taken === stripeBytes) this.stripes(this.rest);
    const wholeBytes = bytes.length - taken - ((bytes.length - taken) % stripeBytes);
    this.stripes(new DataView(bytes.buffer, bytes.byteOffset + taken, wholeBytes));
    this.#restBytes.set(bytes.subarray(taken + wholeBytes));
    return this;
  }

  protected abstract stripes(view: DataView): void;
}

const [p1, p2, p3, p4, p5] = [0x9e3779b1, 0x85ebca77, 0xc2b2ae3d, 0x27d4eb2f, 0x165667b1];

function rotate32(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

export class Xxh32 extends StripedHash {
  readonly #lanes = Int32Array.of(p1 + p2, p2, 0, -p1);

  constructor() {
    super(16);
  }

  protected stripes(view: DataView): void {
    const lanes = this.#lanes;
    for (let i = 0, words = view.byteLength / 4; i < words; i++) {
      const sum = lanes[i & 3] + Math.imul(view.getInt32(4 * i, true), p2);
      lanes[i & 3] = Math.imul(rotate32(sum, 13), p1);
    }
  }

  /** Returns the hash as an int32. */
  digest(): number {
    const { rest, totalBytes } = this;
    const [a, b, c, d] = this.#lanes;
    const merged = rotate32(a, 1) + rotate32(b, 7) + rotate32(c, 12) + rotate32(d, 18);
    let hash = ((totalBytes < 16 ? p5 : merged) + totalBytes) | 0;
    const end = totalBytes % 16;
    let at = 0;
    for (; at + 4 <= end; at += 4) {
      hash = Math.imul(rotate32(hash + Math.imul(rest.getInt32(at, true), p3), 17), p4);
    }
    for (; at < end; at++)
      hash = Math.imul(rotate32(hash + Math.imul(rest.getUint8(at), p5), 11), p1);
    hash = Math.imul(hash ^ (hash >>> 15), p2);
    hash = Math.imul(hash ^ (hash >>> 13), p3);
    return hash ^ (hash >>> 16);
  }
}

const q1 = 0x9e3779b185ebca87n;
const q2 = 0xc2b2ae3d27d4eb4fn;
const q3 = 0x165667b19e3779f9n;
const q4 = 0x85ebca77c2b2ae63n;
const q5 = 0x27d4eb2f165667c5n;

function wrap(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

function rotate64(value: bigint, bits: bigint): bigint {
  return wrap(wrap(value) << bits) | (wrap(value) >> (64n - bits));
}

function round(lane: bigint, word: bigint): bigint {
  return wrap(rotate64(lane + word * q2, 31n) * q1);
}

export class Xxh64 extends StripedHash {
  readonly #lanes = BigUint64Array.of(q1 + q2, q2, 0n, -q1);

  constructor() {
    super(32);
  }

  /** Does what `round` does, on 32-bit halves, because BigInt arithmetic allocates. */
  protected stripes(view: DataView): void {
    const halves = new Uint32Array(this.#lanes.buffer);
    for (let at = 0, end = view.byteLength; at < end; at += 8) {
      const lane = (at >> 2) & 7;
      const wordLow = view.getInt32(at, true);
      const lowSum = halves[lane] + (Math.imul(wordLow, 0x27d4eb4f) >>> 0);
      const carried = highProduct(wordLow, view.getInt32(at + 4, true), 0x27d4eb4f, 0xc2b2ae3d | 0);
      const high = (halves[lane + 1] + carried + (lowSum > 0xffff_ffff ? 1 : 0)) | 0;
      const turnedLow = (lowSum << 31) | (high >>> 1);
      const turnedHigh = (high << 31) | (lowSum >>> 1);
      halves[lane] = Math.imul(turnedLow, 0x85ebca87);
      halves[lane + 1] = highProduct(turnedLow, turnedHigh, 0x85ebca87 | 0, 0x9e3779b1 | 0);
    }
  }

  /** Returns the low 32 bits of the hash as an int32. */
  digest(): number {
    const { rest, totalBytes } = this;
    const [a, b, c, d] = this.#lanes;
    let hash = rotate64(a, 1n) + rotate64(b, 7n) + rotate64(c, 12n) + rotate64(d, 18n);
    for (const lane of this.#lanes) hash = wrap((hash ^ round(0n, lane)) * q1 + q4);
    hash = (totalBytes < 32 ? q5 : hash) + BigInt(totalBytes);
    const end = totalBytes % 32;
    let at = 0;
    for (; at + 8 <= end; at += 8) {
      hash = rotate64(hash ^ round(0n, rest.getBigUint64(at, true)), 27n) * q1 + q4;
    }
    for (; at + 4 <= end; at += 4) {
      hash = rotate64(hash ^ (BigInt(rest.getUint32(at, true)) * q1), 23n) * q2 + q3;
    }
    for (; at < end; at++) hash = rotate64(hash ^ (BigInt(rest.getUint8(at)) * q5), 11n) * q1;
    hash = wrap(hash);
    hash = wrap((hash ^ (hash >> 33n)) * q2);
    hash = wrap((hash ^ (hash >> 29n)) * q3);
    return Number(BigInt.asIntN(32, hash ^ (hash >> 32n)));
  }
}

/** Returns bits 32 to 63 of the product of two 64-bit numbers, each given as two int32 halves. */
function highProduct(low: number, high: number, byLow: number, byHigh: number): number {
  const middle = (low >>> 16) * (byLow & 0xffff) + (((low & 0xffff) * (byLow & 0xffff)) >>> 16);
  const other = (low & 0xffff) * (byLow >>> 16) + (middle & 0xffff);
  const carry = (low >>> 16) * (byLow >>> 16) + (middle >>> 16) + (other >>> 16);
  return (carry + Math.imul(low, byHigh) + Math.imul(high, byLow)) | 0;
}

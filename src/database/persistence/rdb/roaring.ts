/**
 * Decodes a Roaring bitmap in the portable 64-bit format into the string that has the same bits
 * set (docs/formats/rdb.md).
 *
 * Keys, values and runs must be in ascending order, match the declared cardinality, and lie within
 * the string. No bit is therefore written twice.
 */

const cookies = { plain: 12_346, withRuns: 12_347 } as const;
const containerBits = 0x1_0000;
const bitsetBytes = containerBits / 8;
/** A container with more values than this is a bit set, unless it consists of runs. */
const arrayValuesMax = 4096;
/** A bitmap that has run containers omits the offsets if it has fewer containers than this. */
const offsetsContainersMin = 4;

/** Sets the bits of bytes[start, end) in the zero-filled `target`. Returns false if invalid. */
export function decodeRoaring(
  {
    bytes,
    end,
    start,
  }: { readonly bytes: Uint8Array; readonly start: number; readonly end: number },
  target: Uint8Array,
): boolean {
  return new Decoder(bytes.subarray(start, end), target).decode();
}

class Decoder {
  readonly #bytes: Uint8Array;
  readonly #target: Uint8Array;
  #at = 0;
  /** The lowest bit offset that may be set next. */
  #nextBit = 0;

  constructor(bytes: Uint8Array, target: Uint8Array) {
    this.#bytes = bytes;
    this.#target = target;
  }

  decode(): boolean {
    let previous = -1;
    for (let left = this.#number(8); left > 0; left--) {
      const high = this.#number(4);
      if (!(high > previous) || !this.#bucket(high * 2 ** 32)) return false;
      previous = high;
    }
    return this.#at === this.#bytes.length;
  }

  /** Reads a 32-bit bitmap whose values are relative to the bit offset `base`. */
  #bucket(base: number): boolean {
    const cookie = this.#number(4);
    const hasRuns = cookie % containerBits === cookies.withRuns;
    if (!hasRuns && cookie !== cookies.plain) return false;
    const count = hasRuns ? (cookie >>> 16) + 1 : this.#number(4);
    if (!(count <= containerBits)) return false;
    const flagsAt = this.#at;
    const headersAt = flagsAt + (hasRuns ? Math.ceil(count / 8) : 0);
    const hasOffsets = !hasRuns || count >= offsetsContainersMin;
    this.#at = headersAt + count * (hasOffsets ? 8 : 4);
    let previous = -1;
    for (let i = 0; i < count; i++) {
      const key = this.#numberAt(headersAt + 4 * i, 2);
      const values = this.#numberAt(headersAt + 4 * i + 2, 2) + 1;
      if (!(key > previous)) return false;
      previous = key;
      const first = base + key * containerBits;
      const isRuns = hasRuns && (this.#bytes[flagsAt + (i >> 3)] & (1 << (i & 7))) !== 0;
      if (this.#container(first, isRuns, values) !== values) return false;
    }
    return true;
  }

  /** Reads one container. Returns the number of bits that it set, or NaN if it is invalid. */
  #container(first: number, isRuns: boolean, values: number): number {
    if (!isRuns && values > arrayValuesMax) return this.#bitset(first);
    let bits = 0;
    for (let left = isRuns ? this.#number(2) : values; left > 0; left--) {
      const offset = this.#number(2);
      const length = isRuns ? this.#number(2) + 1 : 1;
      if (!(offset + length <= containerBits) || !this.#set(first + offset, length)) {
        return Number.NaN;
      }
      bits += length;
    }
    return bits;
  }

  #bitset(first: number): number {
    const at = this.#at;
    this.#at += bitsetBytes;
    if (this.#at > this.#bytes.length) return Number.NaN;
    let bits = 0;
    for (let i = 0; i < bitsetBytes; i++) {
      const byte = this.#bytes[at + i];
      if (byte === 0) continue;
      const to = first / 8 + i;
      if (to >= this.#target.length) return Number.NaN;
      // Roaring numbers the bits of a byte from the lowest, and Redis from the highest.
      for (let rest = byte; rest !== 0; rest &= rest - 1, bits++) {
        this.#target[to] |= 0x80 >> (31 - Math.clz32(rest & -rest));
      }
    }
    return bits;
  }

  /** Sets `length` bits from the bit offset `from`. Returns false if they are out of place. */
  #set(from: number, length: number): boolean {
    const target = this.#target;
    const to = from + length;
    if (from < this.#nextBit || to > 8 * target.length) return false;
    this.#nextBit = to;
    const firstAt = Math.floor(from / 8);
    const lastAt = Math.floor((to - 1) / 8);
    const firstMask = 0xff >> (from % 8);
    const lastMask = 0xff00 >> (((to - 1) % 8) + 1);
    if (firstAt === lastAt) {
      target[firstAt] |= firstMask & lastMask;
    } else {
      target[firstAt] |= firstMask;
      target.fill(0xff, firstAt + 1, lastAt);
      target[lastAt] |= lastMask;
    }
    return true;
  }

  #number(length: number): number {
    this.#at += length;
    return this.#numberAt(this.#at - length, length);
  }

  /** Returns a little-endian unsigned integer, or NaN if it lies beyond the input. */
  #numberAt(at: number, length: number): number {
    if (at + length > this.#bytes.length) return Number.NaN;
    let value = 0;
    for (let i = length - 1; i >= 0; i--) value = value * 256 + this.#bytes[at + i];
    return value;
  }
}

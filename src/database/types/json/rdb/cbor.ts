/**
 * The parts of CBOR (RFC 8949) and its typed arrays (RFC 8746) that Redis uses for JSON documents.
 */
import { floatFormats } from '../floats.ts';

export const majors = {
  unsigned: 0,
  negative: 1,
  bytes: 2,
  text: 3,
  array: 4,
  map: 5,
  tag: 6,
  simple: 7,
} as const;

/** The values of the low five bits in an item's first byte, for the major type `simple`. */
export const simples = { false: 20, true: 21, null: 22, fp16: 25, fp32: 26, fp64: 27 } as const;

/**
 * If the low five bits of an item's first byte are 24 to 27, the next 1, 2, 4 or 8 bytes hold a
 * number, such as the item's value or length. CBOR calls this number the item's argument.
 */
export const firstSizeCode = 24;

/** Maps a float format to the CBOR tag of its little-endian typed array and to its element size. */
export const floatArrays: ReadonlyMap<number, { tag: number; bytes: number }> = new Map([
  [floatFormats.fp16, { tag: 84, bytes: 2 }],
  [floatFormats.fp32, { tag: 85, bytes: 4 }],
  [floatFormats.fp64, { tag: 86, bytes: 8 }],
  [floatFormats.bf16, { tag: 0x10000, bytes: 2 }],
]);

const single = new Float32Array(1);
const singleBits = new Uint32Array(single.buffer);

/** The value of a 16-bit float. */
export function fromShortBits(bits: number, format: number): number {
  if (format === floatFormats.bf16) {
    singleBits[0] = bits << 16;
    return single[0];
  }
  const exponent = (bits >>> 10) & 31;
  const significand = (bits & 1023) + (exponent === 0 ? 0 : 1024);
  const size = exponent === 31 ? Number.NaN : significand * 2 ** (Math.max(exponent, 1) - 25);
  return bits >= 0x8000 ? -size : size;
}

/**
 * Encodes `value` as a 16-bit float. The value must be finite and exactly representable in
 * `format`.
 */
export function toShortBits(value: number, format: number): number {
  single[0] = value;
  const bits = singleBits[0];
  if (format === floatFormats.bf16) return bits >>> 16;
  const sign = (bits >>> 16) & 0x8000;
  const size = Math.abs(value);
  return sign | (size < 2 ** -14 ? size * 2 ** 24 : ((bits & 0x7fffffff) >>> 13) - (112 << 10));
}

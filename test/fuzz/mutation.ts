/** Mutates bytes in ways that resemble file corruption. */
import type { Prng } from '../../src/common/base/prng.ts';

/** Bytes that introduce a long length in the various file formats. */
const lengthMarks = [0x7f, 0x80, 0x81, 0xc3, 0xfe];
const flippedMax = 4;
const movedMax = 64;

/** `other` is another valid input of the same kind, part of which may be spliced in. */
export function mutated(good: Uint8Array, other: Uint8Array, random: Prng): Uint8Array {
  const bytes = good.slice();
  const at = random.below(bytes.length);
  switch (random.below(7)) {
    case 0:
      for (let i = random.below(flippedMax); i >= 0; i--) {
        bytes[random.below(bytes.length)] ^= 1 << random.below(8);
      }
      return bytes;
    case 1:
      return bytes.slice(0, at);
    case 2:
      // Turn a possible length field into a very large length.
      bytes.fill(255, at, at + 1 + random.below(8));
      bytes[at] = lengthMarks[random.below(lengthMarks.length)];
      return bytes;
    case 3:
      return withLongerNumber(bytes, at, random);
    case 4: {
      const from = random.below(bytes.length);
      bytes.copyWithin(at, from, from + random.below(movedMax));
      return bytes;
    }
    case 5:
      return joined(bytes.subarray(0, at), other.subarray(random.below(other.length)));
    default:
      return joined(bytes.subarray(0, at), bytes.subarray(at + random.below(movedMax / 4)));
  }
}

/** Inserts digits after the first digit at or after `at`, which enlarges a decimal number. */
function withLongerNumber(bytes: Uint8Array, at: number, random: Prng): Uint8Array {
  const found = bytes.subarray(at).findIndex((byte) => byte >= 48 && byte <= 57);
  const behind = found < 0 ? at : at + found + 1;
  const digits = Uint8Array.from({ length: 1 + random.below(20) }, () => 48 + random.below(10));
  return joined(joined(bytes.subarray(0, behind), digits), bytes.subarray(behind));
}

export function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}

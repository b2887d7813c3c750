/**
 * Caches strings that recur in packets. In a large cluster, the same node IDs and addresses are
 * read ten thousand times per second. A cache hit avoids allocating and validating the string
 * again.
 *
 * (1) The cache is direct-mapped: on a hash collision, the new string replaces the old one. The
 *     size of the cache is therefore bounded for any input.
 */
import { latin1 } from '../../../common/base/bytes.ts';

const places = 4096;
const hashFactor = 0x9e3779b1;
const hashShift = 20;

export class TextCache {
  readonly #length: number;
  readonly #isGood: (text: string) => boolean;
  readonly #bytes: Uint8Array;
  readonly #texts: (string | undefined)[] = new Array(places).fill(undefined);

  /** Creates a cache for zero-padded fields of `length` bytes. */
  constructor(length: number, isGood: (text: string) => boolean) {
    this.#length = length;
    this.#isGood = isGood;
    this.#bytes = new Uint8Array(places * length);
  }

  /** Returns the string in the field at `at`, or undefined if it is invalid. */
  read(packet: Uint8Array, at: number): string | undefined {
    const length = this.#length;
    const bytes = this.#bytes;
    const place = hashOf(packet, at, at + length);
    const from = place * length;
    const known = this.#texts[place];
    if (known !== undefined) {
      let i = 0;
      while (i < length && packet[at + i] === bytes[from + i]) i++;
      if (i === length) return known;
    }
    let end = at;
    while (end < at + length && packet[end] !== 0) end++;
    const text = latin1(packet, at, end);
    if (!this.#isGood(text)) return undefined;
    for (let i = 0; i < length; i++) bytes[from + i] = packet[at + i];
    this.#texts[place] = text;
    return text;
  }
}

/** Hashes the range to an index below `places`, ignoring bytes after the last full 32-bit word. */
function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0;
  for (let i = start; i + 4 <= end; i += 4) {
    const word = bytes[i] | (bytes[i + 1] << 8) | (bytes[i + 2] << 16) | (bytes[i + 3] << 24);
    hash = Math.imul(hash ^ word ^ (hash >>> 15), hashFactor);
  }
  return hash >>> hashShift;
}

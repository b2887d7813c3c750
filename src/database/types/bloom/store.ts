/**
 * A scalable Bloom filter (Almeida et al., 2007). A filter is stored as a root block and a list of
 * byte arrays, called parts (probabilistic/layout.ts). Each part is the bitmap of one sub-filter.
 * When the last sub-filter is at its capacity, a larger one with half the error rate is appended.
 *
 * The position of an item's i-th bit is (a + i * b mod 2^64) mod bits, where a and b are two
 * MurmurHash64A values. The hashes and the sizing match Redis's, so filters can be exchanged with
 * Redis.
 */

import { murmurHalves, murmurHash } from '../../../common/base/murmur-hash.ts';
import { log } from '../../../common/base/portable-math/logarithms.ts';
import { partAt, partCount } from '../probabilistic/layout.ts';
import { PartStore } from '../probabilistic/store.ts';

/** The positions of the fields in the root block, counted in doubles. */
export const bloomFields = { items: 1, options: 2, expansion: 3 } as const;
/**
 * The positions of a part's fields, counted in doubles. Only old Redis versions set `log2Bits`, and
 * Starling merely preserves it.
 */
export const subFilterFields = {
  capacity: 2,
  errorRate: 3,
  hashes: 4,
  bitsPerItem: 5,
  bits: 6,
  log2Bits: 7,
  items: 8,
} as const;
export const bloomOptions = { exactSize: 1, hash64: 4, nonScaling: 8 } as const;

export type SubFilter = Readonly<Record<keyof typeof subFilterFields, number>>;

/** ln(2) squared, rounded so that the computed filter sizes match those of Redis. */
const ln2Squared = 0.480453013918201;
const seedLo = 0x5bd1e995;
const seedHi = 0xc6a4a793 | 0;
const { bits: bitsField, hashes: hashesField } = subFilterFields;

/** The low and high 32 bits of the current item's hashes a and b. */
const itemHash = new Int32Array(4);

/** Hashes an item and makes it the current item, on which `has` and `add` operate. */
export function hashItem(bytes: Uint8Array, start: number, end: number): void {
  murmurHash(bytes, start, end, seedLo, seedHi);
  itemHash[0] = murmurHalves[0];
  itemHash[1] = murmurHalves[1];
  murmurHash(bytes, start, end, itemHash[0], itemHash[1]);
  itemHash[2] = murmurHalves[0];
  itemHash[3] = murmurHalves[1];
}

/** Sizes a sub-filter. `bits` is infinite if the error rate has underflowed to 0. */
export function planSubFilter(capacity: number, errorRate: number): SubFilter {
  const bitsPerItem = -log(errorRate) / ln2Squared;
  const bits = 64 * Math.ceil(Math.max(1, Math.floor(capacity * bitsPerItem)) / 64);
  const hashes = Math.ceil(Math.LN2 * bitsPerItem);
  return { capacity, errorRate, hashes, bitsPerItem, bits, log2Bits: 0, items: 0 };
}

/** Returns the sub-filter's fields in the order of `subFilterFields`. */
export function fieldsOf(filter: SubFilter): number[] {
  const { bits, bitsPerItem, capacity, errorRate, hashes, items, log2Bits } = filter;
  return [capacity, errorRate, hashes, bitsPerItem, bits, log2Bits, items];
}

export class BloomStore extends PartStore {
  /** Returns a root without sub-filters. */
  create(items: number, options: number, expansion: number): number {
    return this.createRoot([items, options, expansion], Object.keys(subFilterFields).length);
  }

  /** Appends a sub-filter and returns the root block, which may have moved. */
  addSubFilter(root: number, filter: SubFilter): number {
    return this.addPart(root, filter.bits / 8, fieldsOf(filter));
  }

  isScaling(root: number): boolean {
    return (this.arena.f64(root, bloomFields.options) & bloomOptions.nonScaling) === 0;
  }

  nextSubFilter(root: number): SubFilter {
    const { arena } = this;
    const last = this.lastPart(root);
    return planSubFilter(
      arena.f64(root, last + subFilterFields.capacity) * arena.f64(root, bloomFields.expansion),
      arena.f64(root, last + subFilterFields.errorRate) / 2,
    );
  }

  has(root: number): boolean {
    return this.#isInFirst(root, partCount(this.arena, root));
  }

  /**
   * Adds the current item unless it seems present. Returns `full` if a new sub-filter must be
   * appended first.
   */
  add(root: number): 'added' | 'present' | 'full' {
    const { arena } = this;
    if (this.#isInFirst(root, partCount(arena, root) - 1)) return 'present';
    const last = this.lastPart(root);
    const items = arena.f64(root, last + subFilterFields.items);
    if (items >= arena.f64(root, last + subFilterFields.capacity)) {
      return this.#probe(root, last, false) ? 'present' : 'full';
    }
    if (this.#probe(root, last, true)) return 'present';
    arena.setF64(root, last + subFilterFields.items, items + 1);
    this.increment(root, bloomFields.items);
    return 'added';
  }

  #isInFirst(root: number, subFilters: number): boolean {
    for (let i = subFilters - 1; i >= 0; i--) {
      if (this.#probe(root, partAt(this.arena, root, i), false)) return true;
    }
    return false;
  }

  /**
   * Returns true if all bits of the current item were already set. If `sets` is true, also sets the
   * missing bits. The 64-bit hash modulo `bits` is computed in two steps, each of which is exact in
   * a double.
   */
  #probe(root: number, part: number, sets: boolean): boolean {
    const bitmap = this.cursor.open(root, part);
    const bits = this.arena.f64(root, part + bitsField);
    const stepLo = itemHash[2];
    const stepHi = itemHash[3];
    let lo = itemHash[0];
    let hi = itemHash[1];
    let wasPresent = true;
    for (let left = this.arena.f64(root, part + hashesField) | 0; left > 0; left--) {
      const upper = (hi >>> 0) * 65_536 + (lo >>> 16);
      const lower = (upper - Math.floor(upper / bits) * bits) * 65_536 + (lo & 0xffff);
      const at = ((lower - Math.floor(lower / bits) * bits) * 0.125) | 0;
      // `bits` is a multiple of 8, so the remainder has the same lowest bits as the hash.
      const mask = 1 << (lo & 7);
      const byte = bitmap.u8(at);
      if (sets) bitmap.setU8(at, byte | mask);
      else if ((byte & mask) === 0) return false;
      wasPresent &&= (byte & mask) !== 0;
      const sum = (lo + stepLo) | 0;
      hi = (hi + stepHi + (((lo & stepLo) | ((lo | stepLo) & ~sum)) >>> 31)) | 0;
      lo = sum;
    }
    return wasPresent;
  }
}

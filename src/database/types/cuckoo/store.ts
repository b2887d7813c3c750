/**
 * A cuckoo filter (Fan et al., 2014) with 8-bit fingerprints. A filter is stored as a root block
 * and a list of byte arrays, called parts (probabilistic/layout.ts). Each part is one sub-filter:
 * an array of buckets, in which 0 marks a free slot. An item has two candidate buckets in each
 * sub-filter. Either bucket can be computed from the other bucket and the fingerprint.
 *
 * (1) Bucket counts are powers of two that never decrease from one sub-filter to the next. An
 *     item's bucket number in one sub-filter therefore determines its buckets in all older
 *     sub-filters.
 * (2) Eviction is deterministic: it picks the slot within a bucket in round-robin order.
 */
import { murmurHalves, murmurHash } from '../../../common/base/murmur-hash.ts';
import { PartCursor, partAt, partCount, partLength } from '../probabilistic/layout.ts';
import { PartStore } from '../probabilistic/store.ts';

/**
 * The positions of the fields in the root block, counted in doubles. `buckets` is the number of
 * buckets in the first sub-filter.
 */
export const cuckooFields = {
  buckets: 1,
  items: 2,
  deletes: 3,
  bucketSize: 4,
  iterationsMax: 5,
  expansion: 6,
} as const;

export type CuckooHead = Readonly<Record<keyof typeof cuckooFields, number>>;

const fingerprintFactor = 0x5bd1e995;
/** A deletion starts a compaction once deletions exceed this share of the items. */
const deletedShareMax = 0.1;

/** Returns the size in bytes of the sub-filter with this index. */
export function subFilterBytes(
  { bucketSize, buckets, expansion }: CuckooHead,
  index: number,
): number {
  return buckets * bucketSize * expansion ** index;
}

export class CuckooStore extends PartStore {
  /**
   * The hash and fingerprint of the current item. Only the low 32 bits of the hash are stored,
   * because only they select buckets.
   */
  #hash = 0;
  #fingerprint = 0;
  /** The geometry of the sub-filter that `cursor` is on. */
  #bucketSize = 0;
  #bucketMask = 0;

  /** Returns a root without sub-filters. */
  create(head: CuckooHead): number {
    const { bucketSize, buckets, deletes, expansion, items, iterationsMax } = head;
    return this.createRoot([buckets, items, deletes, bucketSize, iterationsMax, expansion]);
  }

  /** Hashes an item and makes it the current item, on which the other methods operate. */
  hashItem(bytes: Uint8Array, start: number, end: number): void {
    murmurHash(bytes, start, end, 0);
    this.#hash = murmurHalves[0];
    // The 64-bit hash mod 255 can be computed from the sum of its halves, as 2^32 mod 255 is 1.
    this.#fingerprint =
      ((((murmurHalves[0] >>> 0) % 255) + ((murmurHalves[1] >>> 0) % 255)) % 255) + 1;
  }

  has(root: number): boolean {
    return this.#search(root, this.#fingerprint) >= 0;
  }

  /** As in Redis, an item whose two buckets coincide is counted twice. */
  count(root: number): number {
    let count = 0;
    for (let i = partCount(this.arena, root) - 1; i >= 0; i--) {
      this.#open(root, i);
      const first = this.#bucketAt(this.#hash);
      const second = this.#bucketAt(alternative(this.#hash, this.#fingerprint));
      for (let slot = 0; slot < this.#bucketSize; slot++) {
        if (this.cursor.u8(first + slot) === this.#fingerprint) count++;
        if (this.cursor.u8(second + slot) === this.#fingerprint) count++;
      }
    }
    return count;
  }

  /** Returns false, with the filter unchanged, if another sub-filter is needed. */
  add(root: number): boolean {
    const at = this.#search(root, 0);
    if (at >= 0) this.cursor.setU8(at, this.#fingerprint);
    else if (!this.#addByEviction(root)) return false;
    this.increment(root, cuckooFields.items);
    return true;
  }

  delete(root: number): boolean {
    const { arena } = this;
    const at = this.#search(root, this.#fingerprint);
    if (at < 0) return false;
    this.cursor.setU8(at, 0);
    // The item count of a loaded filter may be too low, so keep it from going negative.
    const items = Math.max(0, arena.f64(root, cuckooFields.items) - 1);
    arena.setF64(root, cuckooFields.items, items);
    this.increment(root, cuckooFields.deletes);
    const isSparse = arena.f64(root, cuckooFields.deletes) > items * deletedShareMax;
    if (isSparse && partCount(arena, root) > 1) this.compact(root, false);
    return true;
  }

  /**
   * Moves fingerprints from newer sub-filters to older ones, and frees trailing sub-filters that
   * become empty. It drains the newest sub-filter first. Unless `isThorough` is set, it stops at
   * the first sub-filter that cannot be emptied.
   */
  compact(root: number, isThorough: boolean): void {
    for (let i = partCount(this.arena, root) - 1; i > 0; i--) {
      const isEmpty = this.#drain(root, i);
      if (isEmpty && i === partCount(this.arena, root) - 1) this.removeLastPart(root);
      if (!isEmpty && !isThorough) break;
    }
    this.arena.setF64(root, cuckooFields.deletes, 0);
  }

  /** Returns true if every fingerprint of the sub-filter found a slot in an older one. */
  #drain(root: number, index: number): boolean {
    const { arena } = this;
    const part = partAt(arena, root, index);
    const source = new PartCursor(arena).open(root, part);
    const bucketSize = arena.f64(root, cuckooFields.bucketSize);
    let isEmpty = true;
    for (let from = 0, end = partLength(arena, root, part); from < end; from++) {
      this.#fingerprint = source.u8(from);
      if (this.#fingerprint === 0) continue;
      this.#hash = Math.floor(from / bucketSize);
      let to = -1;
      for (let older = 0; older < index && to < 0; older++) to = this.#searchIn(root, older, 0);
      if (to < 0) isEmpty = false;
      else {
        this.cursor.setU8(to, this.#fingerprint);
        source.setU8(from, 0);
      }
    }
    return isEmpty;
  }

  /** Makes room in the newest sub-filter by moving fingerprints to their other buckets. */
  #addByEviction(root: number): boolean {
    this.#open(root, partCount(this.arena, root) - 1);
    const iterationsMax = this.arena.f64(root, cuckooFields.iterationsMax);
    let bucket = this.#hash;
    let evicted = this.#fingerprint;
    for (let i = 0; i < iterationsMax; i++) {
      evicted = this.#exchange(bucket, i, evicted);
      bucket = alternative(bucket, evicted);
      const at = this.#slotWith(bucket, 0);
      if (at < 0) continue;
      this.cursor.setU8(at, evicted);
      return true;
    }
    // No free slot was found. Undo the evictions in reverse order, so that no stored item is lost.
    for (let i = iterationsMax - 1; i >= 0; i--) {
      bucket = alternative(bucket, evicted);
      evicted = this.#exchange(bucket, i, evicted);
    }
    return false;
  }

  #exchange(bucket: number, turn: number, fingerprint: number): number {
    const at = this.#bucketAt(bucket) + (turn % this.#bucketSize);
    const evicted = this.cursor.u8(at);
    this.cursor.setU8(at, fingerprint);
    return evicted;
  }

  /**
   * Finds `value` in the current item's buckets, starting with the newest sub-filter. Leaves
   * `cursor` on the sub-filter that contains the value, and returns the value's offset there.
   * Returns -1 if the value is not found.
   */
  #search(root: number, value: number): number {
    let at = -1;
    for (let i = partCount(this.arena, root) - 1; i >= 0 && at < 0; i--) {
      at = this.#searchIn(root, i, value);
    }
    return at;
  }

  #searchIn(root: number, index: number, value: number): number {
    this.#open(root, index);
    const at = this.#slotWith(this.#hash, value);
    return at >= 0 ? at : this.#slotWith(alternative(this.#hash, this.#fingerprint), value);
  }

  #slotWith(bucket: number, value: number): number {
    const start = this.#bucketAt(bucket);
    for (let at = start; at < start + this.#bucketSize; at++) {
      if (this.cursor.u8(at) === value) return at;
    }
    return -1;
  }

  #bucketAt(hash: number): number {
    return (hash & this.#bucketMask) * this.#bucketSize;
  }

  #open(root: number, index: number): void {
    const { arena } = this;
    const part = partAt(arena, root, index);
    this.cursor.open(root, part);
    this.#bucketSize = arena.f64(root, cuckooFields.bucketSize) | 0;
    this.#bucketMask = (partLength(arena, root, part) / this.#bucketSize - 1) | 0;
  }
}

function alternative(bucket: number, fingerprint: number): number {
  return bucket ^ Math.imul(fingerprint, fingerprintFactor);
}

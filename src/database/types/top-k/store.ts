/**
 * A top-k sketch: HeavyKeeper (Gong et al., 2018) estimates the counts, and a min-heap holds the k
 * items with the highest estimates. `layout.ts` describes the memory layout.
 *
 * (1) The random number generator's state is part of the value and is saved with it. The same
 *     commands therefore produce the same sketch on a replica, when the AOF is replayed, and in a
 *     restored copy.
 */
import type { Digest } from '../../../common/base/digest.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { PartCursor } from '../probabilistic/layout.ts';
import { murmur32 } from '../probabilistic/murmur32.ts';
import { PartStore } from '../probabilistic/store.ts';
import { decayed } from './decay.ts';
import {
  bucketBytes,
  bucketsPart,
  entryBytes,
  entryWords,
  fingerprintSeed,
  heapPart,
  itemOf,
  topKFields,
  wordsPerEntry,
} from './layout.ts';

const countMax = 0xffff_ffff;

export class TopKStore extends PartStore {
  readonly #heap = new PartCursor(this.arena);
  #randomState = 0;

  create(k: number, width: number, depth: number, decay: number): number {
    const root = this.createRoot([k, width, depth, decay, 0, k]);
    return this.addPart(this.addPart(root, width * depth * bucketBytes), k * entryBytes);
  }

  /**
   * Counts an item. If that displaces another item from the top k, returns a copy of the displaced
   * item.
   */
  add(root: number, item: Uint8Array, increment: number): Uint8Array | undefined {
    const fingerprint = murmur32(item, 0, item.length, fingerprintSeed) | 0;
    const count = this.#addToBuckets(root, item, fingerprint, increment);
    const heap = this.#heap.open(root, heapPart);
    if (count < this.#countAt(0)) return undefined;
    let entry = this.find(root, item);
    let displaced: Uint8Array | undefined;
    if (entry < 0) {
      entry = 0;
      displaced = itemOf(this.arena, root, 0)?.slice();
      this.#freeItem(0);
      this.setItem(root, 0, item);
      heap.setI32(entryWords.fingerprint, fingerprint);
    }
    heap.setI32(entry * wordsPerEntry + entryWords.count, count);
    this.#siftDown(entry, this.arena.f64(root, topKFields.k));
    return displaced;
  }

  /**
   * Counts the item in one bucket of each row. If a bucket belongs to another item, its count
   * decays instead, and this item takes the bucket over if the count reaches 0. Returns the highest
   * count among the buckets that belong to this item afterwards.
   */
  #addToBuckets(root: number, item: Uint8Array, fingerprint: number, increment: number): number {
    const { arena } = this;
    const buckets = this.cursor.open(root, bucketsPart);
    const decay = arena.f64(root, topKFields.decay);
    this.#randomState = arena.f64(root, topKFields.random) | 0;
    let highest = 0;
    for (let row = 0, depth = arena.f64(root, topKFields.depth); row < depth; row++) {
      const word = this.#bucketWord(root, item, row);
      let count = buckets.i32(word + 1) >>> 0;
      if (count === 0 || buckets.i32(word) === fingerprint) {
        count = Math.min(count + increment, countMax);
      } else {
        const outcome = decayed(count, increment, decay, this.#random);
        if (outcome > 0) {
          if (outcome !== count) buckets.setI32(word + 1, outcome);
          continue;
        }
        count = -outcome;
      }
      buckets.setI32(word, fingerprint);
      buckets.setI32(word + 1, count);
      highest = Math.max(highest, count);
    }
    arena.setF64(root, topKFields.random, this.#randomState);
    return highest;
  }

  #bucketWord(root: number, item: Uint8Array, row: number): number {
    const width = this.arena.f64(root, topKFields.width);
    return 2 * (row * width + (murmur32(item, 0, item.length, row) % width));
  }

  /**
   * Returns a random number in (0, 1). The generator is a Weyl sequence, scrambled by the finalizer
   * of MurmurHash3. Any 32-bit value is a valid state.
   */
  readonly #random = (): number => {
    this.#randomState = (this.#randomState + 0x9e3779b9) | 0;
    let bits = this.#randomState;
    bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return (((bits ^ (bits >>> 16)) >>> 0) + 0.5) / 2 ** 32;
  };

  /**
   * Moves an entry down to its position in the heap. The order of entries with equal counts
   * matters, because it decides which item is displaced next. To match Redis, the entry is swapped
   * with a child of equal count only in the first step down.
   */
  #siftDown(from: number, k: number): void {
    const heap = this.#heap;
    for (let entry = from, child = 2 * from + 1; child < k; entry = child, child = 2 * child + 1) {
      if (child + 1 < k && this.#countAt(child + 1) < this.#countAt(child)) child++;
      const difference = this.#countAt(child) - this.#countAt(entry);
      if (difference > 0 || (difference === 0 && entry !== from)) return;
      for (let word = 0; word < wordsPerEntry; word++) {
        const upper = heap.i32(entry * wordsPerEntry + word);
        heap.setI32(entry * wordsPerEntry + word, heap.i32(child * wordsPerEntry + word));
        heap.setI32(child * wordsPerEntry + word, upper);
      }
    }
  }

  #countAt(entry: number): number {
    return this.#heap.i32(entry * wordsPerEntry + entryWords.count) >>> 0;
  }

  #itemAt(entry: number): number {
    return this.#heap.i32(entry * wordsPerEntry + entryWords.item);
  }

  #freeItem(entry: number): void {
    if (this.#itemAt(entry) !== 0) this.arena.free(this.#itemAt(entry));
  }

  /** Stores a copy of the item in a heap entry. The entry must not already own an item. */
  setItem(root: number, entry: number, item: Uint8Array): void {
    const itemRef = this.arena.alloc(Math.max(1, item.length));
    this.arena.copyIn(itemRef, 0, item, 0, item.length);
    const heap = this.#heap.open(root, heapPart);
    heap.setI32(entry * wordsPerEntry + entryWords.item, itemRef);
    heap.setI32(entry * wordsPerEntry + entryWords.length, item.length);
  }

  /** Returns the index of the item's heap entry, or -1 if the item is not in the heap. */
  find(root: number, item: Uint8Array): number {
    const heap = this.#heap.open(root, heapPart);
    const fingerprint = murmur32(item, 0, item.length, fingerprintSeed) | 0;
    for (let entry = this.arena.f64(root, topKFields.k) - 1; entry >= 0; entry--) {
      if (heap.i32(entry * wordsPerEntry + entryWords.fingerprint) !== fingerprint) continue;
      const stored = itemOf(this.arena, root, entry);
      if (stored?.length === item.length && stored.every((byte, i) => byte === item[i]))
        return entry;
    }
    return -1;
  }

  /**
   * Returns the highest count among the item's buckets. If the item is in the heap, buckets whose
   * count has decayed below the heap's minimum are ignored.
   */
  estimate(root: number, item: Uint8Array): number {
    const least = this.find(root, item) < 0 ? 0 : this.#countAt(0);
    const buckets = this.cursor.open(root, bucketsPart);
    const fingerprint = murmur32(item, 0, item.length, fingerprintSeed) | 0;
    let highest = 0;
    for (let row = 0, depth = this.arena.f64(root, topKFields.depth); row < depth; row++) {
      const word = this.#bucketWord(root, item, row);
      const count = buckets.i32(word + 1) >>> 0;
      if (buckets.i32(word) === fingerprint && count >= least) highest = Math.max(highest, count);
    }
    return highest;
  }

  /** Returns the heap entries that have an item and a nonzero count, highest count first. */
  list(root: number): { readonly entry: number; readonly count: number }[] {
    return this.#usedEntries(root)
      .map((entry) => ({ entry, count: this.#countAt(entry) }))
      .filter(({ count }) => count > 0)
      .sort((one, other) => other.count - one.count);
  }

  #usedEntries(root: number): number[] {
    this.#heap.open(root, heapPart);
    const entries = Array.from({ length: this.arena.f64(root, topKFields.owned) }, (_, i) => i);
    return entries.filter((entry) => this.#itemAt(entry) !== 0);
  }

  override length(ref: number): number {
    return super.length(ref) + this.arena.f64(rootOf(this.arena, ref), topKFields.owned);
  }

  override bytesUsed(ref: number): number {
    const entries = this.#usedEntries(rootOf(this.arena, ref));
    return entries.reduce(
      (sum, entry) => sum + this.arena.sizeOf(this.#itemAt(entry)),
      super.bytesUsed(ref),
    );
  }

  override copy(ref: number): number {
    const root = rootOf(this.arena, ref);
    const copied = super.copy(ref);
    for (const entry of this.#usedEntries(root)) {
      this.setItem(copied, entry, itemOf(this.arena, root, entry)!);
    }
    return copied;
  }

  override freeSlice(ref: number, items: number): boolean {
    const root = rootOf(this.arena, ref);
    let owned = this.arena.f64(root, topKFields.owned);
    if (owned > 0) this.#heap.open(root, heapPart);
    let left = items;
    for (; left > 0 && owned > 0; left--) this.#freeItem(--owned);
    this.arena.setF64(root, topKFields.owned, owned);
    return owned === 0 && super.freeSlice(ref, left);
  }

  override digest(ref: number, digest: Digest): void {
    const root = rootOf(this.arena, ref);
    this.digestRoot(root, digest);
    this.digestPart(root, bucketsPart, digest);
    for (const entry of this.#usedEntries(root)) {
      const item = itemOf(this.arena, root, entry)!;
      digest.mixWord(entry);
      digest.mixWord(this.#countAt(entry));
      digest.mix(item, 0, item.length);
    }
  }

  override *defragment(locate: Locator, mover: Relocator): Walk {
    yield* super.defragment(locate, mover);
    for (
      let entry = 0, root = locate();
      root !== 0 && entry < this.arena.f64(root, topKFields.owned);
      entry++
    ) {
      const heap = this.#heap.open(root, heapPart);
      const itemRef = this.#itemAt(entry);
      const moved = mover.move(itemRef);
      if (moved !== itemRef) heap.setI32(entry * wordsPerEntry + entryWords.item, moved);
      if (itemRef === 0) mover.workLeft--;
      if (!mover.isSpent) continue;
      yield;
      root = locate();
    }
  }
}

/**
 * Histograms of the sizes of one database's values, for the `keysizes` section of INFO. A string's
 * size is its length in bytes. The size of a list, set, sorted set or hash is its number of
 * elements. Bucket 0 counts size 0, and bucket n counts the sizes from 2^(n-1) to 2^n - 1.
 *
 * (1) Strings change length only through `Database`, which reports the lengths before and after.
 * (2) Collections change in place, so their old size is not reported. Instead, the 16-bit `tail`
 *     field of the key's record (the block that stores the key) holds the bucket in which the key
 *     is counted. After a command has changed the collection, `recount` moves the key to the right
 *     bucket. A key is always subtracted from the bucket that it was added to, so no count can
 *     drift.
 * (3) The keys that are exempt from eviction are counted here too.
 */

import type { Arena } from '../memory/arena.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { setTail, tailOf } from '../structures/record.ts';
import { listLength } from '../values/list.ts';
import { isNoEvict, setNoEvict, typeOf, types, type ValueType } from '../values/value.ts';
import type { Values } from '../values/values.ts';

const buckets = 33;
/** The types numbered up to this one have a histogram. */
const lastType = types.hash;

interface KeySizesHost {
  readonly arena: Arena;
  readonly values: Values;
}

export class KeySizes {
  noEvictKeys = 0;
  readonly #arena: Arena;
  readonly #values: Values;
  readonly #counts = new Uint32Array((lastType + 1) * buckets);

  constructor({ arena, values }: KeySizesHost) {
    this.#arena = arena;
    this.#values = values;
  }

  /** The number of keys of a type in each bucket. */
  histogram(type: ValueType): Uint32Array {
    return this.#counts.subarray(type * buckets, (type + 1) * buckets);
  }

  /** Sets or clears the NO-EVICT mark of a counted key. Returns true if the mark changed. */
  setNoEvict(ref: number, isOn: boolean): boolean {
    if (isNoEvict(this.#arena, ref) === isOn) return false;
    setNoEvict(this.#arena, ref, isOn);
    this.noEvictKeys += isOn ? 1 : -1;
    return true;
  }

  add(ref: number): void {
    if (isNoEvict(this.#arena, ref)) this.noEvictKeys++;
    const type = typeOf(this.#arena, ref);
    if (type > lastType) return;
    const bucket = bucketOf(this.#sizeOf(ref, type));
    this.#counts[type * buckets + bucket]++;
    if (type !== types.string) setTail(this.#arena, ref, bucket);
  }

  remove(ref: number): void {
    if (isNoEvict(this.#arena, ref)) this.noEvictKeys--;
    const type = typeOf(this.#arena, ref);
    if (type > lastType) return;
    const isString = type === types.string;
    const bucket = isString ? bucketOf(this.#sizeOf(ref, type)) : tailOf(this.#arena, ref);
    this.#counts[type * buckets + bucket]--;
  }

  stringResized(before: number, after: number): void {
    if (before === after) return;
    this.#counts[types.string * buckets + bucketOf(before)]--;
    this.#counts[types.string * buckets + bucketOf(after)]++;
  }

  /** Moves a collection to the bucket of its current size. */
  recount(ref: number): void {
    const type = typeOf(this.#arena, ref);
    if (type === types.string || type > lastType) return;
    const before = tailOf(this.#arena, ref);
    const after = bucketOf(this.#sizeOf(ref, type));
    if (before === after) return;
    this.#counts[type * buckets + before]--;
    this.#counts[type * buckets + after]++;
    setTail(this.#arena, ref, after);
  }

  clear(): void {
    this.#counts.fill(0);
    this.noEvictKeys = 0;
  }

  save() {
    return { counts: this.#counts, noEvictKeys: this.noEvictKeys };
  }

  restore(saved: StateOf<KeySizes>): void {
    this.#counts.set(saved.counts);
    this.noEvictKeys = saved.noEvictKeys;
  }

  #sizeOf(ref: number, type: ValueType): number {
    const values = this.#values;
    if (type === types.string) return values.records.readableLength(ref);
    if (type === types.list) return listLength(this.#arena, ref);
    if (type === types.set) return values.sets.count(ref);
    return type === types.zset ? values.zsets.length(ref) : values.hashes.count(ref);
  }
}

function bucketOf(size: number): number {
  return 32 - Math.clz32(size);
}

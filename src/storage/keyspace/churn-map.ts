/**
 * A map in which the same keys are added and deleted all the time, such as the keys that clients
 * wait for. V8 leaves a deleted entry in its bucket until the table is rebuilt, and the larger the
 * table, the rarer that is. Adding and deleting one key in a Map therefore takes linear time: about
 * 20 µs with 10,000 other keys. Here, the keys that were deleted last stay without a value instead.
 *
 * (1) The order of the keys is deterministic, but is not always that of their insertion.
 */

/** Up to this size, buckets stay short without help. */
const plainSizeMax = 64;
const vacantMax = 32;
const vacantLengthMax = 256;

export class ChurnMap<Key, Value> {
  size = 0;
  readonly #map = new Map<Key, Value | undefined>();
  /** Includes each key that has no value. */
  #vacated: Set<Key> | undefined;

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  has(key: Key): boolean {
    return this.#map.get(key) !== undefined;
  }

  set(key: Key, value: Value & {}): this {
    if (!this.has(key)) this.size++;
    this.#map.set(key, value);
    return this;
  }

  delete(key: Key): void {
    if (!this.has(key)) return;
    this.size--;
    if (this.size < plainSizeMax || (typeof key === 'string' && key.length > vacantLengthMax)) {
      this.#map.delete(key);
    } else {
      this.#map.set(key, undefined);
      this.#vacated ??= new Set();
      if (this.#vacated.add(key).size <= vacantMax) return;
    }
    if (this.#vacated === undefined) return;
    for (const one of this.#vacated) if (!this.has(one)) this.#map.delete(one);
    this.#vacated = undefined;
  }

  /**
   * Includes undefined for some deleted keys, because a generator would be several times slower.
   */
  values(): Iterable<Value | undefined> {
    return this.#map.values();
  }

  *keys(): IterableIterator<Key> {
    for (const [key] of this) yield key;
  }

  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    for (const [key, value] of this.#map) if (value !== undefined) yield [key, value];
  }
}

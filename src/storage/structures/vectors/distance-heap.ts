/**
 * A reusable binary heap of the nodes of a vector graph, ordered by their distance from a query.
 * Either the nearest or the farthest node is on top.
 */
export class DistanceHeap {
  count = 0;
  readonly #sign: number;
  #refs = new Int32Array(64);
  /** Distances, negated if the farthest comes first. */
  #keys = new Float64Array(64);

  constructor(first: 'nearest' | 'farthest') {
    this.#sign = first === 'nearest' ? 1 : -1;
  }

  clear(): void {
    this.count = 0;
  }

  get ref(): number {
    return this.#refs[0];
  }

  get distance(): number {
    return this.#sign * this.#keys[0];
  }

  push(ref: number, distance: number): void {
    if (this.count + 1 === this.#refs.length) this.#grow();
    this.#rise(this.count++, ref, this.#sign * distance);
  }

  /** Removes the top node. */
  pop(): void {
    const last = --this.count;
    this.#sink(this.#refs[last], this.#keys[last]);
  }

  /** Removes the top node and adds another. */
  replace(ref: number, distance: number): void {
    this.#sink(ref, this.#sign * distance);
  }

  /**
   * Replaces the top node with `ref`. The gap at the top is first moved all the way down to a leaf,
   * which avoids unpredictable branches. `ref` is then inserted at that leaf and sifted up.
   */
  #sink(ref: number, key: number): void {
    const refs = this.#refs;
    const keys = this.#keys;
    const { count } = this;
    keys[count] = Number.POSITIVE_INFINITY;
    let place = 0;
    for (let child = 1; child < count; child = 2 * place + 1) {
      child += +(keys[child + 1] < keys[child]);
      refs[place] = refs[child];
      keys[place] = keys[child];
      place = child;
    }
    this.#rise(place, ref, key);
  }

  #rise(from: number, ref: number, key: number): void {
    const refs = this.#refs;
    const keys = this.#keys;
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (keys[parent] <= key) break;
      refs[place] = refs[parent];
      keys[place] = keys[parent];
      place = parent;
    }
    refs[place] = ref;
    keys[place] = key;
  }

  #grow(): void {
    const refs = new Int32Array(2 * this.#refs.length);
    const keys = new Float64Array(refs.length);
    refs.set(this.#refs);
    keys.set(this.#keys);
    this.#refs = refs;
    this.#keys = keys;
  }
}

/** A reusable list of nodes sorted by distance, nearest first. */
export class Nearest {
  count = 0;
  refs = new Int32Array(0);
  distances = new Float64Array(0);

  /** Moves all nodes of the heap into this list. The heap must have its farthest node on top. */
  take(heap: DistanceHeap): void {
    this.count = heap.count;
    if (this.refs.length < this.count) {
      this.refs = new Int32Array(2 * this.count);
      this.distances = new Float64Array(2 * this.count);
    }
    for (let i = this.count - 1; i >= 0; i--) {
      this.refs[i] = heap.ref;
      this.distances[i] = heap.distance;
      heap.pop();
    }
  }
}

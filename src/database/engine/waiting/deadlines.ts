/**
 * The times at which items are due, as a binary min-heap. Items that are due at the same time keep
 * the order in which they were added. Adding and removing take logarithmic time.
 */
import { assert } from '../../../common/base/assert.ts';

export interface Deadline<T> {
  readonly item: T;
  readonly atMs: number;
  readonly sequence: number;
  /** The position in the heap. */
  index: number;
}

export class Deadlines<T> {
  readonly #heap: Deadline<T>[] = [];
  #added = 0;

  get first(): Deadline<T> | undefined {
    return this.#heap.length === 0 ? undefined : this.#heap[0];
  }

  add(item: T, atMs: number): Deadline<T> {
    const deadline = { item, atMs, sequence: this.#added++, index: this.#heap.length };
    this.#heap.push(deadline);
    this.#sift(deadline, deadline.index);
    return deadline;
  }

  remove(deadline: Deadline<T>): void {
    assert(this.#heap[deadline.index] === deadline, 'deadlines: an item is removed once');
    const last = this.#heap.pop() as Deadline<T>;
    if (last !== deadline) this.#sift(last, deadline.index);
  }

  /** Moves the hole at `from` up or down until `deadline` fits, and puts it there. */
  #sift(deadline: Deadline<T>, from: number): void {
    const heap = this.#heap;
    let at = from;
    while (at > 0 && isBefore(deadline, heap[(at - 1) >> 1])) {
      const parent = (at - 1) >> 1;
      this.#put(heap[parent], at);
      at = parent;
    }
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1], heap[child])) child++;
      if (!isBefore(heap[child], deadline)) break;
      this.#put(heap[child], at);
      at = child;
    }
    this.#put(deadline, at);
  }

  #put(deadline: Deadline<T>, index: number): void {
    this.#heap[index] = deadline;
    deadline.index = index;
  }
}

function isBefore<T>(one: Deadline<T>, other: Deadline<T>): boolean {
  return one.atMs === other.atMs ? one.sequence < other.sequence : one.atMs < other.atMs;
}

/**
 * One queue for each key, of the commands that wait for it or have claimed it. A key is identified
 * by a hash, so two keys can share a queue, which only costs time.
 */
import { SortedJobs } from './sorted-jobs.ts';
import type { WrittenKeys } from './written-keys.ts';

export class KeyQueues<Order extends string, Entry extends Readonly<Record<Order, number>>> {
  readonly #queues = new Map<number | 'all', SortedJobs<Order, Entry>>();
  readonly #order: Order;

  constructor(order: Order) {
    this.#order = order;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  add(entry: Entry, keys: WrittenKeys): void {
    for (const key of distinct(keys)) {
      const queue = this.#queues.get(key) ?? new SortedJobs(this.#order);
      this.#queues.set(key, queue);
      queue.add(entry);
    }
  }

  remove(entry: Entry, keys: WrittenKeys): void {
    for (const key of distinct(keys)) {
      const queue = this.#queues.get(key) as SortedJobs<Order, Entry>;
      queue.remove(entry);
      if (queue.first === undefined) this.#queues.delete(key);
    }
  }

  /** Returns an entry that comes before `position` and names one of the keys, or all keys. */
  before(position: number, keys: WrittenKeys): Entry | undefined {
    if (this.isEmpty) return undefined;
    for (const key of keys === 'all' ? this.#queues.keys() : [...keys, 'all' as const]) {
      const entry = this.#queues.get(key)?.before(position);
      if (entry !== undefined) return entry;
    }
    return undefined;
  }
}

function distinct(keys: WrittenKeys): Iterable<number | 'all'> {
  return keys === 'all' ? [keys] : new Set(keys);
}

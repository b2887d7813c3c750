/**
 * Commands that wait for locks (long-reads.ts), in one queue for each key that they
 * name. A key is identified by a hash, so two keys can share a queue, which only costs time.
 */
import type { Job } from './run-queue.ts';
import { type JobOrder, SortedJobs } from './sorted-jobs.ts';
import type { WrittenKeys } from './written-keys.ts';

interface Queue {
  readonly jobs: SortedJobs;
  /** False if the queue's commands name the key, but have all waited for other keys. */
  wasLocked: boolean;
}

export class KeyQueues {
  readonly #queues = new Map<number | 'all', Queue>();
  readonly #order: JobOrder;

  constructor(order: JobOrder) {
    this.#order = order;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  add(job: Job, keys: WrittenKeys, isLocked: (key: number) => boolean): void {
    for (const key of distinct(keys)) {
      const queue = this.#queues.get(key) ?? {
        jobs: new SortedJobs(this.#order),
        wasLocked: false,
      };
      this.#queues.set(key, queue);
      queue.jobs.add(job);
      queue.wasLocked ||= key !== 'all' && isLocked(key);
    }
  }

  remove(job: Job, keys: WrittenKeys): void {
    for (const key of distinct(keys)) {
      const { jobs } = this.#queues.get(key) as Queue;
      jobs.remove(job);
      if (jobs.first === undefined) this.#queues.delete(key);
    }
  }

  /** Returns a command that comes before `position` and names one of the keys, or all keys. */
  before(position: number, keys: WrittenKeys): Job | undefined {
    if (this.isEmpty) return undefined;
    for (const key of keys === 'all' ? this.#queues.keys() : [...keys, 'all' as const]) {
      const job = this.#queues.get(key)?.jobs.before(position);
      if (job !== undefined) return job;
    }
    return undefined;
  }

  /** Returns true if a command that comes before `position` has waited for the key's lock. */
  isContested(position: number, key: number): boolean {
    const queue = this.#queues.get(key);
    return queue?.wasLocked === true && queue.jobs.before(position) !== undefined;
  }
}

function distinct(keys: WrittenKeys): Iterable<number | 'all'> {
  return keys === 'all' ? [keys] : new Set(keys);
}

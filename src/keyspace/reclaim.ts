/**
 * Lazy freeing. Unreachable values and databases are freed in small batches (*slices*), a little in
 * each tick, so that the time taken by UNLINK, FLUSHALL ASYNC and related commands does not depend
 * on the amount of data. A *record* is a stored key with its value.
 *
 *   free(ref)        ──▶ small: freed at once
 *                    ──▶ large: a job    ┐
 *   freeKeys(…)      ──▶ a job           ├──▶ slice(), slice(), … in FIFO order
 *                                        ┘
 *
 * (1) The reclaimer is the only owner of the data that it is given. No reachable table refers to
 *     that data.
 * (2) `pendingObjects` counts the queued values, including each key of a queued database. A value
 *     counts as freed when its last memory block is freed.
 * (3) A hash table consists of segments, and a slice frees at least one whole segment. A slice can
 *     therefore exceed its budget by several hundred records.
 */
import type { Tables } from '../structures/table.ts';
import type { Values } from '../values/values.ts';
import type { TakenKeys } from './database.ts';

/** Values with more than about this many blocks are freed in slices (LAZYFREE_THRESHOLD). */
const effortMax = 64;
/** The number of items that are freed between two clock checks. */
const stepItems = 1000;

/**
 * Finished jobs stay in the queue until no job is left to run, or until this many jobs have
 * finished.
 */
const jobsKeptMax = 1024;

/** The dependencies that the reclaimer needs for freeing. */
export interface Reclaimable {
  readonly tables: Tables;
  readonly values: Values;
}

type Job =
  | { readonly is: 'value'; readonly ref: number }
  /** A hash table of keys. Both the table and its records are freed. */
  | { readonly is: 'keys'; readonly root: number; entry: number }
  /** A secondary index. Only the table is freed, not its records. */
  | { readonly is: 'index'; readonly root: number; entry: number };

export class Reclaimer {
  pendingObjects = 0;
  freedObjects = 0;
  readonly #host: Reclaimable;
  /** The queue. Jobs before `#first` are finished. */
  readonly #jobs: Job[] = [];
  #first = 0;
  readonly #records: number[] = [];

  constructor(host: Reclaimable) {
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#first === this.#jobs.length;
  }

  /**
   * Frees a record that was removed from its table: at once if it is small, otherwise in slices.
   */
  free(ref: number): void {
    const { values } = this.#host;
    if (values.effort(ref) <= effortMax) {
      values.free(ref);
      return;
    }
    this.pendingObjects++;
    this.#jobs.push({ is: 'value', ref });
  }

  /** Frees a database's tables and records in slices. */
  freeKeys({ indexes, keys }: TakenKeys): void {
    this.pendingObjects += this.#host.tables.count(keys);
    for (const root of indexes) this.#jobs.push({ is: 'index', root, entry: 0 });
    this.#jobs.push({ is: 'keys', root: keys, entry: 0 });
  }

  /** Like `freeKeys`, but synchronous. */
  freeKeysNow({ indexes, keys }: TakenKeys): void {
    const { tables, values } = this.#host;
    for (const root of indexes) tables.free(root);
    const records = this.#records;
    for (let entry = 0; entry >= 0; ) {
      records.length = 0;
      entry = tables.takeSegment(keys, entry, records);
      for (const ref of records) values.free(ref);
    }
    records.length = 0;
  }

  /**
   * Copies the jobs of `other`. The memory that the jobs refer to (the arena) must already have
   * been copied from `other`.
   */
  become(other: Reclaimer): void {
    this.#jobs.length = 0;
    for (let i = other.#first; i < other.#jobs.length; i++) this.#jobs.push({ ...other.#jobs[i] });
    this.#first = 0;
    this.pendingObjects = other.pendingObjects;
  }

  /** Frees about `items` blocks. Returns true if work remains. */
  slice(items: number): boolean {
    let left = items;
    while (left > 0 && !this.isIdle) left -= this.#work(this.#jobs[this.#first], left);
    return !this.isIdle;
  }

  /** Returns true if work remains. */
  freeUntil(isOver: () => boolean): boolean {
    while (this.slice(stepItems)) if (isOver()) return true;
    return false;
  }

  /** Works on the first job, and returns how much of the budget `items` was used. */
  #work(job: Job, items: number): number {
    if (job.is !== 'value') return this.#takeSegment(job);
    const { values } = this.#host;
    const effort = values.effort(job.ref);
    if (!values.freeSlice(job.ref, items)) return items;
    this.#freed(1);
    this.#done();
    return Math.min(effort, items);
  }

  #takeSegment(job: {
    readonly is: 'keys' | 'index';
    readonly root: number;
    entry: number;
  }): number {
    const records = this.#records;
    records.length = 0;
    job.entry = this.#host.tables.takeSegment(job.root, job.entry, records);
    if (job.entry < 0) this.#done();
    if (job.is === 'index') return 1;
    for (const ref of records) this.#freeOrQueue(ref);
    return records.length + 1;
  }

  /** Frees or queues a record that is already counted in `pendingObjects`. */
  #freeOrQueue(ref: number): void {
    const { values } = this.#host;
    if (values.effort(ref) > effortMax) {
      this.#jobs.push({ is: 'value', ref });
      return;
    }
    values.free(ref);
    this.#freed(1);
  }

  #freed(objects: number): void {
    this.pendingObjects -= objects;
    this.freedObjects += objects;
  }

  #done(): void {
    this.#first++;
    if (this.#first < jobsKeptMax && !this.isIdle) return;
    this.#jobs.splice(0, this.#first);
    this.#first = 0;
  }
}

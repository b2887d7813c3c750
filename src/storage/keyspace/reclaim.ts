/**
 * Frees unreachable values and databases in small batches (*slices*), so that no client waits for
 * the memory of another one's keys. A *record* is a stored key with its value.
 *
 *   lazy       UNLINK, FLUSHALL ASYNC and so on     a queue, which rests during a snapshot
 *   deferred   DEL, FLUSHALL SYNC, expiry and so on deletions, which go first
 *
 * Redis frees the second kind at once, so the statistics of lazy freeing leave it out, and its
 * client waits (engine/scheduling/freeing.ts). Each such *deletion* can be freed on its own, so
 * that a small value does not wait for a whole database.
 *
 * (1) The reclaimer is the only owner of the data that it is given. No reachable table refers to
 *     that data.
 * (2) `pendingObjects` counts the queued values, including each key of a queued database. A value
 *     counts as freed when its last memory block is freed.
 * (3) A hash table consists of segments, and a slice frees at least one whole segment. A slice can
 *     therefore exceed its budget by several hundred records.
 * (4) Deferred jobs do not pile up, even within one script: before one is added, as much is freed
 *     as has been allocated since the first.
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
  readonly arena: { readonly usedBytes: number };
  readonly tables: Tables;
  readonly values: Values;
}

/** Decides what is deferred. */
export interface Deferral {
  /** Returns how many of these blocks may be freed at once. */
  allow(blocks: number): number;
  deferred(deletion: Deletion): void;
}

/** The remaining jobs of one deferred deletion. The last one is next. */
export type Deletion = Job[];

type Job =
  /** `effort` is counted down, because a partly freed value cannot be measured. */
  | { readonly is: 'value'; readonly ref: number; readonly isCounted: boolean; effort: number }
  /** A hash table of keys, whose records are freed too, or a secondary index, whose are not. */
  | TableJob;

interface TableJob {
  readonly is: 'keys' | 'index';
  readonly root: number;
  readonly isCounted: boolean;
  entry: number;
}

export class Reclaimer {
  pendingObjects = 0;
  freedObjects = 0;
  /** Without it, nothing is deferred. */
  deferral: Deferral | undefined;
  readonly #host: Reclaimable;
  /** The queue. Jobs before `#first` are finished. */
  readonly #jobs: Job[] = [];
  #first = 0;
  /** None of them is empty. */
  #deferred: Deletion[] = [];
  /** The size of the arena when the first job was deferred; see (4). */
  #deferredAtBytes = 0;
  readonly #records: number[] = [];

  constructor(host: Reclaimable) {
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#first === this.#jobs.length && !this.hasDeferred;
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0;
  }

  /**
   * Frees a record that was removed from its table: at once if it is small, otherwise in slices.
   */
  free(ref: number): void {
    const { values } = this.#host;
    const effort = values.effort(ref);
    if (effort <= effortMax) {
      values.free(ref);
      return;
    }
    this.pendingObjects++;
    this.#jobs.push({ is: 'value', ref, isCounted: true, effort });
  }

  /** Frees a database's tables and records in slices. */
  freeKeys({ indexes, keys }: TakenKeys): void {
    this.pendingObjects += this.#host.tables.count(keys);
    for (const root of indexes) this.#jobs.push({ is: 'index', root, entry: 0, isCounted: true });
    this.#jobs.push({ is: 'keys', root: keys, entry: 0, isCounted: true });
  }

  /** Like `free`, for a record that is not to be freed lazily. */
  dispose(ref: number): void {
    const { values } = this.#host;
    const effort = values.effort(ref);
    if (effort <= effortMax || (this.deferral?.allow(effort) ?? effort) >= effort) values.free(ref);
    else this.#defer([{ is: 'value', ref, isCounted: false, effort }]);
  }

  /** Like `freeKeys`, for a database that is not to be freed lazily. */
  disposeKeys(taken: TakenKeys): void {
    if (this.deferral === undefined || this.#host.tables.count(taken.keys) === 0) {
      this.freeKeysNow(taken);
      return;
    }
    const job = (is: TableJob['is'], root: number): Job => ({
      is,
      root,
      entry: 0,
      isCounted: false,
    });
    this.#defer([job('keys', taken.keys), ...taken.indexes.map((root) => job('index', root))]);
  }

  #defer(deletion: Deletion): void {
    const { arena } = this.#host;
    const deferral = this.deferral as Deferral;
    while (this.hasDeferred && arena.usedBytes > this.#deferredAtBytes) this.#work(stepItems);
    if (!this.hasDeferred) this.#deferredAtBytes = arena.usedBytes;
    this.#deferred.push(deletion);
    while (deletion.length > 0 && deferral.allow(1) > 0) deferral.allow(this.#work(stepItems));
    if (deletion.length > 0) deferral.deferred(deletion);
  }

  /** Makes the deferred databases lazy. A snapshot would copy all the pages that they are in. */
  postponeDatabases(): void {
    for (const deletion of this.#deferred) {
      for (const job of deletion.splice(0)) (job.is === 'value' ? deletion : this.#jobs).push(job);
    }
    this.#deferred = this.#deferred.filter(({ length }) => length > 0);
  }

  /** Like `freeKeys`, but synchronous. */
  freeKeysNow({ indexes, keys }: TakenKeys): void {
    const { tables, values } = this.#host;
    for (const root of indexes) tables.free(root);
    const records = this.#records;
    for (let entry = 0; entry >= 0;) {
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
    for (const deletion of this.#deferred.splice(0)) deletion.length = 0;
    this.#jobs.length = 0;
    for (const job of other.#deferred.flat()) this.#jobs.push({ ...job });
    for (let i = other.#first; i < other.#jobs.length; i++) this.#jobs.push({ ...other.#jobs[i] });
    this.#first = 0;
    this.pendingObjects = other.pendingObjects;
  }

  /** Frees about `items` blocks. Returns true if work remains. */
  slice(items: number): boolean {
    let left = items;
    while (left > 0 && !this.isIdle) left -= this.#work(left);
    return !this.isIdle;
  }

  /** Returns true if work remains. */
  freeUntil(isOver: () => boolean): boolean {
    while (this.slice(stepItems)) if (isOver()) return true;
    return false;
  }

  /** Like `freeUntil`, for the deferred jobs only. */
  freeDeferredUntil(isOver: () => boolean): boolean {
    while (this.hasDeferred) {
      this.#work(stepItems);
      if (isOver()) break;
    }
    return this.hasDeferred;
  }

  /** Like `freeUntil`, for these deletions only. Removes those that are done. */
  freeDeletions(deletions: Deletion[], isOver: () => boolean): boolean {
    for (let deletion = deletions.at(-1); deletion !== undefined; deletion = deletions.at(-1)) {
      if (deletion.length > 0) this.#work(stepItems, deletion);
      if (deletion.length === 0) deletions.pop();
      if (isOver()) break;
    }
    return deletions.length > 0;
  }

  /**
   * Works on the next job of a deletion, by default the latest one, or else of the queue. Returns
   * how much of the budget `items` was used.
   */
  #work(items: number, deletion = this.#deferred.at(-1)): number {
    const job = deletion?.at(-1) ?? this.#jobs[this.#first];
    if (job.is !== 'value') return this.#takeSegment(job, deletion);
    const { values } = this.#host;
    const { effort } = job;
    job.effort = Math.max(1, effort - items);
    if (!values.freeSlice(job.ref, items)) return items;
    if (job.isCounted) this.#countFreed();
    this.#done(job, deletion);
    return Math.min(effort, items);
  }

  #takeSegment(job: TableJob, deletion: Deletion | undefined): number {
    const { tables, values } = this.#host;
    const { isCounted } = job;
    const records = this.#records;
    records.length = 0;
    job.entry = tables.takeSegment(job.root, job.entry, records);
    for (const ref of job.is === 'keys' ? records : []) {
      const effort = values.effort(ref);
      if (effort > effortMax) {
        (deletion ?? this.#jobs).push({ is: 'value', ref, isCounted, effort });
        continue;
      }
      values.free(ref);
      if (isCounted) this.#countFreed();
    }
    if (job.entry < 0) this.#done(job, deletion);
    // The records of an index stay, but listing them takes time too.
    return records.length + 1;
  }

  #countFreed(): void {
    this.pendingObjects--;
    this.freedObjects++;
  }

  #done(job: Job, deletion: Deletion | undefined): void {
    if (deletion !== undefined) {
      deletion.splice(deletion.lastIndexOf(job), 1);
      if (deletion.length === 0) this.#deferred.splice(this.#deferred.lastIndexOf(deletion), 1);
      return;
    }
    this.#first++;
    if (this.#first < jobsKeptMax && !this.isIdle) return;
    this.#jobs.splice(0, this.#first);
    this.#first = 0;
  }
}

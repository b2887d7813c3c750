/**
 * Reclaims the postings of changed and deleted documents by sweeping over all term dictionaries of
 * an index in small steps. Those postings are garbage.
 *
 * A sweep reads every posting, so it starts only when the garbage amounts to some share of the live
 * postings. This rule bounds both the wasted memory and the work per write. The share is lower if
 * `maxmemory` is exceeded, or if `search-fork-gc-run-interval` has passed since the garbage was
 * first seen.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { SearchSettings } from '../settings.ts';
import { IntColumn } from './columns.ts';
import type { Dictionary } from './dictionary.ts';
import type { Documents } from './reader.ts';

const garbageShareMax = 0.25;
/**
 * Below this share of garbage, a sweep is not worth its cost even after
 * `search-fork-gc-run-interval` has passed.
 */
const garbageShareMin = 0.01;
/** Eviction removes up to about this share of the documents more than the limit requires. */
const hurriedShare = 0.04;

export class Sweeper {
  cycles = 0;
  readonly #documents: Documents;
  readonly #dictionaries: Dictionary[];
  /** The dictionary being swept, or -1 between sweeps. */
  #next = -1;
  /** The number of IDs that were no longer live when the last sweep started. */
  #swept = 0;
  /** When the current garbage was first seen. */
  #sinceMs: number | undefined;
  /** The size of each document's postings, by slot. Sizes are those of `Dictionary.addedBytes`. */
  readonly #sizes = new IntColumn();
  #addedBytes = 0;
  #liveBytes = 0;
  /** The size of the postings that became garbage since the last sweep started. */
  #garbageBytes = 0;

  constructor(documents: Documents, dictionaries: Dictionary[]) {
    this.#documents = documents;
    this.#dictionaries = dictionaries;
  }

  /** The number of changed and deleted documents that no sweep has started to reclaim. */
  get garbageCount(): number {
    return this.#documents.lastId - this.#documents.count - this.#swept;
  }

  add(dictionary: Dictionary): void {
    this.#dictionaries.push(dictionary);
  }

  /**
   * Called after the document in `slot` was added, replaced or deleted. The postings that were
   * added since the last call are attributed to that document.
   */
  changed(slot: number): void {
    const added = this.#dictionaries.reduce((sum, { addedBytes }) => sum + addedBytes, 0);
    const size = Math.min(added - this.#addedBytes, 2 ** 31 - 1);
    const old = this.#sizes.get(slot);
    this.#addedBytes = added;
    this.#sizes.set(slot, size);
    this.#liveBytes += size - old;
    this.#garbageBytes += old;
  }

  /** Does a small part of a sweep. Returns false if no sweep is in progress or due. */
  step(nowMs: number, settings: SearchSettings): boolean {
    if (this.#next < 0 && this.#isDue(nowMs, settings)) this.#start();
    return this.#continue();
  }

  /** Like `step`, for use when `maxmemory` is exceeded. */
  hurry(): boolean {
    if (this.#next < 0 && this.#garbageBytes > this.#liveBytes * hurriedShare) this.#start();
    return this.#continue();
  }

  save() {
    return {
      cycles: this.cycles,
      next: this.#next,
      swept: this.#swept,
      addedBytes: this.#addedBytes,
      liveBytes: this.#liveBytes,
      garbageBytes: this.#garbageBytes,
      sizes: this.#sizes.save(),
    };
  }

  restore(saved: StateOf<Sweeper>): void {
    this.cycles = saved.cycles;
    this.#next = saved.next;
    this.#swept = saved.swept;
    this.#addedBytes = saved.addedBytes;
    this.#liveBytes = saved.liveBytes;
    this.#garbageBytes = saved.garbageBytes;
    this.#sizes.restore(saved.sizes);
  }

  #continue(): boolean {
    if (this.#next < 0) return false;
    if (this.#dictionaries[this.#next].reclaim(this.#documents)) this.#next++;
    if (this.#next === this.#dictionaries.length) {
      this.#next = -1;
      this.cycles++;
    }
    return true;
  }

  #isDue(nowMs: number, { reclaimedDocumentsMin, reclaimPeriodMs }: SearchSettings): boolean {
    const { count } = this.#documents;
    const garbage = this.garbageCount;
    if (garbage === 0) return false;
    this.#sinceMs ??= nowMs;
    const hasWaited = Math.abs(nowMs - this.#sinceMs) >= reclaimPeriodMs;
    if (!hasWaited && garbage < reclaimedDocumentsMin) return false;
    const share = hasWaited ? garbageShareMin : garbageShareMax;
    return garbage >= count * share || this.#garbageBytes > this.#liveBytes * share;
  }

  #start(): void {
    this.#swept += this.garbageCount;
    this.#garbageBytes = 0;
    this.#sinceMs = undefined;
    this.#next = 0;
  }
}

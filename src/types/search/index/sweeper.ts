/**
 * Reclaims the postings of changed and deleted documents by sweeping over all term dictionaries of
 * an index in small steps. Those postings are garbage, which is measured as the number of documents
 * that they came from.
 *
 * A sweep reads every posting, so it starts in only two cases: the garbage amounts to a fixed share
 * of the live documents, or `search-fork-gc-run-interval` has passed since the garbage was first
 * seen. This rule bounds both the wasted memory and the work per write.
 */
import type { SearchSettings } from '../settings.ts';
import type { Dictionary } from './dictionary.ts';
import type { Documents } from './reader.ts';

const garbageShareMax = 0.25;
/**
 * Below this share of garbage, a sweep is not worth its cost even after
 * `search-fork-gc-run-interval` has passed.
 */
const garbageShareMin = 0.01;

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

  constructor(documents: Documents, dictionaries: Dictionary[]) {
    this.#documents = documents;
    this.#dictionaries = dictionaries;
  }

  add(dictionary: Dictionary): void {
    this.#dictionaries.push(dictionary);
  }

  /** Does a small part of a sweep. Returns false if no sweep is in progress or due. */
  step(nowMs: number, settings: SearchSettings): boolean {
    if (this.#next < 0 && !this.#start(nowMs, settings)) return false;
    if (this.#dictionaries[this.#next].reclaim(this.#documents)) this.#next++;
    if (this.#next === this.#dictionaries.length) {
      this.#next = -1;
      this.cycles++;
    }
    return true;
  }

  #start(nowMs: number, { reclaimedDocumentsMin, reclaimPeriodMs }: SearchSettings): boolean {
    const { count, lastId } = this.#documents;
    const garbage = lastId - count - this.#swept;
    if (garbage === 0) return false;
    this.#sinceMs ??= nowMs;
    const isDue = Math.abs(nowMs - this.#sinceMs) >= reclaimPeriodMs;
    const min = isDue
      ? count * garbageShareMin
      : Math.max(reclaimedDocumentsMin, count * garbageShareMax);
    if (garbage < min) return false;
    this.#swept += garbage;
    this.#sinceMs = undefined;
    this.#next = 0;
    return true;
  }
}

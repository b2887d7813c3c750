/**
 * Assigns document IDs, and maps each live ID to the document's slot, which is its position in the
 * index's arrays. An ID is live until its document is changed or deleted.
 *
 * IDs are never reused, so the map is divided into pages that shrink as their IDs stop being live.
 * A dense page stores a slot for every ID in its range. A sparse page lists pairs of ID and slot. A
 * slot of -1 marks an ID that is not live.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import { IntColumn } from './columns.ts';
import { endId, type IdCursor } from './reader.ts';

const pageShift = 10;
const pageIds = 1024;
const sparseIdsMax = 64;
const emptyPage = new Int32Array(0);

export class IdMap {
  lastId = 0;
  bytes = 0;
  readonly #pages: Int32Array[] = [];
  readonly #liveCounts = new IntColumn();

  /** Returns a new ID. */
  add(slot: number): number {
    const id = ++this.lastId;
    const page = id >>> pageShift;
    if (page === this.#pages.length) {
      this.#pages.push(emptyPage);
      this.#setPage(page, new Int32Array(pageIds).fill(-1));
      if (page > 0) this.#shrink(page - 1);
    }
    this.#pages[page][id & (pageIds - 1)] = slot;
    this.#liveCounts.set(page, this.#liveCounts.get(page) + 1);
    return id;
  }

  remove(id: number): void {
    const page = id >>> pageShift;
    const slots = this.#pages[page];
    slots[slots.length === pageIds ? id & (pageIds - 1) : pairAt(slots, id) + 1] = -1;
    this.#liveCounts.set(page, this.#liveCounts.get(page) - 1);
    if (page + 1 < this.#pages.length) this.#shrink(page);
  }

  slotOf(id: number): number {
    if (id > this.lastId || id < 1) return -1;
    const slots = this.#pages[id >>> pageShift];
    if (slots.length === pageIds) return slots[id & (pageIds - 1)];
    const at = pairAt(slots, id);
    return at < slots.length && slots[at] === id ? slots[at + 1] : -1;
  }

  /** The first live ID at or above `from`, or `endId`. */
  liveFrom(from: number): number {
    for (let id = from; id <= this.lastId; id = (id | (pageIds - 1)) + 1) {
      const slots = this.#pages[id >>> pageShift];
      if (slots.length === pageIds) {
        for (let i = id & (pageIds - 1); i < pageIds; i++) {
          if (slots[i] >= 0) return (id & -pageIds) + i;
        }
      } else {
        for (let at = pairAt(slots, id); at < slots.length; at += 2) {
          if (slots[at + 1] >= 0) return slots[at];
        }
      }
    }
    return endId;
  }

  save() {
    return {
      lastId: this.lastId,
      bytes: this.bytes,
      liveCounts: this.#liveCounts.save(),
      pages: this.#pages,
    };
  }

  restore(saved: StateOf<IdMap>): void {
    this.lastId = saved.lastId;
    this.bytes = saved.bytes;
    this.#liveCounts.restore(saved.liveCounts);
    for (const page of saved.pages) this.#pages.push(page.slice());
  }

  #shrink(page: number): void {
    const live = this.#liveCounts.get(page);
    const slots = this.#pages[page];
    if (live === 0) {
      this.#setPage(page, emptyPage);
    } else if (live <= sparseIdsMax && slots.length === pageIds) {
      const pairs: number[] = [];
      for (let i = 0; i < pageIds; i++) if (slots[i] >= 0) pairs.push(page * pageIds + i, slots[i]);
      this.#setPage(page, Int32Array.from(pairs));
    }
  }

  #setPage(page: number, slots: Int32Array): void {
    this.bytes += slots.byteLength - this.#pages[page].byteLength;
    this.#pages[page] = slots;
  }
}

/** The position of the first pair whose ID is at or above `id`. */
function pairAt(pairs: Int32Array, id: number): number {
  let low = 0;
  let high = pairs.length >>> 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (pairs[2 * middle] < id) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}

/** Iterates over the live documents, or over those whose slot passes a test. */
export class LiveIds implements IdCursor {
  id = 0;
  readonly estimate: number;
  readonly #map: IdMap;
  readonly #accepts: ((slot: number) => boolean) | undefined;

  constructor(map: IdMap, estimate: number, accepts?: (slot: number) => boolean) {
    this.#map = map;
    this.estimate = estimate;
    this.#accepts = accepts;
  }

  next(): number {
    return this.skipTo(this.id + 1);
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const map = this.#map;
    const accepts = this.#accepts;
    let id = map.liveFrom(target);
    if (accepts !== undefined) {
      while (id !== endId && !accepts(map.slotOf(id))) id = map.liveFrom(id + 1);
    }
    this.id = id;
    return id;
  }
}

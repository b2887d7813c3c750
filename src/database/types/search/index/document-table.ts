/**
 * The documents of an index: their keys, their IDs and the statistics that scorers use. A document
 * gets a new ID on every write. It also has a slot, an array index that stays the same while its
 * key is indexed.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { Hasher } from '../../../../storage/structures/hasher.ts';
import type { BytePool } from './byte-pool.ts';
import { DoubleColumn, IntColumn } from './columns.ts';
import { IdMap, LiveIds } from './id-map.ts';
import type { Documents, IdCursor } from './reader.ts';
import { StringTable } from './string-table.ts';

export interface DocumentStatistics {
  readonly score: number;
  readonly length: number;
  readonly frequencyMax: number;
}

export class DocumentTable implements Documents {
  totalLength = 0;
  readonly #keys: StringTable;
  readonly #map = new IdMap();
  readonly #ids = new IntColumn();
  readonly #scores = new DoubleColumn();
  readonly #lengths = new IntColumn();
  readonly #frequencies = new IntColumn();

  constructor(pool: BytePool, hasher: Hasher) {
    this.#keys = new StringTable(pool, hasher);
  }

  get count(): number {
    return this.#keys.count;
  }

  get lastId(): number {
    return this.#map.lastId;
  }

  get slotsEnd(): number {
    return this.#keys.end;
  }

  /** The memory in use, excluding the keys, which the `BytePool` counts. */
  get bytes(): number {
    return this.#keys.bytes + this.#map.bytes + 24 * this.count;
  }

  /** Adds or updates a document, gives it a new ID and returns its slot. */
  put(key: string, { frequencyMax, length, score }: DocumentStatistics): number {
    const slot = this.#keys.intern(key);
    if (this.#ids.get(slot) !== 0) this.#retire(slot);
    this.#ids.set(slot, this.#map.add(slot));
    this.#scores.set(slot, Math.fround(score));
    this.#lengths.set(slot, length);
    this.#frequencies.set(slot, frequencyMax);
    this.totalLength += length;
    return slot;
  }

  remove(slot: number): void {
    this.#retire(slot);
    this.#keys.remove(slot);
  }

  /** The memory of the free slots. */
  get spareBytes(): number {
    return 44 * (this.slotsEnd - this.count);
  }

  /** See `BytePool.compact`. */
  relocate(slot: number): void {
    this.#keys.relocate(slot);
  }

  slotOf(id: number): number {
    return this.#map.slotOf(id);
  }

  idOf(slot: number): number {
    return this.#ids.get(slot);
  }

  find(key: string): number {
    return this.#keys.find(key);
  }

  key(slot: number): string {
    return this.#keys.text(slot);
  }

  score(slot: number): number {
    return this.#scores.get(slot);
  }

  length(slot: number): number {
    return this.#lengths.get(slot);
  }

  frequencyMax(slot: number): number {
    return this.#frequencies.get(slot);
  }

  all(): IdCursor {
    return new LiveIds(this.#map, this.count);
  }

  /**
   * Returns a cursor over the documents whose slot passes `accepts`. `estimate` must be an upper
   * bound on the number of such documents.
   */
  where(accepts: (slot: number) => boolean, estimate: number): IdCursor {
    return new LiveIds(this.#map, estimate, accepts);
  }

  save() {
    return {
      totalLength: this.totalLength,
      keys: this.#keys.save(),
      map: this.#map.save(),
      ids: this.#ids.save(),
      scores: this.#scores.save(),
      lengths: this.#lengths.save(),
      frequencies: this.#frequencies.save(),
    };
  }

  restore(saved: StateOf<DocumentTable>): void {
    this.totalLength = saved.totalLength;
    this.#keys.restore(saved.keys);
    this.#map.restore(saved.map);
    this.#ids.restore(saved.ids);
    this.#scores.restore(saved.scores);
    this.#lengths.restore(saved.lengths);
    this.#frequencies.restore(saved.frequencies);
  }

  #retire(slot: number): void {
    this.#map.remove(this.#ids.get(slot));
    this.#ids.set(slot, 0);
    this.totalLength -= this.#lengths.get(slot);
  }
}

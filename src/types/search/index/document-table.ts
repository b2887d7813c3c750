/** The documents of an index: their keys, IDs and the statistics that scorers use. */
import type { Hasher } from '../../../structures/hasher.ts';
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

  /** Without the keys, which the pool counts. */
  get bytes(): number {
    return this.#keys.bytes + this.#map.bytes + 20 * this.count;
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

  /** The live documents that pass a test, of which there are at most `estimate`. */
  where(accepts: (slot: number) => boolean, estimate: number): IdCursor {
    return new LiveIds(this.#map, estimate, accepts);
  }

  #retire(slot: number): void {
    this.#map.remove(this.#ids.get(slot));
    this.#ids.set(slot, 0);
    this.totalLength -= this.#lengths.get(slot);
  }
}

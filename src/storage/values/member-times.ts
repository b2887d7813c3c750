/**
 * The TTLs of set members. A set with TTLs is stored like a large hash with field TTLs whose fields
 * have no values (timed-fields.ts). This class gives it the interface of such a hash, so that
 * expiry and the TTL commands treat both types alike.
 *
 * (1) The first TTL converts a small set to a table. The set stays a table when its TTLs are gone.
 */
import type { Arena } from '../memory/arena.ts';
import type { ByteList } from '../structures/byte-list.ts';
import { fieldTime } from './fields.ts';
import { type Hashes, noField, noTime } from './hash.ts';
import type { Sets } from './set.ts';
import { hasTimes } from './timed-root.ts';
import { encodingOf, encodings } from './value.ts';
import type { ValueHost } from './value-host.ts';

/** The operations on a collection whose elements can expire. `Hashes` documents them. */
export type ElementTimes = Pick<
  Hashes,
  | 'beginBatch'
  | 'clearTime'
  | 'count'
  | 'delete'
  | 'deleteOldest'
  | 'endBatch'
  | 'has'
  | 'makePlain'
  | 'setTime'
  | 'timeOf'
>;

export class MemberTimes implements ElementTimes {
  readonly #arena: Arena;
  readonly #sets: Sets;

  constructor({ arena }: ValueHost, sets: Sets) {
    this.#arena = arena;
    this.#sets = sets;
  }

  count(ref: number): number {
    return this.#sets.count(ref);
  }

  has(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    return this.#sets.has(ref, bytes, start, end);
  }

  delete(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    return this.#sets.remove(ref, bytes, start, end);
  }

  timeOf(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const sets = this.#sets;
    if (!hasTimes(this.#arena, ref)) return sets.has(ref, bytes, start, end) ? noTime : noField;
    const record = sets.recordOf(ref, bytes, start, end);
    return record === 0 || sets.timed.isHidden(record) ? noField : fieldTime(this.#arena, record);
  }

  setTime(ref: number, bytes: Uint8Array, start: number, end: number, atMs: number): boolean {
    const sets = this.#sets;
    if (!hasTimes(this.#arena, ref)) {
      if (!sets.has(ref, bytes, start, end)) return false;
      if (encodingOf(this.#arena, ref) !== encodings.table) sets.convert(ref, encodings.table);
      sets.timed.begin(ref);
    }
    return sets.timed.setTimeOf(ref, bytes, start, end, atMs);
  }

  clearTime(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const sets = this.#sets;
    const record = hasTimes(this.#arena, ref) ? sets.recordOf(ref, bytes, start, end) : 0;
    return record !== 0 && !sets.timed.isHidden(record) && sets.timed.clearTime(ref, record);
  }

  beginBatch(ref: number, members: number): void {
    this.#sets.timed.beginBatch(ref, members);
  }

  endBatch(ref: number): void {
    this.#sets.timed.endBatch(ref);
  }

  makePlain(ref: number): void {
    this.#sets.timed.makePlain(ref);
  }

  deleteOldest(ref: number, beforeMs: number, most: number, names: ByteList): void {
    this.#sets.timed.collect(ref, beforeMs, most, names);
    for (const name of names) this.delete(ref, name, 0, name.length);
  }
}

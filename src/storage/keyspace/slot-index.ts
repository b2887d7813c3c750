/**
 * Indexes the keys of one database by hash slot, with a hash table for each non-empty slot. The
 * tables refer to *records*, each of which stores a key and its value. The index exists only in
 * cluster mode.
 *
 * (1) The database notifies the index of every record that is added, removed or moved.
 * (2) `hiddenSize` is the number of keys in hidden slots (keyspace.ts). While it is 0, no lookup
 *     needs to compute a slot.
 */

import { keySlot, slotCount } from '../../common/base/crc16.ts';
import type { Prng } from '../../common/base/prng.ts';
import type { Arena } from '../memory/arena.ts';
import type { Relocator, Walk } from '../memory/relocator.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import { relocateTable } from '../structures/relocation.ts';
import type { Tables } from '../structures/table.ts';

export class SlotIndex {
  hiddenSize = 0;
  #hidden: Uint8Array | undefined;
  readonly #arena: Arena;
  readonly #tables: Tables;
  /** The reference to each slot's table, or 0 if the slot is empty. */
  readonly #roots = new Int32Array(slotCount);

  constructor(arena: Arena, tables: Tables) {
    this.#arena = arena;
    this.#tables = tables;
  }

  /** Returns the number of keys in the slot. */
  count(slot: number): number {
    const root = this.#roots[slot];
    return root === 0 ? 0 : this.#tables.count(root);
  }

  /** Returns the bytes that the tables take. It visits every slot. */
  bytesUsed(): number {
    let bytes = 0;
    for (const root of this.#roots) if (root !== 0) bytes += this.#tables.bytesUsed(root);
    return bytes;
  }

  /** `hidden` has a 1 for each hidden slot. */
  hide(hidden: Uint8Array | undefined): void {
    this.#hidden = hidden;
    this.hiddenSize = 0;
    if (hidden === undefined) return;
    for (let slot = 0; slot < slotCount; slot++) {
      if (hidden[slot] === 1) this.hiddenSize += this.count(slot);
    }
  }

  /** Chooses uniformly among the keys that are not hidden, of which there are `size`. */
  randomVisible(size: number, prng: Prng): number {
    let left = prng.below(size);
    for (let slot = 0; slot < slotCount; slot++) {
      if (this.#hidden?.[slot] !== 1) left -= this.count(slot);
      if (left < 0) return this.#tables.random(this.#roots[slot], prng);
    }
    return 0;
  }

  /** Returns the slot's table, or 0 if the slot is empty. */
  rootOf(slot: number): number {
    return this.#roots[slot];
  }

  /** Appends the records of up to `limit` keys of the slot to `found`. */
  collect(slot: number, limit: number, found: number[]): void {
    const root = this.#roots[slot];
    if (root === 0) return;
    const lengthMax = found.length + limit;
    const size = this.#tables.directorySize(root);
    for (let entry = 0; entry < size && found.length < lengthMax;) {
      entry = this.#tables.recordsOfSegment(root, entry, found);
    }
    if (found.length > lengthMax) found.length = lengthMax;
  }

  add(hash: number, ref: number): void {
    const slot = this.#slotOf(ref);
    if (this.#roots[slot] === 0) this.#roots[slot] = this.#tables.create();
    this.#tables.insert(this.#roots[slot], hash, ref);
    if (this.#hidden !== undefined) this.hiddenSize += this.#hidden[slot];
  }

  remove(hash: number, ref: number): void {
    const slot = this.#slotOf(ref);
    const root = this.#roots[slot];
    this.#tables.remove(root, hash, ref);
    if (this.#hidden !== undefined) this.hiddenSize -= this.#hidden[slot];
    if (this.#tables.count(root) > 0) return;
    this.#tables.free(root);
    this.#roots[slot] = 0;
  }

  /** Replaces a key's record `ref` with the record `by`. `ref` may already have been freed. */
  replace(hash: number, ref: number, by: number): void {
    this.#tables.replace(this.#roots[this.#slotOf(by)], hash, ref, by);
  }

  /** Defragments the tables. */
  *relocate(mover: Relocator): Walk {
    const roots = this.#roots;
    for (let slot = 0; slot < slotCount; slot++) {
      yield* relocateTable(mover, () => {
        roots[slot] = mover.move(roots[slot]);
        return roots[slot];
      });
      if (--mover.workLeft <= 0) yield;
    }
  }

  /** Empties the index and returns its tables, which the caller must free. */
  take(): number[] {
    const roots: number[] = [];
    // `filter` would cost a call for each of the 16384 slots, most of which are empty.
    for (let slot = 0; slot < this.#roots.length; slot++) {
      if (this.#roots[slot] !== 0) roots.push(this.#roots[slot]);
    }
    this.#roots.fill(0);
    this.hiddenSize = 0;
    return roots;
  }

  save() {
    return this.#roots;
  }

  /** The arena must have been restored already. */
  restore(roots: StateOf<SlotIndex>): void {
    this.#roots.set(roots);
    this.hide(this.#hidden);
  }

  #slotOf(ref: number): number {
    const arena = this.#arena;
    const start = arena.base(ref) + keyAt(arena, ref);
    return keySlot(arena.bytes(ref), start, start + keyLength(arena, ref));
  }
}

/**
 * Large hashes with field TTLs ("timed" hashes). A hash table holds one record (memory block) for
 * every field. A tree (structures/ordered-tree.ts) indexes the fields that have a TTL, with the
 * expiry time as score. The hash's root block points to both (timed-root.ts).
 *
 * (1) A field is in the tree if and only if its record has an expiry time, and the score equals
 *     that time.
 * (2) A field that expires before `ValueHost.hidesBefore`, normally the current time, is hidden
 *     from readers. The field is still counted until it is deleted or overwritten.
 * (3) The tree is allowed to become empty. `makePlain` frees an empty tree.
 * (4) A command that names many of the fields changes them in a *batch*. The tree is left alone
 *     until the batch ends, and is then rebuilt in one pass. During a batch, (1) does not hold, so
 *     the tree must not be read. Each field may change only once, and its value not at all.
 */
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { ByteList } from '../structures/byte-list.ts';
import { Element } from '../structures/element.ts';
import {
  lowestScore,
  rankOfScore,
  TreeCursor,
  count as treeCount,
} from '../structures/ordered-tree.ts';
import { OrderedTrees } from '../structures/ordered-tree-editor.ts';
import { readKey } from '../structures/record.ts';
import type { Tables } from '../structures/table.ts';
import { recordCount } from '../structures/table-layout.ts';
import { type Fields, fieldTime } from './fields.ts';
import { countSmall, nextSmall } from './timed-listpack.ts';
import { createRoot, fieldsOf, isListpack, leaveRoot, setTimes, timesOf } from './timed-root.ts';
import { TreeMerger } from './tree-merger.ts';
import { encodingOf, encodings, rootOf, setEncoding, setRoot } from './value.ts';
import type { ValueHost } from './value-host.ts';

interface Batch {
  hasRemovals: boolean;
  /** The records that got an expiry time. */
  readonly timed: number[];
  /** The records of deleted fields, which the old tree may still refer to. */
  readonly deleted: number[];
}

/** Returns the earliest expiry time in a timed hash, or Infinity if no field has a TTL. */
export function nextTime(view: View, ref: number): number {
  return isListpack(view, ref) ? nextSmall(view, ref) : lowestScore(view, timesOf(view, ref));
}

/** Returns the number of fields in a timed hash, including hidden ones. */
export function countTimed(view: View, ref: number): number {
  return isListpack(view, ref) ? countSmall(view, ref) : recordCount(view, fieldsOf(view, ref));
}

export class TimedFields {
  readonly #host: ValueHost;
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #fields: Fields;
  readonly #trees: OrderedTrees;
  readonly #merger: TreeMerger;
  #batch: Batch | undefined;
  readonly #records: number[] = [];
  readonly #name = new Element();

  constructor(host: ValueHost, fields: Fields) {
    this.#host = host;
    this.#arena = host.arena;
    this.#tables = host.tables;
    this.#fields = fields;
    this.#trees = new OrderedTrees(host.arena);
    this.#merger = new TreeMerger(host.arena, this.#trees);
  }

  /** Converts a plain table to the timed encoding. */
  begin(ref: number): void {
    const root = createRoot(this.#arena, rootOf(this.#arena, ref), this.#trees.create());
    setRoot(this.#arena, ref, root);
    setEncoding(this.#arena, ref, encodings.timedTable);
  }

  /** Converts a hash with no remaining TTLs back to a plain table. */
  makePlain(ref: number): void {
    this.#trees.free(timesOf(this.#arena, ref));
    leaveRoot(this.#arena, ref, encodings.table);
  }

  /** Returns true if the record's field has expired and is therefore hidden (2). */
  isHidden(record: number): boolean {
    const hidesBefore = this.#host.hidesBefore ?? 0;
    if (hidesBefore === 0) return false;
    const atMs = fieldTime(this.#arena, record);
    return atMs >= 0 && atMs < hidesBefore;
  }

  /** Counts the fields that expire before `beforeMs`. */
  countBefore(ref: number, beforeMs: number): number {
    const times = timesOf(this.#arena, ref);
    return rankOfScore(this.#arena, times, beforeMs, false);
  }

  /** Replaces a field's value and removes its TTL unless `keepsTime` is set. */
  overwrite(
    ref: number,
    hash: number,
    record: number,
    value: Uint8Array,
    from: number,
    to: number,
    keepsTime: boolean,
  ): void {
    const atMs = fieldTime(this.#arena, record);
    // Remove the record from the tree first: the removal reads the record, which `setValue` may
    // move.
    this.clearTime(ref, record);
    const moved = this.#fields.setValue(record, value, from, to);
    if (moved !== record) {
      this.#tables.replace(fieldsOf(this.#arena, ref), hash, record, moved);
    }
    if (keepsTime && atMs >= 0) this.setTime(ref, hash, moved, atMs);
  }

  /** Sets the expiry time of the named field. Returns false if it does not exist. */
  setTimeOf(ref: number, bytes: Uint8Array, start: number, end: number, atMs: number): boolean {
    const hash = this.#host.hasher.hash(bytes, start, end);
    const record = this.#tables.find(fieldsOf(this.#arena, ref), hash, bytes, start, end);
    if (record === 0) return false;
    this.setTime(ref, hash, record, atMs);
    return true;
  }

  /** Sets the expiry time of a field record. `hash` is the hash code of the field name. */
  setTime(ref: number, hash: number, record: number, atMs: number): void {
    const had = fieldTime(this.#arena, record);
    if (had === atMs) return;
    if (had >= 0) this.#leaveTree(ref, had, record);
    const moved = this.#fields.setTime(record, atMs);
    if (moved !== record) {
      this.#tables.replace(fieldsOf(this.#arena, ref), hash, record, moved);
    }
    if (this.#batch === undefined) this.#trees.insert(timesOf(this.#arena, ref), atMs, moved);
    else this.#batch.timed.push(moved);
  }

  /** Removes the field's TTL. Returns true if it had one. */
  clearTime(ref: number, record: number): boolean {
    const atMs = fieldTime(this.#arena, record);
    if (atMs < 0) return false;
    this.#leaveTree(ref, atMs, record);
    this.#fields.clearTime(record);
    return true;
  }

  /** Frees the record of a field that has been removed from the table. */
  free(ref: number, record: number): void {
    if (this.clearTime(ref, record) && this.#batch !== undefined) this.#batch.deleted.push(record);
    else this.#fields.free(record);
  }

  #leaveTree(ref: number, atMs: number, record: number): void {
    if (this.#batch === undefined) this.#trees.remove(timesOf(this.#arena, ref), atMs, record);
    else this.#batch.hasRemovals = true;
  }

  /**
   * Begins a batch (4) if changing this many fields one by one would be slower. The collection can
   * have any encoding, and `ref` may be 0. The caller must call `endBatch` after the changes.
   */
  beginBatch(ref: number, fields: number): void {
    if (ref === 0) return;
    const arena = this.#arena;
    const hasTree = encodingOf(arena, ref) === encodings.timedTable;
    const entries = hasTree ? treeCount(arena, timesOf(arena, ref)) : 0;
    if (!this.#merger.pays(entries, fields)) return;
    this.#batch = { hasRemovals: false, timed: [], deleted: [] };
  }

  endBatch(ref: number): void {
    const batch = this.#batch;
    if (batch === undefined) return;
    this.#batch = undefined;
    if (batch.hasRemovals || batch.timed.length > 0) this.#rebuild(ref, batch);
  }

  #rebuild(ref: number, { deleted, timed }: Batch): void {
    const arena = this.#arena;
    const records = new Int32Array(timed);
    const scores = new Float64Array(records.length);
    for (let i = 0; i < records.length; i++) scores[i] = fieldTime(arena, records[i]);
    const keeps = (atMs: number, record: number): boolean => fieldTime(arena, record) === atMs;
    const changes = { keeps, added: { records, scores } };
    setTimes(arena, ref, this.#merger.merge(timesOf(arena, ref), changes));
    for (const record of deleted) this.#fields.free(record);
  }

  /** Appends the names of up to `most` fields that expire before `beforeMs`, oldest first. */
  collect(ref: number, beforeMs: number, most: number, names: ByteList): void {
    const arena = this.#arena;
    const wanted = Math.min(most, this.countBefore(ref, beforeMs));
    const entry = new TreeCursor(arena);
    const name = this.#name;
    entry.seek(timesOf(arena, ref), 0);
    for (let i = 0; i < wanted; i++, entry.next()) {
      readKey(arena, entry.record(), name);
      names.push(name.bytes, name.start, name.end);
    }
  }

  // Whole hashes.

  /** Copies the table and the tree, and returns a new root block that points to the copies. */
  copy(ref: number, copyRecord: (record: number) => number): number {
    const table = this.#tables.copy(fieldsOf(this.#arena, ref), copyRecord);
    const times = this.#trees.create();
    const entry = new TreeCursor(this.#arena);
    for (let isThere = entry.seek(timesOf(this.#arena, ref), 0); isThere; isThere = entry.next()) {
      readKey(this.#arena, entry.record(), this.#name);
      const { bytes, end, start } = this.#name;
      const hash = this.#host.hasher.hash(bytes, start, end);
      this.#trees.append(times, entry.score(), this.#tables.find(table, hash, bytes, start, end));
    }
    return createRoot(this.#arena, table, times);
  }

  /** Returns the arena bytes used by the tree. */
  bytesUsed(ref: number): number {
    return this.#trees.bytesUsed(timesOf(this.#arena, ref));
  }

  /**
   * Frees about `items` entries of the tree. Returns true when the whole tree is freed. At that
   * point the hash has the plain table encoding.
   */
  freeSlice(ref: number, items: number): boolean {
    const times = timesOf(this.#arena, ref);
    const records = this.#records;
    for (let left = items; left > 0; left -= records.length + 1) {
      records.length = 0;
      if (this.#trees.freeLeaf(times, records)) continue;
      leaveRoot(this.#arena, ref, encodings.table);
      records.length = 0;
      return true;
    }
    records.length = 0;
    return false;
  }
}

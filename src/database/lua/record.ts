/**
 * Builds the Lua tables for decoded JSON objects and MessagePack maps. Scripts can observe the
 * order of a table's keys, so the table must grow as it does in PUC Lua, with a rehash at each
 * power of two. Most documents have the same keys as an earlier document. To avoid repeating the
 * rehashes, the resulting layout (the position of each key in the hash part) is cached.
 *
 * (1) A layout depends only on the keys, their order, and which values are nil.
 * (2) A script cannot tell whether the cache was used: the same number of bytes counts towards its
 *     memory limit either way.
 */
import { type Heap, objectBytes } from './heap.ts';
import { type Layout, LuaTable } from './table.ts';
import { internalized, type LuaValue } from './value.ts';

const fieldsMax = 32;
const keyLengthMax = 64;
const cacheSize = 64;
/** Caching a layout is slow, so it is done only once per this many cache misses. */
const missesPerEntry = 17;

interface CachedLayout extends Layout {
  /** The keys, each followed by a boolean that is true if the key's value is nil. */
  readonly fields: readonly (string | boolean)[];
  /** The bytes that were charged to the script while the hash part grew to this layout. */
  readonly bytes: number;
}

const cache = new Array<CachedLayout | undefined>(cacheSize).fill(undefined);
let misses = 0;

export class RecordBuilder {
  readonly #heap: Heap;
  /** Alternating keys and values, until they are moved to `#table`. */
  readonly #fields: LuaValue[] = [];
  #table: LuaTable | undefined = undefined;
  #signature = 0;

  constructor(heap: Heap) {
    this.#heap = heap;
  }

  /** Throws if the key is nil or NaN. */
  add(key: LuaValue, value: LuaValue): void {
    const fields = this.#fields;
    const isShort = typeof key === 'string' && key.length <= keyLengthMax;
    if (isShort && this.#table === undefined && fields.length < 2 * fieldsMax) {
      fields.push(key, value);
      this.#signature = (this.#signature * 31 + key.length) & 0xffff;
      return;
    }
    this.#table ??= this.#grown();
    this.#table.set(key, value);
  }

  finish(): LuaTable {
    if (this.#table !== undefined) return this.#table;
    const fields = this.#fields;
    const slot = this.#signature % cacheSize;
    const layout = cache[slot];
    if (layout !== undefined && fits(layout, fields)) {
      this.#heap.charge(layout.bytes);
      return LuaTable.ofLayout(this.#heap, layout, fields);
    }
    misses = (misses + 1) % missesPerEntry;
    if (misses === 0 && fields.length > 0) return this.#cached(slot);
    return this.#grown();
  }

  #grown(): LuaTable {
    const fields = this.#fields;
    const table = new LuaTable(this.#heap, 0, 0);
    for (let i = 0; i < fields.length; i += 2) table.set(fields[i], fields[i + 1]);
    return table;
  }

  #cached(slot: number): LuaTable {
    const fields = this.#fields;
    // A key may be a slice of the document, which the cache must not keep alive.
    for (let i = 0; i < fields.length; i += 2) fields[i] = internalized(fields[i] as string);
    const before = this.#heap.allocated;
    const table = this.#grown();
    cache[slot] = {
      bytes: this.#heap.allocated - before - objectBytes.table,
      ...table.layoutOf(fields.filter((_, i) => i % 2 === 0)),
      fields: fields.map((field, i) => (i % 2 === 0 ? (field as string) : field === undefined)),
    };
    return table;
  }
}

function fits({ fields: expected }: CachedLayout, fields: readonly LuaValue[]): boolean {
  if (expected.length !== fields.length) return false;
  for (let i = 0; i < fields.length; i += 2) {
    if (expected[i] !== fields[i]) return false;
    if (expected[i + 1] !== (fields[i + 1] === undefined)) return false;
  }
  return true;
}

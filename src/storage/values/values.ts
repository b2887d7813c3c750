/**
 * Operations that apply to a value of any type. Type-specific reads and writes go through the
 * type's own class. For a registered (non-core) type, that class is called its store.
 *
 * `ref` is always a key's record, the memory block that stores the key (value.ts). A collection's
 * record points to its root, the top-level block of its data structure.
 */

import { unreachable } from '../../common/base/assert.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { Listpacks } from '../structures/listpack-editor.ts';
import { nodeCount } from '../structures/quicklist.ts';
import { Quicklists } from '../structures/quicklist-editor.ts';
import { Fields } from './fields.ts';
import { Hashes } from './hash.ts';
import { HllEditor } from './hyperloglog-editor.ts';
import { Lists } from './list.ts';
import { type ElementTimes, MemberTimes } from './member-times.ts';
import { Records } from './records.ts';
import { Sets } from './set.ts';
import { Streams } from './stream/stream.ts';
import { fieldsOf } from './timed-root.ts';
import { storedType, type TypeStore } from './type-registry.ts';
import {
  encodingOf,
  encodings,
  firstTypeTag,
  isTypeTag,
  rootOf,
  setRoot,
  type TypeTag,
  typeOf,
  types,
  type ValueType,
} from './value.ts';
import type { ValueHost } from './value-host.ts';
import { Zsets } from './zset/zset.ts';
import { ZsetBuilder } from './zset/zset-builder.ts';
import { zsetRootWords } from './zset/zset-cursor.ts';

type CollectionType = Exclude<ValueType, typeof types.string>;

/** Makes `bytesUsed` leave out the elements of a hash table. */
const noSamples = -1;
const itemsAtOnce = 1 << 20;

export class Values {
  readonly records: Records;
  readonly listpacks: Listpacks;
  readonly quicklists: Quicklists;
  readonly lists: Lists;
  readonly hashes: Hashes;
  readonly sets: Sets;
  readonly memberTimes: MemberTimes;
  readonly zsets: Zsets;
  readonly zsetBuilder: ZsetBuilder;
  readonly hllEditor = new HllEditor();
  readonly streams: Streams;
  readonly #host: ValueHost;
  /** Stores of registered types, created on first use. */
  readonly #stores: TypeStore[] = [];

  constructor(host: ValueHost) {
    const { arena } = host;
    this.#host = host;
    this.records = new Records(arena);
    this.listpacks = new Listpacks(arena);
    this.quicklists = new Quicklists(arena, this.listpacks);
    this.lists = new Lists(arena, this.listpacks, this.quicklists);
    this.hashes = new Hashes(host);
    this.sets = new Sets(host);
    this.memberTimes = new MemberTimes(host, this.sets);
    this.zsets = new Zsets(host);
    this.streams = new Streams(host);
    this.zsetBuilder = new ZsetBuilder(host, this.records, this.zsets);
  }

  /** The editor for the TTLs in a value of this type, which must be a hash or a set. */
  timesOf(type: ValueType): ElementTimes {
    return type === types.set ? this.memberTimes : this.hashes;
  }

  /** The store of a registered type. */
  store<Store extends TypeStore>(tag: TypeTag<Store>): Store {
    return this.#store(tag) as Store;
  }

  hasStore(tag: TypeTag): boolean {
    return this.#stores[tag - firstTypeTag] !== undefined;
  }

  /** The store that manages a record's value, which must be of a registered type. */
  storeOf(ref: number): TypeStore {
    return this.#store(typeOf(this.#host.arena, ref) as TypeTag);
  }

  /** Like `storeOf`, but returns undefined for a core type. */
  optionalStoreOf(ref: number): TypeStore | undefined {
    return isTypeTag(typeOf(this.#host.arena, ref)) ? this.storeOf(ref) : undefined;
  }

  #store(tag: TypeTag): TypeStore {
    this.#stores[tag - firstTypeTag] ??= storedType(tag).createStore(this.#host);
    return this.#stores[tag - firstTypeTag];
  }

  /**
   * Returns true if any value of this registered type exists, including deleted values that are
   * waiting to be freed.
   */
  has(tag: TypeTag): boolean {
    return this.records.tagCounts[tag - firstTypeTag] > 0;
  }

  /** Returns the state that the values keep outside the arena. */
  save() {
    const stores = this.#stores.flatMap((store, index) =>
      store.saveState === undefined ? [] : [{ index, state: store.saveState() }],
    );
    return {
      forms: this.hashes.forms.save(),
      tagCounts: this.records.tagCounts,
      producers: this.streams.producers.size,
      namelessConsumers: this.streams.groups.namelessConsumers,
      stores,
    };
  }

  restore(saved: StateOf<Values>): void {
    this.hashes.forms.restore(saved.forms);
    this.records.tagCounts.set(saved.tagCounts);
    this.streams.producers.size = saved.producers;
    this.streams.groups.namelessConsumers = saved.namelessConsumers;
    for (const { index, state } of saved.stores) {
      this.#store((firstTypeTag + index) as TypeTag).restoreState!(state);
    }
  }

  /** Frees a record with its whole value. */
  free(ref: number): void {
    this.#freeCollection(ref);
    this.records.free(ref);
  }

  /**
   * Returns the bytes used by the record and its value. For a large collection this is estimated
   * from `samples` elements or nodes, or from all of them if `samples` is 0.
   */
  bytesUsed(ref: number, samples: number): number {
    const own = this.records.bytesUsed(ref);
    const type = typeOf(this.#host.arena, ref);
    switch (type) {
      case types.string:
        return own;
      case types.list:
        return own + this.lists.bytesUsed(ref, samples);
      case types.hash:
        return own + this.hashes.bytesUsed(ref, samples);
      case types.set:
        return own + this.sets.bytesUsed(ref, samples);
      case types.zset:
        return own + this.zsets.bytesUsed(ref, samples);
      case types.stream:
        return own + this.streams.bytesUsed(ref, samples);
      default:
        return own + this.#store(type).bytesUsed(ref, samples);
    }
  }

  /**
   * Estimates the cost of freeing the value, in blocks, like Redis's `lazyfreeGetFreeEffort`. If
   * the cost is at most 64 (Redis's LAZYFREE_THRESHOLD), incremental freeing is not worthwhile.
   */
  effort(ref: number): number {
    const { arena, tables } = this.#host;
    const encoding = encodingOf(arena, ref);
    switch (encoding) {
      case encodings.int:
      case encodings.embstr:
      case encodings.raw:
      case encodings.block:
      case encodings.listpack:
      case encodings.timedListpack:
      case encodings.form:
      case encodings.intset:
        return 1;
      case encodings.quicklist:
        return nodeCount(arena, rootOf(arena, ref));
      case encodings.table:
        return tables.count(rootOf(arena, ref));
      case encodings.timedTable:
        return tables.count(fieldsOf(arena, ref));
      case encodings.skiplist:
        return this.zsets.length(ref);
      case encodings.stream:
        return this.streams.effort(ref);
      case encodings.registered:
        return this.storeOf(ref).length(ref);
      default:
        return unreachable(encoding);
    }
  }

  /**
   * Like `bytesUsed` with all elements, in steps of one table segment. The function returns
   * undefined until it is done. There is none if the value is not a core type with a hash table.
   */
  measure(ref: number): (() => number | undefined) | undefined {
    const { arena, tables } = this.#host;
    const type = typeOf(arena, ref);
    const table = isTypeTag(type) ? 0 : this.tableOf(ref);
    if (table === 0) return undefined;
    const fields = new Fields(arena);
    const records: number[] = [];
    let bytes = this.bytesUsed(ref, noSamples);
    let entry = 0;
    return () => {
      records.length = 0;
      entry = tables.recordsOfSegment(table, entry, records);
      for (const record of records) {
        bytes += type === types.hash ? fields.bytesUsed(record) : arena.sizeOf(record);
      }
      return entry < tables.directorySize(table) ? undefined : bytes;
    };
  }

  /** Returns the root of a collection's hash table, or 0 if the value has no hash table. */
  tableOf(ref: number): number {
    const { arena } = this.#host;
    const encoding = encodingOf(arena, ref);
    switch (encoding) {
      case encodings.int:
      case encodings.embstr:
      case encodings.raw:
      case encodings.block:
      case encodings.listpack:
      case encodings.timedListpack:
      case encodings.form:
      case encodings.quicklist:
      case encodings.intset:
      case encodings.stream:
        return 0;
      case encodings.registered:
        return this.storeOf(ref).tableOf?.(ref) ?? 0;
      case encodings.table:
        return rootOf(arena, ref);
      case encodings.timedTable:
        return fieldsOf(arena, ref);
      case encodings.skiplist:
        return arena.i32(rootOf(arena, ref), zsetRootWords.table);
      default:
        return unreachable(encoding);
    }
  }

  /**
   * Frees about `items` blocks of a deleted value. Returns true when the value and its record are
   * freed. The record must not be used between calls.
   */
  freeSlice(ref: number, items: number): boolean {
    const type = typeOf(this.#host.arena, ref);
    switch (type) {
      case types.string:
        break;
      case types.list:
        if (!this.lists.freeSlice(ref, items)) return false;
        break;
      case types.hash:
        if (!this.hashes.freeSlice(ref, items)) return false;
        break;
      case types.set:
        if (!this.sets.freeSlice(ref, items)) return false;
        break;
      case types.zset:
        if (!this.zsets.freeSlice(ref, items)) return false;
        break;
      case types.stream:
        if (!this.streams.freeSlice(ref, items)) return false;
        break;
      default:
        if (!this.#store(type).freeSlice(ref, items)) return false;
        this.records.tagCounts[type - firstTypeTag]--;
    }
    this.records.free(ref);
    return true;
  }

  /** Copies the value into a new record with another key and no expiry. */
  copy(ref: number, key: Uint8Array, start: number, end: number): number {
    const { arena } = this.#host;
    const copied = this.records.copy(ref, key, start, end);
    const type = typeOf(arena, ref);
    if (type !== types.string) setRoot(arena, copied, this.#copyCollection(ref, type));
    return copied;
  }

  /** Copies a collection's structure and returns the new root. */
  #copyCollection(ref: number, type: CollectionType): number {
    switch (type) {
      case types.list:
        return this.lists.copy(ref);
      case types.hash:
        return this.hashes.copy(ref);
      case types.set:
        return this.sets.copy(ref);
      case types.zset:
        return this.zsets.copy(ref);
      case types.stream:
        return this.streams.copy(ref);
      default:
        this.records.tagCounts[type - firstTypeTag]++;
        return this.#store(type).copy(ref);
    }
  }

  /** Frees a collection's structure. Does nothing for a string. */
  #freeCollection(ref: number): void {
    const type = typeOf(this.#host.arena, ref);
    switch (type) {
      case types.string:
        break;
      case types.list:
        this.lists.free(ref);
        break;
      case types.hash:
        this.hashes.free(ref);
        break;
      case types.set:
        this.sets.free(ref);
        break;
      case types.zset:
        this.zsets.free(ref);
        break;
      case types.stream:
        this.streams.free(ref);
        break;
      default:
        while (!this.#store(type).freeSlice(ref, itemsAtOnce));
        this.records.tagCounts[type - firstTypeTag]--;
    }
  }
}

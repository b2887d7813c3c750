/**
 * The registry of value types, limited to what storage needs to know about them. The core types
 * (string, list, set, sorted set, hash, stream) are dispatched by switches on the hot path. Every
 * other type has a descriptor in `src/database/types/`, which is registered here when the process
 * or thread starts.
 */

import { assert } from '../../common/base/assert.ts';
import type { Digest } from '../../common/base/digest.ts';
import type { Locator, Relocator, Walk } from '../memory/relocator.ts';
import type { SavedState } from '../memory/saved-state.ts';
import type { View } from '../memory/view.ts';
import {
  encodingNames,
  encodingOf,
  firstTypeTag,
  isTypeTag,
  type TypeTag,
  typeNames,
  typeOf,
} from './value.ts';
import type { ValueHost } from './value-host.ts';

/**
 * Manages the values of one type in one arena (the memory that holds all data). `ref` always refers
 * to a key's record, which is the block that stores the key. The record points to the value's
 * top-level block, called its root.
 */
export interface TypeStore {
  /**
   * Returns the number of elements. This number also determines whether the value is freed
   * incrementally.
   */
  length(ref: number): number;
  /**
   * Returns the arena bytes used, excluding the record. The result is estimated from `samples`
   * parts of the value, or exact if `samples` is 0.
   */
  bytesUsed(ref: number, samples: number): number;
  /** Returns the root of a deep copy. */
  copy(ref: number): number;
  /**
   * Frees about `items` blocks of a deleted value, but not its record. Returns true when all blocks
   * are freed.
   */
  freeSlice(ref: number, items: number): boolean;
  /** Adds the value to a digest. Equal values give equal digests, whatever their layout. */
  digest(ref: number, digest: Digest): void;
  /**
   * Moves the value's blocks for active defragmentation, by the rules of `memory/relocator.ts`.
   * Calling `root` moves the root block and returns its reference. `structures/relocation.ts` has
   * generators that move the common data structures.
   */
  defragment(root: Locator, mover: Relocator): Walk;
  /** Called when RENAME, MOVE, COPY or RESTORE adds the record to a database, but not on load. */
  attached?(ref: number, db: KeyHolder): void;
  /**
   * Returns a reason if the value is linked to a key of another slot, so that a cluster must not
   * move it. Without a database, every key that the value would write to counts as linked.
   */
  crossSlotLink?(ref: number, db?: KeyHolder): string | undefined;
  /** Forgets the links whose other key is gone. */
  dropBrokenLinks?(ref: number, db: KeyHolder): void;
  /** The root of the value's hash table, for DEBUG HTSTATS-KEY. */
  tableOf?(ref: number): number;
  /** The state outside the arena on which the values depend; see `memory/saved-state.ts`. */
  saveState?(): SavedState;
  restoreState?(saved: SavedState): void;
}

/** The part of a database's interface that a `TypeStore` needs. */
export interface KeyHolder {
  readonly index: number;
  find(key: Uint8Array, start: number, end: number): number;
}

export interface StoredType {
  readonly tag: TypeTag<TypeStore>;
  /** The reply of TYPE. */
  readonly name: string;
  /** The type's number in Redis (`OBJ_*`), which is part of a digest. All modules share 5. */
  readonly redisTypeNumber: number;
  /** The reply of OBJECT ENCODING. */
  encodingName(view: View, ref: number): string;
  /** One of the type's commands. A server that has it supports the type. */
  readonly command: string;
  /** How messages refer to the type, and which replicas can load it. */
  readonly support: TypeSupport;
  createStore(host: ValueHost): TypeStore;
}

export interface TypeSupport {
  /** The type's name as used in a message such as "vector set of 3". */
  readonly singular: string;
  /** The type's name as used in a message such as "some keys are vector sets". */
  readonly plural: string;
  /**
   * The capability that a Starling replica announces with REPLCONF CAPA if it supports the type.
   */
  readonly capability: string;
  /** The first Redis version with the type, such as "Redis 8.0". */
  readonly since: string;
}

export const typeTagsMax = 16;
const all: StoredType[] = [];
const byIndex: StoredType[] = [];

/** All registered types, in the order of registration. */
export const storedTypes: readonly StoredType[] = all;

/**
 * Returns the tag that identifies a type in key records. `index` must be unique among the types.
 * Tags exist only in memory and are never written to a file.
 */
export function typeTag<Store extends TypeStore>(index: number): TypeTag<Store> {
  assert(index >= 0 && index < typeTagsMax, 'types: a tag fits the kind byte of a record');
  return (firstTypeTag + index) as TypeTag<Store>;
}

export function addStoredType(type: StoredType): void {
  assert(byIndex[type.tag - firstTypeTag] === undefined, 'types: tags are unique');
  byIndex[type.tag - firstTypeTag] = type;
  typeNames[type.tag] = type.name;
  all.push(type);
}

export function storedType(tag: TypeTag): StoredType {
  return byIndex[tag - firstTypeTag];
}

/** The reply of OBJECT ENCODING for a value of any type. */
export function encodingNameOf(view: View, ref: number): string {
  const type = typeOf(view, ref);
  return isTypeTag(type)
    ? storedType(type).encodingName(view, ref)
    : encodingNames[encodingOf(view, ref)];
}

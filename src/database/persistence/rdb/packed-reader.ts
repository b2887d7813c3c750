/**
 * Builds the collections that an RDB file stores as a single string: listpacks, intsets, and the
 * zipmaps and ziplists of older versions. A valid listpack or intset is copied unchanged into the
 * arena, the memory that holds the data set.
 */
import { unreachable } from '../../../common/base/assert.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import { checkIntset } from '../../../storage/structures/intset-check.ts';
import * as listpack from '../../../storage/structures/listpack.ts';
import { acceptListpack } from '../../../storage/structures/listpack-check.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import type { Values } from '../../../storage/values/values.ts';
import { ListpackContent } from './listpack-content.ts';
import type { RdbInput, RdbString } from './rdb-input.ts';
import { type PackedType, valueTypes } from './types.ts';
import { empty, type ValueBuilder, whole } from './value-builder.ts';
import { ZiplistReader, zipmapToListpack } from './ziplist.ts';

export class PackedReader {
  /** If true, the listpack of every hash, set and sorted set is checked for duplicates. */
  sanitizes = false;
  /** The number of values that were checked while `sanitizes` was true. */
  sanitized = 0;
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #arena: Arena;
  readonly #values: Values;
  readonly #content: ListpackContent;
  readonly #ziplists: ZiplistReader;
  readonly #element = new Element();

  constructor(builder: ValueBuilder, input: RdbInput) {
    const { arena, hasher, values } = builder.host;
    this.#builder = builder;
    this.#input = input;
    this.#arena = arena;
    this.#values = values;
    this.#content = new ListpackContent(arena, hasher);
    this.#ziplists = new ZiplistReader(values.listpacks);
  }

  /**
   * Builds the value. Returns `whole` on success, `empty` if the value has no elements, or `broken`
   * if the data is invalid.
   */
  build(type: PackedType, packed: RdbString): number {
    switch (type) {
      case valueTypes.setIntset:
        return this.#intset(packed);
      case valueTypes.hashZipmap:
        return this.#zipmap(packed);
      case valueTypes.listZiplist:
        return this.#ziplist(packed);
      case valueTypes.hashZiplist:
      case valueTypes.zsetZiplist:
        return this.#ziplistPairs(type, packed);
      case valueTypes.hashListpack:
        return this.#hashWithForm(packed) ? whole : this.#listpack(type, packed);
      case valueTypes.zsetListpack:
      case valueTypes.setListpack:
        return this.#listpack(type, packed);
      default:
        return unreachable(type);
    }
  }

  /** Converts a ziplist to a listpack that the caller owns. Returns 0 if it is invalid. */
  listpackOf({ bytes, end, start }: RdbString): number {
    return this.#ziplists.toListpack(bytes, start, end);
  }

  #intset({ bytes, end, start }: RdbString): number {
    const count = checkIntset(bytes, start, end);
    if (count < 0) return this.#input.fail('Intset integrity check failed.');
    if (this.sanitizes) this.sanitized++;
    const { sets } = this.#values;
    this.#builder.createCollection(
      types.set,
      encodings.intset,
      sets.adoptIntset(bytes, start, end),
    );
    if (count > sets.maxIntsetEntries) sets.convert(this.#builder.ref, encodings.table);
    return whole;
  }

  #zipmap({ bytes, end, start }: RdbString): number {
    const { hashes, listpacks } = this.#values;
    const { longest, pairs, ref } = zipmapToListpack(this.#arena, listpacks, bytes, start, end);
    if (ref === 0) return this.#input.fail('Zipmap integrity check failed.');
    if (this.#content.hasDuplicates(ref, true)) {
      this.#arena.free(ref);
      return this.#input.fail('Hash zipmap with dup elements, or big length');
    }
    this.#builder.createCollection(types.hash, encodings.listpack, ref);
    const isLarge = pairs > hashes.maxListpackEntries || longest > hashes.maxListpackValueBytes;
    if (isLarge) hashes.convert(this.#builder.ref);
    return whole;
  }

  /** Builds a list. As in Redis, the result is a quicklist regardless of its length. */
  #ziplist(packed: RdbString): number {
    const ref = this.listpackOf(packed);
    if (ref === 0) return this.#input.fail('List ziplist integrity check failed.');
    if (this.#ziplists.count === 0) {
      this.#arena.free(ref);
      return empty;
    }
    const { lists } = this.#values;
    this.#builder.createCollection(types.list, encodings.quicklist, lists.createQuicklist());
    const element = this.#element;
    for (let at = listpack.firstAt(this.#arena, ref); at !== 0;) {
      at = listpack.readOne(this.#arena, ref, at, element);
      lists.pushTail(this.#builder.ref, element.bytes, element.start, element.end);
      // `element` is no longer valid here, because the push may have overwritten its bytes.
    }
    this.#arena.free(ref);
    return whole;
  }

  #ziplistPairs(type: PackedType, packed: RdbString): number {
    const ref = this.listpackOf(packed);
    const isHash = type === valueTypes.hashZiplist;
    const reason = `${isHash ? 'Hash' : 'Zset'} ziplist integrity check failed.`;
    if (ref === 0) return this.#input.fail(reason);
    const { count } = this.#ziplists;
    if (count % 2 === 1 || this.#content.hasDuplicates(ref, true)) {
      this.#arena.free(ref);
      return this.#input.fail(reason);
    }
    return isHash ? this.#hash(ref, count) : this.#zset(ref, count, reason);
  }

  #listpack(type: PackedType, packed: RdbString): number {
    const isPairs = type !== valueTypes.setListpack;
    const count = acceptListpack(packed);
    if (count < 0 || (isPairs && count % 2 === 1)) return this.#input.fail(invalidListpack(type));
    if (this.sanitizes) this.sanitized++;
    const reason = invalidListpack(type);
    const ref = this.#values.listpacks.adopt(packed.bytes, packed.start, packed.end);
    // Duplicates are harmless in a listpack but would corrupt a hash table. A listpack that is
    // large enough to be converted is therefore always checked.
    const isChecked = this.sanitizes || count > this.#entriesMax(type);
    if (isChecked && this.#content.hasDuplicates(ref, isPairs)) {
      this.#arena.free(ref);
      return this.#input.fail(
        this.sanitizes ? reason : `${nameOf(type)} listpack with dup elements`,
      );
    }
    if (type === valueTypes.hashListpack) return this.#hash(ref, count);
    return type === valueTypes.zsetListpack
      ? this.#zset(ref, count, reason)
      : this.#set(ref, count);
  }

  /** Needs no check for duplicates, because the names of a form are distinct. */
  #hashWithForm(packed: RdbString): boolean {
    const { hashes } = this.#values;
    const root = hashes.forms.adopt(packed, hashes.maxListpackEntries);
    if (root === 0) return false;
    if (this.sanitizes) this.sanitized++;
    this.#builder.createCollection(types.hash, encodings.form, root);
    return true;
  }

  /** Returns the entry count above which the encoding changes to `hashtable` or `skiplist`. */
  #entriesMax(type: PackedType): number {
    const { hashes, sets, zsets } = this.#values;
    if (type === valueTypes.setListpack) return sets.maxListpackEntries;
    return 2 * (type === valueTypes.hashListpack ? hashes : zsets).maxListpackEntries;
  }

  // These methods take ownership of the listpack.

  #hash(ref: number, count: number): number {
    if (count === 0) return this.#nothing(ref);
    const { hashes } = this.#values;
    this.#builder.createCollection(types.hash, encodings.listpack, ref);
    if (count >>> 1 > hashes.maxListpackEntries) hashes.convert(this.#builder.ref);
    else hashes.forms.settle(this.#builder.ref);
    return whole;
  }

  #set(ref: number, count: number): number {
    if (count === 0) return this.#nothing(ref);
    const { sets } = this.#values;
    this.#builder.createCollection(types.set, encodings.listpack, ref);
    if (count > sets.maxListpackEntries) sets.convert(this.#builder.ref, encodings.table);
    return whole;
  }

  #zset(ref: number, count: number, reason: string): number {
    if (count === 0) return this.#nothing(ref);
    if (this.sanitizes && !this.#content.isOrdered(ref)) {
      this.#arena.free(ref);
      return this.#input.fail(reason);
    }
    const { zsets } = this.#values;
    this.#builder.createCollection(types.zset, encodings.listpack, ref);
    if (count >>> 1 > zsets.maxListpackEntries) zsets.convertToLarge(this.#builder.ref);
    return whole;
  }

  #nothing(ref: number): number {
    this.#arena.free(ref);
    return empty;
  }
}

function invalidListpack(type: PackedType): string {
  return `${nameOf(type)} listpack integrity check failed.`;
}

function nameOf(type: PackedType): string {
  if (type === valueTypes.setListpack) return 'Set';
  return type === valueTypes.hashListpack ? 'Hash' : 'Zset';
}

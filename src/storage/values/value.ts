/**
 * Layout of a key's record, the memory block that stores a key in the keyspace. A record holds the
 * key, the value's type and encoding, and the value or a reference to it. For a collection, the
 * reference points to the root, the top-level block of its data structure. These 32-bit header
 * words precede the key:
 *
 *   WORD            CONTENT
 *   0               key length, flags, number of header words, tail (structures/record.ts)
 *   1               bits 0-3 type, bits 4-7 encoding, bits 8-31 access clock
 *   next            only with the flag `hasRoot`: root reference of a collection's structure, the
 *                   block that holds a string, or the low half of an integer
 *   next two        only with the flag `hasExpiry`: expiry in Unix milliseconds, low and high half
 *   last            only for a key of 255 bytes or more: its length
 *
 * The key is followed by `tail` bytes of the value: a small string, or the high half of an integer
 * that needs more than 32 bits. A collection stores nothing after the key. Its `tail` field instead
 * holds the collection's bucket in the size histogram (keyspace/key-sizes.ts).
 *
 * (1) Type and encoding numbers are stored in records, which snapshots also read. The numbers are
 *     therefore assigned explicitly and never changed.
 * (2) Operations on a collection change its root and encoding but never move the record.
 * (3) Code that branches on a type or encoding lists every case and ends in `unreachable`, so that
 *     the compiler reports each switch that a new case affects.
 */
import { bigintOf, isSafeInt64, joinInt64 } from '../../common/base/number.ts';
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import { readInt32 } from '../structures/listpack-entry.ts';
import { keyAt, keyLength, tailOf } from '../structures/record.ts';

export const types = {
  string: 0,
  list: 1,
  set: 2,
  zset: 3,
  hash: 4,
  stream: 6,
} as const;
export type CoreType = (typeof types)[keyof typeof types];

/**
 * A registered type is any type other than the core types above. A record identifies such a type by
 * a tag: the whole byte that holds the type and the encoding, with `encodings.registered` as the
 * encoding. `Store` is the class that manages the type's values (type-registry.ts).
 */
export type TypeTag<Store = unknown> = number & { readonly store: Store };
export type ValueType = CoreType | TypeTag;

export const firstTypeTag = 0xf0;

export function isTypeTag(type: ValueType): type is TypeTag {
  return type >= firstTypeTag;
}

export const encodings = {
  /**
   * An integer whose low half is stored in the root word. The high half follows the key, unless it
   * is only the sign extension of the low half.
   */
  int: 0,
  /** A short string stored after the key, as written by SET. */
  embstr: 1,
  /** A string stored after the key that is too long for `embstr` or was modified in place. */
  raw: 2,
  /** A string stored in a separate block (records.ts). */
  block: 3,
  listpack: 4,
  quicklist: 5,
  intset: 6,
  table: 7,
  /**
   * A large sorted set: a hash table of members and an ordered tree. It is not a skip list, but
   * `skiplist` is the name that Redis reports.
   */
  skiplist: 8,
  /** Nodes of entries, indexed by ID (stream/stream-cursor.ts). */
  stream: 9,
  /** A large hash or any set with TTLs: a table and a tree of expiry times (timed-fields.ts). */
  timedTable: 10,
  /** A small hash with field TTLs: a listpack (timed-listpack.ts). */
  timedListpack: 11,
  /** A small hash that shares its field names with others: a listpack of values (form.ts). */
  form: 13,
  /**
   * Any value of a registered type. If such a type has several encodings, the type stores the
   * current encoding in the value's root block.
   */
  registered: 15,
} as const;
export type Encoding = (typeof encodings)[keyof typeof encodings];

/** The reply of TYPE for each type. Registered types add their names. */
export const typeNames: Record<number, string> = {
  [types.string]: 'string',
  [types.list]: 'list',
  [types.set]: 'set',
  [types.zset]: 'zset',
  [types.hash]: 'hash',
  [types.stream]: 'stream',
} satisfies Record<CoreType, string>;

/** The reply of OBJECT ENCODING for each encoding number. */
export const encodingNames: Readonly<Record<Encoding, string>> = {
  [encodings.int]: 'int',
  [encodings.embstr]: 'embstr',
  [encodings.raw]: 'raw',
  [encodings.block]: 'raw',
  [encodings.listpack]: 'listpack',
  [encodings.quicklist]: 'quicklist',
  [encodings.intset]: 'intset',
  [encodings.table]: 'hashtable',
  [encodings.skiplist]: 'skiplist',
  [encodings.stream]: 'stream',
  [encodings.timedTable]: 'hashtable',
  [encodings.timedListpack]: 'listpackex',
  [encodings.form]: 'listpack',
  [encodings.registered]: 'raw',
};

/** Flag in word 0: the record has expiry words. */
export const hasExpiry = 1 << 3;

/**
 * Flag in word 0: the value is being freed incrementally. The bits of the access clock then hold
 * the position at which freeing resumes.
 */
const isBeingFreed = 1 << 4;

/** Flag in word 0: the record has a root word. */
export const hasRoot = 1 << 5;
const hasRootBit = 5;

/** Flag in word 0: the key is exempt from eviction (BLESS). */
export const noEvict = 1 << 6;

/**
 * Header word counts: the words that every key record has, the additional words for a root, and the
 * additional words for an expiry.
 */
export const plainWords = 1;
export const rootWords = 1;
export const expiryWords = 2;

export const kindWord = 1;
export const rootWord = 2;

/** Returns the word index of the expiry's low half, given word 0. The high half follows. */
function expiryWord(head: number): number {
  return 2 + ((head >>> hasRootBit) & 1);
}

export function typeOf(view: View, ref: number): ValueType {
  const kind = view.i32(ref, kindWord) & 255;
  return (kind < firstTypeTag ? kind & 15 : kind) as ValueType;
}

export function encodingOf(view: View, ref: number): Encoding {
  return ((view.i32(ref, kindWord) >>> 4) & 15) as Encoding;
}

export function kindOf(type: ValueType, encoding: Encoding): number {
  return type | (encoding << 4);
}

export function setEncoding(arena: Arena, ref: number, encoding: Encoding): void {
  arena.setI32(ref, kindWord, (arena.i32(ref, kindWord) & ~0xf0) | (encoding << 4));
}

/** Returns the 24-bit access clock: a time in seconds for LRU, or a time and a counter for LFU. */
export function accessClock(view: View, ref: number): number {
  return view.i32(ref, kindWord) >>> 8;
}

export function setAccessClock(arena: Arena, ref: number, clock: number): void {
  arena.setI32(ref, kindWord, (arena.i32(ref, kindWord) & 255) | (clock << 8));
}

/** Returns the position at which incremental freeing resumes, initially 0. */
export function freeingCursor(view: View, ref: number): number {
  return (view.i32(ref, 0) & isBeingFreed) === 0 ? 0 : accessClock(view, ref);
}

/**
 * Stores the position at which incremental freeing resumes. `place` must fit in 24 bits. The record
 * must already be removed from its database.
 */
export function setFreeingCursor(arena: Arena, ref: number, place: number): void {
  arena.setI32(ref, 0, arena.i32(ref, 0) | isBeingFreed);
  setAccessClock(arena, ref, place);
}

/**
 * Returns the root word: a collection's root, a string's block, or the low half of an integer. The
 * record must have the flag `hasRoot`.
 */
export function rootOf(view: View, ref: number): number {
  return view.i32(ref, rootWord);
}

/** Returns the value's first block, or 0 if the value is stored in the record. */
export function valueBlock(view: View, ref: number): number {
  const isApart = typeOf(view, ref) !== types.string || encodingOf(view, ref) === encodings.block;
  return isApart ? rootOf(view, ref) : 0;
}

export function setRoot(arena: Arena, ref: number, root: number): void {
  arena.setI32(ref, rootWord, root);
}

export function isNoEvict(view: View, ref: number): boolean {
  return (view.i32(ref, 0) & noEvict) !== 0;
}

/** The record must not be in a database. Otherwise use `KeySizes.setNoEvict`, which counts it. */
export function setNoEvict(arena: Arena, ref: number, isOn: boolean): void {
  const head = arena.i32(ref, 0);
  arena.setI32(ref, 0, isOn ? head | noEvict : head & ~noEvict);
}

export function expires(view: View, ref: number): boolean {
  return (view.i32(ref, 0) & hasExpiry) !== 0;
}

/** Returns the expiry in Unix milliseconds, or -1 for a key that does not expire. */
export function expiryOf(view: View, ref: number): number {
  const head = view.i32(ref, 0);
  if ((head & hasExpiry) === 0) return -1;
  const word = expiryWord(head);
  return view.i32(ref, word + 1) * 0x1_0000_0000 + (view.i32(ref, word) >>> 0);
}

/**
 * These two functions return the halves of the expiry, each as an int32. The record must have an
 * expiry.
 */
export function expiryLowHalf(view: View, ref: number): number {
  return view.i32(ref, expiryWord(view.i32(ref, 0)));
}

export function expiryHighHalf(view: View, ref: number): number {
  return view.i32(ref, expiryWord(view.i32(ref, 0)) + 1);
}

/** Returns the exact expiry, which must exist. `expiryOf` rounds values beyond 2^53. */
export function exactExpiryOf(view: View, ref: number): number | bigint {
  const lo = expiryLowHalf(view, ref);
  const hi = expiryHighHalf(view, ref);
  return isSafeInt64(lo, hi) ? joinInt64(lo, hi) : bigintOf(lo, hi);
}

/**
 * Writes the expiry. The record must have the flag `hasExpiry`, and `atMs` must be a safe integer.
 */
export function setExpiryWords(arena: Arena, ref: number, atMs: number): void {
  setExpiryHalves(arena, ref, atMs | 0, Math.floor(atMs / 0x1_0000_0000));
}

/** Like `setExpiryWords`, but accepts any int64, as two 32-bit halves. */
export function setExpiryHalves(arena: Arena, ref: number, lo: number, hi: number): void {
  const word = expiryWord(arena.i32(ref, 0));
  arena.setI32(ref, word, lo);
  arena.setI32(ref, word + 1, hi);
}

/** Copies the expiry between two records that both have the flag `hasExpiry`. */
export function copyExpiry(arena: Arena, fromRef: number, toRef: number): void {
  setExpiryHalves(arena, toRef, expiryLowHalf(arena, fromRef), expiryHighHalf(arena, fromRef));
}

/** Returns the offset of the first byte after the key. */
export function valueAt(view: View, ref: number): number {
  return keyAt(view, ref) + keyLength(view, ref);
}

/** These two functions return the 32-bit halves of an integer-encoded string. */
export function integerLow(view: View, ref: number): number {
  return rootOf(view, ref);
}

export function integerHigh(view: View, ref: number): number {
  if (tailOf(view, ref) === 0) return rootOf(view, ref) >> 31;
  return readInt32(view.bytes(ref), view.base(ref) + valueAt(view, ref));
}

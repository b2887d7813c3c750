/**
 * Creates, rewrites and frees key records. A key record is the memory block that stores a key,
 * together with its value or a reference to the value (value.ts). Small strings are stored in the
 * record itself, so the methods that write strings are here too. Such a method may move the record,
 * and the caller must then use the returned reference. A long string is stored in a separate
 * *string block*:
 *
 *   block (encoding `block`): word 0 length, then the bytes, then spare capacity
 *
 * (1) A record owns its string block. It also owns a collection's root (top-level block), but the
 *     class for the collection's type frees the root (values.ts).
 * (2) A string of up to `embeddedBytesMax` bytes is stored after the key. The exception is a string
 *     that already has a block and is shortened in place: it stays in that block.
 */
import {
  bigintOf,
  hiOf,
  hiOfBigint,
  integerBytesMax,
  integerLength,
  joinInt64,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
  writeInt64,
} from '../../common/base/number.ts';
import type { Arena } from '../memory/arena.ts';
import type { Element } from '../structures/element.ts';
import {
  keyAt,
  keyLength,
  longKeyWords,
  setTail,
  tailOf,
  tailShift,
  writeRecordKey,
} from '../structures/record.ts';
import { typeTagsMax } from './type-registry.ts';
import {
  copyExpiry,
  type Encoding,
  encodingOf,
  encodings,
  expires,
  expiryWords,
  firstTypeTag,
  hasExpiry,
  hasRoot,
  integerHigh,
  integerLow,
  kindOf,
  kindWord,
  noEvict,
  plainWords,
  rootOf,
  rootWord,
  rootWords,
  setEncoding,
  setExpiryWords,
  typeOf,
  types,
  type ValueType,
  valueAt,
} from './value.ts';

/** OBJECT ENCODING reports embstr up to this size (OBJ_ENCODING_EMBSTR_SIZE_LIMIT). */
const embstrBytesMax = 44;
/** A string longer than this gets a block of its own. */
export const embeddedBytesMax = 1024;
/** Maximum string length. A string's size, including its spare capacity, must fit in 31 bits. */
export const stringBytesMax = 2 ** 31 - 2 ** 21;
export const blockHeadBytes = 4;
/**
 * A growing string doubles its capacity, but gains at most this many spare bytes
 * (SDS_MAX_PREALLOC).
 */
const growthBytesMax = 1 << 20;

const noBytes = new Uint8Array(0);

export class Records {
  /**
   * The number of values of each registered (non-core) type. Creating a collection's record adds 1.
   * `Values` updates the counts when it copies or frees a value.
   */
  readonly tagCounts = new Int32Array(typeTagsMax);
  readonly #arena: Arena;
  /** The low and high 32 bits of the integer that `#classify` last parsed. */
  #lo = 0;
  #hi = 0;
  readonly #digits = new Uint8Array(integerBytesMax);

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  // Creation.

  /**
   * Creates a record for a collection. If `extraWords` is `expiryWords`, the record has room for an
   * expiry time, and the caller must write that time.
   */
  createCollection(
    bytes: Uint8Array,
    start: number,
    end: number,
    type: ValueType,
    encoding: Encoding,
    root: number,
    extraWords = 0,
  ): number {
    const words = plainWords + rootWords + extraWords + longKeyWords(end - start);
    const ref = this.#arena.allocUnfilled(4 + 4 * words + end - start);
    const flags = extraWords === 0 ? hasRoot : hasRoot | hasExpiry;
    writeRecordKey(this.#arena, ref, words, flags, bytes, start, end);
    this.#arena.setI32(ref, kindWord, kindOf(type, encoding));
    this.#arena.setI32(ref, rootWord, root);
    if (type >= firstTypeTag) this.tagCounts[type - firstTypeTag]++;
    return ref;
  }

  /** Creates a record for the string value[from, to). See `createCollection` for `extraWords`. */
  createString(
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    extraWords = 0,
  ): number {
    const arena = this.#arena;
    const encoding = this.#classify(value, from, to);
    const isText = isEmbedded(encoding);
    const own = isText ? plainWords : plainWords + rootWords;
    const words = own + extraWords + longKeyWords(end - start);
    const at = 4 + 4 * words + end - start;
    const tail = this.#tailFor(encoding, to - from);
    const ref = arena.allocUnfilled(at + tail);
    let flags = tail << tailShift;
    if (!isText) flags |= hasRoot;
    if (extraWords !== 0) flags |= hasExpiry;
    writeRecordKey(arena, ref, words, flags, bytes, start, end);
    arena.setI32(ref, kindWord, kindOf(types.string, encoding));
    if (isText) arena.copyIn(ref, at, value, from, to);
    else this.#writeRoot(ref, encoding, value, from, to);
    return ref;
  }

  /** Creates a record without expiry for an integer-encoded string. */
  createInteger(bytes: Uint8Array, start: number, end: number, lo: number, hi: number): number {
    const arena = this.#arena;
    const words = plainWords + rootWords + longKeyWords(end - start);
    const tail = highBytes(lo, hi);
    const ref = arena.allocUnfilled(4 + 4 * words + end - start + tail);
    writeRecordKey(arena, ref, words, hasRoot | (tail << tailShift), bytes, start, end);
    arena.setI32(ref, kindWord, kindOf(types.string, encodings.int));
    this.#writeInteger(ref, lo, hi);
    return ref;
  }

  /**
   * Creates a record for a string of `length` bytes, all zero, that can be edited in place. The
   * record has no expiry.
   */
  createZeros(bytes: Uint8Array, start: number, end: number, length: number): number {
    const ref = this.createUnfilled(bytes, start, end, length);
    this.#arena.fill(this.stringBlock(ref), this.stringAt(ref), length, 0);
    return ref;
  }

  /** Like `createZeros`, for a caller that writes every byte of the string. */
  createUnfilled(bytes: Uint8Array, start: number, end: number, length: number): number {
    const arena = this.#arena;
    const isText = length <= embeddedBytesMax;
    const words = plainWords + (isText ? 0 : rootWords) + longKeyWords(end - start);
    const at = 4 + 4 * words + end - start;
    const ref = arena.allocUnfilled(at + (isText ? length : 0));
    const flags = isText ? length << tailShift : hasRoot;
    writeRecordKey(arena, ref, words, flags, bytes, start, end);
    const encoding = isText ? encodings.raw : encodings.block;
    arena.setI32(ref, kindWord, kindOf(types.string, encoding));
    if (isText) return ref;
    const block = arena.allocUnfilled(blockHeadBytes + length);
    arena.setI32(block, 0, length);
    arena.setI32(ref, rootWord, block);
    return ref;
  }

  // Strings.

  /**
   * Replaces the value of a string record with value[from, to), keeping its expiry and its LRU/LFU
   * access clock. Returns the record, which may have moved. The new value must not be in the arena
   * (the memory that holds all data).
   */
  setString(ref: number, value: Uint8Array, from: number, to: number): number {
    return this.#setAs(this.#classify(value, from, to), ref, value, from, to);
  }

  /** Like `setString`, but never uses the integer encoding. */
  setText(ref: number, value: Uint8Array, from: number, to: number): number {
    return this.#setAs(textEncoding(to - from), ref, value, from, to);
  }

  #setAs(encoding: Encoding, ref: number, value: Uint8Array, from: number, to: number): number {
    const arena = this.#arena;
    const had = encodingOf(arena, ref);
    if (isEmbedded(encoding)) {
      if (had === encoding && tailOf(arena, ref) === to - from) {
        // Common case: the length is unchanged, so overwrite in place.
        arena.copyIn(ref, valueAt(arena, ref), value, from, to);
        return ref;
      }
      const moved = this.#shaped(ref, false, to - from);
      setEncoding(arena, moved, encoding);
      arena.copyIn(moved, valueAt(arena, moved), value, from, to);
      return moved;
    }
    const moved = this.#shaped(ref, true, this.#tailFor(encoding, to - from));
    setEncoding(arena, moved, encoding);
    this.#writeRoot(moved, encoding, value, from, to);
    return moved;
  }

  /** Replaces the value of a string record with an integer. Returns the record. */
  setInteger(ref: number, lo: number, hi: number): number {
    const arena = this.#arena;
    const tail = highBytes(lo, hi);
    if (encodingOf(arena, ref) === encodings.int && tailOf(arena, ref) === tail) {
      this.#writeInteger(ref, lo, hi);
      return ref;
    }
    const moved = this.#shaped(ref, true, tail);
    setEncoding(arena, moved, encodings.int);
    this.#writeInteger(moved, lo, hi);
    return moved;
  }

  /**
   * Returns an integer-encoded value, rounded if it is beyond 2^53. `integerLo` and `integerHi`
   * return the exact 32-bit halves.
   */
  integer(ref: number): number {
    const lo = integerLow(this.#arena, ref);
    return tailOf(this.#arena, ref) === 0 ? lo : joinInt64(lo, integerHigh(this.#arena, ref));
  }

  integerLo(ref: number): number {
    return integerLow(this.#arena, ref);
  }

  integerHi(ref: number): number {
    return integerHigh(this.#arena, ref);
  }

  /** Converts an integer-encoded string to its digits. Returns the record. */
  convertIntegerToRaw(ref: number): number {
    if (encodingOf(this.#arena, ref) !== encodings.int) return ref;
    const digits = this.#digits;
    return this.setText(
      ref,
      digits,
      0,
      writeInt64(this.integerLo(ref), this.integerHi(ref), digits, 0),
    );
  }

  /** Decimal digits of an integer-encoded string. */
  integerText(ref: number): string {
    return bigintOf(this.integerLo(ref), this.integerHi(ref)).toString();
  }

  /**
   * Points `element` at a string in any encoding. A `ref` of 0 reads as the empty string. The
   * element is valid until the arena changes.
   */
  readString(ref: number, element: Element): void {
    if (ref === 0) {
      element.setString(noBytes, 0, 0);
    } else if (encodingOf(this.#arena, ref) === encodings.int) {
      element.setInt64(this.integerLo(ref), this.integerHi(ref));
    } else {
      const block = this.stringBlock(ref);
      const start = this.#arena.base(block) + this.stringAt(ref);
      element.setString(this.#arena.bytes(block), start, start + this.stringLength(ref));
    }
  }

  /** Returns the length of a string in any encoding. */
  readableLength(ref: number): number {
    if (encodingOf(this.#arena, ref) !== encodings.int) return this.stringLength(ref);
    const value = this.integer(ref);
    return Number.isSafeInteger(value) ? integerLength(value) : this.integerText(ref).length;
  }

  /** Returns the length of a string that is not integer-encoded. */
  stringLength(ref: number): number {
    const arena = this.#arena;
    const isApart = encodingOf(arena, ref) === encodings.block;
    return isApart ? arena.i32(rootOf(arena, ref), 0) : tailOf(arena, ref);
  }

  /**
   * Returns the block that holds the string's bytes, which start at `stringAt(ref)`. The string
   * must not be integer-encoded.
   */
  stringBlock(ref: number): number {
    return encodingOf(this.#arena, ref) === encodings.block ? rootOf(this.#arena, ref) : ref;
  }

  stringAt(ref: number): number {
    return encodingOf(this.#arena, ref) === encodings.block
      ? blockHeadBytes
      : valueAt(this.#arena, ref);
  }

  /**
   * Extends the string to `length` bytes with zeros and prepares it for in-place changes through
   * `stringBlock` and `stringAt`. An integer must be converted to digits first. Returns the record.
   */
  growString(ref: number, length: number): number {
    const arena = this.#arena;
    const had = this.stringLength(ref);
    if (encodingOf(arena, ref) === encodings.block) {
      this.#stretchBlock(ref, had, length);
      return ref;
    }
    if (length > embeddedBytesMax) {
      const at = valueAt(arena, ref);
      const block = arena.alloc(blockHeadBytes + roomFor(length));
      arena.copyBlock(ref, at, block, blockHeadBytes, had);
      arena.fill(block, blockHeadBytes + had, length - had, 0);
      arena.setI32(block, 0, length);
      const moved = this.#shaped(ref, true, 0);
      setEncoding(arena, moved, encodings.block);
      arena.setI32(moved, rootWord, block);
      return moved;
    }
    const at = valueAt(arena, ref);
    const moved = arena.resize(ref, at + Math.min(had, length), at + length);
    arena.fill(moved, at + had, length - had, 0);
    setEncoding(arena, moved, encodings.raw);
    setTail(arena, moved, length);
    return moved;
  }

  /** Truncates a string that was prepared for in-place changes. */
  shortenString(ref: number, length: number): void {
    const arena = this.#arena;
    const removed = this.stringLength(ref) - length;
    arena.clear(this.stringBlock(ref), this.stringAt(ref) + length, removed);
    if (encodingOf(arena, ref) === encodings.block) arena.setI32(rootOf(arena, ref), 0, length);
    else setTail(arena, ref, length);
  }

  // Expiry, renaming, copying and freeing.

  /** Sets or updates the expiry. Returns the record, which may have moved. */
  setExpiry(ref: number, atMs: number): number {
    if ((this.#arena.i32(ref, 0) & hasExpiry) !== 0) {
      setExpiryWords(this.#arena, ref, atMs);
      return ref;
    }
    const moved = this.#reheaded(ref, hasExpiry);
    setExpiryWords(this.#arena, moved, atMs);
    return moved;
  }

  /** Removes any expiry. Returns the record, which may have moved. */
  clearExpiry(ref: number): number {
    if ((this.#arena.i32(ref, 0) & hasExpiry) === 0) return ref;
    return this.#reheaded(ref, 0);
  }

  /**
   * Moves the value, expiry and access clock to a record with a new key, and frees the old record.
   */
  rename(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const isExpiring = expires(arena, ref);
    const moved = this.#copyAs(ref, isExpiring ? hasExpiry : 0, bytes, start, end);
    if (isExpiring) copyExpiry(arena, ref, moved);
    arena.free(ref);
    return moved;
  }

  /**
   * Copies the record under a new key, without expiry. For a collection, only the record is copied:
   * the caller must immediately replace its root with a copy.
   */
  copy(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const copied = this.#copyAs(ref, 0, bytes, start, end);
    if (encodingOf(arena, ref) !== encodings.block) return copied;
    const length = this.stringLength(ref);
    const block = arena.allocUnfilled(blockHeadBytes + length);
    arena.copyBlock(rootOf(arena, ref), 0, block, 0, blockHeadBytes + length);
    arena.setI32(copied, rootWord, block);
    return copied;
  }

  /** Frees the record and its string block. The caller must free a collection's structure first. */
  free(ref: number): void {
    if (encodingOf(this.#arena, ref) === encodings.block) this.#freeBlock(ref);
    this.#arena.free(ref);
  }

  /** Returns the arena bytes used by the record and its string block. */
  bytesUsed(ref: number): number {
    const own = this.#arena.sizeOf(ref);
    if (encodingOf(this.#arena, ref) !== encodings.block) return own;
    return own + this.#arena.sizeOf(rootOf(this.#arena, ref));
  }

  // Internals.

  #classify(value: Uint8Array, from: number, to: number): Encoding {
    const length = to - from;
    if (length <= integerBytesMax && this.#isInteger(value, from, to)) return encodings.int;
    return textEncoding(length);
  }

  #isInteger(value: Uint8Array, from: number, to: number): boolean {
    const safe = parseSafeInteger(value, from, to);
    if (!Number.isNaN(safe)) {
      this.#lo = loOf(safe);
      this.#hi = hiOf(safe);
      return true;
    }
    if (to - from < 16) return false;
    const exact = parseInt64(value, from, to);
    if (exact === undefined) return false;
    this.#lo = loOfBigint(exact);
    this.#hi = hiOfBigint(exact);
    return true;
  }

  /** Returns the number of bytes stored after the key. Call `#classify` first. */
  #tailFor(encoding: Encoding, length: number): number {
    if (encoding === encodings.int) return highBytes(this.#lo, this.#hi);
    return encoding === encodings.block ? 0 : length;
  }

  /** Writes a value that is not embedded: the integer that `#classify` found, or a block. */
  #writeRoot(ref: number, encoding: Encoding, value: Uint8Array, from: number, to: number): void {
    if (encoding === encodings.int) {
      this.#writeInteger(ref, this.#lo, this.#hi);
      return;
    }
    const arena = this.#arena;
    const block = arena.allocFrom(blockHeadBytes, value, from, to);
    arena.setI32(block, 0, to - from);
    arena.setI32(ref, rootWord, block);
  }

  #writeInteger(ref: number, lo: number, hi: number): void {
    this.#arena.setI32(ref, rootWord, lo);
    if (highBytes(lo, hi) > 0) this.#arena.setU32(ref, valueAt(this.#arena, ref), hi);
  }

  /**
   * Reshapes the record for a new string, with or without a root word and with `tail` bytes after
   * the key. Frees the old value and keeps the key, expiry and access clock.
   */
  #shaped(ref: number, isRooted: boolean, tail: number): number {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.block) this.#freeBlock(ref);
    const head = arena.i32(ref, 0);
    const at = valueAt(arena, ref);
    if (((head & hasRoot) !== 0) === isRooted) {
      const moved = arena.resizeUnfilled(ref, at, at + tail);
      setTail(arena, moved, tail);
      return moved;
    }
    const length = keyLength(arena, ref);
    const words = (head & 7) + (isRooted ? rootWords : -rootWords);
    const moved = arena.allocUnfilled(4 + 4 * words + length + tail);
    const flags = (isRooted ? hasRoot : 0) | (head & (hasExpiry | noEvict)) | (tail << tailShift);
    const start = arena.base(ref) + keyAt(arena, ref);
    writeRecordKey(arena, moved, words, flags, arena.bytes(ref), start, start + length);
    arena.setI32(moved, kindWord, arena.i32(ref, kindWord));
    if ((head & hasExpiry) !== 0) copyExpiry(arena, ref, moved);
    arena.free(ref);
    return moved;
  }

  #freeBlock(ref: number): void {
    this.#arena.free(rootOf(this.#arena, ref));
  }

  #stretchBlock(ref: number, had: number, length: number): void {
    const arena = this.#arena;
    let block = rootOf(arena, ref);
    if (blockHeadBytes + length > arena.sizeOf(block)) {
      block = arena.resize(block, blockHeadBytes + had, blockHeadBytes + roomFor(length));
      arena.setI32(ref, rootWord, block);
    }
    arena.fill(block, blockHeadBytes + had, length - had, 0);
    arena.setI32(block, 0, length);
  }

  /** Rebuilds the record with or without expiry words. Everything else is kept. */
  #reheaded(ref: number, expiryFlag: number): number {
    const arena = this.#arena;
    const start = arena.base(ref) + keyAt(arena, ref);
    const end = start + keyLength(arena, ref);
    const moved = this.#copyAs(ref, expiryFlag, arena.bytes(ref), start, end);
    arena.free(ref);
    return moved;
  }

  /** Copies the record under the given key, with expiry words if `expiryFlag` is set. */
  #copyAs(ref: number, expiryFlag: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const from = valueAt(arena, ref);
    const tail = tailOf(arena, ref);
    const rootFlag = arena.i32(ref, 0) & hasRoot;
    const own = plainWords + (rootFlag === 0 ? 0 : rootWords);
    const words = own + (expiryFlag === 0 ? 0 : expiryWords) + longKeyWords(end - start);
    const to = 4 + 4 * words + end - start;
    const tailBytes = typeOf(arena, ref) === types.string ? tail : 0;
    const moved = arena.allocUnfilled(to + tailBytes);
    const flags = rootFlag | expiryFlag | (arena.i32(ref, 0) & noEvict) | (tail << tailShift);
    writeRecordKey(arena, moved, words, flags, bytes, start, end);
    arena.setI32(moved, kindWord, arena.i32(ref, kindWord));
    if (rootFlag !== 0) arena.setI32(moved, rootWord, rootOf(arena, ref));
    arena.copyBlock(ref, from, moved, to, tailBytes);
    return moved;
  }
}

/** Returns true if this encoding stores the string's bytes in the record, after the key. */
function isEmbedded(encoding: Encoding): boolean {
  return encoding === encodings.embstr || encoding === encodings.raw;
}

/**
 * Returns the bytes needed for an integer's high half. The result is 0 if the high half is only the
 * sign extension of the low half.
 */
function highBytes(lo: number, hi: number): number {
  return hi === lo >> 31 ? 0 : 4;
}

function textEncoding(length: number): Encoding {
  if (length <= embstrBytesMax) return encodings.embstr;
  return length <= embeddedBytesMax ? encodings.raw : encodings.block;
}

/** Returns the capacity to allocate for a string that grows in place. */
function roomFor(length: number): number {
  return length < growthBytesMax ? length * 2 : length + growthBytesMax;
}

/**
 * Field records of a large hash. A field record is the memory block that stores one field. The hash
 * is a hash table with one such record per field. A record has these 32-bit header words, followed
 * by the field name:
 *
 *   WORD       CONTENT
 *   0          field length, flags, number of header words (structures/record.ts)
 *   1          length of the embedded value, or the block that holds the value
 *   2, 3       only if the field has or once had a TTL: expiry time, low and high half
 *   last       only for a field name of 255 bytes or more: its length
 *
 * A block that holds a value has the length in word 0, followed by the value.
 *
 * (1) A value of up to `embeddedBytesMax` bytes is stored after the field name. A longer value has
 *     its own block, which the record owns.
 * (2) When a record moves, the caller must put the new reference into the table before anything
 *     else runs.
 * (3) Words 2 and 3 are valid only with the flag `hasTime`. They are kept when the TTL is removed,
 *     so that the record does not move.
 * (4) A member of a large set is a field record without a value. It lacks word 1 until it gets a
 *     TTL. Only `fieldTime`, `setTime`, `clearTime` and `free` accept such a record.
 */
import type { Arena } from '../memory/arena.ts';
import type { Relocator } from '../memory/relocator.ts';
import type { View } from '../memory/view.ts';
import type { Element } from '../structures/element.ts';
import { keyAt, keyLength, longKeyWords, writeRecordKey } from '../structures/record.ts';

/** A value longer than this gets a block of its own. */
export const embeddedBytesMax = 1024;

// Flags in word 0.
const hasBlock = 1 << 3;
const hasTime = 1 << 4;
const plainWords = 1;
const timeWords = 2;
const valueWord = 1;
const timeLowWord = 2;
const timeHighWord = 3;
const blockHeadBytes = 4;

/** Points `element` at the value of the field record `ref`. */
export function readFieldValue(view: View, ref: number, element: Element): void {
  const word = view.i32(ref, valueWord);
  if (isInBlock(view, ref)) {
    const start = view.base(word) + blockHeadBytes;
    element.setString(view.bytes(word), start, start + view.i32(word, 0));
  } else {
    const start = view.base(ref) + valueAt(view, ref);
    element.setString(view.bytes(ref), start, start + word);
  }
}

/** Returns the field's expiry time in Unix milliseconds, or -1 if it has no TTL. */
export function fieldTime(view: View, ref: number): number {
  const words = view.words(ref);
  const base = view.base(ref) >>> 2;
  if ((words[base] & hasTime) === 0) return -1;
  return words[base + timeHighWord] * 0x1_0000_0000 + (words[base + timeLowWord] >>> 0);
}

/** Defragments the block that holds a long value; returns the record. */
export function relocateFieldValue(mover: Relocator, ref: number): number {
  if (isInBlock(mover.arena, ref)) mover.moveAt(ref, valueWord);
  return ref;
}

function isInBlock(view: View, ref: number): boolean {
  return (view.i32(ref, 0) & hasBlock) !== 0;
}

/** Returns the offset of the first byte after the field name. */
function valueAt(view: View, ref: number): number {
  return keyAt(view, ref) + keyLength(view, ref);
}

export class Fields {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /**
   * Creates a record for the field bytes[start, end) with value[from, to). With `expires`,
   * `setTime` will not have to move it.
   */
  create(
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    expires = false,
  ): number {
    const arena = this.#arena;
    const words = plainWords + (expires ? timeWords : 0) + longKeyWords(end - start);
    const at = 4 + 4 * words + end - start;
    const isEmbedded = to - from <= embeddedBytesMax;
    const ref = arena.allocUnfilled(isEmbedded ? at + to - from : at);
    writeRecordKey(arena, ref, words, isEmbedded ? 0 : hasBlock, bytes, start, end);
    if (isEmbedded) this.#embed(ref, at, value, from, to);
    else arena.setI32(ref, valueWord, this.#newBlock(value, from, to));
    return ref;
  }

  /** Replaces the field's value. Returns the record, which may have moved. */
  setValue(ref: number, value: Uint8Array, from: number, to: number): number {
    const arena = this.#arena;
    const at = valueAt(arena, ref);
    // Counters and timestamps usually keep their length. If the length is unchanged, overwrite the
    // value in place without looking up the block size.
    if (!isInBlock(arena, ref) && arena.i32(ref, valueWord) === to - from) {
      arena.copyIn(ref, at, value, from, to);
      return ref;
    }
    if (isInBlock(arena, ref)) arena.free(arena.i32(ref, valueWord));
    if (to - from <= embeddedBytesMax) {
      const moved = arena.resizeUnfilled(ref, at, at + to - from);
      arena.setI32(moved, 0, arena.i32(moved, 0) & ~hasBlock);
      this.#embed(moved, at, value, from, to);
      return moved;
    }
    const moved = arena.resizeUnfilled(ref, at, at);
    arena.setI32(moved, 0, arena.i32(moved, 0) | hasBlock);
    arena.setI32(moved, valueWord, this.#newBlock(value, from, to));
    return moved;
  }

  /** Sets the field's expiry time. Returns the record, which may have moved. */
  setTime(ref: number, atMs: number): number {
    const arena = this.#arena;
    const hasRoom = (arena.i32(ref, 0) & 7) >= plainWords + timeWords;
    const timed = hasRoom ? ref : this.#withRoomForTime(ref);
    const words = arena.words(timed);
    const base = arena.base(timed) >>> 2;
    arena.willWrite(timed, 0, 4 + 4 * timeHighWord);
    words[base] |= hasTime;
    words[base + timeLowWord] = atMs;
    words[base + timeHighWord] = Math.floor(atMs / 0x1_0000_0000);
    return timed;
  }

  clearTime(ref: number): void {
    this.#arena.setI32(ref, 0, this.#arena.i32(ref, 0) & ~hasTime);
  }

  #withRoomForTime(ref: number): number {
    const arena = this.#arena;
    const source = arena.words(ref);
    const base = arena.base(ref) >>> 2;
    const head = source[base];
    const length = keyLength(arena, ref);
    // The word with a long name's length moves together with the name and the value.
    const ownWords = (head & 7) - longKeyWords(length);
    const word = ownWords === 0 ? 0 : source[base + valueWord];
    const restBytes = 4 * longKeyWords(length) + length + ((head & hasBlock) === 0 ? word : 0);
    const restWord = 1 + plainWords + timeWords;
    const moved = arena.alloc(4 * restWord + restBytes);
    arena.setI32(moved, 0, head - ownWords + plainWords + timeWords);
    arena.setI32(moved, valueWord, word);
    arena.copyBlock(ref, 4 + 4 * ownWords, moved, 4 * restWord, restBytes);
    arena.free(ref);
    return moved;
  }

  free(ref: number): void {
    const arena = this.#arena;
    if (isInBlock(arena, ref)) arena.free(arena.i32(ref, valueWord));
    arena.free(ref);
  }

  copy(ref: number): number {
    const arena = this.#arena;
    const at = valueAt(arena, ref);
    const word = arena.i32(ref, valueWord);
    const length = isInBlock(arena, ref) ? at : at + word;
    const copied = arena.allocUnfilled(length);
    arena.copyBlock(ref, 0, copied, 0, length);
    if (!isInBlock(arena, ref)) return copied;
    const blockBytes = blockHeadBytes + arena.i32(word, 0);
    const block = arena.allocUnfilled(blockBytes);
    arena.copyBlock(word, 0, block, 0, blockBytes);
    arena.setI32(copied, valueWord, block);
    return copied;
  }

  /** Returns the arena bytes used by the record and its value block. */
  bytesUsed(ref: number): number {
    const arena = this.#arena;
    const own = arena.sizeOf(ref);
    return isInBlock(arena, ref) ? own + arena.sizeOf(arena.i32(ref, valueWord)) : own;
  }

  #embed(ref: number, at: number, value: Uint8Array, from: number, to: number): void {
    this.#arena.setI32(ref, valueWord, to - from);
    this.#arena.copyIn(ref, at, value, from, to);
  }

  #newBlock(value: Uint8Array, from: number, to: number): number {
    const block = this.#arena.allocUnfilled(blockHeadBytes + to - from);
    this.#arena.setI32(block, 0, to - from);
    this.#arena.copyIn(block, blockHeadBytes, value, from, to);
    return block;
  }
}

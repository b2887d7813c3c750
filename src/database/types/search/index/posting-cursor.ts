/**
 * Reads a posting list (posting-lists.ts). Each entry has a document ID and a payload. In the list
 * of a tag, the payload is empty. In the list of a word, the payload is:
 *
 *   varint frequency, field mask, varint differences between positions
 *
 * The field mask is a varint of up to 128 bits, with one bit for each TEXT field.
 */
import type { BytePool } from './byte-pool.ts';
import {
  addressWord,
  blockWords,
  countWord,
  directoryWord,
  lengthWord,
  listAt,
  type PostingLists,
  sealedWord,
} from './posting-lists.ts';
import { endId, type Meter, type PostingCursor } from './reader.ts';
import { afterVarint, readVarint } from './varints.ts';

const noPositions = new Int32Array(0);
const unmetered: Meter = { spend() {}, positions: (length) => new Int32Array(length) };
/** The cost of a block: about its number of entries. */
const blockUnits = 32;

interface CursorOptions {
  readonly mask?: Uint8Array | undefined;
  readonly meter?: Meter | undefined;
}

export class ListCursor implements PostingCursor {
  id = 0;
  readonly estimate: number;
  positions: Int32Array = noPositions;
  readonly #pool: BytePool;
  /** A bit mask of the fields to search, with 7 bits per byte. Undefined for all fields. */
  readonly #mask: Uint8Array | undefined;
  readonly #meter: Meter;
  readonly #directory: Int32Array;
  readonly #directoryAt: number;
  readonly #sealed: number;
  readonly #tail: number;
  readonly #tailLength: number;
  /**
   * The index of the current block. The full blocks come first, and `#sealed` is their count. They
   * are followed by the tail block, which takes new entries and has the index `#sealed`.
   */
  #block = -1;
  #bytes: Uint8Array;
  /** The current entry's payload is [#payloadAt, #at). */
  #payloadAt = 0;
  #at = 0;
  #end = 0;

  constructor(all: PostingLists, list: number, { mask, meter = unmetered }: CursorOptions) {
    const { pool } = all;
    const lists = all.pageOf(list);
    const at = listAt(list);
    this.#pool = pool;
    this.#mask = mask;
    this.#meter = meter;
    this.estimate = lists[at + countWord];
    this.#directory = pool.words(lists[at + directoryWord]);
    this.#directoryAt = pool.base(lists[at + directoryWord]) >>> 2;
    this.#sealed = lists[at + sealedWord];
    this.#tail = lists[at + addressWord];
    this.#tailLength = lists[at + lengthWord];
    this.#bytes = pool.bytes(this.#tail);
  }

  get frequency(): number {
    if (this.#payloadAt === this.#at) return 1;
    const first = this.#bytes[this.#payloadAt];
    return first < 128 ? first : readVarint(this.#bytes, this.#payloadAt);
  }

  next(): number {
    return this.#scan(this.id, 0);
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const directory = this.#directory;
    const base = this.#directoryAt;
    const sealed = this.#sealed;
    const block = this.#block;
    if (block >= sealed || (block >= 0 && directory[base + block * 3] >= target)) {
      return this.#scan(this.id, target);
    }
    let low = block + 1;
    let high = low;
    for (let step = 1; high < sealed && directory[base + high * 3] < target; step *= 2) {
      low = high + 1;
      high += step;
    }
    if (high > sealed) high = sealed;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (directory[base + middle * 3] < target) low = middle + 1;
      else high = middle;
    }
    this.#open(low);
    return this.#scan(0, target);
  }

  readPositions(): number {
    const bytes = this.#bytes;
    const end = this.#at;
    if (this.#payloadAt === end) return 0;
    let at = afterVarint(bytes, afterVarint(bytes, this.#payloadAt));
    this.#meter.spend(1 + ((end - at) >> 2));
    if (this.positions.length < end - at) {
      this.positions = this.#meter.positions(Math.max(end - at, 2 * this.positions.length, 8));
    }
    const { positions } = this;
    let count = 0;
    for (let position = 0; at < end;) {
      if (bytes[at] < 128) {
        position += bytes[at++];
      } else {
        position += readVarint(bytes, at);
        at = afterVarint(bytes, at);
      }
      positions[count++] = position;
    }
    return count;
  }

  /**
   * Decodes entries until it finds one whose ID is at or above `target`. IDs are stored as
   * differences, so `previous` must be the ID of the preceding entry, or 0 at the start of a block.
   */
  #scan(previous: number, target: number): number {
    let id = previous;
    for (;;) {
      const bytes = this.#bytes;
      const end = this.#end;
      let at = this.#at;
      while (at < end) {
        let byte = bytes[at++];
        id += byte & 127;
        for (let shift = 7; byte > 127; shift += 7) {
          byte = bytes[at++];
          id += (byte & 127) << shift;
        }
        let length = bytes[at++];
        if (length > 127) {
          length = readVarint(bytes, at - 1);
          at = afterVarint(bytes, at);
        }
        at += length;
        if (id < target || (this.#mask !== undefined && !this.#isInFields(at - length))) continue;
        this.#payloadAt = at - length;
        this.#at = at;
        this.id = id;
        return id;
      }
      if (this.#block >= this.#sealed) break;
      this.#open(this.#block + 1);
      id = 0;
    }
    this.#at = this.#end;
    this.id = endId;
    return endId;
  }

  #isInFields(payloadAt: number): boolean {
    const bytes = this.#bytes;
    const mask = this.#mask!;
    let at = afterVarint(bytes, payloadAt);
    for (let group = 0; group < mask.length; group++, at++) {
      if ((bytes[at] & mask[group]) !== 0) return true;
      if (bytes[at] < 128) break;
    }
    return false;
  }

  #open(block: number): void {
    this.#meter.spend(blockUnits);
    const isTail = block === this.#sealed;
    const at = this.#directoryAt + block * blockWords;
    const address = isTail ? this.#tail : this.#directory[at + addressWord];
    this.#block = block;
    this.#bytes = this.#pool.bytes(address);
    this.#at = this.#pool.base(address);
    this.#end = this.#at + (isTail ? this.#tailLength : this.#directory[at + lengthWord]);
  }
}

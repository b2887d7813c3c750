/**
 * Linear search for an element across listpacks, for commands that scan long lists. The needle (the
 * element to find) is parsed once, and entries are compared with it in their stored form. Skipping
 * an entry this way is three times as fast as advancing a cursor and then comparing.
 */
import { bytesEqual } from '../../common/base/bytes.ts';
import {
  hiOf,
  hiOfBigint,
  loOf,
  loOfBigint,
  parseInt64,
  parseSafeInteger,
} from '../../common/base/number.ts';
import type { View } from '../memory/view.ts';
import { headerBytes } from './listpack.ts';
import {
  backLength,
  backLengthBytes,
  encodedBytes,
  entryBytes,
  integer64,
  isString,
  readInt32,
  smallInteger,
  stringHeaderBytes,
  terminator,
} from './listpack-entry.ts';

export class ListpackSearch {
  /** The byte offset of the match in the listpack's block. */
  at = 0;
  /** The number of entries skipped before the match, or the number examined if none matched. */
  passed = 0;
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
  #isInteger = false;
  #lo = 0;
  #hi = 0;

  /** Sets the needle. Its bytes must not lie in the list being searched. */
  begin(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    const safe = parseSafeInteger(bytes, start, end);
    this.#isInteger = !Number.isNaN(safe);
    this.#lo = loOf(safe);
    this.#hi = hiOf(safe);
    const large = this.#isInteger || end - start < 16 ? undefined : parseInt64(bytes, start, end);
    if (large === undefined) return;
    this.#isInteger = true;
    this.#lo = loOfBigint(large);
    this.#hi = hiOfBigint(large);
  }

  /**
   * Searches up to `most` entries from `at` on. Returns true if found. @hot bench/micro/listpack.ts
   */
  forward(view: View, ref: number, at: number, most: number): boolean {
    const own = view.bytes(ref);
    const base = view.base(ref);
    const length = this.end - this.start;
    let place = base + at;
    let passed = 0;
    for (let head = own[place]; passed < most && head !== terminator; passed++) {
      // Fast path for short strings, the most common case.
      if ((head & 0xc0) === 0x80) {
        const short = head & 0x3f;
        if (short === length && this.#isSame(own, place + 1)) break;
        place += short + 2;
      } else {
        if (this.#isAt(own, place)) break;
        place += entryBytes(own, place);
      }
      head = own[place];
    }
    this.at = place - base;
    this.passed = passed;
    return passed < most && own[place] !== terminator;
  }

  /**
   * Like `forward`, but searches towards the first entry. `start` is the offset of the listpack in
   * its block.
   */
  backward(view: View, ref: number, at: number, most: number, start: number): boolean {
    const own = view.bytes(ref);
    const base = view.base(ref);
    const first = base + start + headerBytes;
    let place = base + at;
    for (let passed = 0; passed < most; passed++) {
      if (this.#isAt(own, place)) {
        this.at = place - base;
        this.passed = passed;
        return true;
      }
      if (place === first) {
        this.passed = passed + 1;
        return false;
      }
      const encoded = backLength(own, place);
      place -= encoded + backLengthBytes(encoded);
    }
    this.passed = most;
    return false;
  }

  /** Returns true if the entry at index `place` of `own` equals the needle. */
  #isAt(own: Uint8Array, place: number): boolean {
    const head = own[place];
    if (isString(head)) {
      const dataAt = place + stringHeaderBytes(head);
      const dataEnd = place + encodedBytes(own, place);
      return dataEnd - dataAt === this.end - this.start && this.#isSame(own, dataAt);
    }
    if (!this.#isInteger) return false;
    if (head === integer64) {
      return readInt32(own, place + 1) === this.#lo && readInt32(own, place + 5) === this.#hi;
    }
    const value = smallInteger(own, place);
    return value === this.#lo && value >> 31 === this.#hi;
  }

  /**
   * Compares the needle with a string of the same length. The comparison starts at the end, because
   * elements often share a prefix.
   */
  #isSame(own: Uint8Array, dataAt: number): boolean {
    const { bytes, start } = this;
    for (let i = this.end - 1, j = dataAt + i - start; i >= start; i--, j--) {
      if (own[j] !== bytes[i]) return false;
    }
    return true;
  }

  /** Returns true if own[start, end) equals the needle. */
  is(own: Uint8Array, start: number, end: number): boolean {
    return bytesEqual(own, start, end, this.bytes, this.start, this.end);
  }
}

/**
 * Finds repeated member names while the parser reads an object. As in Redis, a repeated name keeps
 * its first position and gets its last value.
 *
 * The member names of all objects that are still being parsed are kept on a stack. Each name is
 * stored as a byte range in the parser's output text.
 */
import { bytesEqual } from '../../../common/base/bytes.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { chars } from './text.ts';
import type { TextBuffer } from './text-buffer.ts';

/** Objects with more members are checked with a hash table instead of pair by pair. */
const pairwiseMax = 48;
const namesFirst = 512;

export class MemberNames {
  count = 0;
  readonly #hasher: Hasher;
  readonly #initial = new Int32Array(2 * namesFirst);
  readonly #signatures = new Int32Array(pairwiseMax);
  #bounds = this.#initial;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  reset(): void {
    this.count = 0;
    this.#bounds = this.#initial;
  }

  add(start: number, end: number): void {
    const at = 2 * this.count++;
    if (at === this.#bounds.length) {
      const bounds = new Int32Array(2 * at);
      bounds.set(this.#bounds);
      this.#bounds = bounds;
    }
    this.#bounds[at] = start;
    this.#bounds[at + 1] = end;
  }

  /** Whether two of the names from `first` on are equal. */
  hasRepeats(bytes: Uint8Array, first: number): boolean {
    const count = this.count - first;
    if (count > pairwiseMax) return this.#lastOccurrences(bytes, first).includes(-1);
    const bounds = this.#bounds;
    const signatures = this.#signatures;
    let seen = 0;
    for (let i = 0; i < count; i++) {
      const start = bounds[2 * (first + i)];
      const end = bounds[2 * (first + i) + 1];
      const signature = ((end - start) << 16) ^ (bytes[start + 1] << 8) ^ bytes[end - 2];
      const bit = 1 << (Math.imul(signature, 0x9e3779b1) >>> 27);
      for (let j = (seen & bit) === 0 ? i : 0; j < i; j++) {
        if (signatures[j] === signature && this.#areEqual(bytes, first + i, first + j)) return true;
      }
      signatures[i] = signature;
      seen |= bit;
    }
    return false;
  }

  /**
   * Rewrites an object's members in `text` so that no name is repeated. The members start at the
   * name with index `first` and extend to the end of `text`.
   */
  removeRepeats(text: TextBuffer, first: number): void {
    const bounds = this.#bounds;
    const start = bounds[2 * first];
    const occurrences = this.#lastOccurrences(text.bytes, first);
    const members = text.bytes.slice(start, text.length);
    text.length = start;
    for (const name of occurrences) {
      if (name < 0) continue;
      if (text.length > start) text.byte(chars.comma);
      const end = name + 1 < this.count ? bounds[2 * name + 2] - 1 - start : members.length;
      text.append(members, bounds[2 * name] - start, end);
    }
  }

  /**
   * Returns one number for each name from `first` on. The first occurrence of a name gets the index
   * of its last occurrence, and every later occurrence gets -1.
   */
  #lastOccurrences(bytes: Uint8Array, first: number): Int32Array {
    const bounds = this.#bounds;
    const last = new Int32Array(this.count - first).fill(-1);
    const mask = -1 >>> Math.clz32(2 * last.length);
    const table = new Int32Array(mask + 1).fill(-1);
    for (let name = first; name < this.count; name++) {
      let slot = this.#hasher.hash(bytes, bounds[2 * name], bounds[2 * name + 1]) & mask;
      while (table[slot] >= 0 && !this.#areEqual(bytes, table[slot], name))
        slot = (slot + 1) & mask;
      if (table[slot] < 0) table[slot] = name;
      last[table[slot] - first] = name;
    }
    return last;
  }

  #areEqual(bytes: Uint8Array, a: number, b: number): boolean {
    const bounds = this.#bounds;
    const aEnd = bounds[2 * a + 1];
    return bytesEqual(bytes, bounds[2 * a], aEnd, bytes, bounds[2 * b], bounds[2 * b + 1]);
  }
}

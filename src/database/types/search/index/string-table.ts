/**
 * A hash table that assigns small numbers to byte strings. An index uses such tables to number its
 * keys and its terms. The numbers of removed strings are reused. The table uses linear hashing,
 * which adds one bucket at a time, so no insertion rehashes the whole table.
 */

import { writeLatin1 } from '../../../../common/base/bytes.ts';
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { Hasher } from '../../../../storage/structures/hasher.ts';
import type { BytePool } from './byte-pool.ts';
import { IntColumn } from './columns.ts';

/**
 * The 32-bit words of an entry. `nextWord` links to the next entry in the bucket or in the free
 * list. It holds that entry's number plus 1, or 0 if there is no next entry.
 */
const addressWord = 0;
const lengthWord = 1;
const hashWord = 2;
const nextWord = 3;
const entryWords = 4;

const scratch = new Uint8Array(1024);

export class StringTable {
  count = 0;
  /** Every number that was assigned to a string is below `end`. */
  end = 0;
  readonly #pool: BytePool;
  readonly #hasher: Hasher;
  readonly #entries = new IntColumn();
  readonly #buckets = new IntColumn();
  #bucketCount = 1;
  /** One less than the lowest power of two that is at least `#bucketCount`. */
  #mask = 0;
  #firstFree = 0;

  constructor(pool: BytePool, hasher: Hasher) {
    this.#pool = pool;
    this.#hasher = hasher;
  }

  /** The memory used, excluding the strings themselves, which the pool accounts for. */
  get bytes(): number {
    return 4 * (entryWords + 1) * this.count;
  }

  /** The number of the string, or -1. */
  find(text: string): number {
    return this.#find(text, this.#hash(text));
  }

  /** Returns the number of the string. Adds the string first if it is new. */
  intern(text: string): number {
    const hash = this.#hash(text);
    const found = this.#find(text, hash);
    if (found >= 0) return found;
    if (++this.count > this.#bucketCount) this.#split();
    const number = this.#firstFree === 0 ? this.end++ : this.#firstFree - 1;
    const at = number * entryWords;
    const entries = this.#entries;
    this.#firstFree = entries.get(at + nextWord);
    entries.set(at + addressWord, this.#pool.putText(text));
    entries.set(at + lengthWord, text.length);
    entries.set(at + hashWord, hash);
    this.#link(number);
    return number;
  }

  remove(number: number): void {
    const entries = this.#entries;
    const at = number * entryWords;
    const bucket = this.#bucketOf(entries.get(at + hashWord));
    let links = this.#buckets;
    let linkAt = bucket;
    while (links.get(linkAt) !== number + 1) {
      linkAt = (links.get(linkAt) - 1) * entryWords + nextWord;
      links = entries;
    }
    links.set(linkAt, entries.get(at + nextWord));
    this.#pool.free(entries.get(at + addressWord), entries.get(at + lengthWord));
    entries.set(at + addressWord, 0);
    entries.set(at + nextWord, this.#firstFree);
    this.#firstFree = number + 1;
    this.count--;
  }

  /** See `BytePool.compact`. */
  relocate(number: number): void {
    const address = this.#pool.move(this.address(number), this.length(number));
    this.#entries.set(number * entryWords + addressWord, address);
  }

  /** The string's block in the pool, or 0 if the number is free. */
  address(number: number): number {
    return this.#entries.get(number * entryWords + addressWord);
  }

  length(number: number): number {
    return this.#entries.get(number * entryWords + lengthWord);
  }

  text(number: number): string {
    return this.#pool.text(this.address(number), this.length(number));
  }

  /** Compares the string of `number` with `text` in byte order. */
  compare(number: number, text: string): number {
    const address = this.address(number);
    const length = this.length(number);
    const bytes = this.#pool.bytes(address);
    const start = this.#pool.base(address);
    const shared = Math.min(length, text.length);
    for (let i = 0; i < shared; i++) {
      const difference = bytes[start + i] - text.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - text.length;
  }

  save() {
    return {
      count: this.count,
      end: this.end,
      bucketCount: this.#bucketCount,
      mask: this.#mask,
      firstFree: this.#firstFree,
      entries: this.#entries.save(),
      buckets: this.#buckets.save(),
    };
  }

  restore(saved: StateOf<StringTable>): void {
    this.count = saved.count;
    this.end = saved.end;
    this.#bucketCount = saved.bucketCount;
    this.#mask = saved.mask;
    this.#firstFree = saved.firstFree;
    this.#entries.restore(saved.entries);
    this.#buckets.restore(saved.buckets);
  }

  #hash(text: string): number {
    const bytes = text.length <= scratch.length ? scratch : new Uint8Array(text.length);
    return this.#hasher.hash(bytes, 0, writeLatin1(text, bytes, 0));
  }

  #find(text: string, hash: number): number {
    const entries = this.#entries;
    let number = this.#buckets.get(this.#bucketOf(hash)) - 1;
    while (number >= 0) {
      const at = number * entryWords;
      if (entries.get(at + hashWord) === hash && this.compare(number, text) === 0) break;
      number = entries.get(at + nextWord) - 1;
    }
    return number;
  }

  #bucketOf(hash: number): number {
    const bucket = hash & this.#mask;
    return bucket < this.#bucketCount ? bucket : bucket & (this.#mask >>> 1);
  }

  #link(number: number): void {
    const at = number * entryWords;
    const bucket = this.#bucketOf(this.#entries.get(at + hashWord));
    this.#entries.set(at + nextWord, this.#buckets.get(bucket));
    this.#buckets.set(bucket, number + 1);
  }

  #split(): void {
    const added = this.#bucketCount++;
    if (added > this.#mask) this.#mask = 2 * this.#mask + 1;
    const source = added & (this.#mask >>> 1);
    let link = this.#buckets.get(source);
    this.#buckets.set(source, 0);
    while (link !== 0) {
      const number = link - 1;
      link = this.#entries.get(number * entryWords + nextWord);
      this.#link(number);
    }
  }
}

/**
 * Maps terms to posting lists. The terms are the words of all TEXT fields, or the values of one TAG
 * field. A hash table is used to find a term, and an ordered list of the terms is used to expand
 * patterns such as prefixes.
 *
 * (1) Every term has at least one posting, which may belong to a deleted document.
 * (2) A term that occurs only as a derived term (a stem, phonetic code or synonym group; see
 *     text/analysis.ts) is not in the ordered list.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { Hasher } from '../../../../storage/structures/hasher.ts';
import type { TextField } from '../schema/definition.ts';
import type { BytePool } from './byte-pool.ts';
import { OrderedItems } from './ordered-items.ts';
import { ListCursor } from './posting-cursor.ts';
import { listWords, type Payload, PostingLists } from './posting-lists.ts';
import type {
  Documents,
  ExpansionOptions,
  Meter,
  PostingCursor,
  TermPattern,
  Terms,
} from './reader.ts';
import { StringTable } from './string-table.ts';
import { isMatch, matcherOf } from './term-patterns.ts';

export const noPayload: Payload = { bytes: new Uint8Array(0), start: 0, end: 0 };

/** A term's sort key in the ordered list is computed from its first `keyBytes` bytes. */
const keyBytes = 6;

/** The estimated memory of a posting, besides its payload. */
const postingBytes = 3;
/** The estimated memory of a term, besides its characters. */
const termBytes = 64;
const movedTermsPerStep = 16;

export class Dictionary implements Terms {
  /** The estimated size of all postings and terms that were ever added. */
  addedBytes = 0;
  readonly #pool: BytePool;
  readonly #table: StringTable;
  readonly #order = new OrderedItems();
  readonly #lists: PostingLists;
  readonly #hasFieldMasks: boolean;
  /** The term and the block of postings at which the next call of `reclaim` continues. */
  #nextTerm = 0;
  #nextBlock = 0;

  constructor(pool: BytePool, hasher: Hasher, hasFieldMasks = false) {
    this.#pool = pool;
    this.#table = new StringTable(pool, hasher);
    this.#lists = new PostingLists(pool);
    this.#hasFieldMasks = hasFieldMasks;
  }

  get termCount(): number {
    return this.#table.count;
  }

  get postingCount(): number {
    return this.#lists.entries;
  }

  /** The memory in use, excluding the blocks in the `BytePool`. */
  get bytes(): number {
    return this.#table.bytes + this.#order.bytes + 4 * listWords * this.termCount;
  }

  /**
   * `isListed` says whether to add the term to the ordered list. If `isListed` is undefined, the
   * term is added to that list only if it is new to the dictionary.
   */
  add(term: string, id: number, payload: Payload, isListed?: boolean): void {
    const count = this.termCount;
    const number = this.#table.intern(term);
    this.#lists.append(number, id, payload);
    this.addedBytes += postingBytes + payload.end - payload.start;
    if (this.termCount > count) this.addedBytes += termBytes + term.length;
    if (!(isListed ?? this.termCount > count)) return;
    const position = this.#seek(term);
    if (this.#order.itemAt(position) !== number) this.#order.insert(position, keyOf(term), number);
  }

  postings(term: string, fields?: readonly TextField[], meter?: Meter): PostingCursor | undefined {
    const number = this.#table.find(term);
    if (number < 0) return undefined;
    const mask = fields !== undefined && this.#hasFieldMasks ? maskOf(fields) : undefined;
    return new ListCursor(this.#lists, number, { mask, meter });
  }

  expand(pattern: TermPattern, limit: number, { accepts, spend }: ExpansionOptions = {}): string[] {
    const matcher = matcherOf(pattern);
    const order = this.#order;
    const table = this.#table;
    const terms: string[] = [];
    const end = this.#seekPast(matcher.prefix);
    for (let position = this.#seek(matcher.prefix); position < end && terms.length < limit;) {
      const number = order.itemAt(position);
      spend?.(1 + (table.length(number) >> 3));
      const address = table.address(number);
      const start = this.#pool.base(address);
      const outcome = matcher.test(this.#pool.bytes(address), start, start + table.length(number));
      if (outcome === isMatch) {
        const term = table.text(number);
        if (accepts?.(term) !== false) terms.push(term);
      }
      // A positive outcome means that no term with the same first `outcome` bytes can match.
      // Seeking past those terms saves time only if there are many of them, which is likely when
      // the shared prefix is short.
      const skips =
        outcome > 0 && outcome <= 3 && this.#pool.bytes(address)[start + outcome - 1] < 128;
      position = skips ? this.#seekPast(this.#pool.text(address, outcome)) : order.after(position);
    }
    return terms;
  }

  /** Removes some postings of deleted documents. Returns true after it has visited all terms. */
  reclaim(documents: Documents): boolean {
    const table = this.#table;
    const number = this.#nextTerm;
    if (number >= table.end) {
      this.#nextTerm = 0;
      return true;
    }
    if (table.address(number) !== 0) {
      const next = this.#lists.reclaim(number, this.#nextBlock, documents);
      this.#nextBlock = Math.max(0, next);
      if (next >= 0) return false;
      if (this.#lists.count(number) === 0) this.#remove(number);
    }
    this.#nextTerm++;
    return false;
  }

  /** The memory of the free term numbers. */
  get spareBytes(): number {
    return (20 + 4 * listWords) * (this.#table.end - this.termCount);
  }

  /** See `BytePool.compact`. */
  *relocate(): Generator<void, void> {
    for (let number = 0; number < this.#table.end; number++) {
      this.#table.relocate(number);
      let block = this.#lists.relocate(number, 0);
      for (; block >= 0; block = this.#lists.relocate(number, block)) yield;
      if (number % movedTermsPerStep === 0) yield;
    }
  }

  save() {
    return {
      addedBytes: this.addedBytes,
      nextTerm: this.#nextTerm,
      nextBlock: this.#nextBlock,
      table: this.#table.save(),
      order: this.#order.save(),
      lists: this.#lists.save(),
    };
  }

  restore(saved: StateOf<Dictionary>): void {
    this.addedBytes = saved.addedBytes;
    this.#nextTerm = saved.nextTerm;
    this.#nextBlock = saved.nextBlock;
    this.#table.restore(saved.table);
    this.#order.restore(saved.order);
    this.#lists.restore(saved.lists);
  }

  #remove(number: number): void {
    const position = this.#seek(this.#table.text(number));
    if (this.#order.itemAt(position) === number) this.#order.remove(position);
    this.#table.remove(number);
  }

  #seek(term: string): number {
    return this.#order.seek(keyOf(term), (number) => this.#table.compare(number, term));
  }

  /** The position after all terms that start with `prefix`. */
  #seekPast(prefix: string): number {
    // This character compares above every byte.
    const bound = `${prefix}\u0100`;
    const key = keyOf(prefix) + 256 ** Math.max(0, keyBytes - prefix.length) - 1;
    return this.#order.seek(key, (number) => this.#table.compare(number, bound));
  }
}

function keyOf(term: string): number {
  let key = 0;
  for (let i = 0; i < keyBytes; i++) key = key * 256 + (i < term.length ? term.charCodeAt(i) : 0);
  return key;
}

function maskOf(fields: readonly TextField[]): Uint8Array {
  const mask = new Uint8Array(19);
  for (const { textNumber } of fields) {
    if (textNumber >= 0) mask[Math.floor(textNumber / 7)] |= 1 << (textNumber % 7);
  }
  return mask;
}

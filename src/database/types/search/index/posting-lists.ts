/**
 * The posting lists of a term dictionary, indexed by term number. A term's list has one entry for
 * each document that contains the term. The entries are stored in blocks.
 *
 *   list       directory of sealed (full) blocks, and the tail block, which takes new entries
 *   directory  for each block: last ID, address, length
 *   entry      ID minus the previous ID in the block (varint), payload length (varint), payload
 *
 * A cursor skips blocks by searching the directory. Most terms are rare, so their lists have only a
 * tail block.
 *
 * (1) Document IDs increase within a list.
 * (2) No sealed block is empty. If a list has no tail, the tail's address and length are 0.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { BytePool } from './byte-pool.ts';
import { extended } from './columns.ts';
import type { Documents } from './reader.ts';
import { afterVarint, readVarint, varintLength, writeVarint } from './varints.ts';

/**
 * The 32-bit words that describe a list. The first three describe the tail, in the same layout as a
 * directory entry.
 */
const lastIdWord = 0;
export const addressWord = 1;
export const lengthWord = 2;
export const blockWords = 3;
export const directoryWord = 3;
export const sealedWord = 4;
export const countWord = 5;
export const listWords = 6;

/**
 * The words that describe the lists are stored in pages of this many lists, so that adding a list
 * never copies the words of all the others.
 */
const pageLists = 4096;
const pageListsMin = 4;

/** The position of a list's words in its page. */
export function listAt(list: number): number {
  return (list % pageLists) * listWords;
}

/** A block is sealed when the next entry would take it past this size, about 30 entries. */
const blockBytesMax = 192;
const reclaimedBlocksMax = 32;

/** A range of bytes that describes a term's occurrences in one document. */
export interface Payload {
  bytes: Uint8Array;
  start: number;
  end: number;
}

export class PostingLists {
  /** The number of entries in all lists. */
  entries = 0;
  readonly pool: BytePool;
  readonly #pages: Int32Array[] = [];

  constructor(pool: BytePool) {
    this.pool = pool;
  }

  pageOf(list: number): Int32Array {
    return this.#pages[Math.floor(list / pageLists)];
  }

  count(list: number): number {
    return this.pageOf(list)[listAt(list) + countWord];
  }

  /**
   * Appends an entry, and creates the list if it is new. Does nothing if the last entry of the list
   * already has this ID.
   */
  append(list: number, id: number, payload: Payload): void {
    const at = listAt(list);
    const lists = this.#pageWithRoom(list);
    if (lists[at + lastIdWord] === id) return;
    if (isFull(lists[at + lengthWord], payload)) {
      this.#spliceDirectory(list, lists[at + sealedWord], 0, lists.subarray(at, at + blockWords));
      lists.fill(0, at, at + blockWords);
    }
    this.#write(lists, at, id, payload);
    lists[at + countWord]++;
    this.entries++;
  }

  /**
   * Removes the entries of deleted documents from a few blocks, starting at block `first`. Returns
   * the block at which to continue, or -1 at the end of the list.
   */
  reclaim(list: number, first: number, documents: Documents): number {
    const { pool } = this;
    const at = listAt(list);
    const lists = this.pageOf(list);
    const sealed = lists[at + sealedWord];
    const count = Math.min(reclaimedBlocksMax, sealed - first);
    const isLast = first + count === sealed;
    const old: number[] = [];
    const directory = lists[at + directoryWord];
    const from = (pool.base(directory) >>> 2) + first * blockWords;
    for (let i = 0; i < count * blockWords; i++) old.push(pool.words(directory)[from + i]);
    if (isLast) old.push(0, lists[at + addressWord], lists[at + lengthWord]);

    let dead = 0;
    this.#eachEntry(old, (id) => {
      if (documents.slotOf(id) < 0) dead++;
    });
    if (dead === 0) return isLast ? -1 : first + count;
    lists[at + countWord] -= dead;
    this.entries -= dead;

    const kept = this.#rewrite(old, documents);
    if (isLast) lists.set(kept.length === 0 ? [0, 0, 0] : kept.splice(-blockWords), at);
    this.#spliceDirectory(list, first, count, kept);
    return isLast ? -1 : first + kept.length / blockWords;
  }

  /** Like `reclaim`, but moves the blocks for `BytePool.compact`. */
  relocate(list: number, first: number): number {
    const { pool } = this;
    const at = listAt(list);
    const lists = this.pageOf(list);
    const sealed = lists[at + sealedWord];
    lists[at + addressWord] = pool.move(lists[at + addressWord], lists[at + lengthWord]);
    const directory = pool.move(lists[at + directoryWord], 4 * blockWords * sealed);
    lists[at + directoryWord] = directory;
    const words = pool.words(directory);
    const end = Math.min(sealed, first + reclaimedBlocksMax);
    for (let block = first; block < end; block++) {
      const entry = (pool.base(directory) >>> 2) + block * blockWords;
      words[entry + addressWord] = pool.move(words[entry + addressWord], words[entry + lengthWord]);
    }
    return end === sealed ? -1 : end;
  }

  save() {
    return {
      entries: this.entries,
      pages: this.#pages,
    };
  }

  restore(saved: StateOf<PostingLists>): void {
    this.entries = saved.entries;
    for (const page of saved.pages) this.#pages.push(page.slice());
  }

  /**
   * Returns the page of `list`, after creating or enlarging the page if necessary. New lists have
   * consecutive numbers, so a page grows only at its end.
   */
  #pageWithRoom(list: number): Int32Array {
    const pages = this.#pages;
    const number = Math.floor(list / pageLists);
    if (number === pages.length) {
      pages.push(new Int32Array((number === 0 ? pageListsMin : pageLists) * listWords));
    } else if (listAt(list) === pages[number].length) {
      pages[number] = extended(pages[number], 2 * pages[number].length);
    }
    return pages[number];
  }

  /**
   * Copies the live entries into new blocks and frees the old blocks. Returns the directory entries
   * of the new blocks.
   */
  #rewrite(old: readonly number[], documents: Documents): number[] {
    const kept: number[] = [];
    this.#eachEntry(old, (id, payload) => {
      if (documents.slotOf(id) < 0) return;
      if (kept.length === 0 || isFull(kept[kept.length - 1], payload)) kept.push(0, 0, 0);
      this.#write(kept, kept.length - blockWords, id, payload);
    });
    for (let i = 0; i < old.length; i += blockWords) {
      this.pool.free(old[i + addressWord], old[i + lengthWord]);
    }
    return kept;
  }

  #eachEntry(blocks: readonly number[], visit: (id: number, payload: Payload) => void): void {
    for (let i = 0; i < blocks.length; i += blockWords) {
      const bytes = this.pool.bytes(blocks[i + addressWord]);
      const start = this.pool.base(blocks[i + addressWord]);
      const payload = { bytes, start, end: start };
      for (let id = 0; payload.end < start + blocks[i + lengthWord];) {
        id += readVarint(bytes, payload.end);
        const lengthAt = afterVarint(bytes, payload.end);
        payload.start = afterVarint(bytes, lengthAt);
        payload.end = payload.start + readVarint(bytes, lengthAt);
        visit(id, payload);
      }
    }
  }

  /** Appends an entry to the block that is described at `words[at]`. */
  #write(words: Int32Array | number[], at: number, id: number, payload: Payload): void {
    const { pool } = this;
    const { bytes, end, start } = payload;
    const length = words[at + lengthWord];
    const delta = id - words[at + lastIdWord];
    const newLength = length + varintLength(delta) + varintLength(end - start) + end - start;
    const address = pool.resize(words[at + addressWord], length, newLength);
    const target = pool.bytes(address);
    let to = writeVarint(delta, target, pool.base(address) + length);
    to = writeVarint(end - start, target, to);
    for (let i = start; i < end; i++) target[to++] = bytes[i];
    words[at + lastIdWord] = id;
    words[at + addressWord] = address;
    words[at + lengthWord] = newLength;
  }

  /** Replaces `count` entries of a list's directory, starting at `first`, with `blocks`. */
  #spliceDirectory(list: number, first: number, count: number, blocks: ArrayLike<number>): void {
    const { pool } = this;
    const at = listAt(list);
    const lists = this.pageOf(list);
    const length = lists[at + sealedWord] * blockWords;
    const newLength = length - count * blockWords + blocks.length;
    if (length === 0 && newLength === 0) return;
    let address = lists[at + directoryWord];
    if (newLength > length) address = pool.resize(address, 4 * length, 4 * newLength);
    const base = pool.base(address) >>> 2;
    const start = base + first * blockWords;
    pool
      .words(address)
      .copyWithin(start + blocks.length, start + count * blockWords, base + length);
    pool.words(address).set(blocks, start);
    if (newLength === 0) {
      pool.free(address, 4 * length);
      address = 0;
    } else if (newLength < length) {
      address = pool.resize(address, 4 * length, 4 * newLength);
    }
    lists[at + directoryWord] = address;
    lists[at + sealedWord] = newLength / blockWords;
  }
}

function isFull(blockLength: number, payload: Payload): boolean {
  return blockLength > 0 && blockLength + payload.end - payload.start > blockBytesMax - 4;
}

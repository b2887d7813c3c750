/**
 * An index of a consumer group's pending entries by delivery time, for claiming the entries that
 * have been idle longest. It is built on first use.
 *
 * The index, called `order` in the code, is a B+tree with 128-bit keys (structures/id-tree.ts). A
 * key consists of the delivery time and half of the entry's ID: the low 32 bits of each of the ID's
 * two numbers. The payload is the entry's full ID, in four 32-bit words.
 *
 * (1) Keys can collide because they contain only half of the ID. An entry whose key is in use takes
 *     the next free key.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Arena } from '../../memory/arena.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor, idWords } from '../../structures/id-tree.ts';
import { IdTrees } from '../../structures/id-tree-editor.ts';

/** Offsets of the 32-bit words that a group's tree of pending entries stores with each ID. */
export const pendingWords = { consumer: 0, time: 1, deliveries: 3 } as const;

export class DeliveryOrder {
  readonly #trees: IdTrees;
  readonly #cursor: IdCursor;
  readonly #pending: IdCursor;
  readonly #key = new Id();
  readonly #id = new Id();

  constructor(arena: Arena) {
    this.#trees = new IdTrees(arena);
    this.#cursor = new IdCursor(arena);
    this.#pending = new IdCursor(arena);
  }

  /** Builds the index from a tree of pending IDs. */
  create(pending: number): number {
    const { time } = pendingWords;
    const order = this.#trees.create(idWords);
    const all = this.#pending;
    const id = new Id();
    for (let isMore = all.first(pending); isMore; isMore = all.next()) {
      this.add(order, all.readId(id), all.word(time), all.word(time + 1));
    }
    return order;
  }

  /** Adds an entry to the index. `lo` and `hi` are the 32-bit halves of its delivery time. */
  add(order: number, id: Id, lo: number, hi: number): void {
    const trees = this.#trees;
    const key = this.#key.set(hi, lo, id.highLow, id.lowLow);
    while (!trees.insert(order, key)) key.increment();
    trees.setWord(0, id.high);
    trees.setWord(1, id.highLow);
    trees.setWord(2, id.low);
    trees.setWord(3, id.lowLow);
  }

  remove(order: number, id: Id, lo: number, hi: number): void {
    const cursor = this.#cursor;
    const key = this.#key.set(hi, lo, id.highLow, id.lowLow);
    const trees = this.#trees;
    if (trees.find(order, key) && readOrdered(trees, this.#id).compare(id) === 0) {
      trees.removeFound(order);
      return;
    }
    // See (1).
    let isThere = cursor.seek(order, key);
    while (isThere && readOrdered(cursor, this.#id).compare(id) !== 0) isThere = cursor.next();
    assert(isThere, 'stream: a pending entry is in the ordered index');
    trees.remove(order, cursor.readId(key));
  }

  /** Returns the latest delivery time before `ms`, or 0 if there is none. */
  latestBefore(order: number, ms: number): number {
    const isThere = this.#cursor.seekBack(order, this.#key.setFirst(ms));
    return isThere ? this.#cursor.readId(this.#key).first : 0;
  }

  bytesUsed(order: number): number {
    return this.#trees.bytesUsed(order);
  }

  /** Frees part of the index. Returns false when nothing is left. */
  freeSome(order: number): boolean {
    return this.#trees.takeLeaf(order, undefined);
  }
}

/** Reads the entry ID at the cursor's position in the index. */
export function readOrdered(cursor: IdCursor | IdTrees, id: Id): Id {
  return id.set(cursor.word(0), cursor.word(1), cursor.word(2), cursor.word(3));
}

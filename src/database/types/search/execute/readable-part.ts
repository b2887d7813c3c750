/**
 * The documents of an index that a user may read, if its key patterns do not cover the index.
 * Scores, the order of clauses and the expansion of patterns use the statistics of this part,
 * because those of the whole index would reveal the words of the other documents.
 */
import { coversIndex, mayRead } from '../catalog/permissions.ts';
import { type Documents, endId, type IdCursor, type IndexReader } from '../index/reader.ts';
import type { Deadline } from './deadline.ts';
import type { QueryContext } from './query-context.ts';

/** Each takes a byte per document. */
const cachedMax = 32;
/** For each index, the results for the key patterns that were used last. */
const caches = new WeakMap<Documents, Map<string, CheckedKeys>>();

export class ReadablePart {
  readonly count: number;
  readonly totalLength: number;
  readonly #documents: Documents;
  readonly #deadline: Deadline;
  /** Has 1 at the slot of each readable document. */
  readonly #slots: Uint8Array;

  /** Returns undefined if the user may read the whole index. */
  static of(ctx: QueryContext, index: IndexReader, deadline: Deadline): ReadablePart | undefined {
    if (coversIndex(ctx, index.definition)) return undefined;
    // On a large index, this pass could otherwise make every query time out.
    return deadline.exempt(() => new ReadablePart(ctx, index.documents, deadline));
  }

  private constructor(ctx: QueryContext, documents: Documents, deadline: Deadline) {
    this.#documents = documents;
    this.#deadline = deadline;
    const cache = caches.get(documents) ?? new Map<string, CheckedKeys>();
    const patterns = ctx.keyRights?.patternsText ?? '';
    const checked = cache.get(patterns) ?? new CheckedKeys();
    cache.delete(patterns);
    if (cache.size === cachedMax) cache.delete([...cache.keys()][0]);
    caches.set(documents, cache.set(patterns, checked));
    checked.update(ctx, documents);
    this.#slots = checked.slots;
    this.count = checked.count;
    this.totalLength = checked.totalLength;
  }

  /** Consumes a cursor, and counts its readable documents up to `limit`. */
  countOf(cursor: IdCursor | undefined, limit = endId): number {
    let count = 0;
    while (cursor !== undefined && count < limit && cursor.next() !== endId) {
      this.#deadline.spend(1);
      const slot = this.#documents.slotOf(cursor.id);
      if (slot >= 0) count += this.#slots[slot];
    }
    return count;
  }
}

/** Every write gives a document a higher ID, so only the keys with new IDs are checked again. */
class CheckedKeys {
  slots = new Uint8Array(0);
  count = 0;
  totalLength = 0;
  #lastId = 0;
  #documentCount = 0;

  update(ctx: QueryContext, documents: Documents): void {
    const { count, lastId, slotsEnd } = documents;
    if (lastId === this.#lastId && count === this.#documentCount) return;
    const slots = new Uint8Array(slotsEnd);
    this.count = 0;
    this.totalLength = 0;
    for (let slot = 0; slot < slotsEnd; slot++) {
      const id = documents.idOf(slot);
      if (id === 0) continue;
      if (id > this.#lastId ? !mayRead(ctx, documents.key(slot)) : this.slots[slot] === 0) continue;
      slots[slot] = 1;
      this.count++;
      this.totalLength += documents.length(slot);
    }
    this.slots = slots;
    this.#lastId = lastId;
    this.#documentCount = count;
  }
}

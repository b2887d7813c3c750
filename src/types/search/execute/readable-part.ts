/**
 * The documents of an index that a user may read, if its key patterns do not cover the index.
 * Scores, the order of clauses and the expansion of patterns use the statistics of this part,
 * because those of the whole index would reveal the words of the other documents.
 */
import { coversIndex, mayRead } from '../catalog/permissions.ts';
import { type Documents, endId, type IdCursor, type IndexReader } from '../index/reader.ts';
import type { Deadline } from './deadline.ts';
import type { QueryContext } from './query-context.ts';

export class ReadablePart {
  readonly count: number = 0;
  readonly totalLength: number = 0;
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
    this.#slots = new Uint8Array(documents.slotsEnd);
    for (let slot = 0; slot < this.#slots.length; slot++) {
      if (documents.idOf(slot) === 0 || !mayRead(ctx, documents.key(slot))) continue;
      this.#slots[slot] = 1;
      this.count++;
      this.totalLength += documents.length(slot);
    }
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

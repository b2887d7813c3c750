/**
 * Refuses a query that would fill the JavaScript heap. Estimates of its memory only decide when to
 * measure the heap, because no fixed share suits both many small rows and a few large ones.
 */
import type { HeapUse } from '../../../../storage/keyspace/heap-use.ts';
import { refuse } from '../errors.ts';

/** A query that holds less is never refused. */
const unmeasuredBytes = 8 * 1024 * 1024;
const stepBytes = 4 * 1024 * 1024;

/** Follows one estimate, which starts at 0. */
export class HeapMeter {
  readonly #heap: HeapUse;
  #allowedBytes = unmeasuredBytes;

  constructor(heap: HeapUse) {
    this.#heap = heap;
  }

  /** `heldBytes` have been allocated, and `moreBytes` are about to be. */
  check(heldBytes: number, moreBytes = 0): void {
    const nextBytes = Math.max(unmeasuredBytes, heldBytes + moreBytes + stepBytes);
    // Memory that the query has released may be taken by others before its cursor is read again.
    this.#allowedBytes = Math.min(this.#allowedBytes, nextBytes);
    if (heldBytes + moreBytes <= this.#allowedBytes) return;
    if (!this.#heap.hasRoom(moreBytes)) {
      refuse(
        'LIMIT_OVER',
        'The query needs more memory than the JavaScript heap has (request fewer rows or fields, or raise --max-old-space-size)',
      );
    }
    this.#allowedBytes = nextBytes;
  }
}

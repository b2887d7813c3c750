/**
 * Limits the work and the reply of one request, however many paths and keys it names. Both limits
 * grow with the size of the documents that the request reads. Each document counts once.
 */
import { fail } from '../../engine/reply-error.ts';
import {
  limitErrors,
  replyBytesBase,
  replyBytesMax,
  replyBytesPerByte,
  stepsBase,
  stepsPerByte,
} from './limits.ts';
import type { JsonNode } from './node.ts';

/** Scanning or comparing this many bytes counts as one step. */
export const bytesPerStep = 32;

export class Budget {
  #documentBytes = 0;
  #steps = 0;
  #replyBytes = 0;
  /** The root blocks of the documents. Most requests have one document and need no Set. */
  #firstRef = 0;
  #otherRefs: Set<number> | undefined;

  /** A budget for repeating an evaluation that has stayed within its limit. */
  static prepaid(): Budget {
    const budget = new Budget();
    budget.#steps = Number.NEGATIVE_INFINITY;
    return budget;
  }

  /** Raises the limits for a document that the request reads. */
  admit({ ref, textBytes }: JsonNode): void {
    if (this.#documentBytes === 0) {
      this.#firstRef = ref;
    } else {
      if (ref === this.#firstRef || this.#otherRefs?.has(ref) === true) return;
      this.#otherRefs ??= new Set();
      this.#otherRefs.add(ref);
    }
    this.#documentBytes += textBytes;
  }

  spendSteps(steps: number): void {
    this.#steps += steps;
    if (this.#steps > stepsBase + stepsPerByte * this.#documentBytes) fail(limitErrors.steps);
  }

  /** Must be called before the bytes are produced. */
  spendReply(bytes: number): void {
    this.#replyBytes += bytes;
    if (this.#replyBytes > replyBytesMax) fail(limitErrors.reply);
    if (this.#replyBytes > replyBytesBase + replyBytesPerByte * this.#documentBytes) {
      fail(limitErrors.amplified);
    }
  }
}

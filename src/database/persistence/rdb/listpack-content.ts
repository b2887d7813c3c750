/**
 * Validates the content of a listpack from an RDB file or a RESTORE payload. Members and fields
 * must be unique, and a sorted set must be in order. The listpack's structure must already have
 * been checked (structures/listpack-check.ts).
 */
import { bytesEqual, compareBytes } from '../../../common/base/bytes.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { count, firstAt, nextAt, readOne } from '../../../storage/structures/listpack.ts';
import { listpackScore } from '../../../storage/values/zset/zset-member.ts';

const slotsFirst = 256;

export class ListpackContent {
  readonly #view: View;
  readonly #hasher: Hasher;
  readonly #element = new Element();
  readonly #other = new Element();
  /** Hash table of element positions, 0 for an empty slot. Its size is a power of two. */
  #slots = new Int32Array(slotsFirst);

  constructor(view: View, hasher: Hasher) {
    this.#view = view;
    this.#hasher = hasher;
  }

  /** Returns true if an element repeats. With `isPairs`, only the first of each pair counts. */
  hasDuplicates(ref: number, isPairs: boolean): boolean {
    const view = this.#view;
    const element = this.#element;
    const elements = isPairs ? count(view, ref) >>> 1 : count(view, ref);
    this.#clear(elements);
    for (let at = firstAt(view, ref); at !== 0;) {
      const next = readOne(view, ref, at, element);
      if (!this.#enter(ref, at)) return true;
      at = isPairs ? nextAt(view, ref, next) : next;
    }
    return false;
  }

  /** Returns true if the member-score pairs are strictly ascending and no score is NaN. */
  isOrdered(ref: number): boolean {
    const view = this.#view;
    let last = Number.NEGATIVE_INFINITY;
    let lastAt = 0;
    for (let at = firstAt(view, ref); at !== 0;) {
      const scoreAt = nextAt(view, ref, at);
      const score = listpackScore(view, ref, scoreAt);
      // The negated comparison also rejects NaN.
      if (!(score >= last)) return false;
      if (score === last && lastAt !== 0 && !this.#rises(ref, lastAt, at)) return false;
      last = score;
      lastAt = at;
      at = nextAt(view, ref, scoreAt);
    }
    return true;
  }

  #rises(ref: number, lowAt: number, highAt: number): boolean {
    const low = this.#element;
    const high = this.#other;
    readOne(this.#view, ref, lowAt, low);
    readOne(this.#view, ref, highAt, high);
    return compareBytes(low.bytes, low.start, low.end, high.bytes, high.start, high.end) < 0;
  }

  #clear(elements: number): void {
    let slots = slotsFirst;
    while (slots < 2 * elements) slots *= 2;
    if (this.#slots.length === slots) this.#slots.fill(0);
    else this.#slots = new Int32Array(slots);
  }

  /** Adds the element that was read at `at` to `#slots`. Returns false if it is a duplicate. */
  #enter(ref: number, at: number): boolean {
    const slots = this.#slots;
    const mask = slots.length - 1;
    const { bytes, end, start } = this.#element;
    let slot = this.#hasher.hash(bytes, start, end) & mask;
    for (; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const other = this.#other;
      readOne(this.#view, ref, slots[slot], other);
      if (bytesEqual(bytes, start, end, other.bytes, other.start, other.end)) return false;
    }
    slots[slot] = at;
    return true;
  }
}

/**
 * The BY and GET patterns of SORT, which map an element to a key or hash field.
 *
 *   weight_*          the string at the key formed by replacing the first `*` with the element
 *   object_*->name    a field of the hash at that key
 *   #                 the element itself
 *
 * (1) The search for `*` and `->` stops at the first NUL, as in C, but the whole pattern is used to
 *     form the key.
 * (2) A pattern without `*`, other than `#`, matches nothing. `->` selects a hash field only if it
 *     comes after the `*` and is followed by a field name.
 */
import { latin1Bytes } from '../../base/bytes.ts';
import type { Context } from '../../engine/context.ts';
import type { Element } from '../../structures/element.ts';
import { typeOf, types } from '../../values/value.ts';

const hash = 0x23;
const star = 0x2a;
const arrow = latin1Bytes('->');

export class SortPattern {
  readonly #isElement: boolean;
  /** The parts of the key around the element. The prefix is undefined if there is no `*`. */
  readonly #prefix: Uint8Array | undefined;
  readonly #suffix: Uint8Array;
  /** The name of the hash field, or undefined if the pattern refers to a string key. */
  readonly #field: Uint8Array | undefined;

  constructor(pattern: Uint8Array) {
    const nul = pattern.indexOf(0);
    const end = nul < 0 ? pattern.length : nul;
    this.#isElement = end === 1 && pattern[0] === hash;
    const starAt = pattern.subarray(0, end).indexOf(star);
    this.#prefix = starAt < 0 ? undefined : pattern.subarray(0, starAt);
    const arrowAt = starAt < 0 ? -1 : indexOfArrow(pattern, starAt + 1, end);
    if (arrowAt < 0 || arrowAt + arrow.length === end) {
      this.#suffix = pattern.subarray(starAt + 1);
    } else {
      this.#suffix = pattern.subarray(starAt + 1, arrowAt);
      this.#field = pattern.subarray(arrowAt + arrow.length);
    }
  }

  /** Without a `*` all elements map to the same key, so the pattern cannot order them. */
  get hasStar(): boolean {
    return this.#prefix !== undefined;
  }

  /**
   * Looks up the value that the pattern maps `element` to, and points `found` at that value.
   * Returns false if there is no such value.
   */
  look(ctx: Context, element: Uint8Array, found: Element): boolean {
    if (this.#isElement) {
      found.setString(element, 0, element.length);
      return true;
    }
    if (this.#prefix === undefined) return false;
    const { keyspace } = ctx;
    const key = joined(this.#prefix, element, this.#suffix);
    const ref = keyspace.read(ctx.db, key, 0, key.length);
    if (ref === 0) return false;
    const type = typeOf(keyspace.arena, ref);
    const field = this.#field;
    if (field === undefined) {
      if (type !== types.string) return false;
      keyspace.records.readString(ref, found);
      return true;
    }
    const { hashes } = keyspace.values;
    if (type !== types.hash || !hashes.get(ref, field, 0, field.length)) return false;
    const { bytes, start, end } = hashes.value;
    found.setString(bytes, start, end);
    return true;
  }
}

function indexOfArrow(pattern: Uint8Array, from: number, end: number): number {
  for (let at = from; at + 1 < end; at++) {
    if (pattern[at] === arrow[0] && pattern[at + 1] === arrow[1]) return at;
  }
  return -1;
}

function joined(prefix: Uint8Array, element: Uint8Array, suffix: Uint8Array): Uint8Array {
  const key = new Uint8Array(prefix.length + element.length + suffix.length);
  key.set(prefix, 0);
  key.set(element, prefix.length);
  key.set(suffix, prefix.length + element.length);
  return key;
}

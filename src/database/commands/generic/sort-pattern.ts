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
import { copyBytes, indexOfByte, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';

const hash = 0x23;
const star = 0x2a;
const arrow = latin1Bytes('->');

/** Holds the key during a lookup, unless it is longer. */
const shortKey = new Uint8Array(1024);

/** A pattern consists of positions in the request, so it is valid until the handler returns. */
export class SortPattern {
  readonly #isElement: boolean;
  readonly #start: number;
  /** -1 if there is no `*`. */
  readonly #starAt: number;
  /** The position of the `->`, or `#end` if the pattern refers to a string key. */
  readonly #keyEnd: number;
  readonly #end: number;

  constructor(args: Args, index: number) {
    const { bytes } = args;
    const start = args.start(index);
    this.#start = start;
    this.#end = args.end(index);
    const nul = indexOfByte(bytes, 0, start, this.#end);
    const end = nul < 0 ? this.#end : nul;
    this.#isElement = end === start + 1 && bytes[start] === hash;
    this.#starAt = indexOfByte(bytes, star, start, end);
    const arrowAt = this.hasStar ? indexOfArrow(bytes, this.#starAt + 1, end) : -1;
    this.#keyEnd = arrowAt < 0 || arrowAt + arrow.length === end ? this.#end : arrowAt;
  }

  /** Without a `*` all elements map to the same key, so the pattern cannot order them. */
  get hasStar(): boolean {
    return this.#starAt >= 0;
  }

  /**
   * Points `found`, which is an element, at the value that the pattern maps it to. Returns false if
   * there is no such value.
   */
  look({ args, db, keyspace }: Context, found: Element): boolean {
    if (this.#isElement) return true;
    if (!this.hasStar) return false;
    const prefixBytes = this.#starAt - this.#start;
    const keyBytes = this.#keyEnd - this.#start - 1 + found.length;
    const key = keyBytes <= shortKey.length ? shortKey : new Uint8Array(keyBytes);
    copyBytes(args.bytes, this.#start, this.#starAt, key, 0);
    copyBytes(found.bytes, found.start, found.end, key, prefixBytes);
    copyBytes(args.bytes, this.#starAt + 1, this.#keyEnd, key, prefixBytes + found.length);
    const ref = keyspace.read(db, key, 0, keyBytes);
    if (ref === 0) return false;
    const type = typeOf(keyspace.arena, ref);
    if (this.#keyEnd === this.#end) {
      if (type !== types.string) return false;
      keyspace.records.readString(ref, found);
      return true;
    }
    const { hashes } = keyspace.values;
    const fieldAt = this.#keyEnd + arrow.length;
    if (type !== types.hash || !hashes.get(ref, args.bytes, fieldAt, this.#end)) return false;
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

/**
 * The registry of forms, which finds or creates the form for a new hash. A form (form.ts) is a list
 * of field names that many small hashes share. The registry is a fixed-size table whose slots are
 * found by signature, a 32-bit hash code of the names.
 *
 *   names ──signature──▶ slot: seen a few times ──▶ form ──last hash freed──▶ none
 *
 * (1) A form is created when the same names have been seen `seenMin` times. Hashes with unique or
 *     rare names keep their plain encoding.
 * (2) A form is reference-counted and is freed with the last hash that uses it.
 * (3) A signature only selects a candidate form. The names are always compared.
 */

import { bytesEqual } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { StateOf } from '../memory/saved-state.ts';
import { Element } from '../structures/element.ts';
import { EntryBuffer } from '../structures/entry-buffer.ts';
import {
  byteLength,
  emptyBytes,
  find,
  firstAt,
  headerBytes,
  isAt,
  nextAt,
  readOne,
} from '../structures/listpack.ts';
import type { Listpacks } from '../structures/listpack-editor.ts';
import { entryBytes, readInt32, terminator } from '../structures/listpack-entry.ts';
import { formWords } from './form.ts';

const formBytes = 16;
/** Number of hashes with the same names that triggers the creation of a form. */
const seenMin = 4;
/**
 * Minimum total size of a form's names. Sharing shorter names is not worthwhile, because each hash
 * must store a reference to the form.
 */
const namesBytesMin = 12;
/** Maximum total size of a form's names. None can be a boundary entry (listpack-boundary.ts). */
const namesBytesMax = 16_000;
const places = 1024;
/** Number of slots probed for a signature. */
const reach = 8;

export class Forms {
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #signatures = new Int32Array(places);
  readonly #seen = new Uint8Array(places);
  /** The form in each slot, or 0 if the slot has none. */
  readonly #forms = new Int32Array(places);
  /** The names of a new form, as entries of a listpack. */
  readonly #names = new EntryBuffer();
  readonly #name = new Element();
  /** The most recently used form, or 0. The next hash often has the same fields. */
  #latest = 0;

  get latest(): number {
    return this.#latest;
  }

  constructor(arena: Arena, listpacks: Listpacks) {
    this.#arena = arena;
    this.#listpacks = listpacks;
  }

  /**
   * Returns the form for a hash's field names, or 0 if there is none. The hash is given as the
   * strings numbered [first, last), which are alternating names and values. String i is
   * bytes[bounds[2 * i], bounds[2 * i + 1]).
   */
  forRanges(bytes: Uint8Array, bounds: Int32Array, first: number, last: number): number {
    const latest = this.#latest;
    if (latest !== 0 && this.#hasRanges(latest, bytes, bounds, first, last)) return latest;
    let signature = 0;
    for (let i = first; i < last; i += 2) {
      signature = signed(signature, bytes, bounds[2 * i], bounds[2 * i + 1]);
    }
    const place = this.#placeOf(signature);
    const form = this.#forms[place];
    if (form !== 0) return this.#hasRanges(form, bytes, bounds, first, last) ? form : 0;
    if (!this.#isWanted(place)) return 0;
    for (let i = first; i < last; i += 2) {
      this.#names.addString(bytes, bounds[2 * i], bounds[2 * i + 1]);
    }
    return this.#create(place);
  }

  /** Returns the form for the names in a listpack of name-value pairs, or 0. */
  forPairs(pairs: number): number {
    const latest = this.#latest;
    if (latest !== 0 && this.#hasNamesOf(latest, pairs)) return latest;
    const arena = this.#arena;
    const name = this.#name;
    let signature = 0;
    for (let at = firstAt(arena, pairs); at !== 0;) {
      const valueAt = readOne(arena, pairs, at, name);
      signature = signed(signature, name.bytes, name.start, name.end);
      at = nextAt(arena, pairs, valueAt);
    }
    const place = this.#placeOf(signature);
    const form = this.#forms[place];
    if (form !== 0) return this.#hasNamesOf(form, pairs) ? form : 0;
    if (!this.#isWanted(place)) return 0;
    for (let at = firstAt(arena, pairs); at !== 0;) {
      const valueAt = readOne(arena, pairs, at, name);
      this.#names.addString(name.bytes, name.start, name.end);
      at = nextAt(arena, pairs, valueAt);
    }
    return this.#create(place);
  }

  /**
   * Counts one more sighting of the slot's signature. If it has now been seen `seenMin` times,
   * clears `#names` and returns true.
   */
  #isWanted(place: number): boolean {
    if (++this.#seen[place] < seenMin) return false;
    this.#seen[place] = 0;
    this.#names.clear();
    return true;
  }

  /** Returns true if the form starts with these names. */
  #hasRanges(
    form: number,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    last: number,
  ): boolean {
    const arena = this.#arena;
    const names = arena.i32(form, formWords.names);
    let at = headerBytes;
    for (let i = first; i < last; i += 2) {
      if (at === 0 || !isAt(arena, names, at, bytes, bounds[2 * i], bounds[2 * i + 1])) {
        return false;
      }
      at = nextAt(arena, names, at);
    }
    return true;
  }

  /** Like `#hasRanges`, for the names in a listpack of pairs. */
  #hasNamesOf(form: number, pairs: number): boolean {
    const arena = this.#arena;
    const names = arena.i32(form, formWords.names);
    const nameBytes = arena.bytes(names);
    const pairBytes = arena.bytes(pairs);
    let at = arena.base(names) + headerBytes;
    let pairAt = arena.base(pairs) + headerBytes;
    while (pairBytes[pairAt] !== terminator) {
      const length = entryBytes(pairBytes, pairAt);
      if (!bytesEqual(pairBytes, pairAt, pairAt + length, nameBytes, at, at + length)) return false;
      at += length;
      pairAt += length + entryBytes(pairBytes, pairAt + length);
    }
    return true;
  }

  /** Creates a form from `#names`. Returns 0 if a name repeats or the size is out of range. */
  #create(place: number): number {
    const arena = this.#arena;
    const { length } = this.#names;
    if (length < namesBytesMin || length > namesBytesMax) return 0;
    const empty = this.#listpacks.create(emptyBytes + this.#names.length);
    const listpack = this.#listpacks.appendEncoded(empty, this.#names, 0);
    const name = this.#name;
    for (let at = firstAt(arena, listpack); at !== 0;) {
      at = readOne(arena, listpack, at, name);
      if (find(arena, listpack, at, name.bytes, name.start, name.end, 0) === 0) continue;
      arena.free(listpack);
      return 0;
    }
    const form = arena.alloc(formBytes);
    arena.setI32(form, formWords.users, 0);
    arena.setI32(form, formWords.names, listpack);
    arena.setI32(form, formWords.signature, this.#signatures[place]);
    this.#forms[place] = form;
    return form;
  }

  /** Appends a name. Returns false if the form would become too large. */
  extend(form: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const names = arena.i32(form, formWords.names);
    if (byteLength(arena, names) + end - start > namesBytesMax) return false;
    const moved = this.#listpacks.append(names, bytes, start, end);
    if (moved !== names) arena.setI32(form, formWords.names, moved);
    return true;
  }

  /** Increments the form's reference count. */
  take(form: number): void {
    this.#latest = form;
    this.#arena.setI32(form, formWords.users, this.#arena.i32(form, formWords.users) + 1);
  }

  /** Decrements the form's reference count and frees the form at zero. */
  leave(form: number): void {
    const arena = this.#arena;
    const left = arena.i32(form, formWords.users) - 1;
    arena.setI32(form, formWords.users, left);
    if (left > 0) return;
    if (this.#latest === form) this.#latest = 0;
    const first = arena.i32(form, formWords.signature);
    for (let i = 0; i < reach; i++) {
      const place = (first + i) & (places - 1);
      if (this.#forms[place] === form) this.#forms[place] = 0;
    }
    arena.free(arena.i32(form, formWords.names));
    arena.free(form);
  }

  /** Returns the form's size divided by the number of hashes that use it. */
  shareOf(form: number): number {
    const arena = this.#arena;
    const bytes = arena.sizeOf(form) + arena.sizeOf(arena.i32(form, formWords.names));
    return Math.round(bytes / arena.i32(form, formWords.users));
  }

  save() {
    const latest = this.#latest;
    return { signatures: this.#signatures, seen: this.#seen, forms: this.#forms, latest };
  }

  restore(saved: StateOf<Forms>): void {
    this.#signatures.set(saved.signatures);
    this.#seen.set(saved.seen);
    this.#forms.set(saved.forms);
    this.#latest = saved.latest;
  }

  /**
   * Returns the signature's slot. A new signature replaces the least frequently seen signature
   * among the probed slots that hold no form.
   */
  #placeOf(signature: number): number {
    const first = signature & (places - 1);
    let least = -1;
    for (let i = 0; i < reach; i++) {
      const place = (first + i) & (places - 1);
      if (this.#signatures[place] === signature) return place;
      if (this.#forms[place] !== 0) continue;
      if (least < 0 || this.#seen[place] < this.#seen[least]) least = place;
    }
    // Every probed slot holds a form. Return the first; the caller's name comparison will fail.
    if (least < 0) return first;
    this.#signatures[least] = signature;
    this.#seen[least] = 0;
    return least;
  }
}

/**
 * Mixes one name into a signature, 4 bytes at a time; the last two 4-byte words may overlap. If two
 * signatures collide, the only effect is that a hash might get no form and so use more memory.
 */
function signed(signature: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = Math.imul(signature ^ (end - start), 0x85ebca6b);
  for (let at = start; at < end - 4; at += 4) {
    hash = Math.imul(hash ^ (hash >>> 15) ^ readInt32(bytes, at), 0x9e3779b1);
  }
  if (end - start >= 4) return Math.imul(hash ^ readInt32(bytes, end - 4), 0x9e3779b1);
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at], 0x9e3779b1);
  return hash ^ (hash >>> 15);
}

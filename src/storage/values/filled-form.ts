/**
 * Creates and modifies small hashes that use a form, and converts them back to plain listpacks
 * (`spread`). A form (form.ts) is a list of field names that many hashes share, so that each hash
 * stores only its values. A hash with n values uses the first n names of its form.
 *
 * Methods take either `ref`, the record (memory block) that stores the key, or `root`, the hash's
 * listpack. The methods that modify an existing hash take `ref`.
 *
 * (1) A hash keeps its form when a value is replaced or the last field is deleted. It also keeps
 *     the form when a field is added, in two cases: the field's name comes next in the form, or the
 *     name can be appended to the form. Any other change converts the hash to a plain listpack
 *     first.
 */

import type { Arena } from '../memory/arena.ts';
import type { StateOf } from '../memory/saved-state.ts';
import type { Element } from '../structures/element.ts';
import { EntryBuffer } from '../structures/entry-buffer.ts';
import { count as entryCount, find, headerBytes, nextAt, read } from '../structures/listpack.ts';
import type { ListpackBytes } from '../structures/listpack-check.ts';
import type { Listpacks } from '../structures/listpack-editor.ts';
import { entryBytes, integer32, readInt32, terminator } from '../structures/listpack-entry.ts';
import { countFilled, firstValueAt, formOf, namesOf, pairsOf } from './form.ts';
import { valuesOfPairs } from './form-values.ts';
import { Forms } from './forms.ts';
import { encodings, rootOf, setEncoding, setRoot } from './value.ts';

export class FilledForms {
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #forms: Forms;
  readonly #values = new EntryBuffer();
  /**
   * True if the last `find` failed, but the field's name comes next in the form, directly after the
   * names that the hash uses.
   */
  #isNext = false;

  constructor(arena: Arena, listpacks: Listpacks) {
    this.#arena = arena;
    this.#listpacks = listpacks;
    this.#forms = new Forms(arena, listpacks);
  }

  save() {
    return this.#forms.save();
  }

  restore(saved: StateOf<Forms>): void {
    this.#forms.restore(saved);
  }

  /**
   * Creates a hash from the strings numbered [first, last), which are alternating names and values.
   * String i is bytes[bounds[2 * i], bounds[2 * i + 1]). Returns the hash's root, or 0 if no form
   * matches.
   */
  create(bytes: Uint8Array, bounds: Int32Array, first: number, last: number): number {
    const form = this.#forms.forRanges(bytes, bounds, first, last);
    if (form === 0) return 0;
    const values = this.#values;
    values.clear();
    for (let i = first + 1; i < last; i += 2) {
      values.addString(bytes, bounds[2 * i], bounds[2 * i + 1]);
    }
    return this.#fill(form);
  }

  /** Converts a listpack of name-value pairs to the form encoding if a form matches. */
  settle(ref: number): void {
    const arena = this.#arena;
    const pairs = rootOf(arena, ref);
    const form = this.#forms.forPairs(pairs);
    if (form === 0) return;
    const values = this.#values;
    values.clear();
    const bytes = arena.bytes(pairs);
    const base = arena.base(pairs);
    let at = base + headerBytes;
    while (bytes[at] !== terminator) {
      const valueAt = at + entryBytes(bytes, at);
      at = valueAt + entryBytes(bytes, valueAt);
      values.addEncoded(bytes, valueAt, at);
    }
    setRoot(arena, ref, this.#fill(form));
    setEncoding(arena, ref, encodings.form);
    arena.free(pairs);
  }

  /**
   * Creates a hash from an unchecked listpack of pairs outside the arena, if it is valid and has
   * the names of the latest form. Returns the root, or 0.
   */
  adopt(pairs: ListpackBytes, fieldsMax: number): number {
    const form = this.#forms.latest;
    const root = form === 0 ? 0 : valuesOfPairs(this.#arena, form, pairs, fieldsMax);
    if (root !== 0) this.#forms.take(form);
    return root;
  }

  /** Creates a hash from the values in `#values` and returns its root. */
  #fill(form: number): number {
    const arena = this.#arena;
    const values = this.#values;
    const root = arena.allocUnfilled(firstValueAt + values.length + 1);
    arena.setU32(root, 0, firstValueAt + 1);
    arena.setU16(root, 4, 1);
    arena.setU8(root, headerBytes, integer32);
    arena.setU32(root, headerBytes + 1, form);
    arena.setU8(root, headerBytes + 5, 5);
    this.#forms.take(form);
    return this.#listpacks.appendEncoded(root, values, 0);
  }

  /** Converts the hash to a plain listpack. */
  spread(ref: number): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const pairs = pairsOf(arena, root);
    setRoot(arena, ref, this.#listpacks.adopt(pairs, 0, readInt32(pairs, 0)));
    setEncoding(arena, ref, encodings.listpack);
    this.free(root);
  }

  copy(root: number): number {
    this.#forms.take(formOf(this.#arena, root));
    return this.#listpacks.copy(root);
  }

  free(root: number): void {
    this.#forms.leave(formOf(this.#arena, root));
    this.#arena.free(root);
  }

  /** Returns the bytes used by the hash, including its share of the form. */
  bytesUsed(root: number): number {
    return this.#arena.sizeOf(root) + this.#forms.shareOf(formOf(this.#arena, root));
  }

  /** Returns the position of the field's value, or 0 if the field does not exist. */
  find(root: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const names = namesOf(arena, root);
    const nameAt = find(arena, names, headerBytes, bytes, start, end, 0);
    this.#isNext = false;
    if (nameAt === 0) return 0;
    const nameBytes = arena.bytes(names);
    const valueBytes = arena.bytes(root);
    const base = arena.base(root);
    const last = arena.base(names) + nameAt;
    let valueAt = base + firstValueAt;
    let at = arena.base(names) + headerBytes;
    for (; at < last && valueBytes[valueAt] !== terminator; at += entryBytes(nameBytes, at)) {
      valueAt += entryBytes(valueBytes, valueAt);
    }
    if (valueBytes[valueAt] !== terminator) return valueAt - base;
    this.#isNext = at === last;
    return 0;
  }

  /** Points `value` at the field's value. Returns false if the field does not exist. */
  get(root: number, bytes: Uint8Array, start: number, end: number, value: Element): boolean {
    const at = this.find(root, bytes, start, end);
    if (at !== 0) read(this.#arena, root, at, value);
    return at !== 0;
  }

  /**
   * Sets the field to value[from, to). Returns 0 if the field is new and 1 if it existed. Returns
   * -1 and changes nothing if the form cannot hold the field.
   */
  set(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
  ): number {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const root = rootOf(arena, ref);
    const at = this.find(root, bytes, start, end);
    if (at === 0 && !this.#isNext && !this.#extend(root, bytes, start, end)) return -1;
    const moved =
      at === 0
        ? listpacks.append(root, value, from, to)
        : listpacks.replace(root, at, value, from, to);
    if (moved !== root) setRoot(arena, ref, moved);
    return at === 0 ? 0 : 1;
  }

  /** Appends a name to the form, provided that the hash already uses all of the form's names. */
  #extend(root: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const names = namesOf(arena, root);
    if (countFilled(arena, root) < entryCount(arena, names)) return false;
    return this.#forms.extend(formOf(arena, root), bytes, start, end);
  }

  /**
   * Deletes the field whose value is at `at`, but only if it is the hash's last field. Returns true
   * if the field was deleted.
   */
  deleteLast(ref: number, at: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (nextAt(arena, root, at) !== 0) return false;
    const moved = this.#listpacks.remove(root, at);
    if (moved !== root) setRoot(arena, ref, moved);
    return true;
  }
}

/**
 * Copies, measures and frees whole hashes, in any encoding. Operations on individual fields are in
 * hash.ts. `ref` is always the key's record, the memory block that stores the key.
 */
import type { Arena } from '../memory/arena.ts';
import type { Listpacks } from '../structures/listpack-editor.ts';
import type { Tables } from '../structures/table.ts';
import type { Fields } from './fields.ts';
import type { FilledForms } from './filled-form.ts';
import { HashCursor } from './hash-cursor.ts';
import type { TimedFields } from './timed-fields.ts';
import type { TimedListpacks } from './timed-listpack.ts';
import { fieldsOf, hasTimes, isListpack, leaveRoot } from './timed-root.ts';
import { encodingOf, encodings, freeingCursor, rootOf, setFreeingCursor } from './value.ts';
import type { ValueHost } from './value-host.ts';

/** The objects that modify hashes of each encoding. They are shared with `Hashes`. */
interface Editors {
  readonly listpacks: Listpacks;
  readonly forms: FilledForms;
  readonly fields: Fields;
  readonly timed: TimedFields;
  readonly timedSmall: TimedListpacks;
}

export class WholeHashes {
  readonly #arena: Arena;
  readonly #tables: Tables;
  readonly #listpacks: Listpacks;
  readonly #forms: FilledForms;
  readonly #fields: Fields;
  readonly #timed: TimedFields;
  readonly #timedSmall: TimedListpacks;
  readonly #inner: HashCursor;
  readonly #freed: number[] = [];

  constructor({ arena, tables }: ValueHost, editors: Editors) {
    this.#arena = arena;
    this.#tables = tables;
    this.#listpacks = editors.listpacks;
    this.#forms = editors.forms;
    this.#fields = editors.fields;
    this.#timed = editors.timed;
    this.#timedSmall = editors.timedSmall;
    this.#inner = new HashCursor(arena);
  }

  /** Copies the hash in its current encoding and returns the copy's root (top-level block). */
  copy(ref: number): number {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.listpack) {
      return this.#listpacks.copy(rootOf(arena, ref));
    }
    if (encodingOf(arena, ref) === encodings.form) return this.#forms.copy(rootOf(arena, ref));
    if (encodingOf(arena, ref) === encodings.timedListpack) return this.#timedSmall.copy(ref);
    if (hasTimes(arena, ref)) return this.#timed.copy(ref, (record) => this.#fields.copy(record));
    return this.#tables.copy(rootOf(arena, ref), (record) => this.#fields.copy(record));
  }

  /**
   * Returns the bytes used, excluding the key's record. For a hash table this is estimated from
   * `samples` fields, or from all fields if `samples` is 0.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.form) return this.#forms.bytesUsed(rootOf(arena, ref));
    const ofRoot = hasTimes(arena, ref) ? arena.sizeOf(rootOf(arena, ref)) : 0;
    if (isListpack(arena, ref)) return arena.sizeOf(fieldsOf(arena, ref)) + ofRoot;
    const inner = this.#inner;
    let bytes = 0;
    let looked = 0;
    inner.begin(ref);
    while ((samples === 0 || looked < samples) && inner.next()) {
      bytes += this.#fields.bytesUsed(inner.record);
      looked++;
    }
    const table = fieldsOf(arena, ref);
    const all = looked === 0 ? 0 : Math.round((bytes / looked) * this.#tables.count(table));
    const ofTimes = hasTimes(arena, ref) ? this.#timed.bytesUsed(ref) : 0;
    return this.#tables.bytesUsed(table) + all + ofTimes + ofRoot;
  }

  /**
   * Frees about `items` fields. After the last field, it also frees their container. Returns true
   * when everything is freed. The hash must not be used between calls.
   */
  freeSlice(ref: number, items: number): boolean {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.timedListpack) {
      leaveRoot(arena, ref, encodings.listpack);
    } else if (hasTimes(arena, ref) && !this.#timed.freeSlice(ref, items)) {
      return false;
    }
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.listpack) {
      arena.free(root);
      return true;
    }
    if (encodingOf(arena, ref) === encodings.form) {
      this.#forms.free(root);
      return true;
    }
    const freed = this.#freed;
    let entry = freeingCursor(arena, ref);
    for (let left = items; left > 0 && entry >= 0; left -= freed.length + 1) {
      freed.length = 0;
      entry = this.#tables.takeSegment(root, entry, freed);
      for (const record of freed) this.#fields.free(record);
    }
    if (entry >= 0) setFreeingCursor(arena, ref, entry);
    return entry < 0;
  }
}

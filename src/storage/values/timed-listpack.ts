/**
 * Small hashes with field TTLs ("timed" hashes): a listpack of (field, value, expiry time) triples
 * in insertion order. The hash's root block points to the listpack (timed-root.ts). A field that
 * has expired but is not deleted yet is hidden from readers.
 *
 * (1) An expiry time is an integer in Unix milliseconds, or 0 for a field without a TTL.
 */
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { ByteList } from '../structures/byte-list.ts';
import { Element } from '../structures/element.ts';
import {
  byteLength,
  count as entryCount,
  find,
  firstAt,
  integerAt,
  nextAt,
  read,
  readOne,
} from '../structures/listpack.ts';
import type { Listpacks } from '../structures/listpack-editor.ts';
import { createRoot, fieldsOf, leaveRoot, setFields } from './timed-root.ts';
import { encodings, rootOf, setEncoding, setRoot } from './value.ts';
import type { ValueHost } from './value-host.ts';

const entriesPerField = 3;
const never = 0;
/** Encoded size of the time entry of a field without a TTL. */
const neverBytes = 2;

/** Returns the number of fields, including hidden ones. */
export function countSmall(view: View, ref: number): number {
  return entryCount(view, fieldsOf(view, ref)) / entriesPerField;
}

/** Returns the earliest expiry time, or Infinity if no field has a TTL. */
export function nextSmall(view: View, ref: number): number {
  const listpack = fieldsOf(view, ref);
  let next = Number.POSITIVE_INFINITY;
  for (let at = firstAt(view, listpack); at !== 0;) {
    const timeAt = nextAt(view, listpack, nextAt(view, listpack, at));
    const atMs = integerAt(view, listpack, timeAt);
    if (atMs !== never && atMs < next) next = atMs;
    at = nextAt(view, listpack, timeAt);
  }
  return next;
}

export class TimedListpacks {
  readonly #host: ValueHost;
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #first = new Element();
  readonly #second = new Element();

  constructor(host: ValueHost, listpacks: Listpacks) {
    this.#host = host;
    this.#arena = host.arena;
    this.#listpacks = listpacks;
  }

  /** Converts a plain listpack to the timed encoding by adding a time entry to each field. */
  begin(ref: number): void {
    const arena = this.#arena;
    const pairs = rootOf(arena, ref);
    const room = byteLength(arena, pairs) + (entryCount(arena, pairs) >>> 1) * neverBytes;
    let listpack = this.#listpacks.create(room);
    for (let at = firstAt(arena, pairs); at !== 0;) {
      at = this.#readPair(pairs, at);
      listpack = this.#appendPair(listpack);
      listpack = this.#listpacks.appendInteger(listpack, never);
    }
    arena.free(pairs);
    setRoot(arena, ref, createRoot(arena, listpack, 0));
    setEncoding(arena, ref, encodings.timedListpack);
  }

  /** Converts a hash with no remaining TTLs back to a plain listpack. */
  makePlain(ref: number): void {
    const arena = this.#arena;
    const fields = fieldsOf(arena, ref);
    let pairs = this.#listpacks.create(byteLength(arena, fields));
    for (let at = firstAt(arena, fields); at !== 0;) {
      at = nextAt(arena, fields, this.#readPair(fields, at));
      pairs = this.#appendPair(pairs);
    }
    arena.free(fields);
    setFields(arena, ref, pairs);
    leaveRoot(arena, ref, encodings.listpack);
  }

  /** Returns the position of the field, or 0 if it is missing or hidden. */
  find(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const at = this.#findAny(ref, bytes, start, end);
    if (at === 0) return 0;
    const atMs = this.timeOf(ref, at);
    return atMs >= 0 && atMs < (this.#host.hidesBefore ?? 0) ? 0 : at;
  }

  /** Returns the expiry time of the field at `at`, or -1 if it has no TTL. */
  timeOf(ref: number, at: number): number {
    const listpack = fieldsOf(this.#arena, ref);
    const atMs = integerAt(this.#arena, listpack, this.#timeAt(listpack, at));
    return atMs === never ? -1 : atMs;
  }

  /** Points `element` at the value of the field at position `at`. */
  readValue(ref: number, at: number, element: Element): void {
    const listpack = fieldsOf(this.#arena, ref);
    read(this.#arena, listpack, nextAt(this.#arena, listpack, at), element);
  }

  /**
   * Sets the field bytes[start, end) to value[from, to), with the expiry time `atMs`, or without a
   * TTL if that is 0. If it is undefined, the field keeps its TTL. Returns true if the field is
   * new.
   */
  set(
    ref: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    value: Uint8Array,
    from: number,
    to: number,
    atMs: number | undefined,
  ): boolean {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const at = this.#findAny(ref, bytes, start, end);
    let listpack = fieldsOf(arena, ref);
    if (at === 0) {
      listpack = listpacks.append(listpack, bytes, start, end);
      listpack = listpacks.append(listpack, value, from, to);
      listpack = listpacks.appendInteger(listpack, atMs ?? never);
    } else {
      listpack = listpacks.replace(listpack, nextAt(arena, listpack, at), value, from, to);
      if (atMs !== undefined) {
        listpack = listpacks.replaceInteger(listpack, this.#timeAt(listpack, at), atMs);
      }
    }
    setFields(arena, ref, listpack);
    return at === 0;
  }

  /** Deletes a field, even a hidden one. Returns true if it existed. */
  delete(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const at = this.#findAny(ref, bytes, start, end);
    if (at === 0) return false;
    const listpack = fieldsOf(this.#arena, ref);
    setFields(this.#arena, ref, this.#listpacks.removeMany(listpack, at, entriesPerField));
    return true;
  }

  /** Sets the expiry time of the field at `at`. An `atMs` of 0 removes the TTL. */
  setTime(ref: number, at: number, atMs: number): void {
    const listpack = fieldsOf(this.#arena, ref);
    const timeAt = this.#timeAt(listpack, at);
    setFields(this.#arena, ref, this.#listpacks.replaceInteger(listpack, timeAt, atMs));
  }

  /** Counts the fields that expire before `beforeMs`. */
  countBefore(ref: number, beforeMs: number): number {
    const arena = this.#arena;
    const listpack = fieldsOf(arena, ref);
    let count = 0;
    for (let at = firstAt(arena, listpack); at !== 0;) {
      const timeAt = this.#timeAt(listpack, at);
      const atMs = integerAt(arena, listpack, timeAt);
      if (atMs !== never && atMs < beforeMs) count++;
      at = nextAt(arena, listpack, timeAt);
    }
    return count;
  }

  /**
   * Finds the fields that expire before `beforeMs`, and appends their names to `names`, earliest
   * expiry first. `most` limits the number of names.
   */
  collect(ref: number, beforeMs: number, most: number, names: ByteList): void {
    const arena = this.#arena;
    const listpack = fieldsOf(arena, ref);
    const name = this.#first;
    const found: { readonly atMs: number; readonly name: Uint8Array }[] = [];
    for (let at = firstAt(arena, listpack); at !== 0;) {
      const timeAt = this.#timeAt(listpack, at);
      const atMs = integerAt(arena, listpack, timeAt);
      if (atMs !== never && atMs < beforeMs) {
        read(arena, listpack, at, name);
        found.push({ atMs, name: name.bytes.slice(name.start, name.end) });
      }
      at = nextAt(arena, listpack, timeAt);
    }
    found.sort((one, other) => one.atMs - other.atMs);
    for (const field of found.slice(0, most)) names.push(field.name, 0, field.name.length);
  }

  /** Copies the hash and returns the root of the copy. */
  copy(ref: number): number {
    return createRoot(this.#arena, this.#listpacks.copy(fieldsOf(this.#arena, ref)), 0);
  }

  #findAny(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const listpack = fieldsOf(arena, ref);
    const first = firstAt(arena, listpack);
    return find(arena, listpack, first, bytes, start, end, entriesPerField - 1);
  }

  #timeAt(listpack: number, at: number): number {
    return nextAt(this.#arena, listpack, nextAt(this.#arena, listpack, at));
  }

  #readPair(listpack: number, at: number): number {
    const valueAt = readOne(this.#arena, listpack, at, this.#first);
    return readOne(this.#arena, listpack, valueAt, this.#second);
  }

  #appendPair(listpack: number): number {
    const field = this.#first;
    const value = this.#second;
    const appended = this.#listpacks.append(listpack, field.bytes, field.start, field.end);
    return this.#listpacks.append(appended, value.bytes, value.start, value.end);
  }
}

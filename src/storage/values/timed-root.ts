/**
 * The root (top-level memory block) of a timed hash, that is, a hash with field TTLs. The fields
 * are in a listpack (timed-listpack.ts) or a hash table (timed-fields.ts), as in other hashes.
 *
 *   word 0     the listpack or the table
 *   word 1     the table's tree of expiry times
 *   double 1   the time under which the keyspace indexes the hash (keyspace/field-index.ts)
 *
 * The keyspace indexes timed hashes by their earliest field expiry. A set with member TTLs is
 * stored and indexed like a large timed hash whose fields have no values.
 */
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import {
  type Encoding,
  encodingOf,
  encodings,
  expires,
  expiryOf,
  rootOf,
  setEncoding,
  setRoot,
} from './value.ts';

const rootBytes = 16;
export const fieldsWord = 0;
export const timesWord = 1;
const indexedDouble = 1;

/** The result of `indexedAt` for a hash that is not in the keyspace's index. */
export const notIndexed = -1;

/**
 * Returns true if the hash has a timed encoding. This can still be true just after the hash's last
 * TTL was removed.
 */
export function hasTimes(view: View, ref: number): boolean {
  const encoding = encodingOf(view, ref);
  return encoding === encodings.timedTable || encoding === encodings.timedListpack;
}

/**
 * Returns true for any listpack encoding: plain, timed or `form`. In the `form` encoding, the hash
 * shares its field names with other hashes (form.ts).
 */
export function isListpack(view: View, ref: number): boolean {
  const encoding = encodingOf(view, ref);
  return (
    encoding === encodings.listpack ||
    encoding === encodings.timedListpack ||
    encoding === encodings.form
  );
}

/** Returns the listpack or the table that holds the hash's fields. */
export function fieldsOf(view: View, ref: number): number {
  const root = rootOf(view, ref);
  return hasTimes(view, ref) ? view.i32(root, fieldsWord) : root;
}

/** Updates the reference after the listpack or table has moved. */
export function setFields(arena: Arena, ref: number, moved: number): void {
  if (hasTimes(arena, ref)) arena.setI32(rootOf(arena, ref), fieldsWord, moved);
  else setRoot(arena, ref, moved);
}

export function timesOf(view: View, ref: number): number {
  return view.i32(rootOf(view, ref), timesWord);
}

export function setTimes(arena: Arena, ref: number, times: number): void {
  arena.setI32(rootOf(arena, ref), timesWord, times);
}

/** Returns the time under which the keyspace indexes the hash. */
export function indexedAt(view: View, ref: number): number {
  return view.f64(rootOf(view, ref), indexedDouble);
}

export function setIndexedAt(arena: Arena, ref: number, atMs: number): void {
  arena.setF64(rootOf(arena, ref), indexedDouble, atMs);
}

/** Creates a root. `times` is the tree of expiry times, or 0 if `fields` is a listpack. */
export function createRoot(arena: Arena, fields: number, times: number): number {
  const root = arena.alloc(rootBytes);
  arena.setI32(root, fieldsWord, fields);
  arena.setI32(root, timesWord, times);
  arena.setF64(root, indexedDouble, notIndexed);
  return root;
}

/** Frees the timed root and makes its listpack or table the root of the hash. */
export function leaveRoot(arena: Arena, ref: number, encoding: Encoding): void {
  const root = rootOf(arena, ref);
  setRoot(arena, ref, arena.i32(root, fieldsWord));
  setEncoding(arena, ref, encoding);
  arena.free(root);
}

/** Returns a time before which neither the key nor any of its fields expires, or infinity. */
export function firstExpiryMs(view: View, ref: number): number {
  const keyMs = expires(view, ref) ? expiryOf(view, ref) : Number.POSITIVE_INFINITY;
  const fieldMs = hasTimes(view, ref) ? indexedAt(view, ref) : notIndexed;
  return fieldMs === notIndexed ? keyMs : Math.min(keyMs, fieldMs);
}

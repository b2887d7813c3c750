/**
 * A form is a list of field names that many small hashes share. A hash that uses a form stores only
 * its values. This suits application objects, which usually have the same fields, set in the same
 * order.
 *
 *   form     word 0 reference count | 1 listpack of names | 2 signature (forms.ts) | 3 -
 *   hash     listpack: the form, as a 32-bit integer | value | value | ...
 *
 * (1) A hash with n values uses the first n names of its form. Hashes that are built field by field
 *     can therefore share a form, and names can be appended to a form.
 * (2) A hash has at least one value, except within the command that empties and deletes it.
 * (3) A hash is serialized as an ordinary listpack of names and values (`pairsOf`).
 *
 * This file has the readers, which work on any `View` (live memory or a snapshot). The writers are
 * in filled-form.ts.
 */
import { copyStrides, sourceView, strideBytes } from '../base/bytes.ts';
import type { View } from '../memory/view.ts';
import { count, headerBytes } from '../structures/listpack.ts';
import { entryBytes, readInt32, terminator } from '../structures/listpack-entry.ts';

export const formWords = { users: 0, names: 1, signature: 2 } as const;

/**
 * Offset of the first value in a hash's listpack. The entry before that value refers to the form.
 * It takes 6 bytes: 5 for the reference and 1 for the entry's length.
 */
export const firstValueAt = headerBytes + 6;

export function formOf(view: View, root: number): number {
  return readInt32(view.bytes(root), view.base(root) + headerBytes + 1);
}

/** Returns the form's listpack of names, which starts with the hash's field names. */
export function namesOf(view: View, root: number): number {
  const form = formOf(view, root);
  // Unlike `i32`, this makes a snapshot keep a copy of the form for the next hash.
  return readInt32(view.bytes(form), view.base(form) + 4 * formWords.names);
}

/** Returns the number of fields in the hash. */
export function countFilled(view: View, root: number): number {
  return count(view, root) - 1;
}

const scratchBytesMin = 1024;
/** A scratch buffer larger than this is not reused. */
const scratchBytesMax = 1 << 20;
let scratch = new Uint8Array(scratchBytesMin);
let scratchView = new DataView(scratch.buffer);

/**
 * Returns an array that starts with the hash as a listpack of name-value pairs. The listpack's
 * header has its length. The result is valid until the next call.
 */
export function pairsOf(view: View, root: number): Uint8Array {
  const valueBytes = view.bytes(root);
  let valueAt = view.base(root);
  const names = namesOf(view, root);
  const nameBytes = view.bytes(names);
  let nameAt = view.base(names);
  const nameView = sourceView(nameBytes);
  const valueView = sourceView(valueBytes);
  const room = nameView.getInt32(nameAt, true) + valueView.getInt32(valueAt, true) + strideBytes;
  if (scratch.length < room || scratch.length > scratchBytesMax) {
    scratch = new Uint8Array(Math.max(room, scratchBytesMin));
    scratchView = new DataView(scratch.buffer);
  }
  nameAt += headerBytes;
  valueAt += firstValueAt;
  let to = headerBytes;
  let entries = 0;
  for (; valueBytes[valueAt] !== terminator; entries += 2) {
    const name = copyEntry(nameBytes, nameView, nameAt, to);
    const value = copyEntry(valueBytes, valueView, valueAt, to + name);
    nameAt += name;
    valueAt += value;
    to += name + value;
  }
  scratch[to++] = terminator;
  scratchView.setInt32(0, to, true);
  scratchView.setUint16(4, Math.min(entries, 0xffff), true);
  return scratch;
}

/** Copies an entry to `scratch` and returns its length. */
function copyEntry(bytes: Uint8Array, source: DataView, at: number, to: number): number {
  const length = entryBytes(bytes, at);
  if (at + length + strideBytes > bytes.length) scratch.set(bytes.subarray(at, at + length), to);
  else copyStrides(source, at, length, scratchView, to);
  return length;
}

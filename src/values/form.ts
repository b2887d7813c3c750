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
import type { View } from '../memory/view.ts';
import { byteLength, count, headerBytes } from '../structures/listpack.ts';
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
  return view.i32(formOf(view, root), formWords.names);
}

/** Returns the number of fields in the hash. */
export function countFilled(view: View, root: number): number {
  return count(view, root) - 1;
}

const scratchBytesMin = 1024;
/** A scratch buffer larger than this is not reused. */
const scratchBytesMax = 1 << 20;
let scratch = new Uint8Array(scratchBytesMin);

/** Returns the hash as a listpack of name-value pairs. The result is valid until the next call. */
export function pairsOf(view: View, root: number): Uint8Array {
  const names = namesOf(view, root);
  const lengthMax = byteLength(view, names) + byteLength(view, root);
  if (scratch.length < lengthMax || scratch.length > scratchBytesMax) {
    scratch = new Uint8Array(Math.max(lengthMax, scratchBytesMin));
  }
  const nameBytes = view.bytes(names);
  const valueBytes = view.bytes(root);
  let nameAt = view.base(names) + headerBytes;
  let valueAt = view.base(root) + firstValueAt;
  let to = headerBytes;
  let entries = 0;
  for (; valueBytes[valueAt] !== terminator; entries += 2) {
    const name = entryBytes(nameBytes, nameAt);
    const value = entryBytes(valueBytes, valueAt);
    for (let i = 0; i < name; i++) scratch[to + i] = nameBytes[nameAt + i];
    for (let i = 0; i < value; i++) scratch[to + name + i] = valueBytes[valueAt + i];
    nameAt += name;
    valueAt += value;
    to += name + value;
  }
  scratch[to++] = terminator;
  const storedCount = Math.min(entries, 0xffff);
  for (let i = 0; i < 4; i++) scratch[i] = to >>> (8 * i);
  for (let i = 0; i < 2; i++) scratch[4 + i] = storedCount >>> (8 * i);
  return scratch.subarray(0, to);
}

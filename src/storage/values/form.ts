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
import { copyBytes, copyStrides, sourceView, strideBytes } from '../../common/base/bytes.ts';
import type { View } from '../memory/view.ts';
import { count, headerBytes } from '../structures/listpack.ts';
import {
  entryBytes,
  readInt32,
  shortEntryBytes,
  terminator,
} from '../structures/listpack-entry.ts';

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

const scratch = new Uint8Array(32_768);
const scratchView = new DataView(scratch.buffer);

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
  const pairs = room <= scratch.length ? scratch : new Uint8Array(room);
  const hasSlack = nameAt + room <= nameBytes.length && valueAt + room <= valueBytes.length;
  const usesStrides = pairs === scratch && hasSlack;
  nameAt += headerBytes;
  valueAt += firstValueAt;
  let to = headerBytes;
  let entries = 0;
  for (; valueBytes[valueAt] !== terminator; entries += 2) {
    const name = shortEntryBytes[nameBytes[nameAt]] || entryBytes(nameBytes, nameAt);
    const value = shortEntryBytes[valueBytes[valueAt]] || entryBytes(valueBytes, valueAt);
    if (usesStrides) {
      copyStrides(nameView, nameAt, name, scratchView, to);
      copyStrides(valueView, valueAt, value, scratchView, to + name);
    } else {
      copyBytes(nameBytes, nameAt, nameAt + name, pairs, to);
      copyBytes(valueBytes, valueAt, valueAt + value, pairs, to + name);
    }
    nameAt += name;
    valueAt += value;
    to += name + value;
  }
  pairs[to++] = terminator;
  const header = pairs === scratch ? scratchView : sourceView(pairs);
  header.setInt32(0, to, true);
  header.setUint16(4, entries, true);
  return pairs;
}

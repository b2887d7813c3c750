/**
 * Converts an untrusted listpack of name-value pairs to the listpack of a hash with a form
 * (form.ts), which holds only the values. One pass validates, compares and copies, because this is
 * most of the work of loading small hashes.
 *
 * (1) Only listpacks that `checkListpack` accepts are converted. A name needs no check of its own,
 *     because it equals an entry of the form byte for byte.
 * (2) Unusual listpacks are declined even if they are valid. The caller has a general path.
 */
import { copyStrides, sourceView, strideBytes } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import { emptyBytes, headerBytes } from '../structures/listpack.ts';
import { checkedEntryBytes, type ListpackBytes } from '../structures/listpack-check.ts';
import { integer32, shortEntryBytes, terminator } from '../structures/listpack-entry.ts';
import { firstValueAt, formWords } from './form.ts';

const pairsBytesMax = 32_768;
const scratch = new Int32Array((firstValueAt + pairsBytesMax + strideBytes) / 4);
const scratchView = new DataView(scratch.buffer);

/** Returns a new block if the pairs have the form's first names, up to `fieldsMax`, or else 0. */
export function valuesOfPairs(
  arena: Arena,
  form: number,
  { bytes, end, start }: ListpackBytes,
  fieldsMax: number,
): number {
  const size = end - start;
  if (size <= emptyBytes || size > pairsBytesMax || end + strideBytes > bytes.length) return 0;
  const source = sourceView(bytes);
  if (source.getInt32(start, true) !== size || bytes[end - 1] !== terminator) return 0;
  const entries = source.getUint16(start + 4, true);
  if ((entries & 1) !== 0 || entries >> 1 > fieldsMax) return 0;
  const names = arena.i32(form, formWords.names);
  const length = copyValues(bytes, start, end - 1, arena.dataView(names), arena.base(names));
  if (length === 0) return 0;
  scratchView.setInt32(0, length, true);
  scratchView.setUint16(4, (entries >> 1) + 1, true);
  scratchView.setUint8(headerBytes, integer32);
  scratchView.setInt32(headerBytes + 1, form, true);
  scratchView.setUint8(headerBytes + 5, 5);
  const root = arena.allocUnfilled(length);
  const words = arena.words(root);
  const base = arena.base(root) >> 2;
  const count = (length + 3) >> 2;
  arena.willWrite(root, 0, count << 2);
  for (let i = 0; i < count; i++) words[base + i] = scratch[i];
  return root;
}

/**
 * Copies the values and the terminator, which is at `last`, to `scratch`. Returns their end there,
 * or 0. @hot bench/micro/rdb.ts
 */
function copyValues(
  bytes: Uint8Array,
  start: number,
  last: number,
  names: DataView,
  namesStart: number,
): number {
  const source = sourceView(bytes);
  let at = start + headerBytes;
  let nameAt = namesStart + headerBytes;
  let to = firstValueAt;
  for (let left = source.getUint16(start + 4, true); left > 0; left -= 2) {
    const name = shortEntryBytes[names.getUint8(nameAt)];
    if (name === 0 || at + name >= last) return 0;
    // The last word of a very short name begins before it.
    let differences =
      source.getInt32(at + name - 4, true) ^ names.getInt32(nameAt + name - 4, true);
    if (name < 4) differences >>= 32 - 8 * name;
    for (let i = 0; i < name - 4; i += 4) {
      differences |= source.getInt32(at + i, true) ^ names.getInt32(nameAt + i, true);
    }
    at += name;
    nameAt += name;
    const value = checkedEntryBytes(bytes, at, last);
    if (differences !== 0 || value === 0) return 0;
    copyStrides(source, at, value, scratchView, to);
    at += value;
    to += value;
  }
  scratchView.setUint8(to, terminator);
  return at === last ? to + 1 : 0;
}

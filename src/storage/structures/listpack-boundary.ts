/**
 * Boundary entries: the listpack entries whose encoded part has exactly 2^14 - 1, 2^21 - 1 or
 * 2^28 - 1 bytes. Servers disagree about the size of their back-length, and each reads only its own
 * form (docs/formats/listpack.md). In memory, they always have the long form.
 *
 *   long    00 ff ff      short    7f ff      (for 16,383 bytes)
 */
import { emptyBytes, headerBytes } from './listpack.ts';
import {
  backLengthBytes,
  encodedBytes,
  entryBytes,
  readInt32,
  string32,
} from './listpack-entry.ts';

export type BackLengthForm = 'long' | 'short';

export const boundaryBytesMin = 16_383;
const boundaries = [boundaryBytesMin, 2_097_151, 268_435_455];

export function isBoundaryEntry(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === string32 && boundaries.includes(encodedBytes(bytes, at));
}

/** Returns true if the valid listpack at `start` has a boundary entry. */
export function hasBoundaryEntry(bytes: Uint8Array, start: number): boolean {
  const last = start + readInt32(bytes, start) - 1;
  for (let at = start + headerBytes; last - at > boundaryBytesMin; at += entryBytes(bytes, at)) {
    if (isBoundaryEntry(bytes, at)) return true;
  }
  return false;
}

/**
 * Returns a copy of a listpack in which every boundary entry has the given form, or undefined if
 * there is nothing to change. The input need not be valid. If it is not, neither is the result.
 */
export function withBackLengths(
  listpack: Uint8Array,
  form: BackLengthForm,
): Uint8Array | undefined {
  const { length } = listpack;
  if (length < emptyBytes || readInt32(listpack, 0) !== length) return undefined;
  const isLong = form === 'long';
  /** The positions of the back-lengths that have the other form. */
  const places: number[] = [];
  for (let at = headerBytes; length - at > boundaryBytesMin;) {
    const encoded = encodedBytes(listpack, at);
    if (encoded === 0) return undefined;
    const isBoundary = isBoundaryEntry(listpack, at);
    const isShort = isBoundary && listpack[at + encoded] === 0x7f;
    if (isBoundary && isShort === isLong) places.push(at + encoded);
    at += encoded + backLengthBytes(encoded) - (isShort ? 1 : 0);
  }
  if (places.length === 0) return undefined;
  const [hadBytes, head] = isLong ? [1, [0x00, 0xff]] : [2, [0x7f]];
  const result = new Uint8Array(length + places.length * (head.length - hadBytes));
  let from = 0;
  let to = 0;
  for (const place of places) {
    result.set(listpack.subarray(from, place), to);
    to += place - from;
    result.set(head, to);
    to += head.length;
    from = place + hadBytes;
  }
  result.set(listpack.subarray(from), to);
  new DataView(result.buffer).setUint32(0, result.length, true);
  return result;
}

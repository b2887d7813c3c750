/**
 * Validates a listpack that comes from outside (RDB, RESTORE, MIGRATE) before the server uses it,
 * because the code that reads listpacks trusts their bytes. The checks cover the total length, the
 * terminator and the count. They also cover the encoding, bounds and back-length (the trailing
 * length field) of every entry.
 *
 * As in Redis, an integer need not use its shortest encoding, so integers must be compared by value
 * rather than by their bytes.
 */
import { countUnknown, emptyBytes, headerBytes } from './listpack.ts';
import { withBackLengths } from './listpack-boundary.ts';
import {
  backLengthBytes,
  encodedBytes,
  readInt32,
  shortEntryBytes,
  string32,
  terminator,
} from './listpack-entry.ts';

/** A range of bytes that holds a listpack. */
export interface ListpackBytes {
  bytes: Uint8Array;
  start: number;
  end: number;
}

/**
 * Like `checkListpack`, but also accepts short back-lengths (listpack-boundary.ts). If there are
 * any, `listpack` is pointed at a converted copy.
 */
export function acceptListpack(listpack: ListpackBytes): number {
  const { bytes, end, start } = listpack;
  const count = checkListpack(bytes, start, end);
  const converted = count < 0 ? withBackLengths(bytes.subarray(start, end), 'long') : undefined;
  if (converted === undefined) return count;
  Object.assign(listpack, { bytes: converted, start: 0, end: converted.length });
  return checkListpack(converted, 0, converted.length);
}

/** Returns the number of elements, or -1 if bytes[start, end) is not exactly one valid listpack. */
export function checkListpack(bytes: Uint8Array, start: number, end: number): number {
  const length = end - start;
  if (length < emptyBytes) return -1;
  if (readInt32(bytes, start) >>> 0 !== length) return -1;
  const last = end - 1;
  if (bytes[last] !== terminator) return -1;
  let count = 0;
  let at = start + headerBytes;
  for (; at < last; count++) {
    const entry = checkedEntryBytes(bytes, at, last);
    if (entry === 0) return -1;
    at += entry;
  }
  const storedCount = bytes[start + 4] | (bytes[start + 5] << 8);
  return storedCount === countUnknown || storedCount === count ? count : -1;
}

/** Returns the size of the entry at `at`, or 0 if it is invalid or extends past `last`. */
export function checkedEntryBytes(bytes: Uint8Array, at: number, last: number): number {
  const size = shortEntryBytes[bytes[at]];
  if (size === 0) return checkedLongEntryBytes(bytes, at, last);
  return at + size <= last && bytes[at + size - 1] === size - 1 ? size : 0;
}

function checkedLongEntryBytes(bytes: Uint8Array, at: number, last: number): number {
  const head = bytes[at];
  const headBytes = head < string32 ? 2 : head === string32 ? 5 : 1;
  if (last - at < headBytes) return 0;
  const encoded = encodedBytes(bytes, at);
  if (encoded === 0) return 0;
  const backBytes = backLengthBytes(encoded);
  if (encoded + backBytes > last - at) return 0;
  return backLengthIs(bytes, at + encoded, encoded) ? encoded + backBytes : 0;
}

/** Returns true if the back-length at `at` is the canonical form of the length `encoded`. */
function backLengthIs(bytes: Uint8Array, at: number, encoded: number): boolean {
  let left = encoded;
  for (let i = backLengthBytes(encoded) - 1; i > 0; i--) {
    if (bytes[at + i] !== ((left & 0x7f) | 0x80)) return false;
    left = Math.floor(left / 128);
  }
  return bytes[at] === left;
}

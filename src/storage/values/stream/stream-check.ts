/**
 * Validates a stream node that comes from outside the server, such as from an RDB file. The node's
 * listpack structure must already have been checked. This validation is needed because iterators
 * trust a node's counts, flags and lengths.
 */
import { headerBytes } from '../../structures/listpack.ts';
import { entryBytes, isString, terminator } from '../../structures/listpack-entry.ts';
import { entryFlags, integerHigh, integerOf } from './stream-cursor.ts';

/** An entry's flags must fit in one byte, so that setting a flag does not move any data. */
const flagsMax = 127;

let at = 0;

/** Consumes a non-negative integer. Returns -1 for anything else. */
function takeCount(bytes: Uint8Array): number {
  if (bytes[at] === terminator || isString(bytes[at])) return -1;
  const value = integerOf(bytes, at);
  const isCount = integerHigh === 0 && value >= 0;
  at += entryBytes(bytes, at);
  return isCount ? value : -1;
}

/** Skips `elements` elements. Returns false if there are fewer. */
function skip(bytes: Uint8Array, elements: number): boolean {
  for (let left = elements; left > 0; left--) {
    if (bytes[at] === terminator) return false;
    at += entryBytes(bytes, at);
  }
  return true;
}

/** Returns the number of live entries in the node at `start`, or -1 if the node is invalid. */
export function checkStreamNode(bytes: Uint8Array, start: number): number {
  at = start + headerBytes;
  const entries = takeCount(bytes);
  const deleted = takeCount(bytes);
  const fields = takeCount(bytes);
  if (entries < 0 || deleted < 0 || fields < 0) return -1;
  if (!skip(bytes, fields) || takeCount(bytes) !== 0) return -1;
  let flagged = 0;
  for (let left = entries + deleted; left > 0; left--) {
    const flags = checkEntry(bytes, fields);
    if (flags < 0) return -1;
    if ((flags & entryFlags.deleted) !== 0) flagged++;
  }
  return flagged === deleted && bytes[at] === terminator ? entries : -1;
}

/** Consumes the next entry and returns its flags, or -1 if it is invalid. */
function checkEntry(bytes: Uint8Array, fields: number): number {
  if (bytes[at] > flagsMax) return -1;
  const flags = takeCount(bytes);
  for (let i = 0; i < 2; i++) {
    if (bytes[at] === terminator || isString(bytes[at])) return -1;
    at += entryBytes(bytes, at);
  }
  let pieces = fields;
  if ((flags & entryFlags.sameFields) === 0) {
    const own = takeCount(bytes);
    if (own < 0) return -1;
    pieces = 2 * own;
  }
  if (!skip(bytes, pieces)) return -1;
  const storedCount = takeCount(bytes);
  return storedCount === pieces + ((flags & entryFlags.sameFields) === 0 ? 4 : 3) ? flags : -1;
}

/**
 * The scan cursors that clients see. Redis's cursors are small numbers, so clients keep them in
 * signed 32-bit integers, or print them with the 14 digits of a Lua number.
 *
 * In Raft mode a cursor also has a tag, which is derived from the hash key. A table is scanned in
 * the order of its hashes, so a position means nothing to a server with another hash key. A client
 * can reach such a server without noticing, and would miss elements.
 *
 *     bits 32 to 46: tag, never 0     bit 31: 0     bits 29 and 30: tag     bits 0 to 28: position
 *
 * (1) A cursor has at most 14 digits.
 * (2) A cursor that was truncated to 32 bits is positive, and continues its scan on any server.
 */
import { assert } from '../../common/base/assert.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import type { Hasher } from './hasher.ts';

const positions = 2 ** 29;
const truncatedLimit = 2 ** 31;
const highTagUnit = 2 ** 32;
const highTags = Math.floor(1e14 / highTagUnit) - 1;
const tagText = latin1Bytes('scan cursor');
/** A table's cursor consists of a field, which is a multiple of 8, and a prefix; see table.ts. */
const prefixes = 2 ** 20;
const fieldStep = 8 * prefixes;

/** Returns the client's cursor for a cursor of `Tables.scan`. */
export function clientCursor(tableCursor: number): number {
  const prefix = tableCursor % fieldStep;
  assert(prefix < prefixes, 'scan: the field of a cursor is a multiple of 8');
  return Math.floor(tableCursor / fieldStep) * prefixes + prefix;
}

/** The inverse of `clientCursor`. It ignores the tag. */
export function tableCursor(cursor: number): number {
  return Math.floor((cursor % positions) / prefixes) * fieldStep + (cursor % prefixes);
}

function tagOf(hasher: Hasher): number {
  const hash = hasher.hash(tagText, 0, tagText.length);
  return (1 + ((hash >>> 2) % highTags)) * highTagUnit + (hash & 3) * positions;
}

export function taggedCursor(hasher: Hasher, cursor: number): number {
  return cursor === 0 ? 0 : tagOf(hasher) + cursor;
}

/** Returns true if the cursor continues a scan that began under another hash key. */
export function isForeignCursor(hasher: Hasher, cursor: number): boolean {
  return cursor >= truncatedLimit && cursor - (cursor % positions) !== tagOf(hasher);
}

/** Returns true if a client has replaced a tagged cursor by its largest 32-bit integer. */
export function isClampedCursor(cursor: number): boolean {
  return cursor === truncatedLimit - 1 || cursor === highTagUnit - 1;
}

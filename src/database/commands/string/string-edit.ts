/** Prepares strings for in-place modification by SETRANGE, APPEND, SETBIT and BITFIELD. */

import { encodingOf, encodings } from '../../../storage/values/value.ts';
import { requireRoom } from '../../engine/allocation-guard.ts';
import type { Context } from '../../engine/context.ts';

/** The memory that is kept in reserve for writes covers a string of this length. */
const smallBytesMax = 1024 * 1024;

/**
 * Prepares the string value of the key at argument 1, so that the caller can write to it through
 * `stringBlock` and `stringAt`. The string is zero-padded to at least `length` bytes. `ref` refers
 * to the key's record in memory, or is 0 to create the key. Returns the new reference, because the
 * record may have moved.
 */
export function editString(ctx: Context, ref: number, length: number): number {
  const { args, db, keyspace } = ctx;
  const { arena, records } = keyspace;
  if (ref === 0) {
    if (length > smallBytesMax) requireRoom(ctx, length);
    return db.addZeros(args.bytes, args.start(1), args.end(1), length);
  }
  const encoding = encodingOf(arena, ref);
  const isText = encoding !== encodings.int;
  const isReady = encoding === encodings.raw || encoding === encodings.block;
  if (isReady && records.stringLength(ref) >= length) return ref;
  const newLength = Math.max(length, isText ? records.stringLength(ref) : 0);
  if (newLength > smallBytesMax) requireRoom(ctx, newLength);
  const text = isText ? ref : db.convertIntegerToRaw(ref);
  return db.growString(text, Math.max(length, records.stringLength(text)));
}

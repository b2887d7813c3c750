/**
 * Array commands that use the position of the last insertion. ARINSERT stores values after that
 * position. ARRING does the same in a ring buffer, overwriting the oldest value when the ring is
 * full.
 *
 * (1) A ring is an ordinary array. Its length equals the ring size once the ring is full, and is
 *     smaller until then. When the size changes, the values are reordered from oldest to newest,
 *     starting at index 0. If the ring has holes (unused indexes), reordering keeps only the values
 *     that are newer than every hole.
 */
import { addIntegers, type Integer, readUint64, uint64Max } from '../../../common/base/integer.ts';
import { Element } from '../../../storage/structures/element.ts';
import { setRoot } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import {
  arrayChanged,
  indexAt,
  readArray,
  replyIndex,
  replyPositions,
  writeArray,
} from './command-support.ts';
import { countOf, insertedAt } from './cursor.ts';
import { arraysOf, arrayTag } from './tag.ts';

const element = new Element();

/** Returns the next insertion index, without wrapping. */
function nextOf({ keyspace }: Context, root: number): Integer {
  const inserted = insertedAt(keyspace.arena, root);
  return inserted === undefined ? 0 : addIntegers(inserted, 1);
}

/** ARINSERT key value [value ...] */
export function arinsert(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const arrays = arraysOf(keyspace.values);
  const values = args.count - 2;
  const root = writeArray(ctx);
  const first = nextOf(ctx, root);
  if (addIntegers(first, values) > uint64Max) fail('ERR insert index overflow');
  arrays.setAll(root, first, args, 2, args.count);
  const last = addIntegers(first, values - 1);
  arrays.setInserted(root, last);
  arrayChanged(ctx, 'arinsert', values);
  replyIndex(reply, last);
}

/** ARSEEK key index */
export function arseek(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  // One past the maximum index is accepted, and means that nothing more can be inserted.
  const isEnd = readUint64(args.bytes, args.start(2), args.end(2)) === uint64Max;
  const next = isEnd ? uint64Max : indexAt(args, 2);
  const isThere = ctx.writeType(1, arrayTag) !== 0;
  if (isThere) {
    const inserted = next === 0 ? undefined : addIntegers(next, -1);
    arraysOf(keyspace.values).setInserted(writeArray(ctx), inserted);
    arrayChanged(ctx, 'arseek', 1);
  }
  reply.integer(isThere ? 1 : 0);
}

/** ARNEXT key */
export function arnext(ctx: Context): void {
  const root = readArray(ctx);
  const next = root === 0 ? 0 : nextOf(ctx, root);
  if (next === uint64Max) ctx.reply.nullBulk();
  else replyIndex(ctx.reply, next);
}

// Rings.

/** ARRING key size value [value ...] */
export function arring(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const arrays = arraysOf(keyspace.values);
  const exact = args.safeInteger(2);
  const size: Integer = Number.isNaN(exact) ? args.int64(2, 'ERR invalid size') : exact;
  if (size <= 0) fail('ERR size must be positive');
  const root = ringOf(ctx, size);
  let index: Integer = 0;
  for (let at = 3; at < args.count;) {
    const first = remainder(nextOf(ctx, root), size);
    const count = Math.min(args.count - at, Number(addIntegers(size, -first)));
    arrays.setAll(root, first, args, at, at + count);
    at += count;
    index = addIntegers(first, count - 1);
    arrays.setInserted(root, index);
  }
  arrayChanged(ctx, 'arring', args.count - 3);
  replyIndex(reply, index);
}

function remainder(index: Integer, size: Integer): Integer {
  if (index < size) return index;
  if (typeof index === 'number' && typeof size === 'number') return index % size;
  return addIntegers(BigInt(index) % BigInt(size), 0);
}

/** Returns the root block of the array in argument 1, after resizing the ring if necessary. */
function ringOf(ctx: Context, size: Integer): number {
  const { arena, values } = ctx.keyspace;
  const root = writeArray(ctx);
  const length = arraysOf(values).length(root);
  const inserted = insertedAt(arena, root);
  // If a ring has wrapped around, it must be reordered before it grows, so that the new space
  // follows the newest value.
  const hasWrapped = inserted !== undefined && addIntegers(inserted, 1) < length;
  if (length === 0 || (size >= length && (size === length || !hasWrapped))) return root;
  const reordered = newestFirst(ctx, root, length, size < length ? size : length);
  setRoot(arena, ctx.write(1), reordered);
  arraysOf(values).free(root);
  return reordered;
}

/**
 * Copies the newest values into a new array, oldest first, and returns that array's root. `most`
 * limits the number of values.
 */
function newestFirst(ctx: Context, root: number, length: Integer, most: Integer): number {
  const { arena, values } = ctx.keyspace;
  const arrays = arraysOf(values);
  const made = arrays.create();
  const last = addIntegers(length, -1);
  const before = (index: Integer) => (index === 0 ? last : addIntegers(index, -1));
  const after = (index: Integer) => (index === last ? 0 : addIntegers(index, 1));
  let from: Integer = remainder(insertedAt(arena, root) ?? last, length);
  let kept = 0;
  for (; kept < most && arrays.read(root, from, element); kept++) from = before(from);
  for (let i = 0; i < kept; i++) {
    from = after(from);
    arrays.read(root, from, element);
    arrays.set(made, i, element.bytes, element.start, element.end);
  }
  if (kept > 0) arrays.setInserted(made, kept - 1);
  return made;
}

/** ARLASTITEMS key count [REV] */
export function arlastitems(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const asked = args.integer(2, 'ERR invalid COUNT');
  const isReversed = args.count === 4 && args.is(3, 'rev');
  if (asked > 0 && args.count === 4 && !isReversed) fail(replyErrors.syntax);
  if (asked > 0 && args.count > 4) fail(wrongArity('arlastitems'));
  const root = asked > 0 ? readArray(ctx) : 0;
  const length = root === 0 ? 0 : arraysOf(keyspace.values).length(root);
  const count = root === 0 ? 0 : Math.min(asked, countOf(keyspace.arena, root));
  if (count <= 0) {
    reply.array(0);
    return;
  }
  const inserted = insertedAt(keyspace.arena, root);
  const end = addIntegers(length, -1);
  const newest = inserted ?? end;
  // The items run from the newest down to index 0, then continue from the end of the array.
  const room = addIntegers(newest, 1);
  const isWhole = count <= room;
  const oldest = isWhole ? addIntegers(newest, 1 - count) : 0;
  const wrapped = isWhole ? end : addIntegers(end, Number(room) - count + 1);
  reply.array(count);
  if (isReversed) replyPositions(ctx, root, newest, oldest);
  if (!isWhole && isReversed) replyPositions(ctx, root, end, wrapped);
  if (!isWhole && !isReversed) replyPositions(ctx, root, wrapped, end);
  if (!isReversed) replyPositions(ctx, root, oldest, newest);
}

/** Helpers shared by the array commands: index parsing, key lookup and replies. */
import { addIntegers, type Integer, readUint64, uint64Max } from '../../../common/base/integer.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import { replyElement } from '../../commands/reply-element.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { ArrayCursor } from './cursor.ts';
import { arraysOf, arrayTag } from './tag.ts';

/**
 * The maximum number of positions in a range reply, including holes (unused indexes). Redis has the
 * same limit.
 */
export const positionsMax = 1_000_000;
const int64Max = 2n ** 63n - 1n;
const badIndex = 'ERR invalid array index';
const element = new Element();

/** Parses an index of at most 2^64 - 2. */
export function indexAt(args: Args, at: number): Integer {
  const index = readUint64(args.bytes, args.start(at), args.end(at));
  if (typeof index === 'number') return index;
  return index === undefined || index === uint64Max ? fail(badIndex) : index;
}

/** Returns the root block of the array in argument 1 for reading, or 0 if the key is missing. */
export function readArray(ctx: Context): number {
  const ref = ctx.readType(1, arrayTag);
  return ref === 0 ? 0 : rootOf(ctx.keyspace.arena, ref);
}

/**
 * Returns the root block of the array in argument 1 for writing. If the key does not exist, creates
 * an empty array.
 */
export function writeArray(ctx: Context): number {
  const { args, db, keyspace } = ctx;
  const ref = ctx.writeType(1, arrayTag);
  if (ref !== 0) return rootOf(keyspace.arena, ref);
  const root = arraysOf(keyspace.values).create();
  db.addCollection(args.bytes, args.start(1), args.end(1), arrayTag, encodings.registered, root);
  return root;
}

/** Reports that `places` elements of the array in argument 1 were changed. */
export function arrayChanged(ctx: Context, event: string, places: number): void {
  ctx.changed(1, eventClasses.array, event);
  ctx.dirty(places - 1);
}

/** An index beyond 63 bits does not fit a RESP integer and is sent as a big number. */
export function replyIndex(reply: ReplyWriter, index: Integer): void {
  if (typeof index === 'number') reply.integer(index);
  else if (index <= int64Max) reply.bigint(index);
  else reply.bigNumber(String(index));
}

/** Replies with every position from `from` to `to`, in either direction, with null for holes. */
export function replyPositions(ctx: Context, root: number, from: Integer, to: Integer): void {
  const { keyspace, reply } = ctx;
  const cursor = new ArrayCursor(keyspace.arena);
  const step = from <= to ? 1 : -1;
  const replyHoles = (end: Integer) => {
    for (let left = step * Number(addIntegers(end, -next)); left > 0; left--) reply.nullBulk();
  };
  let next = from;
  if (root !== 0) cursor.begin(root, from, to);
  while (root !== 0 && !reply.isOverflown && cursor.next()) {
    const { index } = cursor;
    replyHoles(index);
    cursor.read(element);
    replyElement(reply, element);
    next = addIntegers(index, step);
  }
  replyHoles(addIntegers(to, step));
}

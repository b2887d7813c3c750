/** Helpers shared by the list commands, for creating, modifying and deleting lists. */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { listLength } from '../../../storage/values/list.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

/** Adds an empty list under the key at argument `index`. Returns its record (keyspace entry). */
export function addList({ args, db, keyspace }: Context, index: number): number {
  const root = keyspace.values.lists.create();
  const start = args.start(index);
  const end = args.end(index);
  return db.addCollection(args.bytes, start, end, types.list, encodings.listpack, root);
}

/** Signals to WATCH and client-side caches that the key at argument `index` was modified. */
export function touched({ args, db, engine }: Context, index: number): void {
  engine.changed(db.index, args.bytes, args.start(index), args.end(index));
}

/** Call after adding elements to the list at argument `index`. BLMOVEM EXACTLY waits for that. */
export function lengthened(ctx: Context, index: number): void {
  if (ctx.engine.blocking.awaitingGrowth > 0) ctx.gained(index);
}

/**
 * Call after removing elements. Deletes the key if the list is empty. Otherwise, converts the list
 * to a listpack if it has become small enough.
 */
export function shortened(ctx: Context, index: number, ref: number): void {
  const { arena, values } = ctx.keyspace;
  if (listLength(arena, ref) > 0) {
    values.lists.shrink(ref);
    return;
  }
  ctx.db.delete(ref);
  ctx.notify(index, eventClasses.generic, 'del');
}

/** Call after popping `count` elements from the list at argument `index`. */
export function popped(
  ctx: Context,
  index: number,
  ref: number,
  isHead: boolean,
  count: number,
): void {
  ctx.notify(index, eventClasses.list, isHead ? 'lpop' : 'rpop');
  shortened(ctx, index, ref);
  touched(ctx, index);
  ctx.dirty(count);
}

/** Parses LEFT or RIGHT. Returns true for LEFT, the head of the list. */
export function isLeft({ args }: Context, index: number): boolean {
  if (args.is(index, 'right')) return false;
  return args.is(index, 'left') || fail(replyErrors.syntax);
}

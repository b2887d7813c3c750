/** LMOVE and RPOPLPUSH: move an element between the ends of two lists, or of the same list. */
import type { Context } from '../../engine/context.ts';
import { eventClasses } from '../../keyspace/events.ts';
import { Element } from '../../structures/element.ts';
import { encodingOf, encodings, types } from '../../values/value.ts';
import { addList, isLeft, popped, touched } from './list-changes.ts';

/** Elements up to this size are copied through a reused buffer. */
const carriedBytesKept = 16_384;

const element = new Element();
const kept = new Uint8Array(carriedBytesKept);

/** LMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> */
export function lmove(ctx: Context): void {
  const isFromHead = isLeft(ctx, 3);
  if (!moveElement(ctx, isFromHead, isLeft(ctx, 4))) ctx.reply.nullBulk();
}

/** RPOPLPUSH source destination */
export function rpoplpush(ctx: Context): void {
  if (!moveElement(ctx, false, true)) ctx.reply.nullBulk();
}

/**
 * Moves an element from the list at argument 1 to the list at argument 2, and replies with the
 * element. Returns false if the source list does not exist.
 */
export function moveElement(ctx: Context, isFromHead: boolean, isToHead: boolean): boolean {
  const { arena, values } = ctx.keyspace;
  const { lists } = values;
  const source = ctx.writeType(1, types.list);
  if (source === 0) return false;
  const found = ctx.writeType(2, types.list);
  if (isFromHead) lists.readHead(source, element);
  else lists.readTail(source, element);
  const length = element.length;
  // Redis pops an integer from a quicklist as a number, not as text. It therefore counts the
  // element's length as 0 when it decides whether the target list has outgrown its listpack.
  const isNumber = element.isInteger && encodingOf(arena, source) === encodings.quicklist;
  const carried = carry(length);
  if (isFromHead) lists.popHead(source);
  else lists.popTail(source);
  const target = found === 0 ? addList(ctx, 2) : found;
  lists.grow(target, isNumber ? 0 : length, 1);
  if (isToHead) lists.pushHead(target, carried, 0, length);
  else lists.pushTail(target, carried, 0, length);
  touched(ctx, 2);
  ctx.notify(2, eventClasses.list, isToHead ? 'lpush' : 'rpush');
  ctx.reply.bulk(carried, 0, length);
  popped(ctx, 1, source, isFromHead, 1);
  return true;
}

/** Copies the element's bytes out of the arena, the memory that holds the data set. */
function carry(length: number): Uint8Array {
  if (length > carriedBytesKept) return element.bytes.slice(element.start, element.end);
  for (let i = 0, from = element.start; i < length; i++, from++) kept[i] = element.bytes[from];
  return kept;
}

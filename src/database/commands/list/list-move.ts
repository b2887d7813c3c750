/** LMOVE, RPOPLPUSH and LMOVEM: move elements between the ends of two lists, or of one list. */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { type Lists, listLength } from '../../../storage/values/list.ts';
import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { requireOnReplicas } from '../../engine/gates/replica-support.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { addList, isLeft, lengthened, popped, touched } from './list-changes.ts';
import { replyRange } from './list-range.ts';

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
  if (found !== source) lengthened(ctx, 2);
  ctx.reply.bulk(carried, 0, length);
  popped(ctx, 1, source, isFromHead, 1);
  return true;
}

/** The parsed arguments of LMOVEM and BLMOVEM. */
export interface ManyMove {
  readonly isFromHead: boolean;
  readonly isToHead: boolean;
  /** Between `countMin` and `countMax` elements move, or none. */
  readonly countMin: number;
  readonly countMax: number;
  /** BULK: the elements keep their order. Otherwise they are pushed one by one. */
  readonly isBulk: boolean;
}

/**
 * LMOVEM source destination <LEFT | RIGHT> <LEFT | RIGHT> [<COUNT | EXACTLY> count <OBO | BULK>]
 */
export function lmovem(ctx: Context): void {
  if (moveMany(ctx, readManyMove(ctx, 5)) === 0) ctx.reply.nullArray();
}

/** Parses the directions, and the options that start at argument `at`. */
export function readManyMove(ctx: Context, at: number): ManyMove {
  const { args } = ctx;
  const ends = { isFromHead: isLeft(ctx, 3), isToHead: isLeft(ctx, 4) };
  if (args.count === at) return { ...ends, countMin: 1, countMax: 1, isBulk: false };
  const isExact = args.is(at, 'exactly');
  if (args.count !== at + 3 || !(isExact || args.is(at, 'count'))) fail(replyErrors.syntax);
  const most = Number.POSITIVE_INFINITY;
  const countMax = args.integerIn(at + 1, 1, most, 'ERR count should be greater than 0');
  const isBulk = args.is(at + 2, 'bulk');
  if (!isBulk && !args.is(at + 2, 'obo')) fail(replyErrors.syntax);
  return { ...ends, countMin: isExact ? countMax : 1, countMax, isBulk };
}

/**
 * Moves elements from the list at argument 1 to the list at argument 2, and replies with them in
 * their new order. Returns their number. If that is 0, there is no reply yet.
 */
export function moveMany(ctx: Context, move: ManyMove): number {
  const { isBulk, isFromHead, isToHead } = move;
  const { arena, values } = ctx.keyspace;
  const { lists } = values;
  const source = ctx.writeType(1, types.list);
  const count = source === 0 ? 0 : Math.min(move.countMax, listLength(arena, source));
  if (count < move.countMin) return 0;
  const found = ctx.writeType(2, types.list);
  requireOnReplicas(ctx, 'lmovem');
  // The elements wait in a temporary list, because both keys can be the same.
  const carrier = values.records.createCollection(
    kept,
    0,
    0,
    types.list,
    encodings.listpack,
    lists.create(),
  );
  const isReversed = isBulk ? !isFromHead : isToHead;
  for (let i = 0; i < count; i++) transfer(lists, source, isFromHead, carrier, isReversed);
  replyRange(ctx, carrier, 0, count, true);
  const target = found === 0 ? addList(ctx, 2) : found;
  for (let i = 0; i < count; i++) transfer(lists, carrier, !isToHead, target, isToHead);
  values.free(carrier);
  touched(ctx, 2);
  ctx.notify(2, eventClasses.list, isToHead ? 'lpush' : 'rpush');
  if (found !== source) lengthened(ctx, 2);
  popped(ctx, 1, source, isFromHead, count);
  return count;
}

/** Moves one element between two different lists. */
function transfer(
  lists: Lists,
  from: number,
  isFromHead: boolean,
  to: number,
  isToHead: boolean,
): void {
  if (isFromHead) lists.readHead(from, element);
  else lists.readTail(from, element);
  const { length } = element;
  const carried = carry(length);
  if (isFromHead) lists.popHead(from);
  else lists.popTail(from);
  lists.grow(to, length, 1);
  if (isToHead) lists.pushHead(to, carried, 0, length);
  else lists.pushTail(to, carried, 0, length);
}

/** Copies the element's bytes out of the arena, the memory that holds the data set. */
function carry(length: number): Uint8Array {
  if (length > carriedBytesKept) return element.bytes.slice(element.start, element.end);
  for (let i = 0, from = element.start; i < length; i++, from++) kept[i] = element.bytes[from];
  return kept;
}

/**
 * Array commands that read and write by index. Insertion and ring buffers are in
 * insert-commands.ts, and range queries are in search-commands.ts and aggregate-command.ts.
 */
import { addIntegers, type Integer, uint64Max } from '../../../common/base/integer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { replyElement } from '../../commands/reply-element.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { arop } from './aggregate-command.ts';
import {
  arrayChanged,
  indexAt,
  positionsMax,
  readArray,
  replyIndex,
  replyPositions,
  writeArray,
} from './command-support.ts';
import { countOf, insertedAt, SliceFinder } from './cursor.ts';
import { arinsert, arlastitems, arnext, arring, arseek } from './insert-commands.ts';
import { sliceSize } from './layout.ts';
import { arrayRows } from './rows.ts';
import { argrep, arscan } from './search-commands.ts';
import { arraysOf, arrayTag } from './tag.ts';

const element = new Element();

// Writing.

/** ARSET key index value [value ...] */
function arset(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const first = indexAt(args, 2);
  const values = args.count - 3;
  if (addIntegers(first, values) > uint64Max) fail('ERR array index overflow');
  const root = writeArray(ctx);
  const arrays = arraysOf(keyspace.values);
  const filled = arrays.setAll(root, first, args, 3, args.count);
  arrayChanged(ctx, 'arset', values);
  reply.integer(filled);
}

/** ARMSET key index value [index value ...] */
function armset(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  if (args.count % 2 !== 0) fail(wrongArity('armset'));
  for (let i = 2; i < args.count; i += 2) indexAt(args, i);
  const root = writeArray(ctx);
  const arrays = arraysOf(keyspace.values);
  let filled = 0;
  for (let i = 2; i < args.count; i += 2) {
    const isNew = arrays.set(
      root,
      indexAt(args, i),
      args.bytes,
      args.start(i + 1),
      args.end(i + 1),
    );
    if (isNew) filled++;
  }
  arrayChanged(ctx, 'armset', (args.count - 2) / 2);
  reply.integer(filled);
}

/** ARDEL key index [index ...] */
function ardel(ctx: Context): void {
  for (let i = 2; i < ctx.args.count; i++) indexAt(ctx.args, i);
  removeRanges(ctx, 1, 'ardel');
}

/** ARDELRANGE key start end [start end ...] */
function ardelrange(ctx: Context): void {
  if (ctx.args.count % 2 !== 0) fail(wrongArity('ardelrange'));
  for (let i = 2; i < ctx.args.count; i++) indexAt(ctx.args, i);
  removeRanges(ctx, 2, 'ardelrange');
}

/** `words` is the number of arguments per range. The two ends may come in either order. */
function removeRanges(ctx: Context, words: 1 | 2, event: string): void {
  const { args, db, keyspace, reply } = ctx;
  const arrays = arraysOf(keyspace.values);
  const ref = ctx.writeType(1, arrayTag);
  let removed = 0;
  if (ref !== 0) {
    const root = rootOf(keyspace.arena, ref);
    for (let i = 2; i < args.count; i += words) {
      const one = indexAt(args, i);
      const other = words === 1 ? one : indexAt(args, i + 1);
      removed += one <= other ? arrays.remove(root, one, other) : arrays.remove(root, other, one);
    }
    const isEmpty = countOf(keyspace.arena, root) === 0;
    if (isEmpty) db.delete(ref);
    if (removed > 0) arrayChanged(ctx, event, removed);
    if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  }
  reply.integer(removed);
}

// Reading.

/** ARGET key index */
function arget(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const root = readArray(ctx);
  const index = indexAt(args, 2);
  if (root !== 0 && arraysOf(keyspace.values).read(root, index, element))
    replyElement(reply, element);
  else reply.nullBulk();
}

/** ARMGET key index [index ...] */
function armget(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const arrays = arraysOf(keyspace.values);
  const root = readArray(ctx);
  for (let i = 2; i < args.count; i++) indexAt(args, i);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    if (root !== 0 && arrays.read(root, indexAt(args, i), element)) replyElement(reply, element);
    else reply.nullBulk();
  }
}

/** ARGETRANGE key start end */
function argetrange(ctx: Context): void {
  const { args, reply } = ctx;
  const from = indexAt(args, 2);
  const to = indexAt(args, 3);
  const root = readArray(ctx);
  const positions = Math.abs(Number(addIntegers(to, -from))) + 1;
  if (positions > positionsMax) fail(`ERR range exceeds maximum of ${positionsMax} items`);
  reply.array(positions);
  replyPositions(ctx, root, from, to);
}

/** ARLEN key */
function arlen(ctx: Context): void {
  const root = readArray(ctx);
  replyIndex(ctx.reply, root === 0 ? 0 : arraysOf(ctx.keyspace.values).length(root));
}

/** ARCOUNT key */
function arcount(ctx: Context): void {
  const root = readArray(ctx);
  ctx.reply.integer(root === 0 ? 0 : countOf(ctx.keyspace.arena, root));
}

/** ARINFO key [FULL] */
function arinfo(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const isFull = args.count === 3 && args.is(2, 'full');
  if (args.count > 2 && !isFull) fail(replyErrors.syntax);
  const root = readArray(ctx);
  if (root === 0) fail(replyErrors.noSuchKey);
  const next = addIntegers(insertedAt(arena, root) ?? uint64Max, 1);
  const slices = arraysOf(values).slices(root);
  const facts: (readonly [string, Integer])[] = [
    ['count', countOf(arena, root)],
    ['len', arraysOf(values).length(root)],
    ['next-insert-index', next >= uint64Max ? 0 : next],
    ['slices', slices],
    // The directory is the tree that indexes the slices (ranges of 4096 indexes). It has exactly
    // one entry per slice.
    ['directory-size', slices],
    ['super-dir-entries', 0],
    ['slice-size', sliceSize],
  ];
  const details = isFull ? sliceFacts(ctx, root) : [];
  reply.map(facts.length + details.length);
  for (const [name, value] of facts) {
    reply.bulkText(name);
    replyIndex(reply, value);
  }
  for (const [name, value] of details) {
    reply.bulkText(name);
    if (name.startsWith('avg-')) reply.double(value);
    else reply.integer(value);
  }
}

function sliceFacts({ keyspace }: Context, root: number): (readonly [string, number])[] {
  const finder = new SliceFinder(keyspace.arena);
  const { slice } = finder;
  const dense = { slices: 0, room: 0, elements: 0 };
  const sparse = { slices: 0, room: 0, elements: 0 };
  for (let next = 0; finder.seek(root, next, Number.MAX_SAFE_INTEGER); next = finder.number + 1) {
    const kind = slice.isSparse ? sparse : dense;
    kind.slices++;
    kind.room += slice.capacity;
    kind.elements += slice.count;
  }
  return [
    ['dense-slices', dense.slices],
    ['sparse-slices', sparse.slices],
    ['avg-dense-size', dense.room / Math.max(1, dense.slices)],
    ['avg-dense-fill', dense.elements / Math.max(1, dense.room)],
    ['avg-sparse-size', sparse.room / Math.max(1, sparse.slices)],
  ];
}

export const arrayCommands = family(arrayRows, {
  arcount,
  ardel,
  ardelrange,
  arget,
  argetrange,
  argrep,
  arinfo,
  arinsert,
  arlastitems,
  arlen,
  armget,
  armset,
  arnext,
  arop,
  arring,
  arscan,
  arseek,
  arset,
});

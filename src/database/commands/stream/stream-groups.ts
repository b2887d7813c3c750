/** XGROUP manages consumer groups, and XACK acknowledges their pending entries. */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Id } from '../../../storage/structures/id.ts';
import { streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { groupWords, pendingCount } from '../../../storage/values/stream/stream-groups.ts';
import { parseStreamBound } from '../../../storage/values/stream/stream-id.ts';
import { int64At, setInt64At } from '../../../storage/values/stream/stream-words.ts';
import { encodings, rootOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { idArgument, isMarkAt } from './stream-arguments.ts';
import { createConsumer, findConsumer, groupIn, shown } from './stream-consumer.ts';

const id = new Id();
/** The parsed IDs of XACK. Those of any further arguments are parsed twice. */
const ids = Array.from({ length: 128 }, () => new Id());
const keyMissing =
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use ' +
  'the MKSTREAM option to create an empty stream automatically.';

const helpLines = [
  'CREATE <key> <groupname> <id|$> [option]',
  '    Create a new consumer group. Options are:',
  '    * MKSTREAM',
  '      Create the empty stream if it does not exist.',
  '    * ENTRIESREAD entries_read',
  "      Set the group's entries_read counter (internal use).",
  'CREATECONSUMER <key> <groupname> <consumer>',
  '    Create a new consumer in the specified group.',
  'DELCONSUMER <key> <groupname> <consumer>',
  '    Remove the specified consumer.',
  'DESTROY <key> <groupname>',
  '    Remove the specified group.',
  'SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]',
  '    Set the current group ID and entries_read counter.',
];

export const groupHandlers = {
  create,
  createconsumer,
  delconsumer,
  destroy,
  help: (ctx: Context): void => replyHelp(ctx, helpLines),
  setid,
};

/** The parsed options of CREATE and SETID. Every command reuses this object. */
const told = { createsKey: false, entriesRead: -1n };

function readOptions({ args, session }: Context, isCreate: boolean): void {
  told.createsKey = false;
  told.entriesRead = -1n;
  for (let i = 5; i < args.count; i++) {
    if (isCreate && args.is(i, 'mkstream')) {
      told.createsKey = true;
    } else if (args.is(i, 'entriesread') && i + 1 < args.count) {
      told.entriesRead = args.int64(++i);
      // Accept any negative value from a primary or the AOF, because the primary's counter may have
      // overflowed.
      if (told.entriesRead < -1n && !session.repeats) {
        fail('ERR value for ENTRIESREAD must be positive or -1');
      }
    } else {
      wrongSubcommand(args);
    }
  }
}

/**
 * Returns the ENTRIESREAD value, capped at the number of entries ever added to the stream, because
 * a group cannot have read more.
 */
function entriesRead({ keyspace: { arena } }: Context, ref: number): bigint {
  const added = int64At(arena, rootOf(arena, ref), streamWords.entriesAdded);
  return told.entriesRead > added ? added : told.entriesRead;
}

/** XGROUP CREATE key group <id | $> [MKSTREAM] [ENTRIESREAD entries-read] */
function create(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const { streams } = keyspace.values;
  readOptions(ctx, true);
  let ref = ctx.writeType(2, types.stream);
  if (ref === 0 && !told.createsKey) fail(keyMissing);
  if (args.count > 8) wrongSubcommand(args);
  if (!isMarkAt(args, 4, '$')) idArgument(args, 4, id);
  else if (ref === 0) id.set(0, 0, 0, 0);
  else streams.lastId(ref, id);
  if (ref === 0) {
    ref = db.addCollection(
      args.bytes,
      args.start(2),
      args.end(2),
      types.stream,
      encodings.stream,
      streams.create(),
    );
    ctx.engine.changed(db.index, args.bytes, args.start(2), args.end(2));
  } else if (groupIn(ctx, ref, 3) !== 0) {
    fail('BUSYGROUP Consumer Group name already exists');
  }
  const root = rootOf(keyspace.arena, ref);
  const start = args.start(3);
  streams.groups.create(root, args.bytes, start, args.end(3), id, entriesRead(ctx, ref));
  reply.ok();
  ctx.dirty(1);
  ctx.notify(2, eventClasses.stream, 'xgroup-create');
}

/** Returns the group at argument 3 of the stream at argument 2. Both must exist. */
function groupToChange(ctx: Context): number {
  const { args } = ctx;
  const ref = ctx.writeType(2, types.stream);
  if (ref === 0) fail(keyMissing);
  const group = groupIn(ctx, ref, 3);
  if (group !== 0) return group;
  return fail(
    `NOGROUP No such consumer group '${shown(args, 3)}' for key name '${shown(args, 2)}'`,
  );
}

/** XGROUP SETID key group <id | $> [ENTRIESREAD entries-read] */
function setid(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  readOptions(ctx, false);
  const group = groupToChange(ctx);
  if (args.count !== 5 && args.count !== 7) wrongSubcommand(args);
  if (isMarkAt(args, 4, '$')) values.streams.lastId(ctx.write(2), id);
  else if (parseStreamBound(args.bytes, args.start(4), args.end(4), 0, id) !== 'whole') {
    idArgument(args, 4, id);
  }
  ctx.keyspace.values.streams.groups.setLastId(group, id);
  setInt64At(arena, group, groupWords.entriesRead, entriesRead(ctx, ctx.write(2)));
  reply.ok();
  ctx.dirty(1);
  ctx.notify(2, eventClasses.stream, 'xgroup-setid');
}

/** XGROUP DESTROY key group */
function destroy(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const ref = ctx.writeType(2, types.stream);
  if (ref === 0) fail(keyMissing);
  const group = groupIn(ctx, ref, 3);
  if (group === 0) {
    reply.integer(0);
    return;
  }
  keyspace.values.streams.groups.destroy(rootOf(keyspace.arena, ref), group);
  reply.integer(1);
  ctx.dirty(1);
  ctx.notify(2, eventClasses.stream, 'xgroup-destroy');
  // Wake blocked consumers so that they get the NOGROUP error.
  ctx.gained(2);
}

/** XGROUP CREATECONSUMER key group consumer */
function createconsumer(ctx: Context): void {
  const group = groupToChange(ctx);
  const isNew = findConsumer(ctx, group, 4) === 0;
  if (isNew) createConsumer(ctx, group, 4, 2);
  ctx.reply.integer(isNew ? 1 : 0);
}

/** XGROUP DELCONSUMER key group consumer */
function delconsumer(ctx: Context): void {
  const { args, db, engine, keyspace, reply } = ctx;
  const group = groupToChange(ctx);
  const consumer = findConsumer(ctx, group, 4);
  if (consumer === 0) {
    reply.integer(0);
    return;
  }
  reply.integer(pendingCount(keyspace.arena, consumer));
  keyspace.values.streams.groups.deleteConsumer(group, consumer);
  // The next entry creates the consumer again if it is waiting.
  engine.blocking.waitersDiffer(db.index, args.bytes, args.start(2), args.end(2));
  ctx.dirty(1);
  ctx.notify(2, eventClasses.stream, 'xgroup-delconsumer');
}

/** XACK key group id [id ...] */
export function xack(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const group = groupIn(ctx, ctx.readType(1, types.stream), 2);
  let acknowledged = 0;
  if (group !== 0) {
    const { groups } = keyspace.values.streams;
    for (let i = 3; i < args.count; i++) idArgument(args, i, ids[i] ?? id);
    for (let i = 3; i < args.count; i++) {
      if (groups.acknowledge(group, ids[i] ?? idArgument(args, i, id))) acknowledged++;
    }
  }
  ctx.dirty(acknowledged);
  reply.integer(acknowledged);
}

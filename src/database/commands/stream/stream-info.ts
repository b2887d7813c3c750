/** XINFO: introspection of streams, groups and consumers. */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import {
  greatestId,
  smallestId,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import {
  consumerWords,
  groupWords,
  isKeeper,
  isReleased,
  keeperOf,
  pendingCount,
} from '../../../storage/values/stream/stream-groups.ts';
import { producerStats } from '../../../storage/values/stream/stream-producers.ts';
import { lagOf, unknownReads } from '../../../storage/values/stream/stream-reads.ts';
import { idAt, int64At } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { groupIn, replyDeliveries, shown } from './stream-consumer.ts';
import { replyEntries, replyEntry, replyId } from './stream-reply.ts';

/** The number of entries and pending IDs that XINFO STREAM FULL shows if COUNT is not given. */
const shownDefault = 10;

const id = new Id();
const name = new Element();

const helpLines = [
  'CONSUMERS <key> <groupname>',
  '    Show consumers of <groupname>.',
  'GROUPS <key>',
  '    Show the stream consumer groups.',
  'STREAM <key> [FULL [COUNT <count>]',
  '    Show information about the stream.',
];

export const infoHandlers = {
  consumers,
  groups,
  help: (ctx: Context): void => replyHelp(ctx, helpLines),
  stream,
};

/** Returns a reference to the stream at argument 2. Throws if the key does not exist. */
function found(ctx: Context): number {
  return ctx.readType(2, types.stream) || fail(replyErrors.noSuchKey);
}

/** Writes a field name and its integer value, or null if the value is undefined. */
function integerFact(reply: ReplyWriter, fact: string, value: number | bigint | undefined): void {
  reply.bulkText(fact);
  if (value === undefined) reply.nullBulk();
  else if (typeof value === 'bigint') reply.bigint(value);
  else reply.integer(value);
}

function idFact(reply: ReplyWriter, fact: string, value: Id): void {
  reply.bulkText(fact);
  replyId(reply, value);
}

function nameFact({ keyspace, reply }: Context, block: number): void {
  reply.bulkText('name');
  readName(keyspace.arena, block, name);
  reply.bulk(name.bytes, name.start, name.end);
}

/** XINFO GROUPS key */
function groups(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const { arena } = keyspace;
  const root = rootOf(arena, found(ctx));
  const list = arena.i32(root, streamWords.groups);
  const count = blockCount(arena, list);
  reply.array(count);
  for (let i = 0; i < count; i++) {
    const group = blockIn(arena, list, i);
    reply.map(6);
    nameFact(ctx, group);
    const hidden = keeperOf(arena, group) === 0 ? 0 : 1;
    const all = blockCount(arena, arena.i32(group, groupWords.consumers));
    integerFact(reply, 'consumers', all - hidden);
    integerFact(reply, 'pending', pendingCount(arena, group));
    replyProgress(ctx, root, group);
  }
}

/** Returns a group's consumers, except the hidden one that owns entries released by XNACK. */
function consumersOf(arena: Arena, group: number): number[] {
  const list = arena.i32(group, groupWords.consumers);
  const all = Array.from({ length: blockCount(arena, list) }, (_, i) => blockIn(arena, list, i));
  return all.filter((consumer) => !isKeeper(arena, consumer));
}

/** Returns the number of entries released by XNACK that have not been claimed again. */
function releasedCount({ keyspace }: Context, group: number): number {
  const { arena } = keyspace;
  const keeper = keeperOf(arena, group);
  return keeper === 0 ? 0 : pendingCount(arena, keeper);
}

/** Writes the three fields that describe a group's read position. */
function replyProgress({ keyspace, reply }: Context, root: number, group: number): void {
  const { arena } = keyspace;
  idFact(reply, 'last-delivered-id', idAt(arena, group, groupWords.lastId, id));
  const read = int64At(arena, group, groupWords.entriesRead);
  integerFact(reply, 'entries-read', read === unknownReads ? undefined : read);
  integerFact(reply, 'lag', lagOf(arena, root, group));
}

/** XINFO CONSUMERS key group */
function consumers(ctx: Context): void {
  const { args, keyspace, nowMs, reply } = ctx;
  const { arena } = keyspace;
  const group = groupIn(ctx, found(ctx), 3);
  if (group === 0) {
    fail(`NOGROUP No such consumer group '${shown(args, 3)}' for key name '${shown(args, 2)}'`);
  }
  const all = consumersOf(arena, group);
  reply.array(all.length);
  for (const consumer of all) {
    const seenMs = Number(int64At(arena, consumer, consumerWords.seen));
    const activeMs = Number(int64At(arena, consumer, consumerWords.active));
    reply.map(4);
    nameFact(ctx, consumer);
    integerFact(reply, 'pending', pendingCount(arena, consumer));
    integerFact(reply, 'idle', Math.max(0, nowMs - seenMs));
    integerFact(reply, 'inactive', activeMs === -1 ? -1 : nowMs - activeMs);
  }
}

/** XINFO STREAM key [FULL [COUNT count]] */
function stream(ctx: Context): void {
  const { args, reply } = ctx;
  const ref = found(ctx);
  const isFull = args.count > 3;
  let shown = shownDefault;
  if (isFull) {
    const hasCount = args.count === 6 && args.is(4, 'count');
    if (!args.is(3, 'full') || (args.count !== 4 && !hasCount)) wrongSubcommand(args);
    if (hasCount) shown = args.integer(5);
    if (shown < 0) shown = shownDefault;
  }
  const root = rootOf(ctx.keyspace.arena, ref);
  const memory = ctx.keyspace.arena.i32(root, streamWords.producers);
  reply.map((isFull ? 9 : 10) + (memory === 0 ? 0 : 6));
  replyFacts(ctx, ref);
  if (memory !== 0) replyProducers(ctx, memory);
  if (isFull) replyAll(ctx, ref, shown);
  else replyEdges(ctx, ref);
}

function replyFacts({ keyspace, reply }: Context, ref: number): void {
  const { arena, values } = keyspace;
  const root = rootOf(arena, ref);
  integerFact(reply, 'length', values.streams.length(ref));
  integerFact(reply, 'radix-tree-keys', values.streams.nodeCount(ref));
  integerFact(reply, 'radix-tree-nodes', values.streams.radixNodes.count(root));
  idFact(reply, 'last-generated-id', idAt(arena, root, streamWords.lastId, id));
  idFact(reply, 'max-deleted-entry-id', idAt(arena, root, streamWords.deletedId, id));
  integerFact(reply, 'entries-added', int64At(arena, root, streamWords.entriesAdded));
  idFact(reply, 'recorded-first-entry-id', idAt(arena, root, streamWords.firstId, id));
}

/**
 * Writes the statistics of idempotent XADD (IDMP). They are omitted for streams that do not use
 * IDMP, because some clients reject unknown fields.
 */
function replyProducers({ keyspace, nowMs, reply }: Context, memory: number): void {
  keyspace.values.streams.producers.expire(memory, nowMs);
  const stats = producerStats(keyspace.arena, memory);
  integerFact(reply, 'idmp-duration', stats.seconds);
  integerFact(reply, 'idmp-maxsize', stats.most);
  integerFact(reply, 'pids-tracked', stats.producers);
  integerFact(reply, 'iids-tracked', stats.messages);
  integerFact(reply, 'iids-added', stats.added);
  integerFact(reply, 'iids-duplicates', stats.recognized);
}

/** Writes the number of groups and the first and last entries. */
function replyEdges({ keyspace, reply }: Context, ref: number): void {
  const { arena, values } = keyspace;
  const { cursor } = values.streams;
  const root = rootOf(arena, ref);
  integerFact(reply, 'groups', blockCount(arena, arena.i32(root, streamWords.groups)));
  for (const isFirst of [true, false]) {
    reply.bulkText(isFirst ? 'first-entry' : 'last-entry');
    cursor.begin(root, smallestId, greatestId, isFirst);
    if (cursor.next()) replyEntry(reply, cursor);
    else reply.nullBulk();
  }
}

/**
 * Writes the entries and groups for XINFO STREAM FULL. Each list of stream entries or pending
 * entries has at most `shown` items; 0 means no limit.
 */
function replyAll(ctx: Context, ref: number, shown: number): void {
  const { keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const { cursor } = values.streams;
  const root = rootOf(arena, ref);
  reply.bulkText('entries');
  cursor.begin(root, smallestId, greatestId, true);
  replyEntries(reply, cursor, { count: shown, replyLength: 0 });
  reply.bulkText('groups');
  const list = arena.i32(root, streamWords.groups);
  const count = blockCount(arena, list);
  reply.array(count);
  for (let i = 0; i < count; i++) {
    const group = blockIn(arena, list, i);
    const released = releasedCount(ctx, group);
    reply.map(released > 0 ? 8 : 7);
    nameFact(ctx, group);
    replyProgress(ctx, root, group);
    integerFact(reply, 'pel-count', pendingCount(arena, group));
    // Omitted when 0, because some clients reject unknown fields.
    if (released > 0) integerFact(reply, 'nacked-count', released);
    reply.bulkText('pending');
    replyPending(ctx, group, group, shown);
    replyConsumers(ctx, group, shown);
  }
}

function replyConsumers(ctx: Context, group: number, shown: number): void {
  const { keyspace, reply } = ctx;
  const { arena } = keyspace;
  const all = consumersOf(arena, group);
  reply.bulkText('consumers');
  reply.array(all.length);
  for (const consumer of all) {
    reply.map(5);
    nameFact(ctx, consumer);
    integerFact(reply, 'seen-time', int64At(arena, consumer, consumerWords.seen));
    integerFact(reply, 'active-time', int64At(arena, consumer, consumerWords.active));
    integerFact(reply, 'pel-count', pendingCount(arena, consumer));
    reply.bulkText('pending');
    replyPending(ctx, group, consumer, shown);
  }
}

/** Writes the pending entries of `block`, which is the group or one of its consumers. */
function replyPending(
  { keyspace, reply }: Context,
  group: number,
  block: number,
  shown: number,
): void {
  const { arena } = keyspace;
  const { groups: all } = keyspace.values.streams;
  const cursor = new IdCursor(arena);
  const mark = reply.deferArray();
  let replied = 0;
  let isMore = cursor.first(arena.i32(block, groupWords.pending));
  for (; isMore && (shown === 0 || replied < shown); isMore = cursor.next()) {
    const owner = all.findPending(group, cursor.readId(id));
    reply.array(block === group ? 4 : 3);
    replyId(reply, id);
    if (block === group) {
      readName(arena, owner, name);
      reply.bulk(name.bytes, name.start, name.end);
    }
    reply.integer(isReleased(arena, owner, all.deliveredMs) ? 0 : all.deliveredMs);
    replyDeliveries(reply, all.deliveries);
    replied++;
  }
  reply.closeArray(mark, replied);
}

/**
 * Looks up the groups and consumers named in command arguments. Also propagates changes to groups
 * and consumers, as idempotent commands that set the resulting values.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { readName } from '../../../storage/values/named-blocks.ts';
import {
  consumerWords,
  deliveriesMax,
  groupWords,
  isKeeper,
} from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt, int64At } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';

const name = new Element();
const lastId = new Id();

/** Returns the group named by argument `index`, or 0 if the stream or group is missing. */
export function groupIn({ args, keyspace }: Context, ref: number, index: number): number {
  if (ref === 0) return 0;
  const { arena, values } = keyspace;
  const root = rootOf(arena, ref);
  return values.streams.groups.find(root, args.bytes, args.start(index), args.end(index));
}

/** Returns the group at argument 2 of the stream at argument 1, or throws NOGROUP. */
export function groupArgument(ctx: Context): number {
  return groupIn(ctx, ctx.readType(1, types.stream), 2) || noGroup(ctx, '');
}

/** Returns an argument as Redis quotes it in errors. */
export function shown(args: Args, index: number): string {
  return untilNul(args.text(index));
}

export function noGroup({ args }: Context, where: string): never {
  return fail(
    `NOGROUP No such key '${shown(args, 1)}' or consumer group '${shown(args, 2)}'${where}`,
  );
}

/** Returns the consumer named by argument `index`, or 0 if there is none. */
export function findConsumer({ args, keyspace }: Context, group: number, index: number): number {
  const { groups } = keyspace.values.streams;
  const found = groups.findConsumer(group, args.bytes, args.start(index), args.end(index));
  return found !== 0 && isKeeper(keyspace.arena, found) ? 0 : found;
}

/**
 * Creates the consumer named by argument `index`. The group name must be at argument `index - 1`,
 * and `key` is the index of the key argument.
 */
export function createConsumer(ctx: Context, group: number, index: number, key: number): number {
  const { args, keyspace, nowMs } = ctx;
  const { groups } = keyspace.values.streams;
  const start = args.start(index);
  const end = args.end(index);
  // The keeper is the hidden consumer that owns entries released by XNACK. Its name is empty, so a
  // client that asks for a consumer with an empty name gets the keeper. Setting the keeper's `seen`
  // time makes the keeper visible to clients.
  const isKept = start === end;
  const consumer = isKept
    ? groups.keeper(group)
    : groups.createConsumer(group, args.bytes, start, end, nowMs);
  if (isKept) groups.setTime(consumer, consumerWords.seen, nowMs);
  ctx.dirty(1);
  ctx.notify(key, eventClasses.stream, 'xgroup-createconsumer');
  if (ctx.isFed) {
    const names = [args.slice(key), args.slice(index - 1), args.slice(index)];
    ctx.propagateAs('XGROUP', 'CREATECONSUMER', ...names);
  }
  return consumer;
}

/** Formats a delivery count. A count of `deliveriesMax` or more is shown as 2^63 - 1. */
export function deliveriesText(deliveries: number): string {
  return deliveries >= deliveriesMax ? '9223372036854775807' : String(deliveries);
}

export function replyDeliveries(reply: ReplyWriter, deliveries: number): void {
  if (deliveries >= deliveriesMax) reply.bigint(BigInt(deliveriesText(deliveries)));
  else reply.integer(deliveries);
}

/**
 * The consumer group being changed, and the argument indexes of the stream key and the group name.
 */
export interface GroupArguments {
  readonly key: number;
  readonly groupAt: number;
  readonly group: number;
}

/** Propagates a pending entry's owner, delivery time and delivery count as XCLAIM. */
export function propagateClaim(
  ctx: Context,
  names: GroupArguments,
  consumer: number,
  id: Id,
  deliveredMs: number,
  deliveries: number,
): void {
  if (ctx.isFed)
    ctx.propagateAs(...claimRequest(ctx, names, consumer, id, deliveredMs, deliveries));
}

export function claimRequest(
  { args, keyspace }: Context,
  { group, groupAt, key }: GroupArguments,
  consumer: number,
  id: Id,
  deliveredMs: number,
  deliveries: number,
): (string | Uint8Array)[] {
  const { arena } = keyspace;
  readName(arena, consumer, name);
  return [
    'XCLAIM',
    args.slice(key),
    args.slice(groupAt),
    name.bytes.slice(name.start, name.end),
    '0',
    streamIdText(id),
    'TIME',
    String(deliveredMs),
    'RETRYCOUNT',
    deliveriesText(deliveries),
    'FORCE',
    'JUSTID',
    'LASTID',
    streamIdText(idAt(arena, group, groupWords.lastId, lastId)),
  ];
}

/**
 * Propagates a group's last ID and `entries-read` counter. A propagated XCLAIM is not enough,
 * because it carries only the last ID.
 */
export function propagateGroupId(ctx: Context, { group, groupAt, key }: GroupArguments): void {
  if (!ctx.isFed) return;
  const { args, keyspace } = ctx;
  const { arena } = keyspace;
  ctx.propagateAs(
    'XGROUP',
    'SETID',
    args.slice(key),
    args.slice(groupAt),
    streamIdText(idAt(arena, group, groupWords.lastId, lastId)),
    'ENTRIESREAD',
    String(int64At(arena, group, groupWords.entriesRead)),
  );
}

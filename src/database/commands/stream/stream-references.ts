/**
 * Deletes stream entries that consumer groups may still reference in their pending lists. A policy
 * decides how: KEEPREF leaves the references in place, and DELREF removes them along with the
 * entry. ACKED deletes only entries that every group has read and acknowledged.
 *
 * The effects are propagated as XACK and XDEL, which every Redis version supports.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdList } from '../../../storage/structures/id-list.ts';
import { readName } from '../../../storage/values/named-blocks.ts';
import { deletedIdText, producedMark } from '../../../storage/values/stream/produced-text.ts';
import type { StreamTrim } from '../../../storage/values/stream/stream.ts';
import {
  greatestId,
  smallestId,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt, setIdAt } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { idArgument, policyAt, type ReferencePolicy } from './stream-arguments.ts';
import { groupIn } from './stream-consumer.ts';

/** The per-ID reply codes. */
const answers = { unknown: -1, deleted: 1, referenced: 2 } as const;

const id = new Id();
const name = new Element();

/** XDELEX key [KEEPREF | DELREF | ACKED] IDS count id [id ...] */
export function xdelex(ctx: Context): void {
  const ref = ctx.writeType(1, types.stream);
  const { ids, policy } = readIds(ctx, 2, ref !== 0);
  const deleted = new IdList();
  ctx.reply.array(ids.length);
  for (const each of ids) {
    const answer = ref === 0 ? answers.unknown : remove(ctx, ref, each, policy);
    if (answer === answers.deleted) deleted.push(each);
    ctx.reply.integer(answer);
  }
  announce(ctx, deleted);
}

/** XACKDEL key group [KEEPREF | DELREF | ACKED] IDS count id [id ...] */
export function xackdel(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  // Redis counts this lookup as a read, so a missing key counts as a keyspace miss and triggers a
  // `keymiss` event.
  keyspace.look(ctx.db, args.bytes, args.start(1), args.end(1));
  const ref = ctx.writeType(1, types.stream);
  const group = groupIn(ctx, ref, 2);
  const { ids, policy } = readIds(ctx, 3, group !== 0);
  const deleted = new IdList();
  reply.array(ids.length);
  for (const each of ids) {
    if (group === 0 || !keyspace.values.streams.groups.acknowledge(group, each)) {
      reply.integer(answers.unknown);
      continue;
    }
    if (ctx.isFed) ctx.propagateAs('XACK', args.slice(1), args.slice(2), streamIdText(each));
    ctx.dirty(1);
    const answer = remove(ctx, ref, each, policy);
    if (answer === answers.deleted) deleted.push(each);
    // An entry that was already deleted is reported as deleted.
    reply.integer(answer === answers.unknown ? answers.deleted : answer);
  }
  announce(ctx, deleted);
}

/**
 * Parses the policy and the IDs. `exists` is true if the stream exists and, for XACKDEL, the group
 * does too. As in Redis, the IDs themselves are parsed only in that case.
 */
function readIds(
  { args }: Context,
  first: number,
  exists: boolean,
): { ids: IdList; policy: ReferencePolicy } {
  let policy: ReferencePolicy | undefined;
  let from = 0;
  let count = 0;
  for (let i = first; i < args.count;) {
    const word = policyAt(args, i);
    if (word !== undefined && policy === undefined) {
      policy = word;
      i++;
    } else if (args.is(i, 'ids') && i + 1 < args.count) {
      const most = Number.POSITIVE_INFINITY;
      count = args.integerIn(i + 1, 1, most, 'ERR Number of IDs must be a positive integer');
      from = i + 2;
      if (count > args.count - from) {
        fail('ERR The `numids` parameter must match the number of arguments');
      }
      i = from + count;
    } else fail(replyErrors.syntax);
  }
  if (from === 0) fail('ERR IDS option is required');
  const ids = new IdList();
  for (let i = from; i < from + count; i++) ids.push(exists ? idArgument(args, i, id) : smallestId);
  return { ids, policy: policy ?? 'keepref' };
}

/** Deletes an entry if the policy allows it. Returns the reply code. */
function remove(ctx: Context, ref: number, each: Id, policy: ReferencePolicy): number {
  const { streams } = ctx.keyspace.values;
  if (policy === 'acked') {
    const { groups } = streams;
    const root = rootOf(ctx.keyspace.arena, ref);
    if (!groups.isReadByAll(root, each) || groups.isPending(root, each)) return answers.referenced;
  }
  if (policy === 'delref') forget(ctx, ref, each);
  return streams.delete(ref, each) ? answers.deleted : answers.unknown;
}

/** Removes the entry from the pending list of every group. */
function forget(ctx: Context, ref: number, each: Id): void {
  const { args, keyspace } = ctx;
  const { arena, values } = keyspace;
  for (const group of values.streams.groups.holders(rootOf(arena, ref), each)) {
    values.streams.groups.acknowledge(group, each);
    ctx.dirty(1);
    if (!ctx.isFed) continue;
    readName(arena, group, name);
    const groupName = name.bytes.slice(name.start, name.end);
    ctx.propagateAs('XACK', args.slice(1), groupName, streamIdText(each));
  }
}

function announce(ctx: Context, deleted: IdList): void {
  if (deleted.length === 0) return;
  ctx.changed(1, eventClasses.stream, 'xdel');
  ctx.dirty(deleted.length - 1);
  propagateDeletion(ctx, deleted);
}

function propagateDeletion(ctx: Context, deleted: IdList): void {
  if (ctx.isFed && deleted.length > 0) {
    const request = RequestBuilder.of('XDEL', ctx.args.slice(1));
    for (const each of deleted) request.add(streamIdText(each));
    request.propagate(ctx);
  }
}

/**
 * Trims a stream with DELREF or ACKED, and returns how many entries were removed. As in Redis,
 * trimming with these policies is exact even if `~` is given. It stops before a stream node if
 * removing all of that node's entries would exceed LIMIT.
 */
export function trimWith(
  ctx: Context,
  ref: number,
  trim: StreamTrim,
  policy: ReferencePolicy,
): number {
  const { arena, values } = ctx.keyspace;
  const root = rootOf(arena, ref);
  const deletedId = idAt(arena, root, streamWords.deletedId, new Id());
  const from = new Id().copy(smallestId);
  /** Whether the entry is still to be trimmed once `earlier` more entries have been removed. */
  const isExcess = (each: Id, earlier: number): boolean =>
    trim.by === 'id'
      ? each.compare(trim.id) < 0
      : values.streams.length(ref) - earlier > trim.length;
  let trimmed = 0;
  for (let isMore = true; isMore;) {
    const entries = entriesOfNode(ctx, root, from);
    if (entries.length === 0 || (trim.limit > 0 && trimmed + entries.length > trim.limit)) break;
    const removed = new IdList();
    const last = entries[entries.length - 1];
    // A lookup can miss an entry if a restored node has the wrong ID.
    if (
      policy === 'delref' &&
      isExcess(last, entries.length - 1) &&
      values.streams.has(ref, last)
    ) {
      for (const each of entries) {
        forget(ctx, ref, each);
        removed.push(each);
      }
      values.streams.deleteNode(ref, last);
    } else {
      for (const each of entries) {
        // A group that has not read this entry has not read the later ones either.
        isMore =
          isExcess(each, 0) &&
          (policy !== 'acked' || values.streams.groups.isReadByAll(root, each));
        if (!isMore) break;
        if (remove(ctx, ref, each, policy) === answers.deleted) removed.push(each);
      }
    }
    propagateDeletion(ctx, removed);
    trimmed += removed.length;
    isMore &&= from.copy(last).increment();
  }
  // Restore `max-deleted-entry-id`, which the deletions may have raised. Unlike XDEL, trimming must
  // not change this ID, because the lag of consumer groups depends on it.
  setIdAt(arena, root, streamWords.deletedId, deletedId);
  if (trimmed > 0 && ctx.isFed) {
    ctx.propagateAs('PING', producedMark + deletedIdText(ctx.args.text(1), deletedId));
  }
  return trimmed;
}

/**
 * Finds the first entry at or after `from`. Returns its ID and the IDs of the later entries in the
 * same stream node.
 */
function entriesOfNode({ keyspace }: Context, root: number, from: Id): Id[] {
  const { cursor } = keyspace.values.streams;
  const entries: Id[] = [];
  cursor.begin(root, from, greatestId, true);
  let node = 0;
  while (cursor.next() && (node === 0 || cursor.listpack === node)) {
    node = cursor.listpack;
    entries.push(new Id().copy(cursor.id));
  }
  return entries;
}

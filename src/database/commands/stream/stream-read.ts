/**
 * XREAD and XREADGROUP: read the entries after an ID from one or more streams, optionally blocking
 * until there are some.
 *
 * (1) `$` is resolved to the last ID at the first attempt, and a blocked command keeps that ID.
 *     `+` stands for the last entry and is resolved again at each attempt.
 * (2) A group read is propagated as an XCLAIM for each entry that became pending, followed by the
 *     group's last ID and `entries-read` counter.
 * (3) MAXCOUNT and MAXSIZE limit the whole reply. The entry that reaches MAXSIZE is the last one.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { readKey } from '../../../storage/structures/record.ts';
import { greatestId } from '../../../storage/values/stream/stream-cursor.ts';
import { consumerWords, groupWords } from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, types } from '../../../storage/values/value.ts';
import type { Args, KeptRequest } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeapForObjects } from '../../engine/large-requests/heap-guard.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { countArgument, idArgument, isMarkAt } from './stream-arguments.ts';
import { createConsumer, findConsumer, shown } from './stream-consumer.ts';
import { deliver, delivery, findClaimable } from './stream-delivery.ts';
import { EntriesReply, type EntryLimit, isLong } from './stream-reply.ts';
import { StreamWaiter } from './stream-waiter.ts';

const int64Limit = 2 ** 63;
/** The heap that the IDs of one stream take. */
const keyBytes = 160;
/** More IDs than this are not kept for the next command. */
const reusedIdsMax = 1024;

/** The parsed options of the running command. Every command reuses this object. */
const settings = {
  /** Negative if the command does not block. */
  timeoutMs: -1,
  /** 0 means no limit. */
  count: 0,
  /** MAXCOUNT and MAXSIZE. 0 means no limit. */
  totalCount: 0,
  totalBytes: 0,
  /** Index of the first key. The keys are followed by the same number of IDs. */
  keysAt: 0,
  keys: 0,
  /** Index of the group name, or 0 if there is none. The consumer name is the next argument. */
  groupAt: 0,
  /** NOACK: entries do not become pending. */
  isFinal: false,
  /** CLAIM's minimum idle time; negative without CLAIM. */
  claimMs: -1,
  /** When to check again for claimable entries; 0 means never. */
  claimableMs: 0,
};

/** For each stream, the ID after which to read. `>` is stored as the maximum ID. */
const ids: Id[] = [];
const start = new Id();
const last = new Id();
const keyName = new Element();

/**
 * XREAD [COUNT count] [MAXCOUNT count] [MAXSIZE bytes] [BLOCK milliseconds]
 * STREAMS key [key ...] id [id ...]
 */
export function xread(ctx: Context): void {
  read(ctx, false, serve);
}

function read(ctx: Context, isGroup: boolean, reply: (ctx: Context) => void): void {
  readOptions(ctx, isGroup);
  requireHeapForObjects(ctx, settings.keys, keyBytes);
  try {
    readIds(ctx, isGroup);
    reply(ctx);
  } finally {
    if (ids.length > reusedIdsMax) ids.length = reusedIdsMax;
  }
}

function serve(ctx: Context): void {
  const refs: number[] = [];
  const starts: Id[] = [];
  for (let i = 0; i < settings.keys; i++) {
    const ref = ctx.read(settings.keysAt + i);
    if (ref === 0 || !hasAfter(ctx, ref, ids[i])) continue;
    const first = new Id().copy(ids[i]);
    first.increment();
    refs.push(ref);
    starts.push(first);
  }
  if (refs.length > 0) replyStreams(ctx, refs, starts);
  else wait(ctx, false);
}

/** Replies with the entries of each stream from its start. */
function replyStreams(ctx: Context, refs: readonly number[], starts: readonly Id[]): void {
  const { arena } = ctx.keyspace;
  const { reads } = ctx.engine;
  const cursor = reads.cursors.stream;
  const streams = new StreamsReply(ctx.reply);
  let entries: EntriesReply | undefined;
  const step = (reply: ReplyWriter): boolean => {
    for (
      let left = reads.stepElements;
      entries !== undefined || (streams.served < refs.length && !streams.isSpent(reply));
    ) {
      if (entries === undefined) {
        const ref = refs[streams.served];
        cursor.begin(rootOf(arena, ref), starts[streams.served], greatestId, true);
        streams.beginStream(reply, arena, ref);
        entries = new EntriesReply(reply, cursor, streams.limit);
      }
      if (!entries.step(reply, left)) return false;
      left -= entries.replied;
      streams.endStream(entries.replied);
      entries = undefined;
    }
    streams.end(reply);
    return true;
  };
  if (!step(ctx.reply)) reads.continue(refs, step);
}

/** The outer array or map of a reply, with the limits of (3). */
class StreamsReply {
  served = 0;
  /** What remains of the limits for the next stream. */
  readonly limit: EntryLimit;
  /** What remains of MAXCOUNT, or a negative number. */
  #entriesLeft = settings.totalCount || -1;
  #hasEntries = false;
  #mark = 0;

  constructor({ length }: ReplyWriter) {
    const { count, totalBytes, totalCount } = settings;
    this.limit = { count: count || totalCount, replyLength: totalBytes && length + totalBytes };
  }

  isSpent(reply: ReplyWriter): boolean {
    return this.#hasEntries && (this.#entriesLeft === 0 || isLong(reply, this.limit));
  }

  beginStream(reply: ReplyWriter, arena: Arena, ref: number): void {
    if (this.served++ === 0) this.#mark = reply.deferArray();
    if (reply.resp === 2) reply.array(2);
    readKey(arena, ref, keyName);
    reply.bulk(keyName.bytes, keyName.start, keyName.end);
  }

  endStream(entries: number): void {
    this.#hasEntries ||= entries > 0;
    this.#entriesLeft -= entries;
    if (this.#entriesLeft > 0) this.limit.count = Math.min(this.limit.count, this.#entriesLeft);
  }

  end(reply: ReplyWriter): void {
    if (reply.resp === 3) reply.closeMap(this.#mark, this.served);
    else reply.closeArray(this.#mark, this.served);
  }
}

/**
 * XREADGROUP GROUP group consumer [COUNT count] [MAXCOUNT count] [MAXSIZE bytes]
 * [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]
 */
export function xreadgroup(ctx: Context): void {
  read(ctx, true, serveGroup);
  ctx.propagateNothing();
}

function readOptions(ctx: Context, isGroup: boolean): void {
  const { args } = ctx;
  Object.assign(settings, { timeoutMs: -1, count: 0, keysAt: 0, groupAt: 0, isFinal: false });
  Object.assign(settings, { claimMs: -1, claimableMs: 0, totalCount: 0, totalBytes: 0 });
  for (let i = 1; i < args.count && settings.keysAt === 0; i++) {
    const more = args.count - i - 1;
    if (more > 0 && args.is(i, 'claim')) {
      if (!isGroup) onlyForGroups('CLAIM');
      settings.claimMs = args.integer(++i, 'ERR min-idle-time is not an integer or out of range');
      if (settings.claimMs < 0) fail('ERR min-idle-time must be a positive integer');
    } else if (more > 0 && args.is(i, 'block')) settings.timeoutMs = timeoutOf(ctx, ++i);
    else if (more > 0 && args.is(i, 'count')) settings.count = countArgument(args, ++i);
    else if (more > 0 && args.is(i, 'streams')) readKeys(ctx, i + 1, isGroup);
    else if (more > 1 && args.is(i, 'group')) {
      if (!isGroup) onlyForGroups('GROUP');
      settings.groupAt = i + 1;
      i += 2;
    } else if (args.is(i, 'noack')) {
      if (!isGroup) onlyForGroups('NOACK');
      settings.isFinal = true;
    } else if (more > 0 && args.is(i, 'maxcount')) {
      settings.totalCount = positiveAt(args, ++i, 'MAXCOUNT');
    } else if (more > 0 && args.is(i, 'maxsize')) {
      settings.totalBytes = positiveAt(args, ++i, 'MAXSIZE');
    } else {
      fail(replyErrors.syntax);
    }
  }
  if (settings.keysAt === 0) fail(replyErrors.syntax);
  if (isGroup && settings.groupAt === 0) fail('ERR Missing GROUP option for XREADGROUP');
  if (settings.totalCount > 0 && settings.totalCount < settings.count) {
    fail('ERR MAXCOUNT must be greater than or equal to COUNT');
  }
}

function positiveAt(args: Args, index: number, option: string): number {
  const value = args.integer(index);
  return value > 0 ? value : fail(`ERR ${option} must be a positive integer`);
}

function onlyForGroups(option: string): never {
  return fail(
    `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`,
  );
}

function readKeys({ args, command }: Context, index: number, isGroup: boolean): void {
  const count = args.count - index;
  if (count % 2 !== 0) {
    fail(
      `ERR Unbalanced '${command.name}' list of streams: for each stream key an ID` +
        `${isGroup ? " or '>'" : ", '+', or '$'"} must be specified.`,
    );
  }
  settings.keysAt = index;
  settings.keys = count / 2;
}

function timeoutOf({ args, nowMs }: Context, index: number): number {
  const timeoutMs = args.integer(index, 'ERR timeout is not an integer or out of range');
  if (timeoutMs < 0) fail(replyErrors.timeoutNegative);
  if (timeoutMs > int64Limit - nowMs) fail(replyErrors.timeoutOutOfRange);
  return timeoutMs;
}

/**
 * Parses the IDs, and checks that each existing key holds a stream. For XREADGROUP, also checks
 * that the key and the group exist.
 */
function readIds(ctx: Context, isGroup: boolean): void {
  const { args, keyspace } = ctx;
  const { streams } = keyspace.values;
  for (let i = 0; i < settings.keys; i++) {
    const key = settings.keysAt + i;
    const at = key + settings.keys;
    if (ids.length === i) ids.push(new Id());
    const ref = ctx.readType(key, types.stream);
    if (isGroup && (ref === 0 || groupOf(ctx, ref) === 0)) {
      fail(
        `NOGROUP No such key '${shown(args, key)}' or consumer group ` +
          `'${shown(args, settings.groupAt)}' in XREADGROUP with GROUP option`,
      );
    }
    if (isMarkAt(args, at, '$')) {
      if (isGroup) {
        fail(
          'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the ' +
            'history of this consumer by specifying a proper ID, or use the > ID to get new ' +
            'messages. The $ ID would just return an empty result set.',
        );
      }
      if (ref === 0) ids[i].set(0, 0, 0, 0);
      else streams.lastId(ref, ids[i]);
    } else if (isMarkAt(args, at, '+')) {
      if (isGroup) {
        fail(
          'ERR The + ID is meaningless in the context of XREADGROUP: you want to read the ' +
            'history of this consumer by specifying a proper ID, or use the > ID to get new ' +
            'messages. The + ID would just return an empty result set.',
        );
      }
      beforeLastEntry(ctx, ref, ids[i]);
    } else if (isMarkAt(args, at, '>')) {
      if (!isGroup) {
        fail(
          'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> ' +
            '<consumer> option.',
        );
      }
      ids[i].setMax();
    } else {
      idArgument(args, at, ids[i]);
    }
  }
}

/** Resolves `+` to the ID before the last entry, or to 0-0 if there is no entry. */
function beforeLastEntry({ keyspace }: Context, ref: number, id: Id): void {
  if (ref !== 0 && keyspace.values.streams.edge(ref, false, id)) id.decrement();
  else id.set(0, 0, 0, 0);
}

function groupOf({ args, keyspace }: Context, ref: number): number {
  const { groups } = keyspace.values.streams;
  const { groupAt } = settings;
  const root = rootOf(keyspace.arena, ref);
  return groups.find(root, args.bytes, args.start(groupAt), args.end(groupAt));
}

function serveGroup(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const streams = new StreamsReply(reply);
  for (let i = 0; i < settings.keys && !streams.isSpent(reply); i++) {
    const ref = ctx.read(settings.keysAt + i);
    if (ref === 0 || !beginGroup(ctx, i, ref, streams.limit)) continue;
    streams.beginStream(reply, keyspace.arena, ref);
    start.copy(ids[i]).increment();
    ctx.dirty(1);
    streams.endStream(deliver(ctx, ref, start, streams.limit));
  }
  if (streams.served > 0) streams.end(reply);
  else wait(ctx, true);
}

/** Returns true if the stream has an entry after this ID. */
function hasAfter({ keyspace }: Context, ref: number, id: Id): boolean {
  return keyspace.values.streams.edge(ref, false, last) && last.compare(id) > 0;
}

/** Blocks the command, or replies that there are no entries. */
function wait(ctx: Context, isGroup: boolean): void {
  const { args } = ctx;
  const { keys, keysAt, timeoutMs } = settings;
  if (timeoutMs < 0) {
    ctx.reply.nullArray();
    return;
  }
  const after = isGroup ? [] : ids.slice(0, keys).map((id) => new Id().copy(id));
  const options = {
    type: types.stream,
    firstKey: keysAt,
    lastKey: keysAt + keys - 1,
    timeoutMs,
    needsKey: isGroup,
    retryAtMs: settings.claimableMs,
    waiter: new StreamWaiter(ctx, settings, after),
    denied: 'nullArray',
  } as const;
  if (isGroup) ctx.block(options);
  else args.during(withLastIds(args), () => ctx.block(options));
}

/** Returns the request with each `$` replaced by its resolved ID. */
function withLastIds(args: Args): KeptRequest {
  const idsAt = settings.keysAt + settings.keys;
  const request = RequestBuilder.of().addRange(args, 0, idsAt);
  for (let i = idsAt; i < args.count; i++) {
    if (isMarkAt(args, i, '$')) request.add(streamIdText(ids[i - idsAt]));
    else request.addArgument(args, i);
  }
  return request;
}

/**
 * Prepares `delivery` for the `i`th stream, creating the consumer if needed. Returns true if the
 * reply should include this stream.
 */
function beginGroup(ctx: Context, i: number, ref: number, limit: EntryLimit): boolean {
  const { keyspace, nowMs } = ctx;
  const { groups } = keyspace.values.streams;
  const group = groupOf(ctx, ref);
  const key = settings.keysAt + i;
  const name = settings.groupAt + 1;
  const consumer = findConsumer(ctx, group, name) || createConsumer(ctx, group, name, key);
  groups.setTime(consumer, consumerWords.seen, nowMs);
  Object.assign(delivery, {
    key,
    groupAt: settings.groupAt,
    group,
    consumer,
    isFinal: settings.isFinal,
  });
  delivery.isHistory = !ids[i].isMax;
  delivery.claimed = undefined;
  if (delivery.isHistory) return true;
  idAt(keyspace.arena, group, groupWords.lastId, ids[i]);
  delivery.hasNew = hasAfter(ctx, ref, ids[i]);
  return hasClaimable(ctx, ref, group, limit) || delivery.hasNew;
}

/** Finds the entries for CLAIM. Returns true if there are any. */
function hasClaimable(ctx: Context, ref: number, group: number, limit: EntryLimit): boolean {
  if (settings.claimMs < 0) return false;
  const wanted = { count: limit.count, idleMs: settings.claimMs };
  const { ids: claimed, nextMs } = findClaimable(ctx, ref, group, wanted);
  delivery.claimed = claimed;
  settings.claimableMs =
    settings.claimableMs === 0 ? nextMs : Math.min(settings.claimableMs, nextMs);
  return claimed.length > 0;
}

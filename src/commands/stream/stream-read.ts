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
import type { Args, KeptRequest } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { ReplyWriter } from '../../resp/reply-writer.ts';
import { Id } from '../../structures/id.ts';
import { greatestId } from '../../values/stream/stream-cursor.ts';
import { consumerWords, groupWords } from '../../values/stream/stream-groups.ts';
import { streamIdText } from '../../values/stream/stream-id.ts';
import { idAt } from '../../values/stream/stream-words.ts';
import { rootOf, types } from '../../values/value.ts';
import { countArgument, idArgument, isMarkAt } from './stream-arguments.ts';
import { createConsumer, findConsumer, shown } from './stream-consumer.ts';
import { deliver, delivery, findClaimable } from './stream-delivery.ts';
import { type EntryLimit, isLong, replyEntries } from './stream-reply.ts';

const int64Limit = 2 ** 63;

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

/** What remains of the limits for the stream that is being served. */
const limit: EntryLimit = { count: 0, replyLength: 0 };

/** For each stream, the ID after which to read. `>` is stored as the maximum ID. */
const ids: Id[] = [];
const start = new Id();
const last = new Id();

/**
 * XREAD [COUNT count] [MAXCOUNT count] [MAXSIZE bytes] [BLOCK milliseconds]
 * STREAMS key [key ...] id [id ...]
 */
export function xread(ctx: Context): void {
  readOptions(ctx, false);
  readIds(ctx, false);
  serveOrWait(ctx, false);
}

/**
 * XREADGROUP GROUP group consumer [COUNT count] [MAXCOUNT count] [MAXSIZE bytes]
 * [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]
 */
export function xreadgroup(ctx: Context): void {
  readOptions(ctx, true);
  readIds(ctx, true);
  serveOrWait(ctx, true);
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

function serveOrWait(ctx: Context, isGroup: boolean): void {
  const { reply } = ctx;
  const { count, keys, keysAt, timeoutMs, totalBytes, totalCount } = settings;
  let served = 0;
  let entries = 0;
  let mark = 0;
  limit.replyLength = totalBytes === 0 ? 0 : reply.length + totalBytes;
  for (let i = 0; i < keys && !isSpent(reply, entries); i++) {
    const left = totalCount - entries;
    limit.count = totalCount > 0 && (count === 0 || left < count) ? left : count;
    const ref = ctx.read(keysAt + i);
    if (ref === 0) continue;
    const isThere = isGroup ? beginGroup(ctx, i, ref) : hasAfter(ctx, ref, ids[i]);
    if (!isThere) continue;
    if (served++ === 0) mark = reply.deferArray();
    entries += serve(ctx, i, ref, isGroup);
  }
  if (served > 0 && reply.resp === 3) reply.closeMap(mark, served);
  else if (served > 0) reply.closeArray(mark, served);
  else if (timeoutMs < 0) reply.nullArray();
  else wait(ctx, isGroup);
}

/** Returns true if a reply with this many entries has reached MAXCOUNT or MAXSIZE. */
function isSpent(reply: ReplyWriter, entries: number): boolean {
  return entries > 0 && (entries === settings.totalCount || isLong(reply, limit));
}

/** Returns true if the stream has an entry after this ID. */
function hasAfter({ keyspace }: Context, ref: number, id: Id): boolean {
  return keyspace.values.streams.edge(ref, false, last) && last.compare(id) > 0;
}

/** Writes one stream's key and entries. Returns the number of entries. */
function serve(ctx: Context, i: number, ref: number, isGroup: boolean): number {
  const { args, keyspace, reply } = ctx;
  const key = settings.keysAt + i;
  if (reply.resp === 2) reply.array(2);
  reply.bulk(args.bytes, args.start(key), args.end(key));
  start.copy(ids[i]).increment();
  if (isGroup) {
    ctx.dirty(1);
    return deliver(ctx, ref, start, limit);
  }
  const { cursor } = keyspace.values.streams;
  cursor.begin(rootOf(keyspace.arena, ref), start, greatestId, true);
  return replyEntries(reply, cursor, limit);
}

function wait(ctx: Context, isGroup: boolean): void {
  const { args } = ctx;
  const { keys, keysAt, timeoutMs } = settings;
  const options = {
    type: types.stream,
    firstKey: keysAt,
    lastKey: keysAt + keys - 1,
    timeoutMs,
    needsKey: isGroup,
    retryAtMs: settings.claimableMs,
    denied: 'nullArray',
  } as const;
  args.during(withLastIds(args), () => ctx.block(options));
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
function beginGroup(ctx: Context, i: number, ref: number): boolean {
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
  return hasClaimable(ctx, ref, group) || delivery.hasNew;
}

/** Finds the entries for CLAIM. Returns true if there are any. */
function hasClaimable(ctx: Context, ref: number, group: number): boolean {
  if (settings.claimMs < 0) return false;
  const wanted = { count: limit.count, idleMs: settings.claimMs };
  const { ids: claimed, nextMs } = findClaimable(ctx, ref, group, wanted);
  delivery.claimed = claimed;
  settings.claimableMs =
    settings.claimableMs === 0 ? nextMs : Math.min(settings.claimableMs, nextMs);
  return claimed.length > 0;
}

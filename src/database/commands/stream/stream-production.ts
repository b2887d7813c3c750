/**
 * Idempotent production: XADD with IDMP or IDMPAUTO adds a retried message only once. XCFGSET sets
 * how many messages a stream remembers, and for how long.
 *
 * An entry is propagated as a plain XADD followed by a deduplication record, which maps the
 * producer ID and idempotent ID to the entry ID (see stream-propagation.ts). The command for such a
 * record is XIDMPRECORD, which a replica might not support. Replicas therefore get the record as
 * the argument of a PING, which servers other than Starling ignore.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Id } from '../../../storage/structures/id.ts';
import {
  messageText,
  producedMark,
  settingsText,
} from '../../../storage/values/stream/produced-text.ts';
import { streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import {
  limitMax,
  type Name,
  secondsMax,
} from '../../../storage/values/stream/stream-producers.ts';
import { rootOf, types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { idArgument } from './stream-arguments.ts';
import { contentId, legacyContentId } from './stream-content-id.ts';
import { propagateState } from './stream-propagation.ts';

/** Identifies a message by its producer and its idempotent ID. */
export interface Message {
  readonly producer: Name;
  readonly id: Name;
  /** With IDMPAUTO, the index of the first field argument; otherwise 0. */
  readonly contentAt: number;
}

/**
 * Returns the producer ID and idempotent ID found at arguments `producerAt` and `idAt`. If `idAt`
 * is 0, the idempotent ID is derived from the fields and values that start at argument `first`.
 */
export function messageOf(args: Args, producerAt: number, idAt: number, first: number): Message {
  const producer = nameAt(args, producerAt);
  if (idAt === 0) return { producer, id: contentId(args, first), contentAt: first };
  return { producer, id: nameAt(args, idAt), contentAt: 0 };
}

function nameAt(args: Args, index: number): Name {
  args.checkText(index);
  return { bytes: args.bytes, start: args.start(index), end: args.end(index) };
}

/** Returns true if the message is a duplicate, and sets `entry` to the original entry's ID. */
export function isKnown(ctx: Context, ref: number, message: Message, entry: Id): boolean {
  const { args, keyspace, nowMs } = ctx;
  const { producers } = keyspace.values.streams;
  const { contentAt, id, producer } = message;
  // The state is created only by a change that is propagated.
  const memory = keyspace.arena.i32(rootOf(keyspace.arena, ref), streamWords.producers);
  if (memory === 0) return false;
  if (producers.recognize(memory, producer, id, nowMs, entry)) return true;
  if (contentAt === 0) return false;
  return producers.recognize(memory, producer, legacyContentId(args, contentAt), nowMs, entry);
}

/**
 * Records that the message was added as `entry` to the stream at argument 1, and propagates this
 * deduplication record.
 */
export function remember(ctx: Context, ref: number, message: Message, entry: Id): void {
  const { args, keyspace } = ctx;
  const { streams } = keyspace.values;
  const { producers } = streams;
  const { id, producer } = message;
  const memory = producers.memoryOf(rootOf(keyspace.arena, ref));
  // Old records normally expire during the duplicate check. Commands from a primary or the AOF skip
  // that check, so expire the records here.
  if (ctx.session.repeats) producers.expire(memory, entry.first);
  producers.remember(memory, producer, id, entry);
  if (!ctx.isFed) return;
  const names = [textOf(producer), textOf(id)] as const;
  const record = ['XIDMPRECORD', args.slice(1), ...names, streamIdText(entry)];
  propagateState(ctx, {
    // Redis refuses XIDMPRECORD for an entry that the same XADD has trimmed.
    native: streams.has(ref, entry) ? record : undefined,
    portable: ['PING', producedMark + messageText(args.text(1), ...names, entry)],
  });
}

function textOf({ bytes, end, start }: Name): string {
  return latin1(bytes, start, end);
}

/** XIDMPRECORD key producer message id */
export function xidmprecord(ctx: Context): void {
  const { args, keyspace, reply, session } = ctx;
  const { streams } = keyspace.values;
  const entry = idArgument(args, 4, new Id());
  if (args.length(2) === 0) fail('ERR producer ID must be non-empty');
  if (args.length(3) === 0) fail('ERR idempotent ID must be non-empty');
  const ref = ctx.writeType(1, types.stream) || fail(replyErrors.noSuchKey);
  const message = messageOf(args, 2, 3, 0);
  const known = new Id();
  // Redis's AOF rewrite includes the deduplication records of deleted entries, so accept such
  // records from the AOF or a primary. Only clients get this error.
  if (!session.repeats && !streams.has(ref, entry)) fail('ERR No such message in stream');
  const memory = streams.producers.memoryOf(rootOf(keyspace.arena, ref));
  const isThere = streams.producers.find(memory, message.producer, message.id, known);
  if (isThere && known.compare(entry) !== 0 && !session.repeats) {
    fail('ERR IID already exists for this producer with a different stream ID');
  }
  if (!isThere || known.compare(entry) !== 0) {
    remember(ctx, ref, message, entry);
    ctx.dirty(1);
  }
  reply.ok();
}

/** XCFGSET key [IDMP-DURATION seconds] [IDMP-MAXSIZE messages] */
export function xcfgset(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const { producers } = values.streams;
  const ref = ctx.writeType(1, types.stream) || fail(replyErrors.noSuchKey);
  const options = readSettings(args);
  const root = rootOf(arena, ref);
  const had = producers.settingsOf(root);
  const seconds = options.seconds ?? had.seconds;
  const most = options.most ?? had.most;
  if (seconds !== had.seconds || most !== had.most) {
    producers.configure(producers.memoryOf(root), seconds, most);
    ctx.dirty(1);
    propagateState(ctx, {
      native: ['XCFGSET', args.slice(1), 'IDMP-DURATION', seconds, 'IDMP-MAXSIZE', most],
      portable: ['PING', producedMark + settingsText(args.text(1), seconds, most)],
    });
  }
  reply.ok();
}

function readSettings(args: Args): {
  readonly seconds: number | undefined;
  readonly most: number | undefined;
} {
  let seconds: number | undefined;
  let most: number | undefined;
  for (let i = 2; i < args.count; i += 2) {
    const hasMore = i + 1 < args.count;
    if (hasMore && args.is(i, 'idmp-duration')) {
      if (seconds !== undefined) fail('ERR IDMP-DURATION specified multiple times');
      const error = `ERR IDMP-DURATION must be between 1 and ${secondsMax} seconds`;
      seconds = numberIn(args, i + 1, secondsMax, error);
    } else if (hasMore && args.is(i, 'idmp-maxsize')) {
      if (most !== undefined) fail('ERR IDMP-MAXSIZE specified multiple times');
      const error = `ERR IDMP-MAXSIZE must be between 1 and ${limitMax} entries`;
      most = numberIn(args, i + 1, limitMax, error);
    } else fail(replyErrors.syntax);
  }
  if (seconds === undefined && most === undefined) {
    fail('ERR At least one parameter must be specified');
  }
  return { seconds, most };
}

function numberIn(args: Args, index: number, max: number, error: string): number {
  const value = args.integer(index);
  return value >= 1 && value <= max ? value : fail(error);
}

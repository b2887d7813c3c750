/**
 * The commands for the TTLs of hash fields (HEXPIRE, HTTL, HPERSIST and related commands) and of
 * set members (SEXPIRE, STTL, SPERSIST). A `TimedKind` describes what differs between the two.
 * "Field" in this file includes members. Depending on the command, a time is in seconds or
 * milliseconds, and is either relative or a Unix time.
 *
 * (1) If a write command names expired fields, those fields are deleted before the command runs.
 *     The command therefore has the same effect on a replica, which never expires fields itself.
 * (2) A new expiry is propagated as HPEXPIREAT or SPEXPIREAT, with an absolute time. If that time
 *     has already passed, HDEL or SREM is propagated instead.
 */

import { eventClasses } from '../../storage/keyspace/events.ts';
import { noField, noTime } from '../../storage/values/hash.ts';
import { firstExpiryMs } from '../../storage/values/timed-root.ts';
import type { Handler } from '../engine/command.ts';
import type { Context } from '../engine/context.ts';
import { requireOnReplicas } from '../engine/gates/replica-support.ts';
import { RequestBuilder } from '../engine/large-requests/request-builder.ts';
import { fail } from '../engine/reply-error.ts';
import {
  type FieldRange,
  fieldsAt,
  liveFields,
  namedFields,
  type TimedKind,
  unknownArgument,
} from './element-arguments.ts';
import { notifyFields } from './element-events.ts';

const secondMs = 1000;
/** The latest expiry time that can be set. It has 46 bits, like Redis's HFE_MAX_ABS_TIME_MSEC. */
const timeMaxMs = 2 ** 46 - 1;

/** The per-field reply codes, besides `noField` and `noTime`. */
const outcomes = { refused: 0, done: 1, deleted: 2 } as const;

type Condition = 'nx' | 'xx' | 'gt' | 'lt';
const conditions: readonly Condition[] = ['nx', 'xx', 'gt', 'lt'];

type TimeCommand =
  | 'expire'
  | 'expireat'
  | 'expiretime'
  | 'persist'
  | 'pexpire'
  | 'pexpireat'
  | 'pexpiretime'
  | 'pttl'
  | 'ttl';

/**
 * Returns the handlers, by the command's name without its first letter:
 *
 *   HEXPIRE key seconds [NX | XX | GT | LT] FIELDS count field [field ...]
 *   HTTL key FIELDS count field [field ...]
 *   HPERSIST key FIELDS count field [field ...]
 */
export function timeCommands(kind: TimedKind): Record<TimeCommand, Handler> {
  return {
    expire: (ctx) => setTimes(ctx, kind, ctx.nowMs, secondMs),
    pexpire: (ctx) => setTimes(ctx, kind, ctx.nowMs, 1),
    expireat: (ctx) => setTimes(ctx, kind, 0, secondMs),
    pexpireat: (ctx) => setTimes(ctx, kind, 0, 1),
    ttl: (ctx) => replyTimes(ctx, kind, ctx.nowMs, secondMs),
    pttl: (ctx) => replyTimes(ctx, kind, ctx.nowMs, 1),
    expiretime: (ctx) => replyTimes(ctx, kind, 0, secondMs),
    pexpiretime: (ctx) => replyTimes(ctx, kind, 0, 1),
    persist: (ctx) => persist(ctx, kind),
  };
}

function persist(ctx: Context, kind: TimedKind): void {
  const { args, db, keyspace, reply } = ctx;
  const had = ctx.writeType(1, kind.type);
  const first = namedFields(ctx, kind);
  const ref = liveFields(ctx, had, first, args.count);
  const times = keyspace.values.timesOf(kind.type);
  const changed: number[] = [];
  reply.array(args.count - first);
  times.beginBatch(ref, args.count - first);
  for (let i = first; i < args.count; i++) {
    const start = args.start(i);
    const end = args.end(i);
    if (ref !== 0 && times.clearTime(ref, args.bytes, start, end)) {
      changed.push(i);
      reply.integer(outcomes.done);
    } else {
      reply.integer(ref === 0 ? noField : times.timeOf(ref, args.bytes, start, end));
    }
  }
  times.endBatch(ref);
  if (changed.length === 0) return;
  db.fieldsChanged(ref);
  ctx.changed(1, kind.eventClass, kind.events.persisted);
  notifyFields(ctx, kind.events.persisted, changed, kind.eventClass);
}

export const timeWords = ['ex', 'px', 'exat', 'pxat'] as const;
export type TimeWord = (typeof timeWords)[number];

/** Parses the value of the option `word` at argument `index`, as Unix milliseconds. */
export function timeOf(ctx: Context, word: TimeWord, index: number): number {
  const isPoint = word === 'exat' || word === 'pxat';
  const inSeconds = word === 'ex' || word === 'exat';
  return fieldTimeAt(ctx, index, isPoint ? 0 : ctx.nowMs, inSeconds ? secondMs : 1);
}

/** Parses the time at argument `index` and returns it in Unix milliseconds. */
function fieldTimeAt(
  { args, command, session }: Context,
  index: number,
  baseMs: number,
  unitMs: number,
): number {
  const time = args.integer(index);
  if (time < 0) fail('ERR invalid expire time, must be >= 0');
  const atMs = time * unitMs + baseMs;
  // Our maximum is in the year 4199. A Valkey primary or AOF may set later times, so clamp them.
  if (atMs > timeMaxMs && session.repeats) return timeMaxMs;
  return atMs > timeMaxMs ? fail(`ERR invalid expire time in '${command.name}' command`) : atMs;
}

/** Returns true if setting this expiry deletes a field immediately. */
export function isPast({ keyspace, nowMs }: Context, atMs: number): boolean {
  return atMs <= nowMs && keyspace.deletesPast;
}

function setTimes(ctx: Context, kind: TimedKind, baseMs: number, unitMs: number): void {
  const { args, keyspace, reply } = ctx;
  const had = ctx.writeType(1, kind.type);
  const atMs = fieldTimeAt(ctx, 2, baseMs, unitMs);
  const { fields, required } = readExpireOptions(ctx, kind);
  if (!isPast(ctx, atMs)) requireOnReplicas(ctx, kind.timeCommand);
  const ref = liveFields(ctx, had, fields.first, fields.end);
  const times = keyspace.values.timesOf(kind.type);
  const isDeletion = isPast(ctx, atMs);
  const success = isDeletion ? outcomes.deleted : outcomes.done;
  const { arena, hidesBefore } = keyspace;
  // A field is looked up twice only if it has to meet a condition, or can be hidden as expired.
  const isChecked =
    ref !== 0 &&
    (required.length > 0 ||
      (!isDeletion && atMs < hidesBefore) ||
      firstExpiryMs(arena, ref) < hidesBefore);
  const { bytes } = args;
  const done: number[] = [];
  reply.array(fields.end - fields.first);
  times.beginBatch(ref, fields.end - fields.first);
  for (let i = fields.first; i < fields.end; i++) {
    const start = args.start(i);
    const end = args.end(i);
    const refusal = isChecked
      ? obstacle(required, times.timeOf(ref, bytes, start, end), atMs)
      : undefined;
    const isDone =
      ref !== 0 &&
      refusal === undefined &&
      (isDeletion
        ? times.delete(ref, bytes, start, end)
        : times.setTime(ref, bytes, start, end, atMs));
    if (isDone) done.push(i);
    reply.integer(isDone ? success : (refusal ?? noField));
  }
  times.endBatch(ref);
  if (done.length === 0) return;
  if (isDeletion) {
    fieldsDeleted(ctx, kind, ref, done);
    return;
  }
  ctx.db.fieldsChanged(ref);
  ctx.changed(1, kind.eventClass, kind.events.expire);
  notifyFields(ctx, kind.events.expire, done, kind.eventClass);
  ctx.dirty(done.length - 1);
  propagateTime(ctx, kind, atMs, done);
}

function readExpireOptions(
  { args, session }: Context,
  kind: TimedKind,
): {
  fields: FieldRange;
  required: Condition[];
} {
  let fields: FieldRange | undefined;
  const required: Condition[] = [];
  const { keyword, noun, word } = kind;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, word)) {
      if (fields === undefined && i >= args.count - 2) {
        fail(`ERR ${keyword} requires at least num${word} and one ${noun} argument`);
      }
      const countError = `Parameter \`${kind.countName}\` should be greater than 0`;
      fields = fieldsAt(args, i, { countError, keyword, earlier: fields, step: 1 });
      i = fields.end - 1;
    } else {
      const condition = conditions.find((one) => args.is(i, one)) ?? unknownArgument(args, i);
      if (!required.includes(condition)) required.push(condition);
    }
  }
  if (fields === undefined) fail(`ERR missing ${keyword} argument`);
  // Valkey allows XX together with GT or LT, and propagates both flags. We therefore accept several
  // flags from a primary or from the AOF.
  if (required.length > 1 && !session.repeats) fail('ERR Multiple condition flags specified');
  return { fields, required };
}

/** Returns the reply for a field whose expiry must not be changed, or undefined. */
function obstacle(required: Condition[], present: number, atMs: number): number | undefined {
  if (present === noField) return noField;
  for (const condition of required) if (!holds(condition, present, atMs)) return outcomes.refused;
  return undefined;
}

/**
 * Returns true if the condition allows changing a field's expiry from `present` to `atMs`. A field
 * without an expiry is treated as having an infinite TTL.
 */
function holds(condition: Condition, present: number, atMs: number): boolean {
  switch (condition) {
    case 'nx':
      return present === noTime;
    case 'xx':
      return present !== noTime;
    case 'gt':
      return present !== noTime && atMs > present;
    default:
      return present === noTime || atMs < present;
  }
}

/**
 * Call after an expiry time in the past has deleted the fields at these argument indexes. Counts
 * the fields as expired, deletes the key if the hash is empty, sends the notifications and
 * propagates the deletion.
 */
export function fieldsDeleted(
  ctx: Context,
  kind: TimedKind,
  ref: number,
  deleted: readonly number[],
): void {
  const { args, db, keyspace } = ctx;
  const isEmpty = keyspace.values.timesOf(kind.type).count(ref) === 0;
  if (isEmpty) db.delete(ref);
  else db.fieldsChanged(ref);
  keyspace.fieldExpiry.expired += deleted.length;
  ctx.changed(1, kind.eventClass, kind.events.deleted);
  notifyFields(ctx, kind.events.deleted, deleted, kind.eventClass);
  ctx.dirty(deleted.length - 1);
  if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  if (!ctx.isFed) return;
  for (const index of deleted) {
    RequestBuilder.of(kind.deletion).addArgument(args, 1).addArgument(args, index).propagate(ctx);
  }
}

/** Propagates the new expiry of the fields at these argument indexes. */
export function propagateTime(
  ctx: Context,
  kind: TimedKind,
  atMs: number,
  fields: readonly number[],
): void {
  if (!ctx.isFed) return;
  const { args } = ctx;
  RequestBuilder.of(kind.timeSetter, args.slice(1), atMs, kind.keyword, fields.length)
    .addEach(args, fields)
    .propagate(ctx);
}

/** Replies with the fields' expiry times relative to `baseMs`, rounded up to units of `unitMs`. */
function replyTimes(ctx: Context, kind: TimedKind, baseMs: number, unitMs: number): void {
  const { args, keyspace, reply } = ctx;
  const ref = ctx.readType(1, kind.type);
  const first = namedFields(ctx, kind);
  const times = keyspace.values.timesOf(kind.type);
  reply.array(args.count - first);
  for (let i = first; i < args.count; i++) {
    const atMs = ref === 0 ? noField : times.timeOf(ref, args.bytes, args.start(i), args.end(i));
    reply.integer(atMs < 0 ? atMs : Math.ceil((atMs - baseMs) / unitMs));
  }
}

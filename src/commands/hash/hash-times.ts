/**
 * Hash field expiry: HEXPIRE, HTTL, HPERSIST and related commands. Depending on the command, a time
 * is in seconds or milliseconds, and is either relative or a Unix time.
 *
 * (1) If a write command names expired fields, those fields are deleted before the command runs.
 *     The command therefore has the same effect on a replica, which never expires fields itself.
 * (2) A new expiry is propagated as HPEXPIREAT, with an absolute time. If that time has already
 *     passed, HDEL is propagated instead.
 */
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { eventClasses } from '../../keyspace/events.ts';
import { noField, noTime } from '../../values/hash.ts';
import { types } from '../../values/value.ts';
import { notifyFields } from './field-events.ts';
import {
  type FieldRange,
  fieldsAt,
  liveFields,
  namedFields,
  unknownArgument,
} from './hash-fields.ts';

export const secondMs = 1000;
/** The latest expiry time that can be set. It has 46 bits, like Redis's HFE_MAX_ABS_TIME_MSEC. */
const timeMaxMs = 2 ** 46 - 1;

export const fieldCountError = 'Number of fields must be a positive integer';

/** The per-field reply codes, besides `noField` and `noTime`. */
const outcomes = { refused: 0, done: 1, deleted: 2 } as const;

type Condition = 'nx' | 'xx' | 'gt' | 'lt';
const conditions: readonly Condition[] = ['nx', 'xx', 'gt', 'lt'];

/** HEXPIRE key seconds [NX | XX | GT | LT] FIELDS count field [field ...] */
export function hexpire(ctx: Context): void {
  setTimes(ctx, ctx.nowMs, secondMs);
}

/** HPEXPIRE key milliseconds [NX | XX | GT | LT] FIELDS count field [field ...] */
export function hpexpire(ctx: Context): void {
  setTimes(ctx, ctx.nowMs, 1);
}

/** HEXPIREAT key unix-time-seconds [NX | XX | GT | LT] FIELDS count field [field ...] */
export function hexpireat(ctx: Context): void {
  setTimes(ctx, 0, secondMs);
}

/** HPEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] FIELDS count field [field ...] */
export function hpexpireat(ctx: Context): void {
  setTimes(ctx, 0, 1);
}

/** HTTL key FIELDS count field [field ...] */
export function httl(ctx: Context): void {
  replyTimes(ctx, ctx.nowMs, secondMs);
}

/** HPTTL key FIELDS count field [field ...] */
export function hpttl(ctx: Context): void {
  replyTimes(ctx, ctx.nowMs, 1);
}

/** HEXPIRETIME key FIELDS count field [field ...] */
export function hexpiretime(ctx: Context): void {
  replyTimes(ctx, 0, secondMs);
}

/** HPEXPIRETIME key FIELDS count field [field ...] */
export function hpexpiretime(ctx: Context): void {
  replyTimes(ctx, 0, 1);
}

/** HPERSIST key FIELDS count field [field ...] */
export function hpersist(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const had = ctx.writeType(1, types.hash);
  const first = namedFields(ctx, 2, fieldCountError);
  const ref = liveFields(ctx, had, first, args.count);
  const { hashes } = keyspace.values;
  const changed: number[] = [];
  reply.array(args.count - first);
  for (let i = first; i < args.count; i++) {
    const start = args.start(i);
    const end = args.end(i);
    const atMs = ref === 0 ? noField : hashes.timeOf(ref, args.bytes, start, end);
    if (atMs >= 0) {
      hashes.clearTime(ref, args.bytes, start, end);
      changed.push(i);
    }
    reply.integer(atMs >= 0 ? outcomes.done : atMs);
  }
  if (changed.length === 0) return;
  db.fieldsChanged(ref);
  ctx.changed(1, eventClasses.hash, 'hpersist');
  notifyFields(ctx, 'hpersist', changed);
}

/** Parses the time at argument `index` and returns it in Unix milliseconds. */
export function fieldTimeAt(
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

function setTimes(ctx: Context, baseMs: number, unitMs: number): void {
  const { args, keyspace, reply } = ctx;
  const had = ctx.writeType(1, types.hash);
  const atMs = fieldTimeAt(ctx, 2, baseMs, unitMs);
  const { fields, required } = readExpireOptions(ctx);
  const ref = liveFields(ctx, had, fields.first, fields.end);
  const { hashes } = keyspace.values;
  const isDeletion = isPast(ctx, atMs);
  const done: number[] = [];
  reply.array(fields.end - fields.first);
  for (let i = fields.first; i < fields.end; i++) {
    const start = args.start(i);
    const end = args.end(i);
    const present = ref === 0 ? noField : hashes.timeOf(ref, args.bytes, start, end);
    if (present === noField) {
      reply.integer(noField);
    } else if (!required.every((condition) => holds(condition, present, atMs))) {
      reply.integer(outcomes.refused);
    } else {
      if (isDeletion) hashes.delete(ref, args.bytes, start, end);
      else hashes.setTime(ref, args.bytes, start, end, atMs);
      reply.integer(isDeletion ? outcomes.deleted : outcomes.done);
      done.push(i);
    }
  }
  if (done.length === 0) return;
  if (isDeletion) {
    fieldsDeleted(ctx, ref, done);
    return;
  }
  ctx.db.fieldsChanged(ref);
  ctx.changed(1, eventClasses.hash, 'hexpire');
  notifyFields(ctx, 'hexpire', done);
  ctx.dirty(done.length - 1);
  propagateTime(ctx, atMs, done);
}

function readExpireOptions({ args, session }: Context): {
  fields: FieldRange;
  required: Condition[];
} {
  let fields: FieldRange | undefined;
  const required: Condition[] = [];
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'fields')) {
      if (fields === undefined && i >= args.count - 2) {
        fail('ERR FIELDS requires at least numfields and one field argument');
      }
      const countError = 'Parameter `numFields` should be greater than 0';
      fields = fieldsAt(args, i, { countError, earlier: fields, step: 1 });
      i = fields.end - 1;
    } else {
      const condition = conditions.find((word) => args.is(i, word)) ?? unknownArgument(args, i);
      if (!required.includes(condition)) required.push(condition);
    }
  }
  if (fields === undefined) fail('ERR missing FIELDS argument');
  // Valkey allows XX together with GT or LT, and propagates both flags. We therefore accept several
  // flags from a primary or from the AOF.
  if (required.length > 1 && !session.repeats) fail('ERR Multiple condition flags specified');
  return { fields, required };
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
 * propagates HDEL.
 */
export function fieldsDeleted(ctx: Context, ref: number, deleted: readonly number[]): void {
  const { args, db, keyspace } = ctx;
  const isEmpty = keyspace.values.hashes.count(ref) === 0;
  if (isEmpty) db.delete(ref);
  else db.fieldsChanged(ref);
  keyspace.fieldExpiry.expired += deleted.length;
  ctx.changed(1, eventClasses.hash, 'hdel');
  notifyFields(ctx, 'hdel', deleted);
  ctx.dirty(deleted.length - 1);
  if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  if (!ctx.isFed) return;
  for (const index of deleted) ctx.propagateAs('HDEL', args.copy(1), args.copy(index));
}

/** Propagates the new expiry of the fields at these argument indexes. */
export function propagateTime(ctx: Context, atMs: number, fields: readonly number[]): void {
  if (!ctx.isFed) return;
  const { args, db, engine } = ctx;
  const names = fields.map((index) => args.copy(index));
  engine.propagateAs(db.index, [
    'HPEXPIREAT',
    args.copy(1),
    atMs,
    'FIELDS',
    names.length,
    ...names,
  ]);
}

/** Replies with the fields' expiry times relative to `baseMs`, rounded up to units of `unitMs`. */
function replyTimes(ctx: Context, baseMs: number, unitMs: number): void {
  const { args, keyspace, reply } = ctx;
  const ref = ctx.readType(1, types.hash);
  const first = namedFields(ctx, 2, fieldCountError);
  const { hashes } = keyspace.values;
  reply.array(args.count - first);
  for (let i = first; i < args.count; i++) {
    const atMs = ref === 0 ? noField : hashes.timeOf(ref, args.bytes, args.start(i), args.end(i));
    reply.integer(atMs < 0 ? atMs : Math.ceil((atMs - baseMs) / unitMs));
  }
}

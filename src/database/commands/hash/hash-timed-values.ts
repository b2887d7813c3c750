/**
 * HGETEX, HSETEX and HGETDEL. They read or write hash fields, and in the same command change the
 * expiry of those fields or delete them.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { noTime } from '../../../storage/values/hash.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import { types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { requireOnReplicas } from '../../engine/gates/replica-support.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import {
  type FieldRange,
  fieldsAt,
  liveFields,
  namedFields,
  unknownArgument,
} from '../element-arguments.ts';
import { notifyFields } from '../element-events.ts';
import {
  fieldsDeleted,
  isPast,
  propagateTime,
  type TimeWord,
  timeOf,
  timeWords,
} from '../element-times.ts';
import { reserveTable } from '../reserved-table.ts';
import { hashKind, hashToFill, replyValue } from './hash-fields.ts';

/** HGETDEL key FIELDS count field [field ...] */
export function hgetdel(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const had = ctx.writeType(1, types.hash);
  const first = namedFields(ctx, hashKind);
  const ref = liveFields(ctx, had, first, args.count);
  const { hashes } = keyspace.values;
  const deleted: number[] = [];
  reply.array(args.count - first);
  hashes.beginBatch(ref, args.count - first);
  for (let i = first; i < args.count; i++) {
    if (!replyValue(ctx, ref, i)) continue;
    hashes.delete(ref, args.bytes, args.start(i), args.end(i));
    deleted.push(i);
  }
  hashes.endBatch(ref);
  if (deleted.length === 0) return;
  const isEmpty = hashes.count(ref) === 0;
  if (isEmpty) db.delete(ref);
  else db.fieldsChanged(ref);
  ctx.changed(1, eventClasses.hash, 'hdel');
  notifyFields(ctx, 'hdel', deleted);
  ctx.dirty(deleted.length - 1);
  if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  if (ctx.isFed) RequestBuilder.of('HDEL', args.slice(1)).addEach(args, deleted).propagate(ctx);
}

/**
 * HGETEX key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds |
 * PERSIST] FIELDS count field [field ...]
 */
export function hgetex(ctx: Context): void {
  const { args, reply } = ctx;
  const had = ctx.writeType(1, types.hash);
  const { atMs, end, first, keepsOrClears: isPersist } = readOptions(ctx, 'persist');
  if (atMs !== noTime && !isPast(ctx, atMs)) requireOnReplicas(ctx, hashKind.timeCommand);
  const ref = liveFields(ctx, had, first, end);
  const { hashes } = ctx.keyspace.values;
  const found: number[] = [];
  reply.array(end - first);
  hashes.beginBatch(ref, end - first);
  for (let i = first; i < end; i++) {
    if (replyValue(ctx, ref, i) && changeTime(ctx, ref, i, atMs, isPersist)) found.push(i);
  }
  hashes.endBatch(ref);
  if (found.length === 0) return;
  if (atMs !== noTime && isPast(ctx, atMs)) {
    fieldsDeleted(ctx, hashKind, ref, found);
    return;
  }
  ctx.db.fieldsChanged(ref);
  const event = isPersist ? 'hpersist' : 'hexpire';
  ctx.changed(1, eventClasses.hash, event);
  notifyFields(ctx, event, found);
  ctx.dirty(found.length - 1);
  if (!isPersist) {
    propagateTime(ctx, hashKind, atMs, found);
  } else if (ctx.isFed) {
    RequestBuilder.of('HPERSIST', args.slice(1), 'FIELDS', found.length)
      .addEach(args, found)
      .propagate(ctx);
  }
}

/** Applies HGETEX's expiry option to a field. Returns true if the field changed. */
function changeTime(
  ctx: Context,
  ref: number,
  index: number,
  atMs: number,
  isPersist: boolean,
): boolean {
  const { args, keyspace } = ctx;
  const { hashes } = keyspace.values;
  const start = args.start(index);
  const end = args.end(index);
  if (isPersist) return hashes.clearTime(ref, args.bytes, start, end);
  if (atMs === noTime) return false;
  if (isPast(ctx, atMs)) hashes.delete(ref, args.bytes, start, end);
  else hashes.setTime(ref, args.bytes, start, end, atMs);
  return true;
}

interface Options extends FieldRange {
  /** The key must exist (xx) or must not exist (nx). */
  keyCondition: 'xx' | 'nx' | undefined;
  /** All of the fields must exist (fxx), or none of them must exist (fnx). */
  condition: 'fxx' | 'fnx' | undefined;
  /** The expiry option (EX, PX, EXAT or PXAT) and the argument index of its value. */
  time: { readonly word: TimeWord; readonly at: number } | undefined;
  atMs: number;
  /** True if HSETEX was given KEEPTTL, or if HGETEX was given PERSIST. */
  keepsOrClears: boolean;
}

/**
 * HSETEX key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds |
 * PXAT unix-time-milliseconds | KEEPTTL] FIELDS count field value [field value ...]
 */
export function hsetex(ctx: Context): void {
  const { args, reply } = ctx;
  const options = readOptions(ctx, 'keepttl');
  const { condition, end: fieldsEnd, first, keepsOrClears: keepsTimes, keyCondition } = options;
  const had = liveFields(ctx, ctx.writeType(1, types.hash), first, fieldsEnd, 2);
  const isKeyWrong = keyCondition !== undefined && (had !== 0) !== (keyCondition === 'xx');
  // The expiry time is not validated if the key condition (NX or XX) is not met.
  if (keyCondition !== undefined && !isKeyWrong) readTime(ctx, options);
  const { atMs } = options;
  const isWrong = condition !== undefined && !areFields(ctx, had, options, condition === 'fxx');
  if (isKeyWrong || isWrong) {
    reply.integer(0);
    return;
  }
  const isDeletion = atMs !== noTime && isPast(ctx, atMs);
  const expires = atMs !== noTime && !isDeletion;
  if (expires) requireOnReplicas(ctx, hashKind.timeCommand);
  else if (keepsTimes && had !== 0 && hasTimes(ctx.keyspace.arena, had)) {
    requireOnReplicas(ctx, 'hsetex');
  }
  const ref = hashToFill(ctx, had, first, fieldsEnd);
  const { hashes } = ctx.keyspace.values;
  const { bytes } = args;
  const fields: number[] = [];
  const reserved = reserveTable(ctx.keyspace, ref, (fieldsEnd - first) >> 1);
  let isKept = false;
  for (let i = first; i < fieldsEnd; i += 2) {
    const start = args.start(i);
    const end = args.end(i);
    const from = args.start(i + 1);
    const to = args.end(i + 1);
    if (expires) hashes.setTimed(ref, bytes, start, end, bytes, from, to, atMs);
    else hashes.set(ref, bytes, start, end, bytes, from, to, keepsTimes);
    if (keepsTimes) isKept ||= hashes.timeOf(ref, bytes, start, end) >= 0;
    fields.push(i);
  }
  if (reserved !== 0) ctx.keyspace.tables.trim(reserved);
  reply.integer(1);
  ctx.changed(1, eventClasses.hash, 'hset');
  notifyFields(ctx, 'hset', fields);
  ctx.dirty(fields.length - 1);
  if (isDeletion) {
    // The fields may be new. An exact replica must see a write even then, because a write adds the
    // key to an index that has skipped it.
    if (ctx.engine.mode.hasExactReplicas)
      ctx.propagateAs('HSET', args.copy(1), args.copy(fields[0]), '');
    for (const i of fields) hashes.delete(ref, bytes, args.start(i), args.end(i));
    fieldsDeleted(ctx, hashKind, ref, fields);
    return;
  }
  ctx.db.fieldsChanged(ref);
  if (atMs !== noTime) {
    ctx.notify(1, eventClasses.hash, 'hexpire');
    notifyFields(ctx, 'hexpire', fields);
  }
  if (!ctx.isFed) return;
  if (isKept) propagateKeeping(ctx, options);
  else propagateSet(ctx, options, fields);
}

/**
 * Propagates HSETEX KEEPTTL without the NX, XX, FNX and FXX conditions, and with the arguments in
 * the order that Redis 8.0 and Valkey require.
 */
function propagateKeeping(ctx: Context, { end, first }: Options): void {
  RequestBuilder.of('HSETEX', ctx.args.slice(1), 'KEEPTTL', 'FIELDS', (end - first) / 2)
    .addRange(ctx.args, first, end)
    .propagate(ctx);
}

/**
 * Propagates HSETEX as HSET, followed by HPEXPIREAT if an expiry was set. Older servers also
 * support these two commands.
 */
function propagateSet(
  ctx: Context,
  { atMs, end, first }: Options,
  fields: readonly number[],
): void {
  const { args } = ctx;
  RequestBuilder.of('HSET', args.slice(1)).addRange(args, first, end).propagate(ctx);
  if (atMs !== noTime) propagateTime(ctx, hashKind, atMs, fields);
}

/** If `there` is true, tests that all of the fields exist. Otherwise, tests that none exists. */
function areFields(ctx: Context, ref: number, { end, first }: FieldRange, there: boolean): boolean {
  const { args, keyspace } = ctx;
  const { hashes } = keyspace.values;
  for (let i = first; i < end; i += 2) {
    const isThere = ref !== 0 && hashes.has(ref, args.bytes, args.start(i), args.end(i));
    if (isThere !== there) return false;
  }
  return true;
}

/**
 * Parses the options of HGETEX or HSETEX, which may come before or after the fields. `word` is
 * `persist` for HGETEX and `keepttl` for HSETEX.
 */
function readOptions(ctx: Context, word: 'persist' | 'keepttl'): Options {
  const { args } = ctx;
  const isSet = word === 'keepttl';
  const options: Omit<Options, keyof FieldRange> = {
    keyCondition: undefined,
    condition: undefined,
    time: undefined,
    atMs: noTime,
    keepsOrClears: false,
  };
  let fields: FieldRange | undefined;
  for (let i = 2; i < args.count; i++) {
    const unit = timeWords.find((known) => args.is(i, known));
    if (args.is(i, 'fields')) {
      const countError = 'invalid number of fields';
      fields = fieldsAt(args, i, {
        countError,
        keyword: 'FIELDS',
        earlier: fields,
        step: isSet ? 2 : 1,
      });
      i = fields.end - 1;
    } else if (unit !== undefined || args.is(i, word)) {
      if (options.keepsOrClears || options.time !== undefined) {
        const last = isSet ? 'KEEPTTL' : 'PERSIST';
        fail(`ERR Only one of EX, PX, EXAT, PXAT or ${last} arguments can be specified`);
      }
      if (unit === undefined) options.keepsOrClears = true;
      else if (i + 1 === args.count) fail('ERR missing expire time');
      else {
        options.time = { word: unit, at: ++i };
        if (!isSet || !hasKeyCondition(args)) readTime(ctx, options);
      }
    } else if (isSet && (args.is(i, 'nx') || args.is(i, 'xx'))) {
      if (options.keyCondition !== undefined) fail(replyErrors.syntax);
      options.keyCondition = args.is(i, 'xx') ? 'xx' : 'nx';
    } else if (isSet && (args.is(i, 'fxx') || args.is(i, 'fnx'))) {
      if (options.condition !== undefined) {
        fail('ERR Only one of FXX or FNX arguments can be specified');
      }
      options.condition = args.is(i, 'fxx') ? 'fxx' : 'fnx';
    } else unknownArgument(args, i);
  }
  return { ...options, ...(fields ?? fail('ERR missing FIELDS argument')) };
}

/**
 * Returns true if the request has NX or XX before FIELDS. The argument after EX, PX, EXAT or PXAT
 * is skipped, because it is that option's value.
 */
function hasKeyCondition(args: Args): boolean {
  for (let i = 2; i < args.count && !args.is(i, 'fields'); i++) {
    if (args.is(i, 'nx') || args.is(i, 'xx')) return true;
    if (timeWords.some((word) => args.is(i, word))) i++;
  }
  return false;
}

function readTime(ctx: Context, options: Pick<Options, 'atMs' | 'time'>): void {
  const { time } = options;
  if (time !== undefined) options.atMs = timeOf(ctx, time.word, time.at);
}

/**
 * Registers all string commands, and implements those that read and write whole values. The other
 * commands are implemented in string-number.ts, string-range.ts, string-conditions.ts,
 * window-counter.ts and lcs.ts.
 *
 * SET without options is the hottest command. It hashes the key once, allocates nothing, and copies
 * the value once, from the receive buffer into the arena (the memory that holds the data set).
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { expires, typeOf, types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { timePart } from '../../engine/feed.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { lcs } from './lcs.ts';
import { stringRows } from './rows.ts';
import { delex, delifeq, digest, isMet } from './string-conditions.ts';
import { decr, decrby, incr, incrby, incrbyfloat } from './string-number.ts';
import {
  getExOptions,
  msetExOptions,
  optionFlags,
  readExpiry,
  replicatedMsetExOptions,
  replicatedSetOptions,
  StringOptions,
  setExpiry,
  setOptions,
  valueConditions,
} from './string-options.ts';
import { append, getrange, setrange, strlen } from './string-range.ts';
import { increx } from './window-counter.ts';

const options = new StringOptions();

export const stringCommands = family(stringRows, {
  append,
  decr,
  decrby,
  delex,
  delifeq,
  digest,
  get,
  getdel,
  getex,
  getrange,
  getset,
  incr,
  incrby,
  incrbyfloat,
  increx,
  lcs,
  mget,
  mset,
  msetex,
  msetnx,
  psetex,
  set,
  setex,
  setnx,
  setrange,
  strlen,
  substr: getrange,
});

/** GET key */
function get(ctx: Context): void {
  replyValue(ctx);
}

/**
 * Replies with the value of the key at argument 1, or null. Returns a reference to the key, or 0 if
 * the key does not exist.
 */
function replyValue(ctx: Context): number {
  const ref = ctx.readType(1, types.string);
  if (ref === 0) ctx.reply.nullBulk();
  else ctx.replyString(ref);
  return ref;
}

/**
 * SET key value [NX | XX | IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] [GET] [EX s |
 * PX ms | EXAT s | PXAT ms | KEEPTTL]
 */
function set(ctx: Context): void {
  if (ctx.args.count === 3) {
    put(ctx, 1, 2, false);
    ctx.changed(1, eventClasses.string, 'set');
    ctx.reply.ok();
    return;
  }
  options.read(ctx.args, 3, ctx.session.repeats ? replicatedSetOptions : setOptions);
  const { flags, matchIndex } = options;
  const isStored = store(ctx, flags, 2, options.timeIndex, matchIndex);
  if ((flags & optionFlags.get) !== 0) return;
  if (isStored) ctx.reply.ok();
  else ctx.reply.nullBulk();
}

/** SETNX key value */
function setnx(ctx: Context): void {
  ctx.reply.integer(store(ctx, optionFlags.nx, 2, 0) ? 1 : 0);
}

/** SETEX key seconds value */
function setex(ctx: Context): void {
  store(ctx, optionFlags.ex, 3, 2);
  ctx.reply.ok();
}

/** PSETEX key milliseconds value */
function psetex(ctx: Context): void {
  store(ctx, optionFlags.px, 3, 2);
  ctx.reply.ok();
}

/**
 * Stores the argument at index `value` under the key at argument 1. Returns false if a condition in
 * `flags` fails. With the GET option, also replies with the old value. `time` and `match` are the
 * indexes of the expiry and comparison arguments, or 0 if absent.
 */
function store(ctx: Context, flags: number, value: number, time: number, match = 0): boolean {
  const expiryMs = time === 0 ? 0 : readExpiry(ctx, time, flags);
  const getsToo = (flags & optionFlags.get) !== 0;
  if (getsToo) replyValue(ctx);
  if ((flags & (optionFlags.nx | optionFlags.xx)) !== 0) {
    const exists = ctx.write(1) !== 0;
    if (exists === ((flags & optionFlags.nx) !== 0)) return false;
  }
  if (match !== 0 && !isAllowed(ctx, flags, match)) return false;
  // A new key gets a future expiry at once, because adding one copies the record.
  const futureMs = typeof expiryMs === 'number' && expiryMs > ctx.nowMs ? expiryMs : 0;
  const ref = put(ctx, 1, value, time !== 0 || (flags & optionFlags.keepTtl) !== 0, futureMs);
  ctx.changed(1, eventClasses.string, 'set');
  if (time !== 0) {
    setExpiry(ctx, ref, expiryMs);
    if (ctx.isFed && ((flags & optionFlags.pxAt) === 0 || match !== 0)) {
      ctx.propagateAs('SET', ctx.args.slice(1), ctx.args.slice(value), 'PXAT', timePart(expiryMs));
    }
    ctx.notify(1, eventClasses.generic, 'expire');
  } else if (match !== 0 && ctx.isFed) {
    const keeps = (flags & optionFlags.keepTtl) === 0 ? [] : ['KEEPTTL'];
    ctx.propagateAs('SET', ctx.args.slice(1), ctx.args.slice(value), ...keeps);
  } else if (getsToo && ctx.isFed) {
    propagateWithoutGet(ctx);
  }
  return true;
}

/** Evaluates a condition on the value. A missing key satisfies only IFNE and IFDNE. */
function isAllowed(ctx: Context, flags: number, match: number): boolean {
  const ref = ctx.writeType(1, types.string);
  if (ref !== 0) return isMet(ctx, ref, flags & valueConditions, match);
  return (flags & (optionFlags.ifNotEqual | optionFlags.ifDigestNotEqual)) !== 0;
}

function propagateWithoutGet(ctx: Context): void {
  const { args } = ctx;
  const request = RequestBuilder.of().addRange(args, 0, 3);
  for (let i = 3; i < args.count; i++) if (!args.is(i, 'get')) request.addArgument(args, i);
  request.propagate(ctx);
}

/** Stores argument `value` under the key at argument `key`. Returns a reference to the key. */
function put(
  ctx: Context,
  key: number,
  value: number,
  keepsExpiry: boolean,
  newKeyExpiryMs = 0,
): number {
  const { args, db, keyspace } = ctx;
  const { bytes } = args;
  return keyspace.putString(
    db,
    bytes,
    args.start(key),
    args.end(key),
    bytes,
    args.start(value),
    args.end(value),
    keepsExpiry,
    newKeyExpiryMs,
  );
}

/** GETSET key value */
function getset(ctx: Context): void {
  replyValue(ctx);
  put(ctx, 1, 2, false);
  ctx.changed(1, eventClasses.string, 'set');
  if (ctx.isFed) ctx.propagateAs('SET', ctx.args.slice(1), ctx.args.slice(2));
}

/** GETDEL key */
function getdel(ctx: Context): void {
  const ref = replyValue(ctx);
  if (ref !== 0) remove(ctx, ref, false);
}

/** Deletes the key at argument 1. */
function remove(ctx: Context, ref: number, isLazy: boolean): void {
  ctx.keyspace.remove(ctx.db, ref, isLazy);
  ctx.changed(1, eventClasses.generic, 'del');
  if (ctx.isFed) ctx.propagateAs(isLazy ? 'UNLINK' : 'DEL', ctx.args.slice(1));
}

/** GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] */
function getex(ctx: Context): void {
  options.read(ctx.args, 2, getExOptions);
  const { flags, timeIndex } = options;
  const ref = ctx.readType(1, types.string);
  if (ref === 0) {
    ctx.reply.nullBulk();
    return;
  }
  const expiryMs = timeIndex === 0 ? 0 : readExpiry(ctx, timeIndex, flags);
  ctx.replyString(ref);
  const isPoint = (flags & (optionFlags.exAt | optionFlags.pxAt)) !== 0;
  if (isPoint && expiryMs <= ctx.nowMs && ctx.keyspace.deletesPast) {
    remove(ctx, ref, ctx.keyspace.settings.lazyExpire);
  } else if (timeIndex !== 0) {
    setExpiry(ctx, ref, expiryMs);
    ctx.changed(1, eventClasses.generic, 'expire');
    if (ctx.isFed) ctx.propagateAs('PEXPIREAT', ctx.args.slice(1), timePart(expiryMs));
  } else if ((flags & optionFlags.persist) !== 0 && expires(ctx.keyspace.arena, ref)) {
    ctx.db.clearExpiry(ref);
    ctx.changed(1, eventClasses.generic, 'persist');
    if (ctx.isFed) ctx.propagateAs('PERSIST', ctx.args.slice(1));
  }
}

/** MGET key [key …] */
function mget(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  reply.array(args.count - 1);
  for (let i = 1; i < args.count; i++) {
    const ref = ctx.read(i);
    if (ref !== 0 && typeOf(keyspace.arena, ref) === types.string) ctx.replyString(ref);
    else reply.nullBulk();
  }
}

/** MSET key value [key value …] */
function mset(ctx: Context): void {
  storePairs(ctx);
  ctx.reply.ok();
}

/** MSETNX key value [key value …] */
function msetnx(ctx: Context): void {
  checkPairs(ctx);
  for (let i = 1; i < ctx.args.count; i += 2) {
    if (ctx.write(i) === 0) continue;
    ctx.reply.integer(0);
    return;
  }
  storePairs(ctx);
  ctx.reply.integer(1);
}

/** MSETEX count key value [key value …] [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] */
function msetex(ctx: Context): void {
  const { args, reply } = ctx;
  const count = args.integerIn(1, 1, 0x7fff_ffff, 'ERR invalid numkeys value or out of range');
  const end = 2 + count * 2;
  if (end > args.count) fail(replyErrors.syntax);
  options.read(args, end, ctx.session.repeats ? replicatedMsetExOptions : msetExOptions);
  const { flags, timeIndex } = options;
  const expiryMs = timeIndex === 0 ? 0 : readExpiry(ctx, timeIndex, flags);
  if ((flags & (optionFlags.nx | optionFlags.xx)) !== 0) {
    const isForbidden = (flags & optionFlags.nx) !== 0;
    for (let i = 2; i < end; i += 2) {
      if ((ctx.write(i) !== 0) !== isForbidden) continue;
      reply.integer(0);
      return;
    }
  }
  const keepsExpiry = timeIndex !== 0 || (flags & optionFlags.keepTtl) !== 0;
  for (let i = 2; i < end; i += 2) {
    const ref = put(ctx, i, i + 1, keepsExpiry);
    if (timeIndex !== 0) setExpiry(ctx, ref, expiryMs);
    ctx.changed(i, eventClasses.string, 'set');
    if (timeIndex !== 0) ctx.notify(i, eventClasses.generic, 'expire');
    if (ctx.isFed) propagatePair(ctx, i, timeIndex === 0 ? undefined : expiryMs);
  }
  reply.integer(1);
}

/** Propagates one pair as SET, for servers and tools that do not support MSETEX. */
function propagatePair(ctx: Context, key: number, expiryMs: number | bigint | undefined): void {
  const { args } = ctx;
  const isKept = (options.flags & optionFlags.keepTtl) !== 0;
  const expiry = expiryMs === undefined ? [] : ['PXAT', timePart(expiryMs)];
  ctx.propagateAs('SET', args.slice(key), args.slice(key + 1), ...(isKept ? ['KEEPTTL'] : expiry));
}

function storePairs(ctx: Context): void {
  checkPairs(ctx);
  for (let i = 1; i < ctx.args.count; i += 2) {
    put(ctx, i, i + 1, false);
    ctx.changed(i, eventClasses.string, 'set');
  }
}

function checkPairs(ctx: Context): void {
  if (ctx.args.count % 2 === 0) fail(wrongArity(ctx.command.name));
}

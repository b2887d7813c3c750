/**
 * Conditions on a key's value: SET with IFEQ and related options, DELEX, DELIFEQ and DIGEST. They
 * provide compare-and-set and safe lock release in a single command.
 */
import { bytesEqual } from '../../../common/base/bytes.ts';
import { xxh3 } from '../../../common/base/xxh3.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import { optionFlags } from './string-options.ts';

const { ifDigestEqual, ifDigestNotEqual, ifEqual, ifNotEqual } = optionFlags;
const digestLength = 16;
const value = new Element();

/**
 * Compares the string value `ref`, or its digest, with the argument at index `match`. Returns true
 * if `condition`, which is one of the `optionFlags`, holds.
 */
export function isMet(ctx: Context, ref: number, condition: number, match: number): boolean {
  const { args, keyspace } = ctx;
  if ((condition & (ifDigestEqual | ifDigestNotEqual)) !== 0) {
    // As in Redis, only the length is validated. A digest with non-hexadecimal characters is not an
    // error; it simply does not match.
    if (args.length(match) !== digestLength) {
      fail(`ERR must be exactly ${digestLength} hexadecimal characters`);
    }
    const isSame = args.is(match, digestOf(ctx, ref));
    return isSame === ((condition & ifDigestEqual) !== 0);
  }
  keyspace.records.readString(ref, value);
  const { bytes, end, start } = value;
  const isSame = bytesEqual(bytes, start, end, args.bytes, args.start(match), args.end(match));
  return isSame === ((condition & ifEqual) !== 0);
}

function digestOf({ keyspace }: Context, ref: number): string {
  keyspace.records.readString(ref, value);
  return xxh3(value.bytes, value.start, value.end).toString(16).padStart(digestLength, '0');
}

/** DIGEST key */
export function digest(ctx: Context): void {
  const ref = ctx.readType(1, types.string);
  if (ref === 0) ctx.reply.nullBulk();
  else ctx.reply.bulkText(digestOf(ctx, ref));
}

/** DELIFEQ key value */
export function delifeq(ctx: Context): void {
  const ref = ctx.writeType(1, types.string);
  deleteIf(ctx, ref, ref !== 0 && isMet(ctx, ref, ifEqual, 2));
}

const conditions = [
  { word: 'ifeq', flag: ifEqual },
  { word: 'ifne', flag: ifNotEqual },
  { word: 'ifdeq', flag: ifDigestEqual },
  { word: 'ifdne', flag: ifDigestNotEqual },
] as const;

/** DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] */
export function delex(ctx: Context): void {
  const { args } = ctx;
  if (args.count === 2) {
    const ref = ctx.write(1);
    deleteIf(ctx, ref, ref !== 0);
    return;
  }
  if (args.count !== 4) fail(wrongArity(ctx.command.name));
  const ref = ctx.write(1);
  if (ref === 0) {
    ctx.reply.integer(0);
    return;
  }
  if (typeOf(ctx.keyspace.arena, ref) !== types.string) {
    fail('ERR Key should be of string type if conditions are specified');
  }
  const condition =
    conditions.find(({ word }) => args.is(2, word))?.flag ??
    fail('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');
  deleteIf(ctx, ref, isMet(ctx, ref, condition, 3));
}

/** Deletes the key if `isToGo` is true, and propagates the deletion as a plain DEL. */
function deleteIf(ctx: Context, ref: number, isToGo: boolean): void {
  if (isToGo) {
    ctx.keyspace.remove(ctx.db, ref, false);
    ctx.changed(1, eventClasses.generic, 'del');
    if (ctx.isFed) ctx.propagateAs('DEL', ctx.args.slice(1));
  }
  ctx.reply.integer(isToGo ? 1 : 0);
}

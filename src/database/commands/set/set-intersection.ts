/**
 * SINTER, SINTERCARD and SINTERSTORE. Each member of the smallest set is looked up in all the other
 * sets.
 */

import { isInt64 } from '../../../common/base/number.ts';
import { type Encoding, encodingOf, encodings } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { temporarySet } from './new-set.ts';
import { deleteDestination, readCardOptions, setsAt, storeSet } from './set-algebra.ts';
import { replyOperation } from './set-reads.ts';

/** SINTER key [key ...] */
export function sinter(ctx: Context): void {
  replyOperation(ctx, 'intersection', sourcesAt(ctx, 1, ctx.args.count));
}

/** SINTERCARD numkeys key [key ...] [LIMIT limit] */
export function sintercard(ctx: Context): void {
  const { end, limit } = readCardOptions(ctx, false);
  replyOperation(ctx, 'intersection', sourcesAt(ctx, 2, end), limit);
}

/** SINTERSTORE destination key [key ...] */
export function sinterstore(ctx: Context): void {
  const { arena, values } = ctx.keyspace;
  const { sets } = values;
  const { member } = sets.cursor;
  const refs = sourcesAt(ctx, 2, ctx.args.count);
  if (refs.length === 0) {
    deleteDestination(ctx);
    ctx.reply.integer(0);
    return;
  }
  const result = temporarySet(ctx.keyspace, resultEncoding(encodingOf(arena, refs[0])));
  const expected = sets.count(refs[0]);
  let areIntegers = true;
  sets.cursor.begin(refs[0]);
  while (nextCommon(ctx, refs)) {
    areIntegers &&= member.isInteger || isInt64(member.bytes, member.start, member.end);
    sets.addCurrent(result, expected);
  }
  if (areIntegers && sets.count(result) > 0) sets.becomeIntset(result);
  storeSet(ctx, result, refs);
}

function resultEncoding(smallest: Encoding): Encoding {
  return smallest === encodings.intset ? encodings.intset : encodings.listpack;
}

/**
 * Returns the sets at arguments [from, to), smallest first. Returns an empty array if any of the
 * keys is missing.
 */
function sourcesAt(ctx: Context, from: number, to: number): number[] {
  const { sets } = ctx.keyspace.values;
  const refs = setsAt(ctx, from, to);
  if (refs.includes(0)) return [];
  return refs.length === 1 ? refs : refs.sort((a, b) => sets.count(a) - sets.count(b));
}

/**
 * Advances the cursor, which iterates over the first set, to the next member that all sets contain.
 * Returns false if there is no such member.
 */
function nextCommon({ keyspace }: Context, refs: readonly number[]): boolean {
  const { sets } = keyspace.values;
  const { cursor } = sets;
  while (cursor.next()) {
    let i = 1;
    while (i < refs.length && (refs[i] === refs[0] || sets.hasCurrent(refs[i]))) i++;
    if (i === refs.length) return true;
  }
  return false;
}

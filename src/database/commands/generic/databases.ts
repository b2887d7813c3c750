/** Commands on whole databases: DBSIZE, FLUSHDB, FLUSHALL and SWAPDB. */
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { int32Argument } from '../int32-argument.ts';

/** DBSIZE */
export function dbsize({ db, keyspace, reply }: Context): void {
  reply.integer(keyspace.sizeOf(db));
}

/** FLUSHDB [ASYNC | SYNC] */
export function flushdb(ctx: Context): void {
  const isLazy = isLazyFlush(ctx);
  ctx.dirty(ctx.keyspace.empty(ctx.db, isLazy, true));
  ctx.engine.cluster?.flushed();
  propagateAlways(ctx);
  ctx.reply.ok();
}

/** FLUSHALL [ASYNC | SYNC] */
export function flushall(ctx: Context): void {
  const { engine, keyspace } = ctx;
  const isLazy = isLazyFlush(ctx);
  engine.flushing?.begins();
  ctx.dirty(keyspace.emptyAll(isLazy, true));
  engine.cluster?.flushed();
  propagateAlways(ctx);
  engine.flushing?.ended();
  ctx.reply.ok();
}

function isLazyFlush({ args, keyspace }: Context): boolean {
  if (args.count === 1) return keyspace.settings.lazyUserFlush;
  if (args.count === 2 && args.is(1, 'sync')) return false;
  if (args.count === 2 && args.is(1, 'async')) return true;
  return fail(replyErrors.syntax);
}

/** A flush is propagated even if the database was already empty. */
function propagateAlways(ctx: Context): void {
  const parts: Uint8Array[] = [];
  for (let i = 0; i < ctx.args.count; i++) parts.push(ctx.args.copy(i));
  ctx.propagateAs(...parts);
}

/** SWAPDB index1 index2 */
export function swapdb({ args, engine, keyspace, reply }: Context): void {
  if (engine.cluster !== undefined) fail('ERR SWAPDB is not allowed in cluster mode');
  const { databases } = keyspace;
  const first = int32Argument(args, 1, 'ERR invalid first DB index');
  const second = int32Argument(args, 2, 'ERR invalid second DB index');
  const db = databases[first] ?? fail(replyErrors.dbOutOfRange);
  const other = databases[second] ?? fail(replyErrors.dbOutOfRange);
  if (db !== other) keyspace.swap(db, other);
  engine.stats.dirty++;
  reply.ok();
}

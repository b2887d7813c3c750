/**
 * HIMPORT, which loads many hashes that have the same fields without repeating their names. A field
 * set belongs to the connection, so HIMPORT SET is run and propagated as DEL and HSET.
 */

import { isNoEvict } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeap } from '../../engine/large-requests/heap-guard.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { setPairs } from './hash-fields.ts';

/** HIMPORT PREPARE name field [field ...] */
function prepare({ args, engine, reply, session }: Context): void {
  requireHeap(engine.heapUse, args.count - 3);
  const names = args.texts(3);
  if (new Set(names).size < names.length) fail('ERR duplicate field name in fieldset');
  const fields = names.map((_, i) => args.copy(3 + i));
  session.setFieldSet(engine.heapUse, args.text(2), fields);
  reply.ok();
}

/** HIMPORT SET key name value [value ...] */
function set(ctx: Context): void {
  const { args, db, keyspace, reply, session } = ctx;
  const fields = session.fieldSets?.get(args.text(3)) ?? fail('ERR no such fieldset');
  if (fields.length !== args.count - 4) fail('ERR value count does not match fieldset field count');
  const key = args.slice(2);
  const hset = RequestBuilder.of('HSET', key);
  for (let i = 0; i < fields.length; i++) hset.add(fields[i]).addArgument(args, 4 + i);
  const had = ctx.write(2);
  const isMarked = had !== 0 && isNoEvict(keyspace.arena, had);
  if (had !== 0) keyspace.remove(db, had, keyspace.settings.lazyServerDel);
  args.during(hset, () => setPairs(ctx));
  if (isMarked) db.sizes.setNoEvict(ctx.write(2), true);
  if (ctx.isFed) {
    if (had !== 0) ctx.propagateAs('DEL', key);
    hset.propagate(ctx);
    if (isMarked) ctx.propagateAs('BLESS', 'SET', key, 'NO-EVICT');
  } else hset.release();
  reply.ok();
}

/** HIMPORT DISCARD name */
function discard({ args, engine, reply, session }: Context): void {
  reply.integer(session.setFieldSet(engine.heapUse, args.text(2), undefined) ? 1 : 0);
}

const helpLines = [
  'PREPARE <name> <field> [<field> ...]',
  '    Store field names for this connection.',
  'SET <key> <name> <value> [<value> ...]',
  '    Replace the key with a hash that has those fields and these values.',
  'DISCARD <name>',
  '    Remove one field set.',
  'DISCARDALL',
  '    Remove all field sets of this connection.',
];

export const himportHandlers = {
  discard,
  discardall: ({ engine, reply, session }: Context) =>
    reply.integer(session.dropFieldSets(engine.heapUse)),
  help: (ctx: Context) => replyHelp(ctx, helpLines),
  prepare,
  set,
};

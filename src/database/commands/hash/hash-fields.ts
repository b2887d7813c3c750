/**
 * Helpers shared by the hash commands, for creating hashes and reading fields. A hash is passed and
 * returned as a reference to its record (its keyspace entry). The reference is 0 if there is no
 * hash.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import type { TimedKind } from '../element-arguments.ts';
import { notifyFieldsFrom } from '../element-events.ts';
import { replyElement } from '../reply-element.ts';
import { reserveTable } from '../reserved-table.ts';

export const hashKind: TimedKind = {
  type: types.hash,
  keyword: 'FIELDS',
  word: 'fields',
  noun: 'field',
  countName: 'numFields',
  deletion: 'HDEL',
  timeSetter: 'HPEXPIREAT',
  timeCommand: 'hpexpireat',
  eventClass: eventClasses.hash,
  events: { deleted: 'hdel', expire: 'hexpire', persisted: 'hpersist' },
};

/**
 * Returns a hash that is ready to receive the field-value pairs in arguments [first, count). `had`
 * is the existing hash. If `had` is 0, a new hash is created.
 */
export function hashToFill(
  { args, db, keyspace }: Context,
  had: number,
  first: number,
  count = args.count,
): number {
  const { hashes } = keyspace.values;
  const { bounds, bytes } = args;
  let ref = had;
  if (ref === 0) {
    const root = hashes.createFor(bytes, bounds, first, count);
    const { hash } = types;
    ref = db.addCollection(bytes, args.start(1), args.end(1), hash, encodings.listpack, root);
  }
  hashes.prepare(ref, bounds, first, count);
  return ref;
}

/**
 * Creates a hash from all field-value pairs of the request, in the encoding that shares field names
 * between hashes (values/form.ts). Returns its record, or 0 if that encoding cannot be used.
 */
function filledHash({ args, db, keyspace }: Context): number {
  const { bounds, bytes, count } = args;
  const root = keyspace.values.hashes.createFilled(bytes, bounds, 2, count);
  if (root === 0) return 0;
  return db.addCollection(bytes, args.start(1), args.end(1), types.hash, encodings.form, root);
}

/** Sets all field-value pairs of the request and returns the number of new fields. */
export function setPairs(ctx: Context): number {
  const { args, command, keyspace } = ctx;
  if ((args.count & 1) === 1) fail(wrongArity(command.name));
  const { hashes } = keyspace.values;
  const had = ctx.writeType(1, types.hash);
  const filled = had === 0 ? filledHash(ctx) : 0;
  const ref = filled === 0 ? hashToFill(ctx, had, 2) : filled;
  const { bounds, bytes, count } = args;
  const reserved = reserveTable(keyspace, ref, (count >> 1) - 1);
  let added = filled === 0 ? 0 : (count >> 1) - 1;
  for (let i = filled === 0 ? 4 : 2 * count; i < 2 * count; i += 4) {
    const isNew = hashes.set(
      ref,
      bytes,
      bounds[i],
      bounds[i + 1],
      bytes,
      bounds[i + 2],
      bounds[i + 3],
    );
    if (isNew) added++;
  }
  if (reserved !== 0) keyspace.tables.trim(reserved);
  if (added === 1 && count === 4) hashes.grew(ref);
  ctx.db.fieldsChanged(ref);
  ctx.changed(1, eventClasses.hash, 'hset');
  notifyFieldsFrom(ctx, 'hset', 2, 2);
  ctx.dirty((count >> 1) - 2);
  return added;
}

/** Replies with the value of the field at argument `index`, or null. `ref` may be 0. */
export function replyValue(
  { args, keyspace, reply }: Context,
  ref: number,
  index: number,
): boolean {
  const { hashes } = keyspace.values;
  if (ref !== 0 && hashes.get(ref, args.bytes, args.start(index), args.end(index))) {
    replyElement(reply, hashes.value);
    return true;
  }
  reply.nullBulk();
  return false;
}

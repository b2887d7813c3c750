/** Commands that find, delete, rename, move and copy keys of any type. */

import { bytesEqual } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import { eventClasses, notifyOverwritten } from '../../../storage/keyspace/events.ts';
import { KeyListing } from '../../../storage/keyspace/key-listing.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { copyExpiry, expires, typeNames, typeOf } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { int32Argument } from '../int32-argument.ts';

const star = 0x2a;
/**
 * If the server is not allowed to delete expired keys, as on a replica, RANDOMKEY stops looking for
 * a live key after this many attempts and returns an expired one.
 */
const randomTriesMax = 100;

/** DEL key [key ...] */
export function del(ctx: Context): void {
  removeAll(ctx, ctx.keyspace.settings.lazyUserDel);
}

/** UNLINK key [key ...] */
export function unlink(ctx: Context): void {
  removeAll(ctx, true);
}

function removeAll(ctx: Context, isLazy: boolean): void {
  const { args, db, keyspace, reply } = ctx;
  let removed = 0;
  for (let i = 1; i < args.count; i++) {
    const ref = keyspace.peek(db, args.bytes, args.start(i), args.end(i));
    if (ref === 0) continue;
    keyspace.remove(db, ref, isLazy);
    ctx.changed(i, eventClasses.generic, 'del');
    removed++;
  }
  reply.integer(removed);
}

/** EXISTS key [key ...] */
export function exists(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  let found = 0;
  for (let i = 1; i < args.count; i++) {
    if (keyspace.look(db, args.bytes, args.start(i), args.end(i)) !== 0) found++;
  }
  reply.integer(found);
}

/** TOUCH key [key ...] */
export function touch(ctx: Context): void {
  const { args, reply } = ctx;
  let found = 0;
  for (let i = 1; i < args.count; i++) if (ctx.read(i) !== 0) found++;
  reply.integer(found);
}

/** TYPE key */
export function type(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const ref = keyspace.look(db, args.bytes, args.start(1), args.end(1));
  reply.simple(ref === 0 ? 'none' : typeNames[typeOf(keyspace.arena, ref)]);
}

/** RENAME key newkey */
export function rename(ctx: Context): void {
  if (renamed(ctx, false)) ctx.reply.ok();
}

/** RENAMENX key newkey */
export function renamenx(ctx: Context): void {
  ctx.reply.integer(renamed(ctx, true) ? 1 : 0);
}

/** Renames the key. Returns false only if `keepsOther` is set and the new name exists. */
function renamed(ctx: Context, keepsOther: boolean): boolean {
  const { args, db, keyspace } = ctx;
  const ref = ctx.write(1);
  if (ref === 0) fail(replyErrors.noSuchKey);
  if (sameKeys(ctx)) return !keepsOther;
  const other = ctx.write(2);
  const isTypeChanged =
    other !== 0 && typeOf(keyspace.arena, other) !== typeOf(keyspace.arena, ref);
  if (other !== 0) {
    if (keepsOther) return false;
    keyspace.remove(db, other, keyspace.settings.lazyServerDel);
  }
  db.detach(ref);
  db.attach(keyspace.records.rename(ref, args.bytes, args.start(2), args.end(2)));
  announceTwo(ctx, [db, 1, 'rename_from'], [db, 2, 'rename_to']);
  if (other !== 0) {
    notifyOverwritten(ctx.engine, db.index, args.bytes, args.start(2), args.end(2), isTypeChanged);
  }
  return true;
}

type Announcement = readonly [db: Database, index: number, event: string];

/**
 * Signals one change that affects two keys. Both keys are marked as modified before either keyspace
 * event is published.
 */
function announceTwo(ctx: Context, from: Announcement, to: Announcement): void {
  const { args, engine } = ctx;
  for (const [db, index] of [from, to]) {
    engine.changed(db.index, args.bytes, args.start(index), args.end(index));
  }
  for (const [db, index, event] of [from, to]) {
    const { generic } = eventClasses;
    engine.notify(generic, event, db.index, args.bytes, args.start(index), args.end(index));
  }
  ctx.dirty(1);
}

function sameKeys({ args }: Context): boolean {
  const { bytes } = args;
  return bytesEqual(bytes, args.start(1), args.end(1), bytes, args.start(2), args.end(2));
}

/** MOVE key db [REPLACE] */
export function move(ctx: Context): void {
  const { args, db, engine, keyspace, reply } = ctx;
  if (engine.hasOneClusterDatabase) fail('ERR MOVE is not allowed in cluster mode');
  if (args.count > 4) fail(replyErrors.syntax);
  const target = databaseAt(ctx, 2);
  if (target === db) fail(replyErrors.sameObject);
  const ref = ctx.write(1);
  const other = ref === 0 ? 0 : keyspace.write(target, args.bytes, args.start(1), args.end(1));
  if (ref === 0 || (other !== 0 && args.count === 3)) {
    reply.integer(0);
    return;
  }
  if (other !== 0) keyspace.remove(target, other, keyspace.settings.lazyServerDel);
  db.detach(ref);
  target.attach(ref);
  announceTwo(ctx, [db, 1, 'move_from'], [target, 1, 'move_to']);
  if (args.count === 4) {
    // Only Valkey 9.2 has the option REPLACE.
    if (other !== 0) engine.propagation.replace(target.index, ['DEL', args.slice(1)]);
    ctx.propagateAs('MOVE', args.slice(1), target.index);
  }
  reply.integer(1);
}

/** COPY source destination [DB destination-db] [REPLACE] */
export function copy(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  let target = ctx.db;
  let replaces = false;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'replace')) replaces = true;
    else if (args.is(i, 'db') && i + 1 < args.count) target = databaseAt(ctx, ++i);
    else fail(replyErrors.syntax);
  }
  if (target === ctx.db && sameKeys(ctx)) fail(replyErrors.sameObject);
  const ref = ctx.read(1);
  const start = args.start(2);
  const other = ref === 0 ? 0 : keyspace.write(target, args.bytes, start, args.end(2));
  if (ref === 0 || (other !== 0 && !replaces)) {
    reply.integer(0);
    return;
  }
  const isTypeChanged =
    other !== 0 && typeOf(keyspace.arena, other) !== typeOf(keyspace.arena, ref);
  const copied = keyspace.values.copy(ref, args.bytes, start, args.end(2));
  if (other !== 0) keyspace.remove(target, other, keyspace.settings.lazyServerDel);
  target.attach(copied);
  if (expires(keyspace.arena, ref)) {
    copyExpiry(keyspace.arena, ref, target.setExpiry(copied, 0));
  }
  ctx.engine.changed(target.index, args.bytes, start, args.end(2));
  const { generic } = eventClasses;
  ctx.engine.notify(generic, 'copy_to', target.index, args.bytes, start, args.end(2));
  if (other !== 0) {
    notifyOverwritten(ctx.engine, target.index, args.bytes, start, args.end(2), isTypeChanged);
  }
  ctx.dirty(1);
  reply.integer(1);
}

function databaseAt(ctx: Context, index: number): Database {
  const { databases } = ctx.keyspace;
  const number = int32Argument(ctx.args, index);
  if (number !== 0 && ctx.engine.hasOneClusterDatabase) fail(replyErrors.dbOutOfRange);
  return databases[number] ?? fail(replyErrors.dbOutOfRange);
}

/** RANDOMKEY */
export function randomkey(ctx: Context): void {
  const { db, keyspace, reply } = ctx;
  const { arena } = keyspace;
  const { size } = db;
  let ref = db.traversal.randomKey(keyspace.random);
  for (let tries = 1; ref !== 0 && !keyspace.isLive(db, ref); tries++) {
    const deleted = size - db.size;
    if (tries - deleted === randomTriesMax) break;
    ref = db.traversal.randomKey(keyspace.random);
  }
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  const start = arena.base(ref) + keyAt(arena, ref);
  reply.bulk(arena.bytes(ref), start, start + keyLength(arena, ref));
}

/** KEYS pattern. Expired keys are skipped but not deleted. */
export function keys({ args, db, engine, keyspace, reply }: Context): void {
  const { reads } = engine;
  const pattern = args.copy(1);
  const isAll = pattern.length === 1 && pattern[0] === star;
  const mark = reply.deferArray();
  let replied = 0;
  const listing = new KeyListing<ReplyWriter>(keyspace, db, {
    matches: (bytes, start, end) =>
      isAll || globMatch(pattern, 0, pattern.length, bytes, start, end, false),
    list(output, _ref, key) {
      output.bulk(key.bytes, key.start, key.end);
      replied++;
    },
  });
  const step = (output: ReplyWriter): boolean => {
    const isDone = listing.step(output, reads.stepElements);
    if (isDone) output.closeArray(mark, replied);
    return isDone;
  };
  // A step takes a whole segment of the table, which can be more than `stepElements` keys.
  if (db.size > reads.stepElements || !step(reply)) reads.continue([], step, listing);
}

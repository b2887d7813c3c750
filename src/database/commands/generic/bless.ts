/**
 * BLESS, which exempts keys from eviction. The mark is a flag in the key's record. It survives an
 * overwrite, RENAME, MOVE and COPY, and is not part of a DUMP payload.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { isNoEvict } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { requireOnReplicas } from '../../engine/gates/replica-support.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { beginScanReply, scanCursor } from './scan.ts';

const scanCountDefault = 1024;

/** BLESS <SET | CLEAR> key NO-EVICT */
function change(ctx: Context, isOn: boolean): void {
  if (!ctx.args.is(3, 'no-evict')) fail(replyErrors.syntax);
  const ref = ctx.write(2);
  if (ref === 0) fail(replyErrors.noSuchKey);
  if (isOn) requireOnReplicas(ctx, 'bless');
  const isChanged = ctx.db.sizes.setNoEvict(ref, isOn);
  if (isChanged) ctx.changed(2, eventClasses.generic, isOn ? 'bless' : 'unbless');
  ctx.reply.integer(isChanged ? 1 : 0);
}

/** BLESS GET key */
function get({ args, db, keyspace, reply }: Context): void {
  const ref = keyspace.look(db, args.bytes, args.start(2), args.end(2));
  if (ref === 0) fail(replyErrors.noSuchKey);
  const isMarked = isNoEvict(keyspace.arena, ref);
  reply.array(isMarked ? 1 : 0);
  if (isMarked) reply.bulkText('NO-EVICT');
}

/**
 * BLESS SCAN cursor NO-EVICT [COUNT count]. Marked keys have no index, so `count` is the number of
 * keys to examine.
 */
function scan(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const cursor = scanCursor(ctx, 2);
  const hasCount = args.count === 6 && args.is(4, 'count');
  if (!args.is(3, 'no-evict') || (args.count > 4 && !hasCount)) fail(replyErrors.syntax);
  const count = hasCount ? args.integer(5) : scanCountDefault;
  if (count < 1) fail(replyErrors.syntax);
  const found: number[] = [];
  const next = db.sizes.noEvictKeys === 0 ? 0 : db.traversal.scan(cursor, count, found);
  const mark = beginScanReply(ctx, next);
  let replied = 0;
  for (const ref of found) {
    if (!isNoEvict(keyspace.arena, ref) || !keyspace.isLive(db, ref)) continue;
    const key = keyspace.keyOf(ref);
    reply.bulk(key, 0, key.length);
    replied++;
  }
  reply.closeArray(mark, replied);
}

const helpLines = [
  'SET <key> NO-EVICT',
  '    Exempt the key from eviction.',
  'CLEAR <key> NO-EVICT',
  '    Allow the key to be evicted again.',
  'GET <key>',
  "    Return the key's flags.",
  'SCAN <cursor> NO-EVICT [COUNT <count>]',
  '    Iterate over the keys that have the flag.',
];

export const blessHandlers = {
  clear: (ctx: Context) => change(ctx, false),
  get,
  help: (ctx: Context) => replyHelp(ctx, helpLines),
  scan,
  set: (ctx: Context) => change(ctx, true),
};

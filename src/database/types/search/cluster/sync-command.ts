/**
 * FT._SYNC, which the nodes of a cluster use to compare and copy their search definitions (indexes,
 * aliases, synonyms and dictionaries).
 */

import { type Invocation, keyRightsOf } from '../../../engine/acl/key-rights.ts';
import { access } from '../../../engine/acl/selector.ts';
import { joinRequest } from '../../../engine/args.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { immediateKeysMax } from '../catalog/access.ts';
import { indexerOf, keysOf } from '../catalog/indexer.ts';
import { checkMayWrite, keyRefused } from '../catalog/permissions.ts';
import { annotatePurge } from '../catalog/purge-annotation.ts';
import { integerAt, keywordAt } from '../query/arguments.ts';
import { adopt, parseSnapshot, snapshotOf } from './snapshot.ts';
import { compareStamps, setVersion, stampOf } from './stamp.ts';

export const building = 'TRYAGAIN The index is being built';

const syntaxError = 'ERR syntax error';

export function syncCommand(ctx: Context): void {
  const { args, engine, keyspace, reply, session } = ctx;
  const action = keywordAt(args, 1);
  if (session.repeats) {
    repeat(ctx, action);
    return;
  }
  const shards = engine.cluster?.shards();
  if (shards?.roleOf(session) !== 'shard') fail('ERR FT._SYNC is only for the nodes of a cluster');
  if (ctx.keyRights?.allowsAll(access.read) === false) fail(keyRefused);
  if (action === 'STATE') {
    reply.bulkText(JSON.stringify({ stamp: stampOf(keyspace), firstSlot: shards.firstSlot }));
  } else if (action === 'EXPORT') {
    reply.bulkText(JSON.stringify(snapshotOf(keyspace)));
  } else if (action === 'ADOPT' && args.count >= 3) {
    const snapshot = parseSnapshot(args.text(2), keyspace);
    const order = compareStamps(snapshot.stamp, stampOf(keyspace));
    // A node without slots also adopts definitions that are older than its own, because its own
    // definitions may come from another cluster.
    if (order > 0 || (order < 0 && shards.firstSlot === undefined)) {
      adopt(ctx, snapshot, keywordAt(args, 3) === 'SKIPINITIALSCAN');
    }
    reply.ok();
  } else if ((action === 'CHECK' || action === 'PURGE') && [3, 6].includes(args.count)) {
    purge(ctx, action === 'PURGE');
  } else fail(syntaxError);
}

/** Handles FT._SYNC VERSION and FT._SYNC RESCAN, which come from the primary or the AOF. */
function repeat(ctx: Context, action: string): void {
  const { args, db, engine } = ctx;
  if (args.count !== 3) fail(syntaxError);
  if (action === 'VERSION') {
    const version = integerAt(args, 2);
    setVersion(ctx, Number.isSafeInteger(version) && version >= 0 ? version : fail(syntaxError));
  } else if (action === 'RESCAN') {
    const indexer = indexerOf(engine);
    const entry = indexer.catalog.named(db.index, args.text(2));
    if (entry !== undefined) indexer.rescan(entry);
    ctx.dirty(1);
  } else fail(syntaxError);
  ctx.reply.ok();
}

/**
 * FT._SYNC <CHECK | PURGE> index [user command name]. Both check that the user may delete
 * the index's documents on this shard, and PURGE then deletes the documents. A missing index is not
 * an error here, because the command that drops the index reports that error.
 */
function purge(ctx: Context, deletes: boolean): void {
  const { args, db, engine } = ctx;
  // This checks the user that the other node logged in with. The client's user is checked below.
  if (ctx.keyRights?.allowsAll(access.write) === false) fail(keyRefused);
  const indexer = indexerOf(engine);
  const entry = indexer.catalog.find(db.index, args.text(2));
  const content = entry && (indexer.complete(entry, immediateKeysMax) ?? fail(building));
  const keys = (): string[] => (content === undefined ? [] : keysOf(content));
  if (args.count > 3) {
    const user = engine.acl.users.get(args.text(3)) ?? fail('NOPERM The user is missing');
    checkMayWrite({ keyRights: keyRightsOf(user, dropOf(ctx), db.index) }, keys());
  }
  // A large index is emptied in the background. The TRYAGAIN error makes the requesting node repeat
  // the request until the deletion has finished.
  if (deletes && entry !== undefined && indexer.empty(entry)) fail(building);
  ctx.propagateNothing();
  const deleted = deletes ? keys() : [];
  const index = entry?.definition.name ?? '';
  if (deleted.length > 0) annotatePurge(engine, db.index, { index, isStart: true });
  ctx.reply.integer(indexer.deleteKeys(db.index, deleted));
}

/** The client's command and its first argument. */
function dropOf({ args, engine }: Context): Invocation {
  const words = [args.slice(4), args.slice(5)];
  const command = engine.registry.findOriginal(words[0], 0, words[0].length) ?? fail(syntaxError);
  return { command, args: joinRequest(words) };
}

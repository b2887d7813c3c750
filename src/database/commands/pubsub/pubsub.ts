/** The Pub/Sub commands. */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeap } from '../../engine/large-requests/heap-guard.ts';
import type { SubscriptionKind } from '../../engine/pubsub.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { pubsubRows } from './rows.ts';

function publish(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  const { bytes } = args;
  const refusal = session.isPrimary ? undefined : engine.pubsub.refusal?.(args);
  if (refusal !== undefined) fail(refusal);
  reply.integer(
    engine.pubsub.publish(bytes, args.start(1), args.end(1), bytes, args.start(2), args.end(2)),
  );
  passOn(ctx, false);
}

function spublish(ctx: Context): void {
  const { args, engine, reply } = ctx;
  const { bytes } = args;
  const { pubsub } = engine;
  reply.integer(
    pubsub.publishToShard(bytes, args.start(1), args.end(1), bytes, args.start(2), args.end(2)),
  );
  passOn(ctx, true);
}

/** The cluster bus reaches the replicas too. */
function passOn({ args, db, engine }: Context, isSharded: boolean): void {
  const { cluster, feed, mode } = engine;
  if (cluster === undefined || !mode.hasClusterBus) feed?.message(db.index, args);
  cluster?.spread(isSharded, args.slice(1), args.slice(2));
}

function subscribing(kind: SubscriptionKind, name: string): (ctx: Context) => void {
  return (ctx) => {
    const { args, engine, session } = ctx;
    // SUBSCRIBE is allowed inside MULTI for compatibility with old clients. Redis has never allowed
    // SSUBSCRIBE there.
    if (session.deniesBlocking && kind === 'shardChannels') {
      fail(`ERR ${name} isn't allowed for a DENY BLOCKING client`);
    }
    requireHeap(engine.heapUse, args.count - 1);
    for (const name of args.texts(1)) engine.pubsub.subscribe(session, kind, name);
  };
}

function unsubscribing(kind: SubscriptionKind): (ctx: Context) => void {
  return (ctx) => {
    const { args, engine, session } = ctx;
    if (args.count === 1) engine.pubsub.unsubscribeAll(session, kind);
    for (const name of args.texts(1)) engine.pubsub.unsubscribe(session, kind, name);
  };
}

function listing(kind: SubscriptionKind): (ctx: Context) => void {
  return (ctx) => {
    const { args, engine, reply } = ctx;
    const mark = reply.deferArray();
    let count = 0;
    for (const name of engine.pubsub.names(kind)) {
      const text = latin1Bytes(name);
      const isWanted =
        args.count === 2 ||
        globMatch(args.bytes, args.start(2), args.end(2), text, 0, text.length, false);
      if (!isWanted) continue;
      reply.bulk(text, 0, text.length);
      count++;
    }
    reply.closeArray(mark, count);
  };
}

function counting(kind: SubscriptionKind): (ctx: Context) => void {
  return (ctx) => {
    const { args, engine, reply } = ctx;
    reply.array(2 * (args.count - 2));
    for (let i = 2; i < args.count; i++) {
      reply.bulk(args.bytes, args.start(i), args.end(i));
      reply.integer(engine.pubsub.subscribers(kind, args.text(i)));
    }
  };
}

function oneName(handler: (ctx: Context) => void): (ctx: Context) => void {
  return (ctx) => {
    if (ctx.args.count > 3) wrongSubcommand(ctx.args);
    handler(ctx);
  };
}

function help(ctx: Context): void {
  replyHelp(ctx, [
    'CHANNELS [<pattern>]',
    "    Return the currently active channels matching a <pattern> (default: '*').",
    'NUMPAT',
    '    Return number of subscriptions to patterns.',
    'NUMSUB [<channel> ...]',
    '    Return the number of subscribers for the specified channels, excluding',
    '    pattern subscriptions(default: no channels).',
    'SHARDCHANNELS [<pattern>]',
    "    Return the currently active shard level channels matching a <pattern> (default: '*').",
    'SHARDNUMSUB [<shardchannel> ...]',
    '    Return the number of subscribers for the specified shard level channel(s)',
  ]);
}

export const pubsubCommands: readonly CommandDefinition[] = family(pubsubRows, {
  psubscribe: subscribing('patterns', 'PSUBSCRIBE'),
  publish,
  pubsub: {
    channels: oneName(listing('channels')),
    help,
    numpat: (ctx) => ctx.reply.integer(ctx.engine.pubsub.count('patterns')),
    numsub: counting('channels'),
    shardchannels: oneName(listing('shardChannels')),
    shardnumsub: counting('shardChannels'),
  },
  punsubscribe: unsubscribing('patterns'),
  spublish,
  ssubscribe: subscribing('shardChannels', 'SSUBSCRIBE'),
  subscribe: subscribing('channels', 'SUBSCRIBE'),
  sunsubscribe: unsubscribing('shardChannels'),
  unsubscribe: unsubscribing('channels'),
});

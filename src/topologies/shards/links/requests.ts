/**
 * The subcommands of SHARDLINK: what the leader of another shard can ask of this one; see
 * docs/formats/shards.md.
 */

import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import { readSlotRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { applyOrder, controllerChanging, isOrderKind } from '../map/plan.ts';
import { parseMap, type ShardId } from '../map/shard-map.ts';
import { replyParts } from '../settings/settings-sync.ts';
import type { Shard } from '../shard.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { digestOf } from './gossip.ts';

type Handler = (ctx: Context, shard: Shard) => void;

export const requests = {
  challenge: onLeader((ctx, { logins }) => logins.challenge(ctx)),
  hello: onLeader((ctx, { logins }) => logins.hello(ctx)),
  join: onLeader((ctx, { logins }) => logins.join(ctx)),
  rejoin: onLeader((ctx, { logins }) => logins.join(ctx)),

  /** KEY generation sealed */
  key: fromShard(({ args, reply, session }, { key, logins, map, state }, peer) => {
    args.hide(3);
    if (args.length(3) !== 64 || map.plan.removed.includes(peer)) fail(replyErrors.syntax);
    const offered = logins.unseal(session, args.text(3));
    if (!key.take(args.integer(2), offered)) fail('TRYAGAIN this shard has a later key');
    reply.simple(offered === state.key ? 'ONLY' : 'OK');
  }),

  /** MAP digest [map] */
  map: fromShard((ctx, leader, peer) => {
    if (ctx.args.is(2, 'serving') && !leader.identity.serves) fail('TRYAGAIN it does not serve');
    if (ctx.args.count > 3) mergeArgument(ctx, leader, peer);
    if (ctx.args.text(2) === digestOf(leader.map)) ctx.reply.ok();
    else replyMap(ctx, leader);
  }),

  /** ORDER kind subject map */
  order: fromShard((ctx, leader, peer) => {
    const [kind, subject] = [ctx.args.text(2), ctx.args.text(3)];
    if (!isOrderKind(kind)) fail(replyErrors.syntax);
    mergeArgument(ctx, leader, peer);
    if (leader.map.plan.controller !== leader.state.id || !leader.shard.isVerified) {
      fail(`TRYAGAIN ${controllerChanging}`);
    }
    const outcome = applyOrder(leader.map, { kind, subject });
    if (typeof outcome === 'string') fail(`ERR ${outcome}`);
    leader.shard.publish(outcome);
    replyMap(ctx, leader);
  }),

  /** IMPORT ranges map */
  import: fromShard((ctx, leader, peer) => {
    const ranges = readSlotRanges(ctx.args.text(2)) ?? fail(replyErrors.syntax);
    if (ranges.some(([first], i) => i > 0 && first <= ranges[i - 1][1])) fail(replyErrors.syntax);
    mergeArgument(ctx, leader, peer);
    leader.imports.begin(ctx.session, peer, ranges);
    ctx.reply.simple(`OK ${leader.imports.windowBytes}`);
  }),

  data: fromShard((ctx, { imports }) => imports.data(ctx)),

  /** TAKE pieces map */
  take: fromShard((ctx, leader, peer) => {
    const pieces = ctx.args.integer(2);
    mergeArgument(ctx, leader, peer);
    leader.imports.take(ctx.session, pieces);
    replyMap(ctx, leader);
  }),

  /** The reply is final: a slot that it does not show as taken will not be taken. */
  resolve: fromShard((ctx, leader, peer) => {
    if (!leader.shard.isVerified) fail('TRYAGAIN the target is recovering');
    leader.imports.drop(({ source }) => source === peer);
    replyMap(ctx, leader);
  }),

  publish: fromShard((ctx, { relay }, peer) => relay.receive(ctx, peer)),

  /** SURVEY shard */
  survey: fromShard((ctx, leader) => {
    const subject = ctx.args.text(2);
    leader.imports.drop(({ source }) => source === subject);
    replyMap(ctx, leader);
  }),

  /** SETTINGS version map */
  settings: fromShard((ctx, leader, peer) => {
    const version = ctx.args.integer(2);
    mergeArgument(ctx, leader, peer);
    leader.settings.answer(ctx.reply, peer, version);
  }),

  /** CHANGE version origin kind word... map */
  change: fromShard((ctx, leader, peer) => {
    const { args, reply } = ctx;
    for (let i = 3; i < args.count; i++) args.hide(i);
    const version = args.integer(2);
    const [origin, kind, ...words] = args.texts(3).slice(0, -1);
    mergeArgument(ctx, leader, peer);
    const isDue = version === leader.map.settings && !leader.map.plan.removed.includes(peer);
    const result = isDue ? leader.changes.maker.make({ kind, origin, words }) : undefined;
    ctx.engine.propagation.suppress();
    replyParts(reply, leader, result ?? '');
  }),
} satisfies Record<string, Handler>;

function onLeader(handle: (ctx: Context, leader: ShardLeader) => void): Handler {
  return (ctx, { leader, raft }) => {
    const { consensus, router } = raft;
    const isHere = raft.isLeading && router.routeOf(ctx.session)?.isDirect === true;
    if (isHere && leader !== undefined) handle(ctx, leader);
    else fail(`NOTLEADER ${consensus.leader === undefined ? '?' : raft.nameOf(consensus.leader)}`);
  };
}

function fromShard(handle: (ctx: Context, leader: ShardLeader, peer: ShardId) => void): Handler {
  return onLeader((ctx, leader) => {
    const peer = leader.logins.peerOf(ctx.session);
    handle(ctx, leader, peer ?? fail('NOPERM Only another shard may run this command'));
  });
}

/** Merges the last argument. A shard that was removed by force may have claims that are void. */
function mergeArgument({ args }: Context, leader: ShardLeader, peer: ShardId): void {
  const map = parseMap(args.text(args.count - 1)) ?? fail('ERR the map is invalid');
  if (!leader.map.plan.removed.includes(peer)) leader.shard.merge(map);
}

function replyMap({ reply }: Context, { map }: ShardLeader): void {
  reply.bulkText(JSON.stringify(map));
}

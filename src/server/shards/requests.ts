/**
 * The subcommands of SHARDLINK: what the leader of another shard can ask of this one; see
 * docs/formats/shards.md.
 */
import { parseMap } from '../../cluster/shards/map-text.ts';
import { applyOrder, controllerChanging, isOrderKind } from '../../cluster/shards/plan.ts';
import type { ShardId } from '../../cluster/shards/shard-map.ts';
import { readSlotRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { Duties } from './duties.ts';
import { digestOf } from './gossip.ts';
import { replyParts } from './settings-sync.ts';
import type { Shard } from './shard.ts';

type Handler = (ctx: Context, shard: Shard) => void;

export const requests = {
  challenge: onLeader((ctx, { logins }) => logins.challenge(ctx)),
  hello: onLeader((ctx, { logins }) => logins.hello(ctx)),
  join: onLeader((ctx, { logins }) => logins.join(ctx)),

  /** MAP digest [map] */
  map: fromShard((ctx, duties, peer) => {
    if (ctx.args.count > 3) mergeArgument(ctx, duties, peer);
    if (ctx.args.text(2) === digestOf(duties.map)) ctx.reply.ok();
    else replyMap(ctx, duties);
  }),

  /** ORDER kind subject map */
  order: fromShard((ctx, duties, peer) => {
    const [kind, subject] = [ctx.args.text(2), ctx.args.text(3)];
    if (!isOrderKind(kind)) fail(replyErrors.syntax);
    mergeArgument(ctx, duties, peer);
    if (duties.map.plan.controller !== duties.state.id || !duties.shard.isVerified) {
      fail(`TRYAGAIN ${controllerChanging}`);
    }
    const outcome = applyOrder(duties.map, { kind, subject });
    if (typeof outcome === 'string') fail(`ERR ${outcome}`);
    duties.shard.publish(outcome);
    replyMap(ctx, duties);
  }),

  /** IMPORT ranges map */
  import: fromShard((ctx, duties, peer) => {
    const ranges = readSlotRanges(ctx.args.text(2)) ?? fail(replyErrors.syntax);
    if (ranges.some(([first], i) => i > 0 && first <= ranges[i - 1][1])) fail(replyErrors.syntax);
    mergeArgument(ctx, duties, peer);
    duties.imports.begin(ctx.session, peer, ranges);
    ctx.reply.ok();
  }),

  data: fromShard((ctx, { imports }) => imports.data(ctx)),

  /** TAKE pieces map */
  take: fromShard((ctx, duties, peer) => {
    const pieces = ctx.args.integer(2);
    mergeArgument(ctx, duties, peer);
    duties.imports.take(ctx.session, pieces);
    replyMap(ctx, duties);
  }),

  /** The reply is final: a slot that it does not show as taken will not be taken. */
  resolve: fromShard((ctx, duties, peer) => {
    if (!duties.shard.isVerified) fail('TRYAGAIN the target is recovering');
    duties.imports.drop(({ source }) => source === peer);
    replyMap(ctx, duties);
  }),

  publish: fromShard((ctx, { relay }, peer) => relay.receive(ctx, peer)),

  /** SURVEY shard */
  survey: fromShard((ctx, duties) => {
    const subject = ctx.args.text(2);
    duties.imports.drop(({ source }) => source === subject);
    replyMap(ctx, duties);
  }),

  /** SETTINGS version map */
  settings: fromShard((ctx, duties, peer) => {
    const version = ctx.args.integer(2);
    mergeArgument(ctx, duties, peer);
    duties.settings.answer(ctx.reply, peer, version);
  }),

  /** CHANGE version origin kind word... map */
  change: fromShard((ctx, duties, peer) => {
    const { args, reply } = ctx;
    for (let i = 3; i < args.count; i++) args.hide(i);
    const version = args.integer(2);
    const [origin, kind, ...words] = args.texts(3).slice(0, -1);
    mergeArgument(ctx, duties, peer);
    const isDue = version === duties.map.settings && !duties.map.plan.removed.includes(peer);
    const result = isDue ? duties.changes.maker.make({ kind, origin, words }) : undefined;
    ctx.engine.propagateNothing();
    replyParts(reply, duties, result ?? '');
  }),
} satisfies Record<string, Handler>;

function onLeader(handle: (ctx: Context, duties: Duties) => void): Handler {
  return (ctx, { duties, raft }) => {
    const { consensus, router } = raft;
    const isHere = router.isLeading && router.routeOf(ctx.session)?.isDirect === true;
    if (isHere && duties !== undefined) handle(ctx, duties);
    else fail(`NOTLEADER ${consensus.leader === undefined ? '?' : raft.nameOf(consensus.leader)}`);
  };
}

function fromShard(handle: (ctx: Context, duties: Duties, peer: ShardId) => void): Handler {
  return onLeader((ctx, duties) => {
    const peer = duties.logins.peerOf(ctx.session);
    handle(ctx, duties, peer ?? fail('NOPERM Only another shard may run this command'));
  });
}

/** Merges the last argument. A shard that was removed by force may have claims that are void. */
function mergeArgument({ args }: Context, duties: Duties, peer: ShardId): void {
  const map = parseMap(args.text(args.count - 1)) ?? fail('ERR the map is invalid');
  if (!duties.map.plan.removed.includes(peer)) duties.shard.merge(map);
}

function replyMap({ reply }: Context, { map }: Duties): void {
  reply.bulkText(JSON.stringify(map));
}

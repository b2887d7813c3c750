/**
 * The subcommands of SHARD that change something. They run on the leader of the client's shard,
 * which passes a change of the plan on to the controller.
 */

import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import { block } from '../../raft/admin/subcommands.ts';
import { uncreated } from '../first-state.ts';
import {
  applyOrder,
  controllerChanging,
  forceRemoval,
  type Order,
  refusalToRemove,
  withSurvivorsKept,
} from '../map/plan.ts';
import { type ShardId, shardsMax, withNewEra } from '../map/shard-map.ts';
import { isRemoved } from '../map/shard-state.ts';
import type { Shard } from '../shard.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { Survey } from '../survey.ts';

const retryMs = 100;
const attemptsMax = 10;

const surveyPeriodMs = 50;

export const orders = {
  create({ reply }: Context, shard: Shard): void {
    const leader = leaderOf(shard);
    if (shard.awaitsCreation) leader.create();
    if (!shard.isVerified)
      fail("ERR Can't create the cluster: one exists already; see SHARD STATUS");
    reply.ok();
  },

  pause: (ctx: Context, shard: Shard) => give(ctx, leaderOf(shard), { kind: 'pause', subject: '' }),
  resume: (ctx: Context, shard: Shard) =>
    give(ctx, leaderOf(shard), { kind: 'resume', subject: '' }),

  keep(ctx: Context, shard: Shard): void {
    const leader = leaderOf(shard);
    give(ctx, leader, { kind: 'keep', subject: shardAt(ctx, leader) });
  },

  remove(ctx: Context, shard: Shard): void {
    const isForced = ctx.args.count > 3 && ctx.args.is(ctx.args.count - 1, 'force');
    if (ctx.args.count > (isForced ? shardsMax + 3 : 3)) fail(replyErrors.syntax);
    const leader = leaderOf(shard);
    const lost = Array.from({ length: ctx.args.count - 3 }, (_, i) => shardAt(ctx, leader, 2 + i));
    if (isForced) removeByForce(ctx, leader, [...new Set(lost)]);
    else give(ctx, leader, { kind: 'remove', subject: shardAt(ctx, leader) });
  },

  recover({ args, reply }: Context, shard: Shard): void {
    if (!args.is(2, 'force')) fail(replyErrors.syntax);
    const leader = leaderOf(shard);
    const wasInDoubt = leader.identity.confirm();
    if (!shard.isVerified) {
      // The shards that have not answered may have settings that this one has forgotten.
      if (leader.settings.isController) shard.publish(withNewEra(leader.map));
      leader.trustState();
    } else if (!wasInDoubt) fail('ERR This shard is not waiting for the others');
    reply.ok();
  },
};

function leaderOf({ committed, leader }: Shard): ShardLeader {
  if (leader === undefined || committed?.map === undefined) {
    fail('CLUSTERDOWN This group is not in a cluster yet; see SHARD STATUS');
  }
  if (isRemoved(committed)) fail('ERR This shard was removed from the cluster');
  return leader;
}

/** Finds the shard that an argument names by its ID or by the address of a member. */
function shardAt({ args }: Context, { gossip, map, state }: ShardLeader, index = 2): ShardId {
  const word = args.word(index);
  const found = [state.id, ...gossip.others].filter((id) => {
    const isMember = map.rosters[id]?.members.some(({ address }) => address === word) === true;
    return isMember || word === id || (word.length === 40 && word.startsWith(id));
  });
  if (found.length > 1) fail('ERR Two shards have this address. Give the ID; see SHARD STATUS');
  return found[0] ?? fail('ERR No such shard; see SHARD STATUS');
}

function give(ctx: Context, leader: ShardLeader, order: Order): void {
  const { gossip, map, shard, state } = leader;
  const { controller } = map.plan;
  const refused = (why: string): string => `ERR Can't change the plan: ${why}`;
  if (!shard.isVerified)
    fail(refused(shard.awaitsCreation ? uncreated : 'this shard is recovering'));
  const apply = (): string | undefined => {
    const outcome = applyOrder(leader.map, order);
    if (typeof outcome === 'string') return refused(outcome);
    shard.publish(outcome);
    return undefined;
  };
  if (controller === state.id) {
    const error = apply();
    if (error !== undefined) fail(error);
    ctx.reply.ok();
    return;
  }
  const { finish } = block(ctx);
  const send = (attempt: number): void => {
    if (leader.map.plan.controller === state.id) {
      finish(apply());
      return;
    }
    const words = ['SHARDLINK', 'ORDER', order.kind, order.subject, gossip.mapText];
    gossip.fetchMap(gossip.linkTo(leader.map.plan.controller), words, (why) => {
      // Removing the controller passes its role on, just as a script gives its next order.
      const repeats = why === controllerChanging && attempt < attemptsMax;
      if (repeats) leader.after(retryMs, () => send(attempt + 1));
      else finish(why && refused(why));
    });
  };
  send(1);
}

function removeByForce(ctx: Context, leader: ShardLeader, lost: ShardId[]): void {
  const { shard } = leader;
  const refusal = (): string | undefined => {
    const { id, unreachable } = leader.state;
    if (lost.includes(id)) return 'it is this shard';
    if (!lost.every((one) => unreachable.includes(one)))
      return 'it has not been silent for cluster-node-timeout';
    return refusalToRemove(withSurvivorsKept(leader.map, lost), lost);
  };
  const refused = (why: string): string => `ERR Can't remove the shard by force: ${why}`;
  if (refusal() !== undefined) fail(refused(refusal() as string));
  // Any other silent shard may have taken slots from a lost one, so it must answer or be named too.
  const surveys = lost.map((subject) => new Survey(leader, subject, lost));
  const { finish } = block(ctx);
  const deadlineMs = leader.nowMs + shard.server.config.integer('raft-wait-timeout');
  const advance = (): void => {
    const [survey] = surveys.filter((one) => !one.advance());
    const isDone = survey === undefined;
    const why =
      refusal() ??
      (isDone || leader.nowMs < deadlineMs
        ? undefined
        : `${survey.problem}. Name all lost shards in one command`);
    if (why !== undefined) finish(refused(why));
    else if (isDone) {
      for (const subject of lost)
        leader.log('warning', `Removing shard ${subject} by force. The keys of its slots are lost`);
      shard.publish(forceRemoval(leader.map, lost, leader.state.id));
      finish(undefined);
    } else leader.after(surveyPeriodMs, advance);
  };
  leader.after(0, advance);
}

/** The subcommands of RAFT. Each runs on the member that the client is connected to. */

import { isoText } from '../../../common/base/calendar.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import { replyFields } from '../../cluster/topology.ts';
import type { MemberId } from '../core/membership.ts';
import { recover, recoveryRefusal, recoveryReport } from '../membership/recover.ts';
import type { Orders } from './orders.ts';
import { isServing, membersOf, type StatusHost, stopRisk, whyUnready } from './status.ts';
import { tableLines } from './subcommands.ts';

export interface AdminHost extends StatusHost {
  readonly orders: Pick<Orders, 'give'>;
  withinEvent<Result>(work: () => Result): Result;
}

export const handlers = {
  add(ctx: Context, raft: AdminHost): void {
    const subject = ctx.args.word(2);
    if (parseMemberAddress(subject) === undefined) fail('ERR The address must be host:port');
    raft.orders.give(ctx, { kind: 'add', subject });
  },

  remove(ctx: Context, raft: AdminHost): void {
    raft.orders.give(ctx, { kind: 'remove', subject: memberAt(ctx, raft) });
  },

  transfer(ctx: Context, raft: AdminHost): void {
    const { leader } = raft.consensus;
    if (ctx.args.count > 2) {
      raft.orders.give(ctx, { kind: 'transfer', subject: memberAt(ctx, raft) });
    } else if (leader === undefined) fail(`ERR Can't transfer: ${raft.whyUnavailable}`);
    else raft.orders.give(ctx, { kind: 'leave', subject: leader });
  },

  rekey(ctx: Context, raft: AdminHost): void {
    // A member that lags could take an earlier replacement for this one.
    const unready = whyUnready(raft);
    if (unready !== undefined) fail(`ERR Can't rekey: ${unready}`);
    raft.orders.give(ctx, { kind: 'rekey', subject: raft.state.keyGeneration ?? '' });
  },

  canstop(ctx: Context, raft: AdminHost): void {
    const risk = stopRisk(raft, ctx.args.count > 2 ? memberAt(ctx, raft) : raft.state.id);
    if (risk !== undefined) fail(`ERR Not safe to stop: ${risk}`);
    ctx.reply.ok();
  },

  compare(ctx: Context, { comparison, consensus }: AdminHost): void {
    comparison.requests.add(ctx, consensus.nowMs);
  },

  stalereads({ reply, session }: Context, { router }: AdminHost): void {
    const route = router.routeOf(session);
    if (route !== undefined) route.acceptsStaleReads = true;
    session.readsReplicas = true;
    reply.ok();
  },

  members({ reply }: Context, raft: AdminHost): void {
    const members = membersOf(raft);
    reply.array(members.length);
    for (const { address, id, lagBytes, offset, role, silentMs, state } of members) {
      const figures = { offset, lag: lagBytes, 'silent-ms': silentMs };
      const canStop = stopRisk(raft, id) === undefined ? 1 : 0;
      const fields = { id, address, role, state, ...figures, 'safe-to-stop': canStop };
      replyFields(reply, Object.entries(fields));
    }
  },

  elections({ reply }: Context, raft: AdminHost): void {
    const { recent } = raft.leaderRole.elections;
    reply.array(recent.length);
    for (const { atMs, leader, leaderlessMs, reason, term } of recent.toReversed()) {
      const fields = { time: atMs, term, leader, reason, 'leaderless-ms': leaderlessMs };
      replyFields(reply, Object.entries(fields));
    }
  },

  status({ reply }: Context, raft: AdminHost): void {
    replyLines(reply, statusLines(raft));
  },

  recover({ args, reply }: Context, raft: AdminHost): void {
    const isForced = args.count === 3 && args.is(2, 'force');
    if (args.count > 2 && !isForced) fail(replyErrors.syntax);
    const refusal = recoveryRefusal(raft);
    if (refusal !== undefined) fail(`ERR Can't recover: ${refusal}`);
    const report = recoveryReport(raft);
    if (isForced && !raft.withinEvent(() => recover(raft))) {
      fail("ERR Can't recover: the Raft state cannot be saved. Check the log");
    }
    const outcome = isForced
      ? 'This member is now a new group.'
      : 'Nothing was changed. Stop the other members, then run RAFT RECOVER FORCE.';
    replyLines(reply, [...report, outcome]);
  },
};

/** Finds the member that argument 2 names by its ID or its address. */
function memberAt({ args }: Context, raft: AdminHost): MemberId {
  if (args.count > 3) fail(replyErrors.syntax);
  const word = args.word(2);
  const found = raft.log.membership.members.filter((one) => [one.id, one.address].includes(word));
  if (found.length > 1) fail('ERR Two members have this address. Give the ID; see RAFT MEMBERS');
  return found[0]?.id ?? fail('ERR No such member; see RAFT MEMBERS');
}

function statusLines(raft: AdminHost): string[] {
  const { consensus, state } = raft;
  const { elections } = raft.leaderRole;
  const leader = raft.nameOf(consensus.leader ?? '');
  const rows = membersOf(raft).map(({ address, id, lagBytes, role, state: health }) => [
    id === state.id ? `${address} (this one)` : address,
    id,
    role,
    health,
    health === 'down' ? '-' : `${lagBytes} bytes`,
    stopRisk(raft, id) === undefined ? 'yes' : 'NO',
  ]);
  const last = elections.recent.at(-1);
  const risk = stopRisk(raft, state.id);
  return [
    isServing(raft)
      ? `The group is serving. ${leader} leads term ${consensus.term}.`
      : `The group is NOT serving: ${raft.whyUnavailable}.`,
    ...tableLines([['MEMBER', 'ID', 'ROLE', 'STATE', 'LAG', 'SAFE TO STOP'], ...rows]),
    ...(last === undefined
      ? []
      : [`Last change of leader: ${isoText(last.atMs)}, ${last.reason}.`]),
    risk === undefined
      ? 'This member is safe to stop.'
      : `This member is NOT safe to stop: ${risk}.`,
  ];
}

function replyLines(reply: ReplyWriter, lines: readonly string[]): void {
  reply.array(lines.length);
  for (const line of lines) reply.simple(line);
}

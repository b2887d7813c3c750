/**
 * Presents the group to Sentinel-aware clients: each member is a Sentinel, the leader is the
 * primary and the other members are its replicas.
 *
 * (1) A question about the primary waits for an election that is under way. A client that asks
 *     right after losing the leader then gets the new one instead of an error.
 * (2) A member that cannot reach a leader names none, so that the client asks the next member.
 * (3) The answers are only advice. A client that goes to a former leader is forwarded.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import {
  hasMajority,
  isServing,
  type MemberStatus,
  membersOf,
  type StatusHost,
} from '../admin/status.ts';
import { type BlockedCommand, block } from '../admin/subcommands.ts';
import { votersOf } from '../core/membership.ts';
import { hostAndPort, listsTlsPorts } from '../transport/address.ts';
import { DiscoveryEvents } from './events.ts';

/** The longest wait in (1), in election timeouts. */
const waitTimeouts = 3;

type Fields = Readonly<Record<string, string | number>>;

interface Question extends BlockedCommand {
  readonly untilMs: number;
  readonly needsLeader: boolean;
}

export class Discovery {
  readonly events: DiscoveryEvents;
  readonly #portEvents: DiscoveryEvents;
  readonly #raft: StatusHost;
  readonly #waiting = new Set<Question>();

  constructor(raft: StatusHost) {
    this.events = new DiscoveryEvents(raft, false);
    this.#portEvents = new DiscoveryEvents(raft, true);
    this.#raft = raft;
  }

  /** Clients use one TLS setting for all connections, so this port follows the members' ports. */
  get listener(): { readonly port: number; readonly isTls: boolean } {
    const { config } = this.#raft.host;
    return { port: config.integer('raft-sentinel-port'), isTls: listsTlsPorts(config) };
  }

  // The subcommands of SENTINEL.

  address(ctx: Context): void {
    if (ctx.args.text(2) !== this.#name) {
      ctx.reply.nullArray();
      return;
    }
    this.#afterElection(ctx, false, (out, leader) => {
      if (leader === undefined) {
        out.nullArray();
        return;
      }
      const { host, port } = hostAndPort(leader.address);
      out.array(2);
      out.bulkText(host);
      out.bulkInteger(port);
    });
  }

  primaries(ctx: Context): void {
    this.#afterElection(ctx, false, (out, leader) => {
      replyList(out, leader === undefined ? [] : [this.#primaryFields(leader)]);
    });
  }

  primary(ctx: Context): void {
    this.#checkName(ctx);
    this.#afterElection(ctx, true, (out, leader) => {
      replyFields(out, this.#primaryFields(leader as MemberStatus));
    });
  }

  replicas(ctx: Context): void {
    this.#checkName(ctx);
    const leader = this.#leader;
    const { host, port } = hostAndPort(leader?.address ?? '?');
    const others = membersOf(this.#raft).filter(({ role }) => role !== 'leader');
    const all = others.map((member) => {
      const isUsable = leader !== undefined && member.state === 'up';
      return {
        ...identity(member.address, member, isUsable ? 'slave' : 's_down,slave'),
        'role-reported': 'slave',
        'master-link-status': isUsable ? 'ok' : 'err',
        'master-host': host,
        'master-port': port,
        'slave-priority': member.role === 'learner' ? 0 : 100,
        'slave-repl-offset': member.offset,
      };
    });
    replyList(ctx.reply, all);
  }

  sentinels(ctx: Context): void {
    this.#checkName(ctx);
    const others = membersOf(this.#raft).filter(({ id }) => id !== this.#raft.state.id);
    // A member that is down is listed too, because clients keep this list for later failovers.
    const all = others.flatMap((member): Fields[] => {
      const flags = member.state === 'down' ? 's_down,sentinel' : 'sentinel';
      const fields = identity(member.id, member, flags);
      if (!ctx.session.isSentinelClient) return [fields];
      const port = this.#raft.transport.of(member.id)?.ping.sentinelPort ?? 0;
      return port === 0 ? [] : [{ ...fields, port }];
    });
    replyList(ctx.reply, all);
  }

  /** As in Sentinel, the question is whether the loss of the primary would be survived. */
  checkQuorum(ctx: Context): void {
    const raft = this.#raft;
    this.#checkName(ctx);
    const usable = membersOf(raft).filter((one) => one.role !== 'learner' && one.state === 'up');
    const count = `${usable.length} usable Sentinels.`;
    if (!hasMajority(raft, raft.consensus.leader ?? '')) {
      const why = 'Not enough available Sentinels to reach the majority and authorize a failover';
      fail(`NOQUORUM ${count} ${why}`);
    }
    ctx.reply.simple(`OK ${count} Quorum and failover authorization can be reached`);
  }

  ownId({ reply }: Context): void {
    reply.bulkText(this.#raft.state.id);
  }

  get #name(): string {
    return this.#raft.host.config.text('raft-group-name');
  }

  #checkName({ args }: Context): void {
    if (args.text(2) !== this.#name) fail('ERR No such master with that name');
  }

  #primaryFields(leader: MemberStatus): Fields {
    const { consensus, log } = this.#raft;
    const others = log.membership.members.length - 1;
    return {
      ...identity(this.#name, leader, 'master'),
      'down-after-milliseconds': consensus.electionTimeoutMs,
      'role-reported': 'master',
      'config-epoch': consensus.term,
      'num-slaves': others,
      'num-other-sentinels': others,
      quorum: Math.floor(votersOf(log.membership).length / 2) + 1,
    };
  }

  // Waiting for an election.

  get #leader(): MemberStatus | undefined {
    const raft = this.#raft;
    // A leader that has lost its majority takes a while to step down.
    if (!isServing(raft) || (raft.isLeading && !hasMajority(raft))) return undefined;
    return membersOf(raft).find(({ role }) => role === 'leader');
  }

  get #isElecting(): boolean {
    const raft = this.#raft;
    return !isServing(raft) && raft.router.refusal === undefined && hasMajority(raft);
  }

  /** With `needsLeader`, the reply is an error if there is no leader. */
  #afterElection(
    ctx: Context,
    needsLeader: boolean,
    write: (out: ReplyWriter, leader: MemberStatus | undefined) => void,
  ): void {
    const { consensus } = this.#raft;
    const ended = (reply: ReplyWriter): void => write(reply, this.#leader);
    if (this.#isElecting) {
      const untilMs = consensus.nowMs + waitTimeouts * consensus.electionTimeoutMs;
      this.#waiting.add({ ...block(ctx, ended), untilMs, needsLeader });
      return;
    }
    const error = this.#errorFor(needsLeader);
    if (error !== undefined) fail(error);
    ended(ctx.reply);
  }

  #errorFor(needsLeader: boolean): string | undefined {
    if (!needsLeader || this.#leader !== undefined) return undefined;
    return `NOLEADER No primary is known: ${this.#raft.whyUnavailable}`;
  }

  tick(): void {
    this.events.tick();
    this.#portEvents.tick();
    if (isServing(this.#raft)) this.#portEvents.follow();
    if (this.#waiting.size === 0) return;
    const isElecting = this.#isElecting;
    for (const question of [...this.#waiting]) {
      const { finish, isWaiting, needsLeader, untilMs } = question;
      if (isWaiting() && isElecting && this.#raft.consensus.nowMs < untilMs) continue;
      this.#waiting.delete(question);
      finish(this.#errorFor(needsLeader));
    }
  }
}

function identity(name: string, { address, id }: MemberStatus, flags: string): Fields {
  const { host, port } = hostAndPort(address);
  return { name, ip: host, port, runid: id, flags };
}

function replyList(reply: ReplyWriter, all: readonly Fields[]): void {
  reply.array(all.length);
  for (const fields of all) replyFields(reply, fields);
}

/** Sentinel sends numbers as strings. */
function replyFields(reply: ReplyWriter, fields: Fields): void {
  reply.map(Object.keys(fields).length);
  for (const [name, value] of Object.entries(fields)) {
    reply.bulkText(name);
    reply.bulkText(String(value));
  }
}

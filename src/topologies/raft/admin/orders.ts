/**
 * Operators' commands that the leader carries out: RAFT ADD, REMOVE, TRANSFER and REKEY. An order
 * names a goal, so it can be repeated. The member that received the command repeats it to each
 * leader, and replies when it sees that the goal is reached.
 */

import type { Context } from '../../../database/engine/context.ts';
import { memberOf } from '../core/membership.ts';
import type { Channel } from '../transport/channel.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { StatusHost } from './status.ts';
import { type BlockedCommand, block } from './subcommands.ts';

const timeoutSecondsMin = 10;
/** On slow disks or links, an order gets the time for this many exchanges. */
const exchangesMax = 15;
const repeatMs = 200;
const hints: Readonly<Record<string, string>> = {
  rekey: 'all members and shards must be up',
};

/**
 * `subject` is an address for `add`, the key's generation for `rekey`, and otherwise a member ID.
 * `leave` hands over from that one.
 */
export interface Order {
  readonly kind: 'add' | 'remove' | 'transfer' | 'leave' | 'rekey';
  readonly subject: string;
}

interface Pending extends Order, BlockedCommand {
  readonly sinceMs: number;
  sentMs: number;
}

export class Orders {
  readonly #raft: StatusHost;
  readonly #pending = new Set<Pending>();

  constructor(raft: StatusHost) {
    this.#raft = raft;
  }

  /** Blocks the running command until the order has been carried out. */
  give(ctx: Context, order: Order): void {
    const sinceMs = this.#raft.consensus.nowMs;
    this.#pending.add({ ...order, ...block(ctx), sinceMs, sentMs: Number.NEGATIVE_INFINITY });
  }

  tick(): void {
    const { consensus, transport } = this.#raft;
    for (const order of [...this.#pending]) {
      const { kind, subject } = order;
      if (!order.isWaiting()) this.#pending.delete(order);
      else if (this.#isDone(order)) this.#finish(order, undefined);
      else if (consensus.nowMs - order.sinceMs > 1000 * this.#timeoutSeconds)
        this.#finish(order, this.#lateText(order));
      else if (consensus.leader !== undefined && consensus.nowMs - order.sentMs >= repeatMs) {
        order.sentMs = consensus.nowMs;
        transport.inbound(consensus.leader)?.send({ type: 'order', kind, subject });
        const refusal = this.#carryOut(order);
        if (refusal !== undefined) this.#finish(order, refusal);
      }
    }
  }

  get #timeoutSeconds(): number {
    const neededMs = exchangesMax * this.#raft.consensus.exchangeMs;
    return Math.max(timeoutSecondsMin, Math.ceil(neededMs / 1000));
  }

  #isDone({ kind, subject }: Order): boolean {
    const { consensus, log, router } = this.#raft;
    const membership = log.membershipAt(consensus.commitIndex);
    if (kind === 'rekey') {
      const { formerKeys, keyGeneration = '' } = this.#raft.state;
      return (
        keyGeneration > subject && formerKeys === undefined && !this.#raft.sharding?.isRekeying
      );
    }
    if (kind === 'add') return membership.members.some(({ address }) => address === subject);
    if (kind === 'remove') return memberOf(membership, subject) === undefined;
    return router.hasLeader && (consensus.leader === subject) === (kind === 'transfer');
  }

  #lateText({ kind, subject }: Order): string {
    const { consensus } = this.#raft;
    const { peers } = this.#raft.transport;
    const problem = kind === 'add' ? peers.problemAt(subject) : (hints[kind] ?? '');
    const why = consensus.leader === undefined ? this.#raft.whyUnavailable : problem;
    const text = `not done within ${this.#timeoutSeconds} seconds${why === '' ? '' : ` (${why})`}`;
    return `${text}. It may still take effect; see RAFT STATUS`;
  }

  #finish(order: Pending, error: string | undefined): void {
    const name = order.kind === 'leave' ? 'transfer' : order.kind;
    const text = error === undefined ? undefined : `ERR Can't ${name}: ${error}`;
    this.#pending.delete(order);
    order.finish(text);
  }

  /** Only a leader acts. Returns an error message if the order cannot be carried out. */
  #carryOut({ kind, subject }: { kind: string; subject: string }): string | undefined {
    const { consensus, members, state } = this.#raft;
    const { transfer } = this.#raft.leaderRole;
    if (consensus.leadership === undefined) return undefined;
    if (kind === 'rekey') members.key.replace(subject);
    if (kind === 'add') return members.invite(subject, true);
    if (kind === 'remove') return members.remove(subject);
    if (kind === 'transfer') return transfer.begin('an operator asked for it', subject);
    return subject === state.id ? transfer.begin('an operator asked for it') : undefined;
  }

  received(channel: Channel, order: MessageOf<'order'>): void {
    const reason = this.#carryOut(order);
    if (reason !== undefined) channel.send({ ...order, type: 'orderRefused', reason });
  }

  refused({ kind, reason, subject }: MessageOf<'orderRefused'>): void {
    for (const order of [...this.#pending]) {
      if (order.kind === kind && order.subject === subject) this.#finish(order, reason);
    }
  }
}

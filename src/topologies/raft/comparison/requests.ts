/** RAFT COMPARE on the client's member: passes the request to each leader until one has replied. */
import type { Context } from '../../../database/engine/context.ts';
import { type BlockedCommand, block } from '../admin/subcommands.ts';
import type { ComparisonHost } from './host.ts';
import type { Outcome, Rounds } from './rounds.ts';

interface Request extends BlockedCommand {
  keys: number;
  /** The channel or the rounds that have the request, and the term in which they got it. */
  sentTo: unknown;
  term: number;
  leaderSeenMs: number;
}

export class Requests {
  readonly #pending = new Map<number, Request>();
  #count = 0;

  /** Blocks the running command until everything has been compared. */
  add(ctx: Context, leaderSeenMs: number): void {
    const command = block(ctx, (reply) => reply.integer(request.keys));
    const request: Request = { ...command, keys: 0, sentTo: undefined, term: 0, leaderSeenMs };
    this.#pending.set(++this.#count, request);
  }

  /** `rounds` is set if this member leads. */
  tick({ consensus, host, transport }: ComparisonHost, rounds: Rounds | undefined): void {
    const { leader = '', nowMs, term } = consensus;
    const channel = transport.inbound(leader);
    const target = rounds ?? channel;
    for (const [number, request] of this.#pending) {
      if (!request.isWaiting()) this.#pending.delete(number);
      else if (target === undefined) {
        const isLate = nowMs - request.leaderSeenMs > host.config.integer('raft-wait-timeout');
        if (isLate) this.finish(number, { keys: 0, problem: "Can't compare: there is no leader" });
      } else {
        request.leaderSeenMs = nowMs;
        if (request.sentTo === target && request.term === term) continue;
        Object.assign(request, { sentTo: target, term });
        if (rounds === undefined) channel?.send({ type: 'compareAll', request: number });
        else rounds.compareAll((outcome) => this.finish(number, outcome));
      }
    }
  }

  finish(number: number, { keys, problem }: Outcome): void {
    const request = this.#pending.get(number);
    this.#pending.delete(number);
    if (request === undefined) return;
    request.keys = keys;
    request.finish(problem === '' ? undefined : `ERR ${problem}`);
  }
}

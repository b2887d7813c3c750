/** RAFT COMPARE on the client's member: passes the request to each leader until one has replied. */
import type { Session } from '../../engine/session.ts';
import type { ComparisonHost } from './host.ts';
import type { Outcome, Rounds } from './rounds.ts';

interface Request {
  readonly session: Session;
  readonly ended: () => void;
  keys: number;
  /** The channel or the rounds that have the request, and the term in which they got it. */
  sentTo: unknown;
  term: number;
  leaderSeenMs: number;
}

export class Requests {
  readonly #raft: ComparisonHost;
  readonly #pending = new Map<number, Request>();
  #count = 0;

  constructor(raft: ComparisonHost) {
    this.#raft = raft;
  }

  /** Blocks the running command until everything has been compared. */
  add(session: Session): void {
    const { consensus, host } = this.#raft;
    const ended = (): void => host.engine.replyOf(session).integer(request.keys);
    const leaderSeenMs = consensus.nowMs;
    const request: Request = { session, ended, keys: 0, sentTo: undefined, term: 0, leaderSeenMs };
    this.#pending.set(++this.#count, request);
    host.engine.blockWithoutKeys(session, { timeoutMs: 0, ended, ignoresClientUnblock: true });
  }

  /** `rounds` is set if this member leads. */
  tick(rounds: Rounds | undefined): void {
    const { consensus, host, transport } = this.#raft;
    const { leader = '', nowMs, term } = consensus;
    const channel = transport.inbound(leader);
    const target = rounds ?? channel;
    for (const [number, request] of this.#pending) {
      if (request.session.blocked?.ended !== request.ended) this.#pending.delete(number);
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
    if (request === undefined || request.session.blocked?.ended !== request.ended) return;
    request.keys = keys;
    this.#raft.host.engine.unblock(request.session, problem === '' ? undefined : `ERR ${problem}`);
  }
}
